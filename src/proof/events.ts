// The names of topics, and how the outcome log's entry for a call of the rules commits to the events that the call
// emitted: src/clusters/machine/executor/README.md#events.
import { toHex } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { ProofError } from './error.ts';
import { isObject } from './lines.ts';
import { type CallEntry, isJson, sortedJson } from './outcome.ts';

export const TOPIC_PATTERN = /^[A-Za-z0-9_.:/-]{1,128}$/;
/** Matches a topic, or a topic prefix followed by `*`. */
export const SHOWN_TOPIC_PATTERN = /^[A-Za-z0-9_.:/-]{0,127}[A-Za-z0-9_.:/*-]$/;

/** Returns the SHA-256 of a text in hexadecimal. */
export type HexDigest = (text: string) => string;

/**
 * The events that accompany a command's receipt. Both fields are absent if the command emitted none, or was a
 * duplicate.
 */
export interface OutcomeEvents {
  /** In the order in which the rules emitted them. A public listener leaves out the topics that it does not show. */
  readonly events?: readonly { readonly topic: string; readonly value: unknown }[];
  /** The hashes that link `events` to the entry in the receipt, so that a verifier can check the events. */
  readonly eventProof?: string;
}

/** What the rules have passed to `tx.emit`. `json` is canonical. */
export interface Emitted {
  readonly topic: string;
  readonly json: string;
}

/** The events of one call of the rules, with the digests to which the call's entry in the outcome log commits. */
export interface CommittedEvents {
  /** The digest of the call's writes. */
  readonly writes: string;
  /**
   * `salt` is the event's hash in its topic's hash chain, so guessing a hidden event requires guessing all earlier
   * ones.
   */
  readonly events: readonly (Emitted & { readonly salt: string; readonly digest: string })[];
}

/**
 * Validates a topic name. The error text is frozen: rules can catch it from `tx.emit`.
 * @throws QuorumcastError ERR_USAGE
 */
export function checkTopic(topic: unknown): asserts topic is string {
  if (typeof topic === 'string' && TOPIC_PATTERN.test(topic)) return;
  throw new QuorumcastError('ERR_USAGE', 'a topic has 1 to 128 of A-Z, a-z, 0-9 and _ . : / -', {
    hint: 'other text belongs in the value of an event',
  });
}

/** Whether a topic is in a list of names and of patterns such as `user/*`. */
export function isShown(shown: readonly string[], topic: string): boolean {
  return shown.some((one) => (one.endsWith('*') ? topic.startsWith(one.slice(0, -1)) : topic === one));
}

export function hexDigestWith(sha256: Sha256): HexDigest {
  return (text) => toHex(sha256(encodeUtf8(text)));
}

export function eventDigest(hexDigest: HexDigest, salt: string, { topic, json }: Emitted): string {
  return hexDigest(`${salt} ${topic} ${json}`);
}

/**
 * The text that an entry hashes in place of the writes when there are events. Encoded writes begin with a digit, so the
 * two forms cannot be confused.
 */
export function commitmentText(writes: string, digests: readonly string[]): string {
  return `events/1 ${writes} ${digests.join(' ')}`;
}

/** Reveals the events of the public topics. For every other event the proof contains only its digest. */
export function discloseEvents(
  committed: CommittedEvents | undefined,
  shown: readonly string[] = ['*'],
): OutcomeEvents {
  const events = committed?.events.filter(({ topic }) => isShown(shown, topic)) ?? [];
  if (committed === undefined || events.length === 0) return {};
  const parts = committed.events.map(({ topic, salt, digest }) =>
    isShown(shown, topic) ? `s${salt}` : `h${digest}`,
  );
  return {
    events: events.map(({ topic, json }) => ({ topic, value: JSON.parse(json) })),
    eventProof: ['1', committed.writes, ...parts].join('.'),
  };
}

/** Verifies that the call of an entry has emitted these events. Returns the number of its other events. @throws ProofError */
export function verifyDisclosed(
  sha256: Sha256,
  entry: CallEntry,
  { events, eventProof }: OutcomeEvents,
): number {
  const hexDigest = hexDigestWith(sha256);
  const [version, writes = '', ...parts] = typeof eventProof === 'string' ? eventProof.split('.') : [];
  const isWellFormed =
    version === '1' &&
    /^[0-9a-f]{64}$/.test(writes) &&
    parts.every((part) => /^[sh][0-9a-f]{64}$/.test(part));
  if (!isWellFormed || !Array.isArray(events)) throw otherEvents();
  let disclosed = 0;
  const digests = parts.map((part) =>
    part.startsWith('h')
      ? part.slice(1)
      : eventDigest(hexDigest, part.slice(1), claimedEvent(events[disclosed++])),
  );
  if (disclosed !== events.length || hexDigest(commitmentText(writes, digests)) !== toHex(entry.writes))
    throw otherEvents();
  return parts.length - disclosed;
}

function claimedEvent(event: unknown): Emitted {
  if (!isObject(event) || Object.keys(event).length !== 2) throw otherEvents();
  const { topic, value } = event;
  if (typeof topic !== 'string' || !TOPIC_PATTERN.test(topic) || !isJson(value)) throw otherEvents();
  return { topic, json: sortedJson(value) };
}

function otherEvents(): ProofError {
  return new ProofError('other-payload', 'the receipt and "eventProof" do not prove these "events"');
}
