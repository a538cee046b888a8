// Forwards what the rules log, and the commands that they refuse, from the member processes to the terminal of `dev`,
// whatever the members' log level is.
import { visible } from '../../base/visible.ts';
import type { ClosableLogger } from '../../clusters/host/logging/logger.ts';
import type { RefusedCommand } from '../../clusters/machine/executor/model/steps.ts';
import { count, cut, type Terminal } from '../shell/terminal.ts';

/**
 * A line that the rules logged, a refused command, or a line or an exception of a query. `dropped` counts earlier ones
 * omitted by the member's rate limit.
 */
export type RulesOutput = { readonly machine: string; readonly dropped?: number } & (
  | { readonly event: 'log'; readonly index: number; readonly text: string }
  | ({
      readonly event: 'refused';
      readonly index: number;
      readonly code: string;
      readonly message: string;
    } & RefusedCommand)
  | {
      readonly event: 'query';
      readonly query: string;
      readonly client?: string;
      readonly text?: string;
      readonly exception?: string;
    }
);

const COMMAND_COLUMNS = 200;
/** Equal lines of a query that different members report within this time come from the same request. */
const SAME_QUERY_MS = 2_000;

/** Returns a logger that also passes the output of rules to `send`. */
export function forwardingRulesOutput(
  logger: ClosableLogger,
  send: (output: object) => void,
): ClosableLogger {
  return {
    ...logger,
    info(event, fields) {
      if (event === 'machine.log') send({ event: 'log', ...fields });
      logger.info(event, fields);
    },
    debug(event, fields) {
      if (event === 'machine.refused') send({ event: 'refused', ...fields });
      if (event === 'machine.query') send({ event: 'query', ...fields });
      logger.debug(event, fields);
    },
  };
}

/** How often each member has reported something, and the highest of these counts. */
interface Tally {
  readonly counts: Map<string, number>;
  most: number;
}

/**
 * Picks one copy of what several members report: the first to arrive. A member sends a command's lines before its refusal,
 * so they are also shown before it.
 */
export class FirstCopies {
  /** By machine: the lines of the newest message that has logged any. */
  readonly #messages = new Map<string, Tally & { readonly index: number }>();
  /** The recent lines of queries, oldest first. */
  readonly #queries = new Map<string, Tally & { readonly atMs: number }>();

  isFirst(member: string, output: RulesOutput, nowMs = performance.now()): boolean {
    // Only the member that received a command reports its refusal.
    if (output.event === 'refused') return true;
    if (output.event === 'log') {
      const { machine, index } = output;
      const known = this.#messages.get(machine);
      if (known !== undefined && known.index > index) return false;
      const tally = known?.index === index ? known : { index, counts: new Map(), most: 0 };
      this.#messages.set(machine, tally);
      return isAhead(tally, member);
    }
    for (const [line, { atMs }] of this.#queries) {
      if (nowMs - atMs <= SAME_QUERY_MS) break;
      this.#queries.delete(line);
    }
    const { machine, query, client, text, exception } = output;
    const line = JSON.stringify([machine, query, client, text, exception]);
    const tally = { counts: new Map(), most: 0, ...this.#queries.get(line), atMs: nowMs };
    this.#queries.delete(line);
    this.#queries.set(line, tally);
    return isAhead(tally, member);
  }
}

/** Counts a report, and returns whether no other member has made as many. */
function isAhead(tally: Tally, member: string): boolean {
  const own = (tally.counts.get(member) ?? 0) + 1;
  tally.counts.set(member, own);
  if (own <= tally.most) return false;
  tally.most = own;
  return true;
}

/** Prints a log line, a refusal or an exception. Users control these texts, so line breaks and control characters are escaped. */
export function showRulesOutput(terminal: Terminal, output: RulesOutput): void {
  const place = terminal.style('dim', `[${output.machine}]`);
  const lines = output.dropped === undefined ? [] : [`${place} ... ${count(output.dropped, 'line')} more`];
  if (output.event === 'log') lines.push(`${place} ${visible(output.text)}`);
  else if (output.event === 'query') {
    const { query, client, text = '', exception } = output;
    const head = `query ${visible(query)}${client === undefined ? '' : ` of ${senderOf(client)}`}`;
    const line =
      exception === undefined
        ? `${head}: ${visible(text)}`
        : terminal.style('yellow', `${head} threw: ${visible(exception)}`);
    lines.push(`${place} ${line}`);
  } else {
    const { code, message, from, command } = output;
    const why = message === code ? code : `${code}: ${message}`;
    lines.push(
      `${place} ${terminal.style('yellow', `refused ${visible(why)}`)}`,
      `  ${senderOf(from)} sent ${cut(visible(command), COMMAND_COLUMNS)}`,
    );
  }
  terminal.emit(output, lines.join('\n'));
}

function senderOf(from: string): string {
  return from.replace(/^([0-9a-f]{8})[0-9a-f]{56}$/, 'client $1');
}
