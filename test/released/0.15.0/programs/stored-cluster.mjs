// The member of `data/make-cluster.mjs` goes on with its plain object, its topics and its cursors.
import { shown } from '../data/views.mjs';
import { bounded, cli, copyOf, ends, jsonOf, say, take } from './kit.mjs';
import { openSolo } from './solo.mjs';

export async function sayStoredCluster() {
  const folder = copyOf('cluster', 'cluster');
  const { node, tally } = await openSolo(folder);
  say('a cluster, its epoch', node.epochs().epoch);
  await ends('a plain object, a throw', () => tally.submit(['ben', -1]));
  say('a plain object, a retry and a new command', [await tally.submit(['ben', 5], { idempotencyKey: 'five' }), await tally.submit(['zoë', 1])]);
  say('a plain object, its state', [...tally.state]);
  for (const [reader, from] of Object.entries(jsonOf('cluster/facts.json').cursors))
    say(`a cluster, after a cursor of ${reader}`, shown((await take(node[reader]({ from }), 1))[0]));
  say('a topic of the last epoch', await node.agree('leader', 'ben', bounded()).then(({ value }) => value, ({ code }) => code));
  await ends('a new topic', () => node.agree('leader 2', 'ben', bounded()));
  await node.close();
  say('the backup is whole', (await cli(['backup', 'verify', 'backup', '--cluster', 'cluster.json', '--json'], { cwd: folder })).code);
}
