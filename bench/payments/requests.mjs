// For each system: how a payment is signed, where it is posted, and what an accepted one is answered with.
import { randomBytes, sign } from 'node:crypto';
import { COMMANDS, signTransfer } from '../clients/wallets.mjs';

export async function sealAt(address) {
  const response = await fetch(`http://${address}/v1/machines/ledger/seal`);
  if (!response.ok) throw new Error(`${address} has no seal: ${await response.text()}`);
  return response.json();
}

const AMOUNT_ONE = Buffer.from([0, 0, 0, 1]);

export const REQUESTS = {
  quorumcast: {
    probe: '/readyz',
    path: `${COMMANDS}?timeout=60s`,
    async signer(address) {
      const seal = await sealAt(address);
      return (from, to) => signTransfer(from, to, seal);
    },
    isAccepted: (response) => response.includes('"result":{"left":'),
  },
  cometbft: {
    probe: '/health',
    path: '/',
    /** cometbft/ledger.go describes the layout. */
    signer: () => (from, to) => {
      const [sender, recipient] = [from, to].map(({ client }) => Buffer.from(client, 'hex'));
      const payment = Buffer.concat([sender, randomBytes(16), recipient, AMOUNT_ONE]);
      const tx = Buffer.concat([payment, sign(null, payment, from.privateKey)]).toString('base64');
      return { jsonrpc: '2.0', id: 1, method: 'broadcast_tx_commit', params: { tx } };
    },
    /** Only an executed payment has the event. The code is also 0 in the empty result of a payment that CheckTx has refused. */
    isAccepted: (response) => response.includes('"type":"payments"'),
  },
};
