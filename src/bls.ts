export { BlsCoin, type BlsCoinOptions } from './bls/bls-coin.ts';
export { BLS_KEY_BYTES, BLS_SECRET_BYTES, BLS_SIGNATURE_BYTES, type BlsDeal, blsDeal } from './bls/curve.ts';
