import { expect, test } from 'vitest';
import { Samples } from '../../../../src/clusters/server/metrics/samples.ts';
import { ask, stand, until } from '../../../kit/http.ts';

const NONE = { accepted: 0, refused: 0, rejected: 0, latencyMs: 0 };
const IDLE = { commands: NONE, queries: NONE, readers: 0 };

test('a sample has the rate and the mean latency since the one before', () => {
  const samples = new Samples();
  samples.record({ margin: 1, delivered: 500 }, IDLE, 1_000);
  samples.onDelivered(10);
  samples.onDelivered(30);
  samples.record({ margin: 0, delivered: 510 }, IDLE, 3_000);
  samples.record({ margin: -1, delivered: 510 }, IDLE, 8_000);
  expect(samples.recent(9_000)).toMatchObject([
    { agoMs: 8_000, margin: 1 },
    { agoMs: 6_000, margin: 0, rate: 5, latencyMs: 20 },
    { agoMs: 1_000, margin: -1, rate: 0 },
  ]);
});

test('a sample has the rates of calls by outcome, and the mean latency of those that were answered', () => {
  const samples = new Samples();
  const status = { margin: 1, delivered: 0 };
  samples.record(status, { ...IDLE, commands: { ...NONE, accepted: 10, latencyMs: 1_000 } }, 0);
  const commands = { accepted: 16, refused: 2, rejected: 4, latencyMs: 1_400 };
  samples.record(status, { ...IDLE, commands, readers: 7 }, 2_000);
  const { commands: rates, queries, readers } = samples.recent(2_000)[1];
  expect(rates).toEqual({ accepted: 3, refused: 1, rejected: 2, latencyMs: 50 });
  expect([queries, readers]).toEqual([{ accepted: 0, refused: 0, rejected: 0 }, 7]);
});

test('a change of epoch draws no dip of the margin, unless the links stay down', () => {
  const samples = new Samples();
  const looks = [{ margin: 1 }, { margin: -2, switching: true }, { margin: -2 }];
  for (const [at, look] of looks.entries()) samples.record({ ...look, delivered: 0 }, IDLE, 2_000 * at);
  expect(samples.recent(4_000).map(({ margin }) => margin)).toEqual([1, 1, -2]);
});

test('samples are kept for two minutes', () => {
  const samples = new Samples();
  for (let nowMs = 0; nowMs <= 600_000; nowMs += 2_000)
    samples.record({ margin: 1, delivered: 0 }, IDLE, nowMs);
  expect(samples.recent(600_000)).toHaveLength(61);
  expect(samples.recent(719_000)).toMatchObject([{ agoMs: 119_000, margin: 1, rate: 0 }]);
});

test('a server samples its node from its start on', async () => {
  const { node, port } = await stand();
  await node.broadcast('one', { waitFor: 'delivered' });
  const read = async () => JSON.parse((await ask(port, '/v1/samples')).text).samples;
  await until(async () => (await read()).length > 1);
  const [first, second] = await read();
  expect(first).toEqual({ agoMs: expect.any(Number), margin: 0, readers: 0 });
  expect(second.rate).toBeGreaterThan(0);
});
