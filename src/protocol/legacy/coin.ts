import type { CoinInstance } from '../coin/coin.ts';
import { decodeCoinShares, encodeCoinShares } from '../coin/coin-shares.ts';
import type { CoinShares } from '../coin/dealt.ts';

// Names of earlier versions, for programs that use them.

/** @deprecated Use `CoinShares`. */
export type Purse = CoinShares;
/** @deprecated Use `CoinInstance`. */
export type Toss = CoinInstance;
/** @deprecated Use `decodeCoinShares`. */
export const decodePurse = decodeCoinShares;
/** @deprecated Use `encodeCoinShares`. */
export const encodePurse = encodeCoinShares;
