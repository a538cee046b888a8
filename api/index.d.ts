// What `quorumcast` exports, and what that leads to. Written by `npm run api`.

export {
  AdmissionOptions,
  AgreeOptions,
  AgreedRules,
  AgreeingNode,
  Agreement,
  AgreementCounts,
  AgreementValue,
  AgreementView,
  AnyMachine,
  ApprovalReport,
  Broadcast,
  BroadcastManyOptions,
  BroadcastOptions,
  BroadcastRange,
  BuiltRules,
  Card,
  ChangingNode,
  ClientAccess,
  ClientQueries,
  ClientQueryContext,
  CloseReport,
  ClusterDefinition,
  ClusterInfo,
  ClusterMember,
  CodedReason,
  CommandContext,
  CommandOf,
  CommandSchema,
  ConsumerView,
  Cursor,
  DeliveriesOptions,
  Delivery,
  DeliveryBatch,
  DeliveryGap,
  Divergence,
  DryRun,
  ERROR_CODES,
  EpochLink,
  EpochMemberView,
  EpochsView,
  EventsOptions,
  Evidence,
  FaultCode,
  FetchProgress,
  HandlerRules,
  HttpServer,
  Identity,
  InstanceRef,
  InstanceView,
  Key,
  KeyPart,
  Logger,
  MachineState,
  MachineStatus,
  MachineWait,
  MigrationContext,
  NextClusterOptions,
  NodeEvents,
  NodeId,
  NodeLimits,
  NodeOptions,
  NodeState,
  NodeStatus,
  OrderView,
  OrderWait,
  OrderedDelivery,
  OutcomeReceipt,
  PeerLimit,
  PeerView,
  ProposalView,
  ProposalsView,
  ProposeOptions,
  ProvenSeal,
  ProvenValue,
  PublicAccess,
  PublicServer,
  PublicSettings,
  Queries,
  QueriesOf,
  QueryArguments,
  QueryResult,
  QuorumcastError,
  QuorumcastErrorCode,
  QuorumcastNode,
  RangeOptions,
  Receipt,
  RecordView,
  RecordedMessage,
  RecordedOptions,
  RecoverOptions,
  RecoveredCluster,
  RecoverySource,
  Refusal,
  RelayOptions,
  ReplicateOptions,
  Replicated,
  ReplicatedKeys,
  ReplicatedMachine,
  ResultOf,
  ResultsOf,
  RetentionLimits,
  RulesFiles,
  RulesVersion,
  SealOptions,
  ServeHttpOptions,
  ServePublicOptions,
  SignInSettings,
  SignedCommand,
  SignedOutcome,
  SignedRecordKey,
  StateDifference,
  StateEntry,
  StateMachine,
  StateView,
  SubmitOptions,
  TopicEvent,
  TransactContext,
  TransactRules,
  Transaction,
  UnsignedCommand,
  VERSION,
  VersionedRules,
  VoteOptions,
  WakeContext,
  approveCluster,
  awaitAdmission,
  buildRules,
  createNode,
  defineRules,
  generateIdentity,
  initCluster,
  loadCard,
  loadClusterDefinition,
  loadIdentity,
  machinesOf,
  makeCard,
  nextCluster,
  openMachine,
  parseClusterDefinition,
  recoverCluster,
  replicate,
  requireSuccessor,
  rulesFileOf,
  serializeClusterDefinition,
  serveHttp,
  servePublic,
  signCluster,
  verifyApprovals,
  verifySignatures,
  writeCard,
  writeIdentity,
};

// base/brand
declare const brand: unique symbol;
type Brand<Base, Name extends string> = Base & {
    readonly [brand]: Name;
};

// base/committee/committee
type NodeId = Brand<number, 'NodeId'>;
declare class Committee {
    readonly n: number;
    readonly f: number;
    readonly quorums: Quorums;
    readonly ids: readonly NodeId[];
    constructor(n: number, f: number);
    node(id: number): NodeId | undefined;
    member(id: number): NodeId;
}

// base/committee/limits
interface Limits {
    readonly payloadBytes: number;
    readonly window: number;
    readonly bytesPerSender: number;
    readonly messagesPerInstance: number;
    readonly ordered?: boolean;
}

// base/committee/quorum
interface Quorums {
    readonly echo: number;
    readonly amplify: number;
    readonly deliver: number;
    readonly echoEarly: number;
    readonly deliverEarly: number;
    readonly adopt: number;
    readonly passOver: number;
    readonly correct: number;
    readonly support: number;
    readonly accept: number;
    readonly coin: number;
    readonly majorityZero: number;
    readonly majorityOne: number;
    readonly moreThanHalf: number;
    readonly dataShards: number;
    readonly shardReach: number;
    readonly approve: number;
    readonly marksToAdopt: number;
    readonly marksToDecide: number;
}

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

// clusters/host/bundler/build-rules
interface BuiltRules {
    readonly file: Uint8Array;
    readonly digest: string;
    readonly machine: string;
    readonly warnings: readonly {
        readonly message: string;
        readonly hint: string;
    }[];
}
declare function buildRules(source: string | URL, options?: {
    readonly limits?: Partial<RulesLimits>;
}): Promise<BuiltRules>;

// clusters/host/membership/definition/approvals
declare function approveCluster(before: ClusterDefinition, next: ClusterDefinition, identity: Identity): ClusterDefinition;
declare function verifyApprovals(before: ClusterDefinition, next: ClusterDefinition): ApprovalReport;
declare function requireSuccessor(before: ClusterDefinition, next: ClusterDefinition): void;

