// The messages between `RulesThread` and its worker.
import type { MessagePort } from 'node:worker_threads';
import type { RulesState } from '../../../node/loaded-rules.ts';
import type { ThreadCall } from '../../machine/sandbox/load.ts';
import type { Source } from '../../machine/sandbox/program.ts';
import type { CompiledEngine } from '../../machine/sandbox/quickjs.ts';

export type Job = { readonly engine: CompiledEngine; readonly source: Source } | ThreadCall;

/** A state read that the rules ask for: one key, or a page of a range. */
export type Read = string | Parameters<RulesState['range']>[0];

/** A message from the worker: a state read, whose answer the worker blocks on, or the final result of the job. */
export type Report = { readonly read: Read } | { readonly result: unknown };

/** The channel that a worker receives at startup. */
export interface Line {
  /** Carries jobs and read answers to the worker, and reports back from it. */
  readonly port: MessagePort;
  /**
   * Shared memory whose slot `TURN` says which side acts next, so that each side can wait for the other without using
   * its event loop.
   */
  readonly turn: Int32Array;
}

export const TURN = 0;
export const WORKER = 0;
export const MAIN = 1;
