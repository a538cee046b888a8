// `leave` of a lobby whose group has started.
import { expect, test } from 'vitest';
import { Evening } from '../../../src/campaigns/tables/evening.ts';
import { openLobby } from '../../../src/group/lobby/open.ts';

async function started() {
  const evening = new Evening();
  const { world } = evening;
  const devices = ['Anna', 'Ben', 'Cleo', 'Dan'].map((name) => evening.device(name));
  await evening.invite(devices[0]);
  function enter(device) {
    const { options, platform } = device.boot();
    return world.wait(openLobby({ ...options, name: device.name, confirm: () => true }, platform));
  }
  const lobbies = [];
  for (const device of devices) lobbies.push(await enter(device));
  await world.until(() => lobbies[0].status().seats.length === 4);
  await world.wait(lobbies[0].start());
  const groups = await world.wait(Promise.all(lobbies.map(({ group }) => group)));
  await world.pass(3_000);
  return { world, devices, lobbies, groups, enter };
}

/** Dan's last message is accepted while he is offline, and his `leave` is refused. */
async function refused() {
  const meeting = await started();
  const { world, devices, lobbies, groups } = meeting;
  devices[3].isOffline = true;
  await world.wait(groups[3].broadcast('my last bid'));
  await expect(world.wait(lobbies[3].leave())).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
  return meeting;
}

test('it keeps an accepted message, which joining again sends', async () => {
  const { world, devices, groups, enter } = await refused();
  devices[3].isOffline = false;
  const again = await enter(devices[3]);
  expect((await world.wait(groups[0].deliveries().next())).value.text()).toBe('my last bid');
  await world.wait(again.leave());
  expect(devices[3].disk.names.size).toBe(0);
});

test('it keeps that message also if it is called as soon as the lobby is open again', async () => {
  const { world, devices, enter } = await refused();
  const again = await enter(devices[3]);
  await expect(world.wait(again.leave())).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
});

test('`force` gives that message up', async () => {
  const { world, devices, lobbies } = await refused();
  await expect(lobbies[3].leave({ forse: true })).rejects.toMatchObject({ code: 'ERR_USAGE' });
  await world.wait(lobbies[3].leave({ force: true }));
  expect(devices[3].disk.names.size).toBe(0);
});

test('people who leave one by one all succeed', async () => {
  const { world, devices, lobbies, groups } = await started();
  await world.wait(
    Promise.all(groups.map((group) => group.broadcast('hello').then(() => group.random('end')))),
  );
  for (const lobby of lobbies) await world.wait(lobby.leave());
  expect(devices.map(({ disk }) => disk.names.size)).toEqual([0, 0, 0, 0]);
});
