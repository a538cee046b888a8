// Bounds the work that agreed rules cause on the main thread. None of these numbers affects an outcome.
import type { Execution, RulesCall, RulesState } from '../../../node/loaded-rules.ts';
import { restOf } from '../../../proof/trie/store.ts';
import { isStackOverflow } from '../executor/transactions/transaction.ts';
import { execute, type Sandbox } from './execution.ts';

/** The fuel that a call may use on the main thread: a few milliseconds, or about sixty ledger transfers. */
const SLICE_FUEL = 300_000;
/** How much the range reads of a call may return on the main thread. */
const SLICE_ENTRIES = 2_048;
const SLICE_LENGTH = 1_048_576;
/** Fuel does not bound the host's time: a read may wait for the disk, and a range read may skip many deleted keys. */
const SLICE_MS = 10;
/**
 * The clock is checked for each page of a range, and once in this many host calls. A typical command makes fewer calls.
 */
const CALLS_PER_CHECK = 16;
/** The main thread reads at most this many entries of a range at once. They have at most 4 MiB. */
export const PAGE_ENTRIES = 64;

type Range = Parameters<RulesState['range']>[0];
type Entries = ReturnType<RulesState['range']>;

/** Thrown through the engine when a call has exceeded its read or time budget on the main thread. */
const SLICE_IS_OVER = Symbol('the slice is over');

/**
 * Executes a call within the budget for the main thread. Returns undefined if the call must be repeated in a worker
 * thread.
 */
export function executeSlice(
  sandbox: Sandbox,
  call: RulesCall,
  state: RulesState,
  nowMs: () => number,
): Execution | undefined {
  let entries = 0;
  let length = 0;
  let endMs: number | undefined;
  let calls = 0;
  const checkTime = (): void => {
    endMs ??= nowMs() + SLICE_MS;
    if (nowMs() > endMs) throw SLICE_IS_OVER;
  };
  const watch = (): void => {
    calls += 1;
    if (calls % CALLS_PER_CHECK === 0) checkTime();
  };
  const readPage = (page: Range): Entries => {
    endMs ??= nowMs() + SLICE_MS;
    const found = state.range(page);
    entries += found.length;
    for (const [key, value] of found) length += key.length + value.length;
    if (entries > SLICE_ENTRIES || length > SLICE_LENGTH) throw SLICE_IS_OVER;
    checkTime();
    return found;
  };
  const limited: RulesState = { get: (key) => state.get(key), range: (range) => inPages(range, readPage) };
  const fuel = Math.min(call.fuel, SLICE_FUEL);
  try {
    const execution = execute(sandbox, { ...call, fuel }, limited, watch);
    return fuel < call.fuel && execution.fuel === fuel ? undefined : execution;
  } catch (thrown) {
    // The main thread may have little stack left. The worker thread has enough.
    if (thrown === SLICE_IS_OVER || isStackOverflow(thrown)) return undefined;
    throw thrown;
  }
}

/** Reads a range in pieces of `PAGE_ENTRIES`. */
export function inPages(range: Range, readPage: (page: Range) => Entries): Entries {
  const entries: Entries[number][] = [];
  for (;;) {
    const limit = Math.min(PAGE_ENTRIES, range.limit - entries.length);
    const page = readPage({ ...restOf(range, entries.at(-1)?.[0]), limit });
    entries.push(...page);
    if (page.length < limit || entries.length === range.limit) return entries;
  }
}
