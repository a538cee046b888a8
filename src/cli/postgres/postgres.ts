// Shared by `sink postgres` and `outbox postgres`: loads the user's `pg` package, and prints progress events.

import { existsSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { codeOf } from '../../base/realm.ts';
import type { BridgeEvent, BridgeOptions } from '../../clusters/client/bridges/bridge.ts';
import type { PostgresPool } from '../../clusters/client/bridges/database.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { interruptSignal } from '../shell/interrupt.ts';
import type { Terminal } from '../shell/terminal.ts';
import { type ClientClass, withChannelBinding } from './channel-binding.ts';
import { FailoverPool, type PoolClass } from './postgres-pool.ts';
import { parsePostgresUrl } from './postgres-url.ts';

/** Options of both commands. */
export interface PostgresOptions extends ReachOptions {
  readonly follow: boolean;
}

/** The part of the package pg that is used. */
interface Pg {
  readonly Pool: PoolClass;
  readonly Client: ClientClass;
}

/** The minimum interval between two progress lines of the same kind. */
const PROGRESS_MS = 5_000;

/**
 * Runs `bridge` (the sink or the outbox) with a connection pool for this database URL.
 * @throws CommandError, QuorumcastError
 */
export async function withPostgres<Report>(
  cli: Cli,
  url: string | undefined,
  options: PostgresOptions,
  bridge: (pool: PostgresPool, options: BridgeOptions) => Promise<Report>,
): Promise<Report> {
  const target = parsePostgresUrl(url, cli);
  const node = await NodeClient.of(cli, options);
  const onEvent = printer(cli.terminal);
  const warn = (message: string, hint: string): void => onEvent({ event: 'warning', message, hint });
  if (target.ignored.length > 0)
    warn(
      `the URL has parameters without effect: ${target.ignored.join(', ')}`,
      'see docs/clusters/guides/postgres.md#connecting',
    );
  // pg reads the path of the password file only from the environment. It also prints a deprecation warning at each use
  // of that file, which is silenced here.
  if (target.passfile !== undefined) process.env['PGPASSFILE'] = target.passfile;
  Reflect.set(process, 'noDeprecation', true);
  const pool = new FailoverPool(poolClass(cli.cwd, target.demandsBinding), target);
  try {
    const signal = interruptSignal();
    for (;;) {
      const reach = await node.reach();
      try {
        return await bridge(pool, { ...reach, follow: options.follow, signal, onEvent });
      } catch (error) {
        // A member that has restarted has another token of its own. The bridge goes on from its stored position.
        const { token = reach.token } = await node.reach();
        if (codeOf(error) !== 'ERR_FORBIDDEN' || token === reach.token) throw error;
      }
    }
  } finally {
    await pool.end();
  }
}

/**
 * Loads the `Pool` class of the package pg: from the current folder if it is there, otherwise from beside this program.
 */
function poolClass(cwd: string, demandsBinding: boolean): PoolClass {
  for (const from of [join(cwd, 'index.js'), process.argv[1] ?? process.execPath]) {
    let path: string;
    try {
      // Resolve symbolic links first, because this program is usually started through one, far from its packages.
      path = createRequire(existsSync(from) ? realpathSync(from) : from).resolve('pg');
    } catch {
      continue;
    }
    const { Pool, Client }: Pg = createRequire(path)(path);
    return closingPool({ Pool, Client: demandsBinding ? withChannelBinding(Client) : Client });
  }
  throw new CommandError('ERR_CONFIG', 'this command needs the package pg, which is not installed here', {
    hint: 'run `npm install pg@8` in this folder, or `npm install --global pg@8` if quorumcast is installed that way',
  });
}

/**
 * Returns a `Pool` class that closes the socket after a failed login. pg leaves it open if it gives up itself, as
 * without a password, and the command could not exit until the server closed it.
 */
function closingPool({ Pool, Client }: Pg): PoolClass {
  class ClosingClient extends Client {
    override connect(done: (error?: Error) => void): void {
      super.connect((error) => {
        if (error) this.end(() => undefined);
        done(error);
      });
    }
  }
  return class extends Pool {
    constructor(options: object) {
      super({ ...options, Client: ClosingClient });
    }
  };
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
        if (event.machine !== undefined)
          return progress(
            `history of ${event.machine}`,
            `quorumcast.outcomes: ${event.machine} up to index ${event.index}`,
          );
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
        if (event.machine !== undefined)
          return terminal.warn(
            `the outcomes of ${event.machine} at the indexes ${event.from} to ${event.to} are skipped permanently`,
          );
        return terminal.warn(`the messages ${event.from} to ${event.to} are skipped permanently`);
      case 'refused':
        return terminal.warn(`row ${event.id} cannot be broadcast: ${event.message}`);
      case 'waiting':
        return terminal.warn(`${event.message}; trying again${event.hint && ` (${event.hint})`}`);
      case 'warning':
        return terminal.warn(`${event.message} (${event.hint})`);
      case 'resumed':
        return terminal.talk('working again');
    }
  };
}
