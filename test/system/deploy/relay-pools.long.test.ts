import { fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../src/relay.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { isInstalled } from '../../kit/servers.mjs';
import { until } from '../../kit/until.ts';
import { openTable } from '../../relay/table.mjs';
import { startPool } from './relay-pool.ts';

type Pool = Awaited<ReturnType<typeof startPool>>;

const SIZES = Array.from({ length: 20 }, (_, at) => [2, 2, 3, 4][at % 4]);
const sum = (numbers: number[]) => numbers.reduce((a, b) => a + b);

/** Returns a function that plays one turn at every table, and rejects if an answer is lost. */
async function seatPlayers(pools: Pool[]) {
  const authorities = join(temporaryFolder(), 'authorities.pem');
  writeFileSync(authorities, pools.map(({ certificate }) => certificate).join(''));
  const settings = JSON.stringify({ sizes: SIZES, relays: pools.map(({ url }) => url) });
  const child = fork(new URL('relay-players.mjs', import.meta.url), [settings], {
    env: { NODE_EXTRA_CA_CERTS: authorities },
    execArgv: [],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const ended = once(child, 'exit');
  const report = async () => (await Promise.race([once(child, 'message'), ended]))[0];
  expect(await report()).toBe('seated');
  return async () => {
    child.send('play');
    expect(await report()).toBe('played');
  };
}

/** Waits until all players are at the first `size` instances, and no room is split. A table has two rooms. */
function untilWhole({ relays }: Pool, size: number) {
  const counts = (metric) => Promise.all(relays.slice(0, size).map((relay) => relay.count(metric)));
  return until(`all rooms are whole, at ${size} instances`, async () => {
    const [connections, rooms] = [await counts('connections'), await counts('rooms')];
    return sum(connections) === 2 * sum(SIZES) && sum(rooms) === 2 * SIZES.length && !rooms.includes(0);
  });
}

test('twenty tables play through kill -9, a rolling restart and a resize of each pool, and lose no answer', {
  skip: !isInstalled('nginx'),
  timeout: 900_000,
}, async () => {
  const pools = [await startPool('a'), await startPool('b')];
  const playTurn = await seatPlayers(pools);
  for (const pool of pools) await untilWhole(pool, 2);

  for (const pool of pools) {
    for (const [at, signal] of [
      [0, 'SIGKILL'],
      [0, 'SIGTERM'],
      [1, 'SIGTERM'],
    ] as const) {
      const relay = pool.relays[at];
      const rooms = await relay.count('rooms');
      // The turn has to end while the instance is still down.
      await Promise.all([playTurn(), relay.stop(signal)]);
      await relay.start();
      await untilWhole(pool, 2);
      expect(await relay.count('rooms')).toBe(rooms);
    }
    for (const size of [3, 2]) {
      pool.resize(size);
      let isWhole = false;
      const moved = untilWhole(pool, size).finally(() => {
        isWhole = true;
      });
      while (!isWhole) await playTurn();
      await moved;
    }
    const metrics = pool.url.replace('wss', 'https').replace('?', 'metrics?');
    const [response] = await once(get(metrics, { ca: pool.certificate, agent: false }), 'response');
    expect(response.resume().statusCode).toBe(404);
    expect(pool.nginx.log()).not.toContain('token');
  }
  await pools[0].nginx.stop();
  await playTurn();
});

test('players whom a balancer has put on different instances meet at a relay that they share', async () => {
  const [shared, ...instances] = [await startRelay(), await startRelay(), await startRelay()];
  for (const relay of [shared, ...instances]) onTestFinished(relay.close);
  const table = await openTable(4, (seat) => ({ relays: [instances[seat % 2].url, shared.url] }));
  onTestFinished(table.close);
  await table.playTurn();
  await expect.poll(() => instances.map((relay) => relay.stats().connections)).toEqual([4, 4]);
});
