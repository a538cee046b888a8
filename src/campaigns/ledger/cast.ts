import type { Prng } from '../../base/prng.ts';
import { approveCluster } from '../../clusters/host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../clusters/host/membership/definition/next.ts';
import { signCluster } from '../../clusters/host/membership/definition/signatures.ts';
import { Identity } from '../../clusters/host/membership/identity/identity.ts';
import type { RulesFiles } from '../../clusters/machine/deployment/rules-option.ts';
import { cardOf } from '../cluster.ts';
import { editionOf } from './agreed/editions.ts';
import { type LedgerPlan, namesMachine } from './plan.ts';

/** One member of a run. */
export interface Role {
  readonly identity: Identity;
  readonly lies: boolean;
  /** Whether this member joins with the membership change. */
  readonly joins: boolean;
  /** Whether this member leaves with the membership change. */
  readonly leaves: boolean;
}

/** The members of a run, with its first definition and the one that changes the membership. */
export interface Cast {
  readonly roles: readonly Role[];
  readonly first: ClusterDefinition;
  /**
   * Builds the signed successor of a definition: it adds the joining members, removes the leaving ones, and evicts the
   * liars among those.
   */
  readonly changeOf: (before: ClusterDefinition, rules?: RulesFiles) => ClusterDefinition;
}

export function castOf(plan: LedgerPlan, prng: Prng): Cast {
  const { n, change, joiners, lyingJoiners, recordFrom, agreed, isLarge } = plan;
  const f = Math.floor((n - 1) / 3);
  const leavers = {
    liars: Array.from({ length: f }, (_, at) => n - f + at),
    half: [1, 2],
    grow: [],
    shrink: [3, 4, 5],
    recovery: Array.from({ length: n }, (_, at) => at),
  }[change] as readonly number[];
  const roles = Array.from({ length: n + joiners + lyingJoiners }, (_, at) => ({
    identity: new Identity(`p${at}`, prng.bytes(32)),
    lies: (at >= n - f && at < n) || at >= n + joiners,
    joins: at >= n,
    leaves: leavers.includes(at),
  }));
  const keysOf = (fits: (role: Role) => boolean): Identity[] =>
    roles.filter(fits).map(({ identity }) => identity);
  const staying = keysOf(({ joins, leaves }) => !joins && !leaves);
  const joining = keysOf(({ joins }) => joins);
  const sign = (cluster: ClusterDefinition, key: Identity): ClusterDefinition => signCluster(cluster, key);
  const founders = keysOf(({ joins }) => !joins);
  const cards = founders.map((key) => cardOf(key, recordFrom === 1));
  const accounts = roles.map(({ identity }) => identity.name);
  const founding = agreed?.beginning === 'founding' && {
    rules: { state: editionOf({ ...agreed, accounts, isLarge }, 1).file },
  };
  const first = founders.reduce(
    sign,
    initCluster(cards, { name: 'ledger', ordered: true, changes: agreed?.changes ?? 'all', ...founding }),
  );
  const changes = {
    cards: [...(recordFrom === 2 ? staying : []), ...joining].map((key) =>
      cardOf(key, recordFrom !== 'never'),
    ),
    ...(namesMachine(plan) && { machines: ['state'] }),
    without: keysOf(({ leaves }) => leaves).map(({ name }) => name),
    givenUp: keysOf(({ leaves, lies }) => leaves && lies).map(({ name }) => name),
  };
  const approving = keysOf(({ joins, lies }) => !joins && !lies);
  const changeOf: Cast['changeOf'] = (before, rules) => {
    const unsigned = nextCluster(before, { ...changes, ...(rules && { rules }) });
    const signed = [...staying, ...joining].reduce(sign, unsigned);
    return approving.reduce((next, key) => approveCluster(before, next, key), signed);
  };
  return { roles, first, changeOf };
}
