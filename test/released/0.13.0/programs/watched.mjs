// The later screens open the duel that `data/make-screens.mjs` has stored, and its link for watching.
import { startRelay } from 'quorumcast/relay';
import { bundleScreens } from './copies.mjs';
import { sayStoredGame } from './stored-game.mjs';

const library = await bundleScreens('watched.mjs');
await sayStoredGame('playing', await startRelay({ port: 0, limits: { joinMs: 300_000 } }), [library, library, library]);
process.exit();
