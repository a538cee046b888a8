import { visible } from '../../base/visible.ts';
import { pause } from '../../clusters/client/requests/pause.ts';
import { numberInOwn } from '../../node/calls/cursors.ts';
import { RESERVED_PREFIX } from '../../node/calls/reserved.ts';
import { DeliveryClient, type DeliveryLine, type GapLine, preview } from '../http/delivery-log.ts';
import { NodeClient } from '../http/http-client.ts';
import { CommandError } from '../shell/command-error.ts';
import { aborted } from '../shell/interrupt.ts';
import { COLUMNS, count, cut, fold, jsonLine, type Terminal } from '../shell/terminal.ts';
import type { MemberProcess } from './cluster-processes.ts';
import { eventStyle, eventText, MEMBER_EVENTS, type MemberEvent } from './event-text.ts';

/** The maximum number of deliveries shown per update (the newest are kept), and the update interval. */
const SHOWN_MAX = 20;
const SHOWN_EVERY_MS = 200;
const LONG_POLL_MS = 30_000;
const RETRY_MS = 1_000;
/** Number of remembered event texts, to avoid repetitions. */
const SAID_MAX = 1_000;

/** Shows the deliveries and events of a cluster as they happen. */
export class ClusterWatch {
  readonly #terminal: Terminal;
  readonly #members: readonly MemberProcess[];
  readonly #signal: AbortSignal;
  readonly #isLoading: () => boolean;
  #hasBegun = false;
  /** By sender: the last message that was shown. */
  readonly #shown = new Map<string, number>();
  /** Members that are disconnected from others. */
  readonly #away = new Set<string>();
  /** Members that have closed their links gracefully. */
  readonly #closed = new Set<string>();
  /** The state machines that are switching to a new version of their rules, as member name, space and machine name. */
  readonly #migrating = new Set<string>();
  /** Events that were shown already. */
  readonly #said = new Set<string>();

  /** `members`: the correct members. `isLoading`: whether they are starting, or changing their rules. */
  constructor(
    terminal: Terminal,
    members: readonly MemberProcess[],
    signal: AbortSignal,
    isLoading = () => false,
  ) {
    this.#isLoading = isLoading;
    this.#terminal = terminal;
    this.#members = members;
    this.#signal = signal;
  }

