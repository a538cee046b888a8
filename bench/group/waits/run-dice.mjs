// Runs the dice template's rules. `page.show` is called at each step, and `page.onMove` with each state of its question.
import { playDice } from 'dice-rules';
import { runGame } from 'quorumcast/screens';

export function runDice(group, number, page) {
  let shown;
  return runGame(group, { number, players: group.members }, playDice, ({ view, move }) => {
    if (view !== shown) page.show();
    shown = view;
    // The rules use a topic again in each lap.
    return move && page.onMove({ topic: `${number} ${view.turn.lap} ${move.topic}`, answer: move.answer });
  });
}
