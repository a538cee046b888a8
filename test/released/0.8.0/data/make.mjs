// Writes one folder of stored data beside this file. `npm run test:released -- 0.8.0 --record` runs it with that release, and packs the
// folder. All keys and secrets here were made for these checks.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import * as inNode from 'quorumcast/group';
import { cli, closeAll, sleep, stored, take, until } from '../programs/kit.mjs';
import { forBrowsers, saveBrowser } from '../programs/page.mjs';
import { answering, NAMES, patterned, resultOf } from './views.mjs';

const [role] = process.argv.slice(2);
const at = (path) => stored(`${role}/${path}`);
const inPage = await forBrowsers('group');

/**
 * Every second member is in a page. They have finished an open and a sealed question, and each has used an idempotency key. All have
 * asked a third question, to which only anna and ben have given their sealed answers. `after` may add to that.
 */
async function asked(limits, after) {
  const keys = NAMES.map(() => inNode.generateKey());
  const options = { name: role, members: Object.fromEntries(NAMES.map((name, i) => [name, keys[i].publicKey])), ...limits };
  const transport = inNode.createMemoryRelay();
  const all = await Promise.all(keys.map((key, i) => (i % 2 ? inPage : inNode).joinGroup({ ...options, key, transport, storage: i % 2 ? 'indexeddb' : at('members') })));
  const [open] = await Promise.all(all.map((member) => inNode.ask(member, 'open ä🌿', answering({ by: member.name }, { from: ['anna', 'dan'] }))));
  const [sealed] = await Promise.all(all.map((member, i) => inNode.ask(member, 'sealed', answering(10 + i, { sealed: true }))));
  const sent = await Promise.all(all.map((member) => member.broadcast(`once from ${member.name}`, { idempotencyKey: 'once', waitFor: 'ordered' })));
  const questions = [];
  for (const [i, member] of all.entries()) inNode.ask(member, 'left open', { sealed: true, timeoutMs: 600_000, onChange: (question) => (questions[i] = question) }).catch(() => {});
  for (const i of [0, 1]) await (await until('it may answer', () => questions[i]?.answer))(`stored by ${NAMES[i]}`);
  await until('all have both answers', () => all.every((_, i) => questions[i]?.awaited.length === 2));
  // A deadline is stored only once it has run for a while, and no event says when.
  await sleep(4_000);
  await after?.(all);
  await closeAll(all);
  writeFileSync(at('browser.json'), await saveBrowser());
  const facts = { options, keys: keys.map((key) => key.save()), open: resultOf(open), sealed: resultOf(sealed), seqs: sent.map(({ seq }) => seq) };
  writeFileSync(at('facts.json'), `${JSON.stringify(facts, undefined, 1)}\n`);
}

/** Makes the logs drop all those messages, so that only the files of `ask` and of the idempotency keys have them. */
async function trim(all) {
  for (let i = 0; i < 64; i++) await all[i % 4].broadcast(patterned(200_000, i), { waitFor: 'ordered' });
  for (const member of all) await until('the log is trimmed', () => take(member.ordered(), 1).then(() => false, () => true));
}

/** What `quorumcast new --template group` writes, without its packed copy of quorumcast. */
async function project() {
  const { code, stderr } = await cli(['new', at('dice'), '--template', 'group']);
  if (code !== 0) throw new Error(stderr);
  rmSync(at('dice/vendor'), { recursive: true });
}

const FOLDERS = {
  asked: () => asked({ quotaBytes: 2 ** 24, payloadBytes: 3_000 }),
  trimmed: () => asked({ payloadBytes: 400_000, retentionBytes: 8 * 2 ** 20 }, trim),
  project,
};
mkdirSync(at(''));
await FOLDERS[role]();
process.exit();
