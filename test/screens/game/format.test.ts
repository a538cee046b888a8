// The vector of `docs/reference/formats/screens.md`: all that one member of a duel passes to its group.

import { expect, test } from 'vitest';
import { withAsk } from '../../../src/lab/rehearse/copies.ts';
import { rehearse } from '../../../src/rehearse.ts';
import { runGame } from '../../../src/screens/game/run-game.ts';
import { read } from '../../kit/tree.ts';
import { MOVE, TWO } from './kit.ts';

const VECTOR = [
  '| `give-up/1 7 anna` | anna | no | `false` |',
  '| `give-up/1 7 ben` | ben | no | |',
  '| `move/1 7 1 hands` | anna, ben | yes | `2` |',
  '| `quorumcast/same 7 1 score` | | | |',
  '| `move/1 7 2 turn` | anna | no | `"quorumcast/yields"` |',
  '| `move/1 7 3 turn` | anna | no | `2` |',
];

async function play(_, game) {
  await game.askMoves('hands', game.players, MOVE);
  await game.compare('score', 0);
  while ((await game.askMove('turn', 'anna', MOVE)).gaveUp !== undefined);
  return {};
}

/** Notes the terms and the first own answer of each call. */
function watched(group, rows) {
  function askWatched(topic, { onChange, ...options }, ask) {
    const row = [`\`${topic}\``, options.from.join(', '), options.sealed ? 'yes' : 'no', ''];
    rows.push(row);
    const noting = (answer) => (value) => {
      row[3] ||= `\`${JSON.stringify(value)}\``;
      return answer(value);
    };
    return ask(topic, {
      ...options,
      onChange: (question) => onChange?.({ ...question, answer: question.answer && noting(question.answer) }),
    });
  }
  function gather(topic, ...others) {
    rows.push([`\`${topic}\``, '', '', '']);
    return group.gather(topic, ...others);
  }
  return withAsk({ ...group, gather }, askWatched);
}

test('topics and answers are those of version 1, and of the reference', async () => {
  const rows = [];
  function rules(group, player) {
    const isWatched = group.name === 'anna' && player.reloads === 0;
    return runGame(
      isWatched ? watched(group, rows) : group,
      { number: 7, players: TWO.members },
      play,
      ({ move, giveUp }) => {
        if (group.name === 'ben' && move?.topic === 'turn') return giveUp?.();
        return move?.answer && player.after(5_000).then(() => move.answer(2));
      },
    );
  }
  await rehearse(rules, TWO);
  expect(rows.map((row) => `| ${row.join(' | ')} |`.replaceAll('  ', ' '))).toEqual(VECTOR);
  expect(read('docs/reference/formats/screens.md')).toContain(VECTOR.join('\n'));
});
