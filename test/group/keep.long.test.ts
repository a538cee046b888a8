// The log and the memory of a group with `keepMs` stay bounded.
import { expect, test } from 'vitest';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { alone, LONG } from './invariants/kit.ts';

test.each([true, false])(
  'a member trims although it always crashes soon after its peers report; order: %s',
  async (ordered) => {
    const world = new GroupWorld(4, 1);
    world.relay = ({ to, packet }) => world.deliver(to, packet, 1);
    const limits = { keeping: { keepMs: 4_000, quotaBytes: 2 ** 22 }, retentionBytes: 65_536 };
    const options = { ordered, shrink: (plan) => ({ ...plan, ...limits }) };
    let [anna, ben] = await world.startAll(options);
    for (let sent = 0; sent < 30; sent += 1)
      await world.wait(ben.group.broadcast(LONG, { waitFor: 'delivered' }));
    // Each start takes 100 ms, for which the virtual disk needs this help.
    const [disk] = world.disks;
    const open = disk.open.bind(disk);
    disk.open = () => {
      const calls = open();
      const read = calls.read.bind(calls);
      const pause = () => new Promise((resolve) => world.after(100, resolve));
      calls.read = (path) => (/log-0*1\.qcl$/.test(path) ? pause().then(() => read(path)) : read(path));
      return calls;
    };
    let runs = 0;
    for (; runs < 60 && anna.parts.node.store.firstNumber === 1; runs += 1) {
      anna.kill();
      await world.pass(5_000);
      anna = await world.start(0, options);
      await world.pass(30);
    }
    expect(runs).toBeGreaterThan(30);
    expect(runs).toBeLessThan(60);
  },
);

test('a round whose result is forgotten leaves the book, and stays finished', async () => {
  const member = await alone({ keeping: { keepMs: 60_000, quotaBytes: 2 ** 30 }, retentionBytes: 2 ** 20 });
  const gather = (topic) => member.world.wait(member.group.gather(topic, new Uint8Array(16_000)));
  // 4 MiB hold 261 of these results.
  for (let round = 0; round < 330; round += 1) await gather(`round ${round}`);
  for (let sent = 0; sent < 12; sent += 1) await member.send(new Uint8Array(1_000_000));
  await member.world.pass(1_000);
  const { files } = member.parts.node.ports.storage;
  const [head, content] = (await member.world.wait(files.read('rounds'))).split('\n');
  expect([head, JSON.parse(content).forgotten]).toEqual(['quorumcast rounds 2', []]);
  for (const _ of ['before a crash', 'after it']) {
    await expect(gather('round 0')).rejects.toMatchObject({ code: 'ERR_RETENTION' });
    await gather('round 329');
    await member.crash();
  }
  await gather('a new round');
});
