// Finds the outcomes of listed commands in the history feed of their machine: docs/clusters/reference/http.md, "Feeds".

import type { JsonOf } from '../../src/clusters/server/http/schemas.ts';
import type { HistoryCall, HistoryPage } from '../../src/node/calls/feed.ts';

export type Machine = NonNullable<JsonOf<'Status'>['machines']>[number];

/** A message with commands for a machine. */
export interface CommandMessage {
  readonly machine: string;
  readonly index: number;
  readonly count: number;
}

/**
 * - `skipped`: the history has passed over the command, so the rules did not run for it.
 * - `unknown`: this member does not have that part of the history.
 * - `pending`: the history has not reached the command yet.
 */
export type Verdict =
  | { readonly kind: 'accepted'; readonly json: string; readonly isCut: boolean }
  | { readonly kind: 'refused'; readonly code: string }
  | { readonly kind: 'skipped' | 'unknown' | 'pending' };

/** What is known about the commands of one message. */
export interface MessageOutcomes {
  /** One for each command. */
  readonly verdicts: readonly Verdict[];
  readonly isFinal: boolean;
  /** Where the history continues, if a page has ended within this message. */
  readonly cursor: string | undefined;
}

/** The key is not the index, because indexes are used again after a recovery, or a restart without a data directory. */
export type Outcomes = ReadonlyMap<CommandMessage, MessageOutcomes>;

/** Requests a page of a machine's history. */
export type ReadHistory = (
  machine: string,
  after: number,
  cursor: string | undefined,
) => Promise<HistoryPage>;

/** The results of one message share this many characters. */
const RESULT_CHARS = 32_768;
/** One reading requests at most this many pages for each machine, so that a busy node does little extra work. */
const PAGES_MAX = 3;
const PENDING: Verdict = { kind: 'pending' };

/** Returns the outcomes of these messages, and forgets those of all others. What cannot be read now stays pending. */
export async function readOutcomes(
  known: Outcomes,
  messages: readonly CommandMessage[],
  machines: readonly Machine[],
  readHistory: ReadHistory,
): Promise<Outcomes> {
  const listed = new Set(messages);
  const outcomes = new Map([...known].filter(([message]) => listed.has(message)));
  for (const { name, form, ready, index: applied, outcomes: log } of machines) {
    if (form !== 'keys' || !ready || log === undefined) continue;
    const own = messages.filter(({ machine, index }) => machine === name && index <= applied);
    for (const message of own.filter((one) => one.index <= log.base && !outcomes.get(one)?.isFinal))
      outcomes.set(message, {
        verdicts: Array(message.count).fill({ kind: 'unknown' }),
        isFinal: true,
        cursor: undefined,
      });
    await readMachine(
      outcomes,
      own.sort((a, b) => a.index - b.index),
      readHistory,
    );
  }
  return outcomes;
}

/** Reads pages for the messages of one machine, which are sorted by index. */
async function readMachine(
  outcomes: Map<CommandMessage, MessageOutcomes>,
  messages: readonly CommandMessage[],
  readHistory: ReadHistory,
): Promise<void> {
  const isOpen = (message: CommandMessage): boolean => outcomes.get(message)?.isFinal !== true;
  for (let pages = 0; pages < PAGES_MAX; pages += 1) {
    const open = messages.filter(isOpen);
    const [first] = open;
    if (first === undefined) return;
    const cursor = outcomes.get(first)?.cursor;
    // The next reading tries again, and the status of the machine says what is wrong with it.
    const page = await readHistory(first.machine, first.index - 1, cursor).catch(() => undefined);
    if (page === undefined) return;
    if (page.matches === false) {
      outcomes.delete(first);
      return;
    }
    // A cursor may lie beyond the first calls of later messages, so its page says too little about them.
    for (const message of cursor === undefined ? open : [first])
      outcomes.set(message, withPage(outcomes.get(message), message, page, message === first));
    if (isOpen(first) && page.next >= page.size) return;
  }
}

function withPage(
  before: MessageOutcomes | undefined,
  { index, count }: CommandMessage,
  page: HistoryPage,
  isFirst: boolean,
): MessageOutcomes {
  const found = new Map<number, Verdict>();
  for (const { index: at, outcome } of page.calls)
    if (at === index && outcome) found.set(outcome.position, verdictOf(outcome, RESULT_CHARS / count));
  // A gap may end within a message. The commands that the pages after it lack are unknown, and not skipped.
  const isInGap = page.gap && (isFirst || index <= page.index + 1);
  const absent: Verdict = isInGap ? { kind: 'unknown' } : index <= page.index ? { kind: 'skipped' } : PENDING;
  const verdicts = Array.from({ length: count }, (_, position) => {
    const earlier = before?.verdicts[position] ?? PENDING;
    return found.get(position) ?? (earlier.kind === 'pending' ? absent : earlier);
  });
  const isComplete = verdicts.every(({ kind }) => kind === 'accepted' || kind === 'refused');
  const continues = found.size > 0 || before?.cursor !== undefined || (isFirst && page.next < page.size);
  // The log may still grow at its last index, so an absence is final only once the history is beyond the message.
  return { verdicts, isFinal: isComplete || index < page.index, cursor: continues ? page.cursor : undefined };
}

function verdictOf({ refused, result }: NonNullable<HistoryCall['outcome']>, charsMax: number): Verdict {
  if (refused !== undefined) return { kind: 'refused', code: refused };
  const json = JSON.stringify(result) ?? '';
  // Copy the slice, which would otherwise keep the whole text in memory.
  return { kind: 'accepted', json: structuredClone(json.slice(0, charsMax)), isCut: json.length > charsMax };
}
