// Provides the state of one machine to a backup. See docs/clusters/guides/backup.md.

import { fromByteString, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Signal } from '../../../base/signal.ts';
import type { EpochDefinition } from '../../../node/engine/assemble.ts';
import type { Node } from '../../../node/node.ts';
import type { Path } from '../../../proof/trie/nodes.ts';
import { makePiece } from '../../../proof/trie/piece.ts';
import type { StateReader } from '../../../proof/trie/store.ts';
import type { SealOffer } from '../messaging/peer-messages.ts';
import type { OutcomeLog } from '../outcomes/outcome-log.ts';
import { decodeSaved, encodeSaved, type Saved } from '../outcomes/saved.ts';
import type { SealStore } from './seal-store.ts';
import { rootOf } from './seal-store.ts';

/** The peer name under which a backup leases a state. No member can have this name. */
const BACKUP = '/';

/** The parts of a replica that hold its seals. `log` and `sources` are undefined until its files are open. */
export interface SealHolder {
  readonly node: Node;
  readonly name: string;
  readonly log: OutcomeLog | undefined;
  readonly sources: { readonly sealStore: SealStore } | undefined;
}

/** The state of a machine after one index of the order. It is plain JSON. */
export interface Snapshot {
  readonly index: number;
  /** The Merkle root of the state, in hexadecimal. */
  readonly root: string;
  readonly keys: number;
  /** The outcome log at that point, without the entry of `seal`. */
  readonly log: NonNullable<Saved['log']>;
  readonly seal?: Saved['seal'];
  /**
   * Proves that a quorum has signed this state's entry in the outcome log. Without it, the state rests on this member's
   * word alone.
   */
  readonly receipt?: string | undefined;
}

/** The newest seal here that a quorum has signed, and whose later messages the log still has. */
export function signedOffer(replica: SealHolder): SealOffer | undefined {
  const { log, sources } = replica;
  return sources?.sealStore.offers.find(
    ({ size, index }) => size < (log?.certified ?? 0) && index >= dropped(replica),
  );
}

/** The index of the last message that retention has deleted. */
export function dropped({ node }: SealHolder): number {
  return (node.readers.order?.store.firstNumber ?? 1) - 1;
}

/**
 * Describes a seal for a backup, after waiting for the receipt that a quorum has signed it.
 * @throws QuorumcastError
 */
export async function snapshotOf(
  replica: SealHolder,
  offer: SealOffer,
  signal: Signal | undefined,
): Promise<Snapshot> {
  const { index, base, size, edge, version, now } = offer;
  const root = rootOf(offer);
  const state = replica.sources?.sealStore.transfer.lend(BACKUP, root);
  if (state === undefined || replica.log === undefined) throw unusable(replica.name, 'is being replaced');
  const { size: keys } = state;
  const receipt = await replica.log.receipt(base, size, signal);
  return { index, root: toHex(root), keys, log: { base, size, edge }, seal: { version, now }, receipt };
}

/**
 * Describes the last commit of a store.
 * @throws QuorumcastError ERR_NOT_READY if that state is not fit to be restored
 */
export function lastCommit(state: StateReader, machine: string, definition: EpochDefinition): Snapshot {
  if (state.partial) throw unusable(machine, 'is being fetched');
  const saved = decodeSaved(state.meta, machine, definition);
  if (saved?.diverged !== undefined) throw unusable(machine, 'has diverged');
  if (saved?.log === undefined) throw unusable(machine, 'has not been saved with an outcome log yet');
  return { index: saved.index, root: toHex(state.root), keys: state.size, log: saved.log, seal: saved.seal };
}

/**
 * Returns a piece of a snapshot, and keeps that state available for further requests; undefined if this member has
 * dropped it.
 */
export function snapshotPiece({ sources }: SealHolder, root: Uint8Array, path: Path): Uint8Array | undefined {
  if (sources === undefined) return undefined;
  const { store, transfer } = sources.sealStore;
  const state = transfer.lend(BACKUP, root) ?? (toHex(store.root) === toHex(root) ? store : undefined);
  return state && fromByteString(makePiece(state.trie, path).bytes);
}

/** Returns the metadata to commit with a state that is restored from a snapshot. */
export function noteOf({ index, log, seal }: Snapshot, definition: EpochDefinition): string {
  const began = log.base > 0 ? 'unknown' : undefined;
  return encodeSaved({ index, log, seal, isUsed: true, began, mayHaveVoted: true }, definition);
}

export function unusable(machine: string, why: string): QuorumcastError {
  return new QuorumcastError('ERR_NOT_READY', `the state "${machine}" of this member ${why}`, {
    hint: 'back up another member, or this one when `quorumcast state` shows the machine as running',
    retryable: true,
  });
}
