import * as v from 'valibot';
import { toHex } from '../../../base/bytes.ts';
import { agreedAnswers } from '../../../base/committee/agreed-answers.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { type NodeClock, pause } from '../../../node/clock.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { HistoryClient } from './history-client.ts';
import { type EpochSummary, epochSummary, type WholeSummary } from './history-messages.ts';
import type { ManifestSummary } from './manifest.ts';

/**
 * The timeout of a request for the summary of a past epoch. It is long because the peer may have to list millions of
 * messages.
 */
const SUMMARY_PATIENCE_MS = 60_000;
/** A member that lacked data is asked again after this time, because its operator may have restored the log. */
const AGAIN_MS = 30_000;
/** The pause between two attempts to find members that can be asked. */
const PAUSE_MS = 50;

/** The dependencies that all `EpochHolders` of one history download share. */
export interface HoldersContext {
  readonly client: HistoryClient;
  readonly clock: NodeClock;
  /** Throws if this member is closing. */
  readonly check: () => void;
}

interface ReceivedSummary {
  readonly summary: EpochSummary;
  readonly atMs: number;
}

/**
 * Finds out which members hold the log of one past epoch. Wait with `until` for `summary` to be defined, then
 * download from the members that `next` chooses. A summary is trusted only if f+1 members report it, because one of them is then
 * correct.
 */
export class EpochHolders {
  /** The digest of the past epoch's definition, in hexadecimal. */
  readonly epoch: string;
  readonly #cluster: ClusterDefinition;
  readonly #client: HistoryClient;
  readonly #context: HoldersContext;
  readonly #said = new Map<NodeId, ReceivedSummary>();
  readonly #asked = new Set<NodeId>();

  /**
   * `cluster` defines the present epoch, whose members are asked. `epoch` is the digest of the past epoch's definition.
   */
  constructor(cluster: ClusterDefinition, context: HoldersContext, epoch: Uint8Array) {
    this.#cluster = cluster;
    this.#context = context;
    this.#client = context.client;
    this.epoch = toHex(epoch);
  }

