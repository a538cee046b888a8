// The second stage of a page: all that the first screen does not need, except for the engine.

export { loadEngine } from '../../group/lobby/staged.ts';
export { boardOf } from '../table/board.ts';
export { asError, hasLeft, invite, takeSeat } from '../table/seat.ts';
export { AtTable } from './at-table.tsx';
export { Farewell } from './leaving.tsx';
export { Watching } from './watchers.tsx';
