export { BlsCoin, type BlsCoinOptions } from './protocol/bls/bls-coin.ts';
export {
  BLS_KEY_BYTES,
  BLS_SECRET_BYTES,
  BLS_SIGNATURE_BYTES,
  type BlsDeal,
  blsDeal,
} from './protocol/bls/curve.ts';
