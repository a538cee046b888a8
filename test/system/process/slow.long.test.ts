import { expect, test } from 'vitest';
import { ProcessCluster } from './harness.ts';

const MIB = 1_048_576;
const PAYLOADS_EACH = 36;

test('a paused member slows down no other while many megabytes pass, and catches up cheaply', async () => {
  const cluster = await ProcessCluster.make({
    limits: { payloadBytes: MIB, bytesPerSender: 8 * MIB, window: 64 },
  });
  const limits = { bufferedBytesPerPeer: 8 * MIB, pendingBytes: 8 * MIB };
  await Promise.all(cluster.members.map((member) => member.start({ limits })));
  await cluster.connected();
  const [slow, ...others] = cluster.members;
  if (slow === undefined) throw new Error();
  // Buffers of the runtime and of TLS grow with the first payloads, whoever is slow.
  for (const member of cluster.members) await member.broadcast('first ', { bytes: MIB });
  await cluster.agreed();

  const before = await Promise.all(others.map((member) => member.status()));
  slow.life.signal('SIGSTOP');
  let rssBytes: number[] = [];
  const sending = others.map(async (member) => {
    for (let count = 1; count <= PAYLOADS_EACH; count += 1) {
      await member.broadcast(`${member.name} ${count} `, { bytes: MIB });
    }
  });
  const watched = Promise.all(sending).then(() => cluster.agreed(others));
  let done = false;
  const settled = watched.finally(() => {
    done = true;
  });
  // Each step has a deadline of its own, so only a stall fails, and not a busy machine.
  for (let count = 1; !done; count += 1)
    await cluster.until(`the others deliver ${count} payloads`, async () => {
      const statuses = await Promise.all(others.map((member) => member.status()));
      rssBytes = statuses.map((status, i) => Math.max(rssBytes[i] ?? 0, status.rssBytes));
      return done || statuses.every(({ delivered }) => delivered >= count);
    });
  expect(await settled).toBe(4 + 3 * PAYLOADS_EACH);
  for (const [i, { memoryBoundBytes, rssBytes: at }] of before.entries()) {
    expect((rssBytes[i] ?? 0) - at, `growth of ${others[i]?.name}`).toBeLessThan(memoryBoundBytes);
  }

  slow.life.signal('SIGCONT');
  expect(await cluster.agreed()).toBe(4 + 3 * PAYLOADS_EACH);
});
