import { toHex } from '../../base/bytes.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { ShowProgress } from '../../clusters/member/export/export.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import type { Signer } from '../../proof/checkpoint.ts';
import { ProofError } from '../../proof/error.ts';
import { ForkError } from '../../proof/fork.ts';
import { interrupted } from '../http/http-client.ts';
import { pathFrom, replaceFile } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { describeError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { StatusLine } from '../shell/progress.ts';

/** The pause between two passes of `--follow`. */
const PAUSE_MS = 1_000;

export interface PassOptions {
  readonly follow: boolean;
  readonly signal: AbortSignal;
  /** Runs after each pass has printed its result, and returns the exit code. A failure ends all passes. */
  readonly after?: (() => Promise<ExitCode>) | undefined;
}

/**
 * Runs one pass over a record, or with `follow` repeats passes until Ctrl-C. Repeated passes tolerate a source that is
 * offline or behind, but stop at invalid data. A fork is written to a file as evidence.
 */
export async function runPasses(
  cli: Cli,
  { follow, signal, after }: PassOptions,
  pass: (show: ShowProgress) => Promise<{ readonly json: object; readonly text: string } | undefined>,
): Promise<ExitCode> {
  const { terminal } = cli;
  const line = new StatusLine(terminal);
  const show: ShowProgress = ({ checked, total }) => line.show(() => `${checked} of ${total} entries`);
  let exit: ExitCode | undefined;
  let complaint = '';
  do {
    try {
      const result = await pass(show).finally(() => line.clear());
      if (result !== undefined) terminal.emit(result.json, result.text);
      // Forget the exit code of earlier passes, so that an interruption of `after` is not reported as a success.
      if (after !== undefined && result !== undefined) exit = undefined;
      exit = (await after?.()) ?? EXIT.ok;
      if (exit === EXIT.failed) return exit;
      complaint = '';
    } catch (error) {
      if (signal.aborted) break;
      if (!follow || !isTransient(error)) return refuseRecord(cli, error);
      const { message } = describeError(error);
      if (message !== complaint)
        terminal.emit({ event: 'waiting', complaint: message }, `waiting: ${message}`);
      complaint = message;
    }
    if (follow) await pause(PAUSE_MS, signal);
  } while (follow && !signal.aborted);
  if (exit !== undefined && complaint === '') return exit;
  throw interrupted();
}

/** Whether the error is transient: the source may be complete and reachable later. */
export function isTransient(error: unknown): boolean {
  if (error instanceof ProofError) return error.reason === 'missing' || error.reason === 'rolled-back';
  return describeError(error).retryable;
}

/** Prints why a record is refused. Any other error is thrown again. */
export async function refuseRecord({ terminal, cwd }: Cli, error: unknown): Promise<ExitCode> {
  if (!(error instanceof ProofError)) throw error;
  const refusal = { event: 'refused', reason: error.reason, complaint: error.message };
  if (error instanceof ForkError) {
    const text = `${JSON.stringify(error.evidence, undefined, 2)}\n`;
    const path = pathFrom(cwd, `evidence-fork-${toHex(nativeSha256(Buffer.from(text)).subarray(0, 4))}.json`);
    // The verdict is printed first, since the file may fail to be written.
    terminal.emit(
      { ...refusal, accused: error.accused, evidence: path },
      `refused: ${error.message}\n  evidence: ${path}`,
    );
    await replaceFile(path, text);
  } else terminal.emit(refusal, `refused: ${error.message}`);
  if (error.hint !== '') terminal.talk(`  -> ${error.hint}`);
  return EXIT.failed;
}

/** Names the signers of a checkpoint, and the times that their clocks showed. */
export function signersText(signers: readonly Signer[]): string {
  const times = signers.map(({ time }) => time);
  const [first, last] = [Math.min(...times), Math.max(...times)].map(timeText);
  const when = first === last ? `at ${first}` : `between ${first} and ${last}`;
  return `${signers.map(({ name }) => name).join(', ')}, ${when} by their clocks`;
}

/**
 * Formats a Unix time in seconds. A faulty member may sign one outside the range of `Date`, which is shown as a number.
 */
export function timeText(seconds: number): string {
  const date = new Date(seconds * 1_000);
  return Number.isNaN(date.getTime()) ? `second ${seconds}` : date.toISOString().replace('.000', '');
}
