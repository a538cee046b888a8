import type { Signal } from '../../base/signal.ts';
import type { ClientKey } from '../../keys/key.ts';
import type { Signer } from '../../proof/checkpoint.ts';
import type { OutcomeEvents } from '../../proof/events.ts';
import type { SignedCommand } from '../../proof/signed-command.ts';
import type { Key } from '../../proof/trie/key.ts';
import type { EventsOptions, TopicEvent } from '../../proof/trie/topic.ts';
import type {
  ClientQueriesOf,
  CommandOf,
  DryRun,
  QueryResult,
  ResultOf,
  ResultsOf,
  TypedCommand,
  TypedResult,
} from '../machine/executor/rules/rules.ts';
import type { Fetch } from './requests/endpoint.ts';

/** Options of `createClient`. */
export interface ClientOptions {
  /** The digest of a definition of the cluster, as 64 hexadecimal digits. The client trusts nothing else. */
  readonly digest: string;
  /**
   * The URLs of the members' public listeners, one per member, in the order in which they are tried. Shuffle them to spread
   * many users. Pass an object to name them.
   */
  readonly urls: readonly string[] | Readonly<Record<string, string>>;
  /**
   * Whether to use the URLs that verified definitions name, and to follow them when members change. One entry of `urls` that works
   * is then enough. The option `fetch` may add credentials, so it is used only for `urls`: pass `{ fetch }` here to replace the
   * platform's for learned URLs. Default: false.
   */
  readonly learnUrls?: boolean | { readonly fetch: Fetch } | undefined;
  /** The name of the state machine. Default: `state`. */
  readonly machine?: string;
  /**
   * The version of the rules that the program was written for. Under another one its commands are refused, and its reads fail.
   * Default: whichever is in force.
   */
  readonly version?: number | undefined;
  /** The key that signs commands. Reading needs no key. */
  readonly key?: ClientKey | undefined;
  /** Called when the client skips a member because of a fault. */
  readonly onFault?: ((fault: Fault) => void) | undefined;
  /**
   * Called while the client has watches or follows events: with `online` once more than f members answer, and with
   * `offline` when they no longer do. The subscriptions continue by themselves.
   */
  readonly onConnection?: ((state: 'online' | 'offline') => void) | undefined;
  /**
   * The result of an earlier client's `memory()`: the epochs and the newest index that it verified, so that no member can
   * roll this client back. With `learnUrls` it has the members' URLs too. A memory of another digest or machine is ignored.
   */
  readonly memory?: string | null | undefined;
  /**
   * How long a member may take before the next one is asked too, and how long a command waits for the signatures of earlier
   * ones. Default: 2,000.
   */
  readonly patienceMs?: number;
  /**
   * How long each step of a read keeps trying. Default: 30,000. If it is given without `onConnection`, `events` throws in an
   * outage instead of waiting for its end.
   */
  readonly timeoutMs?: number;
  /**
   * How long a signed command stays valid, at most 600,000. It counts from the agreed time of the newest signed state,
   * which can be some seconds old. Default: 60,000.
   */
  readonly lifetimeMs?: number;
  /** How far the agreed time of a state may be behind the present. `Infinity` accepts every age. Default: 30,000. */
  readonly maxAgeMs?: number;
  /** Milliseconds since 1970. Default: `Date.now`. */
  readonly clock?: () => number;
  /**
   * Default: the platform's `fetch`. A response without a stream, as in React Native, is read whole before its length
   * is checked.
   */
  readonly fetch?: Fetch;
}

/** The reason why a member was skipped. `docs/clusters/guides/clients.md#members-that-misbehave` explains each kind. */
export type FaultKind = 'lied' | 'flooded' | 'stale' | 'withheld' | 'silent' | 'busy' | 'unreachable';

/**
 * A failure that a client has seen at one member. A fault is not evidence: answers are not signed, so the network may
 * be to blame.
 */
export interface Fault {
  /** The member's name in `urls`, or else its URL. With `learnUrls`, its name in the definition if that is known. */
  readonly member: string;
  readonly kind: FaultKind;
  /** One line that is safe to print, and that may quote the member. */
  readonly detail: string;
}

