import type { Prng } from '../../base/index.ts';
import {
  approveCluster,
  type Card,
  type ClusterDefinition,
  Identity,
  initCluster,
  makeCard,
  nextCluster,
  signCluster,
} from '../../node/index.ts';
import type { LedgerPlan } from './plan.ts';

/** One member of a run. */
export interface Role {
  readonly identity: Identity;
  readonly lies: boolean;
  /** It is a member of the second epoch only. */
  readonly joins: boolean;
}

/** The members of a run and its two epochs. The second gives up the liars of the first. */
export interface Cast {
  readonly roles: readonly Role[];
  readonly first: ClusterDefinition;
  readonly next: ClusterDefinition;
}

export function castOf({ n, joiners, lyingJoiners, recordFrom }: LedgerPlan, prng: Prng): Cast {
  const f = Math.floor((n - 1) / 3);
  const roles = Array.from({ length: n + joiners + lyingJoiners }, (_, at) => ({
    identity: new Identity(`p${at}`, prng.bytes(32)),
    lies: (at >= n - f && at < n) || at >= n + joiners,
    joins: at >= n,
  }));
  const keys = roles.map(({ identity }) => identity);
  const [staying, leaving, joining] = [keys.slice(0, n - f), keys.slice(n - f, n), keys.slice(n)];
  const sign = (cluster: ClusterDefinition, key: Identity): ClusterDefinition => signCluster(cluster, key);
  const founders = [...staying, ...leaving];
  const cards = founders.map((key) => cardOf(key, recordFrom === 1));
  const first = founders.reduce(sign, initCluster(cards, { name: 'ledger', ordered: true }));
  const gone = leaving.map(({ name }) => name);
  const unsigned = nextCluster(first, {
    cards: [...(recordFrom === 2 ? staying : []), ...joining].map((key) =>
      cardOf(key, recordFrom !== 'never'),
    ),
    without: gone,
    givenUp: gone,
  });
  const signed = [...staying, ...joining].reduce(sign, unsigned);
  return { roles, first, next: staying.reduce((next, key) => approveCluster(first, next, key), signed) };
}

/** A card without a record key is that of an earlier release. */
function cardOf(key: Identity, hasRecordKey: boolean): Card {
  const card = makeCard(key, [`${key.name}.invalid:7400`]);
  const { name, publicKey, addresses, signature } = card;
  return hasRecordKey ? card : { name, publicKey, addresses, signature };
}
