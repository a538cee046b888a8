import { toBase64 } from '../../../base/base64.ts';
import type { Signal } from '../../../base/signal.ts';
import { type NodeClock, within } from '../../../node/clock.ts';
import { type PeerMessage, PROBED_MAX } from '../messaging/peer-messages.ts';
import type { Peers } from '../messaging/peers.ts';

const PROBE_MS = 500;
/** How long to wait for further answers, which could still outvote the peers that differ. */
const GRACE_MS = 2_000;
const ANSWER_MS = 2_000;
/** A channel can lose a message, so `locate` sends a probe up to this often while too few peers have answered. */
const ATTEMPTS_MAX = 3;

/** The part of this member's outcome log that is final. */
export interface ComparedLog {
  readonly base: number;
  readonly size: number;
  /** Returns the Merkle root of the first `size` entries. Rejects if this member lacks the data to compute it. */
  rootAt(size: number): Promise<Uint8Array>;
}

/**
 * More than f members have a different outcome log at this size, and they are at least as many as those that agree with
 * this member.
 */
export interface Dissent {
  readonly size: number;
  readonly members: readonly string[];
}

type Roots = Extract<PeerMessage, { kind: 'roots' }>['roots'];

/** The last probe that was sent to one peer, and that peer's last answer. */
interface PeerProbe {
  /** The size in the last probe sent to the peer; 0 if the peer should be probed again. */
  asked: number;
  /** The id of the probe that the peer has not answered yet. */
  open: number | undefined;
  answer: { readonly size: number; readonly isEqual: boolean } | undefined;
}

/**
 * Compares this member's outcome log with that of each peer. `tick` sends probes, `receive` handles probes and answers,
 * and `judge` says whether this member has diverged. If so, `locate` finds the first entry that differs.
 *
 * Cosignatures alone would not reveal a divergence: members whose writes differ seal at different sizes, and if all
 * members differ, nothing is certified. So each member asks for the others' roots at the size of its own log.
 */
export class LogComparison {
  readonly #log: ComparedLog;
  readonly #peers: Peers;
  readonly #clock: NodeClock;
  readonly #probes = new Map<string, PeerProbe>();
  /** The handlers for answers to the probes of `locate`, by the id of the probe. */
  readonly #locating = new Map<number, (from: string, roots: Roots) => void>();
  #epoch = 0;
  #probedMs = Number.NEGATIVE_INFINITY;
  #doubtSinceMs: number | undefined;

  constructor(log: ComparedLog, peers: Peers, clock: NodeClock) {
    this.#log = log;
    this.#peers = peers;
    this.#clock = clock;
  }

