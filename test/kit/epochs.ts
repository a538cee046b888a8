import { join } from 'node:path';
import { afterEach } from 'vitest';
import { freePorts } from '../../src/cli/member/ports.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { type NextClusterOptions, nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity, type Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import type { NodeOptions } from '../../src/clusters/host/options/api.ts';
import { startNode } from '../../src/clusters/member/create-node/create-node.ts';
import type { ClusterNode, NodeInternals } from '../../src/clusters/member/epochs/internals.ts';
import { ORDER_VERSION, type OrderVersion } from '../../src/protocol/order/versions.ts';
import { temporaryFolder } from './folder.ts';
import { withOrderVersion } from './node.ts';
import { until } from './until.ts';

export { freePorts };

const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

export const LINK_TIMES = { backoffMinMs: 10, backoffMaxMs: 50, lingerMs: 200 };

/** Members that go from epoch to epoch in this process, over loopback, at the addresses that their definition names. */
export class EpochCluster {
  readonly folder = temporaryFolder();
  readonly before: ClusterDefinition;
  readonly #keys = new Map<string, Identity>();

  private constructor(
    names: readonly string[],
    ports: readonly number[],
    ordered: boolean,
    orderVersion: OrderVersion,
    changes: 'all' | 'quorum',
  ) {
    const cards = names.map((name, i) => makeCard(this.key(name), [`127.0.0.1:${ports[i]}`]));
    let cluster = initCluster(cards, { name: 'stage', ordered, changes });
    if (orderVersion < ORDER_VERSION) cluster = withOrderVersion(cluster, orderVersion);
    for (const name of names) cluster = signCluster(cluster, this.key(name));
    this.before = cluster;
  }

  static async make(
    names: readonly string[],
    ordered = false,
    orderVersion: OrderVersion = ORDER_VERSION,
    changes: 'all' | 'quorum' = 'all',
  ): Promise<EpochCluster> {
    return new EpochCluster(names, await freePorts(names.length), ordered, orderVersion, changes);
  }

  /** The key of this name, made at the first call. */
  key(name: string): Identity {
    const known = this.#keys.get(name) ?? generateIdentity(name);
    this.#keys.set(name, known);
    return known;
  }

  card(name: string, address: string): ReturnType<typeof makeCard> {
    return makeCard(this.key(name), [address]);
  }

  /** A definition that follows, complete. `keys`: those that sign it in place of the present ones. */
  next(changes: NextClusterOptions, keys: readonly Identity[] = [], before = this.before): ClusterDefinition {
    let next = nextCluster(before, changes);
    for (const { name } of next.members) {
      next = signCluster(next, keys.find((identity) => identity.name === name) ?? this.key(name));
    }
    for (const { name } of before.members) next = approveCluster(before, next, this.key(name));
    return next;
  }

  async start(
    name: string,
    options: Partial<NodeOptions> = {},
    internals: NodeInternals = {},
  ): Promise<ClusterNode> {
    const node = await startNode(
      { cluster: this.before, identity: this.key(name), dataDir: join(this.folder, name), ...options },
      { linkTimes: LINK_TIMES, ...internals },
    );
    ends.push(() => node.close({ timeoutMs: 2_000 }));
    return node;
  }
}

/** The members of a `Scene`. */
export const NAMES = ['p0', 'p1', 'p2', 'p3'];

/** Four nodes that are linked with each other. */
export interface Scene {
  readonly stage: EpochCluster;
  readonly nodes: readonly [ClusterNode, ClusterNode, ClusterNode, ClusterNode];
}

export async function scene(internals: NodeInternals = {}): Promise<Scene> {
  const stage = await EpochCluster.make(NAMES);
  const [p0, p1, p2, p3] = await Promise.all(NAMES.map((name) => stage.start(name, {}, internals)));
  if (p0 === undefined || p1 === undefined || p2 === undefined || p3 === undefined) throw new Error('four');
  const nodes = [p0, p1, p2, p3] as const;
  await until(() => nodes.every((node) => node.state === 'ready'));
  return { stage, nodes };
}

export const addressesOf = (stage: EpochCluster, name: string): readonly string[] =>
  stage.before.memberNamed(name)?.addresses ?? [];

/** The same members in the next epoch, with an address more. */
export const moved = (stage: EpochCluster): ReturnType<EpochCluster['next']> =>
  stage.next({ addresses: new Map([['p1', [...addressesOf(stage, 'p1'), '127.0.0.1:9']]]) });
