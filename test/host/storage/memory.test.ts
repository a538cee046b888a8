import { expect, test } from 'vitest';
import { openMemoryStore } from '../../../src/clusters/host/storage/memory-store.ts';
import { MemoryLog } from '../../../src/node/log/memory-log.ts';
import { COMMITTEE, legible, payloadOf, SELF, sha256, someHistory, told } from '../../kit/store.ts';
import { DumbStore } from './dumb-store.ts';

test('a store in memory that was killed has what was synced, and nothing else', async () => {
  const log = new MemoryLog();
  const open = () => openMemoryStore({ committee: COMMITTEE, self: SELF, log });
  const history = someHistory();
  const synced = history.slice(0, -2).flat();
  const store = open();
  for (const record of synced) store.append(record);
  expect(store.sync()).toBeUndefined();
  for (const record of history.at(-2) ?? []) store.append(record);

  const again = open();
  expect(legible(again.restored())).toEqual(legible(new DumbStore(synced).memory()));
  expect(await told(again)).toEqual(new DumbStore(synced).told());
  // It goes on from there.
  for (const record of history.slice(-2).flat()) again.append(record);
  await again.sync();
  expect(await told(again)).toEqual(new DumbStore(history.flat()).told());
  expect(await told(open())).toEqual(new DumbStore(history.flat()).told());
});

test('records are copied, as they are for a disk', async () => {
  const log = new MemoryLog();
  const store = openMemoryStore({ committee: COMMITTEE, self: SELF, log });
  const payload = payloadOf('a', 10);
  const digest = sha256(payload);
  store.append({ kind: 'keep', digest, payload });
  const delivered = { kind: 'delivered', sender: SELF, instance: 1, firstSeq: 1, count: 1 } as const;
  store.append({ ...delivered, digest, payload });
  await store.sync();
  digest.fill(0);
  const again = openMemoryStore({ committee: COMMITTEE, self: SELF, log });
  expect(again.entry(SELF, 1)?.digest).toEqual(sha256(payload));
});

test('instances without messages leave the index when they are behind the backlog', async () => {
  const store = openMemoryStore({
    committee: COMMITTEE,
    self: SELF,
    backlog: { messages: 10, bytes: 1_000 },
  });
  const sender = COMMITTEE.member(1);
  const last = 10_000;
  for (let instance = 1; instance <= last; instance += 1) {
    const payload = payloadOf(`mark ${instance}`, 100);
    const digest = sha256(payload);
    store.append({ kind: 'keep', digest, payload });
    store.append({
      kind: 'delivered',
      sender,
      instance,
      digest,
      firstSeq: 1,
      count: Number(instance === last),
    });
    const oldest = store.entry(sender, store.firstInstance(sender));
    expect(oldest && store.payloadBytes(oldest.digest)).toBe(100);
  }
  await store.sync();
  expect(store.entry(sender, last / 2)).toBeUndefined();
  expect((await store.deliveryAt(1))?.instance).toBe(last);
});
