import { aborter } from '../../../base/abort.ts';
import { fromByteString, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import type { Divergence } from '../../../node/calls/machines.ts';
import { type NodeClock, pause } from '../../../node/clock.ts';
import { decodeOutcomeEntry } from '../../../proof/outcome.ts';
import type { ByteString } from '../../../proof/trie/byte-string.ts';
import { USER_SPACE } from '../../../proof/trie/key.ts';
import { describeKey } from '../executor/state/own-keys.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import type { Diverged } from '../outcomes/saved.ts';
import type { SealSearch } from '../seals/seal-search.ts';
import { rootOf, type SealStore } from '../seals/seal-store.ts';
import type { StateDifference } from '../types.ts';
import type { Dissent, LogComparison } from './comparison.ts';
import { differingPaths, isPiece, PARSED_PIECES_MAX } from './object-paths.ts';

/** How long `investigate` searches for the keys that differ. */
const KEYS_MS = 5_000;
const POLL_MS = 100;
const KEYS_NAMED = 8;

export interface Sources {
  readonly clock: NodeClock;
  readonly sealStore: SealStore;
  /** The caller must keep calling `search.ask`, or no offers arrive. */
  readonly search: SealSearch;
}

/**
 * Waits for a seal that this member and one of `members` have at the same index, at or after `indexMin`, and compares the states.
 * @throws QuorumcastError ERR_ABORTED, ERR_CLOSED
 */
export async function differingKeys(
  { clock, sealStore, search }: Sources,
  wanted: { readonly members: readonly string[]; readonly indexMin: number; readonly limit: number },
  signal: Signal,
): Promise<StateDifference> {
  for (; !signal.aborted; await pause(clock, POLL_MS)) {
    for (const own of sealStore.offers.filter(({ index }) => index >= wanted.indexMin)) {
      const [theirs] = search.all
        .filter(({ offer }) => offer.index === own.index)
        .map(({ offer, peers }) => ({ offer, peers: peers.filter((peer) => wanted.members.includes(peer)) }))
        .sort((a, b) => b.peers.length - a.peers.length);
      const base = sealStore.stateAt(own);
      if (theirs === undefined || theirs.peers.length === 0 || base === undefined) continue;
      const limit = wanted.limit + 2 * PARSED_PIECES_MAX;
      const { keys, complete } = await sealStore.transfer
        .diff({ root: rootOf(theirs.offer), peers: theirs.peers, base, limit, signal })
        .catch((error: unknown) => {
          // ERR_CLOSED means that this member's snapshot was released for a newer one during the comparison. Try again.
          if (!(error instanceof QuorumcastError) || error.code !== 'ERR_CLOSED') throw error;
          return { keys: [], complete: false };
        });
      if (keys.length === 0 && !complete) break;
      const pieces = keys.filter(isPiece);
      const ours = sealStore.stateAt(own);
      const paths =
        complete && ours && pieces.length > 0 ? differingPaths(ours, pieces, wanted.limit + 1) : undefined;
      // Objects that differ only in the order of their fields have no differing path. Their stored pieces are reported
      // instead.
      const hasPaths = paths !== undefined && paths.length > 0;
      const others = keys.filter((one) => !(hasPaths && isPiece(one)));
      // The machine's internal keys sort first, but usually differ only as a consequence. So the user's keys are listed
      // first.
      const byUse = [
        ...others.filter(({ key }) => key.startsWith(USER_SPACE)),
        ...others.filter(({ key }) => !key.startsWith(USER_SPACE)),
      ];
      const named = [...(paths ?? []), ...byUse.map((one) => ({ ...one, key: nameOf(one.key) }))];
      return {
        index: own.index,
        keys: named.slice(0, wanted.limit),
        complete: complete && named.length <= wanted.limit,
      };
    }
  }
  throw new QuorumcastError('ERR_ABORTED', 'the comparison of keys was aborted');
}

/** Describes a key without throwing: a faulty member's state can have any bytes as a key. */
function nameOf(key: ByteString): string {
  try {
    return describeKey(key);
  } catch {
    return `the malformed key ${toHex(fromByteString(key))}`;
  }
}

/**
 * Finds where the outcome logs first differ, and which keys differ. Details that peers do not supply in time are left
 * out. Never rejects.
 */
export async function investigate(
  sources: Sources & { readonly comparison: LogComparison; readonly log: OutcomeLog; readonly f: number },
  dissent: Dissent,
  parent: Signal,
): Promise<Diverged> {
  const { clock, comparison, log, f } = sources;
  const leaf = await comparison.locate(dissent, f, parent);
  const entry = await log.entry(leaf).then(decodeOutcomeEntry, () => undefined);
  const limited = aborter(parent);
  const cancel = clock.after(KEYS_MS, () => limited.abort(), false);
  const wanted = { members: dissent.members, indexMin: entry?.index ?? 0, limit: KEYS_NAMED };
  const found = await differingKeys(sources, wanted, limited.signal).catch(() => undefined);
  cancel();
  limited.abort();
  return {
    members: dissent.members,
    size: leaf + 1,
    index: entry?.index,
    at: entry && (entry.kind === 'seal' ? 'seal' : 'command'),
    keys: [...new Set(found?.keys.map(({ key }) => key))],
  };
}

/** Says where a member differs, in one sentence. */
export function divergenceText({ members, index, at, keys }: Divergence): string {
  const where =
    at === 'command'
      ? `: outcomes first differ at index ${index}`
      : at === 'seal'
        ? `: the states differ at index ${index}, although all results so far were equal`
        : '';
  return `differs from that of ${members.join(', ')}${where}${keys.length === 0 ? '' : `; see ${keys.join(', ')}`}`;
}

/**
 * Builds the error for a member whose state differs from its peers'. `remedy` is 'undecided' while no majority has one
 * state, 'repairing' while this member fetches that state, and 'exhausted' after too many repairs.
 */
export function divergedError(
  machine: string,
  divergence: Divergence,
  remedy: 'undecided' | 'repairing' | 'exhausted',
): QuorumcastError {
  return new QuorumcastError(
    'ERR_DIVERGED',
    `the state "${machine}" of this member ${divergenceText(divergence)}`,
    {
      hint: HINTS[remedy],
      retryable: remedy === 'repairing',
    },
  );
}

const HINTS = {
  undecided:
    'keep every state, and compare the programs of the members: this member resumes automatically once more than half of them have the same state (docs/reference/errors.md, "No majority")',
  repairing:
    'this member is now fetching the state of the majority; compare its program with theirs, or it will differ again',
  exhausted:
    'this member has diverged again after each repair: give it the program and the version of Node.js that the majority runs, and restart it; it then fetches their state',
} as const;
