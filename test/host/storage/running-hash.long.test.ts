import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { openMemoryStore } from '../../../src/clusters/host/storage/memory-store.ts';
import { KEEP_ALL } from '../../../src/host/storage/retention.ts';
import type { Store } from '../../../src/node/log/store.ts';
import { COMMITTEE, openStore, payloadOf, SELF, sha256, temporaryDirectory } from '../../kit/store.ts';
import { undump } from './golden/dump.ts';
import { HASTY_DISK } from './images.ts';

/** The recorded logs have no deliveries of this sender. */
const sender = COMMITTEE.member(2);
const SMALL = {
  disk: HASTY_DISK,
  segmentBytes: 65_536,
  retention: { ...KEEP_ALL, bytes: 200_000, laggardBytes: 0 },
};
const payload = (instance: number) => payloadOf(`instance ${instance}`, 5_000);

/** The running hash before `instance`, by the words of docs/reference/formats/wire.md. */
function specified(instance: number): Uint8Array {
  let value = new Uint8Array(32);
  for (let at = 1; at < instance; at += 1) {
    value = new Uint8Array([...value, ...sha256(payload(at))]);
    if (at % 32 === 0) value = sha256(value);
  }
  return value;
}

async function deliver(store: Store, from: number, until: number, count = 1): Promise<void> {
  for (let instance = from; instance < until; instance += 1) {
    const digest = sha256(payload(instance));
    store.append({ kind: 'keep', digest, payload: payload(instance) });
    store.append({
      kind: 'delivered',
      sender,
      instance,
      digest,
      firstSeq: (instance - 1) * count + 1,
      count,
    });
    await store.sync();
  }
  await store.trim();
}

function expectHashes(store: Store, base: number): void {
  const first = store.firstInstance(sender);
  expect(first).toBeGreaterThan(33);
  for (let instance = first; instance <= base; instance += 1)
    expect(store.runningHash(sender, instance), `${instance}`).toEqual(specified(instance));
  expect([store.runningHash(sender, 2), store.runningHash(sender, base + 1)]).toEqual([undefined, undefined]);
}

test('a log knows the hash before each kept instance, after trimming and after a restart', async () => {
  const dir = temporaryDirectory();
  const store = await openStore(dir, SMALL);
  await deliver(store, 1, 120);
  expectHashes(store, 120);
  await store.close();
  expectHashes(await openStore(dir, SMALL), 120);
});

test('so does a store in memory that has shortened its index', async () => {
  const backlog = { messages: 4_000, bytes: Number.POSITIVE_INFINITY };
  const store = openMemoryStore({ committee: COMMITTEE, self: SELF, backlog });
  await deliver(store, 1, 120, 100);
  expectHashes(store, 120);
});

test('a skip loses the hash; a learned one is continued, and outlasts restarts and its record', async () => {
  const dir = temporaryDirectory();
  const store = await openStore(dir, SMALL);
  store.append({ kind: 'skipped', sender, instance: 40, nextSeq: 40 });
  await deliver(store, 40, 45);
  store.append({ kind: 'hashed', sender, instance: 39, hash: specified(39) });
  expect(store.runningHash(sender)).toBeUndefined();
  store.append({ kind: 'hashed', sender, instance: 42, hash: specified(42) });
  await store.close();
  const second = await openStore(dir, SMALL);
  expect(second.runningHash(sender)).toEqual(specified(45));
  await deliver(second, 45, 140);
  await second.close();
  expectHashes(await openStore(dir, SMALL), 140);
});

describe.each([1, 4, 5])('a log of version %i', (version) => {
  test('has the hash while it has its beginning, learns it afterwards, and keeps its format', async () => {
    const dir = temporaryDirectory();
    const recorded = readFileSync(new URL(`golden/log-v${version}.hex`, import.meta.url), 'utf8');
    writeFileSync(join(dir, 'log-0000000000000001.qcl'), undump(recorded));
    const store = await openStore(dir, SMALL);
    await deliver(store, 1, 120);
    expectHashes(store, 120);
    await store.close();
    const second = await openStore(dir, SMALL);
    expect(second.runningHash(sender)).toBeUndefined();
    second.append({ kind: 'hashed', sender, instance: 110, hash: specified(110) });
    expect([second.runningHash(sender), second.stats.records]).toEqual([specified(120), 0]);
    for (const name of readdirSync(dir).filter((each) => each.endsWith('.qcl')))
      expect(readFileSync(join(dir, name)).readUInt16BE(8)).toBe(version === 1 ? 2 : version);
  });
});
