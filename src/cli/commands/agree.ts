import { VALUE_BYTES_MAX } from '../../base/codec/agreement-frame.ts';
import { visible } from '../../base/visible.ts';
import type { AgreementViewJson } from '../../clusters/host/options/agreement-json.ts';
import { NodeClient } from '../http/http-client.ts';
import { type PayloadOptions, readPayload } from '../input/payload.ts';
import { checkForFileName } from '../input/slips.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { describeError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import { formatBytes, formatDuration } from '../shell/terminal.ts';
import { decidedText } from '../text/decision-text.ts';

/** Options of `agree`. */
export interface AgreeCommandOptions extends ReachOptions, PayloadOptions {
  readonly timeout?: number;
  /** The file with the value. */
  readonly file?: string;
}

/** After this time without a decision, the progress is printed, and the request is repeated. */
const FIRST_WAIT_MS = 1_000;
/** Longest wait per request. */
const REQUEST_WAIT_MS = 20_000;

const BITS = new Map<string, 0 | 1>([
  ['0', 0],
  ['no', 0],
  ['false', 0],
  ['1', 1],
  ['yes', 1],
  ['true', 1],
]);

/** A proposal in the body of a request: a bit, text, or bytes in base64. */
type Proposed = { readonly value: 0 | 1 } | { readonly text: string } | { readonly base64: string };

/** Runs `quorumcast agree`: proposes a value for a named question (the topic), and prints what the members decide. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: AgreeCommandOptions,
): Promise<ExitCode> {
  const { terminal } = cli;
  const [topic = '', word] = args;
  const proposed = await proposedIn(cli, word, options);
  const client = await NodeClient.of(cli, options);
  const signal = interruptSignal();
  const timeoutMs = options.timeout ?? 30_000;
  const began = performance.now();
  let waitMs = Math.min(FIRST_WAIT_MS, timeoutMs);
  let told = false;
  for (;;) {
    const view = await client
      .json<AgreementViewJson>(`/v1/agreements?timeout=${Math.max(1, Math.ceil(waitMs))}ms`, {
        method: 'POST',
        body: Buffer.from(JSON.stringify({ topic, ...proposed })),
        headers: { 'content-type': 'application/json' },
        signal,
        timeoutMs: waitMs + 10_000,
      })
      .catch((error: unknown) => {
        // A slow disk or an epoch change can delay the proposal. Retrying is safe.
        if (describeError(error).code !== 'ERR_TIMEOUT' || performance.now() - began >= timeoutMs)
          throw error;
      });
    const elapsedMs = performance.now() - began;
    waitMs = Math.min(REQUEST_WAIT_MS, timeoutMs - elapsedMs);
    if (view === undefined) {
      terminal.talk('waiting for the node');
      continue;
    }
    if (view.decision !== undefined) {
      const { phase } = view.decision;
      const when = phase > 0 ? `in phase ${phase}` : 'told by others';
      terminal.emit(
        {
          event: 'decided',
          proposed: plain(proposed),
          ...view.decision,
          ms: Math.round(elapsedMs),
        },
        `${decidedText(view.decision)}  ${visible(topic)}  (${when}, ${formatDuration(elapsedMs)})`,
      );
      return EXIT.ok;
    }
    if (!told) terminal.talk(visible(view.explain));
    told = true;
    if (elapsedMs >= timeoutMs) {
      terminal.emit(
        { ...view, event: 'undecided', proposed: plain(proposed), ms: Math.round(elapsedMs) },
        visible(view.explain),
      );
      terminal.talk(
        `not decided within ${formatDuration(timeoutMs)}: the proposal remains, and can still be decided`,
      );
      terminal.talk('  -> others may have to propose too: see `quorumcast agreements TOPIC`');
      return EXIT.unknown;
    }
  }
}

function plain(proposed: Proposed): unknown {
  return 'value' in proposed ? proposed.value : proposed;
}

async function proposedIn(
  cli: Cli,
  word: string | undefined,
  options: AgreeCommandOptions,
): Promise<Proposed> {
  const { text, file } = options;
  if (file !== undefined) {
    if (word !== undefined) throw usage('give either VALUE or --file, not both');
    const payload = Buffer.from(await readPayload(cli, file, options));
    if (payload.length > VALUE_BYTES_MAX)
      throw usage(
        `${file} has ${formatBytes(payload.length)}, and members agree on at most ${VALUE_BYTES_MAX} bytes`,
        'broadcast the longer value, then agree on its digest or on whether to accept it',
      );
    return { base64: payload.toString('base64') };
  }
  if (word === undefined || word === '')
    throw usage(
      'nothing to propose: no value was given',
      'propose 0 or 1 (no or yes), a text, or the bytes of a --file',
    );
  const bit = text === true ? undefined : BITS.get(word.toLowerCase());
  if (bit !== undefined) return { value: bit };
  if (text === true) return { text: word };
  if (word === '-' && !cli.literal.includes(word))
    throw usage(
      '"-" itself would be proposed',
      '`--file -` proposes standard input, `--text -` the character itself',
    );
  await checkForFileName(cli, word);
  return { text: word };
}
