import { setImmediate } from 'node:timers/promises';
import { loadRulesBeside, type RulesThreads } from '../../machine/sandbox/load.ts';
import type { Program } from '../../machine/sandbox/program.ts';
import type { Execution, Loading } from '../../node/loaded-rules.ts';
import { CLOCK } from '../platform/clock.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import { RulesThread } from './thread.ts';

// All nodes of a process share these. Neither queries nor proposed rules can hold up the commands.
const [FOR_COMMANDS, FOR_QUERIES, FOR_LOADING] = [new RulesThread(), new RulesThread(), new RulesThread()];

const THREADS: RulesThreads = {
  pause: () => setImmediate(),
  nowMs: () => CLOCK.nowMs(),
  prepare: (engine, source) => FOR_LOADING.run({ engine, source }) as Promise<Program | string>,
  execute: (job, state, signal) =>
    (job.call.isQuery || job.call.isDry ? FOR_QUERIES : FOR_COMMANDS).run(
      job,
      state,
      signal,
    ) as Promise<Execution>,
};

/** Loads a rules file for a member in real time, whose event loop must go on. */
export function loadRulesInThread(bytes: Uint8Array): Promise<Loading> {
  return loadRulesBeside(THREADS, bytes, nativeSha256);
}
