import { MACHINE_PLATFORM } from '../../clusters/host/platform/machine.ts';
import { Machine } from '../../clusters/machine/executor/machine.ts';
import { MachineMessages } from '../../clusters/machine/executor/outgoing.ts';
import { checkRules } from '../../clusters/machine/executor/rules/check-rules.ts';
import type { ClusterNode } from '../../clusters/member/epochs/internals.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { type Accounts, ledgerOf, type Payment } from './ledger-rules.ts';

/** The accounts at one member. */
export interface Books {
  /** The balances by the total order. */
  readonly ordered: Accounts;
  /** The balances by the order in which this member happened to deliver the messages. */
  readonly delivered: Accounts;
  /** Number of messages with an index in the total order. */
  readonly index: number;
}

/** The rules of the ledger among the members of this node's cluster. */
export function ledgerAt(node: ClusterNode): ReturnType<typeof ledgerOf> {
  return ledgerOf([node, ...node.peers()].map(({ name }) => name).sort());
}

/** The result of the same rules without the total order, as for a program that reads `deliveries()`. */
export async function asDelivered(node: ClusterNode): Promise<Accounts> {
  const machine = new Machine({
    rules: checkRules(ledgerAt(node)),
    // An empty store is enough: nothing is ever committed, so the machine keeps all writes in memory.
    store: { get: () => undefined, range: () => [] },
    platform: MACHINE_PLATFORM,
    self: node.name,
    origin: node.cluster.name,
  });
  // Give no member names, so that the machine ignores requests for seals.
  const epoch = { number: 1, names: [], f: node.cluster.f };
  const { delivered } = node.status();
  let index = 0;
  for await (const { senderName: from, payload } of node.deliveries()) {
    index += 1;
    machine.apply({ payload, from, index, epoch });
    if (index >= delivered) break;
  }
  return machine.query('accounts', []) as Accounts;
}

/** A payment, the message that carried it, and the receipt of that. */
export interface PaymentReceipt {
  readonly payment: Payment;
  /** The message's bytes as a Latin-1 string, so that they survive the JSON channel between processes. */
  readonly payload: string;
  readonly receipt: string;
}

/** The receipt of this member's first payment, which must have been ordered. */
export async function firstReceipt(node: ClusterNode): Promise<PaymentReceipt> {
  const { binary } = new MachineMessages(checkRules(ledgerAt(node)), MACHINE_PLATFORM);
  for await (const { senderName, index, payload } of node.ordered()) {
    const message = senderName === node.name ? binary.decode(payload) : undefined;
    if (message?.kind !== 'commands') continue;
    return {
      payment: message.commands[0]?.command as Payment,
      payload: Buffer.from(payload).toString('latin1'),
      receipt: (await node.receipt(index)).text,
    };
  }
  throw new QuorumcastError('ERR_CLOSED', 'the member closed before it found a payment to get a receipt for');
}
