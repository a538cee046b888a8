import type { Prng } from '../../../base/prng.ts';
import { approveCluster } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { initCluster } from '../../../host/membership/definition/init.ts';
import { nextCluster } from '../../../host/membership/definition/next.ts';
import { signCluster } from '../../../host/membership/definition/signatures.ts';
import { Identity } from '../../../host/membership/identity/identity.ts';
import { cardOf } from '../cluster.ts';
import { type LedgerPlan, namesMachine } from './plan.ts';

/** One member of a run. */
export interface Role {
  readonly identity: Identity;
  readonly lies: boolean;
  /** It is a member of the second epoch only. */
  readonly joins: boolean;
  /** It is a member of the first epoch only. */
  readonly leaves: boolean;
}

/** The members of a run and its two epochs. The second gives up the liars that leave. */
export interface Cast {
  readonly roles: readonly Role[];
  readonly first: ClusterDefinition;
  readonly next: ClusterDefinition;
}

export function castOf(plan: LedgerPlan, prng: Prng): Cast {
  const { n, change, joiners, lyingJoiners, recordFrom } = plan;
  const f = Math.floor((n - 1) / 3);
  const leavers = {
    liars: Array.from({ length: f }, (_, at) => n - f + at),
    half: [1, 2],
    grow: [],
    shrink: [3, 4, 5],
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
  const first = founders.reduce(sign, initCluster(cards, { name: 'ledger', ordered: true }));
  const unsigned = nextCluster(first, {
    cards: [...(recordFrom === 2 ? staying : []), ...joining].map((key) =>
      cardOf(key, recordFrom !== 'never'),
    ),
    ...(namesMachine(plan) && { machines: ['state'] }),
    without: keysOf(({ leaves }) => leaves).map(({ name }) => name),
    givenUp: keysOf(({ leaves, lies }) => leaves && lies).map(({ name }) => name),
  });
  const signed = [...staying, ...joining].reduce(sign, unsigned);
  const approving = keysOf(({ joins, lies }) => !joins && !lies);
  return { roles, first, next: approving.reduce((next, key) => approveCluster(first, next, key), signed) };
}
