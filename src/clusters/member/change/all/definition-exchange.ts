import { bytesEqual } from '../../../../base/bytes.ts';
import { FRAME_KIND } from '../../../../base/codec/frame.ts';
import { textFrame } from '../../../../base/codec/message-codec.ts';
import type { NodeId } from '../../../../base/committee/committee.ts';
import type { Limits } from '../../../../base/committee/limits.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import type { NodeClock } from '../../../../node/clock.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  requireClusterBytes,
  serializeClusterDefinition,
} from '../../../host/membership/definition/definition.ts';
import type { Logger } from '../../../host/options/api.ts';
import { Alarm } from '../../epochs/alarm.ts';

/** The delay before a definition that could not be stored is accepted again. */
const RETRY_MS = 2_000;

/** Options of `DefinitionExchange`. */
export interface DefinitionExchangeOptions {
  readonly cluster: () => ClusterDefinition;
  /** The definition that this node is switching to, if there is one. */
  readonly accepted: () => ClusterDefinition | undefined;
  /** Switches to this definition. Rejects if the node stays in its epoch. */
  readonly accept: (next: ClusterDefinition) => Promise<void>;
  readonly clock: NodeClock;
  readonly logger: Logger | undefined;
}

/** Encodes a definition as a frame; undefined if it is too long. Then operators must pass it on themselves. */
export function fileFrame(next: ClusterDefinition, limits: Limits): Uint8Array | undefined {
  return textFrame(FRAME_KIND.epoch, serializeClusterDefinition(next), limits);
}

/**
 * Receives the definitions that peers send for the next epoch, and passes them to `accept`. Until `ready` is called,
 * the latest one of each peer is held back. Checking a definition takes two signature verifications per member, so at
 * most f+1 are checked for each peer in an epoch. A peer does not repeat its definition, so one that could not be stored
 * is retried here until `stop`.
 */
export class DefinitionExchange {
  readonly #options: DefinitionExchangeOptions;
  /** By peer: the last definition file from it that was checked, and how many have been checked in this epoch. */
  readonly #checked = new Map<NodeId, { readonly body: Uint8Array; readonly count: number }>();
  /** By peer: the latest definition file that it sent before `ready` was called. */
  readonly #early = new Map<NodeId, Uint8Array>();
  /** By the name of a peer: its last definition that was valid, but could not be stored. */
  readonly #unstored = new Map<string, ClusterDefinition>();
  readonly #alarm: Alarm;
  #ready = false;

  constructor(options: DefinitionExchangeOptions) {
    this.#options = options;
    this.#alarm = new Alarm(options.clock, () => this.#retry());
  }

  /** Starts to check definitions, beginning with those that were held back. */
  ready(): void {
    this.#ready = true;
    const early = [...this.#early];
    this.#early.clear();
    for (const [peer, body] of early) this.receive(peer, body);
  }

  /** Resets the count of definitions checked for each peer. Call it when a new epoch has begun. */
  clear(): void {
    this.#checked.clear();
    this.#unstored.clear();
  }

  stop(): void {
    this.#alarm.stop();
  }

  receive(peer: NodeId, body: Uint8Array): void {
    if (!this.#ready) {
      this.#early.set(peer, body);
      return;
    }
    const { cluster, accepted } = this.#options;
    const { body: last, count } = this.#checked.get(peer) ?? { body: undefined, count: 0 };
    const own = accepted();
    if (last !== undefined && bytesEqual(body, last)) return;
    if (own !== undefined && bytesEqual(body, new TextEncoder().encode(serializeClusterDefinition(own))))
      return;
    const { committee } = cluster();
    // Check at most f+1 definitions per peer and epoch. A correct peer sends no more: a next definition can be replaced
    // only by one that evicts more members, and at most f can be evicted.
    if (count > committee.f) return;
    this.#checked.set(peer, { body: new Uint8Array(body), count: count + 1 });
    const { name } = cluster().member(peer);
    try {
      requireClusterBytes(body.length);
      const next = parseClusterDefinition(new TextDecoder().decode(body), `the definition that ${name} sent`);
      this.#accept(name, next, false);
    } catch (error) {
      this.#logRefusal(name, error);
    }
  }

  #accept(peer: string, next: ClusterDefinition, isRetry: boolean): void {
    this.#options.accept(next).catch((error: unknown) => {
      const isUnstored = error instanceof QuorumcastError && error.code === 'ERR_STORAGE_FAILED';
      if (!isUnstored || !isRetry) this.#logRefusal(peer, error);
      // A retry does not displace a later definition of this peer.
      if (!isUnstored || (isRetry && this.#unstored.has(peer))) return;
      this.#unstored.set(peer, next);
      this.#alarm.within(RETRY_MS);
    });
  }

  #retry(): void {
    const unstored = [...this.#unstored];
    this.#unstored.clear();
    for (const [peer, next] of unstored) this.#accept(peer, next, true);
  }

  #logRefusal(peer: string, error: unknown): void {
    if (!(error instanceof QuorumcastError)) throw error;
    this.#options.logger?.warn('epoch.refused', { peer, code: error.code, message: error.message });
  }
}
