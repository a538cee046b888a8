import { checkCall, SIGNAL_ONLY } from '../../base/call-options.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { onAbort, type Signal } from '../../base/signal.ts';
import { durationText } from '../../protocol/member/explain.ts';
import type { BlockingChange } from './epochs.ts';
import type { CodedReason, NodeEvents, NodeState, NodeStatus, PeerView } from './node.ts';
import { abortError, Condition } from './wait.ts';

/** The hint for a log that does not match what the member sent. */
export const STALE_LOG_HINT =
  'this member must not vote again in this epoch: find the right data directory, or have the member given up and rejoin with a new key ' +
  '(docs/clusters/guides/operations.md, "A member lost its disk"); an earlier copy of the directory would make it contradict itself';

/**
 * Every change of epoch pauses commands and breaks links for a moment, at all members at once. Only a longer pause is
 * reported, so that load balancers do not drop the whole cluster at each deployment.
 */
export const CHANGE_USUAL_MS = 5_000;

/** Whether a node can deliver new broadcasts, and would still if `spare` more members failed. */
export function isServing({ state, margin, blockedBy }: NodeStatus, spare = 0): boolean {
  return (state === 'ready' || state === 'degraded') && margin >= spare && blockedBy === undefined;
}

/** Says in one sentence how long a change has blocked commands, and which members it waits for. */
export function describeBlockingChange({ epoch, forMs, waitsFor }: BlockingChange): string {
  return `commands have been blocked for ${durationText(forMs)}: the change to epoch ${epoch} waits for ${waitsFor.join(', ')}`;
}

/** Receives a node's state changes and health warnings. */
export interface HealthListener {
  state(from: NodeState, to: NodeState, reason: string): void;
  warn(warning: NodeEvents['warning']): void;
}

/** The error for a wait for a quorum whose signal fired. After a timeout it names the members without a link. */
function notReady(signal: Signal, missing: readonly string[]): QuorumcastError {
  const error = abortError(signal, 'waiting for a quorum');
  if (error.code !== 'ERR_TIMEOUT') return error;
  return new QuorumcastError(error.code, `${error.message}: there is no link to ${missing.join(', ')}`, {
    hint: 'start them, or check their addresses and firewalls: `peers()` says why each is away',
    definite: false,
    retryable: true,
    cause: signal.reason,
  });
}

/** The health of a node: its state, the reasons for it, and when it must stop. */
export class Health {
  readonly #f: number;
  readonly #reporter: HealthListener;
  /** Peers that claim this member lost its log, or uses an old copy. */
  readonly #refusedBy = new Map<NodeId, string>();
  /** When peers last ended a link because this member had opened a newer one, monotonic milliseconds. */
  readonly #replacedAt = new Map<NodeId, number>();
  readonly #wake = new Condition();
  #state: NodeState = 'joining';
  #beforeDraining: NodeState = 'joining';
  #quorum = false;
  #awaitsOrder = false;
  #missing: readonly string[] = [];
  #successor: Health | undefined;

  constructor(f: number, reporter: HealthListener) {
    this.#f = f;
    this.#reporter = reporter;
  }

  get state(): NodeState {
    return this.#state;
  }

  /**
   * Changes the state. `closed` is final, and `draining` can change only to `closed`, except through
   * `resume`.
   */
  set(state: NodeState, reason: string): void {
    const from = this.#state;
    if (from === state || from === 'closed' || (from === 'draining' && state !== 'closed')) return;
    if (state === 'draining') this.#beforeDraining = from;
    this.#state = state;
    this.#reporter.state(from, state, reason);
    this.#wake.notify();
  }

