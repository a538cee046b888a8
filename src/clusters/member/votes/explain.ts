import { bytesEqual, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { ProposalView } from '../../../node/calls/epochs.ts';
import { describeChanges } from '../../host/membership/definition/changes.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { newRulesIn } from '../../host/membership/definition/machines.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import { VOTES_FILE } from './saved-votes.ts';
import type { Tally } from './tally.ts';

/** The reasons of a proposal that progresses normally. */
const SIGNING: Explanation = {
  reasons: ['it has enough votes: the nodes are signing it'],
  reasonCode: 'signing',
};

type Explanation = Pick<ProposalView, 'reasons' | 'reasonCode'>;

interface ProposalContext {
  readonly present: ClusterDefinition;
  readonly state: ProposalView['state'];
  /** Why this node cannot take its next step. */
  readonly trouble: string | undefined;
  /**
   * Whether the proposal has had enough votes for longer than signing normally takes. No member is blamed before that.
   */
  readonly isOverdue: boolean;
  /**
   * Set if too few members of the proposed definition are running for the change to proceed: a text that says so. Used
   * only in clusters with `changes: 'quorum'`.
   */
  readonly unviable: string | undefined;
  /** The members whose stance this node has received. */
  readonly heard: ReadonlySet<string>;
  /** Whether a non-member has asked this node for the proposal, claiming to be a lost member with a new key. */
  readonly isClaimed: boolean;
  readonly node: ClusterNode;
}

/**
 * Describes a proposal for operators. The proposer cannot inject text: all wording is generated here from a validated
 * definition.
 */
export function proposalView(tally: Tally, context: ProposalContext): ProposalView {
  const { definition, digest, proposers, asked, votes } = tally;
  const { present, state, trouble, isClaimed, node } = context;
  const isKeptHere = isClaimed && asked.length === 0 && proposers.length === 0;
  const isNew = ({ name, publicKey }: ClusterDefinition['members'][number]): boolean =>
    !bytesEqual(publicKey, present.memberNamed(name)?.publicKey ?? new Uint8Array(0));
  const rules = newRulesIn(definition).map(({ machine, version, digest }) => ({ machine, version, digest }));
  const { reasons, reasonCode } = explanationOf(tally, context);
  return {
    digest,
    shortDigest: definition.shortDigest,
    epoch: definition.epoch,
    state,
    proposers,
    requestedAt: isKeptHere ? [node.name] : asked,
    changes: describeChanges(present, definition),
    givenUp: definition.givenUp,
    newKeys: definition.members
      .filter(isNew)
      .map(({ name, publicKey }) => ({ name, publicKey: toHex(publicKey) })),
    ...(rules.length > 0 && { rules }),
    votes,
    reasons: [
      ...(trouble === undefined ? [] : [trouble]),
      ...(isKeptHere ? [voteFirst(node.name)] : []),
      ...reasons,
    ],
    ...(reasonCode !== undefined && { reasonCode }),
  };
}

function voteFirst(name: string): string {
  return `several keys claim to be a lost member, so the others see this proposal once ${name} has voted for it`;
}

function explanationOf(tally: Tally, context: ProposalContext): Explanation {
  const { present, state, isOverdue, unviable, node } = context;
  const isCut = present.changes === 'quorum';
  const isAway = (name: string): boolean =>
    node.peers().some((peer) => peer.name === name && !peer.connected);
  const areAllUp = isCut ? unviable === undefined : !tally.remaining.some(isAway);
  if (state !== 'switching' && tally.isCarried && areAllUp && !isOverdue) return SIGNING;
  if (state === 'open' || (state === 'won' && !isCut)) return { reasons: reasonsOf(tally, context) };
  const obstacles = node.epochs().next?.reasons ?? [];
  if (obstacles.length > 0) return { reasons: obstacles };
  return { reasons: [`switching to epoch ${tally.definition.epoch}`], reasonCode: 'switching' };
}

function reasonsOf(
  tally: Tally,
  { present, state, unviable, heard, isClaimed, node }: ProposalContext,
): readonly string[] {
  const { definition, remaining, votes } = tally;
  const need = present.committee.quorums.approve;
  const others = remaining.filter((name) => !votes.includes(name)).join(', ');
  const away = new Set(node.peers().flatMap(({ name, connected }) => (connected ? [] : [name])));
  const isCut = present.changes === 'quorum';
  if (state === 'won') {
    const missing = remaining.filter((name) => !tally.approvers.includes(name)).join(', ');
    return [
      `it has ${tally.approvers.length} of ${need} approvals, and lacks those of ${missing}: a running node approves it once its operator votes for it`,
    ];
  }
  const lacking = need - votes.length;
  const reasons =
    lacking > 0 ? [`it needs ${lacking} more ${lacking === 1 ? 'vote' : 'votes'}, of ${others}`] : [];
  for (const name of isClaimed ? [] : tally.unsigned)
    reasons.push(
      `${name} has to start with \`quorumcast run --join HOST:PORT --digest ${tally.digest}\`; if it is supervised, with \`service start\` in the place of \`run\``,
    );
  if (isCut) {
    const changing = (definition.newKeys ?? []).filter(
      (name) => remaining.includes(name) && tally.signatureOf(name) === undefined,
    );
    for (const name of tally.isCarried ? changing : [])
      reasons.push(`the node of ${name} has to sign it with its new key`);
    if (tally.isCarried && unviable !== undefined) reasons.push(unviable);
    return reasons.length > 0
      ? reasons
      : ['it has enough votes, and no node has signed it: `quorumcast cluster proposals` at each says why'];
  }
  const unready = tally.isCarried ? tally.unready : [];
  const absent = remaining.filter((name) => away.has(name));
  if (absent.length > 0) {
    const gone = [...definition.givenUp, ...absent].map((name) => `--give-up ${name}`);
    const [verb, whom] = absent.length === 1 ? ['is', 'it'] : ['are', 'them'];
    const otherwise =
      gone.length <= present.committee.f ? `, or propose this again with ${gone.join(' ')}` : '';
    reasons.push(`${absent.join(', ')} ${verb} away: bring ${whom} back${otherwise}`);
    if (tally.hasVotes)
      reasons.push(
        'the proposal has the votes of a quorum, but a change needs every member that it does not give up',
      );
  }
  for (const name of unready) {
    if (away.has(name) || name === node.name) continue;
    if (heard.has(name))
      reasons.push(`the node of ${name} has not signed: \`quorumcast cluster proposals\` there says why`);
    else
      reasons.push(`the node of ${name} takes no part in votes: it needs this release and a data directory`);
  }
  if (reasons.length > 0 || unready.length > 0) return reasons;
  return [
    `${tally.caller} has to put it into the order; if that takes long, propose it again with --give-up ${tally.caller}`,
  ];
}

export function unknownProposal(digest: string, epoch: number): QuorumcastError {
  return new QuorumcastError('ERR_NOT_FOUND', `no proposal ${digest} is open in epoch ${epoch}`, {
    hint: 'this is another digest or a key, or the proposal was withdrawn, another one has won, or its proposer is away: `quorumcast cluster proposals` lists the open ones',
  });
}

export function rivalWonError(definition: ClusterDefinition, winner: ClusterDefinition): QuorumcastError {
  const more =
    winner.givenUp.length === 0 ? 'gives up a member' : `gives up ${winner.givenUp.join(', ')} and one more`;
  return new QuorumcastError(
    'ERR_CLUSTER_MISMATCH',
    `${definition.shortDigest} comes too late: ${winner.shortDigest} has won epoch ${winner.epoch}`,
    { hint: `propose it again once that epoch has begun; before that only a proposal that ${more} can win` },
  );
}

export function votesLostError({ epoch }: ClusterDefinition): QuorumcastError {
  return new QuorumcastError(
    'ERR_STORAGE_CORRUPT',
    `${VOTES_FILE} was damaged or deleted, so this member does not know what it has approved, and has no vote in epoch ${epoch}`,
    { hint: 'the other members can still make a change, and after it this one votes again; check the disk' },
  );
}