  /** Resolves when the signal is aborted, or when no member is running. */
  async run(): Promise<void> {
    await Promise.all([this.#showDeliveries(), ...this.#members.map((member) => this.#showEvents(member))]);
  }

  /**
   * Follows the deliveries of one member, and switches to the next if that fails. All members deliver the same
   * messages.
   */
  async #showDeliveries(): Promise<void> {
    for (let turn = 0; !this.#signal.aborted; turn += 1) {
      const running = this.#members.filter((member) => member.running);
      const member = running[turn % running.length];
      if (member === undefined) return;
      const log = new DeliveryClient(new NodeClient(member.http), this.#signal);
      await this.#untilLost(() => this.#follow(log));
    }
  }

  async #follow(log: DeliveryClient): Promise<void> {
    const { count: before } = await log.status();
    // After a switch to another member, go back a little: it numbers deliveries differently, and may have some that
    // were not shown yet.
    let place = this.#hasBegun ? Math.max(0, before - SHOWN_MAX) : before;
    this.#hasBegun = true;
    while (!this.#signal.aborted) {
      const latest = (await log.status()).count - SHOWN_MAX;
      if (latest > place) {
        this.#omit(latest - place);
        place = latest;
      }
      const query = { from: log.cursorOf(place), limit: String(SHOWN_MAX) };
      for (const text of await log.read(query, LONG_POLL_MS)) {
        const line = JSON.parse(text) as DeliveryLine | GapLine;
        if (!('cursor' in line)) continue;
        place = numberInOwn(line.cursor);
        await this.#showDelivery(line);
      }
      await pause(SHOWN_EVERY_MS, this.#signal);
    }
  }

  /** Prints a delivery unless it was shown already, and waits until the output is written. */
  async #showDelivery(line: DeliveryLine): Promise<void> {
    const { senderName, seq } = line;
    if (seq <= (this.#shown.get(senderName) ?? 0)) return;
    this.#shown.set(senderName, seq);
    if (isOfMachine(line)) return;
    const name = `${senderName}#${seq}`;
    const text = `${this.#terminal.style('bold', name)}  ${cut(preview(line, true), COLUMNS - name.length - 2)}`;
    const shown = this.#terminal.json ? jsonLine({ event: 'delivered', ...line }) : text;
    await Promise.race([this.#terminal.writeAndFlush(`${shown}\n`), aborted(this.#signal)]);
  }

  #omit(messages: number): void {
    const text = `... ${count(messages, 'message')} more; \`quorumcast tail\` shows all`;
    this.#terminal.emit({ event: 'omitted', messages }, this.#terminal.style('dim', text));
  }

  async #showEvents(member: MemberProcess): Promise<void> {
    const client = new NodeClient(member.http);
    const path = `/v1/events?types=${MEMBER_EVENTS.join()}`;
    while (member.running && !this.#signal.aborted) {
      await this.#untilLost(async () => {
        let kind = '';
        for await (const line of client.lines(path, { signal: this.#signal })) {
          if (line.startsWith('event: ')) kind = line.slice('event: '.length);
          if (line.startsWith('data: ') && MEMBER_EVENTS.some((known) => known === kind))
            this.#showEvent(member, {
              kind,
              detail: JSON.parse(line.slice('data: '.length)),
            } as MemberEvent);
        }
      });
    }
  }

  #showEvent(member: MemberProcess, event: MemberEvent): void {
    if (!this.#terminal.json && (isOfQuery(event) || this.#isOfMigration(member, event))) return;
    const lines = eventText(member, event);
    if (this.#signal.aborted || !this.#isNews(event, lines[0] ?? '')) return;
    const style = eventStyle(event);
    const text = lines.map((line) => fold(visible(line), COLUMNS)).join('\n');
    const styled = style === undefined ? text : this.#terminal.style(style, text);
    this.#terminal.emit({ event: event.kind, member: member.name, detail: event.detail }, styled);
  }

  /**
   * Whether to hide this event as a normal part of changing the rules. Every member pauses for every new version, even
   * one without `migrate`, and on a busy host lags while loading it. The reload reports its result once instead.
   */
  #isOfMigration({ name }: MemberProcess, { kind, detail }: MemberEvent): boolean {
    if (kind !== 'machine:state') return false;
    const machine = `${name} ${detail.name}`;
    const isExpectedLag = detail.to === 'lagging' && this.#isLoading();
    if (!isExpectedLag && detail.reasonCode !== 'migration')
      return this.#migrating.delete(machine) && detail.to === 'running';
    this.#migrating.add(machine);
    return true;
  }

  /** Whether an event should be shown. Several members report the same event, some of them repeatedly. */
  #isNews({ kind, detail }: MemberEvent, text: string): boolean {
    // Hide the transition from `starting` to `running`, which every machine makes.
    if (kind === 'machine:state' && detail.from === 'starting' && detail.to === 'running') return false;
    if (kind === 'peer:connect') {
      const hasEnded = this.#members.some(({ name, running }) => name === detail.name && !running);
      const isBack = this.#away.delete(detail.name) || (this.#closed.delete(detail.name) && hasEnded);
      // After a member reconnects, the same problems may occur again and should be shown again.
      if (isBack) this.#said.clear();
      return isBack;
    }
    // Every member closes its links when the epoch changes. If its process exits, `dev` reports that separately.
    if (kind === 'peer:disconnect' && detail.reason.startsWith('shutting-down') && !this.#terminal.json) {
      this.#closed.add(detail.name);
      return false;
    }
    if (kind === 'peer:disconnect') this.#away.add(detail.name);
    // Each member reports the same stalled message in its own words, so deduplicate by the message instead of the text.
    const what = kind === 'instance:stalled' ? `${detail.senderName}#${detail.seq}` : text;
    if (this.#said.has(what)) return false;
    if (this.#said.size >= SAID_MAX) this.#said.clear();
    this.#said.add(what);
    return true;
  }

  /**
   * Runs `work`, which reads from a member. The member may stop at any time, so a `CommandError` is not thrown: this
   * method pauses and returns, and the caller can try again.
   */
  async #untilLost(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (this.#signal.aborted) return;
      if (!(error instanceof CommandError)) throw error;
      await pause(RETRY_MS, this.#signal);
    }
  }
}

/** Whether an event is the warning about a query's first exception. `dev` shows every exception with the output of the rules. */
function isOfQuery({ kind, detail }: MemberEvent): boolean {
  return kind === 'warning' && detail.query !== undefined;
}

/**
 * Whether a delivery is an internal message of a state machine. Those are hidden: they are not text, and clock ticks
 * produce an endless stream of them.
 */
function isOfMachine({ base64 }: DeliveryLine): boolean {
  const head = Buffer.from(base64.slice(0, 2 * RESERVED_PREFIX.length), 'base64');
  return RESERVED_PREFIX.every((byte, i) => head[i] === byte);
}
