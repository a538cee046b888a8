import type { Signal } from '../base/index.ts';
import type { Fetch } from '../http/index.ts';
import type { SignedCommand, Signer } from '../proof/index.ts';
import type { CommandOf, ResultOf } from '../replica/index.ts';
import type { Key } from '../state/index.ts';
import type { ClientKey } from './key.ts';

/** Options of `createClient`. */
export interface ClientOptions {
  /** The digest of a definition of the cluster, as 64 hexadecimal digits. It is all that the client trusts. */
  readonly digest: string;
  /** The public listeners of members, one for each, in the order in which they are tried. An object also gives them names. */
  readonly urls: readonly string[] | Readonly<Record<string, string>>;
  /** The name of the state machine. Default: `state`. */
  readonly machine?: string;
  /**
   * The version of the rules that the program was written for. Under another one its commands are refused, and its reads fail.
   * Default: whichever is in force.
   */
  readonly version?: number | undefined;
  /** Signs commands. Reading needs none. */
  readonly key?: ClientKey | undefined;
  /** Called when a member is passed over. */
  readonly onFault?: ((fault: Fault) => void) | undefined;
  /** What `memory()` of an earlier client returned. It is ignored if it belongs to another digest or machine. */
  readonly memory?: string | null | undefined;
  /** How long a member may take before the next one is asked too. Default: 2,000. */
  readonly patienceMs?: number;
  /** How long a read goes on asking. Default: 30,000. */
  readonly timeoutMs?: number;
  /** How long a signed command may take effect, at most 600,000. Default: 60,000. */
  readonly lifetimeMs?: number;
  /** How far the agreed time of a state may be behind the present. `Infinity` accepts every age. Default: 30,000. */
  readonly maxAgeMs?: number;
  /** Milliseconds since 1970. Default: `Date.now`. */
  readonly clock?: () => number;
  /** Default: that of the platform. */
  readonly fetch?: Fetch;
}

/** Why a member was passed over. `docs/client.md` explains each. */
export type FaultKind = 'lied' | 'flooded' | 'stale' | 'withheld' | 'silent' | 'busy' | 'unreachable';

/** What a client has seen of one member. It is no evidence: answers are not signed, so the network may be to blame. */
export interface Fault {
  /** Its name in `urls`, or else its URL. */
  readonly member: string;
  readonly kind: FaultKind;
  /** One line that is safe to print. It may quote the member. */
  readonly detail: string;
}

/** A chain of epochs as the contents of its files, in the form that `followEpochs` of quorumcast/verify takes. */
export interface EpochFiles {
  /** Of the first definition. */
  readonly digest: string;
  readonly definitions: readonly string[];
  readonly handovers: readonly string[];
}

/** Options of one call. */
export interface CallOptions {
  readonly signal?: Signal | undefined;
}

/** Who vouches for an answer, and who brought it. */
interface Vouched {
  readonly machine: string;
  /** The place in the order of the command, or of the last message that the state includes. */
  readonly index: number;
  readonly epoch: number;
  /** The members whose signatures were verified. */
  readonly signers: readonly Signer[];
  /** The text that proves it to others. */
  readonly receipt: string;
  /** The member that answered: its name in `urls`, or else its URL. */
  readonly member: string;
}

/** What came of a command, verified. As JSON it is a file for `quorumcast state verify`. */
export interface Outcome<Result = unknown, Command = unknown> extends Vouched, SignedCommand<Command> {
  readonly result: Result;
  /** The code of the refusal; only in the outcome of a `RefusedError`. */
  readonly refused?: string;
}

/** The value of a key, verified. As JSON it is a file for `quorumcast state verify`. */
export interface ReadValue<Value = unknown> extends Vouched {
  readonly key: Key;
  /** Undefined if the key is proven to have none. */
  readonly value: Value | undefined;
  /** The agreed time of the state, in milliseconds since 1970. */
  readonly now: number;
  readonly proof: string;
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
  /** The name of the member that sent it, and its number in that member's stream. */
  readonly from: string;
  readonly seq: number;
  /** The SHA-256 of the payload, hexadecimal. */
  readonly digest: string;
  /** Undefined only with `payloads: false`. */
  readonly payload: Uint8Array | undefined;
}

type CommandFor<Rules> = unknown extends Rules ? unknown : CommandOf<Rules>;
type OutcomeFor<Rules> = Outcome<unknown extends Rules ? unknown : ResultOf<Rules>, CommandFor<Rules>>;

/** A user's access to one state machine. It holds no connection and no timer between calls, so nothing needs closing. */
export interface Client<Rules = unknown> {
  /**
   * Signs a command, and sends it until a member proves its outcome.
   * @throws RefusedError if it is proven to have had no effect; ClientError, whose `definite` is false once it was sent
   */
  submit(command: CommandFor<Rules>, options?: CallOptions): Promise<OutcomeFor<Rules>>;
  /** The first half of `submit`. The result is JSON, and can be stored before it is sent. */
  sign(command: CommandFor<Rules>, options?: CallOptions): Promise<SignedCommand<CommandFor<Rules>>>;
  /** The second half of `submit`. However often a command is sent, it takes effect at most once. */
  send(signed: SignedCommand<CommandFor<Rules>>, options?: CallOptions): Promise<OutcomeFor<Rules>>;
  /** Reads a key from a state that includes all that this client has written or read before. @throws ClientError */
  get<Value = unknown>(key: Key, options?: CallOptions): Promise<ReadValue<Value>>;
  /** Follows the order without gaps, until the signal fires. @throws ClientError, ForkError */
  ordered(options?: OrderedOptions): AsyncGenerator<OrderedMessage, void>;
  /** The epochs, the machine's beginning and the newest index that this client has seen, for the option `memory` of the next one. */
  memory(): string;
}
