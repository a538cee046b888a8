// Cuts the power during a key generation, in virtual time. An event is a packet, a timer or a call of a disk.
import { expect, test } from 'vitest';
import { generate } from '../../../../examples/signing/generate.ts';
import { FULL_SIZE } from '../../../kit/runs.ts';
import { NAMES, outcomeOf, virtualParties } from './parties.ts';

const STEPS = ['commit', 'deal', 'save', 'saved', 'confirm', 'done'];
const VICTIMS = [
  ['ben', [1]],
  ['all', [0, 1, 2]],
];

/** `isTime` is asked after each event, with ben's step. Resolves to false if all had the key before it said yes. */
async function generateWithCut(victims: number[], isTime: (step: string) => boolean) {
  const { world, parties, restart } = await virtualParties();
  const [saved, steps, results] = [new Map(), [], []];
  async function run(id: number) {
    const party = parties[id];
    const onStep = (step) => Object.assign(steps, { [id]: step });
    const pause = () => new Promise((resolve) => world.after(1 + 200 * id, () => party.isAlive && resolve()));
    async function save(share) {
      await pause();
      expect(share).toEqual(saved.get(id) ?? share);
      saved.set(id, share);
      onStep('saved');
      await pause();
    }
    results[id] = undefined;
    const share = await outcomeOf(generate(party.group, { threshold: 2, save, onStep }));
    onStep('done');
    if (party.isAlive) results[id] = { share, savedBefore: saved.size };
  }
  for (const id of NAMES.keys()) void run(id);
  let isCut = false;
  await world.until(() => {
    isCut = isTime(steps[1]);
    return isCut || results.every(Boolean);
  });
  await restart(...victims);
  for (const id of victims) void run(id);
  await world.until(() => results.every(Boolean));
  expect(results).toEqual(NAMES.map((_, id) => ({ share: saved.get(id), savedBefore: 3 })));
  expect(new Set(results.map(({ share }) => share.publicKey)).size).toBe(1);
  return isCut;
}

test.each(VICTIMS)('one key is made despite a power loss of %s at any step', async (_, victims) => {
  for (const step of STEPS) expect(await generateWithCut(victims, (now) => now === step), step).toBe(true);
});

test.each(VICTIMS)(
  'one key is made despite a power loss of %s within a step',
  { timeout: 1_800_000 },
  async (_, victims) => {
    let cut = 0;
    for (; ; cut += FULL_SIZE ? 11 : 97) {
      let events = 0;
      if (!(await generateWithCut(victims, () => events++ === cut))) break;
    }
    expect(cut).toBeGreaterThan(100);
  },
);
