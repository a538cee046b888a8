// Runs a round-based protocol on a unanimous group. Copy this file. It has had no audit.
// quorumcast's guide docs/guides/signing.md has the rules, and says what is not promised.
import type { Group, PrivateMessage, QuorumcastError } from 'quorumcast/group';

/** It is part of every label, so another value would hide the seed and the rounds of a stored key generation. */
const VERSION = 1;
/** With a member's name, a label must fit into an idempotency key. */
const LABEL_LENGTH_MAX = 224;

/** What this member sends in a round. All members must pass the same kinds: `toAll`, `toEach` or both. */
export interface Round {
  readonly toAll?: Uint8Array;
  /** Returns the private message for another member. */
  readonly toEach?: (name: string) => Uint8Array;
  /**
   * Whether a round with `toEach` ends with an empty broadcast of each member, which makes it safe to close afterwards. All
   * members may pass false if another round follows. Default true.
   */
  readonly receipts?: boolean;
  /** Ends the wait. Without it, one silent member makes the call wait forever. */
  readonly signal?: AbortSignal | undefined;
}

/** Messages by sender, in the order of `group.members`. A liar's can have any bytes. */
export interface Received {
  /** The `toAll` of every member, this one included. It is the same at all correct members. */
  readonly all: Map<string, Uint8Array>;
  /** What the `toEach` of every other member returned for this one. */
  readonly mine: Map<string, Uint8Array>;
}

/** The signal has fired, or the group was closed, before a round was complete. */
export class IncompleteError extends Error {
  override readonly name = 'IncompleteError';
  /** Whose messages have not arrived. These members may be correct: any other, or the relay, can hold their messages up. */
  readonly missing: readonly string[];

  constructor(group: Group, topic: string, missing: readonly string[], cause: unknown) {
    super(`round ${JSON.stringify(topic)} ${whyIncomplete(group, missing)}`, { cause });
    this.missing = missing;
  }
}

function whyIncomplete(group: Group, missing: readonly string[]): string {
  const { state, peers, reasons } = group.status();
  const away = peers.filter((peer) => peer.state !== 'connected').map(({ name }) => name);
  // Without a relay every member looks absent. The first reason is then the transport's, such as a refusal of the room.
  if (state !== 'closed' && away.length === peers.length && reasons.length > 0)
    return `has no connection to any other member: ${reasons[0]}`;
  const links = away.length > 0 ? `Not connected: ${away.join(', ')}` : 'All members are connected';
  return (
    `lacks the messages of ${missing.join(', ')}, which does not show who is at fault. ` +
    (state === 'closed' ? 'The group is closed' : links)
  );
}

/**
 * Sends this member's messages of one round, and resolves to everybody's. Each round needs its own topic. Only a sender's first
 * message counts, and a repeated call gets the same result, also after a restart. After its last round a member may
 * close, with `waitForAbsent` and a `timeoutMs` that is long enough for the slowest connection and the longest outage.
 * @throws IncompleteError
 * @throws QuorumcastError as `broadcast`. Other bytes than in an earlier call fail with ERR_IDEMPOTENCY_CONFLICT, and are not sent.
 */
