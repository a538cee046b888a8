import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

setFlagsFromString('--expose-gc');
setFlagsFromString('--allow-natives-syntax');
const collect = runInNewContext('gc');
/** A function that waits for V8's optimizing compiler keeps all that it refers to, on a busy machine until a later test. */
const finishCompiling = runInNewContext('() => %FinalizeOptimization()');

/** The bytes that are reachable. The first collection leaves buffers to be freed in the background. */
export function heldBytes() {
  finishCompiling();
  collect();
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
