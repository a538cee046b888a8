import type { Bit } from '../../../base/bit.ts';
import { bytesEqual } from '../../../base/bytes.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import { type Digest, portableSha256 } from '../../../base/crypto/digest.ts';
import { Prng } from '../../../base/prng.ts';
import { type Coin, type CoinId, type CoinInstance, coinName } from '../../../protocol/coin/coin.ts';

/** Options of `PredictableCoin`. */
export interface PredictableCoinOptions {
  readonly committee: Committee;
  readonly self: NodeId;
  /** Determines the coin's values. It must be the same at every member. */
  readonly seed: number;
}

const SHARE_BYTES = 4;

/**
 * A predictable common coin, for tests only: fast, and readable in advance. Its shares are counted and checked like real
 * ones, so its value appears at the same moment. No configuration of a node can select it, and the node cannot import it.
 */
export class PredictableCoin implements Coin {
  readonly common = true;
  readonly shareBytesMax = SHARE_BYTES;
  readonly #options: PredictableCoinOptions;

  constructor(options: PredictableCoinOptions) {
    this.#options = options;
  }

  /** The future value of a coin, for tests and their adversaries. */
  peek(id: CoinId): Bit {
    return bitOf(this.#options.seed, coinName(portableSha256, id));
  }

  toss(id: CoinId): CoinInstance {
    const { committee, self, seed } = this.#options;
    const name = coinName(portableSha256, id);
    const seen = new Set<NodeId>();
    return {
      share: () => shareOf(seed, name, self),
      add: (from, share) => {
        if (seen.has(from) || seen.size >= committee.quorums.coin) return 'surplus';
        if (!bytesEqual(share, shareOf(seed, name, from))) return 'invalid';
        seen.add(from);
        return 'counted';
      },
      value: () => (seen.size >= committee.quorums.coin ? bitOf(seed, name) : undefined),
    };
  }
}

function bitOf(seed: number, name: Digest): Bit {
  return mix(seed, name, 0) % 2 === 0 ? 0 : 1;
}

function shareOf(seed: number, name: Digest, member: number): Uint8Array {
  const share = new Uint8Array(SHARE_BYTES);
  new DataView(share.buffer).setUint32(0, mix(seed, name, member + 1));
  return share;
}

function mix(seed: number, name: Digest, salt: number): number {
  const view = new DataView(name.buffer, name.byteOffset, name.byteLength);
  return new Prng(view.getUint32(0) ^ Math.imul(seed, 0x9e3779b1) ^ Math.imul(salt, 0x85ebca6b)).uint32();
}
