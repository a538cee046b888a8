// Writes one folder of stored data beside this file. `npm run test:released -- 0.9.0 --record` runs it with that release, and packs the
// folder. All keys and secrets here were made for these checks.
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { ask, assertSame } from 'quorumcast/group';
import { createInvitation } from 'quorumcast/lobby';
import { bundleCards, deal } from '../programs/example.mjs';
import { cli, closeAll, stored, until } from '../programs/kit.mjs';
import { enterAll, joinAll, newGroup } from '../programs/members.mjs';
import { saveBrowser } from '../programs/page.mjs';
import { STATES } from './states.mjs';
import { answering, hex, longAnswer, namesAt, PEOPLE, summaryOf, upTo } from './views.mjs';

const [role] = process.argv.slice(2);
const at = (path) => stored(`${role}/${path}`);

async function save(all, facts) {
  await closeAll(all);
  writeFileSync(at('browser.json'), await saveBrowser());
  writeFileSync(at('facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
}

/** A group that has drawn, compared states, and given sealed answers, of which 18 rounds are more than `ask-notes` holds. `after` may add to that. */
async function played(size, rounds, mode, after) {
  const group = newGroup(role, size, { quotaBytes: 2 ** 24, payloadBytes: 3_000, ...mode });
  const all = await joinAll(group, at('members'));
  const [draw] = await Promise.all(all.map((member) => member.random('draw')));
  await Promise.all(all.map((member) => assertSame(member, 'every type', STATES)));
  const indexes = [];
  for (let round = 0; round < rounds; round++) {
    const [{ index }] = await Promise.all(all.map((member) => ask(member, `sealed ${round}`, answering(longAnswer(member.name, round), { sealed: true }))));
    indexes.push(index);
  }
  await all[0].sendPrivate('ben', 'for ben');
  for (const member of all) await member.broadcast(`from ${member.name}`, { waitFor: 'ordered' });
  const [order] = await Promise.all(all.map((member) => upTo(member.ordered(), `from ${all.at(-1).name}`)));
  await after?.(all);
  await save(all, { ...group, digest: all[0].digest, draw: hex(draw), indexes, order: summaryOf(order) });
}

/** A sealed question that only anna has answered. Her time runs, and that of ben and cleo is up, so both kinds of deadline are stored. */
async function leaveOpen(all) {
  const questions = [];
  for (const [i, member] of all.entries()) ask(member, 'left open', { sealed: true, timeoutMs: i === 0 ? 600_000 : 1_000, onChange: (question) => (questions[i] = question) }).catch(() => {});
  await (await until('anna may answer', () => questions[0]?.answer))('stored by anna');
  await until('all have her answer, and can give none', () => all.every((_, i) => questions[i]?.awaited.length === 2 && questions[i].answer === undefined));
  function deadlineOf(name) {
    const folder = readdirSync(at('members')).find((each) => each.startsWith(name));
    return JSON.parse(readFileSync(at(`members/${folder}/ask-notes`), 'utf8').split('\n')[1]).deadlines[0];
  }
  await until('the deadlines are stored', () => deadlineOf('anna')?.length === 2 && deadlineOf('cleo')?.[2] === true);
}

/** Three people have confirmed a unanimous group in a lobby, and have drawn in it. */
async function seats() {
  const invitation = await createInvitation({ storage: at('members'), profile: PEOPLE[0] });
  const lobbies = await enterAll(3, at('members'), { invitation, unanimousUpTo: 3 });
  await until('all are seated', () => namesAt(lobbies[0]).length === 3);
  await lobbies[0].start({ data: 'at the start ä🌿' });
  const all = await Promise.all(lobbies.map((lobby) => lobby.group));
  const [draw] = await Promise.all(all.map((member) => member.random('draw')));
  await save(lobbies, { invitation, fingerprint: lobbies[0].status().fingerprint, members: lobbies.map(({ member }) => member), digest: all[0].digest, draw: hex(draw) });
}

/** A user's copy of the example of hidden cards, and a game with its cache. */
async function cards() {
  const { LIMITS, openCards } = await bundleCards(at('cards.mjs'));
  const [group, cache] = [newGroup(role, 3, { ...LIMITS, unanimous: true }), new Map()];
  const all = await joinAll(group, at('members'));
  const dealt = await Promise.all(all.map(async (member) => deal(await openCards(member, { cache }), member)));
  await save(all, { ...group, dealt, cache: [...cache].sort() });
}

/** What `quorumcast new --template group` writes, without its packed copy of quorumcast. */
async function project() {
  const { code, stderr } = await cli(['new', at('dice'), '--template', 'group']);
  if (code !== 0) throw new Error(stderr);
  rmSync(at('dice/vendor'), { recursive: true });
}

const FOLDERS = { ordinary: () => played(4, 2), unanimous: () => played(3, 18, { unanimous: true }, leaveOpen), seats, cards, project };
mkdirSync(at(''));
await FOLDERS[role]();
process.exit();
