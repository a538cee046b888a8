import { visible } from '../../base/visible.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { isHousekeeping } from '../../clusters/machine/executor/describe.ts';
import { numberInOwn } from '../../node/calls/cursors.ts';
import { BATCH, DeliveryClient, type DeliveryLine, type GapLine, preview } from '../http/delivery-log.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { interruptSignal, unlessAborted } from '../shell/interrupt.ts';
import type { Terminal } from '../shell/terminal.ts';

/** Options of `tail`. */
export interface TailOptions extends ReachOptions {
  readonly from?: string;
  /** Start at the first message delivered at or after this wall-clock time, in milliseconds. */
  readonly since?: number;
  readonly sender?: readonly string[];
  readonly consumer?: string;
  /** If false, only `quorumcast consumers ack` acknowledges the printed messages. */
  readonly ack: boolean;
  readonly last?: number;
  readonly limit?: number;
  readonly follow?: boolean;
  readonly raw?: boolean;
  /** Whether text output includes the internal messages of state machines. JSON and raw output always do. */
  readonly all?: boolean;
  /** Whether to read in the cluster's total order instead of this node's local delivery order. */
  readonly ordered?: boolean;
}

/** How long one request waits for the next delivery. */
const LONG_POLL_MS = 30_000;
const RETRY_MS = 1_000;
/**
 * How long to retry on ERR_CONSUMER_BUSY. The node may not have noticed yet that this reader's previous request is
 * closed.
 */
const LET_GO_MS = 5_000;
/** Lines are written in chunks of about this many bytes. */
const WRITE_BYTES = 65_536;
const LINE_END = Buffer.from('\n');
const NOTHING = Buffer.alloc(0);

/** Prints deliveries as they happen. */
export async function run(cli: Cli, _args: readonly string[], options: TailOptions): Promise<ExitCode> {
  const { from, since, consumer, ack } = options;
  if (from !== undefined && since !== undefined) throw usage('give either --from or --since, not both');
  if (!ack && consumer === undefined) throw usage('--no-ack requires --consumer');
  const log = new DeliveryClient(
    await NodeClient.of(cli, options),
    interruptSignal(),
    options.ordered === true,
  );
  const tail = new Tail(cli.terminal, log, options);
  await tail.run();
  // Otherwise unwritten output would keep the process running.
  if (tail.isStuck) process.exit(EXIT.ok);
  return EXIT.ok;
}

class Tail {
  readonly #terminal: Terminal;
  readonly #log: DeliveryClient;
  readonly #options: TailOptions;
  readonly #follow: boolean;
  readonly #showsAll: boolean;
  /**
   * The cursor of the delivery after which to continue; undefined to use the position that the node stores for the
   * consumer.
   */
  #place: string | undefined;
  #begun = false;
  /** The last delivery that was written to stdout, until it is acknowledged. */
  #taken: string | undefined;
  /** Whether stdout was blocked at the end. */
  isStuck = false;
  #left: number;
  /** The number of the last delivery to print: the newest one at the start, or infinite when following new ones. */
  #end = Number.POSITIVE_INFINITY;
  #answered = false;
  /** Whether a message was filtered out. Requests then fetch more messages than remain to be printed. */
  #hasSkipped = false;

  constructor(terminal: Terminal, log: DeliveryClient, options: TailOptions) {
    this.#terminal = terminal;
    this.#log = log;
    this.#options = options;
    this.#showsAll = options.all === true || options.raw === true || terminal.json;
    const isAnchored = options.from !== undefined || options.consumer !== undefined;
    // With `--from` or `--consumer`, `--last N` acts as a limit: it prints the next N messages from that position.
    this.#left = options.limit ?? (isAnchored ? options.last : undefined) ?? Number.POSITIVE_INFINITY;
    this.#follow = options.follow ?? (isAnchored || options.last === undefined);
  }

  async run(): Promise<void> {
    const { signal } = this.#log;
    while (this.#left > 0 && !signal.aborted) {
      try {
        if (!this.#begun) this.#place = await this.#begin();
        this.#begun = true;
        const lines = await this.#next();
        if (lines.length === 0 && !this.#follow) return;
        await this.#print(lines);
      } catch (error) {
        if (signal.aborted) return;
        await this.#surviveLoss(error);
      }
    }
  }

  /**
   * Returns the cursor to start from. Even "now" becomes a fixed cursor, because repeated requests for "now" would miss
   * messages in between.
   */
  async #begin(): Promise<string | undefined> {
    const { from, since, last, consumer, sender } = this.#options;
    const { count, first: oldest, streams } = await this.#log.status();
    if (!this.#follow) this.#end = count;
    if (sender !== undefined) this.#remarkOn(sender, streams);
    if (from === 'now') return this.#log.cursorOf(count);
    if (from !== undefined) return from;
    const first = since === undefined ? undefined : await this.#log.since(since);
    if (consumer !== undefined || last === undefined)
      return first === undefined ? undefined : this.#log.cursorOf(first);
    const begin = await this.#log.last(last, first ?? Math.max(0, oldest - 1), this.#isWanted);
    return this.#log.cursorOf(begin);
  }

  /**
   * Warns about `--sender` names that are not members. That is no error, because they may have been in an earlier
   * epoch.
   */
  #remarkOn(names: readonly string[], streams: NodeStatus['streams']): void {
    const members = streams.map(({ name }) => name);
    for (const name of names.filter((sender) => !members.includes(sender)))
      this.#terminal.warn(
        `no member is called "${visible(name)}" now; the members are ${members.join(', ')}`,
      );
    this.#terminal.flush();
  }

