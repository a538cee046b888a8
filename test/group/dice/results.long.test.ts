// Every correct member gets the die of a question, and keeps it.
import { expect, test } from 'vitest';
import { DRAW_LIES, lieInDraws } from '../../../src/campaigns/groups/dice-liar.ts';
import { fillLogs, withHardship } from '../../../src/campaigns/groups/hardships.ts';
import { ask } from '../../../src/group.ts';
import { isolate, openEntry, replaying, say } from '../asking.ts';
import { AT_ONCE, cheat, isSettled, roll, sameResult, sayInDraw, seated, topics, watch } from './table.ts';

test.each(['an abort', 'a reload'])(
  'after %s a member reveals without another call, so a liar has no veto',
  async (way) => {
    const { world, members, reload } = await seated(4);
    lieInDraws(members[3].parts, DRAW_LIES['withholds its points']);
    const { terms, die, move } = cheat(members[3], 'move');
    const view = new AbortController();
    roll(members[0], 'move', { ...terms, signal: view.signal });
    const call = roll(members[1], 'move', terms);
    await world.pass(2_000);
    await (way === 'an abort' ? view.abort() : reload(0));
    await world.pass(5_000);
    move();
    expect((await sameResult(world, [call])).random).toEqual(await sameResult(world, [die]));
  },
);

test.each([
  [2, 'ask'],
  [2, 'random'],
  [3, 'ask'],
  [3, 'random'],
])('one of %i loses power at the result of %s, and repeats it alone', async (n, kind) => {
  const { world, members, reload } = await seated(n);
  for (const [turn, topic] of topics(4 * n).entries()) {
    const id = turn % n;
    const onChange = ({ answer }) => world.after(turn < 2 * n ? 0 : 900, () => answer?.(1));
    const draw = (member) =>
      kind === 'ask' ? roll(member, topic, { from: ['p00'], onChange }) : watch(member.group.random(topic));
    const calls = members.map(draw);
    await world.until(() => isSettled(calls[id]));
    const reconnect = isolate(world, members[id]);
    await sameResult(world, [calls[id], draw(await reload(id))]);
    reconnect();
    await sameResult(world, calls);
  }
});

test('the callers wait while too few pass the option, name the others, and finish with one that joins after the close', async () => {
  const { world, members } = await seated(4);
  const calls = members.map((member, id) => roll(member, 'move', { ...AT_ONCE, random: id >= 2 })).slice(2);
  await world.pass(20_000);
  expect(members[2].group.status().reasons).toEqual(['`random` of ask "move" waits for some of p00, p01']);
  await sameResult(world, [...calls, roll(replaying(members[0]), 'move')]);
});

test('a late caller with other terms gets the conflict, and joins no draw', async () => {
  const { world, members } = await seated(2);
  await sameResult(
    world,
    members.map((member) => roll(member, 'move', { ...AT_ONCE, random: false })),
  );
  const call = roll(replaying(members[0]), 'move', { from: [] });
  await world.pass(1_000);
  expect([call.error?.code, members[0].parts.rounds.book.heldDraws]).toEqual(['ERR_IDEMPOTENCY_CONFLICT', 0]);
});

test('a question that closes first wins a race although its points come later, also after a reload', async () => {
  const { world, members, reload } = await seated(4);
  const answers = new Map();
  const onChange = ({ topic, answer }) => answer && answers.set(topic, answer);
  const terms = { from: ['p00'], timeoutMs: 60_000, onChange };
  const race = ({ group }) =>
    watch(
      Promise.race(
        ['plain', 'die'].map((topic) =>
          ask(group, topic, { ...terms, random: topic === 'die' }).then(() => topic),
        ),
      ),
    );
  const races = members.map(race);
  await world.pass(2_000);
  await world.wait(answers.get('die')(1));
  await world.wait(answers.get('plain')(1));
  expect(await sameResult(world, races)).toBe('die');
  expect(await sameResult(world, [race(await reload(1))])).toBe('die');
});

test('a liar that knows the die changes nothing by new answers, terms or deals, even after the log is trimmed', async () => {
  const { world, members, reload } = await seated(4, { shrink: (plan) => withHardship(plan, 'retention') });
  const liar = members.pop();
  const said = [];
  lieInDraws(liar.parts, (message) => said.push(message) && DRAW_LIES['withholds its points'](message));
  const { terms, die } = cheat(liar, 'move');
  const question = liar.parts.asks.runner.book.idOf('move');
  function tryAgain() {
    for (const message of [{ type: 'answer', text: Uint8Array.of(57) }, openEntry([]), { type: 'late' }])
      void say(liar, 'move', message);
    for (const message of said) sayInDraw(liar, question, message);
  }
  const calls = members.map((member) => roll(member, 'move', { ...terms, timeoutMs: 2_000 }));
  const random = await sameResult(world, [die]);
  tryAgain();
  expect(await sameResult(world, calls)).toMatchObject({ answers: new Map(), random });
  await fillLogs(world, members);
  expect((await reload(0)).parts.node.store.firstNumber).toBeGreaterThan(1);
  tryAgain();
  await world.pass(3_000);
  await sameResult(world, [calls[0], roll(members[0], 'move', terms)]);
});

test.each([2, 3, 4])('among %i, members that close at their result leave it to a slow one', async (n) => {
  const { world, members } = await seated(n);
  world.relay = ({ to, packet }) => world.deliver(to, packet, to === 'p00' ? 150 : 10);
  async function play({ group }) {
    const result = await ask(group, 'last move', { ...AT_ONCE, random: true, timeoutMs: 60_000 });
    await group.close();
    return result;
  }
  await sameResult(
    world,
    members.map((member) => watch(play(member))),
  );
});

test.each([3, 4])(
  'among %i, a liar cannot repair its void sealed answer once it knows the die',
  async (n) => {
    const { world, members, reload } = await seated(n);
    const liar = members.pop();
    const round = liar.parts.asks.runner.book.join('lot');
    const due = round.due.bind(round);
    const valid = [];
    round.due = () => {
      const message = due();
      if (message?.type !== 'sealed') return message;
      valid.push(message);
      return { ...message, box: message.box.with(-1, message.box.at(-1) ^ 1) };
    };
    const bid = (member) => roll(member, 'lot', { ...AT_ONCE, sealed: true });
    const calls = [liar, ...members].map(bid);
    await world.until(() => isSettled(calls[0]));
    void say(liar, 'lot', valid[0]);
    await world.pass(1_000);
    const { answers } = await sameResult(world, [...calls, bid(await reload(0))]);
    expect([...answers.keys()]).toEqual(members.map(({ name }) => name));
  },
);
