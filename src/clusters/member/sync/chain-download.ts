import { bytesEqual, toHex } from '../../../base/bytes.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import type { NodeClock } from '../../../node/clock.ts';
import { CLUSTER_BYTES_MAX } from '../../../proof/definition.ts';
import {
  type Handover,
  handoverCounts,
  handoverSigners,
  parseHandover,
  sameEnd,
} from '../../../proof/handover.ts';
import { verifyApprovals, withValidApprovals } from '../../host/membership/definition/approvals.ts';
import type { ClusterDefinition } from '../../host/membership/definition/definition.ts';
import { verifySignatures } from '../../host/membership/definition/signatures.ts';
import { soleWitnesses } from '../epochs/stored/too-few-stayed.ts';
import { Backoff } from './backoff.ts';
import type { ChainStore } from './chain-store.ts';
import { definitionIn } from './history-messages.ts';
import type { HistoryPeers } from './history-peers.ts';

/** The size limit of a handover. It leaves room for the signatures of 256 members. */
const HANDOVER_BYTES_MAX = 65_536;

/** Options of `ChainDownload`. */
export interface ChainDownloadOptions {
  readonly store: ChainStore;
  readonly peers: HistoryPeers;
  readonly clock: NodeClock;
  /** Called after something was added to the store. */
  readonly onProgress: () => void;
}

/**
 * Whether a quorum of the members of `next` has signed the handover that leads to it. The
 * signatures must have been verified already. After an epoch with `changes: 'quorum'`, the previous members sign
 * instead, and such a handover is stored only when it is complete.
 */
export function isComplete(handover: Handover | undefined, next: ClusterDefinition): handover is Handover {
  if (handover === undefined) return false;
  return next.newKeys !== undefined || handover.signatures.size >= next.committee.quorums.approve;
}

/**
 * Completes the `ChainStore` by asking peers for missing definitions and signatures of handovers. Call `poll` while
 * `isLacking` is true. Everything is verified before it is stored. Only answers to this member's own requests are read,
 * one at a time from each peer, so a peer cannot force extra verification work on it.
 */
export class ChainDownload {
  readonly #options: ChainDownloadOptions;
  readonly #backoff: Backoff;
  readonly #asked = new Set<string>();
  /**
   * Handovers from peers that do not have f+1 matching signatures yet, by the digest of the
   * next definition and by peer.
   */
  readonly #offers = new Map<string, Map<string, Handover>>();
  /**
   * Caches whether a copy of a definition has the approvals of a quorum. The key is the object, because the digest does
   * not cover approvals.
   */
  readonly #isApproved = new WeakMap<ClusterDefinition, boolean>();
  /** The peers that did not know where the present epoch begins, when they were last asked. */
  readonly unaware = new Set<string>();

  constructor(options: ChainDownloadOptions) {
    this.#options = options;
    this.#backoff = new Backoff(() => options.clock.nowMs());
  }

  /** Ends the backoff of this peer, or of all peers, so that the next `poll` asks again. */
  renew(peer?: string): void {
    this.#backoff.reset(peer);
    if (peer !== undefined) this.unaware.delete(peer);
  }

  /** Whether anything is left to ask for. */
  get isLacking(): boolean {
    return this.#lackingHandovers().length > 0 || this.#lackingDefinitions().length > 0;
  }

