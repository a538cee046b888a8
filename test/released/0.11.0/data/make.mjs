// Writes one folder of stored data beside this file. `npm run test:released -- 0.11.0 --record` runs it with that release, and packs the
// folder. All keys and secrets here were made for these checks.
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { bundleExchange } from '../programs/copies.mjs';
import { cli, closeAll, stored, until } from '../programs/kit.mjs';
import { joinAll, libraryAt, NODE, newGroup, storageAt } from '../programs/members.mjs';
import { saveBrowser } from '../programs/page.mjs';
import { approve, guess, listOf, playGame, seatOf, sit, start, untilAll, untilSeats } from '../programs/people.mjs';
import { memoryRooms, PEOPLE } from './views.mjs';

const [role] = process.argv.slice(2);
const at = (path) => stored(`${role}/${path}`);

/** Stores the browser, and the facts that `make` returns. */
async function store(make) {
  writeFileSync(at('facts.json'), `${JSON.stringify(await make(), undefined, 1)}\n`);
  writeFileSync(at('browser.json'), await saveBrowser());
}

/** A table of so many people after its first game. `enter` brings in one more. */
async function tableOf(size) {
  const invitation = await NODE.createInvitation({ storage: at('people'), profile: PEOPLE[0] });
  const transport = memoryRooms(NODE);
  const enter = (i) => sit(libraryAt(i), { invitation, transport, storage: storageAt(i, at('people')), name: PEOPLE[i] });
  const people = await Promise.all(PEOPLE.slice(0, size).map((_, i) => enter(i)));
  await start(people);
  await playGame(people);
  return { invitation, people, enter };
}

/** A table in the question of its second game, which only Anna has answered. Dan has missed that Eve came, and a sixth person has Anna's vote. */
async function playing() {
  const { invitation, people: [anna, ben, zoe, dan], enter } = await tableOf(4);
  await dan.close();
  const eve = await enter(4);
  await approve([anna, ben, zoe], eve);
  const present = [anna, ben, zoe, eve];
  await untilSeats(present, 5);
  await Promise.all(present.map((person) => person.ready()));
  await guess(anna, 'stored by Anna');
  const knocking = await enter(5);
  await approve([anna], knocking);
  await untilAll(present, 'all have her answer and her vote', ({ knocks }, { question }) => question?.awaited.length === 3 && knocks[0]?.approvedBy.length === 1);
  const facts = { invitation, list: listOf(anna), code: knocking.status().code };
  await closeAll([...present, knocking]);
  return facts;
}

/** A unanimous table in a break. Ben is away, so Anna's choice and Zoë's farewell are only stored. */
async function pausing() {
  const { invitation, people: [anna, ben, zoe] } = await tableOf(3);
  const facts = { invitation, list: listOf(anna) };
  await ben.close();
  await anna.ready();
  zoe.leave().catch(() => {});
  await until('she is leaving', () => zoe.status().state === 'leaving' && seatOf(zoe, PEOPLE[2]));
  await closeAll([anna, zoe]);
  return facts;
}

/** A user's copy of the example, and a private round with its receipts. */
async function receipts() {
  const { exchange } = await bundleExchange(at('exchange.mjs'));
  const group = newGroup(role, 3, { quotaBytes: 2 ** 24, payloadBytes: 3_000, unanimous: true });
  const all = await joinAll(group, at('members'));
  await Promise.all(all.map((member) => exchange(member, 'deal', { toEach: (to) => Buffer.from(`${member.name} to ${to}`) })));
  await closeAll(all);
  return group;
}

/** What `quorumcast new --template group` writes, without its packed copy of quorumcast. */
async function project() {
  const { code, stderr } = await cli(['new', at('dice'), '--template', 'group']);
  if (code !== 0) throw new Error(stderr);
  rmSync(at('dice/vendor'), { recursive: true });
}

const FOLDERS = { playing: () => store(playing), pausing: () => store(pausing), receipts: () => store(receipts), project };
mkdirSync(at(''));
await FOLDERS[role]();
process.exit();
