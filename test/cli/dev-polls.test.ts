import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { SourceWatch } from '../../src/cli/dev/source-watch.ts';
import { awaitEarlierVotes } from '../../src/cli/dev/vote.ts';
import { askEach, VoteWait } from '../../src/cli/dev/vote-wait.ts';
import { listMachines } from '../../src/cli/state/client.ts';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { makeCard } from '../../src/clusters/host/membership/identity/card.ts';
import { Identity } from '../../src/clusters/host/membership/identity/identity.ts';
import { bankRules } from '../kit/deployment.ts';

/** A member whose HTTP interface is this listener. */
async function memberWith(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  return { http: `http://127.0.0.1:${server.address().port}` };
}

test('an earlier vote is not over while a machine loads its rules', async () => {
  const card = makeCard(new Identity('ann', new Uint8Array(32).fill(1)), ['ann.invalid:7400']);
  const first = initCluster([card], { name: 'club', ordered: true, rules: { ledger: bankRules(1) } });
  const definition = serializeClusterDefinition(nextCluster(first, { rules: { ledger: bankRules(2) } }));
  const versions = [1, 1, 2];
  const answers = {
    '/v1/proposals': () => ({ epoch: 2, proposals: [] }),
    '/v1/epochs/present': () => ({ definition }),
    '/v1/machines': () => ({
      machines: [{ name: 'ledger', state: 'running', version: versions.shift(), waitsFor: [], reasons: [] }],
    }),
  };
  const members = [await memberWith(({ url }, response) => response.end(JSON.stringify(answers[url]())))];
  const wait = new VoteWait(undefined, members, new SourceWatch(), new AbortController().signal);
  await awaitEarlierVotes(members, [{ machine: 'ledger' }], wait, Number.POSITIVE_INFINITY);
  expect(versions).toEqual([]);
});

test('a running member that misses requests is busy, not absent, also if it is the only one', async () => {
  let missed = 0;
  const member = await memberWith(({ socket }, response) => {
    if (missed++ < 3) socket.destroy();
    else response.end('{"machines":[]}');
  });
  expect(await askEach([{ ...member, running: true }], listMachines)).toEqual([[]]);
  missed = 0;
  await expect(askEach([{ ...member, running: false }], listMachines)).rejects.toMatchObject({
    code: 'ERR_NOT_READY',
  });
});

test('a member that did not answer is asked only for a sign of life, until it gives one', async () => {
  const paths: string[] = [];
  let manner = 'closes';
  const members = [
    await memberWith((_, response) => response.end('{"machines":[]}')),
    await memberWith(({ url, socket }, response) => {
      if (manner === 'closes') socket.destroy();
      else paths.push(url);
      if (manner === 'answers') response.end('{"machines":[]}');
    }),
  ];
  const counts = [];
  for (manner of ['closes', 'hangs', 'answers', 'answers'])
    counts.push((await askEach(members, listMachines)).length);
  expect(counts).toEqual([1, 1, 2, 2]);
  expect(paths).toEqual(['/v1/status', '/v1/status', '/v1/machines', '/v1/machines']);
});
