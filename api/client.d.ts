// What `quorumcast/client` exports, and what that leads to. Written by `npm run api`.

export {
  CallOptions,
  Client,
  ClientError,
  ClientKey,
  ClientOptions,
  DryRun,
  EventsOptions,
  Fault,
  FaultKind,
  Fetch,
  ForkError,
  FoundOutcome,
  Key,
  LocalKey,
  OrderedMessage,
  OrderedOptions,
  Outcome,
  ProofError,
  QueryAnswer,
  QueryRefusedError,
  QuorumcastError,
  ReadValue,
  RefusedError,
  SignedCommand,
  Signer,
  TopicEvent,
  UsageError,
  createClient,
  generateKey,
  loadKey,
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

// clusters/client/client
declare function createClient<Rules = unknown>(options: ClientOptions): Client<Rules>;

// clusters/client/errors
declare class ClientError extends QuorumcastError {
    readonly faults: readonly Fault[];
    readonly signed: SignedCommand | undefined;
    readonly evidence?: readonly [EpochFiles, EpochFiles];
    constructor(code: QuorumcastErrorCode, message: string, details: ErrorDetails & {
        readonly faults?: readonly Fault[];
        readonly signed?: SignedCommand | undefined;
        readonly evidence?: readonly [EpochFiles, EpochFiles] | undefined;
    });
}
declare class RefusedError extends QuorumcastError {
    readonly refused: string;
    readonly outcome: Outcome<undefined>;
    readonly unsignedMessage: string | undefined;
    constructor(refused: string, outcome: Outcome<undefined>, details?: Pick<ErrorDetails, 'hint' | 'retryable'> & {
        readonly unsignedMessage?: string | undefined;
    });
}
declare class QueryRefusedError extends QuorumcastError {
    readonly refused: string;
    readonly index: number;
    constructor(name: string, refused: string, { index, message, cause, }: {
        readonly index: number;
        readonly message?: string;
        readonly cause?: unknown;
    });
}

// clusters/client/requests/endpoint
interface FetchInit {
    readonly method: string;
    readonly headers: Record<string, string>;
    readonly body?: Uint8Array<ArrayBuffer> | string;
    readonly signal: AbortSignal;
    readonly redirect: 'manual';
}
interface FetchResponse {
    readonly status: number;
    readonly headers: {
        get(name: string): string | null;
    };
    readonly body: {
        getReader(): {
            read(): Promise<{
                readonly done?: boolean;
                readonly value?: Uint8Array | undefined;
            }>;
        };
    } | null;
}
type Fetch = (url: string, init: FetchInit) => Promise<FetchResponse>;

// clusters/client/types
interface ClientOptions {
    readonly digest: string;
    readonly urls: readonly string[] | Readonly<Record<string, string>>;
    readonly learnUrls?: boolean | {
        readonly fetch: Fetch;
    } | undefined;
    readonly machine?: string;
    readonly version?: number | undefined;
    readonly key?: ClientKey | undefined;
    readonly onFault?: ((fault: Fault) => void) | undefined;
    readonly onConnection?: ((state: 'online' | 'offline') => void) | undefined;
    readonly memory?: string | null | undefined;
    readonly patienceMs?: number;
    readonly timeoutMs?: number;
    readonly lifetimeMs?: number;
    readonly maxAgeMs?: number;
    readonly clock?: () => number;
    readonly fetch?: Fetch;
}
type FaultKind = 'lied' | 'flooded' | 'stale' | 'withheld' | 'silent' | 'busy' | 'unreachable';
interface Fault {
    readonly member: string;
    readonly kind: FaultKind;
    readonly detail: string;
}
interface EpochFiles {
    readonly digest: string;
    readonly definitions: readonly string[];
    readonly handovers: readonly string[];
}
interface CallOptions {
    readonly signal?: Signal | undefined;
}
interface Vouched {
    readonly machine: string;
    readonly index: number;
    readonly epoch: number;
    readonly signers: readonly Signer[];
    readonly receipt: string;
    readonly member: string;
}
interface Outcome<Result = unknown, Command = unknown> extends Vouched, SignedCommand<Command>, OutcomeEvents {
    readonly result: Result;
    readonly refused?: string;
}
interface ReadValue<Value = unknown> extends Vouched {
    readonly key: Key;
    readonly value: Value | undefined;
    readonly now: number;
    readonly proof: string;
    readonly unproven?: true;
}
interface QueryAnswer<Result = unknown> {
    readonly result: Result;
    readonly index: number;
    readonly version: number;
    readonly epoch: number;
    readonly members: readonly string[];
}
interface OrderedOptions extends CallOptions {
    readonly from?: number | 'now';
    readonly payloads?: boolean;
    readonly pollMs?: number;
}
interface OrderedMessage {
    readonly index: number;
    readonly from: string;
    readonly seq: number;
    readonly digest: string;
    readonly payload: Uint8Array | undefined;
}
type CommandFor<Rules, Type> = unknown extends Rules ? unknown : TypedCommand<CommandOf<Rules>, ResultsOf<Rules>, Type>;
type ResultFor<Rules, Type> = unknown extends Rules ? unknown : TypedResult<ResultOf<Rules>, ResultsOf<Rules>, Type>;
type OutcomeFor<Rules, Type> = Outcome<ResultFor<Rules, Type>, CommandFor<Rules, Type>>;
type QueryName<Rules> = unknown extends Rules ? string : keyof ClientQueriesOf<Rules> & string;
type QueryFor<Rules, Name> = ClientQueriesOf<Rules>[Name & keyof ClientQueriesOf<Rules>];
type AnswerFor<Rules, Name> = QueryAnswer<unknown extends Rules ? unknown : QueryResult<QueryFor<Rules, Name>>>;
type ArgsOf<Query> = Query extends (view: never, args: infer Args, context: never) => unknown ? [Args] extends [never] ? undefined : Args : never;
type WithOptions<Args> = undefined extends Args ? [args?: Args, options?: CallOptions] : [args: Args, options?: CallOptions];
type QueryRest<Rules, Name> = WithOptions<unknown extends Rules ? unknown : ArgsOf<QueryFor<Rules, Name>>>;
type FoundOutcome<Rules = unknown> = Omit<Outcome<(unknown extends Rules ? unknown : ResultOf<Rules>) | undefined, unknown extends Rules ? unknown : CommandOf<Rules>>, 'signature'>;
interface Client<Rules = unknown> {
    submit<Type extends keyof ResultsOf<Rules>>(command: CommandFor<Rules, Type>, options?: CallOptions): Promise<OutcomeFor<Rules, Type>>;
    sign<Type extends keyof ResultsOf<Rules>>(command: CommandFor<Rules, Type>, options?: CallOptions): Promise<SignedCommand<CommandFor<Rules, Type>>>;
    send<Type extends keyof ResultsOf<Rules>>(signed: SignedCommand<CommandFor<Rules, Type>>, options?: CallOptions): Promise<OutcomeFor<Rules, Type>>;
    dryRun<Type extends keyof ResultsOf<Rules>>(command: CommandFor<Rules, Type>, options?: CallOptions): Promise<DryRun<ResultFor<Rules, Type>>>;
    outcome(id: string, options?: CallOptions): Promise<FoundOutcome<Rules> | undefined>;
    get<Value = unknown>(key: Key, options?: CallOptions): Promise<ReadValue<Value>>;
    query<Name extends QueryName<Rules>>(name: Name, ...rest: QueryRest<Rules, Name>): Promise<AnswerFor<Rules, Name>>;
    watch<Name extends QueryName<Rules>>(name: Name, ...rest: QueryRest<Rules, Name>): AsyncGenerator<AnswerFor<Rules, Name>, void>;
    events<Value = unknown>(topic: string, options?: EventsOptions): AsyncGenerator<TopicEvent<Value>, void>;
    ordered(options?: OrderedOptions): AsyncGenerator<OrderedMessage, void>;
    memory(): string;
}

// clusters/machine/executor/rules/rules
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
interface CommandSchema<Input = unknown, Output = Input> {
    readonly '~standard': {
        readonly validate: (value: unknown) => unknown;
        readonly types?: {
            readonly input: Input;
            readonly output: Output;
        } | undefined;
    };
}
interface ClientQueryContext {
    readonly client: string | undefined;
}
type ClientQueries = Readonly<Record<string, (view: StateView, args: never, context: ClientQueryContext) => unknown>>;
type TypeOf<Command> = Command extends {
    readonly type: infer Type extends string;
} ? Type : never;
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
type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (all: infer All) => void ? All : never;
type CommandOf<Rules> = InputOf<VersionsOf<Rules>>;
type ResultOf<Rules> = OutputOf<VersionsOf<Rules>>;
type AskedOf<One> = One extends {
    readonly clientQueries?: infer Asked extends ClientQueries;
} ? string extends keyof Asked ? never : Asked : never;
type ClientQueriesOf<Rules> = Intersection<AskedOf<VersionsOf<Rules>>>;
type QueryResult<Query> = Query extends (...args: never[]) => infer Result ? Result : never;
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

// keys/key
interface ClientKey {
    readonly publicKey: string;
    sign(bytes: Uint8Array): Uint8Array | Promise<Uint8Array>;
}
interface LocalKey extends ClientKey {
    save(): string;
}
declare function generateKey(): LocalKey;
declare function loadKey(saved: string | Uint8Array): LocalKey;

// proof/checkpoint
interface Signer {
    readonly name: string;
    readonly time: number;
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

// proof/trie/key
type KeyPart = string | number | boolean;
type Key = readonly KeyPart[];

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
