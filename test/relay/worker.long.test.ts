import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RelayOptions } from '../../src/relay.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { ROOT, read } from '../kit/tree.ts';
import { until } from '../kit/until.ts';
import { bundle, clientsOf, envelope, TOKEN } from './clients.ts';
import { testEnvelope } from './envelope.ts';
import { cardOf, withCard } from './lanes.ts';
import { openTable } from './table.mjs';
import { EXAMPLE, hasWorkerd, startWorkerd } from './workerd.ts';

const UNLIMITED = 2 ** 40;
/** workerd, like Cloudflare, lets a room hibernate after 10 s without an event. */
const SILENCE_MS = 12_000;

async function start({ token, origins, limits }: RelayOptions = {}, cwd = EXAMPLE) {
  const pairs = Object.entries({ joinMs: UNLIMITED, ...limits }).map((pair) => pair.join('='));
  const worker = await startWorkerd({ TOKEN: token, ORIGIN: origins?.join(), LIMITS: pairs.join() }, { cwd });
  return { worker, ...clientsOf(worker.url) };
}

/** Sends packets of 60 kB to the name "slow", one at a time. */
async function flood(sender, count: number): Promise<void> {
  for (let sent = 0; sent < count; sent += 1) {
    sender.socket.send(envelope('slow', 60_000));
    await sender.probe();
  }
}

test('the local configuration has the date, the flags and the rooms of the deployed one', () => {
  const { compatibility_date, compatibility_flags, durable_objects } = JSON.parse(
    read('examples/relay-worker/wrangler.json'),
  );
  const [{ name, class_name }] = durable_objects.bindings;
  const local = read('examples/relay-worker/local.capnp');
  expect(local).toContain(`compatibilityDate = "${compatibility_date}"`);
  expect(local).toContain(`compatibilityFlags = ${JSON.stringify(compatibility_flags)}`);
  expect(local).toContain(`(name = "${name}", durableObjectNamespace = "${class_name}")`);
});

test('its lockfile names no registry, as after `npm install --omit-lockfile-registry-resolved`', () => {
  expect(read('examples/relay-worker/package-lock.json')).not.toContain('"resolved"');
});

