// The member of `data/make-cluster.mjs` does nothing twice, and its backup replays.
import { serveHttp } from 'quorumcast';
import { bounded, cli, copyOf, ends, jsonOf, say, textOf } from './kit.mjs';
import { openSolo, PAYMENTS } from './solo.mjs';

export async function sayStoredCluster() {
  const folder = copyOf('cluster', 'cluster');
  const { node, bank, tally, pay } = await openSolo(folder);
  say('a cluster, its epoch', node.epochs().epoch);
  say('a cluster, a kept key with its result', await pay('short'));
  await ends('a cluster, a kept key without it', () => pay('long'));
  await ends('a cluster, a kept key for another command', () => bank.submit(PAYMENTS.long, { idempotencyKey: 'short' }));
  await ends('a cluster, a released key', () => pay('temporary-1'));
  say('a cluster, the balances', Object.values(PAYMENTS).map(({ to }) => [to, bank.get(['balance', to])]));

  await ends('a plain object, a throw', () => tally.submit(-1));
  say('a plain object, a retry and a new command', [await tally.submit(5, { idempotencyKey: 'five' }), await tally.submit(1)]);
  say('a plain object is exact', [tally.state.first === tally.state.second, Object.is(tally.state.zero, -0), 'absent' in tally.state]);

  say('a dropped broadcast, its retry', (await node.broadcast('an order', { idempotencyKey: 'order 1' })).seq === jsonOf('cluster/facts.json').seq);
  await ends('a dropped broadcast, its key for another', () => node.broadcast('another order', { idempotencyKey: 'order 1' }));
  await ends('a topic of the last epoch', () => node.agree('leader', 'ben', bounded()));
  await ends('a new topic', () => node.agree('leader 2', 'ben', bounded()));

  const server = await serveHttp(node, { listen: '127.0.0.1:26995' });
  const statusWith = async (token) => (await fetch('http://127.0.0.1:26995/v1/status', { headers: { authorization: `Bearer ${token}` } })).status;
  say('the token of the last run, and the new one', [await statusWith(textOf('cluster/anna/http/token').trim()), await statusWith(server.token)]);
  await server.close();
  await node.close();

  const check = (...words) => cli([...words, 'backup', '--cluster', 'cluster.json', '--json'], { cwd: folder });
  say('the backup is whole', (await check('backup', 'verify')).code);
  const { code, json } = await check('record', 'audit', '--replay', '--machine', 'bank');
  say('its record replays', [code, json.find(({ event }) => event === 'replayed')?.commands]);
}
