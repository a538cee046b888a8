import type { Limits } from '../../../../base/committee/limits.ts';
import { faultyMax } from '../../../../base/committee/quorum.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { asWritten } from '../../../../proof/machine-list.ts';
import { ORDER_VERSION } from '../../../../protocol/order/versions.ts';
import type { RulesFiles } from '../../../machine/deployment/rules-option.ts';
import { type Card, requireValidCard } from '../identity/card.ts';
import { type BroadcastForm, type ClusterDefinition, parseClusterDefinition } from './definition.ts';
import { withRules } from './machines.ts';

/** Options of a new cluster. Everything else comes from the members' cards. */
export interface InitClusterOptions {
  readonly name: string;
  /** Number of members that may be faulty. Default: the maximum for n. */
  readonly faulty?: number;
  /** Default 1. */
  readonly epoch?: number;
  /** Default 'early'. */
  readonly broadcast?: BroadcastForm;
  readonly limits?: Partial<Limits>;
  /**
   * Whether all messages have a total order: `docs/design/order.md`. Such a cluster has a record, unless a card lacks
   * its record key. Default: false.
   */
  readonly ordered?: boolean;
  /** State machines that every member runs from the start, with their rules. The cluster file carries these. Needs `ordered`. */
  readonly rules?: RulesFiles;
  /**
   * Which members must take part in a change of the cluster. With `quorum`, a change succeeds while f members are away,
   * and a message is delivered only once it is ordered: `src/clusters/member/change/README.md`. `quorum` needs a record.
   * Default: `quorum` for a cluster with `rules` and a record, and otherwise `all`.
   */
  readonly changes?: 'quorum' | 'all';
}

/**
 * Makes an unsigned cluster of these members, in the order of their names: the same cards and options give the same digest.
 * @throws QuorumcastError ERR_IDENTITY for a card whose signature is bad or that repeats a member, ERR_CLUSTER_INVALID for
 * an impossible cluster.
 * @example
 * Found a cluster. In production each member makes its own identity and card, and signs on its own computer.
 * ```ts
 * import { generateIdentity, initCluster, makeCard, serializeClusterDefinition, signCluster } from 'quorumcast';
 *
 * const identities = ['acme', 'globex', 'initech', 'umbrella'].map((name) => generateIdentity(name));
 * const cards = identities.map((identity) => makeCard(identity, [`${identity.name}.example:7000`]));
 * let definition = initCluster(cards, { name: 'trade', ordered: true });
 * for (const identity of identities) definition = signCluster(definition, identity);
 * console.log(serializeClusterDefinition(definition));
 * ```
 */
export function initCluster(cards: readonly Card[], options: InitClusterOptions): ClusterDefinition {
  refuseBadCards(cards);
  const { ordered, ...limits }: Partial<Limits> = options.limits ?? {};
  const isOrdered = (options.ordered ?? ordered) === true;
  const file = {
    quorumcast: 'cluster',
    version: 1,
    name: options.name,
    epoch: options.epoch ?? 1,
    faulty: options.faulty ?? faultyMax(cards.length),
    broadcast: options.broadcast ?? 'early',
    limits,
    ...(isOrdered ? { ordered: true, orderVersion: ORDER_VERSION } : {}),
    ...changesField(options.changes ?? (isOrdered ? usualChanges(cards, options.rules) : 'all')),
    members: listMembers(cards, isOrdered),
    ...withRules([], options.rules, { epoch: options.epoch ?? 1, isOrdered }),
  };
  return parseClusterDefinition(JSON.stringify(asWritten(file), undefined, 2), 'cluster');
}

/** The default for a new ordered cluster: changes need only a quorum if the cluster has agreed rules and can have a record. */
function usualChanges(cards: readonly Card[], rules: RulesFiles | undefined): 'quorum' | 'all' {
  const hasRules = Object.keys(rules ?? {}).length > 0;
  return hasRules && cards.every(({ recordKey }) => recordKey !== undefined) ? 'quorum' : 'all';
}

/** The field `changes` of a cluster file; none for `all`. @throws QuorumcastError ERR_USAGE */
export function changesField(changes: InitClusterOptions['changes'] = 'all'): {
  readonly changes?: 'quorum';
} {
  if (changes === 'quorum') return { changes };
  if (changes === 'all') return {};
  throw new QuorumcastError('ERR_USAGE', `\`changes\` must be 'quorum' or 'all', not '${String(changes)}'`);
}

/** A member as a cluster file lists it. */
export interface ListedMember {
  readonly name: string;
  readonly publicKey: string;
  readonly recordKey?: string | undefined;
  readonly addresses: readonly string[];
  readonly url?: string | undefined;
}

/** The members in the order of their names. They keep their record keys if a record is wanted and all have one. */
export function listMembers(members: readonly ListedMember[], wantsRecord: boolean): readonly ListedMember[] {
  const hasRecord = wantsRecord && members.every(({ recordKey }) => recordKey !== undefined);
  return members
    .map(({ name, publicKey, recordKey, addresses, url }) => ({
      name,
      publicKey,
      recordKey: hasRecord ? recordKey : undefined,
      addresses,
      url,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** @throws QuorumcastError ERR_IDENTITY for a card whose signature is bad or that repeats a member */
export function refuseBadCards(cards: readonly Card[]): void {
  for (const card of cards) requireValidCard(card);
  refuseDuplicates(cards);
}

function refuseDuplicates(cards: readonly Card[]): void {
  for (const [index, card] of cards.entries()) {
    for (const earlier of cards.slice(0, index)) {
      const same = card.name === earlier.name ? 'name' : 'public key';
      if (card.name !== earlier.name && card.publicKey !== earlier.publicKey) continue;
      const message = `two cards have the same ${same}: "${earlier.name}" and "${card.name}"`;
      throw new QuorumcastError('ERR_IDENTITY', message, {
        hint: 'give one card per member; each makes its own with `quorumcast keygen`',
      });
    }
  }
}
