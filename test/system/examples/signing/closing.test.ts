// `makeKey` and `sign` join their own groups, and so run in real time. exchange.test.ts shows in virtual time what their close achieves.
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { makeKey } from '../../../../examples/signing/make-key.ts';
import { sign } from '../../../../examples/signing/sign.ts';
import { createMemoryRelay } from '../../../../src/group.ts';
import { temporaryFolder } from '../../../kit/folder.ts';
import { attemptOf, dealtShares, identities } from './parties.ts';

const PAIR = ['anna', 'ben'];
const PATIENT = { timeoutMs: 30_000, waitForAbsent: true };

/** By group: the options of its first `close`, which is the one that counts. */
const closes = vi.hoisted(() => new Map());

vi.mock('quorumcast/group', async (original) => {
  const real = await original();
  async function joinGroup(options) {
    const group = await real.joinGroup(options);
    function close(given) {
      if (!closes.has(group)) closes.set(group, given);
      return group.close(given);
    }
    return { ...group, close };
  }
  return { ...real, joinGroup };
});

async function closesOf(work: (name: string) => Promise<unknown>) {
  closes.clear();
  await Promise.all(PAIR.map(work));
  return [...closes.values()];
}

test('a holder that has finished waits for one whose connection is interrupted', async () => {
  const { keys, members } = identities(PAIR);
  const common = { name: 'key', members, threshold: 2, transport: createMemoryRelay() };
  const make = (name) => makeKey({ ...common, key: keys[name], file: join(temporaryFolder(), 'share') });
  expect(await closesOf(make)).toEqual([PATIENT, PATIENT]);
});

test('a signer that has the signature waits for one whose connection is interrupted', async () => {
  const { optionsOf } = attemptOf(dealtShares(), PAIR);
  expect(await closesOf((name) => sign(optionsOf(name)))).toEqual([PATIENT, PATIENT]);
});