  /** Requests what is missing from each free peer whose backoff has ended. Resolves when they have answered. */
  async poll(): Promise<void> {
    const due = this.#options.peers.free.filter(
      (peer) => !this.#asked.has(peer) && this.#backoff.isDue(peer),
    );
    await Promise.all(due.map((peer) => this.#visit(peer)));
  }

  async #visit(peer: string): Promise<void> {
    const { peers } = this.#options;
    this.#asked.add(peer);
    try {
      for (let isFruitful = true; isFruitful; ) {
        isFruitful = false;
        for (const next of this.#lackingHandovers())
          if (peers.free.includes(peer)) await this.#askHandover(peer, next);
        for (const digest of this.#lackingDefinitions())
          if (peers.free.includes(peer) && (await this.#askDefinition(peer, digest))) isFruitful = true;
      }
    } finally {
      this.#asked.delete(peer);
      this.#backoff.pause(peer);
    }
  }

  /**
   * Returns the definitions whose handovers are missing or incomplete. Without a record no quorum is needed: joining
   * members only have to learn where the present epoch begins.
   */
  #lackingHandovers(): readonly ClusterDefinition[] {
    const { store } = this.#options;
    return store.definitions.filter((next, age) => {
      if (next.previous === undefined) return false;
      const handover = store.handoverTo(next.digest);
      return next.record === undefined ? age === 0 && handover === undefined : !isComplete(handover, next);
    });
  }

  /**
   * Returns the digests of definitions that are missing or lack approvals. A verifier starts at the first definition,
   * and needs the approvals of each later one.
   */
  #lackingDefinitions(): readonly Uint8Array[] {
    const { definitions, isCut, complete } = this.#options.store;
    if (definitions[0]?.record === undefined) return [];
    return definitions.flatMap((definition, age) => {
      if (definition.previous === undefined) return [];
      if (age === definitions.length - 1) return isCut ? [] : [definition.previous];
      return definition.epoch <= complete || this.#hasApprovals(definition) ? [] : [definition.digest];
    });
  }

  /**
   * Whether a definition has valid approvals of a quorum. Also true while its predecessor is unknown, and for a
   * recovered definition: that has no approvals, and is trusted because a later definition names its digest.
   */
  #hasApprovals(definition: ClusterDefinition): boolean {
    const before = definition.previous && this.#options.store.definition(toHex(definition.previous));
    if (before === undefined || definition.recovered !== undefined) return true;
    if (!this.#isApproved.has(definition)) {
      const { approved, need } = verifyApprovals(before, definition);
      this.#isApproved.set(
        definition,
        approved.length >= need && approved.length === definition.approvals.size,
      );
    }
    return this.#isApproved.get(definition) === true;
  }

