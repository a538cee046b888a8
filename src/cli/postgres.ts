// What `sink postgres` and `outbox postgres` share: the user's own `pg`, and the words for what a bridge does.
import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import type { BridgeEvent, BridgeOptions, PostgresPool } from '../bridges/index.ts';
import type { Cli } from './cli.ts';
import { CommandError, usage } from './command-error.ts';
import { NodeClient } from './http-client.ts';
import { interruptSignal } from './interrupt.ts';
import type { ReachOptions } from './surface/options.ts';
import type { Terminal } from './terminal.ts';

/** Options of both commands. */
export interface PostgresOptions extends ReachOptions {
  readonly follow: boolean;
}

type PoolClass = new (options: object) => PostgresPool & { end(): Promise<void> };

const CONNECT_MS = 10_000;
/** People get a line of progress of each kind this often. */
const PROGRESS_MS = 5_000;

/** Runs a bridge on a pool for this URL. @throws CommandError, QuorumcastError */
export async function withPostgres<Report>(
  cli: Cli,
  url: string | undefined,
  options: PostgresOptions,
  bridge: (pool: PostgresPool, options: BridgeOptions) => Promise<Report>,
): Promise<Report> {
  const connectionString = checkedUrl(url);
  const { reach } = await NodeClient.of(cli, options);
  const Pool = poolClass(cli.cwd);
  const pool = new Pool({
    connectionString,
    fallback_application_name: 'quorumcast',
    connectionTimeoutMillis: CONNECT_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: CONNECT_MS,
    // Each machine needs a connection for as long as its keys are copied.
    max: 32,
  });
  pool.on('error', () => undefined);
  try {
    return await bridge(pool, {
      ...reach,
      follow: options.follow,
      signal: interruptSignal(),
      onEvent: printer(cli.terminal),
    });
  } finally {
    await pool.end();
  }
}

/** No error repeats the text. */
function checkedUrl(text = ''): string {
  const [, rest] = /^postgres(?:ql)?:\/\/[^/?#]*(.*)$/s.exec(text) ?? [];
  // An unescaped "/" in a password would turn its parts into the names of host and database, which errors repeat.
  const isCut =
    /:.*@/s.test(text.replace(/^\w+:/, '')) &&
    !/^\w+:\/\/[^/?#]*@[^@]*$|^\w+:\/\/[^/?#]*@[^?#@]*\?/s.test(text);
  if (rest !== undefined && !isCut && URL.canParse(text.replace('@/', '@localhost/'))) return text;
  throw usage(
    text === '' ? 'the URL of the database is missing' : 'that is no URL of a database',
    'write postgres://USER@HOST:PORT/DATABASE. In a password write / ? # as %2F %3F %23, or put it into PGPASSWORD',
  );
}

/** Looks in the present folder first, and then beside this program. */
function poolClass(cwd: string): PoolClass {
  for (const from of [join(cwd, 'index.js'), process.argv[1] ?? process.execPath]) {
    let path: string;
    try {
      // The program is usually started through a link.
      path = createRequire(existsSync(from) ? realpathSync(from) : from).resolve('pg');
    } catch {
      continue;
    }
    return createRequire(path)(path).Pool;
  }
  throw new CommandError('ERR_CONFIG', 'this command needs the package pg, which is not installed here', {
    hint: 'run `npm install pg` in this folder, or `npm install --global pg` if quorumcast is installed that way',
  });
}

function printer(terminal: Terminal): (event: BridgeEvent) => void {
  const saidMs = new Map<string, number>();
  let sent = 0;
  const progress = (topic: string, text: string): void => {
    if (performance.now() - (saidMs.get(topic) ?? -PROGRESS_MS) < PROGRESS_MS) return;
    saidMs.set(topic, performance.now());
    terminal.talk(text);
  };
  return (event) => {
    if (terminal.json) return terminal.emit(event, '');
    switch (event.event) {
      case 'messages':
        return progress('', `quorumcast.messages: up to index ${event.index}`);
      case 'state':
        return progress(event.machine, `quorumcast.state: ${event.machine} at index ${event.index}`);
      case 'copying':
        return progress(
          `all of ${event.machine}`,
          `comparing all keys of ${event.machine}: ${event.keys} so far`,
        );
      case 'sent':
        sent += event.rows;
        return progress('', `quorumcast.outbox: ${sent} broadcast so far`);
      case 'skipped':
        return terminal.warn(`the messages ${event.from} to ${event.to} are left out for good`);
      case 'refused':
        return terminal.warn(`row ${event.id} cannot be broadcast: ${event.message}`);
      case 'waiting':
        return terminal.warn(`${event.message}; trying again${event.hint && ` (${event.hint})`}`);
      case 'resumed':
        return terminal.talk('working again');
    }
  };
}
