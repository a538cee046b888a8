import { expect, test } from 'vitest';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { awaitedCopy } from '../../../../src/clusters/member/change/quorum/state-copies.ts';
import { QuorumEpochs } from '../../../kit/quorum.ts';

const kit = new QuorumEpochs(4);
const HAS = { running: ['bank'], kept: ['bank'] };
const STOPPED = { running: [], kept: ['bank'] };
const FETCHES = { running: [], kept: ['bank'], fetching: ['bank'] };
const NONE = { running: [], kept: [] };

/** Whether p0 lets a change wait that replaces p2 and p3. `reports` are those of p0 to p3. */
function wait(reports, { away = [], named = undefined, ...changes } = {}) {
  const cards = ['p4', 'p5'].map((name) => kit.card(name));
  const cluster = nextCluster(kit.cluster, { machines: named });
  const next = nextCluster(cluster, { cards, without: ['p2', 'p3'], ...changes });
  const connected = ['p1', 'p2', 'p3'].filter((name) => !away.includes(name));
  const lastOf = (name) => reports[kit.names.indexOf(name)];
  const of = (name) => (connected.includes(name) ? lastOf(name) : undefined);
  const node = { name: 'p0', inventory: { own: () => reports[0], of, lastOf } };
  return awaitedCopy(node, cluster, next, connected) === undefined ? 'none' : 'unlimited';
}

test.each([
  ['none', 'f+1 members that stay have the state', [HAS, HAS, HAS, HAS]],
  ['none', 'the machine has stopped everywhere', [STOPPED, STOPPED, STOPPED, STOPPED]],
  ['none', 'no member that stays runs the machine', [NONE, NONE, HAS, HAS]],
  ['none', 'no member that leaves has the state', [FETCHES, FETCHES, FETCHES, NONE]],
  ['none', 'the only other member that stays is away', [HAS, FETCHES, HAS, HAS], { away: ['p1'] }],
  ['none', 'the proposal drops the machine', [FETCHES, FETCHES, HAS, HAS], { machines: [] }],
  ['none', 'only a member that is given up claims it', [FETCHES, FETCHES, NONE, HAS], { givenUp: ['p3'] }],
  ['unlimited', 'either member that stays may be lying', [HAS, FETCHES, HAS, HAS]],
  ['unlimited', 'the only holder has disconnected', [FETCHES, FETCHES, HAS, NONE], { away: ['p2'] }],
  [
    'none',
    'the member that claims to fetch is given up',
    [HAS, FETCHES, HAS, HAS],
    { givenUp: ['p1'], without: ['p2'] },
  ],
  [
    'none',
    'a member that stays has it, and one that leaves is unheard',
    [FETCHES, HAS, undefined, NONE],
    { named: ['bank'] },
  ],
  [
    'unlimited',
    'only an unheard member can have it',
    [FETCHES, FETCHES, undefined, NONE],
    { named: ['bank'] },
  ],
  ['unlimited', 'only members that leave have the state', [FETCHES, FETCHES, HAS, NONE]],
])('the wait for a state is %s if %s', (expected, _, reports, changes = undefined) => {
  expect(wait(reports, changes)).toBe(expected);
});