// clusters/host/membership/definition/definition
type BroadcastForm = 'early' | 'classic';
interface ClusterMember {
    readonly id: NodeId;
    readonly name: string;
    readonly publicKey: Uint8Array;
    readonly addresses: readonly string[];
    readonly url?: string;
}
declare class ClusterDefinition {
    #private;
    readonly name: string;
    readonly epoch: number;
    readonly previous: Uint8Array | undefined;
    readonly givenUp: readonly string[];
    readonly form: BroadcastForm;
    readonly limits: Limits;
    readonly ordered: boolean;
    readonly orderVersion: 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8 | 9;
    readonly changes: 'quorum' | 'all';
    readonly newKeys: readonly string[] | undefined;
    readonly lastSeqs: ReadonlyMap<string, number>;
    readonly coinKeys: readonly Uint8Array[] | undefined;
    readonly record: RecordDefinition | undefined;
    readonly recovered: Recovery | undefined;
    readonly machines: readonly string[] | undefined;
    readonly allMachines: boolean;
    readonly agreedRules: readonly AgreedRules[];
    readonly rulesFiles: ReadonlyMap<string, Uint8Array>;
    readonly committee: Committee;
    readonly members: readonly ClusterMember[];
    readonly digest: Uint8Array;
    readonly shortDigest: string;
    readonly signatures: ReadonlyMap<string, Uint8Array>;
    readonly approvals: ReadonlyMap<string, Uint8Array>;
    constructor(file: ClusterFile);
    member(id: NodeId): ClusterMember;
    memberNamed(name: string): ClusterMember | undefined;
    memberWithKey(publicKey: Uint8Array): ClusterMember | undefined;
    canonical(): string;
    withSignature(name: string, signature: Uint8Array): ClusterDefinition;
    withApproval(name: string, approval: Uint8Array): ClusterDefinition;
    withCoin(keys: readonly Uint8Array[]): ClusterDefinition;
    unsigned(): ClusterDefinition;
    withoutRulesFiles(): ClusterDefinition;
    toJSON(): Omit<ClusterFile, 'approvals'> & Partial<Pick<ClusterFile, 'approvals'>>;
}
declare function shortDigest(digest: Uint8Array): string;
declare const clusterSchema: v.ObjectSchema<{
    readonly quorumcast: v.CustomSchema<"cluster", v.ErrorMessage<v.CustomIssue> | undefined>;
    readonly version: v.CustomSchema<1, v.ErrorMessage<v.CustomIssue> | undefined>;
    readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
    readonly epoch: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
    readonly previous: v.OptionalSchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>, undefined>;
    readonly givenUp: v.OptionalSchema<v.SchemaWithPipe<readonly [v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>, undefined>, v.MinLengthAction<string[], 1, "must name at least one member, or be left out">, v.MaxLengthAction<string[], 256, "must name at most 256 members">]>, undefined>;
    readonly faulty: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
    readonly broadcast: v.OptionalSchema<v.PicklistSchema<["early", "classic"], undefined>, "early">;
    readonly limits: v.OptionalSchema<v.ObjectSchema<{
        readonly payloadBytes: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, number>;
        readonly window: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, number>;
        readonly bytesPerSender: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, number>;
        readonly messagesPerInstance: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, number>;
    }, undefined>, {}>;
    readonly ordered: v.OptionalSchema<v.LiteralSchema<true, "must be true, or be left out">, undefined>;
    readonly orderVersion: v.OptionalSchema<v.PicklistSchema<[2, 3, 4, 5, 6, 7, 8, 9], "must be 2 to 9, or be left out: a newer quorumcast is needed for later ones">, undefined>;
    readonly changes: v.OptionalSchema<v.LiteralSchema<"quorum", "must be \"quorum\", or be left out">, undefined>;
    readonly newKeys: v.OptionalSchema<v.SchemaWithPipe<readonly [v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>, undefined>, v.MaxLengthAction<string[], 256, "must name at most 256 members">]>, undefined>;
    readonly lastSeqs: v.OptionalSchema<v.SchemaWithPipe<readonly [v.ArraySchema<v.ObjectSchema<{
        readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
        readonly last: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
    }, undefined>, undefined>, v.MinLengthAction<{
        name: string;
        last: number;
    }[], 1, "must name at least one member, or be left out">, v.MaxLengthAction<{
        name: string;
        last: number;
    }[], 256, "must name at most 256 members">]>, undefined>;
    readonly record: v.OptionalSchema<v.ObjectSchema<{
        readonly origin: v.StringSchema<undefined>;
        readonly since: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        readonly midway: v.OptionalSchema<v.LiteralSchema<true, "must be true, or be left out">, undefined>;
    }, undefined>, undefined>;
    readonly recovered: v.OptionalSchema<v.ObjectSchema<{
        readonly size: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        readonly ordered: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        readonly edge: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be hashes in base64">]>;
        readonly streams: v.ArraySchema<v.ObjectSchema<{
            readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
            readonly last: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        }, undefined>, undefined>;
        readonly machines: v.ArraySchema<v.ObjectSchema<{
            readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
            readonly index: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
            readonly root: v.OptionalSchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be a hash in base64">]>, undefined>;
            readonly log: v.OptionalSchema<v.ObjectSchema<{
                readonly base: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
                readonly size: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
                readonly edge: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be hashes in base64">]>;
            }, undefined>, undefined>;
            readonly seal: v.OptionalSchema<v.ObjectSchema<{
                readonly version: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
                readonly now: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
            }, undefined>, undefined>;
        }, undefined>, undefined>;
        readonly topics: v.OptionalSchema<v.ObjectSchema<{
            readonly count: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
            readonly digest: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be a hash in hexadecimal">]>;
            readonly more: v.OptionalSchema<v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>, undefined>, undefined>;
        }, undefined>, undefined>;
    }, undefined>, undefined>;
    readonly machines: v.OptionalSchema<v.SchemaWithPipe<readonly [v.ArraySchema<v.ObjectSchema<{
        readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
        readonly since: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, undefined>;
        readonly rules: v.OptionalSchema<v.ObjectSchema<{
            readonly version: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
            readonly digest: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>;
            readonly engine: v.SchemaWithPipe<readonly [v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, v.MaxValueAction<number, 1, "is the engine of a later release: upgrade quorumcast">]>;
            readonly epoch: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        }, undefined>, undefined>;
    }, undefined>, undefined>, v.MaxLengthAction<{
        name: string;
        since?: number | undefined;
        rules?: {
            version: number;
            digest: string;
            engine: number;
            epoch: number;
        } | undefined;
    }[], 256, "must name at most 256 machines">]>, undefined>;
    readonly stateMachines: v.OptionalSchema<v.SchemaWithPipe<readonly [v.ArraySchema<v.ObjectSchema<{
        readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
        readonly since: v.OptionalSchema<v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, undefined>;
        readonly rules: v.OptionalSchema<v.ObjectSchema<{
            readonly version: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
            readonly digest: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>;
            readonly engine: v.SchemaWithPipe<readonly [v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>, v.MaxValueAction<number, 1, "is the engine of a later release: upgrade quorumcast">]>;
            readonly epoch: v.SchemaWithPipe<readonly [v.NumberSchema<undefined>, v.CheckAction<number, `must be an integer from ${number} to ${number}`>]>;
        }, undefined>, undefined>;
    }, undefined>, undefined>, v.MaxLengthAction<{
        name: string;
        since?: number | undefined;
        rules?: {
            version: number;
            digest: string;
            engine: number;
            epoch: number;
        } | undefined;
    }[], 256, "must name at most 256 machines">]>, undefined>;
    readonly allMachines: v.OptionalSchema<v.LiteralSchema<true, "must be true, or be left out">, undefined>;
    readonly coin: v.OptionalSchema<v.ObjectSchema<{
        readonly kind: v.PicklistSchema<["bls12-381"], undefined>;
        readonly keys: v.SchemaWithPipe<readonly [v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 192 digits of lower-case hex">]>, undefined>, v.MaxLengthAction<string[], 256, "must hold at most 256 keys">]>;
    }, undefined>, undefined>;
    readonly members: v.SchemaWithPipe<readonly [v.ArraySchema<v.ObjectSchema<{
        readonly name: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 1 to 32 of a-z, 0-9 and \"-\", and must not start with \"-\"">]>;
        readonly publicKey: v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>;
        readonly recordKey: v.OptionalSchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 64 digits of lower-case hex">]>, undefined>;
        readonly addresses: v.SchemaWithPipe<readonly [v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.CheckAction<string, "must be a lower-case HOST:PORT or [IPV6]:PORT with a port from 1 to 65535">]>, undefined>, v.MinLengthAction<string[], 1, "must name at least one HOST:PORT">, v.MaxLengthAction<string[], 8, "must name at most 8 addresses">]>;
        readonly url: v.OptionalSchema<v.GenericSchema<string>, undefined>;
    }, undefined>, undefined>, v.MinLengthAction<{
        name: string;
        publicKey: string;
        recordKey?: string | undefined;
        addresses: string[];
        url?: string | undefined;
    }[], 1, "must name at least one member">, v.MaxLengthAction<{
        name: string;
        publicKey: string;
        recordKey?: string | undefined;
        addresses: string[];
        url?: string | undefined;
    }[], 256, "must name at most 256 members">]>;
    readonly signatures: v.OptionalSchema<v.RecordSchema<v.StringSchema<undefined>, v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 128 digits of lower-case hex">]>, undefined>, {}>;
    readonly approvals: v.OptionalSchema<v.RecordSchema<v.StringSchema<undefined>, v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.RegexAction<string, "must be 128 digits of lower-case hex">]>, undefined>, {}>;
    readonly rulesFiles: v.OptionalSchema<v.ArraySchema<v.SchemaWithPipe<readonly [v.StringSchema<undefined>, v.MaxLengthAction<string, 4194304, "is longer than any rules file">]>, undefined>, undefined>;
}, undefined>;
type ClusterFile = v.InferOutput<typeof clusterSchema>;
declare function parseClusterDefinition(text: string, fileName: string): ClusterDefinition;
declare function loadClusterDefinition(path: string): Promise<ClusterDefinition>;
declare function serializeClusterDefinition(definition: ClusterDefinition): string;

