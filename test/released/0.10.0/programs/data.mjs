// Opens the groups of both modes in which the release has drawn with questions, in a directory and in a browser.
import { answering, drawnOf, hex, shown } from '../data/views.mjs';
import { alike, bounded, closeAll, ends, say, take, until } from './kit.mjs';
import { libraryAt, restore } from './members.mjs';

for (const folder of ['ordinary', 'unanimous']) {
  const { facts, all } = await restore(folder);
  const each = (call) => Promise.all(all.map(call));
  const askAll = (topic, answer) => each(async (member, i) => drawnOf(await libraryAt(i).ask(member, topic, answering(answer, { random: true, sealed: topic === 'sealed', ...(answer === undefined && { timeoutMs: 200 }), ...bounded() }))));
  for (const [topic, result] of Object.entries(facts.results)) say(`${folder}, ${topic} as it was`, alike([result, ...(await askAll(topic, 'another answer'))]));
  say(`${folder}, the plain draw`, alike([facts.draw, ...(await each(async (member) => hex(await member.random('plain', bounded()))))]));
  await ends(`${folder}, the topic of a question's draw`, () => all[0].random(`\0ask ${'0'.repeat(64)}`, bounded()));
  say(`${folder}, in private`, (await take(all[1].privateMessages(bounded()), 1)).map(shown));

  const codes = [];
  all[0].addEventListener('warning', ({ detail }) => codes.push(detail.code));
  const gathered = await each((member) => member.gather('gathered', 'second', bounded()));
  say(`${folder}, the first value counts`, gathered.every(({ contributions }) => contributions.every((one) => shown(one) === 'first')));
  // An ordinary round may have closed without this member's value.
  if (folder === 'unanimous') say(`${folder}, a changed value warns`, await until('it has warned', () => codes.includes('value-changed')));

  // The first closes without the missing answers, and finishes the draw that the release has begun.
  for (const [topic, answer] of [['left open', undefined], ['a new one', 'roll']]) {
    const results = await askAll(topic, answer);
    const [random, , ...answers] = results[0];
    say(`${folder}, ${topic}`, [alike(results), random.length / 2, ...answers]);
  }
  await closeAll(all);
}
process.exit();
