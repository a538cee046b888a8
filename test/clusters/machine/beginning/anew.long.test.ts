import { expect, test } from 'vitest';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { counter, Scene } from '../../../kit/scene.ts';

const HAS_NONE = { kind: 'hello', runtime: '0.0.0', isNew: true };

/** Collects the votes to begin anew as p3, the liar, reads them: the index of each proposal, by voter. */
function votesIn(scene, onVote = (_: number): unknown => undefined) {
  const votes = new Map();
  void (async () => {
    for await (const { senderName, payload } of scene.node(3).ordered({ from: 'now' })) {
      const vote = Number(/\\"vote\\":(\d+)/.exec(Buffer.from(payload).toString())?.[1]);
      if (Number.isNaN(vote) || senderName === 'p3') continue;
      votes.set(senderName, vote);
      onVote(vote);
    }
  })().catch(() => undefined);
  return votes;
}

test('members that have voted and then fetch a state cannot be used to begin it anew', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 3], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  let isLost = (from, frame) => from === 'p3' || frame.includes('"proven"');
  for (const { channels } of [scene.node(1), scene.node(2)]) {
    const take = channels.receive.bind(channels);
    channels.receive = (from, frame) => isLost(from, Buffer.from(frame)) || take(from, frame);
  }
  const votes = votesIn(scene);
  const begun = [1, 2].map((id) => scene.begin(id, counter()));
  await scene.pass(5_000);
  expect(votes.get('p1')).toBe(votes.get('p2'));
  isLost = (_, frame) => frame.includes('pieces/');
  await scene.until(() => [1, 2].every((id) => scene.status(id).waitsFor[0].code === 'pieces'));
  await scene.note(3, { vote: votes.get('p1') });
  await scene.pass(1_000);
  isLost = () => false;
  await scene.settle(Promise.all(begun));
  expect(await scene.submit(0, 1)).toBe(6);
  await scene.sync(scene.correct);
  expect(scene.correct.map((id) => scene.machines[id].state.total)).toEqual([6, 6, 6]);
});

/** p0 begins the machine with the votes of the liar and of p1, which has crashed by then. The liar will vote for any other beginning. */
async function afterCrashOfVoter() {
  const scene = await Scene.open();
  await scene.trim(scene.ids);
  let isHelping = false;
  const text = (vote) =>
    JSON.stringify({ machine: 'state', format: 1, control: { kind: 'note', text: `{"vote":${vote}}` } });
  const help = (vote) => scene.node(3).broadcast(allowReserved(Buffer.from(text(vote))));
  const votes = votesIn(scene, (vote) => isHelping && help(vote));
  const begun = scene.begin(0, counter());
  scene.begin(1, counter()).catch(() => undefined);
  await scene.pass(5_000);
  scene.servers[1].kill('before', true);
  await scene.note(3, { vote: votes.get('p1') });
  await scene.settle(begun);
  await scene.submit(0, 5);
  isHelping = true;
  return scene;
}

test('a voter that crashes finds the beginning again, however much was ordered since', async () => {
  const scene = await afterCrashOfVoter();
  const empty = Array.from({ length: 2_100 }, () => new Uint8Array(0));
  for (const _ of [1, 2]) await scene.settle(scene.node(3).broadcastMany(empty, { waitFor: 'ordered' }));
  await scene.start([1]);
  await scene.pass(2_000);
  await scene.replicate([1, 2], counter());
  expect([await scene.submit(1, 1), await scene.submit(2, 1), await scene.submit(0, 1)]).toEqual([6, 7, 8]);
});

test('a voter whose log has lost the beginning does not vote for a second, until all say that they have no state', async () => {
  const scene = await afterCrashOfVoter();
  await scene.trim([0, 2, 3]);
  await scene.start([1]);
  await scene.trim([0, 1]);
  // Its greeting claims a state, and may come after an answer, so it answers every message.
  scene.impersonate(3, () => HAS_NONE);
  const begun = [1, 2].map((id) => scene.begin(id, counter()));
  await scene.pass(10_000);
  expect(await scene.submit(0, 1)).toBe(6);
  expect(scene.status(1)).toMatchObject({ state: 'fetching', waitsFor: [{ members: ['p0'] }] });
  await scene.settle(scene.machines[0].close());
  await scene.pass(3_000);
  expect(scene.status(1).state).toBe('fetching');
  const { send } = scene.impersonate(0, () => undefined);
  await scene.pass(100);
  for (const peer of ['p1', 'p2']) send(peer, HAS_NONE);
  await scene.settle(Promise.all(begun));
  expect(await scene.submit(1, 1)).toBe(1);
});
