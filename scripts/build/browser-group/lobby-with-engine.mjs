// As `with-engine.mjs`, for `quorumcast/lobby`. It is a file of its own, so that a page with only `joinGroup` gets no lobby.
import * as lobbies from '../../../dist/group/lobby/join.js';
import { withEngine } from './with-engine.mjs';

export { createInvitation } from '../../../dist/group/lobby/join.js';
export const joinLobby = (options) => withEngine(lobbies.joinLobby, options);
export const joinTable = (options) => withEngine(lobbies.joinTable, options);
