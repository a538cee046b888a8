import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { openMemoryStore } from '../../../src/clusters/host/storage/memory-store.ts';
import { KEEP_ALL } from '../../../src/host/storage/retention.ts';
import type { Store, StoreRecord } from '../../../src/node/log/store.ts';
import { COMMITTEE, openStore, payloadOf, SELF, sha256, temporaryDirectory } from '../../kit/store.ts';
import { HASTY_DISK } from './images.ts';

const sender = COMMITTEE.member(1);
const PAYLOAD = payloadOf('vouched for', 40);
const DIGEST = sha256(PAYLOAD);

/** This member said ECHO and READY in instance 2 of another one, and went on at 5 with message 9. */
const SKIP: readonly StoreRecord[] = [
  { kind: 'keep', digest: DIGEST, payload: PAYLOAD },
  { kind: 'said', sender, instance: 2, statement: 'echo', digest: DIGEST, firstSeq: 0, count: 0 },
  { kind: 'said', sender, instance: 2, statement: 'ready', digest: DIGEST, firstSeq: 0, count: 0 },
  { kind: 'skipped', sender, instance: 5, nextSeq: 9 },
];

let next = { instance: 5, seq: 9 };

/** The next instance of that stream, so long. */
function deliver(bytes: number): StoreRecord[] {
  const { instance, seq } = next;
  next = { instance: instance + 1, seq: seq + 1 };
  const payload = payloadOf(`instance ${instance}`, bytes);
  const digest = sha256(payload);
  return [
    { kind: 'keep', digest, payload },
    { kind: 'delivered', sender, instance, digest, firstSeq: seq, count: 1 },
  ];
}

async function write(store: Store, records: readonly StoreRecord[]): Promise<void> {
  for (const record of records) store.append(record);
  await store.sync();
  await store.trim();
}

/** Every delivery of 70,000 bytes fills a segment. */
const SMALL = { disk: HASTY_DISK, segmentBytes: 65_536, retention: { ...KEEP_ALL, bytes: 400_000 } };
const LONG = 70_000;

async function saidIn(store: Store): Promise<unknown> {
  const { echo, ready } = store.said(sender, 2);
  const payload = await store.payload(DIGEST);
  return { votes: [echo, ready], payload: payload && new Uint8Array(payload) };
}

describe('statements about a skipped instance', () => {
  const known = { votes: [DIGEST, DIGEST], payload: PAYLOAD };

  test('are kept in memory', async () => {
    const store = openMemoryStore({ committee: COMMITTEE, self: SELF });
    onTestFinished(() => store.close());
    await write(store, SKIP);
    expect(await saidIn(store)).toEqual(known);
    expect([store.entry(sender, 2), store.said(sender, 3), store.said(sender, 5)]).toEqual([
      undefined,
      {},
      {},
    ]);
  });

  test('are kept in files, across restarts, as long as delivered messages of that time', async () => {
    next = { instance: 5, seq: 9 };
    const dir = temporaryDirectory();
    const store = await openStore(dir, SMALL);
    await write(store, SKIP);
    await write(store, deliver(LONG));
    expect(await saidIn(store)).toEqual(known);
    await store.close();
    const again = await openStore(dir, SMALL);
    expect(again.restored().streams[sender]).toEqual({ base: 6, nextSeq: 10, skippedTo: 5 });
    expect(await saidIn(again)).toEqual(known);

    for (let i = 0; i < 10; i += 1) await write(again, deliver(LONG));
    const forgotten = { votes: [undefined, undefined], payload: undefined };
    expect(await saidIn(again)).toEqual(forgotten);
    await again.close();
    // Where the stream went on stands in the summary, which the format says.
    const [first = ''] = readdirSync(dir).filter((name) => name.endsWith('.qcl'));
    expect(readFileSync(join(dir, first)).readUInt16BE(8)).toBe(6);
    const last = await openStore(dir, SMALL);
    expect(last.restored().streams[sender]).toEqual({ base: 16, nextSeq: 20, skippedTo: 5 });
    expect(await saidIn(last)).toEqual(forgotten);
  });
});

test.each([
  ['while files tell of messages that were skipped before the first one', false],
  ['while a file could not be removed whose gap later ones have forgotten', true],
])('a log can be opened %s', async (_, isStuck) => {
  next = { instance: 5, seq: 9 };
  const dir = temporaryDirectory();
  const remove = async (path: string): Promise<void> => {
    if (isStuck) throw new Error('EPERM: as the test wants it');
    await HASTY_DISK.remove(path);
  };
  const options = { ...SMALL, disk: { ...HASTY_DISK, remove } };
  const store = await openStore(dir, options);
  await write(store, SKIP);
  // All of them begin after the skip, and tell of it.
  for (let i = 0; i < 4; i += 1) await write(store, deliver(LONG));
  expect(store.gaps).toHaveLength(1);
  while (store.gaps.length > 0) await write(store, deliver(LONG));
  await write(store, deliver(LONG));
  await store.close();
  const again = await openStore(dir, options);
  expect(again.restored().streams[sender]).toEqual({ base: next.instance, nextSeq: next.seq, skippedTo: 5 });
});

test('the digest of a delivery is kept for two segments longer than its payload', async () => {
  next = { instance: 1, seq: 1 };
  const store = await openStore(temporaryDirectory(), SMALL);
  for (let i = 0; i < 12; i += 1) await write(store, deliver(LONG));
  const first = store.firstInstance(sender);
  expect(first).toBeGreaterThan(5);
  const digests = Array.from({ length: 12 }, (_, i) => sha256(payloadOf(`instance ${i + 1}`, LONG)));
  const entries = digests.map((_, i) => store.entry(sender, i + 1)?.digest);
  expect(entries).toEqual(digests.map((digest, i) => (i + 1 < first - 2 ? undefined : digest)));
  expect(store.messagesBefore(sender, first - 2)).toBe(first - 3);
  expect(store.messagesBefore(sender, first - 3)).toBeUndefined();
});
