// Writes `ordinary` or `unanimous`: four members or two, in the middle of `wolves.mjs`. They have their roles and cards, and the night
// is counted. In the open vote only anna has moved. All keys and secrets here were made for these checks.
import { mkdirSync, writeFileSync } from 'node:fs';
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { closeAll, sleep, stored, until } from '../programs/kit.mjs';
import { about, optionsFor } from '../programs/members.mjs';
import { choiceOf, wolves } from '../programs/wolves.mjs';
import { endOf } from './views.mjs';

const kind = process.argv[2];
const keys = Array.from({ length: kind === 'unanimous' ? 2 : 4 }, () => generateKey());
const [options, transport] = [optionsFor(kind, keys, { unanimous: kind === 'unanimous' }), createMemoryRelay()];
mkdirSync(stored(kind));
const all = await Promise.all(keys.map((key) => joinGroup({ ...options, key, transport, storage: stored(`${kind}/members`) })));
const boards = [];
for (const [i, member] of all.entries())
  void endOf(runGame(member, about(member), withSecrets(wolves), (board) => {
    const { move } = (boards[i] = board);
    if (move?.topic === 'night') return move.answer?.(choiceOf(move, i));
    if (i === 0) return move?.answer?.('early');
  }));
await until('all have the vote of anna', () => all.every((_, i) => boards[i]?.move?.topic === 'vote' && boards[i].move.awaited.length === all.length - 1));
// A member stores the deadline of a question soon after it begins. It has long passed when a check runs.
await sleep(2_000);
writeFileSync(stored(`${kind}/facts.json`), JSON.stringify({ options, keys: keys.map((key) => key.save()), views: boards.map(({ view }) => view) }));
await closeAll(all);
process.exit();
