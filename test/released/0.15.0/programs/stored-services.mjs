// The groups of `data/make-services.mjs` go on, and do nothing twice.
import { ask } from 'quorumcast/group';
import { answering, resultOf, shown } from '../data/views.mjs';
import { alike, bounded, closeAll, copyOf, ends, jsonOf, say, take } from './kit.mjs';
import { joinServices } from './services.mjs';

const next = async (reader) => shown((await take(reader, 1))[0]);

async function sayReports(all, { seq, cursor, digest }) {
  const [anna, ben] = all;
  say('reports, the digest is the same', ben.digest === digest);
  await ends('reports, the order', () => take(ben.ordered(), 1));
  say('reports, a dropped one again', (await anna.broadcast('report 1', { idempotencyKey: 'report 1' })).seq === seq);
  await ends('reports, its key for another', () => anna.broadcast('another', { idempotencyKey: 'report 1' }));
  say('reports, after the cursor and the consumer', [await next(ben.deliveries({ from: cursor })), await next(ben.deliveries({ consumer: 'books' }))]);
  say('reports, the consumer of private messages', await next(ben.privateMessages({ consumer: 'books' })));
  await ends('reports, the cursor at another member', () => take(anna.deliveries({ from: cursor }), 1));
  await ends('reports, a new one', () => anna.broadcast('report 4', { idempotencyKey: 'report 4', waitFor: 'delivered', ...bounded() }));
}

async function sayRounds([anna], { last }) {
  say('rounds, an old topic', await anna.agree('leader', 'ben', bounded()).then(({ value }) => value, ({ code }) => code));
  await ends('rounds, a forgotten round', () => anna.gather('round 0', 'again', bounded()));
  await ends('rounds, a forgotten question', () => ask(anna, 'question 0', answering('again', bounded())));
  say('rounds, a kept question', alike([last, resultOf(await ask(anna, 'last question', answering(9, bounded())))]));
  say('rounds, a new question', resultOf(await ask(anna, 'new question', answering(2))).slice(1));
}

async function sayAuction(all, { secret }) {
  say('an auction, the secret is the same', (await all[0].secret('seed')) === secret);
  // The stored deadline has long passed, so dan's bid may count or not.
  const results = await Promise.all(all.map((member) => ask(member, 'lamp', answering(9, { sealed: true, timeoutMs: 2_000 }))));
  say('an auction, the stored bids', [alike(results.map(resultOf)), ['anna', 'ben', 'cleo'].map((name) => results[0].answers.get(name))]);
}

export async function sayStoredServices() {
  const [facts, folder] = [jsonOf('services/facts.json'), copyOf('services', 'services')];
  for (const [name, sayGroup] of Object.entries({ reports: sayReports, rounds: sayRounds, auction: sayAuction })) {
    const all = await joinServices(name, folder, facts.keys);
    await sayGroup(all, facts[name]);
    say(`${name}, nobody is accused`, all.flatMap((member) => member.evidence()).length);
    await closeAll(all);
  }
}
