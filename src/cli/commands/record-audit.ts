import { basename } from 'node:path';
import { toHex } from '../../base/index.ts';
import { folderSource, nativeCrypto, shortDigest } from '../../node/index.ts';
import {
  type AuditMemory,
  type AuditReport,
  auditWith,
  type FetchPath,
  firstDefinition,
  PROOF_BYTES_MAX,
  ProofError,
  parseCheckpoint,
  parseObject,
} from '../../proof/index.ts';
import type { Cli } from '../cli.ts';
import { CommandError } from '../command-error.ts';
import type { ExitCode } from '../exit.ts';
import { exists, pathFrom, replaceFile } from '../files.ts';
import { readToken } from '../http-client.ts';
import { interruptSignal } from '../interrupt.ts';
import { runPasses, signersText } from '../record/passes.ts';
import { readInput, webSource } from '../record/sources.ts';
import { anchorOf, breakLines } from '../record/trust.ts';

interface AuditFlags {
  readonly cluster?: string;
  readonly digest?: string;
  readonly state: string;
  readonly follow?: boolean;
  readonly payloads: boolean;
  readonly tokenFile?: string;
}

/** What the file of `--state` keeps. */
interface AuditState {
  /** The digest of the definition with which the audit began. */
  readonly trusted: string;
  readonly seen: AuditMemory;
}

/** Checks a whole record, and remembers what it saw. */
export async function run(
  cli: Cli,
  [source = '']: readonly string[],
  options: AuditFlags,
): Promise<ExitCode> {
  const signal = interruptSignal();
  const statePath = pathFrom(cli.cwd, options.state);
  const named = await anchorOf(cli, options);
  let state = await readState(statePath);
  let fetch: FetchPath | undefined;
  let onlyNew = false;
  return runPasses(cli, { follow: options.follow === true, signal }, async (onProgress) => {
    fetch ??= await openSource(cli, source, options, signal);
    const known = named?.digest ?? state?.trusted;
    const trusted = known ?? toHex((await firstDefinition(nativeCrypto, fetch)).digest);
    const anchor = named?.cluster === undefined ? { digest: trusted } : { cluster: named.cluster };
    const last = state?.seen;
    const report = await auditWith(nativeCrypto, {
      ...anchor,
      fetch,
      last,
      onlyNew,
      payloads: options.payloads,
      onProgress,
      signal,
    }).catch((error: unknown) => {
      throw last === undefined ? error : withStateHint(error, statePath);
    });
    const isNews = !onlyNew || report.entries > 0 || report.seen.epoch !== last?.epoch;
    onlyNew = true;
    if (!isNews) return undefined;
    state = { trusted, seen: report.seen };
    await replaceFile(statePath, formatState(state));
    if (known === undefined) cli.terminal.warn(firstUseWarning(trusted));
    const extended = last && parseCheckpoint(last.checkpoint).size;
    const { epochs: _epochs, seen: _seen, ...facts } = report;
    return {
      json: { event: 'audited', ...facts, extends: extended, trusted, isFirstUse: known === undefined },
      text: inWords(report, extended, options),
    };
  });
}

async function openSource(
  { cwd }: Cli,
  source: string,
  { tokenFile }: AuditFlags,
  signal: AbortSignal,
): Promise<FetchPath> {
  if (!/^https?:\/\//i.test(source)) return folderSource(pathFrom(cwd, source));
  // The token of the environment is that of the user's own node, which a stranger's server must not get.
  return webSource(
    source,
    tokenFile === undefined ? undefined : await readToken(pathFrom(cwd, tokenFile)),
    signal,
  );
}

function formatState({ trusted, seen }: AuditState): string {
  return `${JSON.stringify({ quorumcast: 'audit', version: 1, trusted, ...seen, checksum: checksumOf({ trusted, seen }) }, undefined, 2)}\n`;
}

/** A damaged checkpoint would look like a fork. */
function checksumOf({ trusted, seen }: AuditState): string {
  return toHex(
    nativeCrypto.sha256(Buffer.from(JSON.stringify([trusted, seen.epoch, seen.digest, seen.checkpoint]))),
  );
}

async function readState(path: string): Promise<AuditState | undefined> {
  if (!(await exists(path))) return undefined;
  try {
    const { trusted, epoch, digest, checkpoint, checksum } = parseObject(
      await readInput(path, PROOF_BYTES_MAX),
      'audit',
    );
    const state = { trusted, seen: { checkpoint, epoch, digest } } as AuditState;
    if (checksum === checksumOf(state)) return state;
    throw new ProofError('damaged', 'its checksum is wrong');
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause;
    throw new CommandError('ERR_CONFIG', `${path} does not tell what was seen last: ${cause.message}`, {
      hint: 'restore it, or name a new file with --state: a fork before today would then go unnoticed',
    });
  }
}

function withStateHint(error: unknown, path: string): unknown {
  if (!(error instanceof ProofError) || error.reason !== 'other-record') return error;
  return new ProofError(
    error.reason,
    error.message,
    `each record needs its own definition, and its own file for --state in place of ${basename(path)}`,
  );
}

function firstUseWarning(digest: string): string {
  const short = shortDigest(Buffer.from(digest, 'hex'));
  return `the definition came from the source itself, so anybody could have made this record: compare its digest ${short} with the members, or give --cluster`;
}

function inWords(report: AuditReport, extended: number | undefined, options: AuditFlags): string {
  const { origin, size, epoch, signers, entries, payloads } = report;
  const compared = options.payloads ? `, and the ${payloads} of their payloads that are there` : '';
  return [
    `verified: ${origin} at size ${size}, in epoch ${epoch}`,
    `  entries   ${entries} checked${compared}`,
    `  signed by ${signersText(signers)}`,
    `  extends   ${extended === undefined ? `nothing yet: ${basename(options.state)} keeps this checkpoint for the next audit` : `size ${extended}, which was seen last`}`,
    ...breakLines(report),
  ].join('\n');
}
