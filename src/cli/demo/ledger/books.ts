import { type ClusterNode, QuorumcastError } from '../../../node/index.ts';
import { type Accounts, ledgerOf, type Payment } from './rules.ts';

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
  const rules = ledgerAt(node);
  const accounts = rules.initial();
  const keys = new Set<string>();
  const { delivered } = node.status();
  let index = 0;
  for await (const { senderName: from, text } of node.deliveries()) {
    index += 1;
    const { command, key } = parsed(text());
    if (command !== undefined && !keys.has(`${from} ${key}`)) {
      keys.add(`${from} ${key}`);
      try {
        rules.apply(accounts, command, { from, index });
      } catch {
        // The payment was refused: whether it is funded depends on earlier ones.
      }
    }
    if (index >= delivered) break;
  }
  return accounts;
}

/** A payment, the message that carried it, and the receipt of that. */
export interface PaymentReceipt {
  readonly payment: Payment;
  readonly payload: string;
  readonly receipt: string;
}

/** The receipt of this member's first payment, which must have been ordered. */
export async function firstReceipt(node: ClusterNode): Promise<PaymentReceipt> {
  for await (const { senderName, index, text } of node.ordered()) {
    const { command } = parsed(text());
    if (senderName === node.name && command !== undefined)
      return { payment: command, payload: text(), receipt: (await node.receipt(index)).text };
  }
  throw new QuorumcastError('ERR_CLOSED', 'the member closed before it found a payment');
}

function parsed(text: string): { readonly command?: Payment; readonly key?: string } {
  try {
    return JSON.parse(text) ?? {};
  } catch {
    return {};
  }
}
