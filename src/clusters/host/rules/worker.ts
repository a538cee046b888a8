// The worker of `RulesThread`. The build bundles it into one string, so that it also starts when quorumcast itself is
// bundled.
import { hash } from 'node:crypto';
import { receiveMessageOnPort, workerData } from 'node:worker_threads';
import type { Execution, RulesState } from '../../../node/loaded-rules.ts';
import { execute } from '../../machine/sandbox/execution.ts';
import { Instance } from '../../machine/sandbox/instance.ts';
import type { ThreadCall } from '../../machine/sandbox/load.ts';
import { prepare } from '../../machine/sandbox/program.ts';
import { inPages } from '../../machine/sandbox/slice.ts';
import { type Job, type Line, MAIN, type Read, type Report, TURN } from './jobs.ts';

/** Maximum number of state values that one call caches, to avoid reading them from the main thread again. */
const KEPT_MAX = 256;
/** Write sets of at least this length are hashed in the worker, to spare the main thread. */
const LONG_WRITES = 65_536;

const { port, turn } = workerData as Line;
const hexDigest = (text: string): string => hash('sha256', text, 'hex');
/** Sandbox memory images are allocated in shared memory: both threads read them, and neither modifies them. */
const allocate = (length: number): Uint8Array => new Uint8Array(new SharedArrayBuffer(length));
let last: { readonly digest: string; readonly instance: Instance } | undefined;

function report(message: Report): void {
  port.postMessage(message);
}

function ask<Answer>(read: Read): Answer {
  Atomics.store(turn, TURN, MAIN);
  report({ read });
  Atomics.notify(turn, TURN);
  while (Atomics.load(turn, TURN) === MAIN) Atomics.wait(turn, TURN, MAIN);
  return receiveMessageOnPort(port)?.message;
}

function executeCall({ engine, digest, image, allowsFractions, call }: ThreadCall): Execution {
  if (last?.digest !== digest) last = { digest, instance: Instance.of(engine, image) };
  const kept = new Map<string, string | undefined>();
  const state: RulesState = {
    get: (key) => {
      if (kept.size === KEPT_MAX) kept.clear();
      if (!kept.has(key)) kept.set(key, ask(key));
      return kept.get(key);
    },
    range: (range) => inPages(range, ask),
  };
  const execution = execute({ instance: last.instance, allowsFractions, hexDigest }, call, state);
  const { writes } = execution;
  return writes.length < LONG_WRITES
    ? execution
    : { ...execution, writesDigest: hash('sha256', writes, 'binary') };
}

port.on('message', (job: Job) => {
  const { engine } = job;
  report({
    result: 'source' in job ? prepare(job.source, { engine, hexDigest, allocate }) : executeCall(job),
  });
});