/** A chain of epochs as the contents of its files, in the form that `followEpochs` of quorumcast/verify takes. */
export interface EpochFiles {
  /** The digest of the first definition. */
  readonly digest: string;
  readonly definitions: readonly string[];
  readonly handovers: readonly string[];
}

/** Options of one call. */
export interface CallOptions {
  readonly signal?: Signal | undefined;
}

/** The fields common to all verified answers: who signed the answer, and who delivered it. */
interface Vouched {
  readonly machine: string;
  /** The index of the command in the order, or of the last message that the state includes. */
  readonly index: number;
  readonly epoch: number;
  /** The members whose signatures were verified. */
  readonly signers: readonly Signer[];
  /** The text that proves the answer to others. */
  readonly receipt: string;
  /** The member that answered: its name in `urls`, or else its URL. */
  readonly member: string;
}

/** The verified outcome of a command. Its JSON is a valid input file for `quorumcast state verify`. */
export interface Outcome<Result = unknown, Command = unknown>
  extends Vouched,
    SignedCommand<Command>,
    OutcomeEvents {
  readonly result: Result;
  /** The code of the refusal; only in the outcome of a `RefusedError`, or one that was found by its id. */
  readonly refused?: string;
}

/** The verified value of a key. Its JSON is a valid input file for `quorumcast state verify`. */
export interface ReadValue<Value = unknown> extends Vouched {
  readonly key: Key;
  /** Undefined if the key has no value. */
  readonly value: Value | undefined;
  /** The agreed time of the state, in milliseconds since 1970. */
  readonly now: number;
  readonly proof: string;
  /**
   * Set if the key has no value, and a proof of that would disclose a hidden key. More than f members have then stated
   * the absence, `proof` is empty, and the answer convinces nobody else.
   */
  readonly unproven?: true;
}

/** The result of a query, which more than f members have signed. Unlike a receipt, it is no proof for others. */
export interface QueryAnswer<Result = unknown> {
  readonly result: Result;
  /** The index of the last message that the state includes. */
  readonly index: number;
  /** The version of the rules. */
  readonly version: number;
  readonly epoch: number;
  /** The names of the members that have signed. */
  readonly members: readonly string[];
}

/** Options of `ordered`. */
export interface OrderedOptions extends CallOptions {
  /** The index of the first message. Default: the first that the record has. */
  readonly from?: number | 'now';
  /** Whether to fetch payloads. Default: true. */
  readonly payloads?: boolean;
  /** How long to wait when a member has nothing new. Default: 500. */
  readonly pollMs?: number;
}

/** A message of the order, verified. */
export interface OrderedMessage {
  readonly index: number;
  /** The name of the member that sent the message. `seq` is the message's number in that member's stream. */
  readonly from: string;
  readonly seq: number;
  /** The SHA-256 of the payload, hexadecimal. */
  readonly digest: string;
  /** Undefined only with `payloads: false`. */
  readonly payload: Uint8Array | undefined;
}

type CommandFor<Rules, Type> = unknown extends Rules
  ? unknown
  : TypedCommand<CommandOf<Rules>, ResultsOf<Rules>, Type>;
type ResultFor<Rules, Type> = unknown extends Rules
  ? unknown
  : TypedResult<ResultOf<Rules>, ResultsOf<Rules>, Type>;
type OutcomeFor<Rules, Type> = Outcome<ResultFor<Rules, Type>, CommandFor<Rules, Type>>;

type QueryName<Rules> = unknown extends Rules ? string : keyof ClientQueriesOf<Rules> & string;
type QueryFor<Rules, Name> = ClientQueriesOf<Rules>[Name & keyof ClientQueriesOf<Rules>];
type AnswerFor<Rules, Name> = QueryAnswer<
  unknown extends Rules ? unknown : QueryResult<QueryFor<Rules, Name>>
>;
type ArgsOf<Query> = Query extends (view: never, args: infer Args, context: never) => unknown
  ? [Args] extends [never]
    ? undefined
    : Args
  : never;
type WithOptions<Args> = undefined extends Args
  ? [args?: Args, options?: CallOptions]
  : [args: Args, options?: CallOptions];
