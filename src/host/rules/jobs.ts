// The messages between `RulesThread` and its worker.
import type { MessagePort } from 'node:worker_threads';
import type { ThreadCall } from '../../machine/sandbox/load.ts';
import type { Source } from '../../machine/sandbox/program.ts';
import type { CompiledEngine } from '../../machine/sandbox/quickjs.ts';
import type { RulesState } from '../../node/loaded-rules.ts';

export type Job = { readonly engine: CompiledEngine; readonly source: Source } | ThreadCall;

/** A key, or a page of a range. */
export type Read = string | Parameters<RulesState['range']>[0];

/** The worker sends reads, each of which it waits for, and then the result of the job. */
export type Report = { readonly read: Read } | { readonly result: unknown };

/** What a worker is started with. */
export interface Line {
  /** Carries jobs and the answers to reads one way, and reports the other. */
  readonly port: MessagePort;
  /** Holds at `TURN` who is to act next, so that either side can wait for the other without its event loop. */
  readonly turn: Int32Array;
}

export const TURN = 0;
export const WORKER = 0;
export const MAIN = 1;
