import { assert } from '../../../../base/assert.ts';
import type { NodeId } from '../../../../base/committee/committee.ts';
import { isError } from '../../../../base/realm.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { BlockingChange, EpochsView } from '../../../../node/calls/epochs.ts';
import type { LogSummary } from '../../../../node/log/log-summary.ts';
import type { RunningEpoch } from '../../../../node/running-epoch.ts';
import { follows } from '../../../../proof/definition.ts';
import { requireSuccessor } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { supersedes } from '../../../host/membership/definition/next.ts';
import type { Logger } from '../../../host/options/api.ts';
import { Alarm } from '../../epochs/alarm.ts';
import type { EpochDirectory, EpochRecord } from '../../epochs/epoch-directory.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import { alreadySwitchingError, givenUpError, unupgradedError } from '../../epochs/refusals.ts';
import { firstLogStart, isSameDefinition } from '../../epochs/start-point.ts';
import type { RecordSync } from '../../sync/record-sync.ts';
import type { BootstrapSession } from '../bootstrap-session.ts';
import {
  type ChangeContext,
  closedDuringChange,
  type EpochChange,
  leavesWith,
  NO_DATA_DIRECTORY,
} from '../epoch-change.ts';
import type { AdoptionWatch } from '../quorum/adoption-watch.ts';
import { DefinitionExchange, fileFrame } from './definition-exchange.ts';
import { dueOf, EpochTransition } from './epoch-transition.ts';
import { LateMembers } from './late-members.ts';

/** How long a node that has delivered everything waits for the others on its old links; also the delay after an error. */
const WAIT_MS = 2_000;
/**
 * How long a node that is ready to switch stays on the links of the next epoch before it returns to the old ones. This
 * covers the longest pause between a peer's attempts to connect.
 */
const BOOTSTRAP_MS = 6_000;
/**
 * How long a node waits on its old links, instead of `WAIT_MS`, if it has finished the epoch only for a next definition
 * that a later one has superseded.
 */
const SUPERSEDED_WAIT_MS = 10_000;

/** How often a member that holds back its END asks whether the topics of `agree` are passed on. */
const TOPICS_POLL_MS = 50;

/** The reasons with which a peer that has already switched refuses a link. */
const SWITCHED_REASONS: ReadonlySet<string | undefined> = new Set(['wrong-epoch', 'not-a-member']);

/** Options of `AllChange`. */
export interface AllChangeOptions extends ChangeContext {
  readonly recordSync: RecordSync;
  /** Opens the links of an epoch that has not begun here. */
  readonly openBootstrap: (next: EpochRecord) => Promise<BootstrapSession>;
  /** Watches a next epoch that has `changes: 'quorum'`, and so may end without this member. */
  readonly watchAdoption: (next: ClusterDefinition) => AdoptionWatch;
}

/**
 * Changes epochs that end when every member has ended its stream: `src/clusters/member/epochs/README.md`.
 *
 * A change starts with `accept`, which stores the next definition and ends this member's stream. From then on `#step`
 * runs after each `onProgress`, and when one of its waits is over. Once all correct members have delivered the whole
 * epoch, `#switch` begins the next one.
 *
 * A definition is durable before this member ends its stream for it. A pending definition is replaced only by one that
 * gives up more members, and by none once the switch has started. New broadcasts wait during a change (see `barred`).
 */
