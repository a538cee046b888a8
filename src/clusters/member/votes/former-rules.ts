// What a member's machines know of their rules.

import type { Node } from '../../../node/node.ts';
import type { Machine } from '../../machine/executor/machine.ts';
import { Replica } from '../../machine/replica/replica.ts';

/** Returns a rules file from the state of a machine in which it is in force. A member that has fetched its state has no other copy. */
export function fileInForce(node: Node, digest: string): Uint8Array | undefined {
  for (const replica of node.machines.all) {
    const isReadable = replica instanceof Replica && replica.isCurrent;
    const file = isReadable ? replica.served?.machine.rulesFile(digest) : undefined;
    if (file !== undefined) return file;
  }
  return undefined;
}

/** Undefined if this member lacks the present state. */
export function currentMachine(node: Node, name: string): Machine | undefined {
  const replica = node.machines.get(name);
  return replica instanceof Replica && replica.isCurrent ? replica.served?.machine : undefined;
}
