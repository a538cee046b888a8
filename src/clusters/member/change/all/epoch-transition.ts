import { bytesEqual } from '../../../../base/bytes.ts';
import type { NodeId } from '../../../../base/committee/committee.ts';
import { CHANGE_USUAL_MS } from '../../../../node/calls/health.ts';
import type { RunningEpoch } from '../../../../node/running-epoch.ts';
import { rulesOf } from '../../../../protocol/broadcast/rules.ts';
import type { StreamStatus } from '../../../../protocol/member/member.ts';
import { type Boundary, boundariesOf } from '../../../../protocol/stream/boundary.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { EpochMemberView, EpochsView } from '../../epochs/changing-node.ts';
import type { EpochRecord } from '../../epochs/epoch-directory.ts';
import { type Obstacle, obstacleOf } from './obstacle.ts';

/** The parts of a node that a transition uses. */
export interface TransitionView extends Pick<RunningEpoch, 'id' | 'peers'> {
  readonly member: Pick<RunningEpoch['member'], 'streams' | 'basesOf'>;
  readonly store: Pick<RunningEpoch['store'], 'entry' | 'payload'>;
}

type NamedView = TransitionView & Pick<RunningEpoch, 'name'>;

/**
 * Returns the transition (candidate change to a next epoch) that this node can complete now; undefined if there is
 * none. Each transition evicts more members than the one before it, and normally only the last one can be returned. An
 * earlier one is returned only if a correct member has already switched to its definition.
 */
export function dueOf(
  transitions: readonly EpochTransition[],
  node: TransitionView,
): EpochTransition | undefined {
  const last = transitions.at(-1);
  if (last === undefined) return undefined;
  // A member that switched before the last definition was accepted never ends its stream for that definition. The last
  // one then cannot complete, so all members follow the earlier one.
  const earlier = transitions.find(
    (transition) => transition !== last && transition.drained(node) && transition.hasBegunFor(last),
  );
  return earlier ?? (last.over(node) ? last : undefined);
}

/**
 * Tracks this node's progress towards one candidate definition of the next epoch. It only observes; `EpochManager`
 * acts.
 *
 * Every remaining member ends its stream with an END message. From these ENDs, `boundaries` computes where the streams
 * of given-up members are cut. `drained` becomes true when this node has delivered all streams to their ends, and
 * `over` when no correct member needs it in the old epoch any more. A node switches only after `drained`.
 */
export class EpochTransition {
  readonly cluster: ClusterDefinition;
  readonly next: EpochRecord;
  readonly since: string;
  /** The members that the next definition gives up: the change does not wait for them. */
  readonly givenUp: readonly NodeId[];
  /** The members of the present epoch that are not given up. */
  readonly remaining: readonly NodeId[];
  /** Names of members that were met on links of the next epoch: they have delivered all of this one. */
  readonly met = new Set<string>();
  /** Names of members that have begun the next epoch. */
  readonly begun = new Set<string>();
  /** Where the streams of given-up members end, once they are known. */
  #boundaries: ReadonlyMap<NodeId, Boundary> | undefined;

  constructor(cluster: ClusterDefinition, next: EpochRecord) {
    this.cluster = cluster;
    this.next = next;
    this.since = next.since;
    this.givenUp = next.cluster.givenUp.flatMap((name) => cluster.memberNamed(name)?.id ?? []);
    this.remaining = cluster.committee.ids.filter((id) => !this.givenUp.includes(id));
  }

  /**
   * Records the peers that were connected on links of the next epoch (`present`), and those that sent messages there
   * (`begun`). A given-up member may rejoin under the same name, so its name does not count for `begun`.
   */
  note(present: Iterable<string>, begun: Iterable<string>): void {
    for (const name of present) this.met.add(name);
    for (const name of begun) if (this.#takesPart(name)) this.begun.add(name);
  }

  #takesPart(name: string): boolean {
    const id = this.cluster.memberNamed(name)?.id;
    return id !== undefined && this.remaining.includes(id);
  }

  /**
   * Computes the boundaries (the last instance of each evicted member's stream) once the ENDs of all remaining members
   * have been delivered here. Returns them only from the call that computes them.
   */
  async boundaries(node: TransitionView): Promise<ReadonlyMap<NodeId, Boundary> | undefined> {
    if (this.#boundaries !== undefined || this.givenUp.length === 0) return undefined;
    const streams = node.member.streams();
    const { committee, form, limits } = this.cluster;
    const ends: Uint8Array[] = [];
    for (const id of this.remaining) {
      const at = this.#endOf(streams[id]);
      if (at === undefined) return undefined;
      const digest = node.store.entry(id, at)?.digest;
      // The payload may be missing for now: deliveries of the engine's current step reach the store later.
      const end = digest && (await node.store.payload(digest));
      if (end === undefined) return undefined;
      ends.push(end);
    }
    this.#boundaries = boundariesOf(committee, rulesOf(committee, form), limits, this.givenUp, ends);
    return this.#boundaries;
  }

  /**
   * Returns the instance number of the sender's END that names this transition's
   * next definition. If there is none and no member is evicted, the sender's first END counts.
   */
  #endOf(stream: StreamStatus | undefined): number | undefined {
    if (stream === undefined || stream.ends.length === 0) return undefined;
    const first = stream.base - stream.ends.length;
    const at = stream.ends.findIndex((end) => bytesEqual(end, this.next.cluster.digest));
    if (at >= 0) return first + at;
    return this.givenUp.length === 0 ? first : undefined;
  }

