// Checkpoints and their signatures: c2sp.org/tlog-checkpoint and c2sp.org/tlog-cosignature.

import { toBase64 } from '../base/base64.ts';
import { bytesEqual, concatBytes, u64Bytes } from '../base/bytes.ts';
import { ByteReader } from '../base/codec/byte-reader.ts';
import { SIGNATURE_BYTES, type Sign } from '../base/crypto/digest.ts';
import type { KeyPair, ProofCrypto } from '../base/crypto/ed25519.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import { ProofError } from './error.ts';
import { excerpt, Lines, parseCount, parseHash, type TextInput } from './lines.ts';
import {
  COSIGNING_KEY,
  formatSignature,
  keyIdOf,
  type NoteKey,
  type NoteSignature,
  PLAIN_KEY,
  readSignatures,
} from './note.ts';
import type { TreeHead } from './tree.ts';

/** What members sign: the log with this origin had this root at this size. */
export interface Checkpoint extends TreeHead {
  readonly origin: string;
}

/** A checkpoint with its signature lines, which are not verified. */
export interface SignedCheckpoint extends Checkpoint {
  readonly signatures: readonly NoteSignature[];
}

/** One member's signature of a checkpoint. */
export interface Cosignature {
  /** The signer's clock, in whole seconds since 1970. */
  readonly time: number;
  readonly signature: Uint8Array;
}

/** A member, and its key for the record. */
export interface Cosigner {
  readonly name: string;
  readonly publicKey: Uint8Array;
}

/** Says whose signatures, and how many, make a checkpoint of one log valid in one epoch. */
export interface Policy {
  readonly origin: string;
  readonly members: readonly Cosigner[];
  /** The number of members that must sign. */
  readonly quorum: number;
}

/** A member with a valid signature, and the time that it stated, in seconds since 1970. */
export interface Signer {
  readonly name: string;
  readonly time: number;
}

function bodyOf({ origin, size, root }: Checkpoint): string {
  return `${origin}\n${size}\n${toBase64(root)}\n`;
}

function cosignedBytes(checkpoint: Checkpoint, time: number): Uint8Array {
  return encodeUtf8(`cosignature/v1\ntime ${time}\n${bodyOf(checkpoint)}`);
}

/** Signs with a member's key for the record. `time`: whole seconds since 1970. */
export function cosign(sign: Sign, checkpoint: Checkpoint, time: number): Cosignature {
  return { time, signature: sign(cosignedBytes(checkpoint, time)) };
}

export function verifyCosignature(
  { verify }: Pick<ProofCrypto, 'verify'>,
  publicKey: Uint8Array,
  checkpoint: Checkpoint,
  { time, signature }: Cosignature,
): boolean {
  return verify(publicKey, cosignedBytes(checkpoint, time), signature);
}

export function memberKey(origin: string, { name, publicKey }: Cosigner): NoteKey {
  return { name: `${origin}/${name}`, type: COSIGNING_KEY, publicKey };
}

/**
 * Derives the log's own key from its origin. Third-party verifiers require such a key. Anybody can compute it, so its
 * signature is only a label and proves nothing.
 */
export function logKey(crypto: ProofCrypto, origin: string): NoteKey & KeyPair {
  const { publicKey, sign } = crypto.keyPair(crypto.sha256(encodeUtf8(`quorumcast/log-key/1\0${origin}`)));
  return { name: origin, type: PLAIN_KEY, publicKey, sign };
}

/**
 * Appends the signature lines of the log and of members to a checkpoint. The caller must have verified each: one
 * invalid line makes verifiers reject the whole checkpoint.
 */
export function signedCheckpoint(
  crypto: ProofCrypto,
  checkpoint: Checkpoint,
  cosignatures: readonly (Cosigner & Cosignature)[],
): SignedCheckpoint {
  const { origin, size, root } = checkpoint;
  const line = (key: NoteKey, signature: Uint8Array): NoteSignature => ({
    name: key.name,
    keyId: keyIdOf(crypto.sha256, key),
    signature,
  });
  const log = logKey(crypto, origin);
  const members = cosignatures.map((member) =>
    line(memberKey(origin, member), concatBytes(u64Bytes(member.time), member.signature)),
  );
  return {
    origin,
    size,
    root,
    signatures: [line(log, log.sign(encodeUtf8(bodyOf(checkpoint)))), ...members],
  };
}

export function formatCheckpoint(checkpoint: SignedCheckpoint): string {
  return `${bodyOf(checkpoint)}\n${checkpoint.signatures.map(formatSignature).join('')}`;
}

/** Reads a checkpoint, and verifies nothing. @throws ProofError */
export function parseCheckpoint(input: TextInput): SignedCheckpoint {
  const lines = new Lines(input, 'checkpoint');
  // Skip leading text: the checkpoint may be part of an email, or the end of a receipt.
  lines.seek(OWN_ORIGIN);
  const checkpoint = readCheckpoint(lines);
  if (lines.seek(OWN_ORIGIN)) throw new ProofError('malformed', 'the file holds a second checkpoint');
  return checkpoint;
}

