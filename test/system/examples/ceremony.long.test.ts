import { spawnSync } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import { groupOptions, runCeremony } from '../../../examples/ceremony/ceremony.mjs';
import { invite, rosterOf } from '../../../examples/ceremony/lobby.mjs';
import { isSignature, runInTerminal } from '../../../examples/ceremony/terminal.mjs';
import { createMemoryRelay, generateKey, joinGroup } from '../../../src/group.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { FULL_SIZE } from '../../kit/runs.ts';
import { ROOT } from '../../kit/tree.ts';
import { until } from '../../kit/until.ts';

const TEXT = 'Pay 100';
const run = (options) => runInTerminal({ size: 4, threshold: 3, text: TEXT, say: () => {}, ...options });
const thrice = (expected) => [expected, expected, expected];

// The tests in a browser tell the lies that only the full size tells here.
test.each([
  ...(FULL_SIZE ? [['equivocate', { blames: { dan: 'equivocation' } }]] : []),
  ['bad-share', { blames: { dan: 'bad-share' } }],
  ['silent', { waitingFor: ['dan'] }],
])('with the lie %s nobody has a key, and nobody else is blamed', async (lie, expected) => {
  const { isVerified, participants } = await run({ lie });
  expect(isVerified).toBe(false);
  expect(participants).toEqual(thrice({ name: expect.any(String), blames: {}, waitingFor: [], ...expected }));
});

test('after a bad part the others name its signer, and sign without it', { skip: !FULL_SIZE }, async () => {
  const { participants } = await run({ lie: 'bad-part' });
  const [{ publicKey, signature }] = participants;
  expect(participants).toMatchObject(thrice({ publicKey, signature, blames: { dan: 'bad-part' } }));
  expect(isSignature(publicKey, TEXT, signature)).toBe(true);
});

test('the command has JSON and exit codes for scripts', () => {
  const command = (...args) =>
    spawnSync(process.execPath, ['examples/ceremony/main.mjs', ...args], { cwd: ROOT, encoding: 'utf8' });
  const { status, stdout, stderr } = command('--participants', '2', '--lie', 'bad-part', '--json');
  expect([status, stderr]).toEqual([1, '']);
  expect(JSON.parse(stdout)).toMatchObject({
    isVerified: false,
    participants: [{ blames: { ben: 'bad-part' } }],
  });
  expect(command('--threshold', '5')).toMatchObject({ status: 64, stdout: '' });
});

test('a participant that crashes before and after each write never signs two statements for one nonce or round', async () => {
  const keys = { anna: generateKey(), ben: generateKey() };
  const roster = rosterOf(
    invite(keys.anna, 2, 2),
    Object.entries(keys).map(([name, key]) => [name, key.publicKey]),
  );
  const [transport, storage] = [createMemoryRelay(), temporaryFolder()];
  const [views, stored, groups] = [{}, {}, {}];
  const leaked = new Set<string>();
  onTestFinished(async () => void (await Promise.all(Object.values(groups).map((group) => group.close()))));

  // For each new statement anna crashes twice: when it is signed and not stored, and when it is stored and not sent.
  const crashes = new Set();
  const crash = new Error('crash');
  function crashOnce(moment, text) {
    const point = `${moment} ${JSON.parse(text).state.signed.at(-1)}`;
    if (crashes.has(point)) return;
    crashes.add(point);
    throw crash;
  }
  const annasStore = {
    load: async () => stored.anna,
    async save(text) {
      crashOnce('before', text);
      stored.anna = text;
      crashOnce('after', text);
    },
  };

  async function live(name, store) {
    const group = await joinGroup({ ...groupOptions(roster), key: keys[name], transport, storage });
    groups[name] = group;
    const broadcast = (text, options) => {
      leaked.add(text);
      return group.broadcast(text, options);
    };
    const onView = (view) => {
      views[name] = view;
      if (view.publicKey && !view.signings[0]?.isApproved) ceremony.sign(TEXT).catch(() => {});
    };
    const ceremony = await runCeremony({
      roster,
      name,
      key: keys[name],
      group: { ...group, broadcast },
      store,
      onView,
    });
    try {
      await ceremony.finished;
    } catch (error) {
      if (error !== crash) throw error;
      await group.close({ timeoutMs: 0 });
      await live(name, store);
    }
  }

  const lives = Promise.all([
    live('anna', annasStore),
    live('ben', { load: async () => undefined, save: async () => {} }),
  ]);
  await Promise.race([
    lives,
    until(() => views.anna?.signings[0]?.signature && views.ben?.signings[0]?.signature),
  ]);
  for (const slot of ['commit anna', 'share anna ben', 'accept anna', 'nonce anna 0', 'nonce anna 1']) {
    expect([...crashes]).toEqual(expect.arrayContaining([`before ${slot}`, `after ${slot}`]));
  }
  const contents = [...leaked]
    .map((text) => JSON.parse(text))
    .filter(({ from }) => from === 'anna')
    .map(({ body }) => JSON.parse(body));
  expect(contents.map(({ type, number }) => `${type}${number ?? ''}`)).toEqual([
    'commit',
    'accept',
    'nonce0',
    'part0',
    'nonce1',
  ]);
  expect(isSignature(views.ben.publicKey, TEXT, views.anna.signings[0].signature)).toBe(true);
  expect(stored.anna).not.toMatch(/"polynomial"|"secret"/);

  const damaged = { load: async () => stored.anna.replace('"noncesUsed":2', '"noncesUsed":0') };
  await expect(runCeremony({ roster, name: 'anna', store: damaged })).rejects.toThrow('damaged');
});
