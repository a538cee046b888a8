// The modes of groups and lobbies, `assertSame` with its hashes, parallel questions, and the warnings about mistakes.
import { ask, assertSame } from 'quorumcast/group';
import { createInvitation } from 'quorumcast/lobby';
import { STATES } from '../data/states.mjs';
import { answering, endOf, gatheredOf, hex, namesAt, PEOPLE } from '../data/views.mjs';
import { alike, bounded, closeAll, ends, has, only, say, until } from './kit.mjs';
import { enterAll, joinAll, libraryAt, newGroup } from './members.mjs';

const modeOf = (member) => [member.status().unanimous === true, only(member.status().tolerates, 'absent liars')];
/** The first members compare these states. */
const compare = (all, topic, states) => Promise.all(states.map((state, i) => endOf(libraryAt(i).assertSame(all[i], topic, state, bounded()))));

const MODES = { 'two with f 0': [2, { f: 0 }], 'four ordinary': [4, { unanimous: false }], 'four unanimous': [4, { unanimous: true }] };
for (const [label, [size, mode]] of Object.entries(MODES)) {
  const all = await joinAll(newGroup(label, size, mode));
  say(label, modeOf(all[0]));
  const needed = all.slice(0, size - all[0].status().tolerates.absent);
  say(`${label}, anna's state differs`, await compare(all, 'state', needed.map(({ name }) => name === 'anna')));
  await closeAll(all);
}

const duel = await joinAll(newGroup('duel', 2, { unanimous: true }));
const [anna, ben] = duel;
const both = (call) => Promise.all(duel.map(call));
say('a duel', modeOf(ben));
say('gather', (await both((member) => member.gather('again?', 'yes', bounded()))).map((each) => gatheredOf(each).sort()));

for (const [name, state] of Object.entries(STATES)) {
  const outcomes = await compare(duel, name, [state, state]);
  const { contributions } = await anna.gather(`quorumcast/same ${name}`, '', bounded());
  say(`the hash of ${name}`, [...outcomes, hex(contributions[0].payload)]);
}
say('keys in another order', await compare(duel, 'x'.repeat(112), [{ a: 1, b: 2 }, { b: 2, a: 1 }]));
say('a Set in another order', await compare(duel, 'order', [new Set([1, 2]), new Set([2, 1])]));
const cycle = [];
cycle.push(cycle);
for (const [name, state] of Object.entries({ 'a function': () => {}, 'an instance': new (class Board {})(), 'a cycle': cycle }))
  await ends(`${name} in a state`, () => assertSame(anna, name, { state }, bounded()));
await ends('an aborted comparison', () => assertSame(anna, 'aborted', 1, { signal: AbortSignal.abort() }));

const sequences = await both(async (member) => {
  const indexes = [];
  await Promise.all([true, false, true, false].map(async (sealed, i) => indexes.push((await ask(member, `parallel ${i}`, answering(i, { sealed, ...bounded() }))).index)));
  return indexes;
});
say('parallel questions resolve as they closed', alike([...sequences, sequences[0].toSorted((a, b) => a - b)]));

const warnings = [];
anna.addEventListener('warning', ({ detail }) => warnings.push(detail));
const schemaOf = (accepts) => ({ '~standard': { version: 1, vendor: 'kit', validate: (value) => (accepts() ? { value } : { issues: [{ message: 'refused' }] }) } });
/** Only anna has the schema. */
const askOne = (topic, name, answer, schema) => both((member) => ask(member, topic, answering(answer, { from: [name], schema: member === anna ? schema : undefined, ...bounded() })));
let checks = 0;
await askOne('refused', 'ben', 1, schemaOf(() => false));
await askOne('unstable', 'ben', 1, schemaOf(() => checks++ === 0));
// 0.9.0 warns of a Set, and later releases refuse it.
const refused = ({ code, hint, message }) => warnings.push({ code: code === 'ERR_USAGE' ? 'answer-not-json' : code, hint, message });
const onChange = ({ answer }) => answer?.(new Set([1])).catch((error) => refused(error) && answer([1]));
await both((member) => ask(member, 'a Set', { from: ['anna'], timeoutMs: 60_000, onChange, ...bounded() }));
for (let i = 0; i < 110; i++) await anna.gather('again?', 'yes', bounded());
for (const code of ['answer-refused', 'schema-unstable', 'answer-not-json', 'topic-repeated']) has(code, await until(code, () => warnings.find((each) => each.code === code)));
await closeAll(duel);

for (const [size, unanimousUpTo] of [[2, 3], [4, 3], [4, 64]]) {
  const [invitation, rosters] = [await createInvitation({ storage: 'lobbies', profile: PEOPLE[0] }), []];
  const lobbies = await enterAll(size, 'lobbies', { invitation, unanimousUpTo, confirm: (roster) => rosters.push(roster) > 0 });
  await until('all are seated', () => namesAt(lobbies[0]).length === size);
  await lobbies[0].start();
  const all = await Promise.all(lobbies.map((lobby) => lobby.group));
  say(`a lobby of ${size}, unanimous up to ${unanimousUpTo}`, [rosters[0].unanimous === true, lobbies[1].status().unanimous === true, ...modeOf(all[1])]);
  await closeAll(lobbies);
}
process.exit();
