// A user's copy of `exchange.ts` repeats a stored private round. Each member runs alone, so it has only the receipts in its storage.
// The later example does not run here, since it is unaudited and may have to change its messages.
import { exchange } from '../data/receipts/exchange.mjs';
import { shown } from '../data/views.mjs';
import { bounded, copyOf, jsonOf, say, take, textOf } from './kit.mjs';
import { join, NODE } from './members.mjs';
import { newBrowser } from './page.mjs';

await newBrowser(textOf('receipts/browser.json'));
const [group, directory] = [jsonOf('receipts/facts.json'), copyOf('receipts/members', 'stored-receipts')];
for (const i of group.keys.keys()) {
  const member = await join(group, i, NODE.createMemoryRelay(), directory);
  const { signal } = bounded();
  const { mine } = await exchange(member, 'deal', { toEach: (to) => Buffer.from(`${member.name} to ${to}`), signal });
  say(`${member.name}, the round`, [!signal.aborted, ...[...mine.values()].map((payload) => shown({ payload }))]);
  say(`${member.name}, the receipts`, (await take(member.deliveries({ signal }), 3)).map((each) => `${each.senderName} ${shown(each)}`).sort());
  await member.close({ timeoutMs: 100 });
}
process.exit();
