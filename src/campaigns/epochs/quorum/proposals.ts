// Builds the cluster changes that simulated operators propose, and submits them to the members.
import { toHex } from '../../../base/bytes.ts';
import { approveCluster } from '../../../clusters/host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../../clusters/host/membership/definition/next.ts';
import { signCluster } from '../../../clusters/host/membership/definition/signatures.ts';
import { cardOf } from '../../cluster.ts';
import type { MotionOptions } from '../motion.ts';
import type { QuorumMember } from './member.ts';
import type { Kind } from './plan.ts';
import { PAYLOAD_BYTES } from './traffic.ts';

/** The content of one proposal. */
export interface Draft {
  readonly changes: MotionOptions['changes'];
  readonly newcomers: readonly QuorumMember[];
  readonly leavers: readonly QuorumMember[];
}

/** The groups of members from which `draftOf` picks those that a proposed change affects. */
export interface Candidates {
  /** The members that may be removed, the preferred ones first. */
  readonly removable: readonly QuorumMember[];
  /** The members that will be faulty or away. Only these can be evicted, since an evicted member does not vote. */
  readonly faulty: readonly QuorumMember[];
  /** The members that stay available. Only those can change their keys, since they must sign. */
  readonly available: readonly QuorumMember[];
  readonly newMember: () => QuorumMember;
}

/**
 * Drafts a change of this kind that keeps f as it is. If no member suits the kind, the draft changes only the window
 * limit.
 */
export function draftOf(
  kind: Kind,
  present: ClusterDefinition,
  candidates: Candidates,
  window: number,
): Draft {
  const { removable, faulty, available, newMember } = candidates;
  const { n, f } = present.committee;
  const moving = (
    leavers: readonly QuorumMember[],
    joiners: number,
    changes: Draft['changes'] = {},
  ): Draft => ({
    changes: { limits: { window }, without: leavers.map(({ name }) => name), ...changes },
    newcomers: Array.from({ length: joiners }, newMember),
    leavers,
  });
  const rotating = available.find((member) => member.keyIn(present) === member.identity);
  const lost = removable.find((member) => faulty.includes(member));
  const { low, high } = PAYLOAD_BYTES;
  if (kind === 'payload')
    return moving([], 0, {
      limits: { window, payloadBytes: present.limits.payloadBytes === low ? high : low },
    });
  if (kind === 'key' && rotating) return moving([], 0, { cards: [cardOf(rotating.nextIdentity)] });
  if (kind === 'resize') return n > 3 * f + 1 ? moving(removable.slice(0, 1), 0) : moving([], 1);
  if (kind === 'give up' && lost) return moving([lost], 1, { givenUp: [lost.name] });
  const count = kind === 'half' ? Math.floor(n / 2) : kind === 'replace' || kind === 'late joiner' ? 1 : 0;
  return moving(removable.slice(0, count), count);
}

/**
 * An epoch change made with a signed definition file instead of a vote. The first voter's operator keeps submitting the
 * file until that member has accepted it.
 */
export class Filing {
  readonly digest: string;
  readonly #next: ClusterDefinition;
  readonly #host: QuorumMember | undefined;
  #isHanded = false;

  constructor(present: ClusterDefinition, { changes, newcomers }: Draft, voters: readonly QuorumMember[]) {
    const cards = [...(changes.cards ?? []), ...newcomers.map(({ identity }) => cardOf(identity))];
    let next = nextCluster(present, { ...changes, cards });
    for (const member of [...voters, ...newcomers])
      if (next.memberNamed(member.name) !== undefined) next = signCluster(next, member.keyIn(next));
    for (const member of voters) next = approveCluster(present, next, member.keyIn(present));
    for (const member of newcomers) member.file = next;
    this.digest = toHex(next.digest);
    this.#next = next;
    this.#host = voters[0];
  }

  look(): void {
    const node = this.#host?.node;
    if (this.#isHanded || node?.cluster.epoch !== this.#next.epoch - 1) return;
    node.changeEpoch(this.#next).then(
      () => {
        this.#isHanded = true;
      },
      () => undefined,
    );
  }
}
