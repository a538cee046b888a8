// One trial of `npm run bench -- group --only relays`: a turn through two relays, as a multiple of one through an honest relay alone.
import { relayTable } from '../../dist/campaigns/groups/relay-table.js';
import { PASSES, TRICKS } from '../../dist/campaigns/groups/second-relay.js';
import { spread } from '../kit/numbers.mjs';

const { n, seed } = JSON.parse(process.argv[2]);
const TURNS = n > 7 ? 3 : 7;
/** From member to member. A second honest relay is slower, and a dishonest one faster: each is the worse case. */
const [HONEST_MS, SLOWER_MS, FASTER_MS] = [50, 80, 10];

const tableWith = (secondMs) =>
  relayTable({ n, seed, delaysMs: [HONEST_MS, secondMs], group: { disk: 'memory' } });

async function medianMs(secondMs, trick = PASSES) {
  const { second, play } = await tableWith(secondMs);
  second.trick = trick;
  return spread(await play(TURNS)).median;
}

async function worstMsWithDeath(afterMs) {
  const { world, second, play } = await tableWith(FASTER_MS);
  await play(1);
  world.after(afterMs, () => {
    second.trick = TRICKS['is silent'];
  });
  return Math.max(...(await play(3)));
}

async function worstOf(cases, measure) {
  let worst = 0;
  for (const one of cases) worst = Math.max(worst, await measure(one));
  return worst;
}

const aloneMs = await medianMs(undefined);
const figures = { 'ms with one relay': aloneMs, 'two honest ÷ one': (await medianMs(SLOWER_MS)) / aloneMs };
if (n <= 7) {
  figures['the worst trick ÷ one'] =
    (await worstOf(Object.values(TRICKS), (trick) => medianMs(FASTER_MS, trick))) / aloneMs;
  figures['the worst turn while one dies ÷ one'] =
    (await worstOf([0, 50, 150, 300], worstMsWithDeath)) / aloneMs;
}
console.log(JSON.stringify(figures));
