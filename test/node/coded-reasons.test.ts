import { expect, test } from 'vitest';
import { parseJson } from '../../src/clusters/server/http/body.ts';
import { Health } from '../../src/node/calls/health.ts';
import { LagMonitor } from '../../src/node/lag-monitor.ts';

test('a member gives a code with each reason that its clients act on', () => {
  const health = new Health(0, { state() {}, warn() {} });
  health.replaced(1, 'p1', 0);
  const peers = [{ id: 1, name: 'p1', connected: false, reason: 'timeout' }];
  expect(health.codedReasons(peers, 1)).toMatchObject([
    { code: 'key-used-twice' },
    { code: 'away', member: 'p1' },
  ]);
  const lagCodes = (closedPerSecond: number) => {
    const lag = new LagMonitor();
    for (const s of [0, 1, 2])
      lag.sample([{ base: 1 + s * closedPerSecond, behind: 100 - s * closedPerSecond }], s * 1_000);
    return lag.codedReasons.map(({ code }) => code);
  };
  expect([0, 10].flatMap(lagCodes)).toEqual(['behind', 'catching-up']);
  expect.assertions(3);
  try {
    parseJson(Buffer.from('{'));
  } catch (problem) {
    expect(problem.toJSON().reasonCode).toBe('invalid-body');
  }
});
