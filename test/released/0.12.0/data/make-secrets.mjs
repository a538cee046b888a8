// Writes `secrets`: a user's copies of two recipes, and a duel that has used each twice. It has opened only the first commitments and
// the first dice. All keys and secrets here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { bundleRecipe } from '../programs/copies.mjs';
import { closeAll, stored } from '../programs/kit.mjs';

const at = (path) => stored(`secrets/${path}`);
mkdirSync(at(''));
const { commit } = await import(await bundleRecipe('Commit now', at('commit.mjs')));
const { rollHidden } = await import(await bundleRecipe('Dice that only', at('hidden-dice.mjs')));

const keys = [generateKey(), generateKey()];
const options = { name: 'secrets', members: { anna: keys[0].publicKey, ben: keys[1].publicKey }, unanimous: true, quotaBytes: 2 ** 24 };
const transport = createMemoryRelay();
const all = await Promise.all(keys.map((key) => joinGroup({ ...options, key, transport, storage: at('members') })));
const dice = await Promise.all(all.map(async (member) => {
  const own = {};
  for (const topic of ['opened', 'closed']) {
    let chosen;
    const fleets = await commit(member, topic, 600_000, (choose) => void (chosen ??= choose?.(`the ${topic} fleet of ${member.name} ä🌿`)));
    const cups = await rollHidden(member, topic, new Map([['anna', 20], ['ben', 5]]));
    own[topic] = cups.own;
    if (topic === 'opened') for (const secret of [fleets, cups]) await secret.open();
  }
  return own;
}));
await closeAll(all);
writeFileSync(at('facts.json'), JSON.stringify({ options, keys: keys.map((key) => key.save()), dice }));
process.exit();
