// What `gather`, `random`, `agree` on bytes and `ask` cost, in virtual time: the one-way delays of 20 to 30 ms until the last member has
// the result, and what each member sends. The argument and the output are JSON.
import { importBuilt, ROOT } from '../kit/checkout.mjs';

const APART_MS = 300;
/** With more members only the last answers are apart, since each takes many seconds to simulate. */
const LARGE = { members: 16, answersApart: 3 };
const PATIENCE_MS = 600_000;

const { n, seed, kbits, isFAbsent, calls } = JSON.parse(process.argv[2]);
const { ask } = await importBuilt(ROOT, 'group/ask/ask.js');
const { GroupWorld } = await importBuilt(ROOT, 'lab/virtual/group-world.js');
const { throttle } = await importBuilt(ROOT, 'campaigns/groups/lines.js');
const world = new GroupWorld(n, seed);
const delays = new Map();
world.relay = ({ from, to, packet }) => {
  if (!delays.has(from + to)) delays.set(from + to, 20 + world.prng.below(11));
  world.deliver(to, packet, delays.get(from + to));
};
const lineOf = () => ({ upKbits: kbits ?? Number.POSITIVE_INFINITY });
const uploaded = Object.values(throttle(world, { lineOf, headerBytes: 30 }));
const all = await world.startAll({ disk: 'memory' });
if (isFAbsent) for (const each of all.splice(n - Math.floor((n - 1) / 3))) each.kill();
await world.pass(isFAbsent ? 15_000 : 2_000);

/** All members call at once. Returns the time of the calls. */
async function atOnce(call) {
  const startMs = world.nowMs;
  await world.wait(Promise.all(all.map(({ group }) => call(group))), PATIENCE_MS);
  return startMs;
}

async function askAll(group, topic, sealed, onChange) {
  const from = all.map(({ name }) => name);
  const { answers } = await ask(group, topic, { from, sealed, timeoutMs: PATIENCE_MS, onChange });
  if (answers.size !== from.length) throw new Error(`only ${answers.size} answers count`);
}

/** Once the round is open, members answer one after the other in a random order. Returns the time of the last answer. */
async function answeredApart(topic, sealed) {
  const questions = new Map();
  const results = all.map(({ group }) =>
    askAll(group, topic, sealed, (question) => questions.set(group, question)),
  );
  await world.until(() => all.every(({ group }) => questions.get(group)?.dueAt !== undefined), PATIENCE_MS);
  const left = [...questions.values()];
  const answerNext = () => void left.splice(world.prng.below(left.length), 1)[0].answer('rock');
  while (n > LARGE.members && left.length > LARGE.answersApart) answerNext();
  await untilQuiet();
  while (left.length > 0) {
    await world.pass(APART_MS);
    answerNext();
  }
  const lastMs = world.nowMs;
  await world.wait(Promise.all(results), PATIENCE_MS);
  return lastMs;
}

const answeredAtOnce = (topic, sealed) =>
  atOnce((group) => askAll(group, topic, sealed, ({ answer }) => answer?.('rock')));

async function untilQuiet() {
  do await world.pass(400);
  while (all.some(({ parts }) => parts.node.status().order.waiting > 0));
}

/** Each plays a round, and returns the time from which its delays count. */
const CALLS = {
  gather: () => atOnce((group) => group.gather('round', `from ${group.name}`)),
  random: () => atOnce((group) => group.random('round')),
  agree: () => atOnce((group) => group.agree('round', `from ${group.name}`)),
  open: () => answeredApart('hand 1', false),
  sealed: () => answeredApart('hand 2', true),
  'open-at-once': () => answeredAtOnce('hand 3', false),
  'sealed-at-once': () => answeredAtOnce('hand 4', true),
};

const sentKb = () => uploaded.reduce((sum, { bytes }) => sum + bytes, 0) / all.length / 1_000;
const figures = {};
for (const name of calls) {
  const kbBefore = sentKb();
  const startMs = await CALLS[name]();
  figures[`${name}: delays`] = (world.nowMs - startMs) / 25;
  console.error(`${name} is done after ${figures[`${name}: delays`]} delays`);
  await untilQuiet();
  figures[`${name}: kB`] = sentKb() - kbBefore;
}
console.log(JSON.stringify(figures));
process.exit();
