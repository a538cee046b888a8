// The options, players and codes of `rehearse`. What a seed draws, and how long a round takes, may change, and is not printed.
import { createRequire } from 'node:module';
import { ask, assertSame, seededRandom } from 'quorumcast/group';
import { rehearse } from 'quorumcast/rehearse';
import { answering, hex, patterned } from '../data/views.mjs';
import { ends, has, say } from './kit.mjs';

const DUEL = { members: ['x', 'y'], group: { unanimous: true } };
const NUMBER = { '~standard': { version: 1, vendor: 'kit', validate: (value) => (typeof value === 'number' ? { value } : { issues: [{ message: 'no number' }] }) } };
const bid = async (group, value, schema) => [...(await ask(group, 'bid', answering(value, { schema, timeoutMs: 10_000 }))).answers.keys()];
const bidders = (group) => bid(group, 1, NUMBER);
const duel = (rules, options) => rehearse(rules, { ...DUEL, ...options });

say('in CommonJS', typeof createRequire(import.meta.url)('quorumcast/rehearse').rehearse);
const lied = await rehearse(bidders, { liars: { dan: (group) => bid(group, 'text') } });
say('a liar', [lied.result, lied.warnings.some(({ code }) => code === 'answer-refused')]);
has('a rehearsal', lied);
const waited = await rehearse(bidders, { absent: ['ben'] });
say('an absent member', [waited.result, waited.elapsedMs >= 10_000]);

const seen = {};
const staged = await rehearse(async (group, player) => {
  const start = player.now();
  if (group.name === 'anna') await player.after(2_000);
  if (group.name === 'ben') await player.offline(2_000);
  if (group.name === 'cleo' && player.reloads === 0) await player.reload();
  if (group.name === 'dan') await player.leave();
  seen[group.name] ??= [player.now() - start >= 2_000, player.reloads];
  return bidders(group);
});
say('players wait, reload and leave', [staged.result, Object.entries(seen).sort()]);

const CHOSEN = { die: 6, list: [-3, 2], bytes: patterned(32) };
const chosen = await duel(async (group) => {
  const [die, list] = [seededRandom(await group.random('die')), seededRandom(await group.random('list'))];
  return [die.integer(1, 6), list.integer(-5, 5), list.shuffled('abcd')[0], hex(await group.random('bytes')), (await group.random('free')).length, group.members, group.status().unanimous];
}, { random: (topic) => CHOSEN[topic] });
say('chosen draws', chosen.result);
const drawWith = async (seed) => hex((await duel((group) => group.random('draw'), { seed })).result);
const first = await drawWith(7);
say('a seed decides the draws', [first === (await drawWith(7)), first !== (await drawWith(8))]);
await ends('disturbed runs', () => rehearse(async (group) => assertSame(group, 'bidders', await bidders(group)), { seed: 3, seeds: 2 }));

const twice = async (group) => [await bidders(group), await bidders(group)];
const MISTAKES = {
  'different states': [(group) => assertSame(group, 'name', group.name).catch(() => {})],
  'different results': [(group) => group.name],
  'an exception': [() => JSON.parse('{')],
  'too few members': [bidders, { members: undefined, group: undefined, absent: ['cleo', 'dan'] }],
  'too many steps': [async (group) => { for (let i = 0; ; i++) await group.gather(`step ${i}`, ''); }, { withinSteps: 3 }],
  'too much time': [(_, player) => player.after(20_000), { withinMs: 5_000 }],
  'a missing await': [(group) => void group.random('draw').catch(() => {})],
  'a step made twice': [twice],
  'an invalid answer': [(group) => ask(group, 'bid', { schema: NUMBER, timeoutMs: 1_000, onChange: ({ answer }) => answer?.('text').catch(() => {}) })],
  'a Set as an answer': [(group) => bid(group, new Set([1]))],
  'a stranger': [bidders, { absent: ['eve'] }],
  'an aborted rehearsal': [bidders, { signal: AbortSignal.abort() }],
};
for (const [label, [rules, options]] of Object.entries(MISTAKES)) await ends(label, () => duel(rules, options));
say('an allowed mistake', (await duel(twice, { allow: ['topic-repeated'] })).warnings.some(({ code }) => code === 'topic-repeated'));
process.exit();