  /** Takes new broadcasts again after `draining`. */
  resume(): void {
    if (this.#state !== 'draining') return;
    this.#state = this.#beforeDraining;
    this.#reporter.state('draining', this.#state, 'takes new broadcasts again');
    this.#wake.notify();
  }

  /** Forwards the calls that are waiting for a quorum to the next epoch's `Health`. */
  handOver(successor: Health): void {
    this.#successor = successor;
    this.#wake.notify();
  }

  /** Whether, as of the last `review`, this member had yet to learn how many messages were ordered before its epoch. */
  get awaitsOrder(): boolean {
    return this.#awaitsOrder;
  }

  /**
   * Updates the state after a change of links, or of `awaitsOrder`: whether this member has yet to learn how many
   * messages were ordered before its epoch, which keeps it `joining`. `margin` is the number of connected members
   * beyond a quorum. `isEnding` says whether a change of epoch has begun.
   */
  review(margin: number, peers: readonly PeerView[], awaitsOrder = false, isEnding = false): void {
    this.#awaitsOrder = awaitsOrder;
    const had = this.#quorum;
    this.#quorum = margin >= 0;
    const missing = peers.filter(({ connected }) => !connected).map(({ name }) => name);
    this.#missing = missing;
    // Peers that switch to the next epoch first close their links in this one. That needs no warning.
    const isLeftBehind =
      isEnding && peers.some(({ reasonCode }) => reasonCode === 'shutting-down' || reasonCode === 'ended');
    if (had && !this.#quorum && !isLeftBehind && this.refusal() === undefined)
      this.#reporter.warn(quorumLost(missing));
    if (awaitsOrder) return;
    if (missing.length === 0) this.set('ready', 'all members connected');
    else if (this.#quorum || this.#state !== 'joining') this.set('degraded', `missing ${missing.join(', ')}`);
    this.#wake.notify();
  }

  /** Why the node is not `ready`, one sentence each. `nowMs`: of a monotonic clock. */
  reasons(peers: readonly PeerView[], nowMs = 0): readonly string[] {
    const reasons = awayReasons(peers).map(({ text }) => text);
    if (!this.#quorum) reasons.unshift('too few members are connected: nothing can be delivered');
    if (this.#awaitsOrder)
      reasons.push('joining: needs f+1 members to report how many messages were ordered before this epoch');
    reasons.unshift(...this.#rivalReasons(peers, nowMs).map(({ text }) => text));
    if (this.#state === 'draining') reasons.unshift('draining: no new broadcasts are taken');
    return this.#state === 'closed' ? ['closed'] : reasons;
  }

  /** Those of `reasons` that have a code. */
  codedReasons(peers: readonly PeerView[], nowMs: number): readonly CodedReason[] {
    return [...this.#rivalReasons(peers, nowMs), ...awayReasons(peers)];
  }

  #rivalReasons(peers: readonly PeerView[], nowMs: number): CodedReason[] {
    const rivals = peers.filter(({ id }) => nowMs - (this.#replacedAt.get(id) ?? -Infinity) < REPLACED_MS);
    const text = usedTwice(rivals.map(({ name }) => name).join(', '));
    return rivals.length > this.#f ? [{ code: 'key-used-twice', text }] : [];
  }

  /** Why broadcasts are refused at present; undefined if they are not. */
  refusal(): QuorumcastError | undefined {
    if (this.#state !== 'closed' && this.#state !== 'draining') return undefined;
    return new QuorumcastError('ERR_CLOSED', `this node is ${this.#state}: it takes no new broadcasts`, {
      hint:
        this.#state === 'draining'
          ? 'resume it (`quorumcast drain --undo`), or broadcast through another node'
          : 'broadcast through another node, or start this one again',
    });
  }

  /** @throws QuorumcastError ERR_ABORTED, ERR_TIMEOUT, ERR_CLOSED, ERR_USAGE */
  async whenReady(options: { readonly signal?: Signal }): Promise<void> {
    checkCall('whenReady', options, SIGNAL_ONLY);
    const { signal } = options;
    const release = signal && onAbort(signal, () => this.#wake.notify());
    try {
      for (;;) {
        if (this.#state === 'closed') {
          throw new QuorumcastError('ERR_CLOSED', 'this node is closed: it is not ready and will not be');
        }
        if (this.#successor !== undefined) return await this.#successor.whenReady(options);
        if (this.#quorum && !this.#awaitsOrder) return;
        if (signal?.aborted === true) throw notReady(signal, this.#missing);
        await this.#wake.wait();
      }
    } finally {
      release?.();
    }
  }

  /**
   * A peer refused this member because its log is missing or old. One peer may lie, but f+1 include a correct one: then this
   * member must stay silent for the rest of the epoch, and the error says so.
   */
  logRefused(peer: NodeId, reason: string, name: string): QuorumcastError | undefined {
    if (reason === 'state-lost')
      return this.#disown(
        peer,
        name,
        'ERR_STATE_LOST',
        (names) => `${names} know a different log of this member`,
      );
    if (reason !== 'state-rolled-back') return undefined;
    return this.#disown(
      peer,
      name,
      'ERR_STATE_ROLLED_BACK',
      (names) => `${names} know a later state of this member's log`,
    );
  }

  /**
   * Called when a peer closes the current link because a newer one was opened with this member's key. This node opens
   * a new link only after the old one has ended, so another process did, or the peer lies.
   */
  replaced(peer: NodeId, name: string, nowMs: number): void {
    const before = this.#replacedAt.get(peer) ?? -Infinity;
    this.#replacedAt.set(peer, nowMs);
    if (nowMs - before < REPLACED_MS) return;
    this.#reporter.warn({ code: 'key-used-twice', message: usedTwice(name), hint: USED_TWICE_HINT });
  }

  /**
   * Called when a peer reports messages of this member that this node did not send. One peer may lie, so this returns
   * the error that stops the node only once f+1 peers have disputed its log.
   */
  denied(peer: NodeId, name: string): QuorumcastError | undefined {
    if (!this.#refusedBy.has(peer)) this.#reporter.warn(deniedBy(name));
    return this.#disown(
      peer,
      name,
      'ERR_STATE_ROLLED_BACK',
      (names) => `${names} know messages of this member that are not in its log`,
    );
  }

  #disown(
    peer: NodeId,
    name: string,
    code: 'ERR_STATE_LOST' | 'ERR_STATE_ROLLED_BACK',
    say: (names: string) => string,
  ): QuorumcastError | undefined {
    this.#refusedBy.set(peer, name);
    if (this.#refusedBy.size <= this.#f) return undefined;
    const cause = this.#replacedAt.size > 0 ? ': another process has used its key' : '';
    return new QuorumcastError(code, `${say([...this.#refusedBy.values()].join(', '))}${cause}`, {
      hint: STALE_LOG_HINT,
    });
  }
}

/** How long the status keeps reporting that a link was taken over. */
const REPLACED_MS = 60_000;

const usedTwice = (names: string): string =>
  `another process uses the key of this member: it took over the link to ${names}`;

function awayReasons(peers: readonly PeerView[]): CodedReason[] {
  return peers.flatMap(({ name, connected, reason }) =>
    connected ? [] : { code: 'away', text: `${name} is away: ${reason}`, member: name },
  );
}

/** What to do if another process uses the key of a member. */
export const USED_TWICE_HINT =
  'stop the duplicate process at once: look for a second service, container or copy of the data directory. ' +
  'If both send, the others refuse this member';

function deniedBy(name: string): NodeEvents['warning'] {
  return {
    code: 'own-message-denied',
    message: `${name} reports a message of this member that this node did not send`,
    hint:
      `${name} is faulty, or a second process runs with the key of this member: look for a copy of the machine or of its data ` +
      'directory. This node stops once more than f peers report it',
  };
}

function quorumLost(missing: readonly string[]): NodeEvents['warning'] {
  return {
    code: 'quorum-lost',
    message: `too few members are connected, nothing can be delivered: missing ${missing.join(', ')}`,
    hint: 'accepted messages are durable and will be delivered once enough members are back; see `quorumcast peers`',
  };
}

/** Round trips from this length on, milliseconds, count as slow. Between continents they take 300. */
const ROUND_TRIP_MS_SLOW = 1_000;
/** A link counts as slow once this many bytes are queued for it. */
const QUEUED_BYTES_SLOW = 8_388_608;
const MIB = 1_048_576;

/** Why the link to a connected peer counts as slow, in words; undefined if it does not. */
export function describeSlowLink(
  peer: Pick<PeerView, 'connected' | 'rttMs' | 'queuedBytes'>,
): string | undefined {
  const { connected, rttMs = 0, queuedBytes } = peer;
  if (!connected) return undefined;
  const reasons: string[] = [];
  if (rttMs >= ROUND_TRIP_MS_SLOW) reasons.push(`a round trip takes ${durationText(rttMs)}`);
  if (queuedBytes >= QUEUED_BYTES_SLOW) reasons.push(`${Math.floor(queuedBytes / MIB)} MiB wait for it`);
  return reasons.length === 0 ? undefined : reasons.join(', ');
}

/** Connected peers with slow links, one sentence each. */
export function slowReasons(peers: readonly PeerView[]): readonly string[] {
  return peers.flatMap((peer) => {
    const why = describeSlowLink(peer);
    return why === undefined ? [] : [`the link to ${peer.name} is slow: ${why}`];
  });
}