describe('examples/relay-worker', { skip: !hasWorkerd() }, () => {
  testEnvelope(start);

  test("its types agree with Cloudflare's", () => {
    const args = [`${ROOT}node_modules/typescript/bin/tsc`, '-p', EXAMPLE];
    expect(spawnSync(process.execPath, args, { encoding: 'utf8' })).toMatchObject({ stdout: '', status: 0 });
  });

  test('a table plays through a kill, and through a burst of long messages', async () => {
    const first = await startWorkerd({ TOKEN });
    const table = await openTable(4, () => ({ relay: `${first.url}/?token=${TOKEN}` }));
    onTestFinished(table.close);
    await table.playTurn();
    await first.kill();
    const [second] = await Promise.all([startWorkerd({ TOKEN }, { port: first.port }), table.playTurn()]);
    for (let count = 0; count < 30; count += 1) await table.groups[0].broadcast(new Uint8Array(60_000));
    await table.playTurn();
    await table.close();
    expect(first.output() + second.output()).toBe('');
  });

  test('a fast sender loses packets, is told so, and is closed if it goes on', async () => {
    const { join } = await start({ limits: { bytesPerSecond: 100_000 } });
    const [anna, ben] = [await join('anna'), await join('ben')];
    let sent = 0;
    do {
      for (const bytes of [40_000, 1]) anna.socket.send(envelope('ben', bytes));
      sent += 2;
    } while ((await anna.probe()) !== 'bytesPerSecond');
    await ben.probe();
    expect(ben.packets.length).toBeLessThan(sent);
    for (let count = 0; count < 200; count += 1) anna.socket.send(envelope('ben', 60_000));
    expect([await anna.closed, await ben.probe()]).toEqual([1008, 'open']);
  });

  test('each envelope of a bundle is charged as if it had come alone', async () => {
    const { join, joinWithBundles } = await start({ limits: { bytesPerSecond: 50_000 } });
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    anna.socket.send(bundle(...Array(60).fill(envelope('ben', 197))));
    expect(await anna.probe()).toBe('bytesPerSecond');
    await ben.probe();
    // Each costs 2,250 bytes, so about 22 pass.
    expect(ben.packets.length).toBeGreaterThan(15);
    expect(ben.packets.length).toBeLessThan(60);
  });

  test('a bundle of probes ends at the one that closes its connection', async () => {
    const { worker, join, joinWithBundles } = await start({ limits: { bytesPerSecond: 10_000 } });
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    let responses = 0;
    anna.socket.on('message', () => {
      responses += 1;
    });
    anna.socket.send(bundle(...Array(64).fill(envelope(''))));
    expect([await anna.closed, await ben.probe(), worker.output()]).toEqual([1008, 'open', '']);
    expect(responses).toBeLessThan(64);
  });

  test('strangers who claim a name cost a sender no packets, to that name or another', async () => {
    const { join } = await start();
    const [anna, cleo] = [await join('anna'), await join('cleo')];
    await Promise.all(Array.from({ length: 120 }, () => join('ben')));
    const ben = await join('ben');
    for (let count = 0; count < 60; count += 1)
      for (const name of ['ben', 'cleo']) anna.socket.send(envelope(name, 100));
    for (const client of [anna, ben, cleo]) expect(await client.probe()).toBe('open');
    expect([ben.packets.length, cleo.packets.length]).toEqual([60, 60]);
  });

  test('connections that share a name each get at most the rate of one sender', async () => {
    const { join } = await start({ limits: { bytesPerSecond: 10_000 } });
    const readers = [await join('ben'), await join('ben')];
    const senders = await Promise.all(Array.from({ length: 20 }, () => join('anna')));
    for (const sender of senders) sender.socket.send(envelope('ben', 20_000));
    for (const sender of senders) await sender.probe();
    for (const reader of readers) {
      expect(await reader.probe()).toBe('bytesPerSecond');
      expect(reader.packets.length).toBeGreaterThan(0);
      expect(reader.packets.length).toBeLessThan(20);
    }
  });

  test('strangers who read nothing cost other readers no packets', async () => {
    const limits = { bytesPerSecond: UNLIMITED, backlogBytes: UNLIMITED, allBacklogBytes: 1_000_000 };
    const { join, joinWithBundles } = await start({ limits });
    const [anna, cleo, slow] = [await joinWithBundles('anna'), await join('cleo'), await join('slow')];
    slow.socket.pause();
    await flood(anna, 500);
    anna.socket.send(bundle(...Array(10).fill(envelope('cleo', 100))));
    await anna.probe();
    expect([await cleo.probe(), cleo.packets.length]).toEqual(['open', 10]);
  });

  test.each(['backlogBytes', 'allBacklogBytes'])(
    '%s bounds what waits for a reader that reads nothing',
    async (limit) => {
      const limits = {
        bytesPerSecond: UNLIMITED,
        backlogBytes: UNLIMITED,
        allBacklogBytes: UNLIMITED,
        [limit]: 100_000,
      };
      const { join } = await start({ limits });
      const [anna, slow] = [await join('anna'), await join('slow')];
      slow.socket.pause();
      await flood(anna, 1_000);
      slow.socket.resume();
      slow.socket.send('no envelope');
      await slow.closed;
      // The kernel takes the first megabytes.
      expect(slow.packets.length).toBeLessThan(500);
    },
  );

  test.each(['joinMs', 'idleMs'])(
    'a connection that exceeds %s gives its seat to a newcomer',
    async (limit) => {
      const { open, join } = await start({ limits: { connectionsPerRoom: 1, [limit]: 1 } });
      const silent = await (limit === 'joinMs' ? open() : join('anna'));
      await expect.poll(async () => (await join('ben')).outcome).toBe('open');
      expect(await silent.closed).toBe(1008);
    },
  );

  test('a silent room hibernates, and keeps its names, its grants, its proven keys and the bound on a backlog', async () => {
    const copy = temporaryFolder();
    cpSync(EXAMPLE, copy, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
    const report = "$& if (state.getWebSockets().length > 0) console.log('woke');";
    writeFileSync(
      `${copy}/room.js`,
      read('examples/relay-worker/room.js').replace('this.#state = state;', report),
    );
    const relay = await start({ limits: { bytesPerSecond: UNLIMITED, connectionsPerRoom: 2 } }, copy);
    const { worker, join, joinWithBundles } = relay;
    const [anna, ben] = [await joinWithBundles('anna'), await join('ben')];
    const [extra, reader] = [
      await withCard(relay, 'mal', cardOf('mal')),
      await withCard(relay, 'cleo', cardOf('ben')),
    ];
    // The window is full when the room falls asleep.
    for (let count = 0; count < 5; count += 1) extra.socket.send(envelope('cleo', 60_000));
    const [sender, slow] = [await join('anna', '/stalled'), await join('slow', '/stalled')];
    slow.socket.pause();
    await flood(sender, 500);
    while (!worker.output().includes('woke')) {
      await sleep(SILENCE_MS);
      await anna.probe();
    }
    anna.socket.send(bundle(envelope('ben', 1)));
    sender.socket.send(envelope('slow', 1));
    for (const client of [anna, ben, sender]) await client.probe();
    expect(ben.packets).toEqual([envelope('ben', 1)]);
    reader.read();
    for (let count = 0; count < 5; count += 1) extra.socket.send(envelope('cleo', 50_000));
    await until(() => reader.got.filter((one) => one.equals(envelope('cleo', 50_000))).length === 5);
    slow.socket.resume();
    slow.socket.send('no envelope');
    await slow.closed;
    expect(slow.packets.at(-1).length).toBeGreaterThan(60_000);
  });

  test.each([
    ['TOKEN', ''],
    ['ORIGIN', 'dice.example'],
    ['LIMITS', 'rooms=1'],
    ['LIMITS', 'packetBytes=0'],
  ])('with %s "%s" it admits nobody, and says why', async (name, value) => {
    const { url } = await startWorkerd({ [name]: value });
    expect((await clientsOf(url).join('anna')).outcome).toBe(1011);
    const response = await fetch(`${url.replace('ws', 'http')}/livez`);
    expect(`${response.status} ${await response.text()}`).toContain(`500 ${name} must`);
  });
});
