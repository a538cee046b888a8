export { KeyError, type KeyErrorReason } from './clusters/client/passkeys/error.ts';
export {
  type CreateKeyOptions,
  createKey,
  forgetKey,
  forgetRecoveryCode,
  recoverKey,
  storedKey,
  type UnlockKeyOptions,
  type UserKey,
  unlockKey,
} from './clusters/client/passkeys/user-key.ts';
