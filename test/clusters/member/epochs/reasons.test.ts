import { expect, test } from 'vitest';
import { initCluster } from '../../../../src/clusters/host/membership/definition/init.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { makeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { generateIdentity } from '../../../../src/clusters/host/membership/identity/identity.ts';
import { obstacleOf } from '../../../../src/clusters/member/change/all/obstacle.ts';

const names = ['p0', 'p1', 'p2', 'p3'];
const cards = names.map((name, i) => makeCard(generateIdentity(name), [`127.0.0.1:${7_000 + i}`]));
const before = initCluster(cards, { name: 'reasons' });
const next = nextCluster(before, { addresses: new Map([['p1', ['127.0.0.1:9']]]) });
const change = { cluster: before, next, self: 'p0', switched: [] };

/** What p0 says while these are away for this reason. */
function said(reason: string, ended: boolean, away = ['p3'], sinceMs = 0): readonly string[] {
  const members = names.map((name) => {
    const here = !away.includes(name);
    return { name, ended: here || ended, drained: here, givenUp: false };
  });
  const peers = names.slice(1).map((name) => {
    const connected = !away.includes(name);
    return {
      name,
      connected,
      sinceMs: 3_000,
      reason: connected ? '' : reason,
      reasonCode: reason.split(':')[0],
    };
  });
  return obstacleOf({ ...change, members, agreeing: ended ? 4 : 3, peers, sinceMs }).reasons;
}

const ADVICE = 'if p3 will not come back: make a file that gives it up, quorumcast cluster next --give-up p3';

test('a member that switched ahead of this node is waited for, and not suggested for removal', () => {
  expect(said('wrong-epoch: p3 is in epoch 2, p0 in 1', true)).toEqual([
    'p3 has not confirmed that it delivered all of epoch 1 (away for 3 s: wrong-epoch: p3 is in epoch 2, p0 in 1)',
  ]);
  expect(said('unreachable: refused', true)).toContain(ADVICE);
  // Without its END nothing of this epoch comes to an end, wherever it is.
  expect(said('wrong-epoch: p3 is in epoch 2, p0 in 1', false)).toContain(ADVICE);
});

test('if more members are away than can be given up, one of them has to return', () => {
  const reasons = said('unreachable: refused', false, ['p2', 'p3']);
  expect(reasons).toContain(
    'no more than f = 1 can be given up, and p2, p3 are more: bring one of them back',
  );
  expect(reasons.some((reason) => reason.includes('--give-up'))).toBe(false);
});

test('a connected member that does not follow the change is named after a while', () => {
  const members = names.map((name) => ({ name, ended: name !== 'p3', drained: false, givenUp: false }));
  const peers = names.slice(1).map((name) => ({ name, connected: true, sinceMs: 60_000, reason: '' }));
  const reasons = (sinceMs: number) =>
    obstacleOf({ ...change, members, agreeing: 3, peers, sinceMs }).reasons.join('\n');
  expect(reasons(1_000)).not.toContain('did not follow');
  expect(reasons(20_000)).toContain(
    'p3 did not follow the change: a node without a data directory cannot, and a restart does not help. Instead make a file that gives it up, quorumcast cluster next --give-up p3',
  );
});
