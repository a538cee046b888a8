import { pause } from '../../clusters/client/requests/pause.ts';
import { checkTopic } from '../../proof/events.ts';
import { checkFrom, type EventPage } from '../../proof/trie/topic.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import { jsonLine } from '../shell/terminal.ts';
import { MachineClient, type MachineOptions } from '../state/client.ts';
import { shown } from '../state/words.ts';

interface EventsOptions extends MachineOptions {
  readonly from?: string;
  readonly limit?: number;
  readonly follow: boolean;
}

const WAIT_MS = 20_000;
const RETRY_MS = 1_000;
/** The error codes that occur while a node restarts. */
const TRANSIENT = ['ERR_UNREACHABLE', 'ERR_CLOSED', 'ERR_NOT_READY', 'ERR_NOT_FOUND', 'ERR_TIMEOUT'];

/** Prints the events of a topic, and continues across restarts of the node. */
export async function run(
  cli: Cli,
  [topic = '']: readonly string[],
  options: EventsOptions,
): Promise<ExitCode> {
  const { terminal } = cli;
  const { follow, timeout = WAIT_MS } = options;
  let { from = 'start', limit: left = Number.POSITIVE_INFINITY } = options;
  checkTopic(topic);
  checkFrom(from);
  const machine = await MachineClient.of(cli, options);
  const signal = interruptSignal();
  // The first request does not wait, so that `now` becomes a cursor at once.
  for (let isFollowing = false, isLost = false; left > 0 && !signal.aborted; isFollowing = follow) {
    const wait = `${isFollowing && !isLost ? Math.ceil(Math.min(WAIT_MS, timeout)) : 0}ms`;
    try {
      const { events, cursor, more } = await machine.ask<EventPage>('events', { topic, from, wait });
      const lines = events
        .slice(0, left)
        .map((event) => `${terminal.json ? jsonLine(event) : `${event.cursor}  ${shown(event.value)}`}\n`);
      const isWritten =
        lines.length === 0 || (await unlessAborted(terminal.writeAndFlush(lines.join('')), signal));
      // Interrupted while stdout is blocked: exit explicitly, because the unread output would keep the process running.
      if (isWritten === undefined) process.exit(EXIT.ok);
      if (!isWritten || !(follow || more)) break;
      from = cursor;
      left -= lines.length;
      isLost = false;
    } catch (error) {
      if (signal.aborted) break;
      if (!(isFollowing && error instanceof CommandError && TRANSIENT.includes(error.code))) throw error;
      if (!isLost) terminal.talk(`${error.message}; trying again`);
      isLost = true;
      await pause(RETRY_MS, signal);
    }
  }
  return EXIT.ok;
}
