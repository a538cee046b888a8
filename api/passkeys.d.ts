// What `quorumcast/passkeys` exports, and what that leads to. Written by `npm run api`.

export {
  CreateKeyOptions,
  KeyError,
  KeyErrorReason,
  UnlockKeyOptions,
  UserKey,
  createKey,
  forgetKey,
  forgetRecoveryCode,
  recoverKey,
  storedKey,
  unlockKey,
};

// base/quorumcast-error
declare const ERROR_CODES: readonly ['ERR_CONFIG', 'ERR_CLUSTER_INVALID', 'ERR_CLUSTER_UNSIGNED', 'ERR_CLUSTER_MISMATCH', 'ERR_IDENTITY', 'ERR_NOT_A_MEMBER', 'ERR_HISTORY_REFUSED', 'ERR_ADDRESS_IN_USE', 'ERR_LISTEN', 'ERR_DATA_DIR_LOCKED', 'ERR_DATA_DIR', 'ERR_STORAGE_CORRUPT', 'ERR_STORAGE_FAILED', 'ERR_STATE_LOST', 'ERR_STATE_ROLLED_BACK', 'ERR_PAYLOAD_TOO_LARGE', 'ERR_BACKLOG_FULL', 'ERR_RETENTION', 'ERR_GAP', 'ERR_DIVERGED', 'ERR_NOT_READY', 'ERR_UNVERIFIED', 'ERR_REFUSED', 'ERR_IDEMPOTENCY_CONFLICT', 'ERR_ALREADY_APPLIED', 'ERR_CONSUMER_BUSY', 'ERR_CURSOR', 'ERR_TIMEOUT', 'ERR_ABORTED', 'ERR_CLOSED', 'ERR_UNREACHABLE', 'ERR_NOT_FOUND', 'ERR_FORBIDDEN', 'ERR_USAGE', 'ERR_INTERNAL'];
type QuorumcastErrorCode = (typeof ERROR_CODES)[number];
interface ErrorDetails {
    readonly hint?: string;
    readonly definite?: boolean;
    readonly retryable?: boolean;
    readonly cause?: unknown;
}
declare class QuorumcastError extends Error {
    readonly name = "QuorumcastError";
    readonly code: QuorumcastErrorCode;
    readonly hint: string;
    readonly definite: boolean;
    readonly retryable: boolean;
    readonly docs: string;
    constructor(code: QuorumcastErrorCode, message: string, details?: ErrorDetails);
}

// base/signal
interface Signal {
    readonly aborted: boolean;
    readonly reason?: unknown;
    addEventListener(kind: 'abort', listener: () => void, options?: {
        readonly once?: boolean;
    }): void;
    removeEventListener(kind: 'abort', listener: () => void): void;
}

// clusters/client/passkeys/error
type KeyErrorReason = 'cancelled' | 'unsupported' | 'invalid-code' | 'other-key' | 'damaged';
declare class KeyError extends QuorumcastError {
    readonly reason: KeyErrorReason;
    constructor(reason: KeyErrorReason, message: string, details: Pick<ErrorDetails, 'hint' | 'cause'>);
}

// clusters/client/passkeys/user-key
interface UserKey extends ClientKey {
    readonly passkey: 'synced' | 'device' | 'none';
    readonly isStored: boolean;
    recoveryCode(): string | undefined;
}
interface UnlockKeyOptions {
    readonly domain?: string | undefined;
    readonly signal?: Signal | undefined;
}
interface CreateKeyOptions extends UnlockKeyOptions {
    readonly name: string;
    readonly passkey?: boolean | undefined;
}
declare function createKey(options: CreateKeyOptions): Promise<UserKey>;
declare function unlockKey(options?: UnlockKeyOptions): Promise<UserKey>;
declare function recoverKey(code: string): Promise<UserKey>;
declare function storedKey(): Promise<UserKey | undefined>;
declare function forgetRecoveryCode(): Promise<void>;
declare function forgetKey(): Promise<void>;

// keys/key
interface ClientKey {
    readonly publicKey: string;
    sign(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}
