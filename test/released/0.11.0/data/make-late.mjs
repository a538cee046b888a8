// Stores two groups of four whose agreement is undecided after 90 phases, one on a bit and one on a value. Only an attack gets that far, so this
// program uses the release's own scheduler, in virtual time. The liar's files are left out. All keys here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import { stored } from '../programs/kit.mjs';
import { hex } from './views.mjs';

const internal = (path) => import(new URL(`dist/${path}.js`, import.meta.resolve('quorumcast/package.json')));
const [{ Prng }, { placeOf }, { Scene, TOPIC }, { LocalScheduler }] = await Promise.all(['base/prng', 'group/start', 'lab/campaigns/stalls/scene', 'lab/campaigns/stalls/local-scheduler'].map(internal));
const [PHASES, SEED, VIRTUAL_WALL_MS] = [90, 1, 1_800_000_000_000];

const facts = {};
for (const form of ['bit', 'value']) {
  const folders = [];
  // With short segments, a summary has votes of late phases.
  function shrink(plan) {
    folders[plan.self] = stored(`late/${form}/${placeOf(plan).id}`);
    return { ...plan, retentionBytes: 2 ** 18 };
  }
  const scene = await Scene.open({ kind: 'group', form, n: 4, seed: SEED, group: { name: form, shrink, clockOffsetMs: Date.now() - VIRTUAL_WALL_MS } });
  scene.isLucky = true;
  if (!(await new LocalScheduler(scene).stall(PHASES))) throw new Error('the members have decided');
  await scene.world.pass(1_000);

  const prng = new Prng(SEED);
  const keys = scene.world.keys.map(({ publicKey }) => JSON.stringify({ quorumcast: 'client-key', version: 1, publicKey, seed: hex(prng.bytes(32)) }));
  const members = scene.correct.map((id) => ({ key: keys[id], proposal: form === 'bit' ? id >= scene.committee.quorums.majorityZero : `value of ${id}` }));
  facts[form] = { options: { name: form, members: scene.world.members }, topic: TOPIC, phases: PHASES, members };
  for (const id of scene.correct) {
    mkdirSync(folders[id], { recursive: true });
    for (const [path, { content }] of scene.world.disks[id].names) writeFileSync(`${folders[id]}/${basename(path)}`, content.whole());
  }
}
writeFileSync(stored('late/facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
process.exit();
