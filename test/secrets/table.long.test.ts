// Whole pages with real seats play a game with secrets, in virtual time.
import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { ASK } from '../../src/group/ask/ask.ts';
import { REHEARSAL } from '../../src/group/member/rehearsed.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { Pages } from '../screens/pages.ts';
import { withoutPauses } from './kit.ts';

/** All move, and then the highest card wins. `change(name, group)` can give a member other `Steps` or another group. */
function eveningWith(change = () => ({})) {
  const evening = new Pages();
  async function rules(_, game, secrets) {
    const deck = await secrets.shuffle(game.players.keys());
    await game.askMoves('turn', game.players, { schema: v.literal('go'), timeoutMs: 5_000 });
    return { winners: [game.players[(await secrets.reveal(deck)).indexOf(0)]] };
  }
  evening.play = (real, game) => {
    const { name } = evening.all.find(({ seat }) => seat?.status().member === real.name);
    const { Kind = Steps, group = real } = change(name, real) ?? {};
    return playWithSecrets(
      { ...group, [REHEARSAL]: withoutPauses(() => randomBytes(32)) },
      game,
      rules,
      Kind,
    );
  };
  return evening;
}

async function begin(evening, names) {
  evening.all = names.map((name) => evening.page(name));
  await evening.seatAll(evening.all, [{ name: 'Anna', wins: 2 }]);
  for (const page of evening.all) await page.tap(/^Yes to both/);
  return evening.all;
}

async function reload(page) {
  await page.evening.pass(1_000);
  page.close();
  await page.open();
  await page.reads(/Play again/);
}

test('a page that closes at the start has the game called off, and the others play on without it', async () => {
  const evening = eveningWith(
    (name, group) => name === 'Eve' && { group: { ...group, [ASK]: () => new Promise(() => {}) } },
  );
  const [anna, ...others] = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve']);
  await anna.reads(/Preparing the game… Waiting for Eve/);
  others.pop().close();
  await evening.until(() => anna.status.games === 1, 200_000);
  const calledOff = /Game 1 was called off.*The page of Eve did not answer at the start/;
  await anna.reads(calledOff);
  await reload(anna);
  expect(anna.text).toMatch(calledOff);
  expect(anna.status.result.rows.map(({ wins }) => wins)).toEqual([2, 0, 0, 0, 0]);
  for (const page of [anna, ...others]) await page.tap(/^Play again without Eve/);
  for (const page of [anna, ...others]) page.moves = true;
  await evening.until(() => anna.status.games === 2, 200_000);
  await anna.reads(/ wins?\b/);
  expect(anna.text).not.toContain('called off');
});

/** Spoils its messages of one kind. */
const spoiling = (kind) =>
  class extends Steps {
    async make(step, choice) {
      const bytes = await super.make(step, choice);
      return step.message.kind === kind ? bytes.toReversed() : bytes;
    }
  };

test('a cheat is still named after a reload in the break, unless that note is damaged', async () => {
  const evening = eveningWith((name) => name === 'Ben' && { Kind: spoiling('deal') });
  const [anna] = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan']);
  for (const page of evening.all) page.moves = true;
  await evening.until(() => anna.status.games === 1, 200_000);
  await reload(anna);
  expect(anna.text).toContain('The page of Ben tried to cheat');
  const item = `quorumcast/incident/1 ${anna.status.member}`;
  expect(sessionStorage[item]).toMatch(/^\S{44} \{"game":1,"isCalledOff":false,"text":"The page of/);
  sessionStorage[item] = sessionStorage[item].replace('Ben', 'Dan');
  await reload(anna);
  expect(anna.text).not.toContain('tried to cheat');
});

test('a false shuffle at a unanimous table is named, and a new table is offered', async () => {
  const [anna] = await begin(
    eveningWith((name) => name === 'Ben' && { Kind: spoiling('shuffle') }),
    ['Anna', 'Ben'],
  );
  await anna.reads(
    /The page of Ben tried to cheat.*cannot go on without the page that has cheated.*Open a new table/,
  );
  expect(anna.control(/Try again/)).toBeUndefined();
});

test('a page that withholds its shares beside a closed one stalls an ordinary table, which says so', async () => {
  class Withholds extends Steps {
    any(message, from, count) {
      return super.any(message, from, count, false);
    }
  }
  const evening = eveningWith((name) => name === 'Ben' && { Kind: Withholds });
  const [anna, , , dan] = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan']);
  await evening.until(() => anna.seat.state.move);
  dan.close();
  await evening.until(
    () => /needs more pages to answer, and waits for (Ben and Dan|Dan and Ben)/.test(anna.text),
    120_000,
  );
  expect(anna.control(/Open a new table/)).toBeDefined();
});
