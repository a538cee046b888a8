// When an export that follows asks again for missing payloads. busy-holder.long.test.ts has real members.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ExportFolder } from '../../../../src/clusters/member/export/folder.ts';
import { Unanswered } from '../../../../src/clusters/member/export/unanswered.ts';
import { longPayloadPath } from '../../../../src/proof/layout.ts';
import { temporaryFolder } from '../../../kit/folder.ts';

/** An export whose first pass has missed leaf 7, which p0 may have. */
async function following() {
  const dir = temporaryFolder();
  const folder = await ExportFolder.open(dir);
  const world = { nowMs: 0, takesMs: 0, isDown: true };
  const unanswered = new Unanswered(() => world.nowMs);
  const miss = () => {
    unanswered.noteResponse(longPayloadPath(7), 'p0');
    unanswered.noteMissing(7);
  };
  await unanswered.toAskAgain(folder);
  miss();
  await unanswered.save(folder);
  /** Runs a pass at this second. Returns the leaf from which it has asked again, if any. */
  const passAt = async (second: number) => {
    world.nowMs = second * 1_000;
    const from = await unanswered.toAskAgain(folder);
    if (from !== undefined && world.isDown) miss();
    if (from !== undefined) world.nowMs += world.takesMs;
    await unanswered.save(folder);
    return from;
  };
  return { dir, folder, world, unanswered, passAt };
}

test('the pause doubles up to a minute, and the member is forgotten once it has responded', async () => {
  const { folder, world, unanswered, passAt } = await following();
  for (const second of [1, 2, 3, 5, 9, 17, 33, 65, 125, 185]) {
    if (second > 3) expect([second, await passAt(second - 1)]).toEqual([second, undefined]);
    expect([second, await passAt(second), unanswered.members]).toEqual([second, 7, ['p0']]);
  }
  world.isDown = false;
  expect([await passAt(245), unanswered.members]).toEqual([7, []]);
  expect([await passAt(400), await folder.read('unanswered.json')]).toEqual([undefined, undefined]);
});

test('asking again takes at most half of the time', async () => {
  const { world, passAt } = await following();
  world.takesMs = 100_000;
  expect([await passAt(1), await passAt(200), await passAt(201)]).toEqual([7, undefined, 7]);
});

test('a pass that fails forgets nobody, and the next one asks again', async () => {
  const { folder, world, unanswered, passAt } = await following();
  world.nowMs = 1_000;
  await unanswered.toAskAgain(folder);
  expect([unanswered.members, await passAt(1)]).toEqual([['p0'], 7]);
});

test('deleting the file gives the payloads up while the export runs', async () => {
  const { dir, unanswered, passAt } = await following();
  rmSync(join(dir, 'unanswered.json'));
  expect([await passAt(0.1), await passAt(1), unanswered.members]).toEqual([undefined, undefined, []]);
});
