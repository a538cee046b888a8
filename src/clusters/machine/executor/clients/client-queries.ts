// Runs one function of `clientQueries` on the state at a recent index, and encodes its answer.
import { utf8Bytes } from '../../../../base/utf8.ts';
import type { QueryCall } from '../../../../proof/query.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { isRefusal, REFUSED, Refusal } from '../model/refusal.ts';
import type { PendingState } from '../state/pending.ts';
import { ReadSet } from '../state/read-set.ts';
import type { Executor } from '../transactions/executor.ts';

const RESULT_BYTES_MAX = 262_144;
const MESSAGE_LENGTH_MAX = 1_024;
/** The code of the refusal for a name that `clientQueries` lacks. */
export const UNKNOWN_QUERY = 'unknown-query';

/** One run of a client's query. */
export interface QueryRun {
  /** JSON text with the query's result or refusal. It is the same at all members. */
  readonly answer: string;
  readonly reads: ReadSet;
  readonly threadMs: number;
  /** What the query threw, unless that was a deliberate refusal. Clients never see it. */
  readonly exception?: unknown;
}

/**
 * Runs a client's query on the state as of a recent index. For each key that was written after that index, `former` has
 * the value that the key had at the index.
 * @throws as `Executor.clientQuery`
 */
export async function runClientQuery(
  executor: Executor,
  state: PendingState,
  former: ReadonlyMap<ByteString, string | undefined>,
  call: QueryCall,
  address: string | undefined,
): Promise<QueryRun> {
  const snapshot = state.snapshot();
  for (const [key, value] of former) snapshot.set(key, value);
  const reads = new ReadSet();
  let running: ReturnType<Executor['clientQuery']>;
  try {
    running = executor.clientQuery(call, reads.recording(snapshot.reader()), address);
    // Only a query in a worker thread still needs the snapshot when the next command runs.
    if (running instanceof Promise) running = await running;
  } finally {
    state.release(snapshot);
  }
  const { output, threadMs = 0 } = running;
  const run = { reads, threadMs };
  if (output !== undefined && utf8Bytes(output) <= RESULT_BYTES_MAX)
    return { ...run, answer: output === '' ? '{}' : `{"result":${output}}` };
  const thrown = output === undefined ? running.thrown : tooLong();
  if (!isRefusal(thrown) || thrown.code === REFUSED.exception)
    return { ...run, answer: JSON.stringify({ refused: REFUSED.exception }), exception: thrown ?? 'nothing' };
  const message =
    thrown.message === thrown.code ? undefined : String(thrown.message).slice(0, MESSAGE_LENGTH_MAX);
  return { ...run, answer: JSON.stringify({ refused: thrown.code, message }) };
}

function tooLong(): Refusal {
  return new Refusal(
    REFUSED.limit,
    `the result of a client's query has at most ${RESULT_BYTES_MAX} bytes as JSON; return it in pages`,
  );
}
