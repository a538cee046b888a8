import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { ClusterProcesses } from '../../../src/cli/local/cluster-processes.ts';
import { buildRules } from '../../../src/index.ts';
import { quorumcast, temporaryFolder } from '../../kit/cli.ts';
import { until } from '../../kit/http.ts';
import { newClient } from '../../kit/signing.ts';
import { ROOT } from '../../kit/tree.ts';

test('`run --public` serves the rules of docs/clusters/guides/clients.md, also after kill -9, and `state verify` checks its answers', async () => {
  const cwd = temporaryFolder();
  const [, rules] = /```js\n([\s\S]*?)```/.exec(
    readFileSync(join(ROOT, 'docs/clusters/guides/clients.md'), 'utf8'),
  );
  writeFileSync(join(cwd, 'seats.mjs'), rules);
  const { file } = await buildRules(join(cwd, 'seats.mjs'));
  const folder = await makeClusterFolder(join(cwd, 'cluster'), {
    members: 1,
    ordered: true,
    rules: { seats: file },
  });
  const start = async () => {
    const cluster = await ClusterProcesses.start(folder, { publicPorts: new Map([['p0', 0]]) });
    onTestFinished(() => cluster.stopAll());
    await cluster.ready();
    const [member] = cluster.members;
    await until(async () => (await fetch(`${member.public}/readyz`)).ok);
    const ask = async (path, body) => {
      const init = body && { method: 'POST', body: JSON.stringify(body) };
      return (await fetch(`${member.public}/v1/machines/seats/${path}timeout=60s`, init)).json();
    };
    return { member, ask };
  };

  const first = await start();
  const [ann, bob, seal] = [newClient(), newClient(), await first.ask('seal?time=1&')];
  const [hers, his] = [ann, bob].map((client) => client.sign(seal, 12, { expires: seal.now + 600_000 }));
  const taken = await first.ask('commands?', hers);
  process.kill(first.member.pid, 'SIGKILL');
  await first.member.exited;

  const { ask } = await start();
  expect((await ask('commands?', his)).refused).toBe('taken');
  const again = await ask('commands?', hers);
  expect([again.refused, again.index > taken.index]).toEqual([undefined, true]);
  const proven = await ask(`proof?key=${encodeURIComponent('["seat",12]')}&index=${again.index}&`);
  expect(proven.value).toBe(ann.key);

  const verify = (answer) => {
    writeFileSync(join(cwd, 'answer.json'), JSON.stringify(answer));
    return quorumcast(['state', 'verify', 'answer.json', '--cluster', folder.clusterFile], { cwd });
  };
  expect((await verify(taken)).stdout).toContain(`the client ${ann.key} submitted`);
  expect((await verify(proven)).code).toBe(0);
  for (const lie of [
    { ...taken, client: bob.key },
    { ...proven, now: proven.now + 1 },
  ])
    expect((await verify(lie)).code).not.toBe(0);
});
