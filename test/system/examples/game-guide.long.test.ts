// The samples of docs/guides/game.md, without a browser.
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rehearse } from '../../../src/rehearse.ts';
import { runGame } from '../../../src/screens/game/run-game.ts';
import { npm } from '../../kit/dice.ts';
import { temporaryFolder } from '../../kit/folder.ts';
import { blockOf, createRace, REACT_PAGE, save, TRANSLATED_PAGE, WATCHED_PAGE } from '../../kit/race.ts';
import { importSample } from '../../kit/samples.ts';
import { read } from '../../kit/tree.ts';

test('its project compiles, also with watchers, languages and React, and passes its tests', async () => {
  const project = join(temporaryFolder(), 'race');
  await createRace(project);
  save(project, {
    'page/watched.ts': WATCHED_PAGE,
    'page/react.tsx': REACT_PAGE,
    'page/translated.ts': TRANSLATED_PAGE,
  });
  const { stdout } = await npm(project, ['test']).catch((error) => ({ stdout: error.stdout + error.stderr }));
  expect(stdout).toMatch(/Tests {2}5 passed \(5\)/);
});

test.each([
  ['game.ts', "'race 1'"],
  ['game.test.ts', "from 'vitest'"],
  ['page/index.html', '<!doctype html>'],
  ['page/main.ts', 'function draw'],
])('it shows %s as the template has it', (file, text) => {
  expect(blockOf(text)).toBe(read(`template-game/${file}`));
});

const hands = await importSample('game', "'hands 1'");
const THREE = { members: ['anna', 'ben', 'cleo'], group: { unanimous: true } };
const HANDS = { anna: 'rock', ben: 'scissors', cleo: 'rock', dan: 'paper' };

const playing = (person) => (group) =>
  runGame(group, { number: 1, players: group.members }, hands.play, (board) => person(board, group.name));
const usual = ({ move }, name) => move?.answer?.(HANDS[name]);

test.each([
  ['three', THREE, usual, ['anna', 'cleo'], { anna: 3, ben: 0, cleo: 3 }],
  [
    'four, of whom dan is absent',
    { absent: ['dan'] },
    usual,
    ['anna', 'cleo'],
    { anna: 6, ben: 3, cleo: 6, dan: 0 },
  ],
  [
    'three, of whom anna gives up',
    THREE,
    (board, name) => (name === 'anna' ? board.giveUp?.() : usual(board, name)),
    ['cleo'],
    { ben: 1, cleo: 4 },
  ],
  ['three, who all give up', THREE, ({ giveUp }) => giveUp?.(), [], {}],
])('rock, paper, scissors among %s', async (_, table, person, winners, scores) => {
  const { result } = await rehearse(playing(person), table);
  expect(result).toEqual({ winners, scores: new Map(Object.entries(scores)) });
});

test('the raffle asks for its stake once, and keeps the chips of whoever sits out', async () => {
  const { play } = await importSample('game', "'raffle 1'");
  async function evening(group) {
    const first = await runGame(group, { number: 1, players: group.members }, play, ({ move }) =>
      move?.answer?.(5),
    );
    const about = { number: 2, players: ['ben', 'cleo'], carried: first.carry };
    return (await runGame(group, about, play, ({ move }) => expect(move).toBeUndefined())).carry;
  }
  const { result } = await rehearse(evening, { ...THREE, random: () => 0 });
  expect(result).toEqual({ table: 5, members: new Map(Object.entries({ anna: 110, ben: 100, cleo: 90 })) });
});
