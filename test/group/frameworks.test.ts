// What the frameworks of users do with a group and a lobby.
import assert from 'node:assert';
import { describe, expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay, generateKey, joinGroup } from '../../src/group.ts';
import { createInvitation, joinLobby } from '../../src/lobby.ts';
import { temporaryFolder } from '../kit/folder.ts';

function optionsOfOne(storage = 'memory') {
  const key = generateKey();
  return {
    name: 'one',
    members: { anna: key.publicKey },
    f: 0,
    key,
    transport: createMemoryRelay(),
    storage,
  };
}

/** Like Vue, wraps every extensible object and array that has neither a tag of its own nor Vue's flag, and those that it leads to. */
function reactive(value) {
  const isWrapped = ['[object Object]', '[object Array]'].includes(Object.prototype.toString.call(value));
  if (!isWrapped || value.__v_skip || !Object.isExtensible(value)) return value;
  return new Proxy(value, { get: (...access) => reactive(Reflect.get(...access)) });
}

test('options, the group, its readers, its messages and its results work behind proxies', async () => {
  const group = reactive(await joinGroup(reactive(optionsOfOne())));
  onTestFinished(() => group.close());
  const sent = reactive(await group.broadcast('"hello"'));
  expect([sent.digest.length, (await sent.delivered()).seq, (await sent.ordered()).index]).toEqual([
    64, 1, 1,
  ]);
  expect(sent).toEqual({ sender: 0, seq: 1, duplicate: false });
  await group.sendPrivate('anna', '"hello"');
  for (const reader of [group.ordered(), group.deliveries(), group.privateMessages()]) {
    const message = reactive((await reactive(reader).next()).value);
    expect([message.text(), message.json(), typeof message.cursor]).toEqual(['"hello"', 'hello', 'string']);
  }
});

test("join, close and join without waiting, as in React's strict mode, leaves the last member running", async () => {
  const options = optionsOfOne(temporaryFolder());
  const closing = [1, 2].map(() => joinGroup(options).then((group) => group.close()));
  const group = await joinGroup(options);
  expect((await Promise.all(closing)).map(({ error }) => error)).toEqual([undefined, undefined]);
  await group.broadcast('hello', { waitFor: 'ordered' });
  await expect(joinGroup(options)).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });

  void group.close();
  const again = await joinGroup(options);
  onTestFinished(() => again.close());
  expect((await again.ordered().next()).value.text()).toBe('hello');
});

describe('a lobby that is joined again without waiting', () => {
  async function hostIn(storage) {
    const invitation = await createInvitation({ storage });
    return async (link = invitation) => {
      const options = {
        invitation: link,
        name: 'Anna',
        storage,
        transport: createMemoryRelay,
        confirm: () => true,
        seatsMin: 1,
      };
      const lobby = await joinLobby(options);
      onTestFinished(lobby.close);
      return lobby;
    };
  }

  test.each(['memory', 'a directory'])('keeps its host in %s, until that leaves', async (where) => {
    const enter = await hostIn(where === 'memory' ? where : temporaryFolder());
    const closing = [1, 2].map(() => enter().then((lobby) => lobby.close()));
    const first = await enter();
    await Promise.all(closing);
    void first.close();
    const second = await enter(`https://dice.example/#${first.invitation.toUpperCase()}.`);
    expect([first.isHost, second.isHost]).toEqual([true, true]);
    const leaving = second.leave();
    expect((await enter()).isHost).toBe(false);
    await leaving;
  });

  test('waits for its group to close, but not for a lobby that keeps running', async () => {
    const enter = await hostIn(temporaryFolder());
    const first = await enter();
    await first.start();
    const group = await first.group;
    await group.broadcast('hello', { waitFor: 'ordered' });
    await expect(enter()).rejects.toMatchObject({ code: 'ERR_DATA_DIR_LOCKED' });
    void group.close();
    const again = await (await enter()).group;
    expect((await again.ordered().next()).value.text()).toBe('hello');
  });

  test.each([
    { name: 'Ben', isHost: false },
    { name: 'Anna', isHost: true },
    { name: 'Annie', isHost: true },
    { name: undefined, isHost: true },
    { name: 'Ben', profile: 'host', isHost: true },
  ])('in memory tells a guest from the host who has closed: %o', async ({ name, profile, isHost }) => {
    const place = { storage: 'memory', profile };
    const options = {
      ...place,
      invitation: await createInvitation(place),
      transport: createMemoryRelay,
      confirm: () => true,
    };
    const host = await joinLobby({ ...options, name: 'Anna' });
    await host.setName('Annie');
    await host.close();
    const next = await joinLobby({ ...options, name });
    await next.close();
    const returned = await joinLobby({ ...options, name: 'Anna' });
    await returned.close();
    expect([next.isHost, returned.isHost]).toEqual([isHost, true]);
  });

  test('in memory is not the host again once its group has run', async () => {
    const enter = await hostIn('memory');
    const first = await enter();
    await first.start();
    await (await first.group).close();
    expect((await enter()).isHost).toBe(false);
  });
});

test('a message equals a plain object with its fields, and neither it nor its reader has a tag', async () => {
  const group = await joinGroup(optionsOfOne());
  onTestFinished(() => group.close());
  await group.broadcast('hello');
  const reader = group.deliveries();
  const { value: message } = await reader.next();
  assert.deepEqual(message, { sender: 0, senderName: 'anna', seq: 1, payload: message.payload });
  expect([String(message), String(reader)]).toEqual(['[object Object]', '[object Object]']);
});
