import { assert } from '../../base/assert.ts';
import { VALUE_BYTES_MAX } from '../../base/codec/agreement-frame.ts';
import { ByteReader, type Decoded, refuse } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import type { InstanceMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { asDigest, DIGEST_BYTES } from '../../base/crypto/digest.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import type { SubsetMessage, ValueMessage } from './common-subset.ts';

/** Messages of an agreement on a value over Bracha's broadcast, as encoded on the wire and in the log. */
export type ValueWireMessage<A> = Exclude<ValueMessage<InstanceMessage, A>, { readonly kind: 'done' }>;

/** Encodes the messages of the inner agreements. */
export interface AgreementCodec<A> {
  readonly encode: (message: A) => Uint8Array;
  readonly decode: (bytes: Uint8Array, committee: Committee) => Decoded<A>;
  /**
   * The length of the prefix that identifies a message's protocol step. A member sends at most one message
   * per prefix.
   */
  readonly aboutBytes: (encoded: Uint8Array) => number;
}

/** The first byte of a message. `kept` occurs only in the log, never on the wire. Nodes do not use `done`. */
const TAG = {
  initial: 1,
  echo: 2,
  ready: 3,
  pull: 4,
  payload: 5,
  agreement: 6,
  decided: 7,
  kept: 8,
  done: 9,
} as const;
/** The header: a tag (1 byte) and the proposer's id (2 bytes). */
const HEAD_BYTES = 3;
/** Longest message of an inner agreement, bytes. */
const INNER_BYTES_MAX = 128;

/** Encodes one message into a new array. See `docs/reference/formats/wire.md`. */
export function encodeValueMessage<A>(message: ValueWireMessage<A>, codec: AgreementCodec<A>): Uint8Array {
  return encodeSubset(message, codec.encode);
}

/**
 * Encodes a message of `CommonSubset`, `MultiValuedAgreement` or `ValueAgreement` into a new array. `encodeInner` is
 * `encodeBracha87` for a `localSubset`, and `encodeAgreement` for a `brachaSubset`.
 */
export function encodeSubset<A>(
  message: ValueMessage<InstanceMessage, A>,
  encodeInner: (message: A) => Uint8Array,
): Uint8Array {
  switch (message.kind) {
    case 'done':
      return Uint8Array.of(TAG.done);
    case 'decided':
      return tagged(TAG.decided, message.value);
    case 'kept':
      return tagged(TAG.kept, message.payload);
    case 'agreement':
      return about(TAG.agreement, message.proposer, encodeInner(message.body));
    case 'broadcast': {
      const { body, proposer } = message;
      assert(body.kind !== 'done', 'the broadcast of a proposal must not send DONE');
      return about(TAG[body.kind], proposer, 'payload' in body ? body.payload : body.digest);
    }
  }
}

/** If an encoded message belongs to one of the inner agreements: the member on whose proposal it votes. */
export function votedProposerOf(encoded: Uint8Array): number | undefined {
  const reader = new ByteReader(encoded);
  return reader.u8() === TAG.agreement ? reader.u16() : undefined;
}

function tagged(tag: number, bytes: Uint8Array): Uint8Array {
  return new ByteWriter(1 + bytes.length).u8(tag).raw(bytes).takeWhole();
}

function about(tag: number, proposer: NodeId, bytes: Uint8Array): Uint8Array {
  return new ByteWriter(HEAD_BYTES + bytes.length).u8(tag).u16(proposer).raw(bytes).takeWhole();
}

/** Decodes one message, which must fill the bytes exactly. The result does not alias `bytes`. */
export function decodeValueMessage<A>(
  bytes: Uint8Array,
  committee: Committee,
  codec: AgreementCodec<A>,
): Decoded<ValueWireMessage<A>> {
  return read(bytes, { committee, payloadBytesMin: 1, payloadBytesMax: VALUE_BYTES_MAX }, codec.decode);
}

/** The options of the subset whose messages are decoded. */
interface SubsetBounds {
  readonly committee: Committee;
  readonly payloadBytesMax: number;
}

/**
 * Decodes a peer's message for `CommonSubset` or `MultiValuedAgreement`. `decodeInner` is `decodeBracha87` for a `localSubset`, and
 * `decodeAgreement` for a `brachaSubset`. Never throws because of the bytes, and the result does not alias them.
 */
export function decodeSubset<A>(
  bytes: Uint8Array,
  bounds: SubsetBounds,
  decodeInner: (bytes: Uint8Array, committee: Committee) => Decoded<A>,
): Decoded<SubsetMessage<InstanceMessage, A>> {
  if (bytes.length === 1 && bytes[0] === TAG.done) return { ok: true, value: { kind: 'done' } };
  const decoded = decodeValue(bytes, bounds, decodeInner);
  if (!decoded.ok) return decoded;
  return decoded.value.kind === 'decided' ? refuse('unknown-kind') : { ok: true, value: decoded.value };
}

/** Like `decodeSubset`, for `ValueAgreement`. @throws UsageError without `payloadBytesMax` */
export function decodeValue<A>(
  bytes: Uint8Array,
  { committee, payloadBytesMax }: SubsetBounds,
  decodeInner: (bytes: Uint8Array, committee: Committee) => Decoded<A>,
): Decoded<ValueMessage<InstanceMessage, A>> {
  if (!Number.isInteger(payloadBytesMax)) throw new UsageError('payloadBytesMax must be an integer');
  return read(bytes, { committee, payloadBytesMin: 0, payloadBytesMax }, decodeInner);
}

type Bounds = SubsetBounds & { readonly payloadBytesMin: number };

function read<A>(
  bytes: Uint8Array,
  bounds: Bounds,
  decodeInner: AgreementCodec<A>['decode'],
): Decoded<ValueWireMessage<A>> {
  const { committee } = bounds;
  const reader = new ByteReader(bytes);
  const tag = reader.u8();
  if (tag === TAG.decided || tag === TAG.kept) {
    const payload = valueFrom(reader, bounds);
    if (payload === undefined) return refuse('out-of-range');
    return {
      ok: true,
      value: tag === TAG.kept ? { kind: 'kept', payload } : { kind: 'decided', value: payload },
    };
  }
  const proposer = committee.node(reader.u16());
  if (reader.error !== undefined) return refuse(reader.error);
  if (proposer === undefined) return refuse('out-of-range');
  if (tag === TAG.agreement) {
    if (reader.remaining > INNER_BYTES_MAX) return refuse('too-large');
    const decoded = decodeInner(reader.copy(reader.remaining), committee);
    return decoded.ok ? { ok: true, value: { kind: 'agreement', proposer, body: decoded.value } } : decoded;
  }
  const body = bodyOf(tag, reader, bounds);
  return body === undefined
    ? refuse('out-of-range')
    : { ok: true, value: { kind: 'broadcast', proposer, body } };
}

/**
 * The length of the prefix that identifies a message's protocol step. A member sends at most one message per
 * prefix.
 */
export function valueAboutBytes<A>(encoded: Uint8Array, codec: AgreementCodec<A>): number {
  const [tag] = encoded;
  if (tag === TAG.kept) return encoded.length;
  if (tag === TAG.decided) return 1;
  if (tag === TAG.agreement) return HEAD_BYTES + codec.aboutBytes(encoded.subarray(HEAD_BYTES));
  return HEAD_BYTES;
}

function bodyOf(tag: number, reader: ByteReader, bounds: Bounds): InstanceMessage | undefined {
  if (tag === TAG.initial || tag === TAG.payload) {
    const payload = valueFrom(reader, bounds);
    return payload && { kind: tag === TAG.initial ? 'initial' : 'payload', payload };
  }
  const kind =
    tag === TAG.echo ? 'echo' : tag === TAG.ready ? 'ready' : tag === TAG.pull ? 'pull' : undefined;
  const digest = reader.remaining === DIGEST_BYTES ? asDigest(reader.copy(DIGEST_BYTES)) : undefined;
  return kind && digest && { kind, digest };
}

/** The rest of the bytes as a value; undefined if that is too short or too long. */
function valueFrom(reader: ByteReader, { payloadBytesMin, payloadBytesMax }: Bounds): Uint8Array | undefined {
  const { remaining } = reader;
  return remaining < payloadBytesMin || remaining > payloadBytesMax ? undefined : reader.copy(remaining);
}
