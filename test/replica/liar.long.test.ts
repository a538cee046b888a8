import { expect, test } from 'vitest';
import { counter, Scene } from './scene.ts';

/** The notes in the order after this index, with their senders and indexes. */
async function notesAfter(scene, after: number) {
  const read = scene.node(0).ordered({ from: `o${after}` });
  const notes = [];
  for (let index = after + 1; index <= scene.ordered(); index += 1) {
    const { value } = await scene.done(read.next());
    const text = value.json().control?.text;
    if (text !== undefined) notes.push({ index, from: value.senderName, ...JSON.parse(text) });
  }
  return notes;
}

test('a liar cannot complete an old vote once its voters have fetched the state', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 3], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  const before = scene.ordered();
  const hidden = [1, 2].map((id) => scene.node(id).channels);
  for (const own of hidden) {
    const ownTake = own.take.bind(own);
    own.take = (from, frame) => from === 'p3' || ownTake(from, frame);
  }
  const begun = [1, 2].map((id) => scene.begin(id, counter()));
  await scene.run(5_000);
  const votes = (await notesAfter(scene, before)).filter(({ vote }) => vote !== undefined).slice(-2);
  expect([votes.map(({ from }) => from).sort(), votes[0].vote]).toEqual([['p1', 'p2'], votes[1].vote]);
  for (const own of hidden) delete own.take;
  await scene.done(Promise.all(begun));
  await scene.run(1_000);
  await scene.note(3, { vote: votes[0].vote });
  await scene.run(2_000);
  expect(scene.correct.map((id) => scene.status(id).state)).toEqual(['running', 'running', 'running']);
  expect(await scene.submit(0, 1)).toBe(6);
  const ordered = scene.ordered();
  await scene.run(15_000);
  expect(scene.ordered() - ordered).toBeLessThanOrEqual(4);
});

test('a liar cannot end an outcome log by supporting the proposal of a member that came late', async () => {
  const scene = await Scene.open();
  const upgrade = async (id) => {
    const index = await scene.say(0, { command: 0 });
    const file = { quorumcast: 'state', version: 1, index, commands: 0, state: { total: 0 }, keys: [] };
    await scene.done(scene.node(id).ports.storage.files.write('state.state.json', JSON.stringify(file)));
    await scene.replicate([id], counter());
    await scene.run(3_000);
  };
  for (const id of scene.correct) await upgrade(id);
  await scene.certified(scene.correct);
  const { base } = scene.status(0).outcomes;
  const proposals = (await notesAfter(scene, 0)).filter(({ propose }) => propose === 'carry');
  expect(proposals.at(-1).index).toBeGreaterThan(base);
  await scene.note(3, { support: proposals.map(({ index }) => index) });
  await scene.submit(0, 1);
  await scene.run(3_000);
  expect(scene.correct.map((id) => scene.status(id).outcomes.base)).toEqual([base, base, base]);
  await scene.certified(scene.correct);
});
