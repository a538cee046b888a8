import { toHex } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { type NextClusterOptions, nextCluster } from '../../clusters/host/membership/definition/next.ts';
import { admit } from '../../clusters/member/votes/admission.ts';
import { cardOf } from '../cluster.ts';
import type { EpochMember, World } from './member.ts';

/**
 * The errors with which a ballot may legitimately fail: its proposal has lost or is not known yet, or the node or its
 * disk is unavailable.
 */
const EXPECTED: readonly unknown[] = [
  'ERR_CLUSTER_MISMATCH',
  'ERR_NOT_FOUND',
  'ERR_CLOSED',
  'ERR_NOT_READY',
  'ERR_STORAGE_FAILED',
];

export interface MotionOptions {
  readonly world: World;
  readonly present: ClusterDefinition;
  readonly changes: NextClusterOptions;
  /** The members that vote for the proposal. The first one proposes it, unless `isLost` is set. */
  readonly voters: readonly EpochMember[];
  /** The members that joining nodes can contact. Default: the voters. */
  readonly members?: readonly EpochMember[];
  readonly newcomers?: readonly EpochMember[];
  /**
   * Whether the only newcomer replaces a member of the same name that has lost its disk. It then requests the change itself.
   */
  readonly isLost?: boolean;
  /** Returns what the named member answers a newcomer, in place of `answer`. */
  readonly bendVisit?: (name: string, question: Uint8Array, answer?: Uint8Array) => Uint8Array | undefined;
}

/** One proposal and the operators who support it. They retry their commands until the epoch is over. */
export class Motion {
  readonly digest: string;
  readonly options: MotionOptions;
  /** Whether the operators have turned to another proposal, and no longer retry this one. */
  isDropped = false;
  readonly #changes: NextClusterOptions;
  /** The nodes that are currently processing a ballot. */
  readonly #casting = new WeakSet<object>();
  readonly #knocking = new Set<EpochMember>();

  constructor(options: MotionOptions) {
    const { present, changes, newcomers = [], isLost } = options;
    this.options = options;
    // List the state machines explicitly, so that the next definition's digest is known before anybody proposes it. The
    // definition that the replacement of a lost member requests has no such list.
    const named = isLost === true ? {} : { machines: changes.machines ?? ['state'] };
    this.#changes = {
      ...changes,
      ...named,
      cards: [...(changes.cards ?? []), ...newcomers.map(({ identity }) => cardOf(identity))],
    };
    this.digest = toHex(nextCluster(present, this.#changes).digest);
  }

  look(): void {
    const { world, voters, newcomers = [] } = this.options;
    for (const voter of voters) if (!this.isDropped && world.prng.chance(2, 3)) this.#cast(voter);
    for (const newcomer of newcomers)
      if (newcomer.file === undefined && !newcomer.isOut) this.#knock(newcomer);
  }

  #cast(voter: EpochMember): void {
    const { world, present, voters, isLost } = this.options;
    const { node } = voter;
    if (node?.cluster.epoch !== present.epoch || voter.isHung || this.#casting.has(node)) return;
    const known = node.proposals().proposals.find(({ digest }) => digest === this.digest);
    const proposes = voter === voters[0] && isLost !== true;
    if (known === undefined ? !proposes : known.votes.includes(voter.name)) return;
    this.#casting.add(node);
    (proposes ? node.propose(this.#changes) : node.vote(this.digest))
      .catch((error: unknown) => {
        const code = error instanceof QuorumcastError ? error.code : undefined;
        world.auditor.note(`ballot: ${code}`);
        if (!EXPECTED.includes(code) && voter.node?.cluster.epoch === present.epoch)
          world.auditor.report(`calls: a ballot of ${voter.name} fails with ${code}: ${reasonOf(error)}`);
      })
      .finally(() => this.#casting.delete(node));
  }

  #knock(newcomer: EpochMember): void {
    if (this.#knocking.has(newcomer)) return;
    this.#knocking.add(newcomer);
    const { world, present, voters, members = voters, isLost = false } = this.options;
    const { clock, network } = world.cluster;
    const { identity } = newcomer;
    const [host] = voters as readonly [EpochMember];
    const visit = async (question: Uint8Array, address: string): Promise<Uint8Array> => {
      if (newcomer.isOut)
        throw new QuorumcastError('ERR_ABORTED', 'another proposal has won the vote on the next epoch');
      const asked = members.find(({ name }) => address.split('.')[0] === name);
      const isAway = asked === undefined || asked.isHung || network.partitioned.has(asked.name);
      const answer = isAway
        ? undefined
        : asked.node?.votes?.visit(identity.publicKey, question, identity.name);
      const { bendVisit } = this.options;
      const bent = bendVisit ? bendVisit(address.split('.')[0] ?? '', question, answer) : answer;
      if (bent !== undefined) return bent;
      throw new QuorumcastError('ERR_UNREACHABLE', `${address} does not answer`, { retryable: true });
    };
    const digest = isLost ? toHex(present.digest) : this.digest;
    admit({ member: host.name, digest, identity, lost: isLost }, { clock, visit }).then(
      (file) => {
        newcomer.file = file;
      },
      (error: unknown) => {
        this.#knocking.delete(newcomer);
        if (!newcomer.isOut)
          world.log?.(`${clock.nowMs()} ${newcomer.name} is not admitted: ${reasonOf(error)}`);
        if (error instanceof QuorumcastError && error.code === 'ERR_UNVERIFIED')
          world.auditor.report(
            `evidence: ${newcomer.name} does not believe ${host.name}: ${reasonOf(error)}`,
          );
      },
    );
  }
}
