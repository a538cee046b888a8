// The messages that replicas of one machine send each other directly, outside the order. They have no checksum of their
// own, because the frame has one. See docs/reference/formats/wire.md.

import { fromByteString, toByteString } from '../../../base/bytes.ts';
import { isCount } from '../../../proof/tree.ts';

/**
 * A seal that a member offers to a peer, with all that the peer needs to continue after it. Hashes
 * are in base64.
 */
export interface SealOffer {
  /** The index after which the outcome log begins. */
  readonly base: number;
  readonly index: number;
  /** The root of the state. */
  readonly root: string;
  readonly version: number;
  readonly now: number;
  /**
   * The number of entries in the outcome log (the machine's Merkle log of results) before the seal's own entry. `edge`
   * has the hashes along that tree's right edge, from which the log can be continued.
   */
  readonly size: number;
  readonly edge: string;
}

/** An offered seal, with proof that f+1 members of one epoch have confirmed it. */
export type ProvenOffer = { readonly offer: SealOffer; readonly epoch: number } & (
  | /** Cosignatures of the outcome log up to the seal's entry: the member's number, the time, and the signature in base64. */
  { readonly signatures: readonly (readonly [number, number, string])[] }
  /** The indexes in the order of the messages (notes) in which members confirmed the seal. */
  | { readonly notes: readonly number[] }
);

/**
 * How a machine's outcome log began. `anew`: the machine started from its initial state after an index other than 0.
 * `unknown`: this member got the state from elsewhere, and cannot tell. Undefined: the log began at index 0, or
 * continued a state that the members already had.
 */
export type Began = 'anew' | 'unknown' | undefined;

/**
 * What a replica tells its peers about its state. All fields are absent while it starts, fetches an existing state, or
 * closes.
 */
export interface ReplicaAnnouncement {
  /** The index after which the sender's outcome log begins. */
  readonly base?: number | undefined;
  readonly began?: Began;
  /** The sender has never had a state of this machine. */
  readonly isNew?: true | undefined;
  /** The sender's state was imported from the file of an earlier release, and has no outcome log yet. */
  readonly isImported?: true | undefined;
}

export type PeerMessage =
  /** The sender runs the machine, and its state may have been replaced. `asks` requests a hello in return. */
  | ({ readonly kind: 'hello'; readonly runtime: string; readonly asks?: boolean } & ReplicaAnnouncement)
  /** Asks for the peer's latest seals. With `fresh`, the peer should also request a new seal. */
  | { readonly kind: 'want'; readonly fresh: boolean }
  /** Asks the peer to report its clock for a while. */
  | { readonly kind: 'time' }
  | { readonly kind: 'offers'; readonly offers: readonly SealOffer[] }
  | ({ readonly kind: 'proven' } & ProvenOffer)
  /** Asks for the roots of the outcome log at these sizes, or at its end if it is shorter. */
  | { readonly kind: 'probe'; readonly id: number; readonly base: number; readonly sizes: readonly number[] }
  | { readonly kind: 'roots'; readonly id: number; readonly roots: readonly (readonly [number, string])[] };

export const OFFERS_MAX = 4;
export const PROBED_MAX = 16;
/** The most signatures or note indexes in the proof of one seal. This exceeds f+1 even for the largest cluster. */
const STATEMENTS_MAX = 128;
const FORMAT = 1;
const BYTES_MAX = 16_384;

/** Every field is ASCII, so each character becomes one byte. */
export function encodePeerMessage(message: PeerMessage): Uint8Array {
  return fromByteString(JSON.stringify({ format: FORMAT, ...message }));
}

/** Returns undefined for a message that is malformed, or has a later format. */
export function decodePeerMessage(body: Uint8Array): PeerMessage | undefined {
  if (body.length > BYTES_MAX) return undefined;
  try {
    const fields = JSON.parse(toByteString(body));
    const { format, kind, runtime, base, asks, isNew, began, isImported } = fields;
    const { fresh, offers, id, sizes, roots } = fields;
    if (format !== FORMAT) return undefined;
    if (kind === 'hello' && isText(runtime, /^[\w.+-]{1,32}$/) && (base === undefined || isCount(base)))
      return {
        kind,
        runtime,
        base,
        asks: asks === true,
        ...(isNew === true && { isNew }),
        ...((began === 'anew' || began === 'unknown') && { began }),
        ...(isImported === true && { isImported }),
      };
    if (kind === 'want') return { kind, fresh: fresh === true };
    if (kind === 'time') return { kind };
    if (kind === 'offers' && isList(offers, OFFERS_MAX, isOffer)) return { kind, offers };
    if (kind === 'proven') return provenIn(fields);
    if (kind === 'probe' && isCount(id) && isCount(base) && isList(sizes, PROBED_MAX, isCount))
      return { kind, id, base, sizes };
    if (kind === 'roots' && isCount(id) && isList(roots, PROBED_MAX, isRoot)) return { kind, id, roots };
  } catch {
    // The body is not JSON, or has null where an object is expected.
  }
  return undefined;
}

const HASH = /^[A-Za-z0-9+/]{43}=$/;

function provenIn({ offer, epoch, signatures, notes }: Record<string, unknown>): PeerMessage | undefined {
  if (!isOffer(offer) || !isCount(epoch)) return undefined;
  if (isList(signatures, STATEMENTS_MAX, isSignature)) return { kind: 'proven', offer, epoch, signatures };
  return isList(notes, STATEMENTS_MAX, isCount) ? { kind: 'proven', offer, epoch, notes } : undefined;
}

function isSignature(value: unknown): value is [number, number, string] {
  return (
    Array.isArray(value) &&
    isCount(value[0]) &&
    isCount(value[1]) &&
    isText(value[2], /^[A-Za-z0-9+/]{86}==$/)
  );
}

function isOffer(value: unknown): value is SealOffer {
  const { base, index, root, version, now, size, edge } = value as Record<keyof SealOffer, unknown>;
  return [base, index, version, now, size].every(isCount) && isText(root, HASH) && isText(edge, /^[\w+/=]*$/);
}

function isRoot(value: unknown): value is [number, string] {
  return Array.isArray(value) && isCount(value[0]) && isText(value[1], HASH);
}

function isText(value: unknown, pattern: RegExp): value is string {
  return typeof value === 'string' && pattern.test(value);
}

function isList<Item>(value: unknown, max: number, isItem: (item: unknown) => item is Item): value is Item[] {
  return Array.isArray(value) && value.length <= max && value.every(isItem);
}
