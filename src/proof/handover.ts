import { bytesEqual, concatBytes, fromHex, toHex, u64Bytes } from '../base/bytes.ts';
import { DIGEST_BYTES, SIGNATURE_BYTES } from '../base/crypto/digest.ts';
import type { VerifyBytes } from '../base/crypto/ed25519.ts';
import { NAME_PATTERN } from '../base/name.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { canonicalDocument, type SignedDefinition } from './definition.ts';
import { ProofError } from './error.ts';
import { isObject, parseObject, type TextInput } from './lines.ts';
import { isCount, type TreeHead } from './tree.ts';

/**
 * Where an epoch ended: the size and root of the record there. An epoch without a record ends at the empty tree, whose root is
 * the SHA-256 of nothing.
 */
export interface EpochEnd extends TreeHead {
  /** The digest of the next definition, which in turn contains the digest of the ending one. */
  readonly next: Uint8Array;
  /** The number of messages in the order so far. Leaf number i, from 0, is the message with the index `ordered - size + i + 1`. */
  readonly ordered: number;
  /** Present if the epoch ended at a cut of the order: by member name, the number of its last ordered message. */
  readonly streams?: ReadonlyMap<string, number> | undefined;
}

/** The end of an epoch, signed by members with the keys of their identities. The signatures are not verified. */
export interface Handover extends EpochEnd {
  /** By member name. Members of the ending epoch and of the next one may sign. */
  readonly signatures: ReadonlyMap<string, Uint8Array>;
  /**
   * By signer: the state machines that the signer has in use and that neither the ending nor the next definition lists.
   * Present only if `streams` is present.
   */
  readonly machines?: ReadonlyMap<string, readonly string[]> | undefined;
}

/** The most machines that one signer of a handover names. */
export const HANDOVER_MACHINES_MAX = 32;

const DOMAIN = encodeUtf8('quorumcast/epoch-end/1\0');
const CUT_DOMAIN = encodeUtf8('quorumcast/epoch-end/2\0');

/**
 * The bytes that a member signs: the domain tag, the next digest, size (u64), root and `ordered` (u64). After a cut, `streams`
 * and the signer's `machines` follow as canonical JSON.
 */
export function epochEndBytes(
  { next, size, root, ordered, streams }: EpochEnd,
  machines: readonly string[] = [],
): Uint8Array {
  const end = concatBytes(next, u64Bytes(size), root, u64Bytes(ordered));
  if (streams === undefined) return concatBytes(DOMAIN, end);
  const rest = canonicalDocument({ machines, streams: Object.fromEntries(streams) });
  return concatBytes(CUT_DOMAIN, end, encodeUtf8(rest));
}

export function sameEnd(a: EpochEnd, b: EpochEnd): boolean {
  return bytesEqual(epochEndBytes(a), epochEndBytes(b));
}

/** Returns the names of those `members` whose signatures are valid. */
export function handoverSigners(
  verify: VerifyBytes,
  handover: Handover,
  members: readonly { readonly name: string; readonly publicKey: Uint8Array }[],
): string[] {
  const signed = members.filter(({ name, publicKey }) => {
    const signature = handover.signatures.get(name);
    return (
      signature !== undefined &&
      verify(publicKey, epochEndBytes(handover, handover.machines?.get(name)), signature)
    );
  });
  return signed.map(({ name }) => name);
}

/**
 * Whether a quorum of the ending epoch or of the next one has signed. Leaving members do not take part in ordering the
 * final messages, so the old epoch alone may never reach a quorum. The new members can be trusted because the old epoch
 * approved them.
 *
 * After an epoch that ends at a cut only its own quorum counts, because a rival that has lost has a quorum's votes too.
 */
export function handoverCounts(
  verify: VerifyBytes,
  handover: Handover,
  before: SignedDefinition,
  next: SignedDefinition,
): boolean {
  const isSignedBy = ({ members, committee }: SignedDefinition): boolean =>
    handoverSigners(verify, handover, members).length >= committee.quorums.approve;
  const isCut = before.changes === 'quorum' && next.recovered === undefined;
  if (!bytesEqual(handover.next, next.digest) || isCut !== (handover.streams !== undefined)) return false;
  return isSignedBy(before) || (!isCut && isSignedBy(next));
}

/**
 * Serialises a handover with any number of signatures, for a file or a peer. It needs no checksum, because it is
 * signed.
 */
export function formatHandover({
  next,
  size,
  root,
  ordered,
  streams,
  signatures,
  machines,
}: Handover): string {
  const signed = [...signatures].sort(([a], [b]) => (a < b ? -1 : 1));
  const named = signed.flatMap(([name]) => (machines?.get(name)?.length ? [[name, machines.get(name)]] : []));
  const file = {
    quorumcast: 'handover',
    version: streams === undefined ? 1 : 2,
    next: toHex(next),
    size,
    root: toHex(root),
    ordered,
    ...(streams && { streams: Object.fromEntries(streams), machines: Object.fromEntries(named) }),
    signatures: Object.fromEntries(signed.map(([name, signature]) => [name, toHex(signature)])),
  };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

/** Reads a handover, and verifies nothing. @throws ProofError */
export function parseHandover(input: TextInput): Handover {
  const { version, next, size, root, ordered, streams, machines, signatures } = parseObject(
    input,
    'handover',
    2,
  );
  if (!isCount(size) || !isCount(ordered) || size > ordered) throw wrongField('size" or "ordered');
  if (!isObject(signatures)) throw wrongField('signatures');
  return {
    next: hexField('next', next, DIGEST_BYTES),
    size,
    root: hexField('root', root, DIGEST_BYTES),
    ordered,
    ...(version === 2 && {
      streams: byName('streams', streams, isCount),
      machines: byName('machines', machines, isMachineList),
    }),
    signatures: new Map(
      Object.entries(signatures).map(([name, hex]) => [name, hexField('signatures', hex, SIGNATURE_BYTES)]),
    ),
  };
}

function byName<Value>(
  field: string,
  object: unknown,
  isValid: (value: unknown) => value is Value,
): Map<string, Value> {
  if (!isObject(object)) throw wrongField(field);
  return new Map(
    Object.entries(object).map(([name, value]) => {
      if (!NAME_PATTERN.test(name) || !isValid(value)) throw wrongField(field);
      return [name, value];
    }),
  );
}

function isMachineList(value: unknown): value is readonly string[] {
  const isName = (name: unknown): boolean => typeof name === 'string' && NAME_PATTERN.test(name);
  return Array.isArray(value) && value.length <= HANDOVER_MACHINES_MAX && value.every(isName);
}

function hexField(field: string, value: unknown, length: number): Uint8Array {
  const bytes = typeof value === 'string' ? fromHex(value) : undefined;
  if (bytes?.length !== length) throw wrongField(field);
  return bytes;
}

function wrongField(field: string): ProofError {
  return new ProofError('malformed', `the handover has no valid "${field}"`);
}
