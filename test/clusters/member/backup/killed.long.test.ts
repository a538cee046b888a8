import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { openBackup } from '../../../../src/clusters/member/backup/backup.ts';
import { backupMessages, verifyBackup } from '../../../../src/clusters/member/backup/contents.ts';
import { openStoppedMember } from '../../../../src/clusters/member/backup/stopped-member.ts';
import { makeBackup } from '../../../../src/clusters/member/export/make-backup.ts';
import { decodeNote } from '../../../../src/node/record/record-note.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { bank, counter, Scene } from '../../../kit/scene.ts';

/** Backs up the virtual disk of a member that is dead, and verifies that. */
async function backUp(scene, id: number, dir = temporaryFolder()) {
  const disk = scene.servers[id].disk.open();
  const host = { disk, clock: { nowMs: () => scene.nowMs, wallMs: () => scene.nowMs } };
  const work = async () => {
    const source = await openStoppedMember(`/p${id}`, host);
    await makeBackup(dir, source, { signal: new AbortController().signal }).finally(() => source.close());
  };
  let isDone = false;
  const done = work().finally(() => {
    isDone = true;
  });
  done.catch(() => undefined);
  for (; !isDone; await setImmediate()) if (disk.waiting > 0) disk.step();
  await done;
  const backup = await openBackup(dir, { digest: toHex(scene.cluster.digest) });
  return { backup, ...(await verifyBackup(backup)) };
}

test.each([
  ['keys', bank(), (amount) => ({ to: 'a', amount }), false],
  ['a plain object, after a loss of power', counter(), (amount) => amount, true],
])(
  'a killed member gives its state of %s with the entries beyond its checkpoint',
  async (_, rules, command, power) => {
    const scene = await Scene.open();
    await scene.replicate(scene.ids, rules);
    await scene.submit(0, command(1));
    await scene.trim([0]);
    const next = scene.next();
    await scene.settle(scene.node(0).changeEpoch(next));
    await scene.until(() => scene.ids.every((id) => scene.node(id).cluster.epoch === 2));
    await scene.submit(0, command(2));
    await scene.pass(11_000);
    // The record is saved every ten seconds, and a state with each seal.
    let ordered = 0;
    while (ordered <= decodeNote(scene.node(0).record.log.note).certified.size) {
      await scene.submit(0, command(3));
      ordered = scene.status(0).index;
      await scene.until(() => scene.status(0).seal.index >= ordered);
      await scene.pass(500);
    }
    const { seal } = scene.status(0);
    scene.servers[0].kill('after', power);

    const { backup, payloads } = await backUp(scene, 0);
    expect(backup.states).toMatchObject([{ isCertified: false, index: seal.index, root: seal.root }]);
    expect(backup.end.index).toBe(seal.index);
    expect(backup.end.size).toBeGreaterThan(backup.checkpoint.size);
    expect(backup.definition.epoch).toBe(2);
    expect(toHex(backup.end.root)).toBe(
      toHex(await scene.settle(scene.node(1).record.log.rootAt(backup.end.size))),
    );
    // Retention has deleted the first ones.
    expect(payloads).toBeLessThan(backup.end.size);
    const senders = [];
    for await (const { senderName } of backupMessages(backup, ordered)) senders.push(senderName);
    expect(senders[0]).toBe('p0');

    await scene.start([0]);
    await scene.replicate([0], rules);
    await scene.submit(0, command(5));
  },
);

test('a member that is killed between a switch and its handover says what a backup lacks', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, counter());
  await scene.submit(0, 1);
  await scene.pass(11_000);
  await scene.settle(scene.node(0).changeEpoch(scene.next()));
  await scene.until(() => scene.node(0).cluster.epoch === 2);
  scene.servers[0].kill('after', false);
  await expect(backUp(scene, 0)).rejects.toMatchObject({
    code: 'ERR_DATA_DIR',
    message: expect.stringContaining('before it had the handover to epoch 2'),
    hint: expect.stringContaining('back up another member'),
  });
});
