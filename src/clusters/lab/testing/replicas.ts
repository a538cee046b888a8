import type { Node } from '../../../node/node.ts';
import { Replica } from '../../machine/replica/replica.ts';
import type { VirtualWorld } from './world.ts';

/** The correct members that are up. */
export function runningNodes(world: VirtualWorld): Node[] {
  const { committee, byzantine } = world.plan;
  return committee.ids.flatMap((id) => (world.isDown(id) || byzantine.has(id) ? [] : [world.node(id)]));
}

/** The replicas of all state machines at the correct members that are up. */
export function runningReplicas(world: VirtualWorld): Replica[] {
  return runningNodes(world).flatMap(({ machines }) => machines.all.filter((one) => one instanceof Replica));
}
