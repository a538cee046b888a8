import { performance } from 'node:perf_hooks';
import { clearInterval, setInterval } from 'node:timers';
import { isError, onAbort, toHex } from '../../base/index.ts';
import type { NodeId } from '../../committee/index.ts';
import { PayloadHasher } from '../../crypto/index.ts';
import type { CloseReport, Evidence, Logger, NodeOptions } from '../client/api.ts';
import { limitsOf } from '../client/options.ts';
import { EvidenceBook, ProofFolder } from '../evidence/index.ts';
import {
  type ClusterDefinition,
  follows,
  requireSuccessor,
  supersedes,
} from '../membership/cluster/index.ts';
import type { Identity } from '../membership/identity/index.ts';
import { formatAddress, parseAddress } from '../platform/address.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import { tolerateClosed, within } from '../platform/wait.ts';
import type { CrossEpochState } from '../runtime/cross-epoch-state.ts';
import { EventReporter } from '../runtime/event-reporter.ts';
import { listenAddress, loggerOf, type NodeInternals, startNode } from '../runtime/node.ts';
import { closeTimeoutMs, type RunningNode } from '../runtime/running-node.ts';
import type { FileStoreOptions } from '../storage/index.ts';
import type { EpochsView } from './api.ts';
import { BootstrapSession } from './bootstrap-session.ts';
import { DefinitionExchange, fileFrame } from './definition-exchange.ts';
import type { EpochDirectory, EpochRecord } from './epoch-directory.ts';
import type { EpochKeys } from './epoch-keys.ts';
import { isSameDefinition } from './epoch-node.ts';
import { dueOf, EpochTransition } from './epoch-transition.ts';
import { HistoryServer } from './history/index.ts';
import type { JoiningNode } from './joining-node.ts';
import { type ClosedEpoch, MultiEpochStore } from './multi-epoch-store.ts';
import { givenUpError, goingElsewhere } from './refusals.ts';

/** Interval of checks during a change. */
const LOOK_MS = 50;
/** How long a node that has delivered everything waits for the others on its old links; also the delay after an error. */
const TURN_MS = 2_000;
/** How long it then waits on the links of the next epoch: as long as others may pause between two attempts to connect. */
const BOOTSTRAP_MS = 6_000;
/** How long it stays on the old links if it has delivered everything by a definition that another one has replaced. */
const OLD_MS = 10_000;

/** Refusals by members that have already switched. */
const GONE_OVER = /^(wrong-epoch|not-a-member)/;

/** Options of `EpochManager`. */
export interface EpochManagerOptions {
  readonly options: NodeOptions;
  readonly internals: NodeInternals;
  readonly keys: EpochKeys;
  /** The recorded epochs; undefined without a data directory. */
  readonly directory: EpochDirectory | undefined;
  readonly past: readonly ClosedEpoch[];
  readonly pastEvidence: PastEvidence;
  /** Called with the epoch that is about to begin here, or continues after a failed change. */
  readonly onEpoch?: ((cluster: ClusterDefinition) => void) | undefined;
}

/** Takes a node from epoch to epoch. */
export class EpochManager {
  readonly closed: Promise<CloseReport>;
  readonly pendingBytesMax: number;
  /** Called when waiting calls may proceed, or never will. */
  onTurn: () => void = () => undefined;
  /** Represents the node while it waits for its first epoch to begin. */
  joining: JoiningNode | undefined;
  /** Whether the node refuses new broadcasts until it is resumed: in later epochs too. */
  draining = false;
  readonly reporter: EventReporter;
  readonly #options: EpochManagerOptions;
  readonly #logger: Logger | undefined;
  readonly #crossEpoch: CrossEpochState;
  readonly #exchange: DefinitionExchange;
  readonly #history: HistoryServer;
  #epochStore: MultiEpochStore | undefined;
  #cluster: ClusterDefinition;
  #current: RunningNode | undefined;
  /** The possible transitions from the present epoch: each gives up more members than the one before. */
  #transitions: EpochTransition[] = [];
  /** The last accepted definition. */
  #accepted: ClusterDefinition | undefined;
  #bootstrap:
    | { readonly links: BootstrapSession; readonly transition: EpochTransition; untilMs: number }
    | undefined;
  #knocks = 0;
  #turnedMs = 0;
  readonly #drained = new Set<EpochTransition>();
  /** Whether this process has said that this member left. */
  #hasLeft = false;
  /** Whether a switch is in progress: then no other one can begin. */
  #turning = false;
  #looking: Promise<void> | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #trouble: string | undefined;
  /** Addresses to which the setting was changed. */
  readonly #moved = new Set<string>();
  #closing = false;
  #forgetSignal: () => void = () => undefined;
  #resolveClosed: (report: CloseReport) => void = () => undefined;