  /** By sender: the instance after the last one of its stream; undefined while unknown. */
  #goals(streams: readonly StreamStatus[]): readonly number[] | undefined {
    const goals = streams.map((stream) => {
      if (!this.givenUp.includes(stream.sender)) {
        const end = this.#endOf(stream);
        return end && end + 1;
      }
      const boundary = this.#boundaries?.get(stream.sender);
      const { base, ends } = stream;
      // An evicted sender may have closed its stream with an END before `boundary`, the cut-off that the others agreed
      // on. No messages follow an END, so delivering up to the END is enough.
      return (
        boundary && (ends.length === 0 ? boundary.last + 1 : Math.min(base - ends.length, boundary.last) + 1)
      );
    });
    return goals.every((goal) => goal !== undefined) ? goals : undefined;
  }

  /** Whether this node has delivered the whole epoch, and enough members are ready for the same next one. */
  drained(node: TransitionView): boolean {
    const streams = node.member.streams();
    const goals = this.#goals(streams);
    if (goals === undefined || !streams.every(({ base }, sender) => base >= (goals[sender] ?? base)))
      return false;
    return this.#agreeing(streams) >= this.cluster.committee.quorums.approve;
  }

  /**
   * Whether all correct members have delivered the whole epoch, so that none needs this node in it any more. A correct
   * member begins the next epoch only when it knows this. So f+1 members that have begun also prove it, or fewer if
   * faulty members are given up.
   */
  over(node: TransitionView): boolean {
    if (!this.drained(node)) return false;
    if (this.hasBegunFor(this)) return true;
    return this.members(node).every(({ drained, givenUp }) => drained || givenUp);
  }

  /**
   * Whether a correct member has begun the epoch that this transition leads to. That normally takes f+1 members that
   * have begun it. The members that the transition `later` evicts count as faulty, so each lowers that number by one.
   */
  hasBegunFor(later: EpochTransition): boolean {
    const begun = later.remaining.filter((id) => this.begun.has(this.cluster.member(id).name));
    return begun.length >= this.cluster.committee.quorums.adopt - later.givenUp.length;
  }

  view(node: NamedView, trouble: readonly string[], wallMs: number): NonNullable<EpochsView['next']> {
    const { epoch, shortDigest: digest, givenUp } = this.next.cluster;
    const members = this.members(node);
    const peers = node.peers();
    const sinceMs = wallMs - Date.parse(this.since);
    const wasAway = peers.some(
      (peer) => !peer.connected && peer.sinceMs > sinceMs && this.#takesPart(peer.name),
    );
    // Missing ENDs and broken links are normal at first, unless a member was already away before the change.
    const reasons = sinceMs < CHANGE_USUAL_MS && !wasAway ? [] : this.obstacle(node, sinceMs).reasons;
    return { epoch, digest, since: this.since, givenUp, members, reasons: [...trouble, ...reasons] };
  }

  /** What the change waits for after it has lasted `sinceMs`. */
  obstacle(node: NamedView, sinceMs: number): Obstacle {
    const streams = node.member.streams();
    // A member that has not sent its END yet may still send the right one.
    const open = this.remaining.filter((id) => streams[id]?.ends.length === 0).length;
    return obstacleOf({
      cluster: this.cluster,
      next: this.next.cluster,
      self: node.name,
      members: this.members(node),
      agreeing: this.#agreeing(streams) + open,
      switched: [...this.begun].sort(),
      peers: node.peers(),
      sinceMs,
    });
  }

  #agreeing(streams: readonly StreamStatus[]): number {
    const { digest } = this.next.cluster;
    return streams.filter(({ ends }) => ends.some((end) => bytesEqual(end, digest))).length;
  }

  members(node: TransitionView): EpochMemberView[] {
    const streams = node.member.streams();
    const goals = this.#goals(streams);
    return this.cluster.members.map(({ id, name }) => {
      const bases = node.member.basesOf(id);
      const told = goals?.every((goal, sender) => (bases[sender] ?? 0) >= goal) === true;
      // An epoch ends in two steps: all members close their streams, and only then each sends its END message. Count a
      // member that has closed as ended, so that the status blames only those that delay the first step.
      const isClosed = streams[id]?.ends.length === 0 && streams[id].holdsUpEnd === false;
      const ended = isClosed || this.#endOf(streams[id]) !== undefined;
      const drained =
        id === node.id ? this.drained(node) : told || this.met.has(name) || this.begun.has(name);
      const givenUp = this.givenUp.includes(id);
      return { name, ended, drained: drained && !givenUp, givenUp };
    });
  }
}
