import { type EpochEnd, epochEndBytes, type Handover, sameEnd } from '../../../../proof/handover.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import { handoverIn, withValidSignatures } from '../../sync/chain-download.ts';

/**
 * Collects the signatures of one epoch's members on the end of that epoch. It keeps one handover for each member.
 *
 * Members keep their keys across epochs, so valid signatures may be those of another epoch's end. Only `next` ties an end
 * to its epoch: it is the digest of a definition that names its predecessor.
 */
export class HandoverSignatures {
  readonly #cluster: ClusterDefinition;
  readonly #identity: Identity;
  readonly #isSuccessor: (digest: Uint8Array) => boolean;
  /** By member: the last handover from that member, without invalid signatures. */
  readonly #offers = new Map<string, Handover>();

  /** `isSuccessor` says whether a digest is known to be that of a definition that follows `cluster`. */
  constructor(cluster: ClusterDefinition, identity: Identity, isSuccessor: (digest: Uint8Array) => boolean) {
    this.#isSuccessor = isSuccessor;
    this.#cluster = cluster;
    this.#identity = identity;
  }

  /** The handover with only this member's signature; undefined before `sign`. */
  get own(): Handover | undefined {
    return this.#offers.get(this.#identity.name);
  }

  /** Signs this statement of where the epoch ends. Does nothing if this member has already signed one. */
  sign({ next, size, root, ordered, streams }: EpochEnd, machines: readonly string[]): void {
    if (this.own !== undefined) return;
    const { name } = this.#identity;
    const end = { next, size, root, ordered, streams };
    const signature = this.#identity.sign(epochEndBytes(end, machines));
    this.#offers.set(name, {
      ...end,
      signatures: new Map([[name, signature]]),
      machines: new Map([[name, machines]]),
    });
  }

  /** Takes the text of a handover from a peer. An invalid one is ignored. */
  receive(peer: string, text: string): void {
    const handover = handoverIn(text);
    if (handover?.streams === undefined || handover.streams.size !== this.#cluster.members.length) return;
    this.#offers.set(peer, withValidSignatures(handover, this.#cluster));
  }

  /**
   * Returns an end of the epoch that at least `count` members have signed, with all known signatures on that end;
   * undefined if there is none. An end counts only if it leads to a known successor, or this member has signed it.
   */
  signedBy(count: number): Handover | undefined {
    const { own } = this;
    const offers = [...this.#offers.values()].filter(
      (offer) => this.#isSuccessor(offer.next) || (own !== undefined && sameEnd(offer, own)),
    );
    for (const offer of offers) {
      const signatures = new Map<string, Uint8Array>();
      const machines = new Map<string, readonly string[]>();
      for (const alike of offers.filter((other) => sameEnd(offer, other)))
        for (const [name, signature] of alike.signatures) {
          signatures.set(name, signature);
          machines.set(name, alike.machines?.get(name) ?? []);
        }
      if (signatures.size >= count) return { ...offer, signatures, machines };
    }
    return undefined;
  }
}
