// Each call of `quorumcast/secrets`, and the codes with which it refuses mistakes. No result depends on the deal.
import { createRequire } from 'node:module';
import * as groups from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import * as entry from 'quorumcast/secrets';
import { endOf } from '../data/views.mjs';
import { alike, closeAll, ends, has, only, say } from './kit.mjs';
import { about, joinAll } from './members.mjs';

const { withSecrets } = entry;
has('the entry', Object.keys(entry));
say('it can be required', typeof createRequire(import.meta.url)('quorumcast/secrets').withSecrets);

const timeoutMs = 600_000;
const numbers = (length) => [...Array(length).keys()];
const duel = await joinAll('secrets', [groups, groups], { unanimous: true });
/** By member: what its rules have noted. */
const notes = { anna: new Map(), ben: new Map() };
let ended;

async function rules({ name }, game, secrets) {
  const note = (label, value) => notes[name].set(label, value);
  const refused = async (label, call) => note(label, await endOf((async () => call())()));
  const peeks = (all) => [...all].map((secret) => secret.peek() ?? 'hidden');
  const { players } = game;
  ended = secrets;

  const deck = await secrets.shuffle(new Set(['ace', 'king']));
  note('after a shuffle', peeks(deck));
  await secrets.showTo([['anna', deck[0]], ['ben', [deck[1]]], ['ben', deck[1]]]);
  const seen = peeks(deck);
  note('after showTo, it sees', seen.map((value) => value !== 'hidden'));
  const values = await secrets.reveal(deck);
  note('reveal', [values.toSorted(), seen.every((value, at) => value === 'hidden' || value === values[at]), alike([peeks(deck), values])]);
  const copies = await secrets.shuffle([deck[0], deck[0], 7]);
  const counts = await secrets.count(copies);
  note('a secret is copied, and counted', [counts.size, counts.get(values[0]), counts.get(7), peeks(copies)]);
  note('calls without secrets', [await secrets.shuffle([]), await secrets.showTo([]), await secrets.reveal([]), [...(await secrets.count([]))]]);

  const roles = await secrets.dealRoles(players, ['seer', 'wolf'], { knows: { wolf: ['seer'], ghost: ['wolf'] } });
  const { role, knows } = roles.peek();
  note('the wolf knows the seer', alike([knows, role === 'wolf' ? players.filter((player) => player !== name) : []]));
  note('anyOf', roles.anyOf('seer', 'ghost').roles);
  const faces = await roles.cards((each) => each === 'wolf');
  note('the faces of the roles', [[...faces.keys()], faces.get(name).peek() === (role === 'wolf')]);
  const look = await secrets.askSecretly('look', players, { choices: faces, otherwise: 'nothing', countsFor: roles.anyOf('seer'), timeoutMs });
  await secrets.showTo(look.moves);
  note('only the seer learns a face', look.moves.get(name).peek() === (role === 'seer' ? true : 'nothing'));
  const vote = await secrets.askSecretly('vote', ['ben', 'anna'], { choices: players, otherwise: null, timeoutMs });
  note('a vote', [[...vote.moves.keys()], peeks(vote.moves.values()), vote.missed, vote.gaveUp]);
  note('its count', [...(await secrets.count(vote.moves.values()))].sort());
  if (name === 'anna') has('the result of askSecretly', only(vote, 'moves missed gaveUp'), 1);

  const ask = (options, asked = players) => secrets.askSecretly('wrong', asked, { choices: [1, 2], otherwise: null, timeoutMs, ...options });
  await refused('a shuffle of objects', () => secrets.shuffle([{}]));
  await refused('a shuffle of a string', () => secrets.shuffle('abc'));
  await refused('showTo a stranger', () => secrets.showTo([['eve', deck]]));
  await refused('showTo without pairs', () => secrets.showTo(['anna', deck]));
  await refused('reveal of an open value', () => secrets.reveal(['ace']));
  await refused('count of an open value', () => secrets.count(['ace']));
  await refused('too few roles', () => secrets.dealRoles(players, ['wolf']));
  await refused('a second deal of roles', () => secrets.dealRoles(players, ['seer', 'wolf']));
  await refused('a face that is an object', () => roles.cards(() => ({})));
  await refused('anyOf with a list', () => roles.anyOf(['wolf']));
  await refused('no choices', () => ask({ choices: [] }));
  await refused('no otherwise', () => ask({ otherwise: undefined }));
  await refused('no timeoutMs', () => ask({ timeoutMs: undefined }));
  await refused('countsFor without anyOf', () => ask({ countsFor: { roles: ['wolf'] } }));
  await refused('a player is asked twice', () => ask({}, ['anna', 'anna']));
  await refused('a secret as JSON', () => JSON.stringify(deck[0]));
  const open = secrets.reveal([deck[0]]);
  await refused('a call beside another', () => secrets.reveal([deck[1]]));
  note('the game goes on', (await open)[0] === values[0]);
  note('the most choices', (await secrets.askSecretly('many', [], { choices: numbers(19), otherwise: null, timeoutMs })).moves.size);
  return { winners: ['ben'] };
}

/** Each chooses the other, and first tries something that is no choice. */
function person({ name }) {
  const asked = new Set();
  return async ({ move }) => {
    if (move?.answer === undefined || asked.has(move.topic)) return;
    asked.add(move.topic);
    notes[name].set(`no choice of the ${move.topic}`, await endOf(move.answer('eve')));
    await move.answer(name === 'anna' ? 'ben' : 'anna');
  };
}
const results = await Promise.all(duel.map((member) => runGame(member, about(member), withSecrets(rules), person(member))));
for (const label of notes.anna.keys()) say(label, [notes.anna.get(label), notes.ben.get(label)]);
say('the winners', results.map(({ winners }) => winners));

const nothing = withSecrets(async () => ({}));
await ends('a call after its game', () => ended.shuffle([1, 2]));
await ends('withSecrets without rules', () => withSecrets());
await ends('its result without runGame', () => nothing(duel[0], about(duel[0], 2)));
await ends('a repeated number', () => runGame(duel[0], about(duel[0]), nothing, () => {}));
await closeAll(duel);
for (const [label, options] of [['a group without a quota', { quotaBytes: undefined }], ['a group with short messages', { payloadBytes: 2_000 }]]) {
  const all = await joinAll(label, [groups, groups], { unanimous: true, ...options });
  await ends(label, () => runGame(all[0], about(all[0]), nothing, () => {}));
  await closeAll(all);
}
process.exit();
