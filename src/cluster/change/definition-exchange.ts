import { bytesEqual } from '../../base/bytes.ts';
import { FRAME_KIND } from '../../base/codec/frame.ts';
import { textFrame } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Limits } from '../../base/committee/limits.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  requireClusterBytes,
  serializeClusterDefinition,
} from '../../host/membership/definition/definition.ts';
import type { Logger } from '../../host/options/api.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';

/** Options of `DefinitionExchange`. */
export interface DefinitionExchangeOptions {
  readonly cluster: () => ClusterDefinition;
  /** The definition that this node is switching to, if there is one. */
  readonly accepted: () => ClusterDefinition | undefined;
  /** Switches to this definition. Rejects if the node stays in its epoch. */
  readonly accept: (next: ClusterDefinition) => Promise<void>;
  readonly logger: Logger | undefined;
}

/** Encodes a definition as a frame; undefined if it is too long. Then operators must pass it on themselves. */
export function fileFrame(next: ClusterDefinition, limits: Limits): Uint8Array | undefined {
  return textFrame(FRAME_KIND.epoch, serializeClusterDefinition(next), limits);
}

/**
 * Receives the definitions that peers send for the next epoch, and passes them to `accept`. Until `ready` is called,
 * the latest one of each peer is held back. Checking a definition takes two signature verifications per member, so at
 * most f+1 are checked for each peer in an epoch.
 */
export class DefinitionExchange {
  readonly #options: DefinitionExchangeOptions;
  /** By peer: its last checked file, and the number of checked files. */
  readonly #checked = new Map<NodeId, { readonly body: Uint8Array; readonly count: number }>();
  /** By peer: a file that arrived before this node could check it. */
  readonly #early = new Map<NodeId, Uint8Array>();
  #ready = false;

  constructor(options: DefinitionExchangeOptions) {
    this.#options = options;
  }

  /** Starts to check definitions, beginning with those that were held back. */
  ready(): void {
    this.#ready = true;
    const early = [...this.#early];
    this.#early.clear();
    for (const [peer, body] of early) this.take(peer, body);
  }

  /** Resets the limit for each peer. Call it when a new epoch has begun. */
  clear(): void {
    this.#checked.clear();
  }

  take(peer: NodeId, body: Uint8Array): void {
    if (!this.#ready) {
      this.#early.set(peer, body);
      return;
    }
    const { cluster, accepted, accept, logger } = this.#options;
    const { body: last, count } = this.#checked.get(peer) ?? { body: undefined, count: 0 };
    const own = accepted();
    if (last !== undefined && bytesEqual(body, last)) return;
    if (own !== undefined && bytesEqual(body, new TextEncoder().encode(serializeClusterDefinition(own))))
      return;
    const { committee } = cluster();
    // Each replacement gives up more members, so an epoch has at most f+1 successive candidates. A correct peer sends
    // each once.
    if (count > committee.f) return;
    this.#checked.set(peer, { body: new Uint8Array(body), count: count + 1 });
    const { name } = cluster().member(peer);
    const refuse = (error: unknown): void => {
      if (!(error instanceof QuorumcastError)) throw error;
      logger?.warn('epoch.refused', { peer: name, code: error.code, message: error.message });
    };
    try {
      requireClusterBytes(body.length);
      const next = parseClusterDefinition(new TextDecoder().decode(body), `the definition that ${name} sent`);
      accept(next).catch(refuse);
    } catch (error) {
      refuse(error);
    }
  }
}
