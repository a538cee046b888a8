import { assert } from '../../../../base/assert.ts';
import { reasonOf } from '../../../../base/reason.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import type { BlockingChange, EpochsView } from '../../../../node/calls/epochs.ts';
import { SKIPPED_HINT } from '../../../../node/calls/status.ts';
import type { LogSummary } from '../../../../node/log/log-summary.ts';
import type { Files } from '../../../../node/ports.ts';
import type { EpochStart } from '../../../../node/running-epoch.ts';
import { type Handover, handoverCounts } from '../../../../proof/handover.ts';
import { sameHead } from '../../../../proof/tree.ts';
import { isRemovedBy, requireSuccessor } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { Alarm } from '../../epochs/alarm.ts';
import { storedHandover } from '../../epochs/chain-files.ts';
import type { EpochRecord } from '../../epochs/epoch-directory.ts';
import type { VisitPort } from '../../epochs/internals.ts';
import { firstLogStart, isSameDefinition, startsAfter } from '../../epochs/start-point.ts';
import type { ChainStore } from '../../sync/chain-store.ts';
import type { RecordServer } from '../../sync/record-server.ts';
import {
  type ChangeContext,
  closedDuringChange,
  type EpochChange,
  leavesWith,
  NO_DATA_DIRECTORY,
} from '../epoch-change.ts';
import { EpochEnding, type EpochEndingOptions } from './epoch-ending.ts';
import {
  copyRemedy,
  divergedFromHandover,
  droppedError,
  endedWith,
  orderedElsewhere,
  stillCopying,
  tooFewRunning,
} from './explain.ts';
import {
  NO_RESEND,
  type Resend,
  readCarried,
  readDeliveryOffset,
  readResend,
  writeDeliveryOffset,
  writeResend,
} from './files.ts';
import { answerVisitsDuring } from './frozen-port.ts';
import { Lookout } from './lookout.ts';
import { orderMissed } from './missed-messages.ts';
import { unorderedIn } from './own-messages.ts';
import { RecordSource } from './record-source.ts';
import { encodeChangeVisit, type Link, visitQuestionIn } from './visit-messages.ts';
import { VisitServer } from './visit-server.ts';
import { Visitor } from './visitor.ts';

/**
 * After the handover has arrived, a member waits this long for its own ordering to reach the
 * end of the epoch. Then it fetches the remaining ordered messages from peers.
 */
const OWN_END_MS = 100;
/** The delay after an error. */
const RETRY_MS = 2_000;
/** A change that progresses normally is over within this time. No member is blamed before that. */
const USUAL_MS = 3_000;
/**
 * While a proposal waits for its members to run, `noteUnviable` is called more often than this. An older report
 * therefore means that the wait has ended.
 */
const UNVIABLE_MS = 2_000;
const DROPPED_MAX = 64;
const START_THEM = 'start or reconnect those members';
/** The errors of a step that no retry can mend. */
const FATAL: readonly string[] = ['ERR_DIVERGED', 'ERR_STATE_LOST'];

/** Options of `QuorumChange`. */
export interface QuorumChangeOptions extends ChangeContext, Pick<EpochEndingOptions, 'votesFor'> {
  readonly chain: ChainStore;
  readonly records: RecordServer;
  readonly visits: VisitPort | undefined;
  /** The definition that the operator gave at the start. */
  readonly given: ClusterDefinition;
  /** Called when this member is removed, and no peer needs it any more. */
  readonly onLeft: ((epoch: number) => void) | undefined;
}

/**
 * Changes epochs that end at a cut of the order: `src/clusters/member/change/README.md`.
 *
 * The handover of the present epoch comes from `EpochEnding` if this member takes part in the change, and from `Lookout` if it has
 * missed the change. Either way `#switch` follows it, one epoch at a time, unless the member is removed.
 *
 * The handover is durable before the epoch is frozen, and the messages to resend before the next log exists. So a member that
 * restarts at any point repeats the same switch.
 */
