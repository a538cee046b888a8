import { setImmediate } from 'node:timers/promises';
import { CLOCK } from '../../../host/platform/clock.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { Execution, Loading } from '../../../node/loaded-rules.ts';
import { loadRulesBeside, type RulesThreads } from '../../machine/sandbox/load.ts';
import type { Program } from '../../machine/sandbox/program.ts';
import { RulesThread } from './thread.ts';

// Three workers, shared by all nodes of the process, so that neither queries nor the loading of proposed rules can
// delay commands.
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

/** Loads a rules file in a worker thread, so that the event loop of a real (not simulated) member is not blocked. */
export function loadRulesInThread(bytes: Uint8Array): Promise<Loading> {
  return loadRulesBeside(THREADS, bytes, nativeSha256);
}
