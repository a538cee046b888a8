// The games of the guides, as their readers copy them.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../kit/checkout.mjs';

function blockOf(guide, text) {
  const parts = readFileSync(join(ROOT, 'docs/guides', guide), 'utf8').split(/^```.*$/m);
  const block = parts.find((part, at) => at % 2 === 1 && part.includes(text));
  if (block === undefined) throw new Error(`${guide} has no block with ${text}`);
  return block;
}

/** Each exports `play` and `VERSION`. */
export const SOURCES = {
  race: blockOf('game.md', "'race 1'"),
  tricks: blockOf('cards-and-roles.md', 'suitOf'),
  moles: blockOf('cards-and-roles.md', "'moles 1'"),
};
