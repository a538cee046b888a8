import { bytesEqual } from '../../base/index.ts';
import { FRAME_KIND, textFrame } from '../../codec/index.ts';
import type { Limits, NodeId } from '../../committee/index.ts';
import type { Logger } from '../client/api.ts';
import {
  type ClusterDefinition,
  parseClusterDefinition,
  requireClusterBytes,
  serializeClusterDefinition,
} from '../membership/cluster/index.ts';
import { QuorumcastError } from '../platform/errors.ts';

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

/** Handles definitions from peers. Checking one takes two signatures per member, so only a few are checked for each peer. */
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

  /** Files are checked from here on. */
  ready(): void {
    this.#ready = true;
    const early = [...this.#early];
    this.#early.clear();
    for (const [peer, body] of early) this.take(peer, body);
  }

  /** Another epoch has begun: forgets everything. */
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
    // At most f+1 definitions give up ever more members, and a correct peer sends each once.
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
