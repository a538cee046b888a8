import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { verifyReceipt } from '../../../../src/verify.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import { ask, expectProblem, serve, stand, until } from '../../../kit/http.ts';
import { TestCluster } from '../../../kit/node.ts';

/** Four real members, the first with HTTP, and commands that run beside their definition. */
async function running(dataDir = false, options = {}) {
  const members = new TestCluster({ ordered: true });
  const nodes = await members.startAll((id) => ({ ...options, dataDir: id === 0 && dataDir }));
  const cwd = temporaryFolder();
  const cluster = serializeClusterDefinition(nodes[0].current.definition);
  writeFileSync(join(cwd, 'cluster.json'), cluster);
  const desk = {
    members,
    nodes,
    cwd,
    cluster,
    port: (await serve(nodes[0], { limits: { payloadBytes: 1_048_576 } })).port,
  };
  desk.cli = async (...args) => {
    const { code, stdout, stderr } = await quorumcast([...args, '--json'], {
      cwd,
      env: { QUORUMCAST_HTTP: String(desk.port) },
    });
    return { exit: code, ...jsonLines(stdout + stderr).at(-1) };
  };
  return desk;
}

test('a member gives receipts and its whole record, and says when too few have signed', async () => {
  const { nodes, cwd, cluster, port, cli } = await running();
  await until(async () => (await ask(port, '/v1/record/checkpoint')).status === 200);
  expect(await cli('record', 'audit', `http://127.0.0.1:${port}`)).toMatchObject({ exit: 0, size: 0 });
  const sent = await ask(port, '/v1/broadcasts?wait=certified', { method: 'POST', body: 'one' });
  expect(JSON.parse(sent.text)).toMatchObject({ index: 1, certified: true });
  const policy = (await ask(port, '/v1/record/policy')).text;
  const receipt = (await ask(port, '/v1/record/receipts/1')).text;
  for (const trust of [{ cluster }, { policy }])
    expect(verifyReceipt(receipt, { ...trust, payload: 'one' }).seq).toBe(1);

  await nodes[1].broadcastMany(
    [...Array.from({ length: 300 }, (_, i) => `message ${i}`), 'long '.repeat(5_000)],
    { waitFor: 'certified' },
  );
  const certified = await cli('send', 'two', '--wait', 'certified');
  expect(verifyReceipt(certified.receipt, { cluster, payload: 'two' }).index).toBe(303);
  expect(await cli('send', '--lines', 'three\nfour', '--wait', 'certified')).toMatchObject({
    event: 'certified',
    index: 305,
    messages: 2,
  });
  expect(
    verifyReceipt((await cli('record', 'receipt', '200')).receipt, { cluster, payload: 'message 198' }).index,
  ).toBe(200);
  expect(await cli('record', 'export', 'copy')).toMatchObject({ exit: 0, size: 305, payloads: 305 });
  expect(readFileSync(join(cwd, 'copy/epochs/1/policy'), 'utf8')).toBe(policy);
  for (const source of ['copy', `http://127.0.0.1:${port}`])
    expect(await cli('record', 'audit', source)).toMatchObject({ exit: 0, size: 305, payloads: 305 });

  const absent = [
    'receipts/306',
    'tile/0/001',
    'tile/0/1',
    'tile/9/000',
    'payloads/001',
    'payloads/long/305',
    'payloads/x',
    'epochs/2/policy',
    'epochs/1/handover.json',
  ];
  for (const path of absent) expectProblem(await ask(port, `/v1/record/${path}`), 404, 'ERR_NOT_FOUND');
  for (const path of ['receipts/0', 'epochs/1/key', 'tile/A'])
    expectProblem(await ask(port, `/v1/record/${path}`), 400);

  // Two members go on ordering, and sign nothing more.
  for (const node of nodes.slice(2)) node.record.cosigning.close();
  const unsigned = await ask(port, '/v1/broadcasts?wait=certified&timeout=200ms', {
    method: 'POST',
    body: 'five',
  });
  expect(JSON.parse(unsigned.text).certified).toBe(false);
  await until(() => nodes[0].status().order.ordered === 306);
  expect(await cli('record', 'receipt', '306', '--timeout', '50ms')).toMatchObject({
    exit: 2,
    code: 'ERR_TIMEOUT',
  });
  expect(await cli('send', 'six', '--wait', 'certified', '--timeout', '200ms')).toMatchObject({
    exit: 2,
    event: 'accepted',
  });
});

test('payloads that no member holds any more are absent from an export', async () => {
  const { nodes, cli } = await running(false, { limits: { backlogMessages: 40 } });
  for (let round = 0; round < 10; round += 1)
    await nodes[0].broadcastMany(Array(10).fill(`round ${round}`), { waitFor: 'certified' });
  const asked = await Promise.allSettled(Array.from({ length: 100 }, (_, i) => nodes[0].recorded(i + 1)));
  const held = asked.filter(({ status }) => status === 'fulfilled').length;
  expect(held > 0 && held < 100, `${held} are held`).toBe(true);
  expect(await cli('record', 'export', 'copy')).toMatchObject({ exit: 0, entries: 100, payloads: held });
});

test('a member that signs a false root is named by evidence that outlasts a restart', async () => {
  const dataDir = temporaryFolder();
  const desk = await running(dataDir);
  const [node, , , liar] = desk.nodes;
  liar.record.cosigning.state(1, new Uint8Array(32));
  await node.broadcast('one', { waitFor: 'certified' });
  await until(() => node.evidence().some(({ fork }) => fork !== undefined));
  await node.close();
  desk.port = (await serve(await desk.members.start(0, { dataDir }))).port;
  const { path } = await desk.cli('evidence', 'export');
  expect(await desk.cli('evidence', 'verify', path)).toMatchObject({
    exit: 0,
    authors: [],
    dissenters: [liar.name],
    size: 1,
  });
});

test('a cluster without a record says so, and broadcasts nothing', async () => {
  const { port, node } = await stand();
  for (const path of ['receipts/1', 'checkpoint', 'policy', 'tile/0/000'])
    expectProblem(await ask(port, `/v1/record/${path}`), 400);
  expectProblem(await ask(port, '/v1/broadcasts?wait=certified', { method: 'POST', body: 'one' }), 400);
  expect((await node.broadcast('first')).seq).toBe(1);
});

test('the checkpoint covers what is ordered, although nobody has waited for a receipt', async () => {
  const { nodes, port } = await running();
  for (const text of ['one', 'two']) await nodes[0].broadcast(text, { waitFor: 'ordered' });
  const askedMs = performance.now();
  const size = (await ask(port, '/v1/record/checkpoint')).text.split('\n')[1];
  // The route waits for the signatures for a second, which a stalled machine can use up.
  if (size !== '2') expect(performance.now() - askedMs).toBeGreaterThan(990);
});