export async function exchange(group: Group, topic: string, round: Round): Promise<Received> {
  const { toAll, toEach, receipts = true, signal, ...unknown } = round;
  checkGroup(group);
  if (Object.keys(unknown).length > 0) throw new TypeError(`exchange has no option ${Object.keys(unknown)}`);
  if (toAll === undefined && toEach === undefined) throw new TypeError('pass `toAll`, `toEach` or both');
  const label = labelOf('round', topic);
  const others = group.members.filter((name) => name !== group.name);
  const broadcast = toAll === undefined ? undefined : framed(label, toAll);
  const privates = new Map(toEach === undefined ? [] : others.map((to) => [to, framed(label, toEach(to))]));
  // Every member must help to deliver every private message, also one between two others. A sender's messages are delivered in
  // order, so its receipt shows that this help is no longer needed.
  const receipt = labelOf('sent', topic);
  const hasReceipts = receipts && toEach !== undefined;

  async function send(): Promise<void> {
    const once = (idempotencyKey: string) => ({ idempotencyKey, ...(signal && { signal }) });
    // One at a time, so that nothing follows a conflict.
    if (broadcast !== undefined) await group.broadcast(broadcast, once(label));
    for (const [to, message] of privates) await group.sendPrivate(to, message, once(label + to));
    if (hasReceipts) await group.broadcast(receipt, once(receipt));
  }

  const all = new Inbox(label, broadcast === undefined ? [] : group.members);
  const mine = new Inbox(label, [...privates.keys()]);
  const sent = new Inbox(receipt, hasReceipts ? group.members : []);
  const wait = signal && { signal };
  let cause: unknown;
  try {
    await send();
    await Promise.all([
      all.fill(() => group.deliveries(wait)),
      mine.fill(() => group.privateMessages(wait)),
      sent.fill(() => group.deliveries(wait)),
    ]);
  } catch (error) {
    if (!['ERR_TIMEOUT', 'ERR_ABORTED', 'ERR_CLOSED'].includes((error as QuorumcastError).code)) throw error;
    cause = error;
  }
  // A member that lacks only receipts has its result.
  if (all.missing.size + mine.missing.size === 0) return { all: all.messages, mine: mine.messages };
  const missing = others.filter((name) => all.missing.has(name) || mine.missing.has(name));
  throw new IncompleteError(
    group,
    topic,
    missing.length > 0 ? missing : [group.name],
    cause ?? signal?.reason,
  );
}

/**
 * Resolves to 32 secret bytes that last as long as this member's storage, so that a key generation can repeat its messages.
 *
 * The safe default is not to call this: abandon a generation that crashed before its share was saved, and begin again in a new group.
 * Use the seed only with a library that takes its randomness as an argument of each call. NEVER replace a global generator, such as
 * `crypto.getRandomValues`, and NEVER seed a library's own generator: it stays seeded, and repeats its nonces after a restart.
 * NEVER SIGN WITH THE SEED, for the same reason. Two signatures with one nonce can reveal the private key.
 */
export async function keygenSeed(group: Group, { signal }: Pick<Round, 'signal'> = {}): Promise<Uint8Array> {
  checkGroup(group);
  const hex = await group.secret(labelOf('seed', ''), signal && { signal });
  return Uint8Array.from(hex.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}

function checkGroup(group: Group): void {
  const { unanimous, quota, state } = group.status();
  if (!unanimous) throw new TypeError('the group needs `unanimous: true`, or liars could split a broadcast');
  if (quota === undefined && state !== 'closed')
    throw new TypeError('the group needs `quotaBytes`, or a liar could push messages out of the storage');
}

/** No label is the beginning of another, since each is a whole JSON array. */
function labelOf(kind: 'round' | 'seed' | 'sent', topic: string): string {
  if (typeof topic !== 'string') throw new TypeError('the topic must be a string');
  const label = JSON.stringify([kind, VERSION, topic]);
  if (label.length > LABEL_LENGTH_MAX) throw new RangeError('the topic is too long');
  return label;
}

function framed(label: string, body: Uint8Array): Uint8Array {
  if (body?.[Symbol.toStringTag] !== 'Uint8Array') throw new TypeError('a message must be a Uint8Array');
  const head = new TextEncoder().encode(label);
  const message = new Uint8Array(head.length + body.length);
  message.set(head);
  message.set(body, head.length);
  return message;
}

/** Finds each sender's first message with a label. Early messages wait in the group's log, so a flood takes no memory here. */
class Inbox {
  readonly missing: Set<string>;
  /** Has empty bytes for the missing senders, which fixes the order. */
  readonly messages: Map<string, Uint8Array>;
  readonly #head: Uint8Array;

  constructor(label: string, senders: readonly string[]) {
    this.missing = new Set(senders);
    this.messages = new Map(senders.map((name) => [name, new Uint8Array()]));
    this.#head = new TextEncoder().encode(label);
  }

  /** Reads until nothing is missing, or the reader ends. */
  async fill(openReader: () => AsyncIterable<PrivateMessage>): Promise<void> {
    if (this.missing.size === 0) return;
    for await (const { senderName, payload } of openReader()) {
      if (this.#head.every((byte, at) => payload[at] === byte) && this.missing.delete(senderName))
        this.messages.set(senderName, new Uint8Array(payload.subarray(this.#head.length)));
      if (this.missing.size === 0) return;
    }
  }
}
