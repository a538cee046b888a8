import { expect, onTestFinished, test } from 'vitest';
import { Sessions, sessionOf } from '../../../../src/clusters/machine/users/sessions.ts';
import { replicate } from '../../../../src/index.ts';
import { createTestCluster } from '../../../../src/testing.ts';

const LIFE_MS = 60_000;
const grant = (user: string, issuedAt = 1) => ({
  user,
  key: user,
  roles: [],
  claims: {},
  issuedAt,
  lifeMs: LIFE_MS,
});
const signingIn = (user: string) => [
  ['vouch', 'acme', grant(user)],
  ['accept', ['acme', user, user]],
];

/** A command is a list of calls of `Sessions`, which thus share one time. Each user's key is its name. */
async function start() {
  const cluster = await createTestCluster({ n: 1, ordered: true });
  onTestFinished(() => cluster.close());
  const machine = await replicate(cluster.nodes[0], {
    transact(tx, calls, { now }) {
      for (const [method, ...args] of calls) new Sessions(tx, now, 100)[method](...args);
    },
    onWake: (tx, [, member], { now }) => new Sessions(tx, now, 100).wake(member),
    queries: { signedIn: (view, users) => users.filter((user) => sessionOf(view, user) !== null) },
  });
  return { cluster, machine };
}

test('a new grant revives an ended session only once its key has accepted', async () => {
  const { machine } = await start();
  await machine.submit([...signingIn('anna'), ['signOut', 'anna'], ['vouch', 'acme', grant('anna', 2)]]);
  expect(machine.query('signedIn', ['anna'])).toEqual([]);
  await machine.submit([['accept', ['acme', 'anna', 'anna']]]);
  expect(machine.query('signedIn', ['anna'])).toEqual(['anna']);
});

test('all sessions end at their time, although one deadline handles only 32', async () => {
  const { cluster, machine } = await start();
  const users = Array.from({ length: 65 }, (_, i) => `user${i}`);
  await machine.submit(users.flatMap(signingIn));
  expect(machine.query('signedIn', users)).toEqual(users);
  await cluster.jump(2 * LIFE_MS);
  await cluster.run(5_000);
  expect(machine.query('signedIn', users)).toEqual([]);
});
