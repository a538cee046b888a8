import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import type { NodeStatus } from '../../../src/node/calls/node.ts';
import { freePorts } from '../../kit/epochs.ts';
import { Operators, type Told } from './operators.ts';

// A lost member returns by a change with files, from its first command to its last, under load and `kill -9`.

const NAMES = ['p0', 'p1', 'p2', 'p3'];
const LEFT = ['p0', 'p1', 'p2'];

async function prepared(): Promise<{ readonly here: Operators; readonly address: string }> {
  const here = new Operators();
  const ports = await freePorts(4);
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  for (const [i, name] of NAMES.entries()) await here.cli('keygen', name, '--address', addresses[i] ?? '');
  const cards = NAMES.map((name) => `${name}.card.json`);
  await here.cli('cluster', 'init', '-n', 'live', ...cards, '-o', 'cluster.json');
  for (const name of NAMES) await here.cli('cluster', 'sign', '-k', `${name}.key`);
  return { here, address: addresses[3] ?? '' };
}

const ofSender = (log: readonly Told[], name: string): string[] =>
  log.filter(({ senderName }) => senderName === name).map(({ seq, text }) => `${seq} ${text}`);

/** All that were there before have the same, each message once and none missing; the new one has the end of it. */
async function expectSame(here: Operators): Promise<void> {
  // The new member too: the others need none of its votes, so it may be behind them.
  await here.until('every stream is as far everywhere, and none is open', async () => {
    const views = await Promise.all(NAMES.map((name) => here.ask<NodeStatus>(name, '/v1/status')));
    const reached = views.map((view) => view?.streams.map(({ delivered }) => delivered).join());
    return (
      new Set(reached).size === 1 && views.every((view) => view?.streams.every(({ open }) => open === 0))
    );
  });
  const logs = await Promise.all(LEFT.map((name) => here.deliveries(name)));
  const tail = await here.deliveries('p3');
  for (const name of NAMES) {
    const [first = [], ...others] = logs.map((log) => ofSender(log, name));
    for (const other of others) expect(other).toEqual(first);
    expect(first.map((line) => Number(line.split(' ')[0]))).toEqual(first.map((_, i) => i + 1));
    expect(new Set(first.map((line) => line.split(' ')[1])).size).toBe(first.length);
    const own = ofSender(tail, name);
    expect(first.slice(first.length - own.length)).toEqual(own);
  }
  const known = new Map(logs[0]?.map(({ senderName, seq, text }) => [text, `${senderName}#${seq}`]));
  for (const [key, message] of here.accepted) {
    // What p3 took in the hour of its death lay on its disk alone.
    if (!key.startsWith('p3/')) expect(known.get(key), key).toBe(message);
  }
}

const KILLS: readonly (readonly [string, number])[] = [
  ['p1', 60],
  ['p0', 40],
  ['p2', 250],
];

test('the others continue when a member loses its disk, and it returns with a new key', async () => {
  const { here, address } = await prepared();
  for (const name of NAMES) await here.start(name);
  await here.epochIs(1, NAMES);
  const load = LEFT.map((name) => here.load(name));
  const lostLoad = here.load('p3');
  await here.until('some load', async () => here.accepted.size > 60 && here.accepted.has('p3/0'));
  await here.until('p3 was heard', async () => ofSender(await here.deliveries('p0'), 'p3').length > 0);
  await here.kill('p3');
  // Its idempotency keys go with its disk, so its caller must not repeat the call that got no answer.
  here.rest('p3');
  await lostLoad;
  rmSync(join(here.dir, 'data-p3'), { recursive: true });

  mkdirSync(join(here.dir, 'new'));
  await here.cli('keygen', 'p3', '--address', address, '-o', 'new');
  await here.cli('cluster', 'next', 'new/p3.card.json', '--give-up', 'p3', '-o', 'next.json');
  for (const key of [...LEFT, 'new/p3']) await here.cli('cluster', 'sign', 'next.json', '-k', `${key}.key`);
  const switching = here
    .cli('cluster', 'switch', 'next.json', '--timeout', '2m', '--http', here.url('p1'))
    .catch(() => '');
  await here.until('the change is under way', async () => {
    const view = await here.ask<{ epoch: number; next?: object }>('p1', '/v1/epochs');
    return view?.next !== undefined || view?.epoch === 2;
  });
  for (const [name, afterMs] of KILLS) {
    await pause(afterMs);
    await here.kill(name);
    await here.start(name);
  }
  await here.start('p3', 'next.json', 'new/p3.key');
  load.push(here.load('p3', 'new-p3'));
  await here.epochIs(2, NAMES);
  await switching;
  const atTurn = here.accepted.size;
  await here.until('load goes on', async () => here.accepted.size > atTurn + 60);
  await here.until('also at the new p3', async () => here.accepted.has('new-p3/10'));
  here.rest();
  await Promise.all(load);
  await expectSame(here);

  // The member that was killed knows its first key. The one that lost its disk takes its own for new.
  const sent = ofSender(await here.deliveries('p0'), 'p3').length;
  expect([await here.broadcast('p0', 'p0/0'), await here.broadcast('p3', 'p3/0')]).toEqual([1, sent + 1]);
});
