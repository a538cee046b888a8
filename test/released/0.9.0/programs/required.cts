// The new names in a CommonJS program. Compiled, never run.
import group = require('quorumcast/group');
import rehearsal = require('quorumcast/rehearse');

export const values = [group.assertSame, group.seededRandom, rehearsal.rehearse];
export type Types = [rehearsal.Player, rehearsal.Rehearsal<number>, rehearsal.RehearseOptions];