// clusters/host/membership/definition/init
interface InitClusterOptions {
    readonly name: string;
    readonly faulty?: number;
    readonly epoch?: number;
    readonly broadcast?: BroadcastForm;
    readonly limits?: Partial<Limits>;
    readonly ordered?: boolean;
    readonly rules?: RulesFiles;
    readonly changes?: 'quorum' | 'all';
}
declare function initCluster(cards: readonly Card[], options: InitClusterOptions): ClusterDefinition;

// clusters/host/membership/definition/next
interface NextClusterOptions {
    readonly cards?: readonly Card[];
    readonly without?: readonly string[];
    readonly givenUp?: readonly string[];
    readonly addresses?: ReadonlyMap<string, readonly string[]>;
    readonly urls?: ReadonlyMap<string, string | null>;
    readonly faulty?: number;
    readonly limits?: Partial<Omit<Limits, 'ordered'>>;
    readonly broadcast?: BroadcastForm;
    readonly ordered?: boolean;
    readonly changes?: 'quorum' | 'all';
    readonly recordKeys?: readonly SignedRecordKey[];
    readonly record?: boolean;
    readonly machines?: readonly string[];
    readonly rules?: RulesFiles;
    readonly lastSeqs?: ReadonlyMap<string, number>;
}
declare function nextCluster(current: ClusterDefinition, options: NextClusterOptions): ClusterDefinition;

// clusters/host/membership/definition/signatures
declare function signCluster(definition: ClusterDefinition, identity: Identity): ClusterDefinition;
declare function verifySignatures(definition: ClusterDefinition): SignatureReport;

// clusters/host/membership/identity/card
interface Card {
    readonly name: string;
    readonly publicKey: string;
    readonly addresses: readonly string[];
    readonly url?: string;
    readonly signature: string;
    readonly recordKey?: string;
    readonly recordKeySignature?: string;
}
declare function makeCard(identity: Identity, addresses: readonly string[], options?: {
    readonly url?: string | undefined;
}): Card;
declare function loadCard(path: string): Promise<Card>;
declare function writeCard(card: Card, path: string): Promise<void>;

// clusters/host/membership/identity/identity
declare class Identity {
    #private;
    readonly name: string;
    readonly publicKey: Uint8Array;
    readonly recordKey: Uint8Array;
    constructor(name: string, seed: Uint8Array);
    sign(message: Uint8Array): Uint8Array;
    cosign(message: Uint8Array): Uint8Array;
    tlsCredentials(): {
        readonly key: string;
        readonly cert: string;
    };
    keyFile(): string;
}
declare function generateIdentity(name: string): Identity;
declare function loadIdentity(path: string): Promise<Identity>;
declare function writeIdentity(identity: Identity, path: string): Promise<void>;

// clusters/host/options/api
interface BroadcastOptions extends AnyBroadcastOptions {
    readonly signal?: AbortSignal;
}
interface BroadcastManyOptions extends AnyBroadcastManyOptions {
    readonly signal?: AbortSignal;
}
interface DeliveriesOptions extends AnyDeliveriesOptions {
    readonly signal?: AbortSignal;
}
interface AgreeOptions extends AnyAgreeOptions {
    readonly signal?: AbortSignal;
}
interface NodeOptions {
    readonly cluster: string | URL | ClusterDefinition;
    readonly identity: string | URL | Identity;
    readonly nextIdentity?: string | URL | Identity;
    readonly listen?: string;
    readonly coin?: string | URL;
    readonly dataDir?: string | false;
    readonly history?: boolean | 'available';
    readonly historyFor?: 'all' | 'none' | readonly string[];
    readonly fromBackup?: string | URL;
    readonly archive?: string | URL;
    readonly validate?: (candidate: {
        readonly sender: NodeId;
        readonly payload: Uint8Array;
    }) => boolean;
    readonly validateValue?: (proposed: {
        readonly topic: string;
        readonly value: Uint8Array;
    }) => boolean;
    readonly limits?: {
        readonly [Name in keyof NodeLimits]?: number | string;
    };
    readonly retention?: {
        readonly [Name in keyof RetentionLimits]?: number | string;
    };
    readonly keepMs?: number;
    readonly quotaBytes?: number;
    readonly pastEpochs?: 'keep' | 'drop';
    readonly expiredHistory?: 'keep' | 'drop';
    readonly logger?: Logger | false;
    readonly signal?: AbortSignal;
}
interface NodeLimits {
    readonly bufferedBytesPerPeer: number;
    readonly pendingBytes: number;
    readonly backlogMessages: number;
    readonly backlogBytes: number;
}
interface RetentionLimits {
    readonly bytes: number;
    readonly messages: number;
    readonly ageSeconds: number;
    readonly laggardBytes: number;
}

// clusters/machine/deployment/rules-option
type RulesFiles = Readonly<Record<string, Uint8Array | string | {
    readonly file: Uint8Array | string;
    readonly version: number;
}>>;

// clusters/machine/executor/model/refusal
declare class Refusal extends Error {
    readonly name: 'Refusal';
    readonly code: string;
    readonly definite: boolean;
    constructor(code: string, message?: string, options?: {
        readonly cause?: unknown;
    });
}

