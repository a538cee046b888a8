// Writes one folder of stored data beside this file. `npm run test:released -- 0.10.0 --record` runs it with that release, and packs the
// folder. All keys and secrets here were made for these checks.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { ask } from 'quorumcast/group';
import { bundleCommit, bundleSigning } from '../programs/copies.mjs';
import { cli, closeAll, stored, take, until } from '../programs/kit.mjs';
import { joinAll, newGroup } from '../programs/members.mjs';
import { saveBrowser } from '../programs/page.mjs';
import { answering, drawnOf, hex } from './views.mjs';

const [role] = process.argv.slice(2);
const at = (path) => stored(`${role}/${path}`);

/** Stores a group, and the facts that `play` returns. The members start twice, since a page's second start leaves its files in other pieces. */
async function store(size, unanimous, play) {
  const group = newGroup(role, size, { quotaBytes: 2 ** 24, payloadBytes: 3_000, unanimous });
  await closeAll(await joinAll(group, at('members')));
  const all = await joinAll(group, at('members'));
  const facts = { ...group, ...(await play(all, (call) => Promise.all(all.map(call)))) };
  await closeAll(all);
  writeFileSync(at('browser.json'), await saveBrowser());
  writeFileSync(at('facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
}

/** Questions with draws: open, sealed, unanswered, and one that only anna has answered so far. */
async function draws(all, each) {
  const results = {};
  for (const [topic, options] of Object.entries({ open: answering('roll'), sealed: answering('roll', { sealed: true }), unanswered: { timeoutMs: 200 } }))
    [results[topic]] = await each(async (member) => drawnOf(await ask(member, topic, { ...options, random: true })));
  const [draw] = await each((member) => member.random('plain'));
  await each((member) => member.gather('gathered', 'first'));
  await all[0].sendPrivate('ben', 'for ben');
  await take(all[1].privateMessages(), 1);

  const questions = [];
  for (const [i, member] of all.entries()) ask(member, 'left open', { random: true, timeoutMs: 600_000, onChange: (question) => (questions[i] = question) }).catch(() => {});
  await (await until('anna may answer', () => questions[0]?.answer))('stored by anna');
  await until('all have her answer, and their time runs', () => all.every((_, i) => questions[i]?.awaited.length === all.length - 1 && questions[i].dueAt));
  return { results, draw: hex(draw) };
}

/** A user's copy of the example, and a key generation that has stopped before its last round, with the shares saved. */
async function signing(_, each) {
  const { generate, writeShareFile } = await bundleSigning(at('signing.mjs'));
  const stop = new Error('stopped');
  const save = (share) => writeShareFile(at(`${share.holder}.share`), { share, terms: 'of these checks', isFinished: false }).then(() => Promise.reject(stop));
  await each((member) => generate(member, { threshold: 2, save }).catch((error) => error === stop || Promise.reject(error)));
}

/** A user's copy of the recipe, and commitments that are not open yet. */
async function commitments(_, each) {
  const { commit } = await bundleCommit(at('commit.mjs'));
  await each((member) => {
    let chosen;
    return commit(member, 'fleet', 600_000, (choose) => void (chosen ??= choose?.(`the fleet of ${member.name} ä🌿`)));
  });
}

/** What `quorumcast new --template group` writes, without its packed copy of quorumcast. */
async function project() {
  const { code, stderr } = await cli(['new', at('dice'), '--template', 'group']);
  if (code !== 0) throw new Error(stderr);
  rmSync(at('dice/vendor'), { recursive: true });
}

const FOLDERS = { ordinary: () => store(4, false, draws), unanimous: () => store(3, true, draws), signing: () => store(3, true, signing), commit: () => store(2, true, commitments), project };
mkdirSync(at(''));
await FOLDERS[role]();
process.exit();
