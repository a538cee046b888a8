// A reload takes back no private message, although a liar seals its messages under two keys.
import { createRequire } from 'node:module';
import { expect, test } from 'vitest';
import { portableCipher as cipher } from '../../src/group/links/cipher.ts';
import { exchangeKeyOf } from '../../src/group/links/noise.ts';
import { PrivateMessages } from '../../src/group/member/private-messages.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { buildOf } from '../released/checkout.mjs';
import { RELEASES } from '../released/releases.mjs';

const load = createRequire(`${await buildOf(RELEASES.find(({ version }) => version === '0.9.0').commit)}/`);

/** p03 writes to p00. Members run `code` until they reload. */
async function table({ code, ...options }) {
  const world = new GroupWorld(4, 1);
  const all = await world.startAll({ ...options, code });
  await world.pass(100);
  const { plan, node, keys } = all[3].parts;
  const random = (length) => world.prng.bytes(length);
  const key = exchangeKeyOf(random(32));
  const sealer = new PrivateMessages({ digest: plan.cluster.digest, self: 3, key, cipher, random });
  return {
    world,
    all,
    send: (text) => world.wait(all[3].group.sendPrivate('p00', text, { waitFor: 'delivered' })),
    sendUnderSecondKey: (text) =>
      world.wait(node.broadcast(sealer.seal(0, keys.of(0), Buffer.from(text)), { waitFor: 'delivered' })),
    async reloadAndRead(from) {
      all[0].kill();
      all[0] = await world.start(0, options);
      await world.pass(1_000);
      const texts = [];
      void (async () => {
        for await (const { text } of all[0].group.privateMessages(from && { from })) texts.push(text());
      })();
      await world.pass(3_000);
      return texts;
    },
  };
}

test.each([false, true])(
  'a reader from a cursor and one from the start agree (unanimous: %s)',
  async (unanimous) => {
    const { world, all, send, sendUnderSecondKey, reloadAndRead } = await table({ unanimous });
    await send('first');
    const { value } = await world.wait(all[0].group.privateMessages().next());
    await sendUnderSecondKey('second');
    await send('third');
    expect(await reloadAndRead(value.cursor)).toEqual(['third']);
    expect(await reloadAndRead()).toEqual(['first', 'third']);
  },
);

test('a half-full log, whose newest message is examined first, changes nothing', async () => {
  const { world, all, send, sendUnderSecondKey, reloadAndRead } = await table({ retentionBytes: 2 ** 23 });
  await send('first');
  for (let count = 0; count < 5; count += 1)
    await world.wait(all[3].group.broadcast(new Uint8Array(900_000).fill(1), { waitFor: 'ordered' }));
  await world.pass(6_000);
  all[0].kill();
  await sendUnderSecondKey('second');
  expect(await reloadAndRead()).toEqual(['first']);
});

test('the message of a correct sender opens although its key was never stored, and it never returns', async () => {
  const world = new GroupWorld(4, 1);
  const all = [await world.start(0)];
  // As if the power had failed before the write.
  all[0].parts.keys.learn = () => {};
  for (const id of [1, 2, 3]) all.push(await world.start(id));
  await world.wait(all[3].group.sendPrivate('p00', 'hello', { waitFor: 'ordered' }));
  await world.pass(100);
  all[3].kill();
  for (const isStored of [false, true]) {
    all[0].kill();
    all[0] = await world.start(0);
    expect(all[0].parts.keys.of(3) !== undefined).toBe(isStored);
    expect((await world.wait(all[0].group.privateMessages().next())).value.text()).toBe('hello');
  }
});

test('after an upgrade from 0.9.0, the stored messages of all correct senders open without them', async () => {
  const code = load('./dist/lab/campaigns/groups/world.js').NODE_CODE;
  const { world, all, reloadAndRead } = await table({ code });
  for (const { group, name } of all) await world.wait(group.sendPrivate('p00', name, { waitFor: 'ordered' }));
  await world.pass(100);
  for (const member of all.slice(1)) member.kill();
  expect(await reloadAndRead()).toEqual(world.names);
});
