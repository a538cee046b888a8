// Writes `services`. All keys and secrets here were made for these checks.
//
// reports  no order, and `keepMs`. The first report, which has a key, is dropped. At ben, `books` has read one of the last two reports,
//          and the first of two private messages
// rounds   `keepMs`. The first topic of `agree`, `gather` and `ask` has left the log, and the last two have left their books
// auction  anna has a secret. Ben has flooded dan, for whom the others wait in an open question
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { ask, generateKey } from 'quorumcast/group';
import { closeAll, sleep, stored, take, until } from '../programs/kit.mjs';
import { joinServices } from '../programs/services.mjs';
import { answering, endOf, NAMES, resultOf, shown, upTo } from './views.mjs';

const folder = stored('services');
mkdirSync(folder);
const keys = NAMES.map(() => generateKey().save());
/** A log stores equal payloads once. */
const filler = (number, bytes) => `${number} `.padEnd(bytes);
async function dropFirst(all, text) {
  for (let number = 0; number < 24; number += 1) await all[0].broadcast(filler(number, 500_000), { waitFor: 'delivered' });
  for (const member of all) await until(`"${text}" is dropped`, async () => shown((await take(member.deliveries({ from: 'start' }), 1))[0]) !== text);
}

async function makeReports() {
  const all = await joinServices('reports', folder, keys);
  const [anna, ben] = all;
  const { seq } = await anna.broadcast('report 1', { idempotencyKey: 'report 1' });
  await dropFirst(all, 'report 1');
  for (const text of ['report 2', 'report 3']) await anna.broadcast(text, { idempotencyKey: text, waitFor: 'delivered' });
  for (const text of ['note 1', 'note 2']) await anna.sendPrivate('ben', text, { waitFor: 'delivered' });
  const from = { consumer: 'books', from: 'start' };
  let cursor;
  for await (const message of ben.deliveries(from)) {
    await message.ack();
    ({ cursor } = message);
    if (shown(message) === 'report 2') break;
  }
  for await (const message of ben.privateMessages(from)) {
    await message.ack();
    break;
  }
  await closeAll(all);
  return { seq, cursor, digest: ben.digest };
}

async function makeRounds() {
  const [anna] = await joinServices('rounds', folder, keys);
  async function repeat(count, call) {
    for (let first = 0; first < count; first += 25) await Promise.all(Array.from({ length: 25 }, (_, at) => call(first + at)));
  }
  await anna.broadcast('the start', { waitFor: 'ordered' });
  await anna.agree('leader', 'anna');
  // A file of decisions has 4,096 topics, and a book keeps 4 MiB of results.
  await repeat(4_200, (number) => anna.agree(`bit ${number}`, true));
  await repeat(300, (number) => anna.gather(`round ${number}`, filler(number, 16_000)));
  await repeat(4_200, (number) => ask(anna, `question ${number}`, answering(filler(number, 1_000))));
  const last = resultOf(await ask(anna, 'last question', answering(1)));
  await dropFirst([anna], 'the start');
  const paths = () => readdirSync(`${folder}/rounds`, { recursive: true });
  await until('the topics are in runs', () => ['decided', 'finished-rounds', 'finished-asks'].every((list) => paths().some((path) => path.includes(`/${list}-`))));
  await anna.close();
  return { last };
}

async function makeAuction() {
  let isNarrow = false;
  // Dan is heard, but gets only short packets.
  const narrowed = (relay, i) => ({ ...relay, listen: (onPacket, self) => relay.listen((packet) => void (i === 3 && isNarrow && packet.length > 400 || onPacket(packet)), self) });
  const all = await joinServices('auction', folder, keys, narrowed);
  const secret = await all[0].secret('seed');
  isNarrow = true;
  await Promise.all(Array.from({ length: 100 }, (_, number) => all[1].broadcast(filler(number, 3_000))));
  for (const [i, member] of all.entries()) void endOf(ask(member, 'lamp', answering(i < 3 ? i : undefined, { sealed: true, timeoutMs: 2_000 })));
  await until('they wait for dan', () => all[0].status().flood);
  await sleep(3_000);
  await Promise.all(all.map((member) => member.close({ timeoutMs: 1_000 })));
  return { secret };
}

const [reports, rounds, auction] = await Promise.all([makeReports(), makeRounds(), makeAuction()]);
writeFileSync(`${folder}/facts.json`, JSON.stringify({ keys, reports, rounds, auction }));
process.exit();
