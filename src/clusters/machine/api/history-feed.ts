// Reads a machine's outcomes with their texts, for programs that keep a copy: docs/clusters/reference/http.md, "Feeds".
import { toHex } from '../../../base/bytes.ts';
import { parseJson } from '../../../base/parse-json.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { codeOf } from '../../../base/realm.ts';
import type { Signal } from '../../../base/signal.ts';
import type { HistoryCall, HistoryPage } from '../../../node/calls/feed.ts';
import { discloseEvents } from '../../../proof/events.ts';
import type { CallEntry } from '../../../proof/outcome.ts';
import { readText } from '../executor/json/flat-json.ts';
import type { CheckedTexts, OutcomeLog } from '../outcomes/outcome-log.ts';
import type { Replica } from '../replica/replica.ts';

/** A page ends after this many entries, or with the entry whose texts reach the length limit. */
const PAGE_ENTRIES = 2_048;
const PAGE_LENGTH = 1_048_576;
/**
 * How often a reader polls for a new checkpoint. Readers poll because waiting for a checkpoint would make all members
 * sign more often.
 */
const POLL_MS = 100;

export interface HistoryRequest {
  /**
   * The cursor of the previous page. It encodes the index after which the outcome log starts, the number of the next
   * entry and, if it was known, the log's Merkle root before that entry.
   */
  readonly cursor: string | undefined;
  /** The index that the previous page ended at. Without a cursor, the page begins after this index. */
  readonly after: number;
  /** Whether to wait until a quorum has signed all that is applied now. */
  readonly current: boolean;
  readonly signal: Signal;
  /** Aborted when the reader no longer wants to wait for new entries. */
  readonly patience: Signal;
}

/**
 * Reads the next page. A page contains only entries that a quorum has signed, so a member that has diverged cannot
 * corrupt a reader's copy.
 * @throws QuorumcastError ERR_NOT_READY, ERR_USAGE, ERR_ABORTED, ERR_TIMEOUT; why the replica refuses calls
 */
export async function readHistory(replica: Replica, request: HistoryRequest): Promise<HistoryPage> {
  const { cursor, after, current, patience, signal } = request;
  const { log, served, refusal, name } = replica;
  const base = log?.base;
  const requireSameLog = (): void => {
    if (replica.served !== served || log?.base !== base) throw notReady(name, 'is replacing its state');
  };
  if (refusal !== undefined) throw refusal;
  if (served?.machine.isPlain === true)
    throw new QuorumcastError(
      'ERR_USAGE',
      `the state machine "${name}" is a plain object, which has no history of commands`,
      {
        hint: 'members keep the outcomes of rules with `transact`',
      },
    );
  if (log === undefined || served === undefined || base === undefined || !replica.isCurrent)
    throw notReady(name, 'has no current state here');
  const [cursorBase, cursorLeaf, root] = cursor?.split('.') ?? [];
  const isSameLog = Number(cursorBase) === base;
  if (
    after > served.index ||
    Number(cursorBase) > base ||
    (isSameLog && Number(cursorLeaf) > served.outcomes)
  )
    throw notReady(name, `is at index ${served.index} here, behind the copy that the reader already has`);

  const wanted = current || !isSameLog ? served.outcomes : Number(cursorLeaf) + 1;
  if (current) log.hurry();
  while (log.certified < wanted && !patience.aborted) {
    const cancel = replica.node.ports.clock.after(POLL_MS, () => replica.changed.notify());
    await replica.nextChange(signal, 'the history').finally(cancel);
    requireSameLog();
  }
  if (current && log.certified < wanted) throw notReady(name, 'has outcomes that no quorum has signed yet');

  const size = log.certified;
  const from = isSameLog ? Number(cursorLeaf) : await log.firstAfter(after);
  const own = isSameLog ? await rootAt(log, from) : undefined;
  const matches = own === undefined || root === undefined ? undefined : own === root;
  // The reader's position lies before the present outcome log: the machine has begun a new log, and the rest of the
  // former one is gone.
  const isCutOff = !isSameLog && after > 0 && after < base;
  const { next, calls, gap } =
    isCutOff || matches === false
      ? { next: from, calls: [], gap: isCutOff }
      : await callsFrom(log, base, from, size);
  const index = Math.max(after, base, await wholeBefore(log, next));
  const nextRoot = isSameLog && next === from ? root : await rootAt(log, next);
  requireSameLog();
  const parts = nextRoot === undefined ? [base, next] : [base, next, nextRoot];
  return { index, cursor: parts.join('.'), matches, gap, next, size, calls };
}

/**
 * Reads the recorded calls of the rules from one entry (leaf) of the outcome log on, up to the first call that this
 * member lacks. A gap at the very start is skipped.
 */
async function callsFrom(
  log: OutcomeLog,
  base: number,
  from: number,
  size: number,
): Promise<Pick<HistoryPage, 'next' | 'calls' | 'gap'>> {
  const calls: HistoryCall[] = [];
  let [next, length] = [from, 0];
  for (const entry of await log.decoded(from, Math.min(size, from + PAGE_ENTRIES))) {
    if (entry.kind !== 'seal' && !entry.repeated) {
      const texts = await log.textsOf(next, entry);
      if (texts === undefined) break;
      const call = callOf(next, entry, texts);
      if (call.outcome !== undefined || call.events.length > 0) calls.push(call);
      length += texts.input.length + texts.output.length + texts.events.length;
    }
    next += 1;
    if (length >= PAGE_LENGTH) break;
  }
  if (next > from || from >= size) return { next, calls, gap: false };
  const stored = log.firstStored(from);
  return {
    next: Math.min(size, stored > from ? stored : await log.history.after(base, from)),
    calls,
    gap: true,
  };
}

function callOf(
  leaf: number,
  entry: CallEntry,
  { now, input, output, committed }: CheckedTexts,
): HistoryCall {
  const { kind, index, position, from, signed, accepted } = entry;
  const call = { entry: leaf, index, now, events: discloseEvents(committed).events ?? [] };
  if (kind !== 'command') return call;
  const verdict = accepted ? { result: readText(output) } : { refused: output };
  const command = parseJson(input);
  return {
    ...call,
    outcome: { position, sender: from, client: signed?.client, id: signed?.id, command, ...verdict },
  };
}

/**
 * Returns an index of the total order up to which all outcomes lie before this leaf of the outcome log. That is the
 * index of the preceding entry, unless the entry at this leaf belongs to the same message.
 */
async function wholeBefore(log: OutcomeLog, leaf: number): Promise<number> {
  if (leaf === 0) return 0;
  const [last] = await log.decoded(leaf - 1, leaf);
  const [next] = await log.decoded(leaf, leaf + 1);
  if (next === undefined) return last?.index ?? 0;
  return Math.min(last?.index ?? next.index, next.kind === 'seal' ? next.index : next.index - 1);
}

function rootAt(log: OutcomeLog, size: number): Promise<string | undefined> {
  return log.rootAt(size).then(toHex, (error: unknown) => {
    if (codeOf(error) === 'ERR_CLOSED') throw error;
    return undefined;
  });
}

function notReady(machine: string, why: string): QuorumcastError {
  return new QuorumcastError('ERR_NOT_READY', `the state machine "${machine}" ${why}`, {
    hint: 'wait, or use another member; `quorumcast state` shows what this one waits for',
    retryable: true,
  });
}
