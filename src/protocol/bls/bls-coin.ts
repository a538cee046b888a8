import { assert } from '../../base/assert.ts';
import type { Bit } from '../../base/bit.ts';
import { bytesEqual, concatBytes } from '../../base/bytes.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import type { Sha256 } from '../../base/crypto/digest.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { type Coin, type CoinId, type CoinInstance, coinName, type ShareVerdict } from '../coin/coin.ts';
import {
  BLS_SIGNATURE_BYTES,
  type BlsKey,
  type BlsMessage,
  type BlsShare,
  blsCombine,
  blsFit,
  blsGroupKey,
  blsKey,
  blsMessage,
  blsOwns,
  blsShare,
  blsSign,
  blsVerify,
} from './curve.ts';

/** Options of `BlsCoin`. */
export interface BlsCoinOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  readonly sha256: Sha256;
  /** This member's, 32 bytes. Kept by reference, never sent. */
  readonly secret: Uint8Array;
  /** By member, 96 bytes each. */
  readonly keys: readonly Uint8Array[];
}

/**
 * An unlimited coin: its value is a hash of the unique signature that any f+1 members can make of its name. [Cachin,
 * Kursawe, Shoup 2000, with the signatures of Boneh, Lynn and Shacham] A wrong share never affects a value, and its sender
 * is identified.
 *
 * A verification is a pairing of some ten milliseconds. So from f = 2 on f+1 shares are combined first, and the result is
 * verified once, whatever n. Random weights would also identify liars whose errors cancel out, but those change nothing.
 */
export class BlsCoin implements Coin {
  readonly common = true;
  readonly shareBytesMax = BLS_SIGNATURE_BYTES;
  readonly #options: BlsCoinOptions;
  readonly #keys: readonly BlsKey[];
  readonly #groupKey: BlsKey;

  /** @throws UsageError if keys are missing, malformed, not of one dealing, or not those that this member's secret belongs to. */
  constructor(options: BlsCoinOptions) {
    const { committee, self, keys, secret } = options;
    if (keys.length !== committee.n)
      throw new UsageError(`${keys.length} public keys of the coin for ${committee.n} members: deal again`);
    this.#options = options;
    this.#keys = keys.map((bytes, member) => {
      const key = blsKey(bytes);
      if (key === undefined)
        throw new UsageError(`the public key of the coin of member ${member} is damaged`);
      return key;
    });
    const own = this.#keys[self];
    if (own === undefined || !blsOwns(own, secret))
      throw new UsageError(
        `the secret of the coin is not that of member ${self}: was a file of another taken?`,
      );
    if (!blsFit(this.#keys, committee.quorums.coin, options.sha256(concatBytes(...keys))))
      throw new UsageError('the public keys of the coin do not belong together: deal again');
    this.#groupKey = blsGroupKey(this.#keys, committee.quorums.coin);
  }

  toss(id: CoinId): CoinInstance {
    return new BlsCoinInstance(this.#options, this.#keys, this.#groupKey, coinName(this.#options.sha256, id));
  }
}

/** A share that counts. `sure`: it was verified individually, or is this member's own. */
interface HeldShare {
  readonly member: NodeId;
  readonly share: BlsShare;
  readonly sure: boolean;
}

/** From this number of needed shares on, they are verified together: f+1 with f >= 2. */
const TOGETHER_FROM = 3;

class BlsCoinInstance implements CoinInstance {
  readonly #options: BlsCoinOptions;
  readonly #keys: readonly BlsKey[];
  readonly #groupKey: BlsKey;
  readonly #name: Uint8Array;
  readonly #needed: number;
  #held: readonly HeldShare[] = [];
  #exposed: readonly NodeId[] = [];
  /** Whether shares are verified together: until one of them is wrong. */
  #trusting: boolean;
  #message: BlsMessage | undefined;
  #own: Uint8Array | undefined;
  #value: Bit | undefined;

  constructor(options: BlsCoinOptions, keys: readonly BlsKey[], groupKey: BlsKey, name: Uint8Array) {
    this.#options = options;
    this.#keys = keys;
    this.#groupKey = groupKey;
    this.#name = name;
    this.#needed = options.committee.quorums.coin;
    this.#trusting = this.#needed >= TOGETHER_FROM;
  }

  share(): Uint8Array {
    this.#own ??= blsSign(this.#point(), this.#options.secret);
    return this.#own;
  }

  add(from: NodeId, bytes: Uint8Array): ShareVerdict {
    if (this.#value !== undefined || this.#held.some(({ member }) => member === from)) return 'surplus';
    const own = from === this.#options.self;
    // This member's own secret was checked against its public key.
    if (own && !bytesEqual(bytes, this.share())) return 'invalid';
    const share = blsShare(bytes);
    if (share === undefined) return 'invalid';
    const sure = own || (!this.#trusting && this.#isOf(from, share));
    if (!sure && !this.#trusting) return 'invalid';
    this.#held = [...this.#held, { member: from, share, sure }];
    if (this.#held.length < this.#needed) return 'counted';
    return this.#show(from);
  }

  exposed(): readonly NodeId[] {
    const exposed = this.#exposed;
    this.#exposed = [];
    return exposed;
  }

  value(): Bit | undefined {
    return this.#value;
  }

  /** There are enough shares: they have a value, or some of them are wrong. `last`: the sender of the last one. */
  #show(last: NodeId): ShareVerdict {
    const signature = blsCombine(this.#held);
    if (this.#held.some(({ sure }) => !sure) && !blsVerify(this.#point(), this.#groupKey, signature)) {
      this.#trusting = false;
      const isRight = ({ member, share, sure }: HeldShare): boolean => sure || this.#isOf(member, share);
      const right = this.#held.filter(isRight);
      const wrong = this.#held.filter((held) => !right.includes(held)).map(({ member }) => member);
      assert(wrong.length > 0, 'the keys of a coin belong to one dealing');
      this.#held = right.map((held) => ({ ...held, sure: true }));
      this.#exposed = wrong.filter((member) => member !== last);
      return wrong.includes(last) ? 'invalid' : 'counted';
    }
    this.#value = ((this.#options.sha256(signature.toBytes())[0] ?? 0) & 1) === 0 ? 0 : 1;
    this.#held = [];
    return 'counted';
  }

  #isOf(from: NodeId, share: BlsShare): boolean {
    const key = this.#keys[from];
    return key !== undefined && blsVerify(this.#point(), key, share);
  }

  #point(): BlsMessage {
    this.#message ??= blsMessage(this.#name);
    return this.#message;
  }
}
