// The deadlines of `ask` with a real relay and frozen pages. A turn lasts an hour, and passes by jumps of the wall clocks, so no
// step has to be quick. `npm run bench -- group --only outages` plays such turns in real time.
import { expect, onTestFinished, test } from 'vitest';
import { FourPages, inEach, untilEach } from '../../kit/four-pages.mjs';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const GRACE_MS = 8_000;

const begin = (pages, topic, player) => inEach(pages, `void turn('${topic}', '${player}', ${HOUR_MS})`);
const untilRunning = (pages) => untilEach(pages, 'leftMs() > 0');
const jump = (pages, ms) => inEach(pages, `aheadMs += ${ms}`);
const untilAbsent = (pages, name) =>
  untilEach(
    pages,
    `group.status().peers.some(({ name, state }) => name === '${name}' && state === 'absent')`,
  );

async function expectAnswers(pages, answers) {
  await untilEach(pages, 'answers');
  expect(await inEach(pages, 'answers')).toEqual(pages.map(() => answers));
}

/** The player's own timer starts 40 minutes late, so only its peers can tell it the time. */
async function wakeLateInTheTurn(table) {
  const [others, player] = [table.pages.slice(0, 3), table.pages.slice(3)];
  await table.freeze();
  await begin(others, 'asleep', 'p3');
  await untilRunning(others);
  await jump(others, 40 * MINUTE_MS);
  await untilAbsent(others, 'p3');
  table.wake();
  await begin(player, 'asleep', 'p3');
  await untilEach(player, `leftMs() < ${30 * MINUTE_MS}`);

  await jump(table.pages, -5 * HOUR_MS);
  await untilEach(table.pages, `leftMs() > ${10 * MINUTE_MS} && leftMs() < ${30 * MINUTE_MS}`);
  await inEach(player, "question.answer('awake')");
  await expectAnswers(table.pages, { p3: 'awake' });
}

/** Kills the relay in a turn of p0, and lets the deadline pass after `duringOutage`. */
async function outageAcrossDeadline(table, topic, duringOutage) {
  const { pages } = table;
  await begin(pages, topic, 'p0');
  await untilRunning(pages);
  const others = pages.slice(1);
  const before = await inEach(others, "group.broadcast('before', { waitFor: 'ordered' })");
  await table.killRelay();
  await untilEach(pages, '!transport.status().connected');
  await duringOutage?.();
  await jump(pages, 2 * HOUR_MS);
  await untilAbsent(others, 'p0');
  // A vote would have taken a number. It would wait for the relay, and could then overtake an answer.
  const after = await inEach(others, "group.broadcast('after')");
  expect(after.map(({ seq }, at) => seq - before[at].seq)).toEqual([1, 1, 1]);
}

async function answerDuringOutage(table) {
  const { pages } = table;
  await outageAcrossDeadline(table, 'answered', () => pages[0].evaluate("question.answer('timely')"));
  // With p3 awake, a slow machine could keep the player away for longer than the grace.
  await table.freeze();
  await table.startRelay();
  await expectAnswers(pages.slice(0, 3), { p0: 'timely' });
  table.wake();
  await expectAnswers(pages, { p0: 'timely' });
}

async function timeOutAfterGrace(table) {
  await outageAcrossDeadline(table, 'unanswered');
  const restartMs = Date.now();
  await table.startRelay();
  await expectAnswers(table.pages.slice(0, 1), {});
  expect(Date.now() - restartMs).toBeGreaterThan(GRACE_MS);
  await expectAnswers(table.pages, {});
}

test.skipIf(process.platform === 'win32')(
  'a frozen page, clocks that jump and a restarted relay cost no turn, and keep none open',
  async () => {
    const table = new FourPages();
    onTestFinished(() => table.close());
    await untilEach(await table.open(1), "group.status().peers.every(({ state }) => state === 'connected')");
    await wakeLateInTheTurn(table);
    await answerDuringOutage(table);
    await timeOutAfterGrace(table);
    expect(table.errors).toEqual([]);
  },
  10 * MINUTE_MS,
);
