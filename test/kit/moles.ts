// The project of docs/guides/cards-and-roles.md, on the packed package for groups.
import { blockOf, createRace, save } from './race.ts';

const GUIDE = 'docs/guides/cards-and-roles.md';

export async function createMoles(project: string): Promise<void> {
  await createRace(project);
  save(project, {
    'tricks.ts': blockOf('const DECK', GUIDE),
    'page/tricks-board.ts': blockOf('function showHand', GUIDE), // only its types are checked
    'game.ts': blockOf("'moles 1'", GUIDE),
    'game.test.ts': blockOf("from 'vitest'", GUIDE),
    'page/index.html': blockOf('<!doctype html>', GUIDE),
    'page/moles.css': blockOf('min-height', GUIDE),
    'page/main.ts': blockOf('function draw', GUIDE),
  });
}
