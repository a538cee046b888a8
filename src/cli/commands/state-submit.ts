import { randomUUID } from 'node:crypto';
import { reasonOf } from '../../base/reason.ts';
import { TEMPORARY_KEY_PREFIX } from '../../base/temporary-key.ts';
import { decodeText } from '../../base/text.ts';
import { visible } from '../../base/visible.ts';
import type { DryRun } from '../../clusters/machine/executor/rules/rules.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { jsonLine } from '../shell/terminal.ts';
import { MachineClient, type Outcome, posting } from '../state/client.ts';
import { optionsFor, parseUser, prepareUser, submitterFor, type UserOptions } from '../state/user.ts';
import { printVerdict, type Verdict } from '../state/verdict.ts';
import { parseExactly } from '../state/words.ts';

interface SubmitOptions extends UserOptions {
  readonly key?: string;
  readonly receipt?: boolean;
  readonly dryRun?: boolean;
}

/** The node rejects longer request bodies. */
const INPUT_BYTES_MAX = 1_048_576;

/** Submits one command, and prints its result. */
export async function run(
  cli: Cli,
  [word = '']: readonly string[],
  options: SubmitOptions,
): Promise<ExitCode> {
  const { terminal } = cli;
  const text = word === '-' ? await readStandardInput() : word;
  const hint = `write JSON in single quotes, such as '{"to":"p1","amount":5}'`;
  const command = parseExactly(text, 'the command', hint);
  const { dryRun = false } = options;
  if (options.client !== undefined && !dryRun)
    throw usage(
      '--client needs --dry-run',
      'only the client itself can sign its commands; at `dev`, use --as NAME',
    );
  const user = parseUser(options.as, options.role);
  const machine = await MachineClient.of(cli, optionsFor(user, options));
  if (dryRun) {
    const { machine: at, client } =
      user === undefined ? { machine, client: options.client } : await prepareUser(machine, user);
    const tried = await at.ask<DryRun>('dry-run', client === undefined ? {} : { client }, posting(command));
    if (!terminal.json)
      terminal.talk(
        `dry run, without effect: the word of ${visible(tried.member)} alone, at index ${tried.index}`,
      );
    return printVerdict(terminal, tried);
  }
  if (user !== undefined) {
    const submitSigned = await submitterFor(machine, user);
    return printSigned(cli, await submitSigned(command), options);
  }
  // An idempotency key makes it safe to retry a command whose outcome is unknown.
  const key = options.key ?? `${TEMPORARY_KEY_PREFIX}${randomUUID()}`;
  const outcome = await submit(machine, command, key, options.receipt === true);
  const code = printOutcome(cli, outcome, options);
  // Nobody knows an invented key once its outcome is printed. If this fails, the key merely keeps its room in the state.
  if (options.key === undefined && outcome.problem === undefined)
    await machine.release(key).catch(() => undefined);
  return code;
}

function printOutcome({ terminal }: Cli, { problem, ...outcome }: Outcome, options: SubmitOptions): ExitCode {
  if (problem === undefined) {
    if (options.receipt !== true) return printVerdict(terminal, outcome);
    terminal.emit(outcome, jsonLine(outcome));
    return EXIT.ok;
  }
  const { refused, detail, outcome: proven } = problem;
  if (proven !== undefined) terminal.emit(proven, jsonLine(proven));
  else if (terminal.json) terminal.emit({ refused, message: detail }, '');
  if (!terminal.json) terminal.error(new CommandError('ERR_REFUSED', visible(`${refused}: ${detail}`)));
  return EXIT.failed;
}

function printSigned({ terminal }: Cli, outcome: Verdict, { receipt }: SubmitOptions): ExitCode {
  const { result, refused, message } = outcome;
  if (receipt !== true)
    return printVerdict(
      terminal,
      refused === undefined ? { result } : { refused, ...(message && { message }) },
    );
  terminal.emit(outcome, jsonLine(outcome));
  if (refused === undefined) return EXIT.ok;
  return terminal.json ? EXIT.failed : printVerdict(terminal, outcome);
}

/** Resolves to a result or a refusal. @throws CommandError */
async function submit(
  machine: MachineClient,
  command: unknown,
  key: string,
  receipt: boolean,
): Promise<Outcome> {
  try {
    return await machine.submit(command, key, receipt);
  } catch (error) {
    if (!(error instanceof CommandError) || error.definite || error.code === 'ERR_ALREADY_APPLIED')
      throw error;
    throw new CommandError(error.code, error.message, {
      hint: `it may have been applied, or be applied later: repeat it with --key ${visible(key)}`,
      definite: false,
      retryable: error.retryable,
      cause: error,
    });
  }
}

async function readStandardInput(): Promise<string> {
  const chunks: Buffer[] = [];
  let length = 0;
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    length += chunk.length;
    if (length > INPUT_BYTES_MAX) throw usage(`the command is longer than ${INPUT_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  try {
    return decodeText(Buffer.concat(chunks));
  } catch (cause) {
    throw usage(`the command cannot be read: ${reasonOf(cause)}`);
  }
}
