import { basename } from 'node:path';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import { TaskQueue } from '../../node/promises/task-queue.ts';
import {
  type AuditOptions,
  type AuditReport,
  auditRecord,
  type OpenRecord,
  openRecord,
} from '../../proof/audit.ts';
import { parseCheckpoint } from '../../proof/checkpoint.ts';
import { ProofError } from '../../proof/error.ts';
import { pathFrom } from '../input/files.ts';
import { readAuditState, writeAuditState } from '../record/audit-state.ts';
import { isTransient, runPasses, signersText } from '../record/passes.ts';
import { isUrl, openSource, type SourceOptions } from '../record/sources.ts';
import { type AnchorOptions, anchorOf, breakLines } from '../record/trust.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';

interface AuditFlags extends AnchorOptions, SourceOptions {
  readonly state: string;
  readonly follow?: boolean;
  readonly payloads: boolean;
  readonly replay?: boolean;
  readonly machine?: string;
}

/** How often a long audit saves its position, in case it is killed. */
const SAVE_MS = 5_000;

/**
 * Verifies a whole record, and stores the verified checkpoint. An interrupted audit
 * resumes where it stopped.
 */
export async function run(cli: Cli, [given = '']: readonly string[], options: AuditFlags): Promise<ExitCode> {
  const signal = interruptSignal();
  const { payloads } = options;
  if (options.replay === true && !payloads)
    throw usage('--replay needs the payloads', 'leave out --no-payloads');
  if (options.replay !== true && options.machine !== undefined) throw usage('--machine requires --replay');
  const statePath = pathFrom(cli.cwd, options.state);
  const named = await anchorOf(cli, options);
  const fetch = await openSource(cli, given, options, signal);
  const source = isUrl(given) ? given : pathFrom(cli.cwd, given);
  let state = await readAuditState(statePath);
  // An unfinished audit of 0.13.0 may say that it took its definition from the source.
  const trusted = named?.digest ?? (state?.unfinished?.isFirstUse === true ? undefined : state?.trusted);
  if (trusted === undefined)
    throw usage(
      'no cluster is specified to audit this record against',
      'name the definition with --cluster, or its digest with --digest. Get it from the members, and not from this source',
    );
  let onlyNew = false;
  const replay =
    options.replay === true
      ? new (await import('../record/replay/replay.ts')).Replay({
          ...{ cli, fetch, signal, machine: options.machine, isUrl: isUrl(given) },
          dir: `${statePath.replace(/\.json$/, '')}.replay`,
        })
      : undefined;
  let unreplayed: OpenRecord | undefined;
  let replayed: ExitCode = EXIT.ok;
  const after = async (): Promise<ExitCode> => {
    if (replay !== undefined && unreplayed !== undefined) replayed = await replay.run(unreplayed);
    unreplayed = undefined;
    return replayed;
  };
  return runPasses(cli, { follow: options.follow === true, signal, after: replay && after }, async (show) => {
    const before = state;
    const { seen: last, unfinished } = before ?? {};
    const from =
      unfinished?.source === source && unfinished.payloads === payloads ? unfinished.next : undefined;
    const saving = new TaskQueue();
    let savedMs = performance.now();
    const save = (): Promise<void> => {
      savedMs = performance.now();
      // Only the final write is awaited, and reports an error.
      return saving.run(() => state && writeAuditState(statePath, state));
    };
    const settings: AuditOptions = {
      ...(named?.cluster === undefined ? { digest: trusted } : { cluster: named.cluster }),
      ...{ fetch, last, from, onlyNew, payloads, signal },
      onProgress: ({ next, seen, ...progress }) => {
        show(progress);
        state = { trusted, seen, unfinished: { source, payloads, next } };
        if (performance.now() - savedMs > SAVE_MS) void save().catch(() => undefined);
      },
    };
    const audit = async (): Promise<[OpenRecord, AuditReport]> => {
      const opened = await openRecord(nativeCrypto, settings);
      return [opened, await auditRecord(opened, settings)];
    };
    const [record, report] = await audit().catch(async (error: unknown) => {
      const hasMoved = state !== before;
      // After a failed verification the next audit starts over, because the source may have been repaired anywhere.
      const isRefused = error instanceof ProofError && !isTransient(error);
      const forgets = isRefused && state?.unfinished?.source === source;
      if (forgets && state !== undefined) state = { ...state, unfinished: undefined };
      if (hasMoved || forgets) await save();
      throw last === undefined ? error : withStateHint(error, statePath);
    });
    const isNews = !onlyNew || report.entries > 0 || from !== undefined || report.seen.epoch !== last?.epoch;
    onlyNew = true;
    state = { trusted, seen: report.seen };
    if (!isNews) return undefined;
    unreplayed = record;
    await save();
    const extended = last && parseCheckpoint(last.checkpoint).size;
    const { epochs: _epochs, seen: _seen, ...facts } = report;
    return {
      json: { event: 'audited', ...facts, extends: extended, resumedAt: from, trusted },
      text: inWords(report, { extended, from, trusted }, options),
    };
  });
}

function withStateHint(error: unknown, path: string): unknown {
  if (!(error instanceof ProofError) || error.reason !== 'other-record') return error;
  return new ProofError(
    error.reason,
    error.message,
    `each record (transparency log) needs its own cluster definition, and its own file for --state in place of ${basename(path)}`,
  );
}

function inWords(
  report: AuditReport,
  {
    extended,
    from,
    trusted,
  }: { readonly extended: number | undefined; readonly from: number | undefined; readonly trusted: string },
  options: AuditFlags,
): string {
  const { origin, size, epoch, signers, entries, payloads } = report;
  const compared = options.payloads ? `, and the ${payloads} of their payloads that are there` : '';
  return [
    `verified: ${origin} at size ${size}, in epoch ${epoch}`,
    `  entries   ${entries} checked${compared}`,
    ...(from === undefined
      ? []
      : [`            the first ${from} were checked before this audit was interrupted`]),
    `  against   the definition ${trusted}`,
    `  signed by ${signersText(signers)}`,
    `  extends   ${extended === undefined ? `nothing yet: ${basename(options.state)} keeps this checkpoint for the next audit` : `size ${extended}, which was seen last`}`,
    ...breakLines(report),
  ].join('\n');
}
