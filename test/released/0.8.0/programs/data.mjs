// Opens the groups that the release has stored in a directory and in a browser, with whole logs and with trimmed ones.
import * as inNode from 'quorumcast/group';
import { answering, resultOf } from '../data/views.mjs';
import { alike, bounded, closeAll, copyOf, ends, jsonOf, say, textOf } from './kit.mjs';
import { forBrowsers, newBrowser } from './page.mjs';

const inPage = await forBrowsers('group');
for (const folder of ['asked', 'trimmed']) {
  const facts = jsonOf(`${folder}/facts.json`);
  await newBrowser(textOf(`${folder}/browser.json`));
  const [directory, transport] = [copyOf(`${folder}/members`, folder), inNode.createMemoryRelay()];
  const all = await Promise.all(facts.keys.map((key, i) => (i % 2 ? inPage : inNode).joinGroup({ ...facts.options, key: inNode.loadKey(key), transport, storage: i % 2 ? 'indexeddb' : directory })));
  const askAll = async (topic, answerOf, more) => (await Promise.all(all.map((member, i) => inNode.ask(member, topic, answering(answerOf(i), { ...more, ...bounded() }))))).map(resultOf);

  const open = await askAll('open ä🌿', () => 'another answer', { from: ['anna', 'dan'] });
  say(`${folder}, the open question`, [alike([facts.open, ...open]), ...open[0].slice(1)]);
  const sealed = await askAll('sealed', () => 0, { sealed: true });
  say(`${folder}, the sealed question`, [alike([facts.sealed, ...sealed]), ...sealed[0].slice(1)]);
  // Its stored deadline has passed, so it closes without the two missing answers.
  const left = await askAll('left open', (i) => (i < 2 ? 'another answer' : undefined), { sealed: true });
  say(`${folder}, the question that was left open`, [alike(left), ...left[0].slice(1)]);
  const next = await askAll('a new one', (i) => i, { sealed: true });
  say(`${folder}, a new question`, [alike(next), ...next[0].slice(1)]);

  const again = await Promise.all(all.map((member) => member.broadcast(`once from ${member.name}`, { idempotencyKey: 'once' })));
  say(`${folder}, a repeated key`, again.map(({ duplicate, seq }, i) => duplicate && seq === facts.seqs[i]));
  for (const member of all.slice(0, 2)) await ends(`${folder}, ${member.name} uses it for another message`, () => member.broadcast('another', { idempotencyKey: 'once' }));
  await closeAll(all);
}
process.exit();
