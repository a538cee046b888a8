// A list that all members share and take tickets from, with a record of when who asked and was answered.
import { hrtime } from 'node:process';
import { replicate } from '../../../dist/clusters/member/replicate.js';

/** @import { ClusterNode } from '../../../dist/clusters/member/epochs/internals.js' */
/** @import { StateMachine } from '../../../dist/clusters/machine/executor/rules/rules.js' */
/** @import { Operation } from './history.ts' */

/** @type {StateMachine<string[], string, number>} */
const TICKETS = {
  name: 'tickets',
  initial: () => [],
  apply: (taken, id) => taken.push(id),
};

/** @typedef {(operation: Operation) => void} Record told twice of each operation: when it begins, and with its answer */

/** @param {ClusterNode} node @param {Record} record */
export async function openTickets(node, record) {
  const shared = await replicate(node, TICKETS);
  const member = node.name;
  let resting = false;

  /** @param {number} count */
  const take = async (count) => {
    const id = `${member}/${process.pid}/${count}`;
    const begun = /** @type {const} */ ({ kind: 'take', member, id, invokedNs: hrtime.bigint() });
    record({ ...begun, respondedNs: undefined, ticket: undefined });
    const ticket = await shared.submit(id);
    record({ ...begun, respondedNs: hrtime.bigint(), ticket });
  };
  const count = async () => {
    const begun = /** @type {const} */ ({ kind: 'count', member, invokedNs: hrtime.bigint() });
    await shared.sync();
    const tickets = shared.state.length;
    record({ ...begun, respondedNs: hrtime.bigint(), tickets });
  };
  const work = async () => {
    for (let turn = 1; !resting; turn += 1) {
      await take(turn);
      await count();
    }
  };
  const working = work();
  return {
    /** Takes no more, and says who has which ticket. */
    async taken() {
      resting = true;
      await working;
      await shared.sync();
      return [...shared.state];
    },
  };
}
