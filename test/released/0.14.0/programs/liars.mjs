// Players who cheat in a game with secrets. They reach below the interface, so they run only with the library of this release.
import { createHash } from 'node:crypto';
import { answering } from '../data/views.mjs';

/** In the place of `play`: answers the first step of the opening with something that is no key. */
export async function sendFalseKey(ask, group, { number }) {
  const parts = ['secrets/1', group.digest, `${number}`, '1', '', 'key'];
  const id = createHash('sha512').update(parts.map((part) => `${part.length}:${part}`).join('')).digest('hex');
  await ask(group, `secrets/1 ${number} 1 key ${id.slice(0, 16)}`, answering('AAAA', { from: group.members }));
  return {};
}

/** A copy of a group that spoils each piece. In a duel, the first piece is that of a shuffle. */
export function spoilingPieces(group) {
  const isPiece = (payload) => Buffer.from(payload).includes('secrets/1 piece ');
  return { ...group, broadcast: (payload, options) => group.broadcast(isPiece(payload) ? payload.with(-32, payload.at(-32) ^ 1) : payload, options) };
}
