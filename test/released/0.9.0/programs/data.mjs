// Opens the groups of both modes, and the seats of a unanimous lobby, that the release has stored in a directory and in a browser.
import { ask } from 'quorumcast/group';
import { STATES } from '../data/states.mjs';
import { answering, endOf, hex, longAnswer, namesAt, resultOf, shown, summaryOf, upTo } from '../data/views.mjs';
import { alike, bounded, closeAll, copyOf, jsonOf, say, take, textOf } from './kit.mjs';
import { enterAll, joinAll, libraryAt } from './members.mjs';
import { newBrowser } from './page.mjs';

async function restore(folder) {
  await newBrowser(textOf(`${folder}/browser.json`));
  return [jsonOf(`${folder}/facts.json`), copyOf(`${folder}/members`, `stored-${folder}`)];
}
async function sayGroup(label, all, facts) {
  const draws = (topic) => Promise.all(all.map(async (member) => hex(await member.random(topic, bounded()))));
  say(`${label}, is unanimous`, all.map((member) => member.status().unanimous === true));
  say(`${label}, the digest`, all.every(({ digest }) => digest === facts.digest));
  say(`${label}, the stored draw`, alike([facts.draw, ...(await draws('draw'))]));
  say(`${label}, a new draw`, alike(await draws('a new one')));
}

for (const folder of ['ordinary', 'unanimous']) {
  const [facts, directory] = await restore(folder);
  const all = await joinAll(facts, directory);
  const each = (call) => Promise.all(all.map(call));
  const askAll = (topic, answerOf) => each(async (member, i) => resultOf(await ask(member, topic, answering(answerOf(i), { sealed: true, ...bounded() }))));
  await sayGroup(folder, all, facts);
  say(`${folder}, the order`, await each(async (member) => summaryOf(await upTo(member.ordered(bounded()), `from ${all.at(-1).name}`)) === facts.order));
  say(`${folder}, in private`, (await take(all[1].privateMessages(bounded()), 1)).map(shown));
  for (const [label, state] of [['another state', {}], ['the stored state', STATES]])
    say(`${folder}, ${label}`, await each((member, i) => endOf(libraryAt(i).assertSame(member, 'every type', state, bounded()))));

  // The unanimous group has the first of these in `ask-texts-0`, and the last in `ask-notes`.
  let kept = 0;
  for (const [round, index] of facts.indexes.entries()) {
    const given = [index, ...all.map(({ name }) => [name, longAnswer(name, round)])];
    if (alike([given, ...(await askAll(`sealed ${round}`, () => 'another answer'))])) kept += 1;
  }
  say(`${folder}, sealed rounds as they were`, kept);
  if (folder === 'unanimous') {
    // The stored deadlines have passed, so it closes without the missing answers.
    const left = await askAll('left open', () => undefined);
    say(`${folder}, the question that was left open`, [alike(left), ...left[0].slice(1)]);
  }
  const next = await askAll('a new one', (i) => i);
  say(`${folder}, a new question`, [alike(next), ...next[0].slice(1)]);
  await closeAll(all);
}

// Nobody passes `unanimousUpTo` or would confirm a list, so the mode and the consent can only come from the seats.
const [facts, directory] = await restore('seats');
const lobbies = await enterAll(3, directory, { invitation: facts.invitation, confirm: () => false });
await sayGroup('seats', await Promise.all(lobbies.map((lobby) => lobby.group)), facts);
say('seats, member and fingerprint', lobbies.map((lobby, i) => lobby.member === facts.members[i] && lobby.status().fingerprint === facts.fingerprint));
say('seats, the list', [lobbies[1].status().unanimous, lobbies[1].status().data, namesAt(lobbies[1]).sort()]);
await closeAll(lobbies);
process.exit();
