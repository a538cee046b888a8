import type { NodeId } from '../../../base/committee/committee.ts';
import type { QuorumcastNode } from '../../../node/calls/node.ts';
import { type Node, TEST_HANDLES } from '../../../node/node.ts';
import type { TestNode } from './api.ts';
import type { VirtualWorld } from './world.ts';

const VALUES = ['id', 'name', 'cluster', 'state', 'address', 'dataDir', 'closed', 'ports'] as const;

const CALLS = Object.keys({
  whenReady: true,
  broadcast: true,
  broadcastMany: true,
  deliveries: true,
  deliveryBatches: true,
  ordered: true,
  orderedBatches: true,
  receipt: true,
  consumers: true,
  deleteConsumer: true,
  usedKey: true,
  delivery: true,
  agree: true,
  agreement: true,
  agreements: true,
  peers: true,
  inspect: true,
  evidence: true,
  status: true,
  addEventListener: true,
  removeEventListener: true,
  drain: true,
  skip: true,
  resume: true,
} satisfies Record<Exclude<keyof QuorumcastNode & string, (typeof VALUES)[number] | 'close'>, true>);

/**
 * Returns a stable handle for a member's current node. Each restart creates a new node, while tests keep using the
 * handle.
 */
export function handleOf(world: VirtualWorld, id: NodeId): TestNode {
  const node = (): Node => world.node(id);
  const close = (): ReturnType<TestNode['close']> => world.shutDown(id);
  const handle: Partial<TestNode> = {
    close,
    [Symbol.asyncDispose]: async (): Promise<void> => void (await close()),
    get delivered(): TestNode['delivered'] {
      return world.delivered(id);
    },
  };
  for (const name of VALUES) Object.defineProperty(handle, name, { get: () => node()[name] });
  for (const name of CALLS) {
    const call = (...given: unknown[]): unknown => Reflect.apply(Reflect.get(node(), name), node(), given);
    Object.defineProperty(handle, name, { value: call, writable: true, configurable: true });
  }
  TEST_HANDLES.add(handle);
  return handle as TestNode;
}