const OWN_ORIGIN = /^quorumcast\/[a-z0-9-]+\/[0-9a-f]{32}(?:\/state\/[^\s/]+)?$/;

/** Reads a checkpoint that begins at the next line. @throws ProofError */
export function readCheckpoint(lines: Lines): SignedCheckpoint {
  const origin = lines.take('the name of the record');
  if (!/^[!-*,-~]{1,255}$/.test(origin)) throw lines.wrong('should be the name of a record');
  const size = parseCount(lines.take('the size of the record'));
  if (size === undefined) throw lines.wrong('should be the size of the record');
  const root = parseHash(lines.take('the root'));
  if (root === undefined) throw lines.wrong('should be the root, 44 characters of base64');
  return { origin, size, root, signatures: readSignatures(lines) };
}

/** The members' signatures under a checkpoint, each member once and in the order of the policy. */
export interface CosignatureReport {
  readonly valid: readonly (Cosigner & Cosignature)[];
  /** The members for which a line has the right key name and id but an invalid signature. */
  readonly invalid: readonly string[];
}

/** Verifies the lines of the policy's members, and ignores those of other keys. */
export function checkCosignatures(
  crypto: ProofCrypto,
  checkpoint: SignedCheckpoint,
  { origin, members }: Policy,
): CosignatureReport {
  const valid: (Cosigner & Cosignature)[] = [];
  const invalid: string[] = [];
  for (const { name, publicKey } of checkpoint.origin === origin ? members : []) {
    const given = linesOf(crypto, checkpoint, memberKey(origin, { name, publicKey }));
    const right = given.flatMap(({ signature }) => {
      const reader = new ByteReader(signature);
      const cosignature = { time: reader.u64(), signature: reader.copy(SIGNATURE_BYTES) };
      const isRight =
        reader.end() === undefined && verifyCosignature(crypto, publicKey, checkpoint, cosignature);
      return isRight ? [cosignature] : [];
    });
    if (right[0] !== undefined) valid.push({ name, publicKey, ...right[0] });
    if (right.length < given.length) invalid.push(name);
  }
  return { valid, invalid };
}

/**
 * Returns the signers if they form a quorum of the policy. Rejects everything that third-party verifiers reject.
 * @throws ProofError
 */
export function verifyCheckpoint(
  crypto: ProofCrypto,
  checkpoint: SignedCheckpoint,
  policy: Policy,
): Signer[] {
  requireOrigin(checkpoint, policy.origin);
  const { valid, invalid } = checkCosignatures(crypto, checkpoint, policy);
  if (invalid.length > 0)
    throw new ProofError(
      'bad-signature',
      `the checkpoint is not what ${invalid.join(', ')} signed: it or a signature was changed`,
    );
  if (valid.length < policy.quorum) {
    const names = valid.length === 0 ? '' : ` (${valid.map(({ name }) => name).join(', ')})`;
    throw new ProofError(
      'too-few-signatures',
      `the checkpoint is signed by ${valid.length}${names} of the ${policy.quorum} members required`,
      'its end may be cut off, or it is of another epoch: `quorumcast cluster fetch` gets the definition in force, and --epochs follows all epochs of an export or a member',
    );
  }
  const log = logKey(crypto, policy.origin);
  const labels = linesOf(crypto, checkpoint, log);
  const body = encodeUtf8(bodyOf(checkpoint));
  if (labels.length === 0 || !labels.every(({ signature }) => crypto.verify(log.publicKey, body, signature)))
    throw new ProofError(
      'bad-signature',
      'the first signature line, which names the record, is missing or was changed',
    );
  return valid.map(({ name, time }) => ({ name, time }));
}

/**
 * Returns a checkpoint that `verifyCheckpoint` has accepted, without the signature lines that it ignored. An
 * intermediary may have added those.
 */
export function withVerifiedLines(
  crypto: ProofCrypto,
  checkpoint: SignedCheckpoint,
  { members }: Policy,
): SignedCheckpoint {
  const { origin } = checkpoint;
  const keys = [logKey(crypto, origin), ...members.map((member) => memberKey(origin, member))];
  const verified = keys.flatMap((key) => linesOf(crypto, checkpoint, key).slice(0, 1));
  return { ...checkpoint, signatures: checkpoint.signatures.filter((line) => verified.includes(line)) };
}

/** @throws ProofError if the checkpoint is of another log. */
export function requireOrigin(checkpoint: Checkpoint, origin: string): void {
  if (checkpoint.origin === origin) return;
  throw new ProofError(
    'other-record',
    `the checkpoint is of the record ${excerpt(checkpoint.origin)}, not of ${excerpt(origin)}`,
    checkpoint.origin.startsWith(`${origin}/state/`)
      ? 'it is of a state machine: `quorumcast verify` checks those, and in a program `verifyOutcome` and `verifyValue`'
      : 'use the definition of the cluster that it came from',
  );
}

function linesOf({ sha256 }: ProofCrypto, { signatures }: SignedCheckpoint, key: NoteKey): NoteSignature[] {
  const id = keyIdOf(sha256, key);
  return signatures.filter(({ name, keyId }) => name === key.name && bytesEqual(keyId, id));
}
