export { rehearse } from './lab/rehearse/rehearse.ts';
export type { Player, Rehearsal, RehearseOptions } from './lab/rehearse/types.ts';
