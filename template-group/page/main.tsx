import { TERMS } from '../game.ts';
import { openTable } from '../table.ts';
import { startPage } from './app.tsx';
import { Board, Rules } from './board.tsx';
import { Die } from './die.tsx';

await startPage({
  title: 'Dice',
  terms: TERMS,
  phonesCommand: 'npm run phones',
  open: (place, invitation, onChange) => openTable({ ...place, turnMs: 30_000 }, invitation, onChange),
  isOver: ({ state: { game } }) => game !== undefined && game.turn === undefined,
  Welcome: () => <Die value={5} />,
  Rules,
  Board,
});
