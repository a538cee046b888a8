import { expect, onTestFinished, test } from 'vitest';
import { channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import { signBallot } from '../../../../src/clusters/host/membership/definition/ballot.ts';
import { parseClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../../../src/clusters/host/membership/definition/next.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { counter } from '../../../kit/scene.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect, propose, vote } from '../../../kit/votes.ts';

const range = (length) => Array.from({ length }, (_, at) => at);

async function open(n) {
  const stage = new VirtualEpochs(n);
  onTestFinished(() => {
    for (const { name } of stage.definitions.flatMap(({ members }) => members)) stage.kill(name);
  });
  await stage.run();
  return stage;
}

/** Runs the counter at these members until a quorum has signed a total of 5. */
async function useCounter(stage, names = stage.names) {
  const machines = await stage.settle(
    Promise.all(names.map((name) => replicate(stage.node(name), counter()))),
  );
  await stage.settle(machines[0].submitWithReceipt(5));
  await stage.pass(2_000);
  return machines;
}

/** The promise settles while time passes, or never. */
function begin(stage, name) {
  const begun = replicate(stage.node(name), counter());
  begun.catch(() => undefined);
  return begun;
}

const statusAt = (stage, name) => stage.node(name).status().machines[0];

/** Lets a member say nothing on these channels; by default, nothing about its machines. */
function hide(stage, name, topics = ['machine/state', 'machines']) {
  stage.tamper.set(name, (bytes) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const topic = isChannel && channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256)?.topic;
    return topics.includes(topic) ? undefined : bytes;
  });
}

/** Lets a member repeat every vote of the others as its own. */
function voteAlong(stage, name) {
  void (async () => {
    for await (const { senderName, payload } of stage.node(name).ordered({ from: 'now' })) {
      const text = Buffer.from(payload).toString();
      if (senderName !== name && text.includes('\\"vote\\"')) await stage.node(name).broadcast(text);
    }
  })().catch(() => undefined);
}

async function changeByFiles(stage, changes) {
  await stage.propose(changes);
  for (const { name } of changes.cards ?? []) stage.start(name);
  await stage.ready();
}

test.each([
  ['files', 'half of the members are replaced', 2, ['p1', 'p2']],
  ['votes', 'half of the members are replaced', 2, ['p1', 'p2']],
  ['files', 'four members grow to ten', 6, []],
])('by %s, %s: a liar cannot make the newcomers begin anew', async (way, _, added, without) => {
  const stage = await open(4);
  await useCounter(stage);
  const joiners = range(added).map((at) => `q${at}`);
  const changes = { cards: joiners.map((name) => stage.card(name)), without };
  await (way === 'votes' ? elect(stage, changes) : changeByFiles(stage, changes));
  const holders = ['p0', 'p1', 'p2'].filter((name) => !without.includes(name));
  for (const name of [...holders, ...without]) stage.kill(name);
  hide(stage, 'p3');
  voteAlong(stage, 'p3');
  const begun = joiners.map((name) => begin(stage, name));
  await stage.pass(5_000);
  for (const name of joiners) expect(statusAt(stage, name).state).toBe('fetching');
  expect(statusAt(stage, 'q0').reasons[0]).toContain(way === 'votes' ? 'names this machine' : 'may exist');
  expect(statusAt(stage, 'q0').reasons[0]).not.toContain('BEGIN ANEW');
  await stage.run(holders);
  await stage.settle(Promise.all(holders.map((name) => begin(stage, name))));
  for (const { state } of await stage.settle(Promise.all(begun))) expect(state).toEqual({ total: 5 });
});

test('after seven members shrink to four, newcomers wait for the word of all that stay', async () => {
  const stage = await open(7);
  await useCounter(stage, ['p0', 'p3', 'p4', 'p5', 'p6']);
  const cards = ['q0', 'q1'].map((name) => stage.card(name));
  await changeByFiles(stage, { cards, without: ['p1', 'p2', 'p4', 'p5', 'p6'] });
  voteAlong(stage, 'p3');
  stage.kill('p0');
  hide(stage, 'p3');
  for (const name of ['q0', 'q1']) void begin(stage, name);
  await stage.pass(5_000);
  expect(statusAt(stage, 'q0')).toMatchObject({ state: 'fetching', waitsFor: [{ members: ['p0', 'p3'] }] });
});

test('after a change by votes a new machine begins although one member is away', async () => {
  const stage = await open(4);
  const joiners = ['q0', 'q1', 'q2'];
  await elect(stage, { cards: [stage.card('q0'), stage.card('q1')], without: ['p1', 'p2'] });
  await elect(stage, { cards: [stage.card('q2')], without: ['p3'] });
  expect([stage.cluster.machines, stage.cluster.allMachines]).toEqual([[], true]);
  stage.kill('p0');
  const [machine] = await stage.settle(Promise.all(joiners.map((name) => begin(stage, name))));
  expect(await stage.settle(machine.submit(1))).toBe(1);
});

