// Members that leave hand their topics to those that stay, before the epoch ends: docs/design/agreement.md#passing-topics-on.
import { toHex } from '../../../base/bytes.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { topicKey } from '../../../node/log/decision-rows.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { EpochWork } from './epoch-work.ts';
import { pageOf, type TopicExchange } from './topic-exchange.ts';
import type { TopicNotes } from './topic-notes.ts';
import type { Succession } from './topic-verdict.ts';

/** How long a change waits for a connected member that it could do without, and how much longer for each topic. */
const PATIENCE_MS = 5_000;
const TOPIC_MS = 0.25;
/** The most topics that a member takes from one leaver, unless it depends on that list. */
const TAKEN_MAX = 65_536;

/** This member's part in one epoch, as a leaver or as one that stays. */
export class LeavingTopics {
  /** The members that have stored this member's list. */
  readonly takers = new Set<string>();
  readonly #node: ClusterNode;
  readonly #work: EpochWork;
  readonly #exchange: TopicExchange;
  readonly #notes: TopicNotes;
  /** The leavers whose lists are being read, each with whether that has ended. */
  readonly #readings = new Map<string, boolean>();
  /** This member's last list, in hexadecimal. */
  #list: readonly string[] | undefined;
  #hasLeft = false;
  #ownCount = 0;
  #succession: Succession | undefined;
  #sinceMs: number | undefined;

  constructor(node: ClusterNode, work: EpochWork, exchange: TopicExchange, notes: TopicNotes) {
    this.#node = node;
    this.#work = work;
    this.#exchange = exchange;
    this.#notes = notes;
    if (notes.saved.left === work.cluster.epoch) this.#leave();
  }

  /** Whether this member no longer takes part in the agreements of this epoch. */
  get hasLeft(): boolean {
    return this.#hasLeft;
  }

  /** Undefined until this member has left. */
  page(after: Uint8Array | undefined): Uint8Array[] | undefined {
    return this.#list && pageOf(this.#list, after);
  }

  /** Hands this member's list over, or takes those of the leavers. Returns the members that the change still waits for. */
  awaited(succession: Succession, givenUp: readonly string[]): readonly string[] {
    const { name: self, ports } = this.#node;
    const { witnesses, leavers } = succession;
    this.#succession = succession;
    this.#sinceMs ??= ports.clock.nowMs();
    const isPatient = ports.clock.nowMs() - this.#sinceMs < PATIENCE_MS + TOPIC_MS * this.#ownCount;
    const isWorthWaiting = (name: string): boolean => isPatient && this.#exchange.canAnswer(name);
    if (leavers.includes(self)) {
      this.#leave();
      return witnesses.filter((name) => !this.takers.has(name) && isWorthWaiting(name));
    }
    for (const name of leavers) this.#read(name);
    return leavers.filter(
      (name) =>
        this.#readings.get(name) === false &&
        !givenUp.includes(name) &&
        (this.#dependsOnLeavers ? !this.#exchange.isOld(name) : isWorthWaiting(name)),
    );
  }

  /** Whether all correct holders of a topic could be among the leavers whose lists this member lacks. Earlier releases count as faulty. */
  get #dependsOnLeavers(): boolean {
    const { leavers = [], fBefore = 0 } = this.#succession ?? {};
    const lacking = leavers.filter(
      (name) => !this.#notes.saved.lists.has(name) && !this.#exchange.isOld(name),
    );
    return lacking.length > fBefore;
  }

  async #ownTopics(): Promise<Set<string>> {
    const own = (await this.#node.readers.store.topicsAfter?.(undefined, Number.MAX_SAFE_INTEGER)) ?? [];
    this.#ownCount = own.length;
    return new Set(own.map(toHex));
  }

  #leave(): void {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    this.#node.current.leaveAgreements();
    // The log has every vote that was sent, but may still lack a decision.
    const decided = this.#node.agreements().filter(({ state }) => state === 'decided' || state === 'settled');
    void this.#work.persist(async () => {
      await this.#notes.update(() => ({ left: this.#work.cluster.epoch }));
      const own = await this.#ownTopics();
      for (const { topic } of decided) own.add(toHex(topicKey(nativeSha256, topic)));
      this.#list = [...own].sort();
      this.#exchange.answerHeld();
      return true;
    });
  }

  #read(leaver: string): void {
    if (this.#readings.has(leaver)) return;
    this.#readings.set(leaver, false);
    void this.#work.persist(async () => {
      if (!this.#notes.saved.lists.has(leaver)) await this.#take(leaver);
      this.#readings.set(leaver, true);
      await this.#work.answerOf((onAnswer) => this.#exchange.tellTaken(leaver, () => onAnswer(true)));
      return true;
    });
  }

  async #take(leaver: string): Promise<void> {
    const own = await this.#ownTopics();
    const lacking = new Set<string>();
    for await (const page of this.#exchange.pagesOf(this.#work, leaver, 'last')) {
      for (const hex of page.map(toHex)) if (!own.has(hex)) lacking.add(hex);
      if (lacking.size > TAKEN_MAX && !this.#dependsOnLeavers) return;
    }
    if (this.#work.isOver) return;
    await this.#notes.update(({ lists }) => ({ lists: new Map([...lists, [leaver, lacking]]) }));
  }
}
