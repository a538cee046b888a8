import { toHex } from '../../../../base/bytes.ts';
import { encodeUtf8 } from '../../../../base/utf8.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { Identity } from '../identity/identity.ts';
import { shortDigest } from './definition.ts';

/**
 * An operator's signed instruction to its own node: to propose a next cluster definition, vote for one, or withdraw the
 * vote. Only the owner of the member's key can make one.
 */
export interface Ballot {
  readonly action: 'propose' | 'vote' | 'withdraw';
  /** The digest of the proposed definition, in lower-case hex. */
  readonly digest: string;
  /**
   * The `serial` that the node reports. It increases whenever a vote is withdrawn, so that an old ballot cannot be
   * replayed.
   */
  readonly serial: number;
  /** The signature of the member's key over the action, digest and serial, in lower-case hex. */
  readonly signature: string;
  /** With `propose`: the text of the definition. */
  readonly definition?: string | undefined;
}

type Unsigned = Omit<Ballot, 'signature'>;

/** The bytes that the key signs. */
export function ballotBytes({ action, digest, serial }: Unsigned): Uint8Array {
  return encodeUtf8(`quorumcast/ballot/1\0${action} ${digest} ${serial}`);
}

export function signBallot(ballot: Unsigned, identity: Identity): Ballot {
  return { ...ballot, signature: toHex(identity.sign(ballotBytes(ballot))) };
}

const SHORT_LENGTH = 12;
const WHOLE_LENGTH = 64;

/** Digests contain no O, I or L, so these are read as 0 and 1. */
function plain(text: string): string {
  return text.replaceAll(/[-\s]/g, '').toUpperCase().replaceAll('O', '0').replaceAll(/[IL]/g, '1');
}

/**
 * Normalises a digest that a person has typed, for comparison.
 * @throws QuorumcastError ERR_USAGE unless it is a short or a full digest, in any case, with or without dashes
 */
export function plainDigest(text: string): string {
  const given = plain(String(text));
  if (given.length === WHOLE_LENGTH || (given.length === SHORT_LENGTH && /^\w+$/.test(given))) return given;
  throw new QuorumcastError('ERR_USAGE', `"${String(text).slice(0, 80)}" is not a valid cluster digest`, {
    hint: 'write it as `quorumcast cluster show` does: 7Q4K-M2XD-9TVA',
  });
}

/** Whether a text is a short digest. @throws QuorumcastError ERR_USAGE as `plainDigest` */
export function isShortDigest(text: string): boolean {
  return plainDigest(text).length === SHORT_LENGTH;
}

/** Whether a text names this digest. @throws QuorumcastError ERR_USAGE as `plainDigest` */
export function namesDigest(text: string, digest: Uint8Array): boolean {
  const given = plainDigest(text);
  return given === plain(given.length === WHOLE_LENGTH ? toHex(digest) : shortDigest(digest));
}