export class AllChange implements EpochChange {
  readonly #late = new LateMembers();
  readonly #node: ClusterNode;
  readonly #options: AllChangeOptions;
  readonly #logger: Logger | undefined;
  readonly #exchange: DefinitionExchange;
  readonly #alarm: Alarm;
  /** The candidate transitions from the present epoch. The last one gives up the most members, and normally counts. */
  #transitions: EpochTransition[] = [];
  /** The definition that this member has most recently accepted for the next epoch. */
  #accepted: ClusterDefinition | undefined;
  /** The definition for which this process has last ended the member's stream in the present epoch. */
  #endedFor: ClusterDefinition | undefined;
  /** The transition for which this member has yet to end its stream, and why it waits. */
  #unended: { readonly transition: EpochTransition; readonly why: string } | undefined;
  #bootstrap:
    | { readonly links: BootstrapSession; readonly transition: EpochTransition; untilMs: number }
    | undefined;
  #bootstrapAttempts = 0;
  #waitingSinceMs = 0;
  /** When the first of `#transitions` began, on the monotonic clock. That may be before a restart. */
  #barredSinceMs = 0;
  readonly #drained = new Set<EpochTransition>();
  readonly #adoptions = new Map<EpochTransition, AdoptionWatch>();
  /** Whether this process has already logged that this member left the cluster. */
  #hasLeft = false;
  /** Whether a switch is in progress: then no other one can begin. */
  #isSwitching = false;
  #runningStep: Promise<void> | undefined;
  /** Whether another step must follow the running one. */
  #isStepDue = false;
  #trouble: string | undefined;
  /** `#step` does not run before `ready`. */
  #isReady = false;
  #closing = false;

