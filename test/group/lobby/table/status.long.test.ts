// Whatever a table waits for, its status says so.
import { expect, test } from 'vitest';
import { openTable } from '../../../../src/group/lobby/table/open.ts';
import { deferred } from '../../../../src/node/promises/deferred.ts';
import { never, Scene } from './scene.ts';

test.each([
  ['begin', 'the start'],
  ['returned', 'the result'],
  ['signed', 'the signature'],
])('`reason` names whoever withholds the message `%s`', async (kind, what) => {
  const scene = new Scene({ isIdle: true, rules: async () => 1 });
  const [anna, ben, cleo] = await scene.begin(3);
  const say = ben.group.say.bind(ben.group);
  ben.group.say = (message) => message.kind === kind || say(message);
  await scene.ready([anna, ben, cleo]);
  await scene.pass(5_000);
  expect([anna.status.reason, cleo.status.reason]).toEqual(
    Array(2).fill(`the table waits for ${what} of: Ben`),
  );
});

test('a newcomer who compares the fingerprint does not look like a closed tab, until it closes the tab', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(2);
  const zoe = await scene.admit('Zoe', people, (device) => Object.assign(device, { accepts: never }));
  const seen = () => [people[0].status.seats[2].isConfirming, people[0].status.reason];
  await scene.pass(20_000);
  expect(seen()).toEqual([true, 'the table waits for: Zoe (comparing the fingerprint)']);
  zoe.kill();
  await scene.pass(10_000);
  expect(seen()).toEqual([undefined, 'too few are here, and the table waits for: Zoe']);
});

test('nor does a member that compares a weaker list, but one that has declined it does', async () => {
  const scene = new Scene({ isIdle: true });
  const [anna, ben, cleo] = await scene.begin(3);
  ben.accepts = never;
  cleo.accepts = () => false;
  await scene.admit('Zoe', [anna, ben, cleo]);
  await scene.pass(20_000);
  expect(anna.status.reason).toBe(
    'too few are here, and the table waits for: Ben (comparing the fingerprint), Cleo',
  );
  ben.kill();
  await scene.until(() => anna.status.reason.endsWith('seem to have declined this list: Cleo'));
});

test('a newcomer who has missed two changes of seats is asked about the current list', async () => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(5);
  const zoe = await scene.admit('Zoe', people, (device) => Object.assign(device, { accepts: never }));
  await scene.until(() => zoe.confirms.length === 1);
  zoe.isOffline = true;
  for (const leaver of people.slice(3)) await scene.leave(leaver);
  await scene.pass(3_000);
  zoe.isOffline = false;
  await scene.until(() => zoe.confirms.at(-1).fingerprint === people[0].status.fingerprint, 20_000);
});

test.each([
  ['left', (scene, people) => scene.leave(...people), 'the table seems to have ended'],
  ['closed their tabs', (_scene, people) => people.map((one) => one.kill()), 'nobody answers'],
])('people at the door are told that all have %s', async (_, go, reason) => {
  const scene = new Scene({ isIdle: true });
  const people = await scene.begin(2);
  const outside = [await scene.knock('Zoe', people), await scene.device('Max').open()];
  await scene.pass(45_000);
  expect(outside.map(({ status }) => status.reason)).toEqual(['', '']);
  await go(scene, people);
  await scene.until(() => outside.every(({ status }) => status.reason.startsWith(reason)), 45_000);
});

test.each(['close', 'leave'])(
  '`%s` does not wait silently for storage that somebody holds open',
  async (call) => {
    const scene = new Scene({ isIdle: true });
    const anna = scene.device('Anna');
    await scene.invite(anna);
    const { options, platform } = anna.boot();
    const held = deferred();
    const deleteStorage = (place) => held.promise.then(() => platform.deleteStorage(place));
    const given = { ...options, name: 'Anna', confirm: () => true, play: async () => 1 };
    const table = await scene.wait(openTable(given, { ...platform, deleteStorage }));
    await scene.wait(table.start());
    await scene.until(() => table.status().state === 'break');
    await scene.wait(table.ready());
    await scene.until(() => table.status().games === 1);
    const ending = table[call]();
    await scene.pass(10_000);
    expect(anna.errors).toMatchObject([{ code: 'ERR_DATA_DIR_LOCKED' }]);
    expect(table.status()).toMatchObject(
      call === 'close' ? { state: 'ended' } : { state: 'leaving', reason: anna.errors[0].message },
    );
    held.resolve();
    await scene.wait(ending);
    expect(anna.disk.names.size === 0).toBe(call === 'leave');
  },
);
