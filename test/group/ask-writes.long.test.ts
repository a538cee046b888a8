// What sealed answers make a member write. `npm run bench -- group --only writes` measures a longer game.
import { expect, test } from 'vitest';
import { GroupWorld, NODE_CODE } from '../../src/lab/virtual/group-world.ts';
import { asking, MIB } from './asking.ts';

/** A group of one. `written` has the name of the file of each write beside the log. */
async function started(limits) {
  const world = new GroupWorld(1, 1);
  const written = [];
  function logStorage(options) {
    const storage = NODE_CODE.logStorage(options);
    const write = (name, text) => written.push(name) && storage.files.write(name, text);
    return { ...storage, files: { ...storage.files, write } };
  }
  const load = () => world.start(0, { f: 0, ...limits, code: { ...NODE_CODE, logStorage } });
  async function play(member, from, until) {
    for (let turn = from; turn < until; turn += 1) {
      const value = `${turn}`.padEnd(900);
      const { result } = asking(member, `${turn}`, { sealed: true, schema: undefined, value });
      expect((await world.wait(result)).answers).toEqual({ p00: value });
    }
    await world.pass(100);
  }
  return { world, load, play, longFiles: () => written.filter((name) => /^ask(s$|-texts)/.test(name)) };
}

test('full notes do not rewrite earlier results, and a lost file of texts loses none', async () => {
  const { world, load, play, longFiles } = await started({ quotaBytes: 16 * MIB });
  const member = await load();
  await play(member, 0, 110);
  expect(longFiles()).toEqual(['ask-texts-0', 'ask-texts-1']);
  member.kill();
  world.disks[0].point('/group/ask-texts-0', undefined);
  await play(await load(), 0, 110);
});

test('the files of texts are used again once the book is saved', async () => {
  const { load, play, longFiles } = await started({});
  const member = await load();
  await play(member, 0, 55);
  member.parts.asks.runner.follower.save();
  await play(member, 55, 110);
  expect(longFiles()).toEqual(['ask-texts-0', 'asks', 'ask-texts-0']);
  member.kill();
  await play(await load(), 0, 110);
});
