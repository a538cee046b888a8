// The new calls, and the codes with which they refuse mistakes. No result depends on chance.
import * as groups from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { closeAll, ends, has, say, take } from './kit.mjs';
import { about, joinAll } from './members.mjs';

const duel = await joinAll('calls', [groups, groups], { unanimous: true });
const [anna] = duel;
await Promise.all(duel.map((member) => runGame(member, about(member), withSecrets(async ({ name }, _, secrets) => {
  const deck = await secrets.shuffle(Array.from({ length: 52 }, (_, card) => card));
  // That takes several batches.
  const colours = await secrets.revealOnly(deck.slice(0, 10), (card) => card % 2);
  const cards = await secrets.reveal(deck.slice(0, 10));
  if (name === 'anna') say('the colours of ten cards are true', cards.every((card, at) => card % 2 === colours[at]));
  return {};
}), () => {})));

const secrets = [await anna.secret('one'), await anna.secret('one'), await anna.secret('two')];
say('three secrets with two labels', [secrets.every((one) => /^[0-9a-f]{64}$/.test(one)), new Set(secrets).size]);
await ends('a label as the key of a message', () => anna.broadcast('text', { idempotencyKey: 'one' }));

for (const text of ['first', 'second']) await anna.broadcast(text, { waitFor: 'delivered' });
const reader = anna.deliveries({ consumer: 'books' });
const [first, second] = [(await reader.next()).value, (await reader.next()).value];
await ends('an ack that would pass a message', () => second.ack());
await ends('a cumulative one', () => second.ack({ cumulative: true }));
await reader.return();
await ends('a cursor of another member', () => take(duel[1].deliveries({ from: first.cursor }), 1));
has('the quota', anna.status().quota);
say('a clean end', (await closeAll(duel)).map(({ clean }) => clean));

await ends('keepMs in memory', () => joinAll('kept', [groups, groups], { unanimous: true, keepMs: 60_000 }));
process.exit();