  /** Keeps asking the members that have not answered, until `isDone` holds. @throws the errors of `check` */
  async until(isDone: () => boolean): Promise<void> {
    const { check, clock } = this.#context;
    for (check(); !isDone(); check()) {
      for (const id of this.#due) void this.#ask(id);
      await pause(clock, PAUSE_MS);
    }
  }

  /** Resolves to the holder to ask next, as soon as one is free. @throws the errors of `check` */
  async next(): Promise<NodeId> {
    const free = (): NodeId | undefined => this.#client.chooseOne(this.list());
    for (;;) {
      await this.until(() => free() !== undefined);
      const holder = free();
      if (holder !== undefined) return holder;
    }
  }

  /** The summary of the epoch; undefined while too few members agree. */
  get summary(): ManifestSummary | undefined {
    return this.#alike(contentsOf);
  }

  /** The digest of the epoch's deliveries in their total order; undefined unless f+1 members report the same one. */
  get order(): string | undefined {
    return this.#alike((summary) => contentsOf(summary) + summary.order)?.order;
  }

  /** How many messages preceded the epoch, per sender and in the total order; undefined until f+1 members agree. */
  get before(): WholeSummary['before'] {
    const messages = this.#alike(({ before }) => before?.messages.join())?.before?.messages;
    const ordered = this.#alike(({ before }) => before?.ordered?.toString())?.before?.ordered;
    return messages?.length === 0 ? undefined : messages && { messages, ordered };
  }

  /** Whether all connected members have answered. */
  get allAnswered(): boolean {
    return this.#asked.size === 0 && this.#due.length === 0;
  }

  /**
   * Whether fewer than f+1 members can still hold the epoch, because the others lack a part of it or sent wrong data.
   */
  get isLost(): boolean {
    const { n, quorums } = this.#cluster.committee;
    const lacking = [...this.#said].filter(
      ([id, { summary }]) => 'lacking' in summary && !this.#client.isDistrusted(id),
    );
    return n - 1 - lacking.length - this.#liars.length < quorums.adopt;
  }

  /**
   * The names of the members that refuse to serve past epochs. Empty as long as f+1 other peers remain, because those
   * are enough for the download.
   */
  get refusers(): readonly string[] {
    const { n, quorums } = this.#cluster.committee;
    const refusers = this.#lacking('withheld');
    return n - 1 - refusers.length < quorums.adopt ? refusers.map((id) => this.#cluster.member(id).name) : [];
  }

  /** The members that know the epoch's definition, though not necessarily its messages. */
  get knowing(): readonly NodeId[] {
    return [...this.#said].flatMap(([id, { summary }]) =>
      ('lacking' in summary && summary.lacking === 'unknown') || this.#client.isDistrusted(id) ? [] : id,
    );
  }

  /** The members to download from. Those that can list the epoch in the agreed total order are preferred. */
  list(): readonly NodeId[] {
    const { summary, order } = this;
    if (summary === undefined) return [];
    const holders = this.#whole().filter(([, said]) => contentsOf(said) === contentsOf(summary));
    const inOrder = holders.filter(([, said]) => said.order === order);
    return (inOrder.length > 0 ? inOrder : holders).map(([id]) => id);
  }

  /** Describes what is missing, one sentence for each reason. `epoch` is the name to use for the epoch. */
  reasons(epoch: string): readonly string[] {
    const { committee } = this.#cluster;
    const names = (ids: readonly NodeId[]): string =>
      ids.map((id) => this.#cluster.member(id).name).join(', ');
    const holders = this.#whole().map(([id]) => id);
    const who = holders.length === 0 ? 'none' : `${holders.length} (${names(holders)})`;
    const need = committee.quorums.adopt;
    const reasons = [`history: needs f+1 = ${need} members that hold all of ${epoch}; found ${who}`];
    const tell = (ids: readonly NodeId[], what: string): void => {
      if (ids.length > 0) reasons.push(`${names(ids)} ${what}`);
    };
    tell(this.#lacking('dropped'), `deleted a part of ${epoch}, or all of it`);
    tell(this.#lacking('skipped'), `skipped messages in ${epoch}`);
    tell(this.#lacking('unknown'), `joined after ${epoch}, without the history`);
    tell(this.#lacking('withheld'), 'refused: `historyFor` in their settings does not name this member');
    tell(this.#liars, 'sent wrong data, and will not be asked again');
    return reasons;
  }

  #lacking(what: 'dropped' | 'skipped' | 'unknown' | 'withheld'): readonly NodeId[] {
    return [...this.#said].flatMap(([id, { summary }]) => {
      if (!('lacking' in summary)) return [];
      return (summary.withheld === true ? 'withheld' : summary.lacking) === what ? id : [];
    });
  }

  get #liars(): readonly NodeId[] {
    return this.#cluster.committee.ids.filter((id) => this.#client.isDistrusted(id));
  }

  /** The members to ask for their summary now. */
  get #due(): readonly NodeId[] {
    const nowMs = this.#context.clock.nowMs();
    return this.#client.choose(this.#cluster.committee.ids).filter((id) => {
      const said = this.#said.get(id);
      const isWanted = said === undefined || ('lacking' in said.summary && nowMs - said.atMs > AGAIN_MS);
      return isWanted && !this.#asked.has(id);
    });
  }

  async #ask(id: NodeId): Promise<void> {
    this.#asked.add(id);
    const patience = { patienceMs: SUMMARY_PATIENCE_MS };
    const answered = await this.#client.ask(id, this.epoch, { ask: 'summary' }, patience);
    this.#asked.delete(id);
    if (answered === 'silent') return;
    const summary = typeof answered === 'string' ? undefined : summaryIn(answered);
    if (summary === undefined) this.#client.blame(id, 'a malformed summary');
    else this.#said.set(id, { summary, atMs: this.#context.clock.nowMs() });
  }

  #whole(): (readonly [NodeId, WholeSummary])[] {
    return [...this.#said].flatMap(([id, { summary }]) =>
      'lacking' in summary || this.#client.isDistrusted(id) ? [] : [[id, summary] as const],
    );
  }

  /**
   * Returns a summary for which f+1 members agree on the value of `what`. Summaries without that value do not count.
   */
  #alike(what: (summary: WholeSummary) => string | undefined): WholeSummary | undefined {
    const said = this.#whole().flatMap(([, summary]) => (what(summary) === undefined ? [] : summary));
    return agreedAnswers(this.#cluster.committee, said, what)[0];
  }
}

/** A key that is equal for summaries of the same messages, whatever order their members list the messages in. */
function contentsOf({ entries, messages, bytes, contents }: ManifestSummary): string {
  return [entries, messages, bytes, contents].join();
}

function summaryIn(bytes: Uint8Array): EpochSummary | undefined {
  try {
    const read = v.safeParse(epochSummary, JSON.parse(new TextDecoder().decode(bytes)));
    return read.success ? read.output : undefined;
  } catch {
    return undefined;
  }
}
