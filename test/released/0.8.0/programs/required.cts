// The new names in a CommonJS program. Compiled, never run.
import group = require('quorumcast/group');

export const values = [group.ask];
export type Types = [group.AskOptions, group.AskResult, group.Question];
