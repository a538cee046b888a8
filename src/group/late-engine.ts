/** Stands in for the exports of `engine.ts` in the browsers' build, so that a lobby can run while they load. */

import { filesIn } from '../host/storage/files.ts';
import { deferred } from '../node/promises/deferred.ts';
import type { LogStorageOptions } from './platforms/log-storage.ts';
import type { GroupStorage } from './platforms/platform.ts';

type Engine = typeof import('./engine.ts');

let engine: Engine | undefined;
const arrival = deferred<Engine>();

export function provideEngine(given: Engine): void {
  engine = given;
  arrival.resolve(given);
}

/** It waits for as long as the engine is missing. Whoever loads that reports a failure, and may try again. */
export const startGroup: Engine['startGroup'] = (...given) =>
  engine?.startGroup(...given) ?? arrival.promise.then((arrived) => arrived.startGroup(...given));

/** A storage that opens before the engine is there has no log: only `startGroup` and its `admit` open one. */
export function logStorage(options: LogStorageOptions): Pick<GroupStorage, 'files'> {
  return engine?.logStorage(options) ?? { files: filesIn(options.dir, options.disk) };
}
