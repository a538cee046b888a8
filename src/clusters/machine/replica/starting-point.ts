// Decides how a replica begins: by applying the order to a state that it has, or by fetching a state.

import type { Signal } from '../../../base/signal.ts';
import { pause } from '../../../node/clock.ts';
import type { Node } from '../../../node/node.ts';
import { agreedRulesOf } from '../../../proof/agreed-rules.ts';
import type { StateStore } from '../../../proof/trie/store.ts';
import type { ImportedState } from '../executor/kinds/plain-keys.ts';
import type { OrderAccess } from '../messaging/order-access.ts';
import type { Peers } from '../messaging/peers.ts';
import { indexBeforeEpoch } from '../messaging/recorded-order.ts';
import { decodeSaved, foreign, isRecent, type Saved, savedUnder } from '../outcomes/saved.ts';
import { readStateFile } from '../stored/state-file.ts';
import { Resumption } from './resumption.ts';
import { savedAnew } from './state-fetcher.ts';

/** Tells the replica to start applying ordered commands to this state. */
export interface ApplyRequest {
  readonly kind: 'apply';
  readonly saved: Saved;
  /** The contents of the state file of an earlier release. */
  readonly imported?: ImportedState;
}

/** Tells the replica to obtain a state from its peers first. */
export interface FetchRequest {
  readonly kind: 'fetch';
  /** The lowest acceptable index of the state to fetch. */
  readonly indexMin: number;
  /** True if this member has never had the machine, and so may vote to begin it with its initial state. */
  readonly isNewcomer?: boolean;
  /** True if this member had a state and lost it. */
  readonly hadState?: boolean;
  /** The metadata that this member saved before a restart, with its last vote to begin the machine. */
  readonly vote?: Saved;
  /** True if this member has diverged, and so accepts only the state of a majority. */
  readonly isRepair?: boolean;
}

export type PhaseRequest = ApplyRequest | FetchRequest;

export interface StartingPoint {
  readonly request: PhaseRequest;
  /**
   * Present if the cluster was restarted from a backup that included this machine, and the stored state may predate
   * that recovery.
   */
  readonly resumption: Resumption | undefined;
}

export interface StartingPointOptions {
  readonly node: Node;
  /** The name of the machine. */
  readonly name: string;
  readonly order: OrderAccess;
  readonly peers: Peers;
  readonly store: StateStore;
  readonly signal: Signal;
}

const POLL_MS = 50;
/**
 * How long a member waits for the definitions of earlier epochs, if its log begins after the machine's first epoch.
 * Those definitions tell at which index the machine began. After this time the member fetches the state instead.
 */
const CHAIN_MS = 5_000;

/**
 * Chooses how a replica gets its state. In order of preference: the stored state, the state of the backup that the
 * cluster was restarted from, the state file of an earlier release, a replay from the machine's first message, and a
 * download from peers. Call it once the order is open.
 * @throws QuorumcastError ERR_DATA_DIR if a stored state is damaged, or belongs to another order
 */
export async function findStartingPoint(options: StartingPointOptions): Promise<StartingPoint> {
  const { node, name, order, peers, store } = options;
  const { definition } = node.current;
  const saved = store.partial ? undefined : decodeSaved(store.meta, name, definition);
  // Skip the search for a disaster recovery if the saved state is recent. No recovery can affect such a state, and the
  // search reads the definitions of all epochs.
  const isCurrent =
    saved !== undefined && saved.index >= (order.first ?? 1) && isRecent(store.meta, definition);
  const resumption = isCurrent ? undefined : Resumption.of(node, name, peers);
  const since = agreedRulesOf(definition, name)?.since;
  if (saved === undefined && since !== undefined && !store.partial && (resumption?.index ?? 0) === 0)
    return { resumption, request: await fromEpoch(since, resumption, options) };
  if (saved === undefined)
    return {
      resumption,
      request: resumption ? afterRecovery(resumption, store) : await withoutState(options),
    };
  if (resumption?.isSince(savedUnder(store.meta)) === false) throw foreign(`the state "${name}"`);
  if (saved.isVoter === true)
    return { resumption, request: { kind: 'fetch', indexMin: 0, isNewcomer: true, vote: saved } };
  return { resumption, request: { kind: 'apply', saved } };
}

/**
 * Chooses the start of a machine that has had agreed rules since its first epoch, `since`. It begins after the last
 * index of the previous epoch, which the signed handover states, so no vote is needed. A member that lacks messages
 * from there on fetches the state.
 */
async function fromEpoch(
  since: number,
  resumption: Resumption | undefined,
  { node, order, signal }: StartingPointOptions,
): Promise<PhaseRequest> {
  for (let waitedMs = 0; !signal.aborted && node.state !== 'closed'; waitedMs += POLL_MS) {
    const { first = 1 } = order;
    const index = indexBeforeEpoch(node, since);
    if (index !== undefined && (index >= first - 1 || resumption?.isInReach === true))
      return { kind: 'apply', saved: savedAnew(index) };
    if (index !== undefined || (!resumption && waitedMs >= CHAIN_MS && node.epochAt(first).epoch > since))
      break;
    await pause(node.ports.clock, POLL_MS);
  }
  return { kind: 'fetch', indexMin: 0 };
}

/**
 * Chooses the start of a machine that a recovery from a backup lists. That machine is known to exist, so this member
 * never votes to begin it anew.
 */
function afterRecovery(resumption: Resumption, store: StateStore): PhaseRequest {
  const isInitial = resumption.index === 0 && resumption.isInReach && !store.partial;
  return isInitial ? { kind: 'apply', saved: savedAnew(0) } : { kind: 'fetch', indexMin: 0 };
}

async function withoutState({ node, name, order, store }: StartingPointOptions): Promise<PhaseRequest> {
  // The store holds an interrupted download, so the machine exists at other members: resume fetching.
  if (store.partial) return { kind: 'fetch', indexMin: 0 };
  const file = await readStateFile(node, name);
  if (file !== undefined) {
    if (file.index > order.length && !order.isAcknowledged && node.current.definition.previous === undefined)
      throw foreign(file.path);
    return { kind: 'apply', saved: { index: file.index, isUsed: true }, imported: file };
  }
  if (order.first === 1) return { kind: 'apply', saved: savedAnew(0) };
  // A member that once had a state is not a newcomer. Otherwise the machine would silently begin anew if every operator
  // moved the state away.
  const hadState = order.isAcknowledged;
  return { kind: 'fetch', indexMin: 0, isNewcomer: !hadState, hadState };
}
