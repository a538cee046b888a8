// Where no default is safe, a program must choose, and the error has the lines for that.
import { expect, onTestFinished, test } from 'vitest';
import { createMemoryRelay, generateKey, joinGroup } from '../../src/group.ts';
import { createInvitation, joinLobby, joinTable } from '../../src/lobby.ts';
import { temporaryFolder } from '../kit/folder.ts';

const key = generateKey();
const GROUP = { name: 'game', members: { anna: key.publicKey }, key, unanimous: true };
/** It stands for a real one. */
const outside = () => ({ send() {}, listen: () => () => {} });
const refusalOf = (joining) =>
  joining.then(
    ({ close }) => close(),
    (error) => error,
  );
/** The options in the lines for a new group, and in those for one of 0.13.0. */
const pasted = ({ hint }) => hint.match(/^ {2}.*/gm).map((line) => new Function(`return {${line}\n}`)());

async function opened(joining) {
  const one = await joining;
  onTestFinished(() => one.close());
  return one;
}

test('one error names all that is missing, and its lines work', async () => {
  const error = await refusalOf(joinGroup({ ...GROUP, transport: outside() }));
  expect(error).toMatchObject({
    code: 'ERR_CONFIG',
    message: expect.stringMatching(/`storage`, `quotaBytes`, and `payloadBytes`/),
  });
  const [fresh, kept] = pasted(error);
  expect(fresh).toEqual({ storage: 'data', quotaBytes: 2 ** 24, payloadBytes: 3_000 });
  const limited = await opened(joinGroup({ ...GROUP, transport: outside(), ...fresh, storage: 'memory' }));
  expect(limited.status().quota.totalBytes).toBe(2 ** 24);
  const same = await opened(joinGroup({ ...GROUP, transport: outside(), ...kept }));
  const before = await opened(joinGroup({ ...GROUP, transport: createMemoryRelay() }));
  expect([same.digest, same.status().quota]).toEqual([before.digest, undefined]);
});

test('only what is missing is named, and a memory relay beside a real transport excuses nothing', async () => {
  const transports = { transport: createMemoryRelay(), moreTransports: [outside()] };
  const error = await refusalOf(
    joinGroup({ ...GROUP, ...transports, storage: 'memory', payloadBytes: 3_000 }),
  );
  expect(pasted(error)).toEqual([{ quotaBytes: 2 ** 24 }, { quotaBytes: Number.POSITIVE_INFINITY }]);
});

test('an invalid transport is named first, and a memory relay may be wrapped', async () => {
  expect((await refusalOf(joinGroup({ ...GROUP, transport: {} }))).message).toContain('`transport` must');
  await opened(joinGroup({ ...GROUP, transport: { ...createMemoryRelay(), send() {} } }));
});

test('a lobby needs `confirm` and `payloadBytes`', async () => {
  const options = {
    invitation: await createInvitation({ storage: 'memory' }),
    storage: 'memory',
    transport: outside,
  };
  const error = await refusalOf(joinLobby(options));
  expect(error.message).toMatch(/^joinLobby needs `confirm` and `group.payloadBytes`/);
  expect(error.hint).not.toContain('unanimousUpTo');
  expect(pasted(error)).toEqual([{ group: { payloadBytes: 3_000 } }, { group: { payloadBytes: 2 ** 20 } }]);
  await opened(joinLobby({ ...options, ...pasted(error)[0], confirm: () => true }));
  await opened(joinLobby({ ...options, transport: createMemoryRelay, unanimousUpTo: 64 }));
  expect((await refusalOf(joinLobby({ ...options, transport: createMemoryRelay }))).message).toMatch(
    /needs `confirm`,/,
  );
});

test('a table needs `payloadBytes`, except to return to one that has stored it', async () => {
  const storage = temporaryFolder();
  const invitation = await createInvitation({ storage });
  const options = {
    invitation,
    storage,
    transport: outside,
    name: 'Zoë',
    seatsMin: 1,
    confirm: () => true,
    play() {},
  };
  const untilBreak = (table) =>
    new Promise((resolve) => table.subscribe(({ state }) => state === 'break' && resolve(table.status())));
  const error = await refusalOf(joinTable(options));
  expect(error.message).toMatch(/^joinTable needs `group.payloadBytes`/);
  const table = await opened(joinTable({ ...options, ...pasted(error)[0] }));
  await table.start();
  const { fingerprint } = await untilBreak(table);
  await table.close();
  expect(await untilBreak(await opened(joinTable(options)))).toMatchObject({ fingerprint });
});
