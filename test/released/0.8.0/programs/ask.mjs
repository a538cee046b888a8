// `ask` and the status of a quota, as a program in Node and a page use them.
import * as inNode from 'quorumcast/group';
import { answering, NAMES, patterned, resultOf } from '../data/views.mjs';
import { alike, bounded, closeAll, ends, has, say, until } from './kit.mjs';
import { forBrowsers } from './page.mjs';

/** A Standard Schema that takes numbers, and rounds them. */
const WHOLE = { '~standard': { version: 1, vendor: 'kit', validate: (value) => (typeof value === 'number' ? { value: Math.round(value) } : { issues: [{ message: 'no number' }] }) } };

for (const [where, { ask, createMemoryRelay, generateKey, joinGroup }] of Object.entries({ Node: inNode, page: await forBrowsers('group') })) {
  const [keys, transport] = [NAMES.map(() => generateKey()), createMemoryRelay()];
  const members = Object.fromEntries(NAMES.map((name, i) => [name, keys[i].publicKey]));
  const all = await Promise.all(keys.map((key) => joinGroup({ name: where, members, key, transport, storage: 'memory', quotaBytes: 2 ** 20 })));
  const [anna] = all;
  const askAll = (topic, optionsOf, callers = all) => Promise.all(callers.map((member, i) => ask(member, topic, { ...optionsOf(i), ...bounded() })));
  const sayResults = (label, results) => say(`${where}, ${label}`, [alike(results.map(resultOf)), ...results[0].answers]);

  for (const sealed of [false, true]) {
    const kind = sealed ? 'sealed' : 'open';
    sayResults(`${kind}, any JSON`, await askAll(`json ${kind}`, (i) => answering([null, 'ä🌿', [1.5, false], { a: {} }][i], { sealed })));
    sayResults(`${kind}, with a schema that dan ignores`, (await askAll(`schema ${kind}`, (i) => (i < 3 ? answering(i + 0.75, { sealed, schema: WHOLE }) : answering('text', { sealed })))).slice(0, 3));
    sayResults(`${kind}, a time-out`, await askAll(`late ${kind}`, () => ({ sealed, timeoutMs: 200 })));
    const ofBen = () => answering('mine', { sealed, from: ['ben'] });
    const withoutDan = await askAll(`ben ${kind}`, ofBen, all.slice(0, 3));
    sayResults(`${kind}, one is asked and one calls late`, [...withoutDan, ...(await askAll(`ben ${kind}`, ofBen, all.slice(3)))]);
  }
  sayResults('nobody is asked', await askAll('nobody', () => answering(1, { from: [] })));

  let question;
  const results = askAll('shown', (i) => ({ from: ['anna'], timeoutMs: 600_000, onChange: (each) => i === 0 && (question = each) }));
  await until('the time runs', () => question?.dueAt && question.answer);
  has(`${where}, a question`, question);
  say(`${where}, before the answer`, [question.topic, question.awaited, question.own === undefined, question.dueAt > Date.now()]);
  await ends(`${where}, an answer that is no JSON`, () => question.answer(1n));
  await ends(`${where}, an answer of 2,000 bytes`, () => question.answer('x'.repeat(2_000)));
  await ends(`${where}, an answer of 1,000 bytes`, () => question.answer('x'.repeat(1_000)));
  has(`${where}, a result`, (await results)[0]);
  await until('it has closed', () => question.awaited.length === 0);
  say(`${where}, after the close`, [question.own.length, question.answer === undefined]);

  await ends(`${where}, a copy of the group`, () => ask({ ...anna }, 'shown', { from: ['anna'], timeoutMs: 1 }));
  await ends(`${where}, other options`, () => ask(anna, 'shown', { from: ['ben'], timeoutMs: 1, ...bounded() }));
  await ends(`${where}, no group`, () => ask({}, 'topic', { timeoutMs: 1 }));
  await ends(`${where}, a stranger`, () => ask(anna, 'topic', { from: ['eve'], timeoutMs: 1 }));
  await ends(`${where}, aborted`, () => ask(anna, 'topic', { timeoutMs: 1, signal: AbortSignal.abort() }));

  const { quota } = anna.status();
  say(`${where}, the quota`, [quota.totalBytes, quota.leftBytes < quota.totalBytes, quota.exhausted]);
  const warnings = [];
  anna.addEventListener('warning', (event) => warnings.push(event.detail.code));
  await anna.broadcast(patterned(quota.leftBytes - 100_000), { waitFor: 'ordered', ...bounded() });
  say(`${where}, near its end`, await until('it warns', () => warnings.find((code) => code.startsWith('quota'))));

  const alone = ends(`${where}, closed while it waits`, () => ask(all[1], 'alone', { timeoutMs: 1 }));
  await Promise.all([closeAll(all), alone]);
}
process.exit();
