import { concatBytes, encodeUtf8, fromHex, toHex } from '../base/index.ts';
import { ByteWriter } from '../codec/index.ts';
import { DIGEST_BYTES, SIGNATURE_BYTES, type VerifyBytes } from '../crypto/index.ts';
import { ProofError } from './error.ts';
import { type TextInput, textOf } from './lines.ts';
import { isCount, sameHead, type TreeHead } from './tree.ts';

/**
 * Where an epoch ended: the size and root of the record there. An epoch without a record ends at the empty tree, whose root is
 * the SHA-256 of nothing.
 */
export interface EpochEnd extends TreeHead {
  /** The digest of the next definition, which in turn names the one that ends. */
  readonly next: Uint8Array;
  /** The number of messages in the order so far. Leaf number i, from 0, is the message with the index `ordered - size + i + 1`. */
  readonly ordered: number;
}

/** The end of an epoch, signed by its members with the keys of their identities. The signatures are not verified. */
export interface Handover extends EpochEnd {
  /** By the name of a member of the epoch that ends. */
  readonly signatures: ReadonlyMap<string, Uint8Array>;
}

const DOMAIN = encodeUtf8('quorumcast/epoch-end/1\0');
const VERSION = 1;

/** The bytes that a member signs: the domain tag, the next digest, size (u64), root and `ordered` (u64). */
export function epochEndBytes({ next, size, root, ordered }: EpochEnd): Uint8Array {
  return concatBytes(DOMAIN, new ByteWriter().raw(next).u64(size).raw(root).u64(ordered).take());
}

export function sameEnd(a: EpochEnd, b: EpochEnd): boolean {
  return sameHead(a, b) && a.ordered === b.ordered && toHex(a.next) === toHex(b.next);
}

/** The names of those among `members`, of the epoch that ends, whose signatures are right. A quorum for approvals makes a handover count. */
export function handoverSigners(
  verify: VerifyBytes,
  handover: Handover,
  members: readonly { readonly name: string; readonly publicKey: Uint8Array }[],
): string[] {
  const message = epochEndBytes(handover);
  const signed = members.filter(({ name, publicKey }) => {
    const signature = handover.signatures.get(name);
    return signature !== undefined && verify(publicKey, message, signature);
  });
  return signed.map(({ name }) => name);
}

/** Writes a handover with any number of signatures, as a file or for a peer. The signatures are its checksum. */
export function formatHandover({ next, size, root, ordered, signatures }: Handover): string {
  const signed = [...signatures].sort(([a], [b]) => (a < b ? -1 : 1));
  const file = {
    quorumcast: 'handover',
    version: VERSION,
    next: toHex(next),
    size,
    root: toHex(root),
    ordered,
    signatures: Object.fromEntries(signed.map(([name, signature]) => [name, toHex(signature)])),
  };
  return `${JSON.stringify(file, undefined, 2)}\n`;
}

/** Reads a handover, and verifies nothing. @throws ProofError */
export function parseHandover(input: TextInput): Handover {
  const { quorumcast, version, next, size, root, ordered, signatures } = parseObject(input, 'handover');
  if (quorumcast !== 'handover')
    throw new ProofError('malformed', 'this is no handover: it is another kind of file');
  if (version !== VERSION)
    throw new ProofError(
      'unknown-version',
      `the handover is not of version ${VERSION}`,
      'use a newer quorumcast',
    );
  if (!isCount(size) || !isCount(ordered) || size > ordered) throw wrongField('size" or "ordered');
  if (!isObject(signatures)) throw wrongField('signatures');
  return {
    next: hexField('next', next, DIGEST_BYTES),
    size,
    root: hexField('root', root, DIGEST_BYTES),
    ordered,
    signatures: new Map(
      Object.entries(signatures).map(([name, hex]) => [name, hexField('signatures', hex, SIGNATURE_BYTES)]),
    ),
  };
}

/** Reads a file that holds one JSON object. @throws ProofError */
export function parseObject(input: TextInput, what: string): Readonly<Record<string, unknown>> {
  const text = textOf(input, what);
  try {
    const value: unknown = JSON.parse(text);
    if (isObject(value)) return value;
  } catch {
    // The parser's message differs between runtimes, and quotes a stranger's text.
  }
  throw new ProofError('malformed', `this is no ${what}: it is no JSON object, or was cut off`);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function hexField(field: string, value: unknown, length: number): Uint8Array {
  const bytes = typeof value === 'string' ? fromHex(value) : undefined;
  if (bytes?.length !== length) throw wrongField(field);
  return bytes;
}

function wrongField(field: string): ProofError {
  return new ProofError('malformed', `the handover has no valid "${field}"`);
}