// clusters/machine/executor/rules/rules
interface CommandContext {
    readonly from: string;
    readonly index: number;
}
interface StateMachine<State, Command, Result> {
    readonly name?: string;
    initial(): State;
    apply(state: State, command: Command, context: CommandContext): Result;
    save?(state: State): unknown;
    load?(saved: unknown): State;
    readonly fingerprint?: string;
}
interface RangeOptions {
    readonly prefix?: Key | undefined;
    readonly after?: Key | undefined;
    readonly before?: Key | undefined;
    readonly reverse?: boolean | undefined;
    readonly limit?: number | undefined;
}
interface StateEntry<Value = unknown> {
    readonly key: Key;
    readonly value: Value;
}
interface StateView {
    get<Value = unknown>(key: Key): Value | undefined;
    range<Value = unknown>(options?: RangeOptions): StateEntry<Value>[];
}
interface Transaction extends StateView {
    put(key: Key, value: unknown): void;
    delete(key: Key): void;
    emit(topic: string, value: unknown): void;
    wakeAt(time: number, key: Key): void;
}
interface RulesContext {
    readonly log: (text: string) => void;
}
interface TransactContext extends CommandContext, RulesContext {
    readonly from: string;
    readonly client?: string | undefined;
    readonly via?: string | undefined;
    readonly now: number;
    readonly id: () => string;
}
interface WakeContext extends RulesContext {
    readonly now: number;
}
interface MigrationContext extends RulesContext {
    readonly state: unknown;
}
interface CommandSchema<Input = unknown, Output = Input> {
    readonly '~standard': {
        readonly validate: (value: unknown) => unknown;
        readonly types?: {
            readonly input: Input;
            readonly output: Output;
        } | undefined;
    };
}
type Queries = Readonly<Record<string, (view: StateView, ...args: never[]) => unknown>>;
interface ClientQueryContext {
    readonly client: string | undefined;
}
type ClientQueries = Readonly<Record<string, (view: StateView, args: never, context: ClientQueryContext) => unknown>>;
interface TransactRules<Command = unknown, Result = unknown, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries> {
    readonly name?: string;
    readonly command?: CommandSchema<Input, Command>;
    initial?(tx: Transaction): void;
    transact(tx: Transaction, command: Command, context: TransactContext): Result;
    readonly queries?: Named;
    readonly clientQueries?: Asked;
    readonly tickMs?: number;
    onTick?(tx: Transaction, now: number, context: RulesContext): void;
    onWake?(tx: Transaction, key: Key, context: WakeContext): void;
    readonly clients?: boolean;
    readonly publicAccess?: PublicAccess;
    readonly fractions?: boolean;
    migrate?(tx: Transaction, cursor: unknown, context: MigrationContext): unknown;
    readonly stateVersion?: number;
    readonly resetTime?: boolean;
    readonly fingerprint?: string;
}
type Transact<Command, Result> = TransactRules<Command, Result>['transact'];
type OfType<Command, Type> = Command extends {
    readonly type: infer Own;
} ? Type extends Own ? Command : never : never;
type TypeOf<Command> = Command extends {
    readonly type: infer Type extends string;
} ? Type : never;
type Handlers<Command> = [TypeOf<Command>] extends [never] ? never : {
    readonly [Type in TypeOf<Command>]: (tx: Transaction, command: OfType<Command, Type>, context: TransactContext) => unknown;
};
interface HandlerRules<Command, Table, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries> extends Omit<TransactRules<Command, unknown, Named, Input, Asked>, 'command' | 'transact'> {
    readonly command: CommandSchema<Input, Command>;
    readonly transact: Table;
}
type RulesVersion = TransactRules<never, unknown, Queries, unknown> | TransactRules<unknown, unknown, Queries, unknown> | {
    transact(tx: Transaction, command: never, context: TransactContext): unknown;
} | HandlerRules<unknown, Readonly<Record<string, Transact<never, unknown>>>> | StateMachine<unknown, never, unknown>;
interface VersionedRules<Versions = Readonly<Record<number, RulesVersion>>> {
    readonly name?: string;
    readonly versions: Versions;
    readonly force?: boolean;
}
type VersionsOf<Rules> = Rules extends {
    readonly versions: infer All;
} ? All[keyof All] : Rules;
type InputOf<One> = One extends {
    transact(tx: never, command: infer Command, context: never): unknown;
} ? One extends {
    readonly command?: CommandSchema<infer Input, unknown>;
} ? unknown extends Input ? Command : Input : Command : One extends {
    apply(state: never, command: infer Command, context: never): unknown;
} ? Command : One extends {
    readonly command: CommandSchema<infer Input, unknown>;
} ? Input : never;
type OutputOf<One, Type = string> = One extends {
    transact(...args: never[]): infer Result;
} ? Result : One extends {
    apply(...args: never[]): infer Result;
} ? Result : One extends {
    readonly transact: infer Table;
} ? QueryResult<Table[Type & keyof Table]> : never;
type HandledBy<One> = One extends {
    readonly transact: infer Table;
} ? keyof Table : never;
type ResultsOf<Rules> = [HandledBy<VersionsOf<Rules>>] extends [never] ? unknown : 0 extends 1 & Rules ? unknown : {
    [Type in TypeOf<CommandOf<Rules>>]: OutputOf<VersionsOf<Rules>, Type>;
};
type TypedCommand<Command, Results, Type> = Results extends object ? Command extends {
    readonly type: string;
} ? Command & {
    readonly type: Type;
} : Command : Command;
type TypedResult<Result, Results, Type> = Results extends object ? keyof Results extends Type ? Result : Results[Type & keyof Results] : Result;
type NamedOf<One> = One extends {
    readonly queries?: infer Named extends Queries;
} ? string extends keyof Named ? never : Named : never;
type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void ? All : never;
type CommandOf<Rules> = InputOf<VersionsOf<Rules>>;
type ResultOf<Rules> = OutputOf<VersionsOf<Rules>>;
type QueriesOf<Rules> = Intersection<NamedOf<VersionsOf<Rules>>>;
type QueryArguments<Query> = Query extends (view: never, ...args: infer Args) => unknown ? Args : never;
type QueryResult<Query> = Query extends (...args: never[]) => infer Result ? Result : never;
type WithOptionalLog<Context extends RulesContext> = Omit<Context, 'log'> & Partial<Pick<Context, 'log'>>;
type CallableWithoutLog<Command, Result> = {
    transact(tx: Transaction, command: Command, context: WithOptionalLog<TransactContext>): Result;
    onTick?(tx: Transaction, now: number, ...none: never[]): void;
    migrate?(tx: Transaction, cursor: unknown, context: WithOptionalLog<MigrationContext>): unknown;
};
declare function defineRules<Command, Result, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries>(rules: TransactRules<Command, Result, Named, Input, Asked>): TransactRules<Command, Result, Named, Input, Asked> & CallableWithoutLog<Command, Result>;
declare function defineRules<Command, Table extends Handlers<Command>, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries>(rules: HandlerRules<Command, Table, Named, Input, Asked>): HandlerRules<Command, Table, Named, Input, Asked>;
declare function defineRules<Command, Result, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries>(rules: Omit<TransactRules<Command, Result, Named, Input, Asked>, 'transact'> & {
    readonly transact: Transact<Command, Result> | Handlers<Command>;
}): TransactRules<Command, Result, Named, Input, Asked>;
interface DryRun<Result = unknown> {
    readonly dryRun: true;
    readonly member: string;
    readonly index: number;
    readonly version: number;
    readonly result?: Result;
    readonly events?: readonly {
        readonly topic: string;
        readonly value: unknown;
    }[];
    readonly refused?: string;
    readonly message?: string;
}

