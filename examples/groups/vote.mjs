// A group of four votes on lunch with sealed answers, and one member cheats: node examples/groups/vote.mjs
// Outside a checkout of quorumcast, install the package `valibot` too.
import { ask, createMemoryRelay, generateKey, joinGroup, seededRandom } from 'quorumcast/group';
import * as v from 'valibot';

const DISHES = ['pizza', 'soup', 'salad'];
const WISHES = { anna: 'soup', ben: 'pizza', cleo: 'soup', dan: ['pizza', 'pizza', 'pizza'] };

const keys = Object.keys(WISHES).map((name) => ({ name, key: generateKey() }));
const members = Object.fromEntries(keys.map(({ name, key }) => [name, key.publicKey]));
const transport = createMemoryRelay(); // Members on several devices take `webSocketTransport` and a `storage`.

await Promise.all(
  keys.map(async ({ name, key }) => {
    const limits = { quotaBytes: 2 ** 24, payloadBytes: 3_000 };
    const group = await joinGroup({ name: 'lunch 1', members, key, transport, ...limits });
    group.addEventListener('warning', ({ detail }) => console.log(`${name} warns: ${detail.code}`));
    const { answers, random } = await ask(group, 'what shall we eat?', {
      sealed: true, // Nobody can read a vote before all are fixed.
      random: true,
      timeoutMs: 60_000,
      // dan has changed his program, to vote three times. The others' schema refuses that answer.
      schema: name === 'dan' ? v.any() : v.picklist(DISHES),
      onChange: ({ answer }) => answer?.(WISHES[name]),
    });
    const votesFor = (dish) => [...answers.values()].filter((vote) => vote === dish).length;
    // The sort is stable, so the fair draw breaks ties.
    const ranking = seededRandom(random).shuffled(DISHES);
    const [winner] = ranking.sort((a, b) => votesFor(b) - votesFor(a));
    if (name !== 'dan')
      console.log(`${name} counts the votes of ${[...answers.keys()].join(', ')}: ${winner} wins`);
    await group.close();
  }),
);
