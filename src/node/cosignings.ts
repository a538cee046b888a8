import { assert } from '../base/assert.ts';
import type { NodeId } from '../base/committee/committee.ts';
import type { Sign } from '../base/crypto/digest.ts';
import type { Channels } from './channels.ts';
import type { EpochDefinition } from './engine/assemble.ts';
import type {
  Certified,
  Cosigning,
  CosigningChannel,
  CosigningEpoch,
  CosigningOptions,
} from './record/cosigning.ts';
import type { RecordSupport } from './record/support.ts';

/** The cosigning options that are the same for all Merkle logs of a node. */
type Shared = Pick<CosigningOptions, 'crypto' | 'wallMs' | 'onFault' | 'onContradiction'>;

/**
 * Lets fault-injection tests alter the cosigning messages that a member sends about the log with this origin.
 */
export type CosigningHook = (channel: CosigningChannel, origin: string) => CosigningChannel;

/**
 * Manages checkpoint cosigning for all Merkle logs of one node: the record and each state machine's outcome
 * log. Switches all of them to the new members and keys when an epoch begins.
 */
export class Cosignings {
  readonly #channels: Channels;
  readonly #support: RecordSupport | undefined;
  readonly #shared: Shared;
  /** The open cosignings, by channel topic. */
  readonly #open = new Map<string, Cosigning>();
  #epoch: CosigningEpoch | undefined;
  #hook: CosigningHook | undefined;

  constructor(channels: Channels, support: RecordSupport | undefined, shared: Shared) {
    this.#channels = channels;
    this.#support = support;
    this.#shared = shared;
  }

  /** Begins cosigning a log on a channel of its own, until the result is closed or the node is. Call it once an epoch has begun. */
  open(
    topic: string,
    options: Pick<CosigningOptions, 'origin' | 'rootAt' | 'onDiverged'> & Partial<Shared>,
    certified?: Certified,
  ): Cosigning {
    assert(this.#epoch !== undefined, 'checkpoints can be cosigned only after an epoch has begun');
    assert(this.#support !== undefined, 'a node needs `recordSupport` to cosign checkpoints');
    const { Cosigning } = this.#support;
    const connect: CosigningOptions['connect'] = (listener) => {
      const channel = this.#channels.open(topic, listener);
      const { send } = this.#hook?.(channel, options.origin) ?? channel;
      const close = (): void => {
        channel.close();
        if (this.#open.get(topic) === cosigning) this.#open.delete(topic);
      };
      return { send, close };
    };
    const cosigning = new Cosigning({ ...this.#shared, ...options, connect }, this.#epoch, certified);
    this.#open.set(topic, cosigning);
    return cosigning;
  }

  /**
   * Switches all logs to the members and keys of a new epoch. `sign` signs checkpoints with this member's record key.
   */
  beginEpoch(
    cluster: EpochDefinition,
    self: NodeId,
    sign: Sign | undefined,
    hook: CosigningHook | undefined,
  ): void {
    const { epoch, committee, record } = cluster;
    assert(
      record === undefined || sign !== undefined,
      'a member must have a signing key if its cluster has a record (transparency log)',
    );
    this.#hook = hook;
    this.#epoch = {
      epoch,
      self: cluster.member(self).name,
      members: committee.ids.map((id) => cluster.member(id).name),
      f: committee.f,
      quorum: committee.quorums.approve,
      keys: record && sign && { all: record.keys, sign },
    };
    for (const cosigning of this.#open.values()) cosigning.beginEpoch(this.#epoch);
  }

  /** Signs with this member's record key, for statements to clients; undefined in a cluster without keys. */
  get signer(): { readonly epoch: number; readonly sign: Sign } | undefined {
    if (this.#epoch?.keys === undefined) return undefined;
    const { epoch, keys, members, self } = this.#epoch;
    const publicKey = keys.all[members.indexOf(self)] as Uint8Array;
    return { epoch, sign: this.#shared.crypto.signerOf?.(publicKey) ?? keys.sign };
  }

  get isAboutToSign(): boolean {
    return [...this.#open.values()].some(({ isAboutToSign }) => isAboutToSign);
  }

  hurry(): void {
    for (const cosigning of this.#open.values()) cosigning.hurry();
  }

  /** Signs a checkpoint of each log for which one is due. Call it every 50 ms. */
  signIfDue(): void {
    for (const cosigning of this.#open.values()) cosigning.signIfDue();
  }

  /** Advances the timers of each log's cosigning. Call it once a second. */
  tick(): void {
    for (const cosigning of this.#open.values()) cosigning.tick();
  }

  close(): void {
    for (const cosigning of this.#open.values()) cosigning.close();
  }
}
