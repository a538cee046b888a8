import { expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../src/clusters/host/platform/machine.ts';
import { commandsIn } from '../../../src/clusters/machine/executor/describe.ts';
import { BinaryMessages, lineOf } from '../../../src/clusters/machine/executor/model/messages.ts';
import { Refusal, replicate } from '../../../src/index.ts';
import { readOutcomes } from '../../../web/node/outcomes.ts';
import { EpochCluster } from '../../kit/epochs.ts';
import { ask, serve, until } from '../../kit/http.ts';
import { newClient, relayed } from '../../kit/signing.ts';

const STATUS = { name: 'state', form: 'keys', ready: true, index: 100, outcomes: { base: 0 } };
const at = (index: number, count = 1) => ({ machine: 'state', index, count });
const kindsOf = (outcomes, message) => outcomes.get(message)?.verdicts.map(({ kind }) => kind);
const listOf = (lines: string[]) =>
  new BinaryMessages('state', MACHINE_PLATFORM).encodeCommands('0'.repeat(32), 1, lines);

test('each command gets its own outcome, also if a message spans pages of the history', async () => {
  const node = await (await EpochCluster.make(['p0'], true)).start('p0');
  const machine = await replicate(node, {
    transact(_tx, length) {
      if (length < 0) throw new Refusal('negative');
      return 'x'.repeat(length);
    },
  });
  await until(() => machine.status().outcomes !== undefined);
  const keyed = lineOf('2', 'f'.repeat(32));
  const client = newClient();
  const payloads = [
    listOf(['1', '-1', keyed, keyed]),
    relayed([client.sign({ log: 'another', now: 0, version: 1 }, 3)]),
    listOf([...Array(20).fill('60000'), '-1']),
  ];
  expect(commandsIn(payloads[1]).commands).toEqual([{ json: '3', client: client.key }]);
  for (const payload of payloads) await node.broadcast(payload);
  await machine.sync();
  const { index: end } = await machine.submitWithReceipt(0);
  const messages = [];
  for await (const { index, payload } of node.ordered({ from: 'start' })) {
    if (index === end) break;
    const list = commandsIn(payload);
    if (list !== undefined) messages.push(at(index, list.commands.length));
  }

  const { port } = await serve(node);
  const cursors = [];
  const readHistory = async (name, after, cursor) => {
    cursors.push(cursor);
    const query = `after=${after}${cursor ? `&cursor=${cursor}` : ''}`;
    return JSON.parse((await ask(port, `/v1/machines/${name}/history?${query}`)).text);
  };
  let outcomes = new Map();
  await until(async () => {
    outcomes = await readOutcomes(outcomes, messages, [machine.status()], readHistory);
    return messages.every((message) => outcomes.get(message)?.isFinal);
  });
  expect(cursors).toContainEqual(expect.any(String));
  const [mixed, signed, long] = messages.map((message) => outcomes.get(message).verdicts);
  expect(mixed).toEqual([
    { kind: 'accepted', json: '"x"', isCut: false },
    { kind: 'refused', code: 'negative' },
    { kind: 'accepted', json: '"xx"', isCut: false },
    { kind: 'skipped' },
  ]);
  expect(signed).toEqual([{ kind: 'skipped' }]);
  expect(long.map(({ isCut, code }) => isCut ?? code)).toEqual([...Array(20).fill(true), 'negative']);
  expect(long.map(({ json }) => json).join('').length).toBeLessThanOrEqual(32_768);
});

test('a command that the history has not reached, or lacks, is not reported as not run', async () => {
  const messages = [at(3), at(7), at(20), at(101)];
  const status = { ...STATUS, outcomes: { base: 5 } };
  const outcomes = await readOutcomes(new Map(), messages, [status], async (_name, after) => ({
    index: Math.max(after, 10),
    gap: after < 10,
    calls: [],
    next: 4,
    size: 4,
  }));
  expect(messages.map((message) => kindsOf(outcomes, message))).toEqual([
    ['unknown'],
    ['unknown'],
    ['pending'],
    undefined,
  ]);
});

test('a reading requests few pages, continues after a failure, and forgets messages that are not listed', async () => {
  const messages = [1, 2, 3, 4, 5].map((index) => at(index));
  const asked = [];
  const oneCall = async (_name, after) => {
    asked.push(after);
    const calls = [{ index: after + 1, outcome: { position: 0 } }];
    return { index: after + 1, gap: false, calls, next: after + 1, size: 100 };
  };
  const first = await readOutcomes(new Map(), messages, [STATUS], oneCall);
  expect(asked).toEqual([0, 1, 2]);
  const failed = await readOutcomes(first, messages, [STATUS], () => Promise.reject(new Error('offline')));
  const last = await readOutcomes(failed, messages.slice(2), [STATUS], oneCall);
  expect(asked).toEqual([0, 1, 2, 3, 4]);
  expect([...last.keys()].map((message) => kindsOf(last, message))).toEqual(Array(3).fill(['accepted']));
});