  constructor(options: AllChangeOptions) {
    this.#node = options.node;
    this.#options = options;
    this.#logger = options.logger;
    this.#exchange = new DefinitionExchange({
      cluster: () => this.#cluster,
      accepted: () => this.#accepted,
      accept: (next) => this.accept(next, false),
      clock: options.node.ports.clock,
      logger: this.#logger,
    });
    this.#alarm = new Alarm(options.node.ports.clock, () => this.#runStep());
  }

  get #cluster(): ClusterDefinition {
    return this.#options.cluster();
  }

  get accepted(): ClusterDefinition | undefined {
    return this.#accepted;
  }

  /** Called when the log of an epoch has been opened, before its links are. */
  onEpoch(): void {
    this.#late.clear();
  }

  onUp(peer: NodeId): void {
    this.#late.onUp(peer, this.#nowMs());
    this.#sendDefinition(peer);
  }

  onProgress(): void {
    if (this.#transition !== undefined) this.#alarm.soon();
  }

  onFile(peer: NodeId, body: Uint8Array): void {
    this.#exchange.receive(peer, body);
  }

  get #current(): RunningEpoch<ClusterDefinition> {
    return this.#node.current;
  }

  #nowMs(): number {
    return this.#node.ports.clock.nowMs();
  }

  get #transition(): EpochTransition | undefined {
    return this.#transitions.at(-1);
  }

  get barred(): QuorumcastError | boolean {
    if (this.#transition === undefined) return false;
    if (this.#closing) return closedDuringChange();
    if (this.#transition.next.cluster.memberNamed(this.#current.name) !== undefined)
      return this.#current.health.refusal() ?? true;
    return leavesWith(this.#transition.next.cluster.epoch);
  }

  explain(reasons: readonly string[]): readonly string[] {
    const { next } = this.view();
    if (next === undefined) return this.#trouble === undefined ? reasons : [this.#trouble, ...reasons];
    if (this.left?.over === true)
      return [`this member left the cluster with epoch ${next.epoch}: stop this node`];
    const without = next.givenUp.length === 0 ? '' : ` without ${next.givenUp.join(', ')}`;
    const going = `switching to epoch ${next.epoch} (${next.digest})${without} since ${next.since}: new broadcasts wait`;
    return [going, ...next.reasons, ...reasons];
  }

  blockingChange(): BlockingChange | undefined {
    if (!this.#node.hasBegun || this.left?.over === true) return undefined;
    const transition = this.#transition;
    if (transition === undefined) return this.#late.blockingChange(this.#current, this.#nowMs());
    const forMs = Math.round(this.#nowMs() - this.#barredSinceMs);
    const { waitsFor, remedy } = transition.obstacle(this.#current, forMs);
    const { epoch } = transition.next.cluster;
    return { epoch, forMs, waitsFor, remedy: [...this.#troubles, remedy].join('; ') };
  }

  /**
   * Undefined unless the next definition removes this member. `over` says that no peer needs this member any more: the
   * others have delivered the whole epoch, or f+1 of them have switched to the next one.
   */
  get left(): { readonly epoch: number; readonly over: boolean } | undefined {
    const transition = this.#transition;
    const next = transition?.next.cluster;
    if (transition === undefined || next === undefined || next.memberNamed(this.#current.name) !== undefined)
      return undefined;
    const ahead = this.#current.peers().filter(({ reasonCode }) => SWITCHED_REASONS.has(reasonCode)).length;
    const over =
      this.#options.directory?.hasLeft(next) === true ||
      transition.over(this.#current) ||
      ahead >= this.#cluster.committee.quorums.adopt;
    return { epoch: next.epoch, over };
  }

  view(): Pick<EpochsView, 'next'> {
    return {
      next: this.#transition?.view(this.#current, this.#troubles, this.#node.ports.clock.wallMs()),
    };
  }

  /** The errors that hold up the pending change. */
  get #troubles(): readonly string[] {
    const isLate = this.#nowMs() - this.#barredSinceMs >= WAIT_MS;
    const refusing = this.#transition && unupgradedError(this.#node, this.#transition.next.cluster);
    return [
      this.#trouble,
      isLate ? this.#unended?.why : undefined,
      refusing && `${refusing.message}: ${refusing.hint}`,
    ].filter((one) => one !== undefined);
  }

  async accept(next: ClusterDefinition, handed: boolean): Promise<void> {
    const { directory, keys } = this.#options;
    if (directory === undefined) {
      const stays = `${NO_DATA_DIRECTORY}: the others wait for it`;
      if (!handed) this.#trouble = stays;
      throw new QuorumcastError('ERR_USAGE', stays, {
        hint: 'let the others give it up (`quorumcast cluster next --give-up NAME`); then start it with a new key and a data directory',
      });
    }
    const hasKey = !handed || (await keys.of(next)) !== undefined;
    const before = this.#accepted;
    const known = [
      ...this.#transitions.map((transition) => transition.next.cluster),
      ...(before ? [before] : []),
    ];
    if (isSameDefinition(next, this.#cluster) || known.some((cluster) => isSameDefinition(next, cluster)))
      return;
    const isEarlier = before !== undefined && supersedes(before, next);
    if (before !== undefined && (this.#isSwitching || !(isEarlier || supersedes(next, before))))
      throw alreadySwitchingError(before, next);
    requireSuccessor(this.#cluster, next);
    const { name } = this.#current;
    if (next.givenUp.includes(name)) throw givenUpError(next, name, directory.dir);
    const leaves = next.memberNamed(name) === undefined;
    if (!leaves && !hasKey) throw keys.missing(next);
    // Refuse an operator's change if some members run a release that cannot follow it: broadcasts would wait until they
    // are upgraded. A change that a peer has begun goes on regardless.
    const refusal = handed && before === undefined ? unupgradedError(this.#node, next) : undefined;
    if (refusal !== undefined) throw refusal;
    if (isEarlier) {
      this.#addReplaced(await directory.add(next));
      return;
    }
    if (before === undefined) for (const machine of this.#node.machines.all) machine.beforeEpochEnds();
    this.#accepted = next;
    try {
      this.#startTransition(await directory.add(next));
    } catch (error) {
      if (this.#accepted === next) this.#fallBackToStored(directory);
      throw error;
    } finally {
      this.#options.onAccepted();
    }
  }

  /**
   * Called if the accepted definition could not be stored. Falls back to the definitions that are in the data
   * directory. The previously accepted one cannot simply be put back: it may be unstored too, or may have been
   * superseded before its change started.
   */
  #fallBackToStored(directory: EpochDirectory): void {
    this.#accepted = this.#transition?.next.cluster;
    for (const record of directory.after({ cluster: this.#cluster }))
      if (this.#accepted === undefined || supersedes(record.cluster, this.#accepted))
        this.#startTransition(record);
  }

  resume(stored: readonly EpochRecord[]): void {
    for (const record of stored) this.#startTransition(record, record === stored.at(-1));
  }

  /** Accepts definitions from peers. Call it once the present epoch is stored. */
  listen(): void {
    this.#exchange.ready();
  }

  ready(): void {
    this.#isReady = true;
    this.onProgress();
  }

  /**
   * Starts the change to a stored definition, or resumes it after a restart. `last` is true for the accepted definition
   * that gives up the most members: only for that one does this member end its stream.
   */
  #startTransition(record: EpochRecord, last = true): void {
    const { cluster } = record;
    // While the definition was being stored, the node may have switched, or accepted one that gives up more members.
    const overtaken =
      this.#isSwitching || (this.#accepted !== undefined && supersedes(this.#accepted, cluster));
    if (this.#closing || overtaken || !follows(this.#cluster, cluster)) return;
    this.#accepted = cluster;
    const transition = new EpochTransition(this.#cluster, record);
    if (this.#transition === undefined) {
      const ageMs = this.#node.ports.clock.wallMs() - Date.parse(record.since);
      this.#barredSinceMs = this.#nowMs() - (ageMs > 0 ? ageMs : 0);
    }
    this.#transitions.push(transition);
    this.#node.releaseHeld();
    this.#restartWait();
    // If this node is on the links of the next epoch, make it return to those of the present epoch at the next step, so
    // that the other members receive this definition.
    if (this.#bootstrap !== undefined) this.#bootstrap.untilMs = 0;
    if (!last) return;
    const { epoch: next, shortDigest: digest, givenUp } = cluster;
    this.#logger?.info('epoch.ending', { next, digest, ...(givenUp.length === 0 ? {} : { givenUp }) });
    this.#endWhenDue(transition);
    for (const { id } of this.#cluster.members) this.#sendDefinition(id);
  }

  /** Ends this member's stream, once the topics of `agree` are passed on. Peers may have switched after an earlier END. */
  #endWhenDue(transition: EpochTransition): void {
    const { member, id } = this.#current;
    const hasEnded = this.#endedFor !== undefined || member.streams()[id]?.ended !== undefined;
    const awaited = hasEnded ? undefined : this.#options.awaitedTopics(transition.next.cluster);
    this.#unended = awaited && { transition, why: awaited.text };
    if (awaited === undefined) this.#endStream(transition);
    else this.#alarm.within(TOPICS_POLL_MS);
  }

  /** Commits this member to the next definition: peers count the END that it sends, which cannot be revoked. */
  #endStream({ next: { cluster }, givenUp }: EpochTransition): void {
    assert(
      this.#options.directory?.recordOf(cluster) !== undefined,
      'a definition is durable before the member ends its stream for it',
    );
    assert(
      this.#endedFor === undefined || supersedes(cluster, this.#endedFor),
      'a definition is replaced only by one that gives up more members',
    );
    assert(this.barred !== false, 'new broadcasts wait once the member ends its stream');
    this.#endedFor = cluster;
    this.#current.end(cluster.digest, givenUp);
  }

  /**
   * Tracks a definition that a later one has already superseded. This node never ends its stream for it. But other
   * members may have switched by it before they learned of the later one, and this node follows them if it meets them
   * in that epoch.
   */
  #addReplaced(record: EpochRecord): void {
    const at = this.#transitions.findIndex(({ next }) => supersedes(next.cluster, record.cluster));
    if (this.#closing || this.#isSwitching || at < 0) return;
    this.#transitions.splice(at, 0, new EpochTransition(this.#cluster, record));
    const { epoch: next, shortDigest: digest } = record.cluster;
    this.#logger?.info('epoch.earlier-definition', { next, digest });
    this.onProgress();
  }

  stop(): Promise<void> | undefined {
    this.#closing = true;
    this.#alarm.stop();
    this.#exchange.stop();
    const next = this.#transition?.next.cluster;
    if (next === undefined || !this.#isReady || this.#hasLeft || this.left?.over !== true)
      return this.#runningStep;
    // The status reports `left` before a step records it, and whoever reads that may close this node at once.
    return Promise.resolve(this.#runningStep)
      .then(() => this.#leave(next))
      .catch((cause: unknown) => this.#logger?.warn('node.close-failed', { cause }));
  }

  async close(): Promise<void> {
    await this.#bootstrap?.links.close();
  }

  /** Sends a peer the definition that this node switches to. */
  #sendDefinition(peer: NodeId): void {
    if (this.#transition === undefined || this.#bootstrap !== undefined || peer === this.#current.id) return;
    const frame = fileFrame(this.#transition.next.cluster, this.#cluster.limits);
    if (frame !== undefined) this.#current.send(peer, frame);
  }

  /** Runs steps one at a time. A step may miss what happens while it runs, so another one then follows it. */
  #runStep(): void {
    this.#isStepDue = this.#runningStep !== undefined;
    if (this.#isStepDue || !this.#isReady) return;
    this.#runningStep = this.#step()
      .catch((error: unknown) => {
        const message = isError(error) ? error.message : String(error);
        if (message !== this.#trouble) this.#logger?.error('epoch.trouble', { message, cause: error });
        this.#trouble = message;
        this.#restartWait();
      })
      .finally(() => {
        this.#runningStep = undefined;
        if (this.#isStepDue) this.onProgress();
      });
  }

  /** Resets the wait timer and schedules a step, which determines what to wait for. */
  #restartWait(): void {
    this.#waitingSinceMs = this.#nowMs();
    this.onProgress();
  }

  /** Whether the present wait has lasted this long. If not, a step runs when it has. */
  #hasWaited(ms: number): boolean {
    const leftMs = this.#waitingSinceMs + ms - this.#nowMs();
    if (leftMs > 0) this.#alarm.within(leftMs);
    return leftMs <= 0;
  }

  async #step(): Promise<void> {
    const node = this.#current;
    if (this.#transition === undefined || this.#closing) return;
    if (this.#unended !== undefined) this.#endWhenDue(this.#unended.transition);
    if (this.#trouble !== undefined && !this.#hasWaited(WAIT_MS)) return;
    if (this.left?.over === true) await this.#leave(this.#transition.next.cluster);
    const bootstrap = this.#bootstrap;
    bootstrap?.transition.note(bootstrap.links.present, bootstrap.links.begun);
    for (const transition of this.#transitions) {
      const boundaries = await transition.boundaries(node);
      // Tell the protocol where the streams of given-up (evicted) members end. Such a stream is stalled until then,
      // even if its sender ended it for another definition.
      for (const [sender, boundary] of boundaries ?? [])
        node.driver.call(() => (transition === this.#transition ? node.member.settle(sender, boundary) : []));
      if (this.#drained.has(transition) || !transition.drained(node)) continue;
      // Restart the wait, so that the peers have time to learn over the old links that this node has delivered
      // everything.
      this.#drained.add(transition);
      this.#restartWait();
      this.#logger?.info('epoch.drained', { next: transition.next.cluster.epoch });
      return;
    }
    // An epoch that is over has begun, so nobody needs this member in the one before it.
    const [over] = [...this.#adoptions].find(([, { successor }]) => successor !== undefined) ?? [];
    const due = over ?? dueOf(this.#transitions, node);
    if (due !== undefined) await this.#switch(due);
    else await this.#alternateLinks();
  }

  /** Records that this member has left the cluster. The node keeps running only so that its deliveries can be read. */
  async #leave(next: ClusterDefinition): Promise<void> {
    if (this.#hasLeft) return;
    this.#hasLeft = true;
    const { directory } = this.#options;
    if (directory?.hasLeft(next) === false) await directory.leave(next);
    this.#logger?.warn('epoch.left', {
      next: next.epoch,
      hint: 'this member left the cluster: stop this node',
    });
  }

  /**
   * Alternates between the old links and those of the next epoch. Members that have switched are reachable only on the
   * new links, and the others only on the old ones.
   */
  async #alternateLinks(): Promise<void> {
    const last = this.#transition;
    const bootstrap = this.#bootstrap;
    const ready = this.#transitions.filter((transition) => this.#drained.has(transition));
    const going = last !== undefined && ready.includes(last) ? WAIT_MS : SUPERSEDED_WAIT_MS;
    if (ready.length === 0 || !this.#hasWaited(bootstrap?.untilMs ?? going)) return;
    this.#restartWait();
    if (bootstrap !== undefined) {
      await bootstrap.links.close();
      this.#bootstrap = undefined;
      await this.#current.relink();
      return;
    }
    const transition = ready.at(-1 - (this.#bootstrapAttempts % ready.length));
    if (transition === undefined) return;
    const { keys } = this.#options;
    const { cluster } = transition.next;
    // A member that leaves keeps running for peers that need it, until it is stopped.
    if (cluster.memberNamed(this.#current.name) === undefined) return;
    const identity = await keys.require(cluster);
    if (cluster.changes === 'quorum') {
      const watch = this.#adoptions.get(transition) ?? this.#options.watchAdoption(cluster);
      this.#adoptions.set(transition, watch);
      watch.ask(identity, () => this.onProgress());
    }
    this.#bootstrapAttempts += 1;
    await this.#current.unlink();
    const links = await this.#options.openBootstrap(transition.next);
    this.#bootstrap = { links, transition, untilMs: BOOTSTRAP_MS };
  }

  /** Begins the next epoch. Called once every correct member has delivered the whole present one. */
  async #switch(transition: EpochTransition): Promise<void> {
    const { cluster } = transition.next;
    const node = this.#current;
    assert(transition.drained(node), 'a member switches only after it has delivered the whole epoch');
    const self = cluster.memberNamed(node.name)?.id;
    // A member that leaves keeps running for peers that need it, until it is stopped.
    if (self === undefined) return;
    // Accept no other definition from here on: a member that has switched must not be counted for two successors.
    this.#isSwitching = true;
    const key = await this.#options.keys.of(cluster);
    if (key === undefined) {
      this.#isSwitching = false;
      throw this.#options.keys.missing(cluster);
    }
    await this.#bootstrap?.links.close();
    this.#bootstrap = undefined;
    await node.retire();
    await this.#options.recordSync.signEnd(cluster, key);
    if (this.#closing) return;
    const atMs = this.#node.ports.clock.wallMs();
    await this.#options.beginNext(transition.next, { log: nextLogStart(node, cluster, self, atMs) }, () =>
      this.#reset(),
    );
  }

  /** Forgets the change that has led to the present epoch. */
  #reset(): void {
    this.#transitions = [];
    this.#drained.clear();
    this.#adoptions.clear();
    this.#isSwitching = false;
    this.#accepted = undefined;
    this.#endedFor = undefined;
    this.#unended = undefined;
    this.#exchange.clear();
    this.#trouble = undefined;
  }
}

/**
 * Like `firstLogStart`, for a node that took part in the previous epoch. Delivery numbers continue, and so do the
 * message numbers of each sender, matched by name.
 */
function nextLogStart(
  { member, store, definition: before }: RunningEpoch,
  next: ClusterDefinition,
  self: NodeId,
  atMs: number,
): LogSummary {
  const streams = member.streams();
  const starts = next.members.map(({ name }) => {
    const earlier = before.memberNamed(name);
    return (earlier && streams[earlier.id]?.nextSeq) ?? 1;
  });
  return {
    ...firstLogStart(starts, self, atMs),
    deliveredCount: store.deliveredCount,
    cursors: [...store.consumers()].map(([consumer, number]) => ({ consumer, number })),
  };
}
