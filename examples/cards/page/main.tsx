import { startPage } from '../../../template-group/page/app.tsx';
import { TERMS } from '../game.ts';
import { computeInWorker } from '../lib/in-worker.ts';
import { openTable } from '../table.ts';
import { Board, Rules, Welcome } from './board.tsx';
import { localCache } from './cache.ts';

await startPage({
  title: 'Thirty-One',
  terms: TERMS,
  phonesCommand: 'npm run cards -- --phones',
  open: (place, invitation, onChange) =>
    openTable({ ...place, cache: localCache, compute: computeInWorker() }, invitation, onChange),
  Welcome,
  Rules,
  Board,
});