  /**
   * Removes invalid approvals, which a peer can add because the digest does not cover them. This is possible only once
   * the previous definition is known.
   */
  #withTrueApprovals(definition: ClusterDefinition): ClusterDefinition {
    const before = definition.previous && this.#options.store.definition(toHex(definition.previous));
    return before === undefined ? definition : withValidApprovals(before, definition);
  }

  /** Requests a definition from a peer. Returns whether the response was useful. */
  async #askDefinition(peer: string, digest: Uint8Array): Promise<boolean> {
    const { peers, store, onProgress } = this.#options;
    const answered = await peers.ask(
      peer,
      toHex(digest),
      { ask: 'definition' },
      { bytesMax: CLUSTER_BYTES_MAX },
    );
    if (typeof answered === 'string') return false;
    // Another peer has supplied this definition while the request was under way.
    if (!this.#lackingDefinitions().some((lacking) => bytesEqual(lacking, digest))) return true;
    const definition = definitionIn(answered, digest);
    if (definition === undefined) {
      peers.blame(peer, 'a wrong definition');
      return false;
    }
    // Ignore a copy that lacks signatures or approvals, but do not blame the peer: a correct member may have been
    // started with such a copy.
    const { missing, invalid } = verifySignatures(definition);
    const isSigned = missing.length + invalid.length === 0;
    const cleaned = this.#withTrueApprovals(definition.withoutRulesFiles());
    if (!isSigned || !this.#hasApprovals(cleaned)) return false;
    store.addDefinition(cleaned);
    onProgress();
    return true;
  }

  async #askHandover(peer: string, next: ClusterDefinition): Promise<void> {
    const { peers, store, onProgress } = this.#options;
    const digest = toHex(next.digest);
    const answered = await peers.ask(peer, digest, { ask: 'handover' }, { bytesMax: HANDOVER_BYTES_MAX });
    if (answered === 'refused' && next.epoch === store.definitions[0]?.epoch) this.unaware.add(peer);
    if (typeof answered === 'string') return;
    const handover = handoverIn(answered);
    if (next.newKeys !== undefined) return this.#takeCut(peer, next, handover);
    const known = store.handoverTo(digest);
    if (handover === undefined || handover.streams !== undefined || !isSignedFor(next, handover, known)) {
      peers.blame(peer, 'a wrong handover');
      return;
    }
    if (known === undefined) this.#offer(peer, next, handover);
    else store.addSignatures(next, handover, handover.signatures);
    if (store.handoverTo(digest) !== known) onProgress();
  }

  /**
   * Accepts the handover that ends an epoch with `changes: 'quorum'`, if a quorum of that epoch has signed it. While
   * that epoch's definition is missing, the handover cannot be verified, and is requested again later.
   */
  #takeCut(peer: string, next: ClusterDefinition, handover: Handover | undefined): void {
    const { peers, store, onProgress } = this.#options;
    const previous = toHex(next.previous ?? next.digest);
    if (store.definition(previous) === undefined) store.loadAll();
    const before = store.definition(previous);
    if (before === undefined) return;
    const verified = handover && withValidSignatures(handover, before);
    if (verified === undefined || !handoverCounts(verifyBytes, verified, before, next)) {
      peers.blame(peer, 'a wrong handover');
      return;
    }
    store.addHandover(next, verified);
    onProgress();
  }

  /** Accepts the end of an epoch once f+1 members have signed it, since one of them is correct. */
  #offer(peer: string, next: ClusterDefinition, handover: Handover): void {
    const { peers, store } = this.#options;
    const digest = toHex(next.digest);
    const offers = (this.#offers.get(digest) ?? new Map<string, Handover>()).set(peer, handover);
    this.#offers.set(digest, offers);
    const alike = [...offers.values()].filter((other) => sameEnd(other, handover));
    const signatures = new Map(alike.flatMap((other) => [...other.signatures]));
    const isWitnessed = soleWitnesses(next, (one) => store.definition(one))?.every((name) =>
      signatures.has(name),
    );
    if (signatures.size < next.committee.quorums.adopt && isWitnessed !== true) return;
    store.addSignatures(next, handover, signatures);
    this.#offers.delete(digest);
    for (const [other, offered] of offers)
      if (!alike.includes(offered)) peers.blame(other, 'a wrong handover');
  }
}

/**
 * Whether the handover leads to `next`, states the same end of the epoch as `known`, and has only valid signatures by
 * members of `next`.
 */
function isSignedFor(next: ClusterDefinition, handover: Handover, known: Handover | undefined): boolean {
  if (!bytesEqual(handover.next, next.digest) || (known !== undefined && !sameEnd(known, handover)))
    return false;
  const isNew = ([name, signature]: [string, Uint8Array]): boolean =>
    !bytesEqual(signature, known?.signatures.get(name) ?? new Uint8Array(0));
  const signatures = new Map([...handover.signatures].filter(isNew));
  return handoverSigners(verifyBytes, { ...handover, signatures }, next.members).length === signatures.size;
}

/** A copy with only the valid signatures of the members of this definition. */
export function withValidSignatures(handover: Handover, { members }: ClusterDefinition): Handover {
  const signers = handoverSigners(verifyBytes, handover, members);
  const only = <Value>(byName: ReadonlyMap<string, Value> | undefined): Map<string, Value> =>
    new Map([...(byName ?? [])].filter(([name]) => signers.includes(name)));
  return { ...handover, signatures: only(handover.signatures), machines: only(handover.machines) };
}

/** Returns undefined for an invalid handover. */
export function handoverIn(answer: Uint8Array | string): Handover | undefined {
  try {
    return parseHandover(answer);
  } catch (error) {
    if (error instanceof QuorumcastError) return undefined;
    throw error;
  }
}
