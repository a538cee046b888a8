// What a group makes of the notices of its node and its storage.
import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { PLATFORM } from '../../src/group/platforms/node.ts';
import { startGroup } from '../../src/group/start.ts';
import { createMemoryRelay, generateKey } from '../../src/group.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { temporaryFolder } from '../kit/folder.ts';
import { troubleOf } from '../kit/groups.ts';

const ALONE = { f: 0, shrink: (plan) => ({ ...plan, retentionBytes: 131_072 }) };
const codesOf = (warnings) => warnings.map(({ code }) => code).filter((code) => code !== 'retention-near');

/** Sends long messages, and lets the log be trimmed after each few. */
async function sendUntil(world, { group }, isDone) {
  for (let count = 0; count < 20 && !isDone(); count += 1) {
    for (let sent = 0; sent < 3; sent += 1)
      await world.wait(group.broadcast(new Uint8Array(12_000), { waitFor: 'ordered' }));
    await world.pass(11_000);
  }
}

async function acknowledgeFirst(world, { group }) {
  await world.wait(group.broadcast('first'));
  const reader = group.ordered({ consumer: 'board' });
  await world.wait((await world.wait(reader.next())).value.ack());
  await world.wait(reader.return());
}

test('a deleted directory gives a warning, and stays among the reasons', async () => {
  const [key, storage] = [generateKey(), temporaryFolder()];
  const options = { name: 'one', members: { anna: key.publicKey }, f: 0, key, storage };
  const started = [];
  const group = await startGroup({ ...options, transport: createMemoryRelay() }, PLATFORM, {
    onStarted: (parts) => started.push(parts),
  });
  onTestFinished(() => group.close());
  const warnings = troubleOf(group);
  const { store } = started[0].node;
  await store.trim();
  expect(warnings).toEqual([]);
  rmSync(storage, { recursive: true });
  await store.trim();
  expect(warnings).toMatchObject([{ code: 'data-dir-removed' }]);
  expect(group.status().reasons).toEqual([expect.stringContaining('was deleted')]);
});

test('a consumer that does not acknowledge is named before it loses messages', async () => {
  const world = new GroupWorld(1, 1);
  const anna = await world.start(0, ALONE);
  const warnings = troubleOf(anna.group);
  await acknowledgeFirst(world, anna);
  await sendUntil(world, anna, () => codesOf(warnings).includes('consumer-lost'));
  expect([...new Set(codesOf(warnings))]).toEqual(['consumer-slow', 'consumer-lost']);
  expect(warnings.find(({ code }) => code === 'consumer-slow').message).toContain('"board"');
});

test('a file of the log that cannot be removed gives a warning', async () => {
  const world = new GroupWorld(1, 2);
  const calls = world.disks[0].open();
  const anna = await world.start(0, { ...ALONE, disk: { open: () => calls } });
  const warnings = troubleOf(anna.group);
  const remove = calls.remove.bind(calls);
  calls.remove = (path) =>
    path.endsWith('.qcl') ? Promise.reject(new Error('the file is busy')) : remove(path);
  await sendUntil(world, anna, () => codesOf(warnings).length > 0);
  expect(warnings.at(-1)).toMatchObject({
    code: 'log-not-removed',
    message: expect.stringContaining('busy'),
  });
});

test("a consumer's lost position is reported once the program can listen", async () => {
  const world = new GroupWorld(1, 3);
  const anna = await world.start(0, ALONE);
  await acknowledgeFirst(world, anna);
  await world.pass(11_000);
  await world.wait(anna.group.close());
  const { names } = world.disks[0];
  names.delete([...names.keys()].find((name) => name.endsWith('order.qco')));
  const warnings = troubleOf((await world.start(0, ALONE)).group);
  await world.pass(1);
  expect(warnings).toMatchObject([
    { code: 'consumer-position-lost', message: expect.stringContaining('"board"') },
  ]);
});
