import { codeOf } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import { readToken } from '../../host/access/token.ts';
import { openFilesMax } from '../../host/platform/open-files.ts';
import { openFilesWarning, RELAY_LIMITS } from '../../relay/limits.ts';
import { type Relay, type RelayOptions, startRelay } from '../../relay/relay.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { aborted, interruptSignal } from '../shell/interrupt.ts';
import { noteService } from '../shell/unread-output.ts';

interface Options {
  readonly host?: string;
  readonly port?: number;
  readonly limit?: readonly string[];
  readonly origin?: readonly string[];
  readonly proxy?: readonly string[];
  readonly tokenFile?: string;
}

/** Runs `quorumcast relay`, until SIGINT, SIGTERM or SIGHUP. */
export async function run({ terminal, cwd }: Cli, _: readonly string[], options: Options): Promise<ExitCode> {
  const signal = interruptSignal();
  noteService(signal);
  const {
    host = '127.0.0.1',
    port = 7_480,
    limit = [],
    origin: origins,
    proxy: proxies,
    tokenFile,
  } = options;
  const limits = Object.fromEntries(limit.map(parseLimit));
  const token = tokenFile === undefined ? undefined : await readToken(pathFrom(cwd, tokenFile));
  const relay = await listen({
    host: host.replace(/^\[(.*)\]$/, '$1'),
    port,
    limits,
    origins,
    proxies,
    token,
  });
  const warning = openFilesWarning(limits, openFilesMax());
  if (warning !== undefined) terminal.warn(warning);
  terminal.emit({ event: 'ready', url: relay.url }, relay.url);
  terminal.talk('The relay listens. Ctrl-C ends it');
  await aborted(signal);
  await relay.close();
  terminal.emit({ event: 'stopped' }, 'stopped');
  return EXIT.ok;
}

function parseLimit(text: string): [string, number] {
  const [, name = '', digits] = /^(\w+)=([1-9]\d{0,14})$/.exec(text) ?? [];
  if (Object.hasOwn(RELAY_LIMITS, name)) return [name, Number(digits)];
  throw usage(
    `"${text}" does not set a limit`,
    `write NAME=NUMBER, with a positive integer and one of ${Object.keys(RELAY_LIMITS).join(', ')}`,
  );
}

function listen(options: RelayOptions): Promise<Relay> {
  return startRelay(options).catch((cause: unknown) => {
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause;
    const code = codeOf(cause) === 'EADDRINUSE' ? 'ERR_ADDRESS_IN_USE' : 'ERR_LISTEN';
    throw new CommandError(
      code,
      `cannot listen on ${options.host}, port ${options.port}: ${reasonOf(cause)}`,
      {
        hint: 'choose an address of this machine with --host, and a free port with --port',
        cause,
      },
    );
  });
}
