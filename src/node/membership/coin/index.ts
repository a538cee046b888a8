export {
  type CoinDeal,
  type CoinKeyShare,
  dealCoin,
  loadCoinKeyShare,
  openCoin,
  writeCoinKeyShare,
} from './share.ts';
