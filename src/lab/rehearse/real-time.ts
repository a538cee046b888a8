/** Waits in real time without timers, which a test runner may have replaced by fakes, even before this module was loaded. */

import { nextTick } from 'node:process';
import { MessageChannel } from 'node:worker_threads';
import { usage } from './options.ts';

/** Node has this, but the types of ES2023 do not. */
const { waitAsync } = Atomics as unknown as {
  waitAsync(cells: Int32Array, index: number, expected: number, timeoutMs: number): { value: unknown };
};

const UNCHANGING = new Int32Array(new SharedArrayBuffer(4));

/** Resolves in a later turn of the event loop, after `ms` or more. */
export async function realPause(ms = 0): Promise<void> {
  // The open port also keeps the process alive, which `waitAsync` does not.
  const { port1, port2 } = new MessageChannel();
  const arrived = new Promise((resolve) => port1.once('message', resolve));
  await waitAsync(UNCHANGING, 0, 0, ms).value;
  port2.postMessage(undefined);
  await arrived;
  port1.close();
}

/** Virtual time advances by `process.nextTick`. @throws QuorumcastError ERR_USAGE if that is a fake */
export async function requireRealTicks(): Promise<void> {
  if (await Promise.race([new Promise((resolve) => nextTick(resolve, true)), realPause()])) return;
  throw usage(
    "rehearse cannot run, because fake timers have replaced `process.nextTick`. Exempt it, in Jest by `doNotFake: ['nextTick']`, or use real timers in this test file",
  );
}
