// A program that makes one of these calls itself imports the engine with it, and so waits for no further download.
import { logStorage, startGroup } from '../../../dist/group/engine.js';
import * as groups from '../../../dist/group/join.js';
import { provideEngine } from '../../../dist/group/late-engine.js';

export function withEngine(call, options) {
  provideEngine({ logStorage, startGroup });
  return call(options);
}

export const joinGroup = (options) => withEngine(groups.joinGroup, options);
export const deleteGroup = (options) => withEngine(groups.deleteGroup, options);
