// Writes `groups`. All keys and secrets here were made for these checks.
//
// playing  four members in the middle of `wolves.mjs`, after its calls of `revealOnly`. In the open vote only anna has moved
// deleted  the same group at anna, after `deleteGroup`: only its record of settings is left
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createMemoryRelay, deleteGroup, generateKey, joinGroup } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';
import { closeAll, sleep, stored, until } from '../programs/kit.mjs';
import { about, optionsFor } from '../programs/members.mjs';
import { choiceOf, wolves } from '../programs/wolves.mjs';
import { endOf, NAMES } from './views.mjs';

const keys = NAMES.map(() => generateKey());
// Without its record, a member that is given another `payloadBytes` would not look under this one.
const [options, transport] = [optionsFor('wolves', keys, { payloadBytes: 3_333 }), createMemoryRelay()];
mkdirSync(stored('groups'));
const all = await Promise.all(keys.map((key, i) => joinGroup({ ...options, key, transport, storage: stored(`groups/playing/${NAMES[i]}`) })));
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
writeFileSync(stored('groups/facts.json'), JSON.stringify({ options, keys: keys.map((key) => key.save()), views: boards.map(({ view }) => view) }));
await closeAll(all);

cpSync(stored('groups/playing/anna'), stored('groups/deleted'), { recursive: true });
await deleteGroup({ ...options, key: keys[0], storage: stored('groups/deleted') });
process.exit();
