// One member of a ledger for clients. The same process also measures how fast it can do nothing but verify.
import { generateKeyPairSync, randomBytes, sign, verify } from 'node:crypto';
import { createNode, Refusal, replicate, serveHttp, servePublic } from '../../dist/index.js';
import { serve } from '../cluster/calls.mjs';

const OPENING_BALANCE = 1_000_000;
/** The length of the signed bytes of a transfer. */
const SIGNED_BYTES = 195;

const rules = {
  name: 'ledger',
  clients: true,
  transact(tx, { to, amount }, { client }) {
    const left = (tx.get(['balance', client]) ?? OPENING_BALANCE) - amount;
    if (left < 0) throw new Refusal('no-funds');
    tx.put(['balance', client], left);
    tx.put(['balance', to], (tx.get(['balance', to]) ?? OPENING_BALANCE) + amount);
    return { left };
  },
};

let ledger;

serve({
  /** Returns the addresses of its listeners: the operator's, one without limits, and one with the default limits. */
  async start({ clusterFile, keyFile, dataDir }) {
    const node = await createNode({ cluster: clusterFile, identity: keyFile, dataDir });
    ledger = await replicate(node, rules);
    await ledger.clients.seal({ time: 1 });
    const listen = '127.0.0.1:0';
    const servers = await Promise.all([
      serveHttp(node, { listen }),
      servePublic(node, { listen, values: true, rate: 1_000_000, keyRate: 1_000_000 }),
      servePublic(node, { listen, proxies: ['127.0.0.1'] }),
    ]);
    const [operator, unlimited, limited] = servers.map(({ address }) => address);
    return { operator, unlimited, limited, token: servers[0].token };
  },
  seal: () => ledger.clients.seal(),
  /** The messages that were ordered, and the blocks of 512 bytes that this process has written. */
  activity: () => ({ ordered: ledger.status().index, blocks: process.resourceUsage().fsWrite }),
  sync: async () => void (await ledger.sync()),
  /** Verifies with keys that are imported already, and returns the signatures a second and the microseconds of each. */
  verify(ms) {
    const signed = Array.from({ length: 64 }, () => {
      const { publicKey, privateKey } = generateKeyPairSync('ed25519');
      const message = randomBytes(SIGNED_BYTES);
      return [message, publicKey, sign(null, message, privateKey)];
    });
    const [beganMs, before] = [performance.now(), process.cpuUsage()];
    let count = 0;
    for (; performance.now() - beganMs < ms; count += 1)
      if (!verify(null, ...signed[count % signed.length])) throw new Error('a true signature was refused');
    const { user, system } = process.cpuUsage(before);
    return { perSecond: (1_000 * count) / (performance.now() - beganMs), cpuMicros: (user + system) / count };
  },
});
