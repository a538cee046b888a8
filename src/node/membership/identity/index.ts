export type { SignedRecordKey } from '../../../api/index.ts';
export {
  type Card,
  loadCard,
  makeCard,
  parseCard,
  requireValidCard,
  serializeCard,
  verifyCard,
  writeCard,
} from './card.ts';
export {
  aboutKey,
  addressesField,
  addressField,
  digestField,
  fileKind,
  generateIdentity,
  Identity,
  keyField,
  loadIdentity,
  nameField,
  rawPublicKey,
  readSecretFile,
  signatureField,
  writeIdentity,
  writeNewFile,
} from './identity.ts';
export { signRecordKey, verifyRecordKey } from './record-key.ts';
export { nativeCrypto, verifyBytes } from './signature.ts';