type QueryRest<Rules, Name> = WithOptions<unknown extends Rules ? unknown : ArgsOf<QueryFor<Rules, Name>>>;

/** The outcome of any command of these rules. Members do not keep its signature. */
export type FoundOutcome<Rules = unknown> = Omit<
  Outcome<
    (unknown extends Rules ? unknown : ResultOf<Rules>) | undefined,
    unknown extends Rules ? unknown : CommandOf<Rules>
  >,
  'signature'
>;

/**
 * A user's access to one state machine. A client holds no connection and no timer between calls and without
 * subscriptions, so it need not be closed.
 */
export interface Client<Rules = unknown> {
  /**
   * Signs a command, and sends it until a member proves its outcome.
   * @throws RefusedError if it is proven to have had no effect; ClientError, whose `definite` is false once it was sent
   */
  submit<Type extends keyof ResultsOf<Rules>>(
    command: CommandFor<Rules, Type>,
    options?: CallOptions,
  ): Promise<OutcomeFor<Rules, Type>>;
  /**
   * Signs a command without sending it: the first half of `submit`. The result is JSON, and can be stored before it is
   * sent.
   */
  sign<Type extends keyof ResultsOf<Rules>>(
    command: CommandFor<Rules, Type>,
    options?: CallOptions,
  ): Promise<SignedCommand<CommandFor<Rules, Type>>>;
  /**
   * Sends a signed command: the second half of `submit`. However often a command is sent, it takes effect at most once.
   */
  send<Type extends keyof ResultsOf<Rules>>(
    signed: SignedCommand<CommandFor<Rules, Type>>,
    options?: CallOptions,
  ): Promise<OutcomeFor<Rules, Type>>;
  /**
   * Asks one member what a command of this client would give now. Nothing is signed, changed or proven, so use the answer
   * as a hint. A refusal is an answer too.
   * @throws ClientError, also if the rules read a key that no member shows
   */
  dryRun<Type extends keyof ResultsOf<Rules>>(
    command: CommandFor<Rules, Type>,
    options?: CallOptions,
  ): Promise<DryRun<ResultFor<Rules, Type>>>;
  /**
   * Finds the verified outcome of a recent command of this client, without sending it again. A refusal has `refused`.
   * A result of undefined proves nothing: the command may still be pending, or be too old.
   * @throws ClientError
   */
  outcome(id: string, options?: CallOptions): Promise<FoundOutcome<Rules> | undefined>;
  /** Reads a key from a state that includes all that this client has written or read before. @throws ClientError */
  get<Value = unknown>(key: Key, options?: CallOptions): Promise<ReadValue<Value>>;
  /**
   * Calls a function of the rules' `clientQueries`, on a state that includes all that this client has written or read
   * before. The request is signed if the client has a key.
   * @throws QueryRefusedError, ClientError
   */
  query<Name extends QueryName<Rules>>(
    name: Name,
    ...rest: QueryRest<Rules, Name>
  ): Promise<AnswerFor<Rules, Name>>;
  /**
   * Yields the result of a query, and a new one whenever it changes, until the signal fires. Changes in quick succession
   * are merged. The loop continues after an outage.
   * @throws QueryRefusedError, also if the rules refuse the query later; ClientError if retrying cannot help
   */
  watch<Name extends QueryName<Rules>>(
    name: Name,
    ...rest: QueryRest<Rules, Name>
  ): AsyncGenerator<AnswerFor<Rules, Name>, void>;
  /**
   * Follows the events of a topic, each verified, once and in order, until the signal fires. A read after an event
   * includes its effects. The loop continues after an outage, unless the client has `timeoutMs` and no `onConnection`.
   * @throws ClientError
   */
  events<Value = unknown>(topic: string, options?: EventsOptions): AsyncGenerator<TopicEvent<Value>, void>;
  /** Follows the order without gaps, until the signal fires. @throws ClientError, ForkError */
  ordered(options?: OrderedOptions): AsyncGenerator<OrderedMessage, void>;
  /**
   * Returns what this client has seen: the epochs, the index after which the machine started, and the newest index.
   * Pass the text to the next client as the option `memory`, so that no member can roll that client back.
   */
  memory(): string;
}
