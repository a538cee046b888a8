// Dry runs and outcomes by their ids, through the client, both listeners and the command line.

import { afterAll, beforeAll, expect, test } from 'vitest';
import { generateKey } from '../../../src/client.ts';
import { jsonLines, quorumcast } from '../../kit/cli.ts';
import { liarBefore, startCluster, user } from '../../kit/client.ts';
import { serveOpen } from '../../kit/open-http.ts';
import { listen } from '../../kit/public-http.ts';

let stage: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  stage = await startCluster();
});
afterAll(() => stage.close());

const userAt = (urls = stage.urls, key = generateKey()) => user({ digest: stage.digest, urls, key });

test('a client tries commands, as far as the listener shows their keys and within its rate', async () => {
  const { client, key } = userAt();
  await client.submit({ add: 1 });
  expect(await client.dryRun({ add: 2 })).toMatchObject({ dryRun: true, member: 'p0', result: 3 });
  expect(await client.dryRun({ add: -2 })).toMatchObject({ dryRun: true, refused: 'negative' });
  for (const values of [false, ['other']]) {
    const { address } = await listen(stage.nodes[0], { values });
    await expect(userAt([`http://${address}`], key).client.dryRun({ add: 0 })).rejects.toMatchObject({
      message: expect.stringContaining('may read only public keys'),
      definite: true,
      retryable: false,
    });
  }
  const { post } = await listen(stage.nodes[0], { values: ['count'], rate: 2 });
  const statuses = [];
  const long = { client: key.publicKey, command: { add: 1, note: 'x'.repeat(8_000) } };
  for (const body of [{ client: 'p0', command: {} }, { ...long, command: 'x'.repeat(8_500) }, long, long])
    statuses.push((await post('/v1/machines/counter/dry-run', body)).status);
  expect(statuses).toEqual([400, 413, 200, 429]);
});

test('only its client finds an outcome, and no liar hides or changes it', async () => {
  const { client, key } = userAt();
  const [first, other] = [await client.submit({ add: 1 }), await client.submit({ add: 2 })];
  const { outcome: refusal } = await client.submit({ add: -9 }).catch((error) => error);
  expect(await client.outcome(refusal.id)).toMatchObject({ refused: 'negative', command: { add: -9 } });
  expect(await client.outcome('0'.repeat(32))).toBeUndefined();
  const { post } = await listen(stage.nodes[0]);
  const stolen = { client: key.publicKey, id: first.id, signature: first.signature };
  expect((await post('/v1/machines/counter/outcome', stolen)).status).toBe(400);

  for (const outcome of [null, other, { ...first, result: 7 }, { ...first, command: { add: 7 } }]) {
    const liar = await liarBefore(stage.urls.p0, { outcome: () => ({ outcome }) });
    const found = await userAt({ p0: liar.url, p1: stage.urls.p1 }, key).client.outcome(first.id);
    expect(found).toMatchObject({ member: 'p1', command: { add: 1 }, result: 1, expires: first.expires });
  }
});

test('the command line tries commands and finds outcomes', async () => {
  const { address } = await serveOpen(stage.nodes[0], { listen: '127.0.0.1:0' });
  const state = (...args) => quorumcast(['state', ...args, '--http', `http://${address}`]);
  const { client, id } = await userAt().client.submit({ add: 4 });
  const tried = (command) => state('submit', command, '--dry-run', '--client', client);
  expect(await tried('{"add":1}')).toMatchObject({
    code: 0,
    stdout: '5\n',
    stderr: expect.stringContaining('p0 alone'),
  });
  expect(await tried('{"add":-5}')).toMatchObject({ code: 1, stderr: expect.stringContaining('negative') });
  expect((await state('submit', '{}', '--client', client)).stderr).toContain('needs --dry-run');
  const { stdout } = await state('outcome', id, '--client', client, '--json');
  expect(jsonLines(stdout)).toMatchObject([
    { machine: 'counter', id, result: 4, receipt: expect.any(String) },
  ]);

  expect((await state('query', 'mine', '--client', client)).stdout).toBe('4\n');
  expect((await state('query', 'mine')).stderr).toContain('sign the query');
  for (const user of ['alice', 'alice@p0'])
    expect((await state('submit', '{"add":1}', '--as', user)).stderr).toContain(
      'not a member of `quorumcast dev`',
    );

  const key = 'ä/ &?';
  expect(await state('outcome', key)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('knows no outcome'),
  });
  await state('submit', 'null', '--key', key);
  expect(jsonLines((await state('outcome', key, '--json')).stdout)).toMatchObject([{ refused: 'exception' }]);
});