  /** The peers whose last answer was a different root. */
  get differing(): readonly string[] {
    return [...this.#probes].flatMap(([peer, { answer }]) => (answer?.isEqual === false ? [peer] : []));
  }

  /** The number of members, this one included, that have this log up to at least this size. */
  agreeing(size: number): number {
    return (
      1 + [...this.#probes.values()].filter(({ answer }) => answer?.isEqual && answer.size >= size).length
    );
  }

  /** Asks the peers that have not been asked about the present size. */
  tick(epoch: number): void {
    // Each epoch can have f faulty members of its own, so answers do not carry over.
    if (epoch !== this.#epoch) this.#probes.clear();
    this.#epoch = epoch;
    const nowMs = this.#clock.nowMs();
    if (nowMs - this.#probedMs < PROBE_MS) return;
    const { base, size } = this.#log;
    for (const peer of this.#peers.withLog((other) => other === base)) {
      const probe = this.#probes.get(peer) ?? { asked: 0, open: undefined, answer: undefined };
      this.#probes.set(peer, probe);
      // A probe without an answer is repeated under its id, so that a slow answer still counts.
      if (probe.asked >= size && probe.open === undefined) continue;
      probe.asked = size;
      probe.open ??= this.#peers.newId();
      this.#peers.send(peer, { kind: 'probe', id: probe.open, base, sizes: [size] });
    }
    this.#probedMs = nowMs;
  }

  /**
   * Returns the peers whose outcome logs differ, and the size at which they do, if this member must count as diverged;
   * otherwise undefined.
   */
  judge(n: number, f: number): Dissent | undefined {
    const members = this.differing;
    const nowMs = this.#clock.nowMs();
    this.#doubtSinceMs = members.length > f ? (this.#doubtSinceMs ?? nowMs) : undefined;
    if (this.#doubtSinceMs === undefined) return undefined;
    // Take the (f+1)-th lowest size at which a peer differs: at least one correct peer differs at that size.
    const sizes = members.map((peer) => this.#probes.get(peer)?.answer?.size ?? 0).sort((a, b) => a - b);
    const size = sizes[f] ?? 0;
    const isSettled = 2 * members.length >= n || nowMs - this.#doubtSinceMs >= GRACE_MS;
    return isSettled && members.length >= this.agreeing(size) ? { size, members } : undefined;
  }

  receive(from: string, message: PeerMessage): void {
    const probe = this.#probes.get(from);
    if (message.kind === 'hello') this.#probes.delete(from);
    else if (message.kind === 'probe' && message.base === this.#log.base) {
      // The peer's log was too short for a full answer and has grown since, so probe it again.
      const answered = probe?.answer?.size ?? 0;
      if (probe !== undefined && answered < probe.asked && (message.sizes[0] ?? 0) > answered)
        probe.asked = 0;
      void this.#answer(from, message.id, message.sizes);
    } else if (message.kind === 'roots' && probe?.open === message.id) {
      probe.open = undefined;
      const [size, root] = message.roots[0] ?? [0, ''];
      void this.#isEqual(size, root).then((isEqual) => {
        if (isEqual !== undefined) probe.answer = { size, isEqual };
      });
    } else if (message.kind === 'roots') this.#locating.get(message.id)?.(from, message.roots);
  }

  async #answer(to: string, id: number, sizes: readonly number[]): Promise<void> {
    const roots: [number, string][] = [];
    for (const size of new Set(sizes.map((asked) => Math.min(asked, this.#log.size)))) {
      const root = await this.#rootAt(size);
      if (root !== undefined) roots.push([size, root]);
    }
    this.#peers.send(to, { kind: 'roots', id, roots });
  }

  async #rootAt(size: number): Promise<string | undefined> {
    if (size < 1 || size > this.#log.size) return undefined;
    return this.#log.rootAt(size).then(toBase64, () => undefined);
  }

  async #isEqual(size: number, root: string): Promise<boolean | undefined> {
    const own = await this.#rootAt(size);
    return own === undefined ? undefined : own === root;
  }

  /**
   * Finds the first leaf at which more than f peers differ, among those that they and this member can still compare.
   * Logs only grow, so a peer that differs at one size differs at all greater ones, even if it has not reached them.
   * If too few peers answer, or the signal is aborted, the result can be a later leaf.
   */
  async locate({ size, members }: Dissent, f: number, signal: Signal): Promise<number> {
    /** By peer: the least size at which it has shown a different root. */
    const differsFrom = new Map<string, number>();
    const isDisputed = (at: number): boolean =>
      [...differsFrom.values()].filter((from) => from <= at).length > f;
    let [equal, differs] = [0, size];
    let answering = members;
    while (differs - equal > 1) {
      const step = Math.ceil((differs - equal) / (PROBED_MAX + 1));
      const sizes: number[] = [];
      for (let at = equal + step; at < differs; at += step) sizes.push(at);
      const answers = await this.#probe(answering, sizes, f, signal);
      answering = [...answers.keys()];
      for (const [peer, roots] of answers)
        for (const [at, root] of roots)
          if (at < (differsFrom.get(peer) ?? size) && (await this.#isEqual(at, root)) === false)
            differsFrom.set(peer, at);
      differs = sizes.find(isDisputed) ?? differs;
      equal = sizes.findLast((at) => at < differs) ?? equal;
    }
    return differs - 1;
  }

  async #probe(
    members: readonly string[],
    sizes: readonly number[],
    f: number,
    signal: Signal,
  ): Promise<Map<string, Roots>> {
    const id = this.#peers.newId();
    const answers = new Map<string, Roots>();
    const complete = new Promise<void>((resolve) => {
      this.#locating.set(id, (from, roots) => {
        if (members.includes(from) && answers.set(from, roots).size === members.length) resolve();
      });
    });
    // Up to f of the answers can come from faulty members.
    const enough = Math.min(members.length, 2 * f + 1);
    for (let attempt = 0; attempt < ATTEMPTS_MAX && answers.size < enough && !signal.aborted; attempt += 1) {
      for (const peer of members)
        if (!answers.has(peer)) this.#peers.send(peer, { kind: 'probe', id, base: this.#log.base, sizes });
      await within(this.#clock, complete, ANSWER_MS, undefined);
    }
    this.#locating.delete(id);
    return answers;
  }
}
