// The arguments and results of queries arrive as they were, or are refused. No broadcast passes for a command.
import { describe, expect, onTestFinished, test } from 'vitest';
import { openMachine, replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';
import { rulesFile } from '../../../kit/deployment.ts';
import { EpochCluster } from '../../../kit/epochs.ts';
import { ask, serve } from '../../../kit/http.ts';

const VALUES = `{
  map: new Map([['ann', 5]]), set: [new Set(['ann'])], nan: { total: 0 / 0 }, infinite: -1 / 0,
  bytes: new Uint8Array(1), call: { get: () => 1 },
  kept: { at: new Date(0), none: undefined, list: [null, undefined, {}], row: new (class { id = 1 })() },
}`;
const SOURCE = `{
  clients: true, publicAccess: {}, transact() {},
  queries: { value: (view, name) => (${VALUES})[name], echo: (view, ...args) => args.map((arg) => typeof arg) },
  clientQueries: { value: (view, name) => (${VALUES})[name] },
}`;
const evaluated = (source: string) => new Function(`return ${source}`)();
const { kept, ...LOSSY } = evaluated(VALUES);
const KEPT = { at: '1970-01-01T00:00:00.000Z', list: [null, null, {}], row: { id: 1 } };

async function clusterOf(options) {
  const cluster = await createTestCluster({ n: 1, ordered: true, ...options });
  onTestFinished(() => cluster.close());
  return cluster;
}

test('agreed rules refuse what JSON would change, as an argument and as a result', async () => {
  const cluster = await clusterOf({ rules: { state: rulesFile(SOURCE) } });
  const machine = await openMachine(cluster.node(0), 'state');
  for (const [name, value] of Object.entries(LOSSY)) {
    expect(() => machine.query('value', name)).toThrow('JSON cannot hold');
    await expect(machine.queryAsync('value', name)).rejects.toThrow('JSON cannot hold');
    expect(() => machine.query('echo', 1, value)).toThrow('JSON cannot hold');
  }
  expect(machine.query('value', 'kept')).toEqual(KEPT);
  expect(machine.query('echo', undefined, new Date(0), kept)).toEqual(['undefined', 'string', 'object']);
});

test.each(['agreed rules', 'functions'])('a client of %s gets no emptied result', async (form) => {
  const cluster = await clusterOf(form === 'functions' ? {} : { rules: { state: rulesFile(SOURCE) } });
  const node = cluster.node(0);
  await (
    await (form === 'functions' ? replicate(node, evaluated(SOURCE)) : openMachine(node, 'state'))
  ).sync();
  const client = cluster.client('anna');
  for (const [name, value] of Object.entries(LOSSY)) {
    await expect(client.query('value', name)).rejects.toMatchObject({ code: 'ERR_REFUSED' });
    await expect(client.query('value', value)).rejects.toMatchObject({ code: 'ERR_USAGE' });
  }
  expect((await client.query('value', 'kept')).result).toEqual(KEPT);
});

test('HTTP refuses such a result of functions, and a broadcast with the form of a command', async () => {
  const node = await (await EpochCluster.make(['p0'], true)).start('p0');
  await (await replicate(node, evaluated(SOURCE))).sync();
  const { port } = await serve(node);
  const query = (name) => ask(port, `/v1/machines/state/queries/value?args=["${name}"]`);
  for (const name of Object.keys(LOSSY))
    expect(await query(name)).toMatchObject({
      status: 422,
      text: expect.stringContaining('not valid JSON'),
    });
  expect(JSON.parse((await query('kept')).text).result).toEqual(KEPT);
  const body = JSON.stringify({ text: '{"machine":"bank","command":1}' });
  const headers = { 'content-type': 'application/json' };
  expect(await ask(port, '/v1/broadcasts', { method: 'POST', headers, body })).toMatchObject({
    status: 400,
    text: expect.stringContaining('ERR_USAGE'),
  });
});

describe('a broadcast', () => {
  const COMMAND = '{"machine":"bank","id":"1","command":5}';

  test('with the form of a message to a plain object is refused, however it is written', async () => {
    const node = (await clusterOf({})).node(0);
    const bank = await replicate(node, { name: 'bank', initial: () => [], apply: (all, n) => all.push(n) });
    const others = ['{ "command": null, "\\u006dachine": "bank" }', '{"machine":"later","sync":"1"}'];
    for (const payload of [COMMAND, ...others].flatMap((text) => [text, Buffer.from(text)])) {
      await expect(node.broadcast(payload)).rejects.toThrow('the form of a command');
      await expect(node.broadcastMany(['fine', payload])).rejects.toThrow('the form of a command');
    }
    await node.broadcastMany([
      `{"data":${COMMAND}}`,
      '{"machine":"bank","speed":5}',
      '{"machine"',
      ` ${COMMAND}`,
    ]);
    await bank.submit(7);
    expect(bank.state).toEqual([7]);
  });

  test('may have that form where there is no order', async () => {
    const node = (await clusterOf({ ordered: false })).node(0);
    expect((await node.broadcast(COMMAND)).seq).toBe(1);
  });
});
