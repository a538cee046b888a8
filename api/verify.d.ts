// What `quorumcast/verify` exports, and what that leads to. Written by `npm run api`.

export {
  AuditMemory,
  AuditOptions,
  AuditReceiptOptions,
  AuditReport,
  ChainBreak,
  FetchPath,
  FollowOptions,
  ForkDocument,
  ForkError,
  MachineTrust,
  ProofError,
  ProofReason,
  ProvenValue,
  QuorumcastError,
  RecordEpoch,
  RecoveredRecord,
  Signer,
  TextInput,
  Trust,
  UsageError,
  VerifiedEpochs,
  VerifiedOutcome,
  VerifiedReceipt,
  VerifiedSeal,
  VerifiedValue,
  VerifyOutcomeOptions,
  VerifyReceiptOptions,
  audit,
  auditReceipt,
  followEpochs,
  verifyOutcome,
  verifyReceipt,
  verifySeal,
  verifyValue,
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
declare class UsageError extends Error {
    readonly name = "UsageError";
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

// proof/audit-receipt
type SourceTrust = Pick<AuditOptions, 'fetch' | 'cluster' | 'digest'>;
interface AuditReceiptOptions extends SourceTrust, Pick<VerifyReceiptOptions, 'payload'> {
}

// proof/audit
interface AuditMemory {
    readonly checkpoint: string;
    readonly epoch: number;
    readonly digest: string;
}
interface AuditOptions {
    readonly fetch: FetchPath;
    readonly cluster?: TextInput;
    readonly digest?: string | Uint8Array;
    readonly last?: AuditMemory | undefined;
    readonly onlyNew?: boolean;
    readonly from?: number | undefined;
    readonly payloads?: boolean;
    readonly onProgress?: (progress: {
        readonly checked: number;
        readonly total: number;
        readonly next: number;
        readonly seen: AuditMemory;
    }) => void;
    readonly signal?: Signal;
}
interface AuditReport {
    readonly origin: string;
    readonly size: number;
    readonly epoch: number;
    readonly signers: readonly Signer[];
    readonly entries: number;
    readonly payloads: number;
    readonly breaks?: readonly ChainBreak[];
    readonly epochs: VerifiedEpochs;
    readonly seen: AuditMemory;
}

// proof/checkpoint
interface Cosigner {
    readonly name: string;
    readonly publicKey: Uint8Array;
}
interface Policy {
    readonly origin: string;
    readonly members: readonly Cosigner[];
    readonly quorum: number;
}
interface Signer {
    readonly name: string;
    readonly time: number;
}

// proof/epochs
interface RecordEpoch {
    readonly number: number;
    readonly digest: string;
    readonly policy: Policy;
    readonly start: TreeHead | undefined;
    readonly end: TreeHead | undefined;
    readonly recovered?: RecoveredRecord;
}
interface VerifiedEpochs {
    readonly cluster: string;
    readonly epochs: readonly RecordEpoch[];
    readonly firstIndex: number | undefined;
}
interface FollowOptions {
    readonly digest: string | Uint8Array;
    readonly definitions: readonly TextInput[];
    readonly handovers?: readonly TextInput[];
}

// proof/error
declare const PROOF_REASONS: readonly ['malformed', 'too-large', 'unknown-version', 'missing', 'other-record', 'no-record', 'bad-signature', 'too-few-signatures', 'not-included', 'other-payload', 'broken-chain', 'beyond-epoch', 'damaged', 'rolled-back', 'fork', 'recovered', 'retired'];
type ProofReason = (typeof PROOF_REASONS)[number];
declare class ProofError extends QuorumcastError {
    readonly reason: ProofReason;
    constructor(reason: ProofReason, message: string, hint?: string);
}

// proof/events
interface OutcomeEvents {
    readonly events?: readonly {
        readonly topic: string;
        readonly value: unknown;
    }[];
    readonly eventProof?: string;
}

// proof/fork
interface ForkDocument {
    quorumcast: 'fork';
    version: 1;
    checkpoints: [string, string];
    prefix?: {
        root: string;
        proof: string[];
    } | undefined;
}
declare class ForkError extends ProofError {
    readonly evidence: ForkDocument;
    readonly accused: readonly string[];
    constructor(evidence: ForkDocument, accused: readonly string[], size: number);
}

// proof/lines
type TextInput = string | Uint8Array;

// proof/outcome
interface CommandSigner {
    readonly client: string;
    readonly id: string;
    readonly expires: number;
    readonly version: number;
}
interface ClaimedOutcome {
    readonly command: unknown;
    readonly result?: unknown;
    readonly refused?: string | undefined;
    readonly resultGone?: boolean | undefined;
}

// proof/portable
declare function verifyReceipt(receipt: TextInput, options: VerifyReceiptOptions): VerifiedReceipt;
declare function followEpochs(options: FollowOptions): VerifiedEpochs;
declare function audit(options: AuditOptions): Promise<AuditReport>;
declare function auditReceipt(receipt: TextInput, options: AuditReceiptOptions): Promise<VerifiedReceipt>;
declare function verifyOutcome(receipt: TextInput, options: VerifyOutcomeOptions): VerifiedOutcome;
declare function verifySeal(receipt: TextInput, trust: MachineTrust): VerifiedSeal;

// proof/reader
type FetchPath = (path: string) => Promise<Uint8Array | undefined>;

// proof/recovery
interface RecoveredRecord extends TreeHead {
    readonly ordered: number;
    readonly edge: readonly Uint8Array[];
}
interface ChainBreak {
    readonly epoch: number;
    readonly index: number;
}

// proof/tree
interface TreeHead {
    readonly size: number;
    readonly root: Uint8Array;
}

// proof/trie/key
type KeyPart = string | number | boolean;
type Key = readonly KeyPart[];

// proof/trie/proven-value
interface ProvenValue {
    readonly key: Key;
    readonly value?: unknown;
    readonly proof: string;
    readonly receipt: string;
}
interface VerifiedValue extends Vouched {
    readonly version: number;
    readonly now: number;
}
declare function verifyValue(proven: ProvenValue, trust: MachineTrust): VerifiedValue;

// proof/verify-outcome
interface MachineTrust extends Omit<Trust, 'policy'> {
    readonly machine: string;
    readonly beginning?: number | undefined;
}
interface VerifyOutcomeOptions extends MachineTrust, ClaimedOutcome, OutcomeEvents, Partial<CommandSigner> {
    readonly log?: string;
}
interface Vouched {
    readonly log: string;
    readonly beginning: number;
    readonly index: number;
    readonly epoch: number;
    readonly signers: readonly Signer[];
    readonly breaks?: readonly ChainBreak[];
    readonly isRetired?: true;
}
interface VerifiedOutcome extends Vouched {
    readonly from: string;
    readonly signed?: CommandSigner & {
        readonly via: string;
    };
    readonly position: number;
    readonly repeated: boolean;
    readonly hiddenEvents?: number;
}
interface VerifiedSeal extends Vouched {
    readonly version: number;
    readonly now: number;
}

// proof/verify-receipt
interface Trust {
    readonly cluster?: TextInput;
    readonly epochs?: VerifiedEpochs;
    readonly policy?: TextInput;
    readonly refuseRetired?: boolean;
}
interface VerifyReceiptOptions extends Trust {
    readonly payload?: string | Uint8Array;
}
interface VerifiedReceipt {
    readonly origin: string;
    readonly epoch: number | undefined;
    readonly index: number | undefined;
    readonly leaf: number;
    readonly from: string;
    readonly seq: number;
    readonly digest: string;
    readonly size: number;
    readonly path: readonly string[];
    readonly signers: readonly Signer[];
    readonly breaks?: readonly ChainBreak[];
    readonly isByRecovery?: true;
    readonly isRetired?: true;
    readonly quorum: number;
    readonly members: number;
    readonly text: string;
}
