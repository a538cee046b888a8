// Whole pages with real seats play a game with secrets, in virtual time.

import { randomBytes } from 'node:crypto';
import * as v from 'valibot';
import { expect, test } from 'vitest';
import { withAsk, withInner } from '../../src/lab/rehearse/copies.ts';
import { de } from '../../src/screens/de.ts';
import { TEXTS } from '../../src/screens/texts/language.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { Pages } from '../screens/pages.ts';
import { withoutPauses } from './kit.ts';

/** All move, and then the highest card wins. `change(name, group)` can give a member other `Steps` or another group. */
function eveningWith(change = () => ({}), cards = undefined) {
  const evening = new Pages();
  async function rules(_, game, secrets) {
    const deck = await secrets.shuffle(Array(cards ?? game.players.length).keys());
    await game.askMoves('turn', game.players, { schema: v.literal('go'), timeoutMs: 5_000 });
    return { winners: [game.players[(await secrets.reveal(deck)).indexOf(0)]] };
  }
  evening.play = (real, game) => {
    const { name } = evening.all.find(({ seat }) => seat?.status().member === real.name);
    const { Kind = Steps, group = real } = change(name, real) ?? {};
    return playWithSecrets(
      withInner(group, { rehearsal: withoutPauses(() => randomBytes(32)) }),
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
    (name, group) => name === 'Eve' && { group: withAsk(group, () => new Promise(() => {})) },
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

test('a player whose absence has called a game off reads the same news on its return', async () => {
  const evening = eveningWith(
    (name, group) => name === 'Eve' && { group: withAsk(group, () => new Promise(() => {})) },
  );
  const pages = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan', 'Eve']);
  const [anna, eve] = [pages[0], pages[4]];
  await anna.reads(/Preparing the game… Waiting for Eve/);
  eve.close();
  await evening.until(() => anna.status.games === 1, 200_000);
  await eve.open();
  await eve.reads(/Game 1 was called off.*The page of Eve did not answer at the start/);
});

test('a connected page that takes no part in the opening, beside a closed one, stalls an ordinary table', async () => {
  const evening = eveningWith(
    (name, group) => name === 'Ben' && { group: withAsk(group, () => new Promise(() => {})) },
  );
  const [anna, , , dan] = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan']);
  await anna.reads(/Preparing the game/);
  dan.close();
  await anna.reads(/The game needs more pages to answer.*Open a new table/);
});

test.each([[2], [4]])('a slow phone with a large deck raises no alarm among %i', async (count) => {
  class Slow extends Steps {
    async isValid(step, sender, bytes) {
      if (step.message.kind === 'shuffle') await new Promise((resolve) => setTimeout(resolve, 35_000));
      return super.isValid(step, sender, bytes);
    }
  }
  const evening = eveningWith((name) => name === 'Ben' && { Kind: Slow }, 52);
  const pages = await begin(evening, ['Anna', 'Ben', 'Cleo', 'Dan'].slice(0, count));
  const [anna] = pages;
  await anna.reads(/Shuffling/);
  pages[3]?.close();
  const isAlarmed = () => anna.control(/Open a new table/) !== undefined;
  await evening.until(() => isAlarmed() || pages[1].seat.state.move, 600_000);
  expect(isAlarmed()).toBe(false);
});

/** Spoils its messages of one kind. */
const spoiling = (kind) =>
  class extends Steps {
    async make(step, choice) {
      const bytes = await super.make(step, choice);
      return step.message.kind === kind ? bytes.toReversed() : bytes;
    }
  };

test('a cheat is still named after a reload in the break, and a damaged note is ignored', async () => {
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
  await anna.reads(/The page of Ben tried to cheat/);
  expect(anna.text).not.toContain('The page of Dan');
  anna.texts = de[TEXTS];
  anna.close();
  await anna.open();
  await anna.reads(/Die Seite von Ben hat zu betrügen versucht/);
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
