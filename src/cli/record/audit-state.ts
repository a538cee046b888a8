// Reads and writes the file of `record audit --state`, which remembers the last verified checkpoint between audits.
import { toHex } from '../../base/bytes.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import type { AuditMemory } from '../../proof/audit.ts';
import { ProofError } from '../../proof/error.ts';
import { PROOF_BYTES_MAX, parseObject } from '../../proof/lines.ts';
import { exists, replaceFile } from '../input/files.ts';
import { CommandError } from '../shell/command-error.ts';
import { readInput } from './sources.ts';

/** Where an audit stopped. The position is valid only for the same source and the same options. */
export interface Unfinished {
  readonly source: string;
  readonly payloads: boolean;
  /** The first entry that is not checked. */
  readonly next: number;
  /** Only in files of 0.13.0 and earlier: whether `trusted` came from the source itself. */
  readonly isFirstUse?: boolean;
}

export interface AuditState {
  /** The digest of the definition with which the audit began. */
  readonly trusted: string;
  readonly seen: AuditMemory;
  readonly unfinished?: Unfinished | undefined;
}

/** @throws CommandError */
export function writeAuditState(path: string, state: AuditState): Promise<void> {
  const { trusted, seen, unfinished } = state;
  const file = { quorumcast: 'audit', version: 1, trusted, ...seen, unfinished, checksum: checksumOf(state) };
  return replaceFile(path, `${JSON.stringify(file, undefined, 2)}\n`);
}

/** A checksum of the saved state. Without it, a checkpoint damaged on disk would be reported as a fork of the log. */
function checksumOf({ trusted, seen, unfinished }: AuditState): string {
  const fields = [trusted, seen.epoch, seen.digest, seen.checkpoint, ...(unfinished ? [unfinished] : [])];
  return toHex(nativeSha256(Buffer.from(JSON.stringify(fields))));
}

/** Undefined if there is no such file. @throws CommandError */
export async function readAuditState(path: string): Promise<AuditState | undefined> {
  if (!(await exists(path))) return undefined;
  try {
    const { trusted, epoch, digest, checkpoint, unfinished, checksum } = parseObject(
      await readInput(path, PROOF_BYTES_MAX),
      'audit',
    );
    const state = { trusted, seen: { checkpoint, epoch, digest }, unfinished } as AuditState;
    if (checksum === checksumOf(state)) return state;
    throw new ProofError('damaged', 'its checksum is wrong');
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause;
    throw new CommandError('ERR_CONFIG', `${path} is not a valid audit state file: ${cause.message}`, {
      hint: 'restore it, or name a new file with --state: a fork before today would then go unnoticed',
    });
  }
}