test('after a change by files a new machine begins once every member says that it has no state', async () => {
  const stage = await open(4);
  const joiners = ['q0', 'q1', 'q2'];
  await stage.order('p0', ['a message that the joiners never get']);
  await changeByFiles(stage, { cards: [stage.card('q0'), stage.card('q1')], without: ['p1', 'p2'] });
  await changeByFiles(stage, { cards: [stage.card('q2')], without: ['p3'] });
  stage.kill('p0');
  await stage.until(() => joiners.every((name) => stage.node(name).state === 'degraded'));
  const begun = joiners.map((name) => begin(stage, name));
  await stage.pass(3_000);
  expect(statusAt(stage, 'q0')).toMatchObject({ state: 'fetching', waitsFor: [{ members: ['p0'] }] });
  // It need not run the machine to say so.
  stage.start('p0');
  const [machine] = await stage.settle(Promise.all(begun));
  expect(await stage.settle(machine.submit(1))).toBe(1);
});

test.each([4, 5, 6, 7])(
  '%i members: a proposal names the machines that run, and no other list gets a vote',
  async (n) => {
    const stage = await open(n);
    const [, ...others] = stage.names;
    const machines = await useCounter(stage, others);
    const omitting = await propose(stage, 'p0', { machines: [] });
    await expect(stage.settle(stage.node('p1').vote(omitting))).rejects.toMatchObject({
      code: 'ERR_CLUSTER_MISMATCH',
      message: expect.stringContaining('"state"'),
    });
    // The proposer does not run the machine itself.
    await elect(stage, {});
    expect([stage.cluster.machines, stage.cluster.allMachines]).toEqual([['state'], true]);
    await changeByFiles(stage, {});
    expect([stage.cluster.machines, stage.cluster.allMachines]).toEqual([['state'], false]);
    await stage.settle(Promise.all(machines.map((machine) => machine.close())));
    const { changes } = await stage.settle(stage.node('p1').propose({ machines: [] }));
    expect(changes).toEqual([expect.stringMatching(/^WARNING: the machine "state" is dropped/)]);
  },
);

test('a proposal names the machines although a member has listed none', async () => {
  const stage = new VirtualEpochs(4);
  onTestFinished(() => {
    for (const name of stage.names) stage.kill(name);
  });
  hide(stage, 'p3');
  await stage.run();
  await useCounter(stage, ['p0', 'p1', 'p2']);
  const { changes } = await stage.settle(stage.node('p0').propose({}));
  expect(changes).toContain('the machine "state" is listed: it cannot restart from its initial state');
});

test('a machine counts as kept although a liar has submitted all commands and withholds its signatures', async () => {
  const stage = await open(4);
  hide(stage, 'p3', ['outcomes/state/0']);
  await useCounter(stage, ['p3', 'p0', 'p1']);
  expect(statusAt(stage, 'p0').outcomes.certified).toBe(0);
  expect(stage.node('p2').inventory.of('p0').kept).toEqual(['state']);
  const omitting = await propose(stage, 'p2', { machines: [] });
  await expect(stage.settle(stage.node('p0').vote(omitting))).rejects.toThrow('does not name the machine');
});

test('a proposal names a machine that is stopped everywhere, until its consumers are deleted', async () => {
  const stage = await open(4);
  const machines = await useCounter(stage);
  await stage.settle(Promise.all(machines.map((machine) => machine.close())));
  const changes = async () => {
    await stage.pass(500);
    return (await stage.settle(stage.node('p0').propose({}))).changes;
  };
  expect(await changes()).toEqual([
    'the machine "state" is listed: it cannot restart from its initial state',
  ]);
  await stage.settle(Promise.all(stage.names.map((name) => stage.node(name).deleteConsumer('state-state'))));
  expect(await changes()).toEqual([]);
});

test('a definition without any list cannot drop a named machine that runs', async () => {
  const stage = await open(4);
  await useCounter(stage);
  await elect(stage, {});
  const { machines: _, stateMachines: __, ...unlisted } = nextCluster(stage.cluster, {}).toJSON();
  const definition = JSON.stringify(unlisted);
  const digest = Buffer.from(parseClusterDefinition(definition).digest).toString('hex');
  const ballot = signBallot({ action: 'propose', digest, serial: 0, definition }, stage.key('p0'));
  await expect(stage.settle(stage.node('p0').votes.cast(ballot))).rejects.toThrow(
    'does not name the machine',
  );
});

test('a complete list is not put into effect if a machine has begun since the members signed it', async () => {
  const stage = await open(4);
  stage.kill('p3');
  await vote(stage, ['p1', 'p2'], await propose(stage, 'p0', { machines: [] }));
  await stage.pass(2_000);
  await useCounter(stage, ['p0', 'p1', 'p2']);
  await stage.run(['p3']);
  await stage.pass(5_000);
  expect(stage.node('p0').cluster.epoch).toBe(1);
  await elect(stage, {});
  expect(stage.cluster.machines).toEqual(['state']);
});