  readonly #isWanted = ({ senderName, base64 }: DeliveryLine): boolean =>
    (this.#options.sender === undefined || this.#options.sender.includes(senderName)) &&
    (this.#showsAll || !isHousekeeping(Buffer.from(base64, 'base64')));

  async #next(): Promise<readonly string[]> {
    const { consumer } = this.#options;
    const limit =
      this.#options.sender === undefined && !this.#hasSkipped ? Math.min(this.#left, BATCH) : BATCH;
    const query = {
      limit: String(limit),
      ...(this.#place === undefined ? {} : { from: this.#place }),
      ...(consumer === undefined ? {} : { consumer }),
    };
    const deadline = performance.now() + (this.#answered ? LET_GO_MS : 0);
    for (;;) {
      try {
        const lines = await this.#log.read(query, this.#follow ? LONG_POLL_MS : 0);
        this.#answered = true;
        return lines;
      } catch (error) {
        const isBusy = error instanceof CommandError && error.code === 'ERR_CONSUMER_BUSY';
        if (!isBusy || performance.now() >= deadline) throw error;
        await pause(50, this.#log.signal);
      }
    }
  }

  /** Prints lines in large chunks, and acknowledges those that were written. */
  async #print(lines: readonly string[]): Promise<void> {
    let pending: Uint8Array[] = [];
    let bytes = 0;
    let seen: string | undefined;
    const flush = async (): Promise<boolean> => {
      if (bytes > 0 && !(await this.#write(Buffer.concat(pending)))) return false;
      [pending, bytes] = [[], 0];
      if (seen !== undefined) this.#taken = seen;
      return true;
    };
    try {
      for (const text of lines) {
        const line = JSON.parse(text) as DeliveryLine | GapLine;
        const isDelivery = 'cursor' in line;
        const shown = isDelivery ? this.#shown(text, line) : this.#gapText(text, line);
        pending.push(shown);
        bytes += shown.length;
        if (isDelivery) {
          seen = line.cursor;
          if (this.#isWanted(line)) this.#left -= 1;
          else this.#hasSkipped = true;
          if (numberInOwn(line.cursor) >= this.#end) this.#left = 0;
        }
        if (this.#left === 0) break;
        if (bytes >= WRITE_BYTES && !(await flush())) return;
      }
      await flush();
    } finally {
      await this.#pass();
    }
  }

  /** Advances the position past the deliveries that were written to stdout, and acknowledges them for a consumer. */
  async #pass(): Promise<void> {
    const { consumer, ack } = this.#options;
    const cursor = this.#taken;
    if (cursor === undefined) return;
    this.#taken = undefined;
    this.#place = cursor;
    if (consumer === undefined || !ack) return;
    await acknowledge(this.#log.client, consumer, cursor, true);
    // The node now stores the consumer's position, so later requests need no cursor.
    this.#place = undefined;
  }

  /**
   * Writes to stdout. Returns false if stdout is closed, or on Ctrl-C, which must end the wait even if stdout is
   * blocked.
   */
  async #write(bytes: Uint8Array): Promise<boolean> {
    const { signal } = this.#log;
    if (signal.aborted) return false;
    const taken = await unlessAborted(this.#terminal.writeAndFlush(bytes), signal);
    this.isStuck = taken === undefined;
    if (taken === false) this.#left = 0;
    return taken === true;
  }

  #shown(text: string, line: DeliveryLine): Uint8Array {
    if (!this.#isWanted(line)) return NOTHING;
    if (this.#options.raw === true) return Buffer.concat([Buffer.from(line.base64, 'base64'), LINE_END]);
    if (this.#terminal.json) return Buffer.from(`${visible(text)}\n`);
    const name = this.#terminal.style('bold', `${line.senderName}#${line.seq}`);
    const place = line.index === undefined ? '' : `${line.index}  `;
    return Buffer.from(`${place}${name}  ${preview(line, this.#terminal.screen)}\n`);
  }

  #gapText(text: string, { gap: { senderName, from, to } }: GapLine): Uint8Array {
    if (this.#terminal.json) return Buffer.from(`${visible(text)}\n`);
    this.#terminal.warn(
      `${senderName}#${from} to #${to} were skipped by this node and will never be delivered`,
    );
    return NOTHING;
  }

  /** Retry if the node has responded before, since it may be restarting. A node that never responded is an error. */
  async #surviveLoss(error: unknown): Promise<void> {
    const lost = error instanceof CommandError && error.code === 'ERR_UNREACHABLE';
    if (!lost || !this.#answered || !this.#follow) throw error;
    this.#terminal.talk(`${error.message}; trying again`);
    await pause(RETRY_MS, this.#log.signal);
  }
}

/** Durably acknowledges a delivery for a consumer. @throws CommandError */
export async function acknowledge(
  client: NodeClient,
  consumer: string,
  cursor: string,
  isCumulative: boolean,
): Promise<void> {
  const query = new URLSearchParams({ cursor, ...(isCumulative && { cumulative: 'true' }) });
  const path = `/v1/consumers/${encodeURIComponent(consumer)}/ack?${query}`;
  try {
    await client.json(path, { method: 'POST' });
  } catch (error) {
    // A member of an earlier release lacks the parameter, and takes every ack as cumulative.
    const isRefused = error instanceof CommandError && error.code === 'ERR_USAGE';
    if (!isCumulative || !isRefused) throw error;
    await acknowledge(client, consumer, cursor, false);
  }
}