  constructor(options: EpochManagerOptions, cluster: ClusterDefinition) {
    this.#options = options;
    this.#cluster = cluster;
    this.#logger = loggerOf(options.options);
    this.pendingBytesMax = limitsOf(options.options.limits).pendingBytes;
    this.closed = new Promise((resolve) => {
      this.#resolveClosed = resolve;
    });
    this.reporter = new EventReporter(this.#logger);
    this.#exchange = new DefinitionExchange({
      cluster: () => this.#cluster,
      accepted: () => this.#accepted,
      accept: (next) => this.accept(next, false),
      logger: this.#logger,
    });
    const { historyFor = 'all' } = options.options;
    this.#history = new HistoryServer({
      mayRead: (name) => historyFor === 'all' || (historyFor !== 'none' && historyFor.includes(name)),
      epochs: () => this.#epochStore?.past ?? [],
      definitions: () => (options.directory?.records ?? []).map(({ cluster: known }) => known),
      placeOf: (number) => this.#crossEpoch.ordered?.log.indexOf(number),
      onError: (cause) => this.#logger?.warn('history.unreadable', { cause }),
    });
    this.#crossEpoch = {
      reporter: this.reporter,
      consumers: undefined,
      ordered: undefined,
      orderedConsumers: undefined,
      joined: false,
      dir: options.directory?.dir,
      reading: (store, now) => {
        this.#epochStore ??= new MultiEpochStore(options.past, store, now);
        return this.#epochStore;
      },
      onUp: (peer) => this.#sendDefinition(peer),
      onFile: (peer, body) => this.#exchange.take(peer, body),
      onHistory: (peer, body, links) => this.#history.take(peer, body, links),
    };
  }

  get current(): RunningNode {
    if (this.#current !== undefined) return this.#current;
    throw this.joining?.refusal() ?? new QuorumcastError('ERR_CLOSED', 'this node has not started yet');
  }

  /** Set if this member knows nothing of earlier epochs. */
  set joined(joined: boolean) {
    this.#crossEpoch.joined = joined;
  }

  /** The data directory of all epochs; undefined without one. */
  get dir(): string | undefined {
    return this.#crossEpoch.dir;
  }

  get closing(): boolean {
    return this.#closing;
  }

  get #transition(): EpochTransition | undefined {
    return this.#transitions.at(-1);
  }

  /** Whether broadcasts must wait; an error if they would wait for ever. */
  get barred(): QuorumcastError | boolean {
    if (this.#transition === undefined) return false;
    if (this.#closing)
      return new QuorumcastError('ERR_CLOSED', 'the node closed before the next epoch began', {
        hint: 'nothing was broadcast: repeat it once the node runs again',
        retryable: true,
      });
    if (this.#transition.next.cluster.memberNamed(this.current.name) !== undefined)
      return this.current.refusal() ?? true;
    const { epoch } = this.#transition.next.cluster;
    return new QuorumcastError(
      'ERR_CLOSED',
      `this member leaves with epoch ${epoch}: it takes no new broadcasts`,
      {
        hint: 'broadcast through a member of the next epoch',
      },
    );
  }

  /** Evidence from past epochs. */
  get pastEvidence(): { readonly list: readonly Evidence[]; readonly total: number } {
    const { pastEvidence } = this.#options;
    return { list: pastEvidence.list(this.#cluster), total: pastEvidence.total };
  }

  /** The error that prevents the switch. */
  get trouble(): string | undefined {
    return this.#trouble;
  }

  /**
   * The epoch from which this member is absent; undefined if it stays. `over`: no peer needs this member any more, because
   * the others have delivered everything, or f+1 of them have switched.
   */
  get left(): { readonly epoch: number; readonly over: boolean } | undefined {
    const transition = this.#transition;
    const next = transition?.next.cluster;
    if (transition === undefined || next === undefined || next.memberNamed(this.current.name) !== undefined)
      return undefined;
    const ahead = this.current.peers().filter(({ reason }) => GONE_OVER.test(reason)).length;
    const over =
      this.#options.directory?.hasLeft(next) === true ||
      transition.over(this.current) ||
      ahead >= this.#cluster.committee.quorums.adopt;
    return { epoch: next.epoch, over };
  }

  view(): EpochsView {
    const { epoch, shortDigest: digest } = this.#cluster;
    const trouble = this.#trouble === undefined ? [] : [this.#trouble];
    const left = this.left?.over === true && { left: true };
    return { epoch, digest, ...left, next: this.#transition?.view(this.current, trouble) };
  }

  /** Begins an epoch. `log`: where a new log begins. `next`: the transitions that are already pending. */
  async begin(
    cluster: ClusterDefinition,
    dir: string | false,
    log?: NodeInternals['log'],
    next?: ClusterDefinition,
  ): Promise<void> {
    const { options, internals, keys, onEpoch } = this.#options;
    const identity = await keys.of(cluster);
    if (identity === undefined) throw keys.missing(cluster);
    const first = this.#current === undefined;
    const { linkTimes, addressOverrides, disk, recorder, onCut } = internals;
    const kept = {
      ...(linkTimes && { linkTimes }),
      ...(addressOverrides && { addressOverrides }),
      ...(disk && { disk }),
      ...(recorder && { recorder }),
      ...(onCut && { onCut }),
    };
    // A common coin belongs to one epoch. Members use local coins in later ones until they restart with a new one.
    const { coin, ...rest } = options;
    onEpoch?.(cluster);
    const givenUp = (next?.givenUp ?? []).flatMap((name) => cluster.memberNamed(name)?.id ?? []);
    const listen = this.#listen(cluster, identity.name);
    const node = await startNode(
      {
        ...rest,
        ...(listen && { listen }),
        cluster,
        identity,
        dataDir: dir,
        ...(first && coin !== undefined ? { coin } : {}),
      },
      // An adversary replaces the member only in its first epoch.
      { ...(first ? internals : kept), crossEpoch: this.#crossEpoch, givenUp, ...(log && { log }) },
    ).catch((error: unknown) => {
      onEpoch?.(this.#cluster);
      this.#current?.review();
      throw error;
    });
    // Members get other numbers: for callers all of that happens in one step, and only once nothing can fail.
    if (this.#current !== undefined) {
      this.#epochStore?.turn(node.store, cluster);
      node.succeed(this.#current);
    }
    this.#cluster = cluster;
    this.#current = node;
    if (this.draining) void node.drain();
    this.joining = undefined;
    void node.closed.then((report) => this.#onClosed(report));
  }

  /**
   * Starts the change to `next`. `handed`: whether an operator gave it to this node, and not a peer.
   * @throws QuorumcastError ERR_CLUSTER_MISMATCH, ERR_CLUSTER_UNSIGNED, ERR_NOT_A_MEMBER, ERR_USAGE
   */
  async accept(next: ClusterDefinition, handed: boolean): Promise<void> {
    const { directory, keys } = this.#options;
    if (directory === undefined) {
      const stays = 'this node has no data directory and cannot change epochs: the others wait for it';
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
    if (before !== undefined && (this.#turning || !(isEarlier || supersedes(next, before))))
      throw goingElsewhere(before, next);
    requireSuccessor(this.#cluster, next);
    const { name } = this.current;
    if (next.givenUp.includes(name)) throw givenUpError(next, name, directory.dir);
    const leaves = next.memberNamed(name) === undefined;
    if (!leaves && !hasKey) throw keys.missing(next);
    if (isEarlier) {
      this.#addReplaced(await directory.add(next));
      return;
    }
    this.#accepted = next;
    try {
      this.startTransition(await directory.add(next));
    } catch (error) {
      if (this.#accepted === next) this.#accepted = before;
      throw error;
    }
  }

  /** The present epoch is recorded: from here on the node can change to another one. */
  ready(): void {
    this.#exchange.ready();
    const { signal } = this.#options.options;
    // Between two epochs there is no running member that it would close.
    if (signal?.aborted === false) this.#forgetSignal = onAbort(signal, () => void this.close());
  }

  /**
   * Starts the change to a recorded epoch, also after a restart. `last`: whether it gives up the most members of all that
   * were accepted.
   */
  startTransition(record: EpochRecord, last = true): void {
    const { cluster } = record;
    // While it was recorded, the node may have switched, or accepted a definition that gives up more members.
    const overtaken = this.#turning || (this.#accepted !== undefined && supersedes(this.#accepted, cluster));
    if (this.#closing || overtaken || !follows(this.#cluster, cluster)) return;
    this.#accepted = cluster;
    const transition = new EpochTransition(this.#cluster, record);
    this.#transitions.push(transition);
    this.onTurn();
    this.#turnedMs = performance.now();
    // Uses the old links to send the definition to the others.
    if (this.#bootstrap !== undefined) this.#bootstrap.untilMs = 0;
    if (!last) return;
    const { epoch: next, shortDigest: digest, givenUp } = cluster;
    this.#logger?.info('epoch.ending', { next, digest, ...(givenUp.length === 0 ? {} : { givenUp }) });
    this.current.end(cluster.digest, transition.givenUp);
    for (const { id } of this.#cluster.members) this.#sendDefinition(id);
    this.#ticker ??= setInterval(() => this.#checkProgress(), LOOK_MS);
  }

  /**
   * Adds a definition that was already replaced by a later one. This node never ends its stream for it. But others may have
   * switched by it before they learned of the later one: if this node meets them there, it follows.
   */
  #addReplaced(record: EpochRecord): void {
    const at = this.#transitions.findIndex(({ next }) => supersedes(next.cluster, record.cluster));
    if (this.#closing || this.#turning || at < 0) return;
    this.#transitions.splice(at, 0, new EpochTransition(this.#cluster, record));
    const { epoch: next, shortDigest: digest } = record.cluster;
    this.#logger?.info('epoch.earlier-definition', { next, digest });
  }

  async close(options?: { readonly timeoutMs?: number }): Promise<CloseReport> {
    const looking = this.#looking?.then(() => true);
    const closing = this.#close(options);
    if (looking === undefined || (await within(looking, closeTimeoutMs(options), false))) return closing;
    // A switch waits for the disk. Closing continues when it ends.
    closing.catch((cause: unknown) => this.#logger?.warn('node.close-failed', { cause }));
    this.current.endCalls();
    return { error: undefined, abandoned: 0, clean: false };
  }

  async #close(options?: { readonly timeoutMs?: number }): Promise<CloseReport> {
    this.#closing = true;
    void this.closed.then(tolerateClosed());
    this.onTurn();
    this.#forgetSignal();
    clearInterval(this.#ticker);
    // Waits for a check in progress, because `close` must leave the node closed.
    if (this.#looking !== undefined) await this.#looking;
    if (this.#bootstrap !== undefined) await this.#bootstrap.links.close();
    if (this.#current === undefined) {
      const nothing = { error: undefined, abandoned: 0, clean: true };
      this.#resolveClosed(nothing);
      return nothing;
    }
    const report = await this.current.close(options);
    await this.closed;
    return report;
  }

  #onClosed(report: CloseReport): void {
    clearInterval(this.#ticker);
    this.#closing = true;
    this.#forgetSignal();
    void this.#release()
      .catch((cause: unknown) => this.#logger?.warn('node.close-failed', { cause }))
      .then(() => this.#resolveClosed(report));
    this.onTurn();
  }

  /** Closes what outlives a running member. */
  async #release(): Promise<void> {
    // A check in progress may open links.
    await this.#looking;
    await this.#bootstrap?.links.close();
    await this.#epochStore?.close();
  }

  /** Sends a peer the definition that this node switches to. */
  #sendDefinition(peer: NodeId): void {
    if (this.#transition === undefined || this.#bootstrap !== undefined || peer === this.current.id) return;
    const frame = fileFrame(this.#transition.next.cluster, this.#cluster.limits);
    if (frame !== undefined) this.current.send(peer, frame);
  }

  #checkProgress(): void {
    this.#looking ??= this.#step()
      .catch((error: unknown) => {
        const message = isError(error) ? error.message : String(error);
        if (message !== this.#trouble) this.#logger?.error('epoch.trouble', { message, cause: error });
        this.#trouble = message;
        this.#turnedMs = performance.now();
      })
      .finally(() => {
        this.#looking = undefined;
      });
  }

  async #step(): Promise<void> {
    const node = this.current;
    if (this.#transition === undefined || this.#closing) return;
    const waited = performance.now() - this.#turnedMs;
    if (this.#trouble !== undefined && waited < TURN_MS) return;
    if (this.left?.over === true) await this.#leave(this.#transition.next.cluster);
    const bootstrap = this.#bootstrap;
    bootstrap?.transition.note(bootstrap.links.present, bootstrap.links.begun);
    for (const transition of this.#transitions) {
      const cuts = await transition.cut(node);
      // A member that ended its stream for another definition is stalled until its stream is cut.
      for (const [sender, cut] of cuts ?? [])
        node.driver.call(() => (transition === this.#transition ? node.member.settle(sender, cut) : []));
      if (this.#drained.has(transition) || !transition.drained(node)) continue;
      // Informs the others. The time that they get starts here.
      this.#drained.add(transition);
      this.#turnedMs = performance.now();
      this.#logger?.info('epoch.drained', { next: transition.next.cluster.epoch });
      return;
    }
    const due = dueOf(this.#transitions, node);
    if (due !== undefined) await this.#switch(due);
    else await this.#alternateLinks(waited);
  }

  /** This member runs on only for readers of what it delivered. */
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
   * Members that have switched can only be reached on links of the next epoch, and the others only on the old ones:
   * alternates between both.
   */
  async #alternateLinks(waited: number): Promise<void> {
    const last = this.#transition;
    const bootstrap = this.#bootstrap;
    const ready = this.#transitions.filter((transition) => this.#drained.has(transition));
    const going = last !== undefined && ready.includes(last) ? TURN_MS : OLD_MS;
    if (ready.length === 0 || waited < (bootstrap === undefined ? going : bootstrap.untilMs)) return;
    this.#turnedMs = performance.now();
    if (bootstrap !== undefined) {
      await bootstrap.links.close();
      this.#bootstrap = undefined;
      await this.current.relink();
      return;
    }
    const transition = ready.at(-1 - (this.#knocks % ready.length));
    if (transition === undefined) return;
    const { keys } = this.#options;
    const { cluster } = transition.next;
    // A member that leaves keeps running for peers that need it, until it is stopped.
    if (cluster.memberNamed(this.current.name) === undefined) return;
    const identity = await keys.of(cluster);
    if (identity === undefined) throw keys.missing(cluster);
    this.#knocks += 1;
    await this.current.unlink();
    const links = await this.openBootstrap(transition.next, identity, () => undefined);
    this.#bootstrap = { links, transition, untilMs: BOOTSTRAP_MS };
  }

  /**
   * The address to listen on in an epoch. If the setting equals the port in an earlier definition, uses the new port of this
   * member's address, since peers no longer dial the old one. Any other port is probably mapped by a proxy, and is kept.
   */
  #listen(cluster: ClusterDefinition, name: string): string | undefined {
    const { options, directory } = this.#options;
    const setting = options.listen === undefined ? undefined : parseAddress(options.listen);
    if (setting === undefined || setting.port === 0) return options.listen;
    const portsIn = (definition: ClusterDefinition): readonly (number | undefined)[] =>
      (definition.memberNamed(name)?.addresses ?? []).map((address) => parseAddress(address)?.port);
    const [port, ...further] = portsIn(cluster);
    if (port === undefined || port === setting.port || further.includes(setting.port)) return options.listen;
    const earlier = (directory?.records ?? []).filter((record) => record.cluster.epoch < cluster.epoch);
    if (!earlier.some((record) => portsIn(record.cluster).includes(setting.port))) return options.listen;
    const listen = formatAddress({ host: setting.host, port });
    if (!this.#moved.has(listen))
      this.#logger?.warn('epoch.listen', {
        epoch: cluster.epoch,
        setting: options.listen,
        listen,
        hint: `the others reach this member on port ${port} now: change \`listen\` in its settings`,
      });
    this.#moved.add(listen);
    return listen;
  }

  openBootstrap(
    { cluster, identity: { logId } }: EpochRecord,
    identity: Identity,
    onNews: () => void,
  ): Promise<BootstrapSession> {
    const { internals } = this.#options;
    const self = cluster.memberNamed(identity.name)?.id ?? cluster.committee.member(0);
    return BootstrapSession.open({
      cluster,
      identity,
      logId,
      onNews,
      listen: listenAddress(this.#listen(cluster, identity.name), cluster, self),
      times: internals.linkTimes,
      addressOverrides: internals.addressOverrides,
      onRefused: ({ peer, reason, byPeer, detail }) => {
        const name = peer === undefined ? undefined : cluster.member(peer).name;
        this.#logger?.warn('peer.refused', { peer: name, reason, byPeer, detail });
      },
    });
  }

  /** Every correct member has delivered the whole epoch: begins the next one. */
  async #switch({ next }: EpochTransition): Promise<void> {
    const { cluster, dir, identity } = next;
    const node = this.current;
    const self = cluster.memberNamed(node.name)?.id;
    // A member that leaves keeps running for peers that need it, until it is stopped.
    if (self === undefined) return;
    // Accepts no other definition from here on: a member that has switched must not count for two.
    this.#turning = true;
    if ((await this.#options.keys.of(cluster)) === undefined) {
      this.#turning = false;
      throw this.#options.keys.missing(cluster);
    }
    await this.#bootstrap?.links.close();
    this.#bootstrap = undefined;
    await node.retire();
    if (this.#closing) return;
    const seed = nextLogStart(node, this.#cluster, cluster, self);
    await this.begin(cluster, dir, { identity, seed });
    this.#options.pastEvidence.add(node.evidence());
    this.#transitions = [];
    this.#drained.clear();
    this.#turning = false;
    this.#accepted = undefined;
    this.#exchange.clear();
    this.#trouble = undefined;
    clearInterval(this.#ticker);
    this.#ticker = undefined;
    this.#logger?.info('epoch.begun', {
      epoch: cluster.epoch,
      digest: cluster.shortDigest,
      log: toHex(identity.logId),
    });
    this.onTurn();
  }
}

type LogStart = NonNullable<FileStoreOptions['seed']>;

/** The beginning of a log for an epoch whose streams begin with these message numbers. */
export function firstLogStart(starts: readonly number[], self: NodeId): LogStart {
  return {
    atMs: Date.now(),
    deliveredCount: 0,
    own: { nextInstance: 1, nextSeq: starts[self] ?? 1 },
    streams: starts.map((nextSeq) => ({ base: 1, nextSeq })),
    peers: [],
    cursors: [],
    keys: [],
    gaps: [],
    open: [],
    agreements: { open: [], settled: [] },
  };
}

/**
 * The same for a node that took part in the previous epoch: delivery and message numbers continue, by the name of the sender.
 */
function nextLogStart(
  { member, store }: RunningNode,
  before: ClusterDefinition,
  next: ClusterDefinition,
  self: NodeId,
): LogStart {
  const streams = member.streams();
  const starts = next.members.map(({ name }) => {
    const earlier = before.memberNamed(name);
    return (earlier && streams[earlier.id]?.nextSeq) ?? 1;
  });
  return {
    ...firstLogStart(starts, self),
    deliveredCount: store.deliveredCount,
    cursors: [...store.consumers()].map(([consumer, number]) => ({ consumer, number })),
  };
}

/** Evidence from past epochs. */
export class PastEvidence {
  readonly #seen: Evidence[] = [];

  /** Adds the evidence of an epoch that ends. */
  add(list: readonly Evidence[]): void {
    this.#seen.push(...list);
  }

  /** Reads the proofs of an epoch that ended before this start. */
  read(cluster: ClusterDefinition, dir: string, by: string, logger: Logger | undefined): void {
    const book = new EvidenceBook({
      cluster,
      by,
      hasher: new PayloadHasher(nativeSha256, cluster.digest),
      folder: new ProofFolder(dir),
      onTrouble: (message, cause) => logger?.warn('evidence.trouble', { message, cause }),
    });
    this.add(book.list());
  }

  /** In order of discovery. Members have their present numbers; a member that left keeps its old one. */
  list(present: ClusterDefinition): readonly Evidence[] {
    return this.#seen.map((entry) => ({ ...entry, peer: present.memberNamed(entry.name)?.id ?? entry.peer }));
  }

  /** Total number of faults. */
  get total(): number {
    return this.#seen.reduce((sum, { count }) => sum + count, 0);
  }
}