export class QuorumChange implements EpochChange {
  readonly visitor: Visitor;
  readonly #options: QuorumChangeOptions;
  readonly #lookout: Lookout;
  readonly #source: RecordSource;
  readonly #server: VisitServer;
  readonly #alarm: Alarm;
  /** Undefined without a data directory. */
  #ending: EpochEnding | undefined;
  #resend: Resend = NO_RESEND;
  /**
   * Monotonic times: when the handover became durable here (`#storedMs`), and when the epoch change began to block
   * broadcasts (`#barredMs`).
   */
  #storedMs: number | undefined;
  #barredMs: number | undefined;
  /** A proposal with a quorum's votes, too few of whose members are running; since and until when that was seen. */
  #unviable:
    | { readonly next: ClusterDefinition; readonly sinceMs: number; readonly atMs: number }
    | undefined;
  #accepted: ClusterDefinition | undefined;
  /** Whether this process has told the senders that this member is removed, and whether it has stopped the epoch since. */
  #leaving: 'told' | 'stopped' | undefined;
  #trouble: { readonly message: string; readonly untilMs: number } | undefined;
  #runningStep: Promise<void> | undefined;
  #isStepDue = false;
  #isReady = false;
  #isStopped = false;

  constructor(options: QuorumChangeOptions) {
    const { node, chain, records, visits } = options;
    const { clock } = node.ports;
    this.#options = options;
    this.#alarm = new Alarm(clock, () => this.#runStep());
    this.visitor = new Visitor(visits, clock);
    this.#lookout = new Lookout({ ...options, visitor: this.visitor, onNews: () => this.#alarm.soon() });
    this.#source = new RecordSource(this.visitor, this.#lookout, clock);
    this.#server = new VisitServer({
      node,
      chain,
      records,
      pending: () => this.#link,
      successor: () => this.accepted,
      newest: () => this.#lookout.newest,
      isExpected: (key) => this.#isExpected(key),
    });
  }

  get #nowMs(): number {
    return this.#options.node.ports.clock.nowMs();
  }

  get #files(): Files | undefined {
    return this.#options.node.ports.storage.files;
  }

  /**
   * The next definition with the handover that leads to it; undefined until this member has
   * both.
   */
  get #link(): Link | undefined {
    return this.#lookout.links[0];
  }

  /**
   * Reads from the data directory what an epoch with `changes: 'quorum'` needs in order to begin, such as the messages
   * to resend. Call it at startup, or when the cluster has just switched to that setting.
   * @throws QuorumcastError ERR_STORAGE_CORRUPT, ERR_STORAGE_FAILED
   */
  async prepare(): Promise<
    Pick<EpochStart<ClusterDefinition>, 'resend' | 'deliveryOffset' | 'isSuperseded'>
  > {
    const { node, cluster, directory, logger } = this.#options;
    const files = this.#files;
    if (files === undefined) {
      const message = `${NO_DATA_DIRECTORY}: a change of rules or members leaves it behind for good`;
      logger?.warn('epoch.trouble', { message });
      return {};
    }
    const isSuperseded = this.#lookout.anchor !== undefined;
    if (node.hasBegun && cluster().changes === 'quorum') return { isSuperseded };
    if (!node.hasBegun) {
      const { epoch } = cluster();
      const changesIn = (earlier: number) =>
        earlier < epoch ? directory?.inEpoch(earlier)[0]?.cluster.changes : undefined;
      this.#resend = await readResend(files, changesIn(epoch - 1) === 'quorum' ? epoch : 0);
      const deliveryOffset = await readDeliveryOffset(files, changesIn(directory?.oldest ?? epoch) === 'all');
      return { resend: this.#resend, deliveryOffset, isSuperseded };
    }
    const { store, order } = node.readers;
    const deliveryOffset = { number: store.deliveredCount, index: order?.store.log.length ?? 0 };
    await writeDeliveryOffset(files, deliveryOffset);
    return { deliveryOffset };
  }

  async resume(stored: readonly EpochRecord[]): Promise<void> {
    const { directory, cluster } = this.#options;
    const handover = directory && storedHandover(directory, cluster().epoch);
    const next =
      handover && stored.find((record) => handoverCounts(verifyBytes, handover, cluster(), record.cluster));
    if (handover !== undefined && next !== undefined)
      this.#lookout.links = [{ definition: next.cluster, handover }];
    await this.#openEnding();
  }

  async #openEnding(): Promise<void> {
    const { node, keys, cluster, logger, votesFor, awaitedTopics } = this.#options;
    const files = this.#files;
    if (files === undefined) return;
    const onDamage = (file: string): void =>
      logger?.warn('epoch.damaged-file', { file, hint: 'peers replace it; check the disk' });
    const [identity, stored] = [await keys.require(cluster()), await readCarried(files, cluster(), onDamage)];
    if (!this.#isStopped)
      this.#ending = new EpochEnding({
        node,
        identity,
        files,
        logger,
        stored,
        votesFor,
        awaitedTopics,
        onStep: () => this.#review(),
      });
  }

  ready(): void {
    if (this.#files === undefined) return;
    this.#isReady = true;
    this.#lookout.wake();
    this.#alarm.soon();
  }

  get accepted(): ClusterDefinition | undefined {
    return this.#link?.definition ?? this.#ending?.successor;
  }

  /** The successors that have a quorum's votes or approvals. Their votes can no longer be withdrawn. */
  get carried(): readonly ClusterDefinition[] {
    return this.#ending?.carried.map(({ definition }) => definition) ?? [];
  }

  /** Explains for whom a proposal would wait; undefined if enough of its members are running. */
  whyNotViable(next: ClusterDefinition): string | undefined {
    const away = this.#ending?.readiness.awaited(next, 'connected') ?? [];
    return away.length === 0 ? undefined : tooFewRunning(next, away);
  }

  /** Notes that a proposal with a quorum's votes still waits for members. Call it repeatedly while that is so. */
  noteUnviable(next: ClusterDefinition): void {
    const atMs = this.#nowMs;
    const earlier = this.#unviable;
    const isRecent = earlier !== undefined && atMs - earlier.atMs < UNVIABLE_MS;
    this.#unviable = { next, sinceMs: isRecent ? earlier.sinceMs : atMs, atMs };
  }

  /** The change that waits for members while commands continue; undefined if there is none. */
  waitingChange(): BlockingChange | undefined {
    const { readiness, carried = [] } = this.#ending ?? {};
    if (readiness === undefined || this.barred !== false) return undefined;
    const unviable = this.#unviable;
    const one = carried.find(({ dueMs }) => dueMs !== undefined) ?? carried[0];
    const isVoted =
      unviable?.next.epoch === this.#options.cluster().epoch + 1 && this.#nowMs - unviable.atMs < UNVIABLE_MS;
    const { next, sinceMs } = (one ? { ...one, next: one.definition } : isVoted ? unviable : undefined) ?? {};
    if (next === undefined || sinceMs === undefined) return undefined;
    const away = readiness.awaited(next, 'connected');
    const {
      members,
      text,
      remedy = START_THEM,
    } = one ? this.#obstacle(next) : { members: away, text: tooFewRunning(next, away) };
    if (members.length === 0) return undefined;
    return {
      epoch: next.epoch,
      forMs: Math.round(this.#nowMs - sinceMs),
      waitsFor: members,
      remedy: `${text}; ${remedy}`,
    };
  }

  /**
   * Records that a new member is running, because it has contacted this member. The caller has checked that a member
   * has voted for a definition with this key.
   */
  hear(key: Uint8Array): void {
    this.#ending?.hear(key);
  }

  #isExpected(key: Uint8Array): boolean {
    return this.carried.some((next) => next.memberWithKey(key) !== undefined);
  }

  /** The complete handover that leads to this definition, if this member has it. */
  handoverTo(next: ClusterDefinition): Handover | undefined {
    const link = this.#lookout.links.find(({ definition }) => isSameDefinition(definition, next));
    return link?.handover ?? this.#options.chain.handoverTo(next.digest);
  }

  /** Answers the visit of a member that is in another epoch. Returns undefined for any other request. */
  visit(key: Uint8Array, body: Uint8Array, network: string): Promise<Uint8Array | undefined> | undefined {
    const { node, cluster, logger } = this.#options;
    const question = visitQuestionIn(body);
    if (question === undefined) return undefined;
    // A joining member says that it lacks the record. Otherwise two that fetch the history would wait for each other.
    if (!node.hasBegun && 'record' in question && cluster().memberWithKey(key) !== undefined)
      return Promise.resolve(encodeChangeVisit({ epoch: 0 }));
    if (!node.hasBegun || this.#isStopped || node.current.definition.changes !== 'quorum')
      return Promise.resolve(undefined);
    const isNew = node.current.definition.memberWithKey(key) === undefined;
    if (isNew && this.#isExpected(key)) this.hear(key);
    return this.#server.answer(key, question, network).then(
      (answer) => answer && encodeChangeVisit(answer),
      (cause: unknown) => void logger?.warn('history.unreadable', { cause }),
    );
  }

  async accept(next: ClusterDefinition, handed: boolean): Promise<void> {
    const { node, keys, cluster } = this.#options;
    if (this.#files === undefined)
      throw new QuorumcastError('ERR_USAGE', NO_DATA_DIRECTORY, {
        hint: 'hand the definition to a member that has one',
      });
    const hasKey = !handed || (await keys.of(next)) !== undefined;
    if (isSameDefinition(next, cluster())) return;
    requireSuccessor(cluster(), next);
    const { accepted } = this;
    if (accepted !== undefined && !isSameDefinition(accepted, next)) throw endedWith(accepted, next);
    if (!hasKey && !isRemovedBy(next, node.name)) throw keys.missing(next);
    if (accepted !== undefined) return;
    if (this.#ending === undefined)
      throw new QuorumcastError('ERR_NOT_READY', 'this node is still beginning its epoch', {
        retryable: true,
      });
    await this.#ending.add(next);
  }

  /** The first epoch without this member; undefined if it stays. */
  get #removedIn(): number | undefined {
    const { name } = this.#options.keys.present;
    const removing = this.#lookout.links.find(({ definition }) => isRemovedBy(definition, name));
    return removing?.definition.epoch ?? (this.#resend.removedIn || undefined);
  }

  get left(): EpochChange['left'] {
    const epoch = this.#removedIn;
    return epoch === undefined ? undefined : { epoch, over: this.#leaving === 'stopped' };
  }

  get barred(): QuorumcastError | boolean {
    const { node } = this.#options;
    if (!node.hasBegun) return false;
    const { isRetired, orderer, health } = node.current;
    if (this.#files === undefined)
      return (
        orderer?.ending.end !== undefined &&
        new QuorumcastError('ERR_CLOSED', `the epoch has ended, and ${NO_DATA_DIRECTORY}`, {
          hint: 'broadcast through another member',
        })
      );
    if (!isRetired && this.#link === undefined && this.#ending?.isHolding !== true) return false;
    if (this.#isStopped) return closedDuringChange();
    const removedIn = this.#removedIn;
    return removedIn === undefined ? (health.refusal() ?? true) : leavesWith(removedIn);
  }

  view(): Pick<EpochsView, 'next' | 'dropped'> {
    const { dropped } = this.#resend;
    return { next: this.#nextView(), ...(dropped.length > 0 && { dropped }) };
  }

  #nextView(): EpochsView['next'] {
    const { node, cluster } = this.#options;
    const carried = this.#ending?.carried ?? [];
    const next =
      this.accepted ?? (carried.find(({ dueMs }) => dueMs !== undefined) ?? carried[0])?.definition;
    if (next === undefined) return undefined;
    const sinceMs =
      carried.find(({ definition }) => definition === next)?.sinceMs ?? this.#storedMs ?? this.#nowMs;
    const signers = [...(this.#link?.handover.signatures.keys() ?? this.#ending?.signers ?? [])];
    const { epoch, shortDigest: digest, givenUp } = next;
    const members = cluster().members.map(({ name }) => {
      const hasSigned = signers.includes(name);
      return { name, ended: hasSigned, drained: hasSigned, givenUp: givenUp.includes(name) };
    });
    const since = new Date(node.ports.clock.wallMs() - (this.#nowMs - sinceMs)).toISOString();
    const obstacle = this.#nowMs - sinceMs < USUAL_MS ? undefined : this.#obstacle(next);
    const reasons = [this.#trouble?.message ?? [], obstacle?.text ?? [], obstacle?.remedy ?? []].flat();
    return { epoch, digest, since, givenUp, members, reasons };
  }

  /** What the change to `next` waits for. */
  #obstacle(next: ClusterDefinition | undefined): {
    readonly members: readonly string[];
    readonly text: string;
    readonly remedy?: string;
  } {
    const { node, cluster } = this.#options;
    const { anchor } = this.#lookout;
    const { epoch, committee, members: all } = cluster();
    const waitsFor = (members: readonly string[], what: string) => ({
      members,
      text: `${what}: it waits for ${members.join(', ')}`,
    });
    const others = this.#lookout.members.map(({ name }) => name);
    if (anchor !== undefined)
      return waitsFor(
        others,
        `this member needs the handovers that lead to epoch ${anchor.epoch} (${anchor.shortDigest}), with which it was started`,
      );
    if (this.#removedIn !== undefined)
      return waitsFor(
        this.#notBegun,
        `this member keeps its messages available until enough members have begun epoch ${epoch + 1}`,
      );
    if (this.#link !== undefined && node.current.orderer?.ending.end !== undefined)
      return { members: [], text: `this member has the handover, and is beginning epoch ${epoch + 1}` };
    if (this.#link !== undefined || node.current.isRetired)
      return waitsFor(others, `this member needs one peer to send the end of epoch ${epoch}`);
    const { signers = [], carried = [], readiness } = this.#ending ?? {};
    const one = carried.find(({ definition }) => definition === next);
    if (signers.length > 0 || one === undefined || readiness === undefined) {
      const unsigned = all.map(({ name }) => name).filter((name) => !signers.includes(name));
      return waitsFor(
        unsigned,
        `the handover of epoch ${epoch} needs ${committee.quorums.approve} signatures`,
      );
    }
    const away = readiness.awaited(one.definition);
    if (one.dueMs === undefined && away.length > 0)
      return { members: away, text: tooFewRunning(one.definition, away) };
    const copy = one.dueMs === undefined ? this.#ending?.awaitedCopy(one) : undefined;
    if (copy !== undefined)
      return {
        members: copy.lacking,
        text: stillCopying(copy),
        remedy: copyRemedy(copy),
      };
    if (one.dueMs !== undefined && one.awaitedTopics !== undefined) return one.awaitedTopics;
    const unready = this.#ending?.unready(one) ?? [];
    return waitsFor(
      unready.length > 0 ? unready : others,
      `the order of epoch ${epoch} needs ${committee.quorums.correct} members to end`,
    );
  }

  explain(reasons: readonly string[]): readonly string[] {
    const { node } = this.#options;
    if (!node.hasBegun) return reasons;
    const { left, barred } = this;
    if (left?.over === true) return [`this member left the cluster with epoch ${left.epoch}: stop this node`];
    if (this.#files === undefined)
      return typeof barred === 'boolean' ? reasons : [barred.message, ...reasons];
    const next = this.#nextView();
    if (next === undefined) {
      const isBehind = barred !== false || this.#lookout.anchor !== undefined;
      const waiting = this.waitingChange();
      return [
        ...(waiting !== undefined && waiting.forMs >= USUAL_MS ? [waiting.remedy] : []),
        ...(this.#trouble ? [this.#trouble.message] : []),
        ...(isBehind ? [this.#obstacle(undefined).text] : []),
        ...reasons,
      ];
    }
    const going = `switching to epoch ${next.epoch} (${next.digest}) since ${next.since}${barred === false ? '' : ': new broadcasts wait'}`;
    return [going, ...next.reasons, ...reasons];
  }

  blockingChange(): BlockingChange | undefined {
    const { node, cluster } = this.#options;
    if (this.#barredMs === undefined || this.barred !== true) return undefined;
    const forMs = Math.round(this.#nowMs - this.#barredMs);
    const epoch = cluster().epoch + 1;
    if (this.#trouble !== undefined)
      return { epoch, forMs, waitsFor: [node.name], remedy: this.#trouble.message };
    const { members, text } = this.#obstacle(
      this.accepted ?? this.#ending?.carried.find(({ dueMs }) => dueMs !== undefined)?.definition,
    );
    return {
      epoch,
      forMs,
      waitsFor: members.length > 0 ? members : [node.name],
      remedy: members.length > 0 ? `${text}; ${START_THEM}` : text,
    };
  }

  onUp(): void {
    this.onProgress();
  }

  onProgress(): void {
    this.#ending?.onProgress();
    if (!this.#isReady) return;
    this.#lookout.wake();
    if (this.#link !== undefined && this.#trouble === undefined) this.#alarm.soon();
  }

  stop(): Promise<void> | undefined {
    this.#isStopped = true;
    this.#alarm.stop();
    this.#lookout.stop();
    this.#source.stop();
    this.visitor.stop();
    void this.#ending?.close();
    return this.#runningStep;
  }

  /**
   * Adopts the handover once `EpochEnding` has completed it. Then lets the node retry the calls that the change has
   * held back, and calls `onAccepted` if `accepted` has changed.
   */
  #review(): void {
    const { node, onAccepted } = this.#options;
    const { handover, successor: definition } = this.#ending ?? {};
    if (handover && definition && this.#link === undefined && this.#lookout.anchor === undefined)
      this.#lookout.links = [{ definition, handover }];
    this.#barredMs = this.barred === false ? undefined : (this.#barredMs ?? this.#nowMs);
    node.releaseHeld();
    if (this.accepted !== this.#accepted) onAccepted();
    this.#accepted = this.accepted;
    if (this.#link !== undefined && this.#storedMs === undefined && this.#runningStep === undefined)
      this.#alarm.soon();
  }

  /** Runs steps one at a time. A step may miss what happens while it runs, so another one then follows it. */
  #runStep(): void {
    this.#isStepDue = this.#runningStep !== undefined;
    if (this.#isStepDue || !this.#isReady) return;
    const leftMs = (this.#trouble?.untilMs ?? 0) - this.#nowMs;
    if (this.#trouble !== undefined && leftMs > 0) {
      this.#alarm.within(leftMs);
      return;
    }
    this.#runningStep = this.#step()
      .catch((error: unknown) => this.#onError(error))
      .finally(() => {
        this.#runningStep = undefined;
        if (this.#isStepDue) this.#alarm.soon();
      });
  }

  #onError(error: unknown): void {
    const { node, logger } = this.#options;
    if (this.#isStopped) return;
    // A frozen epoch has no ticks, which would otherwise notice a log that accepts no more writes.
    const failed = node.current.store.failed ?? node.readers.order?.store.log.failed;
    if (failed !== undefined || !(error instanceof QuorumcastError) || FATAL.includes(error.code)) {
      node.fail(failed ?? error);
      return;
    }
    const message = [reasonOf(error), error.hint].filter((part) => part !== '').join(': ');
    if (message !== this.#trouble?.message) logger?.error('epoch.trouble', { message, cause: error });
    this.#trouble = { message, untilMs: this.#nowMs + RETRY_MS };
    this.#alarm.within(RETRY_MS);
  }

  async #step(): Promise<void> {
    const { node, directory, chain, logger } = this.#options;
    this.#review();
    const link = this.#link;
    if (link === undefined || directory === undefined || this.#leaving === 'stopped') return;
    const { definition, handover } = link;
    this.#ending?.announce(handover);
    const record = await directory.add(definition);
    if (this.#storedMs === undefined) {
      chain.addHandover(definition, handover);
      await chain.save();
      this.#storedMs = this.#nowMs;
      logger?.info('epoch.ending', { next: definition.epoch, digest: definition.shortDigest });
    }
    const { orderer, isRetired } = node.current;
    const leftMs = this.#storedMs + OWN_END_MS - this.#nowMs;
    if (!isRetired && orderer?.ending.end === undefined && leftMs > 0) this.#alarm.within(leftMs);
    else if (this.#removedIn !== undefined) await this.#leave(link, this.#removedIn);
    else if (!this.#isStopped) await this.#switch(link, record);
    this.#trouble = undefined;
  }

  async #switch(link: Link, record: EpochRecord): Promise<void> {
    const { node, keys, beginNext, logger } = this.#options;
    const { definition: next, handover } = link;
    const epoch = node.current;
    await keys.require(next);
    await epoch.freeze();
    await answerVisitsDuring(orderMissed(node, handover, this.#source), node, this.#lookout);
    if (this.#isStopped) return;
    const order = node.readers.order?.store.log;
    if (order?.begun === true && order.length < handover.ordered)
      logger?.warn('order.skipped', { from: order.length + 1, to: handover.ordered, hint: SKIPPED_HINT });
    await epoch.orderer?.ending.finishAt(handover);
    const head = node.record?.headAt(handover.ordered);
    if ((head && !sameHead(head, handover)) || node.readers.order?.store.log.length !== handover.ordered)
      throw divergedFromHandover(epoch.definition.epoch);
    const resend = await this.#carryOver(link);
    await this.#ending?.close();
    if (this.#isStopped) return;
    const start = {
      log: this.#logStart(link, resend.messages.length),
      resend,
      isFrozen: this.#lookout.links.length > 1,
    };
    await beginNext(record, start, async () => {
      this.#ending = undefined;
      this.#storedMs = undefined;
      this.#barredMs = undefined;
      this.#trouble = undefined;
      this.#lookout.advance();
      await this.#openEnding();
      this.#isStepDue = true;
    });
  }

  /**
   * Saves this member's accepted (durable) messages that the ending epoch has not ordered, so that they are resent in
   * the next epoch. Returns them, followed by the submitted messages that were not durable yet.
   */
  async #carryOver({ definition: next, handover }: Link): Promise<Pick<Resend, 'firstSeq' | 'messages'>> {
    const epoch = this.#options.node.current;
    const lastOrdered = handover.streams?.get(epoch.name) ?? 0;
    const firstSeq = lastOrdered + 1;
    const { messages, lastAccepted, isCutShort } = await unorderedIn(
      epoch,
      lastOrdered,
      next.limits.payloadBytes,
      this.#resend,
    );
    const accepted = messages.slice(0, Math.max(0, lastAccepted - lastOrdered));
    const from = firstSeq + messages.length;
    await this.#saveResend({ firstSeq, messages: accepted, removedIn: 0 }, from, lastAccepted);
    if (isCutShort) this.#fail(from, droppedError(next, from, false));
    return { firstSeq, messages };
  }

  /** Replaces the file of the messages to resend, and adds the messages `from` to `to` to the dropped ones if there are any. */
  async #saveResend(kept: Omit<Resend, 'epoch' | 'dropped'>, from: number, to: number): Promise<void> {
    const { cluster, logger } = this.#options;
    const files = this.#files;
    assert(files !== undefined, 'only a member with a data directory follows a handover');
    const { epoch } = cluster();
    const earlier = this.#resend.dropped;
    const isNew = from <= to && earlier.at(-1)?.epoch !== epoch;
    const resend = {
      ...kept,
      epoch: epoch + 1,
      dropped: isNew ? [...earlier, { epoch, from, to }].slice(-DROPPED_MAX) : earlier,
    };
    await writeResend(files, resend);
    this.#resend = resend;
    if (isNew)
      logger?.warn('epoch.messages-dropped', {
        epoch,
        from,
        to,
        hint: 'these accepted messages of this member are ordered nowhere: send them again',
      });
  }

  #fail(fromSeq: number, error: QuorumcastError): void {
    const { node } = this.#options;
    node.current.publisher.fail(fromSeq, error);
    for (const machine of node.machines.all) machine.onMessagesDropped(error);
  }

  /**
   * Builds the initial state of the next epoch's log. Each sender continues after its last ordered message, as the
   * handover states it. The idempotency keys of the `resent` messages are copied to the new log.
   */
  #logStart({ definition: next, handover }: Link, resent: number): LogSummary {
    const { node } = this.#options;
    const { store, name } = node.current;
    const self = next.memberNamed(name)?.id;
    assert(self !== undefined, 'a member switches only to an epoch that includes it');
    const starts = startsAfter(handover.streams, next);
    const firstSeq = starts[self] ?? 1;
    const keys = [...(store.keys?.() ?? [])].filter(
      ([, { seq }]) => seq >= firstSeq && seq < firstSeq + resent,
    );
    return {
      ...firstLogStart(starts, self, node.ports.clock.wallMs()),
      deliveredCount: store.deliveredCount,
      cursors: [...store.consumers()].map(([consumer, number]) => ({ consumer, number })),
      keys: keys.map(([key, used]) => ({ key, ...used })),
    };
  }

  /** The members of the next epoch that have not reported it as begun. */
  get #notBegun(): readonly string[] {
    const { epoch = 0, members = [] } = this.#link?.definition ?? {};
    return members.map(({ name }) => name).filter((name) => (this.#lookout.begunIn.get(name) ?? 0) < epoch);
  }

  /**
   * Runs when this member is removed. Fails the calls that wait for its unordered messages, and stops its epoch once no
   * peer needs its data any more.
   */
  async #leave({ definition: next, handover }: Link, removedIn: number): Promise<void> {
    const { node, directory, cluster, logger } = this.#options;
    const { id, name, member, orderer, isRetired } = node.current;
    const from = (handover.streams?.get(name) ?? 0) + 1;
    if (this.#leaving === undefined) {
      await this.#saveResend({ firstSeq: from, messages: [], removedIn }, from, member.lastSeq);
      const removing =
        this.#lookout.links.find(({ definition }) => definition.epoch === removedIn)?.definition ?? next;
      if (member.lastSeq >= from) this.#fail(from, droppedError(removing, from, true));
      this.#leaving = 'told';
    }
    // Of f+1 members that stay, one is correct, and has the whole order of this epoch once it has begun the next.
    const late = this.#notBegun;
    const stayed = cluster().members.filter(
      (one) => !isRemovedBy(next, one.name) && !late.includes(one.name),
    );
    const isNeeded = late.length > next.committee.f || stayed.length <= cluster().committee.f;
    // A member that peers still need keeps running, because it may have the only copy of the handover. But if the next
    // epoch is over too, a quorum has begun that epoch, and those members may have left without reporting it.
    const isNextOver = this.#lookout.links.length > 1;
    if (isNeeded && !isNextOver && !isRetired) return;
    await node.current.freeze();
    await orderer?.ending.saveFrozen();
    if (removedIn === next.epoch) await directory?.leave(next);
    this.#leaving = 'stopped';
    this.#lookout.stop();
    let unordered = from;
    while (unordered > 1 && orderer?.isOrdered(id, unordered - 1) === false) unordered -= 1;
    if (unordered < from) this.#fail(unordered, orderedElsewhere(removedIn));
    logger?.warn('epoch.left', { next: removedIn, hint: 'this member left the cluster: stop this node' });
    this.#options.onLeft?.(removedIn);
  }
}
