// What the screens get in the place of `quorumcast/lobby`. In the browsers' build it comes without the engine.

import { provideEngine } from '../late-engine.ts';

export { createInvitation, joinTable } from './join.ts';

/** A table starts no group until this has succeeded. */
export async function loadEngine(): Promise<void> {
  provideEngine(await import('../engine.ts'));
}