// clusters/machine/types
interface ReplicateOptions {
    readonly signal?: AbortSignal & Signal;
    readonly onProgress?: (progress: FetchProgress) => void;
}
interface SubmitOptions {
    readonly idempotencyKey?: string;
    readonly signal?: AbortSignal & Signal;
}
interface Replicated<State, Command, Result, Results = unknown> extends AsyncDisposable {
    readonly state: State;
    readonly index: number;
    readonly failed: QuorumcastError | undefined;
    submit<Type extends keyof Results>(command: TypedCommand<Command, Results, Type>, options?: SubmitOptions): Promise<TypedResult<Result, Results, Type>>;
    sync(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
    close(): Promise<void>;
}
interface OutcomeReceipt<Result = unknown> extends OutcomeEvents {
    readonly index: number;
    readonly command: unknown;
    readonly result?: Result;
    readonly refused?: string;
    readonly receipt: string;
}
interface StateDifference {
    readonly index: number;
    readonly keys: readonly {
        readonly key: string;
        readonly ours: string | undefined;
        readonly theirs: string | undefined;
    }[];
    readonly complete: boolean;
}
interface SignedOutcome<Result = unknown> extends OutcomeReceipt<Result>, UnsignedCommand {
    readonly message?: string;
}
interface ProvenSeal {
    readonly log: string;
    readonly index: number;
    readonly now: number;
    readonly version: number;
    readonly receipt: string;
}
interface SealOptions {
    readonly index?: number;
    readonly time?: number;
    readonly signal?: Signal;
}
interface RelayOptions {
    readonly signal?: Signal;
    readonly onVerified?: () => void;
    readonly reuseReceipt?: boolean;
    readonly topics?: readonly string[];
}
interface ClientAccess<Result = unknown> {
    readonly accepted: boolean;
    relay(signed: SignedCommand, options?: RelayOptions): Promise<SignedOutcome<Result>>;
    outcome(id: string, options: {
        readonly client: string;
    } & Pick<RelayOptions, 'topics' | 'signal'>): Promise<SignedOutcome<Result> | undefined>;
    dryRun(command: unknown, options: {
        readonly client: string;
        readonly shown?: readonly string[];
    } & Pick<RelayOptions, 'topics'>): Promise<DryRun<Result>>;
    seal(options?: SealOptions): Promise<ProvenSeal>;
    prove(key: Key, options?: SealOptions & {
        readonly shown?: readonly string[];
        readonly unproven?: boolean;
    }): Promise<ProvenValue & ProvenSeal>;
    events(topic: string, options?: {
        readonly from?: string | undefined;
        readonly waitMs?: number;
        readonly signal?: Signal;
    }): Promise<ProvenEvents>;
}
interface ReplicatedMachine<State = unknown, Command = unknown, Result = unknown, Results = unknown> extends Replicated<State, Command, Result, Results> {
    readonly name: string;
    status(): MachineStatus;
    submitWithReceipt<Type extends keyof Results>(command: TypedCommand<Command, Results, Type>, options?: SubmitOptions): Promise<OutcomeReceipt<TypedResult<Result, Results, Type>>>;
    receipt(index: number, options?: {
        readonly position?: number;
        readonly signal?: Signal;
    }): Promise<string>;
    diff(member: string, options?: {
        readonly limit?: number;
        readonly signal?: Signal;
    }): Promise<StateDifference>;
}
interface ReplicatedKeys<Command = unknown, Result = unknown, Named = Queries, State = unknown, Results = unknown> extends ReplicatedMachine<State, Command, Result, Results> {
    readonly clients: ClientAccess<Result>;
    readonly queries: readonly string[];
    query<Name extends keyof Named & string>(name: Name, ...args: QueryArguments<Named[Name]>): QueryResult<Named[Name]>;
    queryAsync<Name extends keyof Named & string>(name: Name, ...args: QueryArguments<Named[Name]>): Promise<QueryResult<Named[Name]>>;
    events<Value = unknown>(topic: string, options?: EventsOptions): AsyncGenerator<TopicEvent<Value>, void>;
    dryRun<Type extends keyof Results>(command: TypedCommand<Command, Results, Type>, options?: {
        readonly client?: string | undefined;
    }): Promise<DryRun<TypedResult<Result, Results, Type>>>;
    outcome(idempotencyKey: string): Pick<OutcomeReceipt<Result>, 'result' | 'refused'> | undefined;
    get<Value = unknown>(key: Key): Value | undefined;
    list<Value = unknown>(options?: RangeOptions): StateEntry<Value>[];
    prove(key: Key, options?: {
        readonly signal?: Signal;
    }): Promise<ProvenValue>;
}

// clusters/member/backup/contents
interface BackupWork {
    readonly signal?: Signal | undefined;
    readonly onProgress?: ((progress: {
        what: string;
        done: number;
        total: number;
    }) => void) | undefined;
}

// clusters/member/backup/recover
interface RecoverOptions extends BackupWork {
    readonly backups: readonly string[];
    readonly cards: readonly Card[];
    readonly faulty?: number | undefined;
    readonly trustUnsigned?: boolean | undefined;
    readonly beginAnew?: readonly string[] | undefined;
    readonly onSource?: ((source: RecoverySource) => void) | undefined;
}
interface RecoverySource {
    readonly dir: string;
    readonly epoch: number;
    readonly certifiedIndex: number;
    readonly index: number;
    readonly signedAtMs: number;
    readonly states: readonly {
        readonly machine: string;
        readonly index: number;
        readonly isCertified: boolean;
    }[];
}
interface RecoveredCluster {
    readonly definition: ClusterDefinition;
    readonly source: RecoverySource;
    readonly index: number;
    readonly mayBeLost: readonly {
        readonly sender: string;
        readonly after: number;
    }[];
    readonly begunAnew: readonly string[];
    readonly missingPayloads: number;
}
declare function recoverCluster(trusted: ClusterDefinition, options: RecoverOptions): Promise<RecoveredCluster>;

// clusters/member/create-node/create-node
declare function createNode(options: NodeOptions): Promise<QuorumcastNode & ChangingNode>;

// clusters/member/epochs/changing-node
interface ProposeOptions extends NextClusterOptions {
    readonly restartNumbers?: boolean;
}
interface ChangingNode {
    changeEpoch(next: ClusterDefinition): Promise<void>;
    epochs(): EpochsView;
    propose(changes: ProposeOptions): Promise<ProposalView>;
    proposals(): ProposalsView;
    vote(digest: string, options?: VoteOptions): Promise<void>;
    recordKeys(): readonly SignedRecordKey[];
    chain(): readonly EpochLink<ClusterDefinition>[];
    recorded(index: number, options?: RecordedOptions): Promise<readonly RecordedMessage[]>;
}

// clusters/member/replicate
type AnyMachine = ReplicatedKeys<unknown, unknown, Record<string, (view: never, ...args: unknown[]) => unknown>>;
type WithSignal = {
    readonly signal?: Signal;
};
declare function replicate<Command, Result, Named extends Queries = Queries, Input = Command>(node: QuorumcastNode, rules: TransactRules<Command, Result, Named, Input>, options?: ReplicateOptions): Promise<ReplicatedKeys<Input, Result, Named, undefined>>;
declare function replicate<Command, Table extends Handlers<Command>, Named extends Queries = Queries, Input = Command>(node: QuorumcastNode, rules: HandlerRules<Command, Table, Named, Input>, options?: ReplicateOptions): Promise<ReplicatedKeys<Input, ResultOf<typeof rules>, Named, undefined, ResultsOf<typeof rules>>>;
declare function replicate<Versions extends Readonly<Record<number, RulesVersion>>>(node: QuorumcastNode, rules: VersionedRules<Versions>, options?: ReplicateOptions): Promise<ReplicatedKeys<CommandOf<VersionedRules<Versions>>, ResultOf<VersionedRules<Versions>>, QueriesOf<VersionedRules<Versions>>, unknown, ResultsOf<VersionedRules<Versions>>>>;
declare function replicate<State, Command, Result>(node: QuorumcastNode, machine: StateMachine<State, Command, Result>, options?: ReplicateOptions): Promise<ReplicatedMachine<State, Command, Result>>;
declare function openMachine(node: QuorumcastNode, name?: string, options?: WithSignal): Promise<AnyMachine>;
declare function openMachine<Rules>(node: QuorumcastNode, name?: string, options?: WithSignal): Promise<ReplicatedKeys<CommandOf<Rules>, ResultOf<Rules>, QueriesOf<Rules>, undefined, ResultsOf<Rules>>>;
declare function rulesFileOf(given: QuorumcastNode, digest: string, options?: WithSignal): Promise<Uint8Array>;
declare function machinesOf(node: QuorumcastNode): ReadonlyMap<string, AnyMachine>;

// clusters/member/votes/admission
interface AdmissionOptions {
    readonly member: string;
    readonly digest: string;
    readonly identity: Identity;
    readonly lost?: boolean | {
        readonly addresses: readonly string[];
    };
    readonly onProposal?: (next: ClusterDefinition, before: ClusterDefinition) => void;
    readonly onWaiting?: (reasons: readonly string[]) => void;
    readonly signal?: AbortSignal;
}
declare function awaitAdmission(options: AdmissionOptions): Promise<ClusterDefinition>;

// clusters/server/http/public/server
interface PublicServer {
    readonly address: string;
    close(): Promise<void>;
}

// clusters/server/http/public/settings
interface PublicSettings {
    readonly origins: readonly string[];
    readonly values: boolean | readonly string[];
    readonly topics?: readonly string[];
    readonly record: false | 'entries' | 'payloads';
    readonly proxies: readonly string[];
    readonly rate: number;
    readonly keyRate: number;
    readonly commandBytes: number;
}

// clusters/server/http/server
interface HttpServer {
    readonly address: string;
    readonly token: string;
    setToken(token: string): void;
    close(): Promise<void>;
}

// clusters/server/serve
interface ServeHttpOptions {
    readonly listen?: string;
    readonly token?: string;
    readonly allowedHosts?: readonly string[];
    readonly logger?: Logger;
}
declare function serveHttp(node: QuorumcastNode, options?: ServeHttpOptions): Promise<HttpServer>;
interface ServePublicOptions extends Partial<Omit<PublicSettings, 'origins' | 'values' | 'topics'>> {
    readonly origins?: PublicSettings['origins'] | '*';
    readonly values?: PublicSettings['values'] | '*';
    readonly topics?: readonly string[] | '*';
    readonly signIn?: SignInSettings;
    readonly listen?: string;
    readonly logger?: Logger;
}
declare function servePublic(node: QuorumcastNode, options?: ServePublicOptions): Promise<PublicServer>;

// clusters/server/sign-in/settings
interface SignInSettings {
    readonly issuer: string;
    readonly audience: string;
    readonly secretFile: string;
    readonly roles: Readonly<Record<string, readonly string[]>>;
    readonly rolesClaim?: string;
    readonly require?: Readonly<Record<string, string | boolean>>;
    readonly subjectClaim?: string;
    readonly scopes?: readonly string[];
    readonly sessionSeconds?: number | string;
    readonly maxAuthAgeSeconds?: number | string;
    readonly shareClaims?: readonly string[];
    readonly publicClientSecret?: string;
    readonly firstIssuer?: string;
}

// node/calls/agreement
type AgreementValue = 0 | 1;
interface Agreement<Value extends AgreementValue | Uint8Array = AgreementValue> {
    readonly topic: string;
    readonly value: Value;
    readonly phase: number;
}
type AnyAgreement = Agreement | Agreement<Uint8Array>;
interface AgreeOptions {
    readonly signal?: Signal;
}
interface AgreementProposal {
    readonly proposer: NodeId;
    readonly here: boolean;
    readonly decided: AgreementValue | undefined;
}
interface AgreementView {
    readonly topic: string;
    readonly state: 'heard' | 'open' | 'decided' | 'settled';
    readonly kind: 'bit' | 'value';
    readonly coin: 'own' | 'common';
    readonly proposal: AgreementValue | Uint8Array | undefined;
    readonly decision: AnyAgreement | undefined;
    readonly phase: number;
    readonly step: 1 | 2 | 3 | 4;
    readonly waitingFor: readonly NodeId[];
    readonly proposals: readonly AgreementProposal[];
    readonly quietMs: number;
    readonly explain: string;
}
interface AgreementCounts {
    readonly underWay: number;
    readonly undecided: number;
    readonly decided: number;
    readonly dropped: number;
}
interface AgreeingNode {
    agree(topic: string, value: AgreementValue | boolean, options?: AgreeOptions): Promise<Agreement>;
    agree(topic: string, value: Uint8Array | string, options?: AgreeOptions): Promise<Agreement<Uint8Array>>;
    agreement(topic: string): AgreementView | undefined;
    agreements(limit?: number): readonly AgreementView[];
}

// node/calls/cursors
interface RecoveryMark {
    readonly epoch: number;
    readonly index: number;
    readonly id: string;
}

// node/calls/epochs
interface EpochMemberView {
    readonly name: string;
    readonly ended: boolean;
    readonly drained: boolean;
    readonly givenUp: boolean;
}
interface BlockingChange {
    readonly epoch: number;
    readonly forMs: number;
    readonly waitsFor: readonly string[];
    readonly remedy: string;
}
interface EpochsView {
    readonly epoch: number;
    readonly digest: string;
    readonly orderVersion?: number;
    readonly left?: boolean;
    readonly dropped?: readonly {
        readonly epoch: number;
        readonly from: number;
        readonly to: number;
    }[];
    readonly next: {
        readonly epoch: number;
        readonly digest: string;
        readonly since: string;
        readonly givenUp: readonly string[];
        readonly members: readonly EpochMemberView[];
        readonly reasons: readonly string[];
    } | undefined;
}
interface SignedRecordKey {
    readonly name: string;
    readonly recordKey: string;
    readonly recordKeySignature: string;
}
interface EpochLink<Definition> {
    readonly definition: Definition;
    readonly handover: string | undefined;
}
interface RecordedMessage {
    readonly index: number;
    readonly senderName: string;
    readonly seq: number;
    readonly payload: Uint8Array;
}
interface RecordedOptions {
    readonly limit?: number;
    readonly signal?: Signal;
}
interface ProposalView {
    readonly digest: string;
    readonly shortDigest: string;
    readonly isShortDigestAmbiguous?: boolean;
    readonly epoch: number;
    readonly state: 'open' | 'won' | 'switching';
    readonly proposers: readonly string[];
    readonly requestedAt: readonly string[];
    readonly changes: readonly string[];
    readonly givenUp: readonly string[];
    readonly newKeys: readonly {
        readonly name: string;
        readonly publicKey: string;
    }[];
    readonly rules?: readonly {
        readonly machine: string;
        readonly version: number;
        readonly digest: string;
    }[];
    readonly votes: readonly string[];
    readonly reasons: readonly string[];
    readonly reasonCode?: string | undefined;
}
interface ProposalsView {
    readonly epoch: number;
    readonly digest: string;
    readonly votesNeeded: number;
    readonly serial: number;
    readonly proposals: readonly ProposalView[];
}
interface VoteOptions {
    readonly withdraw?: boolean;
}

// node/calls/logger
interface Logger {
    debug(event: string, fields: Record<string, unknown>): void;
    info(event: string, fields: Record<string, unknown>): void;
    warn(event: string, fields: Record<string, unknown>): void;
    error(event: string, fields: Record<string, unknown>): void;
}

// node/calls/machines
type MachineState = 'starting' | 'fetching' | 'running' | 'lagging' | 'waiting' | 'diverged' | 'stopped' | 'closed';
interface MachineWait {
    readonly code: 'state' | 'pieces' | 'beginning' | 'time' | 'version' | 'rules' | 'clients' | 'migration' | 'backlog' | 'disk' | 'damage' | 'majority' | 'differing' | 'operator' | 'clock' | 'standstill' | 'tick';
    readonly members: readonly string[];
    readonly text: string;
}
interface FetchProgress {
    readonly pieces: number;
    readonly of: number;
}
interface Divergence {
    readonly members: readonly string[];
    readonly index: number | undefined;
    readonly at: 'command' | 'seal' | undefined;
    readonly keys: readonly string[];
}
interface MachineStatus {
    readonly name: string;
    readonly form: 'object' | 'keys';
    readonly state: MachineState;
    readonly ready: boolean;
    readonly reasons: readonly string[];
    readonly waitsFor: readonly MachineWait[];
    readonly error: string | undefined;
    readonly index: number;
    readonly lag: number;
    readonly saved: number;
    readonly seal: {
        readonly index: number;
        readonly root: string;
    } | undefined;
    readonly version: number;
    readonly revision?: number | undefined;
    readonly rules?: {
        readonly digest: string;
        readonly engine: number;
        readonly index: number;
        readonly migrated?: boolean;
    } | undefined;
    readonly now?: number | undefined;
    readonly outcomes: {
        readonly base: number;
        readonly size: number;
        readonly certified: number;
    } | undefined;
    readonly clients?: {
        readonly idsUsed: number;
    } | undefined;
    readonly pending: number;
    readonly progress: FetchProgress | undefined;
    readonly divergence: Divergence | undefined;
    readonly repairs: number;
    readonly members: readonly {
        readonly name: string;
        readonly runtime: string;
    }[];
}

// node/calls/node
type Cursor = string;
type NodeState = 'joining' | 'ready' | 'degraded' | 'draining' | 'closed';
interface InstanceRef {
    readonly sender: NodeId;
    readonly seq: number;
}
interface Broadcast extends InstanceRef {
    readonly digest: string;
    readonly duplicate: boolean;
    delivered(options?: {
        readonly signal?: Signal;
    }): Promise<Delivery>;
    ordered(options?: {
        readonly signal?: Signal;
    }): Promise<OrderedDelivery>;
    certified(options?: {
        readonly signal?: Signal;
    }): Promise<Receipt>;
}
interface BroadcastRange {
    readonly sender: NodeId;
    readonly firstSeq: number;
    readonly count: number;
    readonly seqs: readonly number[];
    delivered(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
    ordered(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
    certified(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
}
interface DeliveryBatch {
    readonly sender: NodeId;
    readonly senderName: string;
    readonly firstSeq: number;
    readonly count: number;
    readonly payloads: readonly Uint8Array[];
    readonly cursor: Cursor;
    ack(options?: AckOptions): Promise<void>;
}
interface AckOptions {
    readonly cumulative?: boolean;
}
interface Delivery extends InstanceRef {
    readonly senderName: string;
    readonly payload: Uint8Array;
    readonly digest: string;
    readonly cursor: Cursor;
    readonly deliveredAt?: Date | undefined;
    text(): string;
    json<Value = unknown>(): Value;
    ack(options?: AckOptions): Promise<void>;
}
interface OrderedDelivery extends Delivery {
    readonly index: number;
}
interface DeliveriesOptions {
    readonly from?: 'now' | 'start' | Cursor;
    readonly consumer?: string;
    readonly onGap?: (gap: DeliveryGap) => void;
    readonly signal?: Signal;
}
interface DeliveryGap {
    readonly sender: NodeId;
    readonly senderName: string;
    readonly from: number;
    readonly to: number;
}
interface BroadcastOptions {
    readonly idempotencyKey?: string;
    readonly waitFor?: 'accepted' | 'delivered' | 'ordered' | 'certified';
    readonly signal?: Signal;
}
interface BroadcastManyOptions extends Omit<BroadcastOptions, 'idempotencyKey'> {
    readonly idempotencyKeys?: readonly string[];
}
interface InstanceView extends InstanceRef {
    readonly senderName: string;
    readonly instance: number;
    readonly phase: Phase;
    readonly sinceMs: number;
    readonly waitingFor: readonly NodeId[];
    readonly explain: string;
    readonly values: readonly {
        readonly digest: string;
        readonly held: boolean;
        readonly echo: {
            readonly have: readonly NodeId[];
            readonly need: number;
        };
        readonly ready: {
            readonly have: readonly NodeId[];
            readonly amplify: number;
            readonly need: number;
        };
    }[];
}
type PeerLimit = 'messages' | 'pings' | 'questions' | 'faults';
interface PeerView {
    readonly id: NodeId;
    readonly name: string;
    readonly address: string;
    readonly connected: boolean;
    readonly sinceMs: number;
    readonly reason: string;
    readonly reasonCode?: string;
    readonly reconnects: number;
    readonly rttMs: number | undefined;
    readonly queuedBytes: number;
    readonly sentBytes: number;
    readonly receivedBytes: number;
    readonly limited: number;
    readonly exceeded: readonly PeerLimit[];
    readonly bases: readonly number[];
}
interface ProofStatement {
    batch: string;
    signature: string;
    group?: {
        index: number;
        count: number;
        proof: string;
    } | undefined;
}
interface ProofDocument {
    quorumcast: 'evidence';
    version: 1;
    cluster: {
        name: string;
        epoch: number;
        digest: string;
    };
    accused: {
        member: number;
        name: string;
        publicKey: string;
    };
    instance: number;
    statements: [ProofStatement, ProofStatement];
    seen: string;
    by: string;
}
interface Evidence {
    readonly peer: NodeId;
    readonly name: string;
    readonly code: FaultCode;
    readonly count: number;
    readonly about: {
        readonly sender: NodeId;
        readonly instance: number;
    } | undefined;
    readonly first: string;
    readonly last: string;
    readonly proofs: readonly ProofDocument[];
    readonly fork?: ForkDocument;
}
interface NodeStatus {
    readonly id: NodeId;
    readonly name: string;
    readonly version: string;
    readonly state: NodeState;
    readonly reasons: readonly string[];
    readonly cluster: ClusterInfo;
    readonly address: string;
    readonly uptimeMs: number;
    readonly margin: number;
    readonly peers: {
        readonly up: number;
        readonly total: number;
        readonly missing: readonly string[];
    };
    readonly delivered: number;
    readonly pending: {
        readonly messages: number;
        readonly bytes: number;
    };
    readonly streams: readonly {
        readonly sender: NodeId;
        readonly name: string;
        readonly delivered: number;
        readonly open: number;
        readonly behind: number;
        readonly beyond: boolean;
        readonly canSkipTo?: number;
        readonly waitingMs: number;
    }[];
    readonly stalled: number;
    readonly skipped: number;
    readonly evidence: number;
    readonly refusals: Readonly<Record<string, number>>;
    readonly storage: {
        readonly durable: boolean;
        readonly bytes: number;
        readonly position: number;
        readonly syncMs: number;
        readonly first: number;
        readonly boundBytes: number;
        readonly earlierBytes: number;
        readonly dropsEarlier?: boolean;
    };
    readonly agreements: AgreementCounts;
    readonly consumers: {
        readonly named: number;
        readonly lag: number;
        readonly lost: number;
    };
    readonly codedReasons?: readonly CodedReason[] | undefined;
    readonly behindMs?: number | undefined;
    readonly switching?: boolean | undefined;
    readonly blockedBy?: BlockingChange | undefined;
    readonly waitingChange?: BlockingChange | undefined;
    readonly order?: OrderView | undefined;
    readonly machines?: readonly MachineStatus[] | undefined;
    readonly record?: RecordView | undefined;
    readonly recoveries?: readonly RecoveryMark[] | undefined;
    readonly memoryBoundBytes: number;
}
interface OrderView {
    readonly round: number;
    readonly decided: number;
    readonly ordered: number;
    readonly first: number | undefined;
    readonly waiting: number;
    readonly waitingMs: number;
    readonly reasons: readonly string[];
    readonly waitsFor: readonly OrderWait[];
    readonly leader: string;
    readonly leaders: readonly {
        readonly name: string;
        readonly suspendedUntil: number | undefined;
        readonly suspensions: number;
    }[];
}
interface OrderWait {
    readonly code: 'leader' | 'expected-message' | 'marks' | 'far-mark' | 'named-instance' | 'checkpoint' | 'epoch-start';
    readonly members: readonly string[];
    readonly text: string;
}
interface ClusterInfo {
    readonly name: string;
    readonly epoch: number;
    readonly digest: string;
    readonly n: number;
    readonly f: number;
    readonly ordered: boolean;
    readonly form: 'early' | 'classic';
    readonly payloadBytes: number;
    readonly quorum: {
        readonly echo: number;
        readonly amplify: number;
        readonly deliver: number;
    };
}
interface CloseReport {
    readonly error: QuorumcastError | undefined;
    readonly abandoned: number;
    readonly clean: boolean;
}
interface NodeEvents {
    state: {
        readonly from: NodeState;
        readonly to: NodeState;
        readonly reason: string;
    };
    'peer:connect': {
        readonly peer: NodeId;
        readonly name: string;
    };
    'peer:disconnect': {
        readonly peer: NodeId;
        readonly name: string;
        readonly reason: string;
    };
    'peer:refused': {
        readonly peer: NodeId | undefined;
        readonly reason: string;
        readonly byPeer: boolean;
    };
    'instance:stalled': InstanceView;
    evidence: Evidence;
    'agreement:decided': AnyAgreement;
    skipped: DeliveryGap;
    'consumer:slow': {
        readonly consumer: string | undefined;
        readonly lag: number;
    };
    'consumer:lost': {
        readonly consumer: string;
        readonly lost: number;
    };
    'machine:state': {
        readonly name: string;
        readonly from: MachineState;
        readonly to: MachineState;
        readonly reason: string;
        readonly reasonCode?: string;
    };
    warning: {
        readonly code: string;
        readonly message: string;
        readonly hint: string;
        readonly query?: string;
    };
}
interface CodedReason {
    readonly code: string;
    readonly text: string;
    readonly member?: string | undefined;
}
interface ConsumerView {
    readonly name: string;
    readonly cursor: Cursor;
    readonly lag: number;
    readonly reading: boolean;
}
interface QuorumcastNode extends AsyncDisposable, AgreeingNode {
    readonly id: NodeId;
    readonly name: string;
    readonly cluster: ClusterInfo;
    readonly state: NodeState;
    readonly address: string;
    readonly dataDir: string | undefined;
    whenReady(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
    broadcast(payload: Uint8Array | string, options?: BroadcastOptions): Promise<Broadcast>;
    broadcastMany(payloads: readonly (Uint8Array | string)[], options?: BroadcastManyOptions): Promise<BroadcastRange>;
    deliveries(options?: DeliveriesOptions): AsyncIterableIterator<Delivery> & AsyncDisposable;
    deliveryBatches(options?: DeliveriesOptions): AsyncIterableIterator<DeliveryBatch> & AsyncDisposable;
    ordered(options?: DeliveriesOptions): AsyncIterableIterator<OrderedDelivery> & AsyncDisposable;
    orderedBatches(options?: DeliveriesOptions): AsyncIterableIterator<DeliveryBatch> & AsyncDisposable;
    receipt(index: number, options?: {
        readonly signal?: Signal;
    }): Promise<Receipt>;
    consumers(): readonly ConsumerView[];
    deleteConsumer(name: string): Promise<boolean>;
    usedKey(idempotencyKey: string): (InstanceRef & {
        readonly digest: string;
    }) | undefined;
    delivery(ref: InstanceRef): Promise<Delivery | undefined>;
    peers(): readonly PeerView[];
    evidence(): readonly Evidence[];
    status(): NodeStatus;
    inspect(ref: InstanceRef): InstanceView | undefined;
    addEventListener<Kind extends keyof NodeEvents>(kind: Kind, listener: (event: CustomEvent<NodeEvents[Kind]>) => void, options?: {
        readonly signal?: Signal;
        readonly once?: boolean;
    }): void;
    removeEventListener<Kind extends keyof NodeEvents>(kind: Kind, listener: (event: CustomEvent<NodeEvents[Kind]>) => void): void;
    skip(ref: InstanceRef): Promise<DeliveryGap>;
    drain(options?: {
        readonly signal?: Signal;
    }): Promise<void>;
    resume(): void;
    close(options?: {
        readonly timeoutMs?: number;
    }): Promise<CloseReport>;
    readonly closed: Promise<CloseReport>;
}
declare const VERSION: string;

// node/calls/record
interface Receipt {
    readonly index: number;
    readonly senderName: string;
    readonly seq: number;
    readonly digest: string;
    readonly epoch: number;
    readonly signers: readonly string[];
    readonly text: string;
}
interface RecordView {
    readonly origin: string;
    readonly firstIndex: number | undefined;
    readonly size: number;
    readonly certified: number;
    readonly missing: number;
    readonly bytes: number;
}

// node/loaded-rules
interface RulesLimits {
    readonly commandFuel: number;
    readonly tickFuel: number;
    readonly migrationFuel: number;
    readonly queryFuel: number;
    readonly memoryMiB: number;
}
interface PublicAccess {
    readonly values?: readonly string[];
    readonly topics?: readonly string[];
    readonly commandBytes?: number;
}

// proof/agreed-rules
interface AgreedRules {
    readonly machine: string;
    readonly since?: number | undefined;
    readonly version: number;
    readonly digest: string;
    readonly engine: number;
    readonly epoch: number;
}

// proof/definition
interface RecordDefinition {
    readonly origin: string;
    readonly keys: readonly Uint8Array[];
    readonly since: number;
    readonly midway: boolean;
}
interface SignatureReport {
    readonly signed: readonly string[];
    readonly missing: readonly string[];
    readonly invalid: readonly string[];
}
interface ApprovalReport {
    readonly approved: readonly string[];
    readonly missing: readonly string[];
    readonly invalid: readonly string[];
    readonly need: number;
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

// proof/recovery
interface RecoveredRecord extends TreeHead {
    readonly ordered: number;
    readonly edge: readonly Uint8Array[];
}
interface RecoveredState {
    readonly name: string;
    readonly index: number;
    readonly root?: string | undefined;
    readonly log?: {
        readonly base: number;
        readonly size: number;
        readonly edge: string;
    } | undefined;
    readonly seal?: {
        readonly version: number;
        readonly now: number;
    } | undefined;
}
interface Recovery extends RecoveredRecord {
    readonly streams: ReadonlyMap<string, number>;
    readonly machines: readonly RecoveredState[];
    readonly topics?: {
        readonly count: number;
        readonly digest: string;
        readonly more?: readonly string[] | undefined;
    } | undefined;
}

// proof/signed-command
interface UnsignedCommand<Command = unknown> {
    readonly log: string;
    readonly client: string;
    readonly id: string;
    readonly expires: number;
    readonly version: number;
    readonly command: Command;
}
interface SignedCommand<Command = unknown> extends UnsignedCommand<Command> {
    readonly signature: string;
}

// proof/tree
interface TreeHead {
    readonly size: number;
    readonly root: Uint8Array;
}

// proof/trie/key
type KeyPart = string | number | boolean;
type Key = readonly KeyPart[];

// proof/trie/proven-events
interface ProvenEvents extends EventPage {
    readonly topic: string;
    readonly receipt?: string;
    readonly proof?: {
        readonly head: TopicHead;
        readonly previous: string;
        readonly paths: readonly string[];
    };
}

// proof/trie/proven-value
interface ProvenValue {
    readonly key: Key;
    readonly value?: unknown;
    readonly proof: string;
    readonly receipt: string;
}

// proof/trie/topic
interface TopicEvent<Value = unknown> {
    readonly topic: string;
    readonly number: number;
    readonly index: number;
    readonly position: number;
    readonly now: number;
    readonly value: Value;
    readonly cursor: string;
}
interface EventsOptions {
    readonly from?: string | undefined;
    readonly signal?: Signal | undefined;
}
interface EventPage {
    readonly events: readonly TopicEvent[];
    readonly cursor: string;
    readonly more: boolean;
}
interface TopicHead {
    readonly first: number;
    readonly hash: string;
    readonly last: number;
    readonly length: number;
}

// protocol/broadcast/bracha
type Phase = 'init' | 'echoed' | 'readied' | 'delivered';

// protocol/protocol
declare const FAULT_CODES: readonly ['not-the-sender', 'equivocation', 'invalid-payload', 'oversized-payload', 'conflicting-echo', 'conflicting-ready', 'conflicting-done', 'conflicting-aux', 'conflicting-conf', 'conflicting-decide', 'bad-coin-share', 'conflicting-count', 'wrong-payload', 'wrong-shard', 'inconsistent-shards', 'future-flood', 'flood', 'malformed-message', 'malformed-status', 'wrong-hash', 'bad-cosignature', 'conflicting-root', 'restarted'];
type FaultCode = (typeof FAULT_CODES)[number];

import { * as v } from 'valibot';
