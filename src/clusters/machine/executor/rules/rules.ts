import type { PublicAccess } from '../../../../node/loaded-rules.ts';
import type { Key } from '../../../../proof/trie/key.ts';

/** The origin of a command. The same at every member. */
export interface CommandContext {
  /** Name of the member that submitted it. */
  readonly from: string;
  /** The command's index in the total order. With `transact`, commands that were submitted together share an index. */
  readonly index: number;
}

/** Rules for a small state that is one object in memory. They must be equal at all members. */
export interface StateMachine<State, Command, Result> {
  /** Distinguishes several state machines in a cluster: 1 to 32 of a-z, 0-9 and "-". Default: `state`. */
  readonly name?: string;
  /** The state before the first command. */
  initial(): State;
  /**
   * Applies one command and returns its result. It may change `state` in place. It must do the same at every member: no
   * clock, no randomness, no external data. If it throws, the command is refused at all members, so check before you change
   * anything. Members may lie: `command` can be any JSON value.
   */
  apply(state: State, command: Command, context: CommandContext): Result;
  /** Converts the state to JSON, and back. Default: unchanged. */
  save?(state: State): unknown;
  load?(saved: unknown): State;
  /** Stands for the source text of `apply` when a member looks for edits at its start. */
  readonly fingerprint?: string;
}

/** Which entries `range` returns. */
export interface RangeOptions {
  /** Only keys that begin with these parts. Default: all keys. */
  readonly prefix?: Key | undefined;
  /** Only keys after this one: the last key of the previous page. */
  readonly after?: Key | undefined;
  /** Only keys before this one. With `reverse`, this takes the last key of the previous page. */
  readonly before?: Key | undefined;
  /** Whether to begin with the greatest key. `after` and `before` keep their meaning. Default: false. */
  readonly reverse?: boolean | undefined;
  /** The maximum number of entries, up to 10,000. Without a limit, a range of more than 10,000 entries throws. */
  readonly limit?: number | undefined;
}

/** A key and its value. */
export interface StateEntry<Value = unknown> {
  readonly key: Key;
  readonly value: Value;
}

/**
 * Reads the state. Values are copies, so modifying one does not affect the state. A view is valid only until the
 * function that received it returns.
 */
export interface StateView {
  /** The value of a key; undefined if it has none. */
  get<Value = unknown>(key: Key): Value | undefined;
  /** Entries in the order of their keys. */
  range<Value = unknown>(options?: RangeOptions): StateEntry<Value>[];
}

/** Reads and changes the state. A transaction sees its own writes, and an exception discards all of them. */
export interface Transaction extends StateView {
  /** Sets a key to a JSON value. */
  put(key: Key, value: unknown): void;
  /** Removes a key, if it exists. */
  delete(key: Key): void;
  /**
   * Emits an event, which subscribers of the topic get if the transaction succeeds. A topic has 1 to 128 of A-Z, a-z, 0-9
   * and `_.:/-`, and a value is JSON of up to 16 KiB. `initial` and `migrate` cannot emit.
   */
  emit(topic: string, value: unknown): void;
  /**
   * Sets a deadline: `onWake` is called with `key` once the agreed time has reached `time`, in milliseconds since 1970.
   * Setting a deadline that is already pending has no effect.
   */
  wakeAt(time: number, key: Key): void;
}

/** The context that `transact`, `onTick`, `onWake` and `migrate` all receive. */
export interface RulesContext {
  /**
   * Writes a line to this member's log. The call has no effect on the state and never throws. Excess lines are dropped.
   */
  readonly log: (text: string) => void;
}

/** Information about a command besides its content. The values are the same at every member. */
export interface TransactContext extends CommandContext, RulesContext {
  /**
   * The name of the member that submitted the command, or the key of the client that signed it. Never the relaying
   * member.
   */
  readonly from: string;
  /**
   * The key of the client that signed the command, as 64 hexadecimal digits; undefined for a member's command. Anybody
   * can create keys.
   */
  readonly client?: string | undefined;
  /** The member that relayed a client's command. Any member that sees the command can relay it. */
  readonly via?: string | undefined;
  /**
   * The agreed time in milliseconds since 1970. The time never decreases, except through `resetTime`. Reading it throws
   * unless the rules have `clients`, `onWake`, `onTick` or `tickMs`.
   */
  readonly now: number;
  /**
   * Returns a new id of 32 hexadecimal digits at each call. Members can predict the ids, so do not use them as secrets
   * or as random numbers.
   */
  readonly id: () => string;
}

/** The context that `onWake` receives. */
export interface WakeContext extends RulesContext {
  /** The agreed time, which is at or after the deadline. */
  readonly now: number;
}

/** The context that `migrate` receives. */
export interface MigrationContext extends RulesContext {
  /** The last state of the previous version if that was a plain object. Do not modify it. */
  readonly state: unknown;
}

/** The part of Standard Schema 1 (standardschema.dev) that is used here. Valibot, zod and ArkType implement it. */
export interface CommandSchema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => unknown;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** Named functions that read the state of one member. */
export type Queries = Readonly<Record<string, (view: StateView, ...args: never[]) => unknown>>;

/** Who asks a query of `clientQueries`. */
export interface ClientQueryContext {
  /** The key that signed the request, as 64 hexadecimal digits; undefined for a client without a key. */
  readonly client: string | undefined;
}

/** Named functions that answer clients. Anybody can call them, and `args` can be any JSON value. */
export type ClientQueries = Readonly<
  Record<string, (view: StateView, args: never, context: ClientQueryContext) => unknown>
>;

/** Rules for a state of ordered keys on disk. They must be equal at all members, and synchronous. */
export interface TransactRules<
  Command = unknown,
  Result = unknown,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends ClientQueries = ClientQueries,
> {
  /** Distinguishes several state machines in a cluster: 1 to 32 of a-z, 0-9 and "-". Default: `state`. */
  readonly name?: string;
  /**
   * A synchronous [Standard Schema](https://standardschema.dev) for commands, such as one of valibot, zod, ArkType or Joi.
   * Those of Yup (asynchronous) and Effect 3 (reads the clock) are refused at the start. Commands that fail the schema
   * are refused before `transact` sees them. The schema also gives the types. Without one, a faulty member's command can
   * be any JSON value.
   */
  readonly command?: CommandSchema<Input, Command>;
  /** Writes the state before the first command. Only the `initial` of version 1 is called. */
  initial?(tx: Transaction): void;
  /** Applies one command and returns its result, as JSON or undefined. Throw a `Refusal` to refuse it. */
  transact(tx: Transaction, command: Command, context: TransactContext): Result;
  /** Named functions `(view, ...args)` that read the state of this member. */
  readonly queries?: Named;
  /**
   * Named functions `(view, args, { client })` that clients call with `query` and `watch`. They may read every key, so
   * they decide who sees what. Each returns JSON or throws a `Refusal`, and must be deterministic. Needs `clients: true`.
   */
  readonly clientQueries?: Asked;
  /**
   * The interval at which members exchange their clocks to agree on `context.now`. With 0 they do so only when the
   * time is needed. Default: 1,000 with `onTick`, otherwise 0 with `clients` or `onWake`, otherwise never.
   */
  readonly tickMs?: number;
  /**
   * Called when the agreed time has reached another multiple of `tickMs`. To get `context`, declare three parameters
   * without defaults.
   */
  onTick?(tx: Transaction, now: number, context: RulesContext): void;
  /** Called once for each deadline of `tx.wakeAt`, in a transaction of its own. */
  onWake?(tx: Transaction, key: Key, context: WakeContext): void;
  /**
   * Whether the machine also accepts commands signed by clients, which any member may relay.
   * Default: false.
   */
  readonly clients?: boolean;
  /**
   * The keys and topics that anybody may read, and the longest command of a client. The test cluster, `dev` and `run` all
   * obey it, unless an operator sets other values. Without it, `run` shows nothing, whereas the other two show everything.
   */
  readonly publicAccess?: PublicAccess;
  /**
   * Whether values may contain numbers that are not safe integers. Otherwise such a number refuses the command, so count
   * in cents. Default: false.
   */
  readonly fractions?: boolean;
  /**
   * Converts the state of the previous version, a part at each call. `cursor` is undefined at first, and then what the last
   * call returned. Undefined or null ends the migration. Agreed rules need the next `stateVersion` with each new one.
   */
  migrate?(tx: Transaction, cursor: unknown, context: MigrationContext): unknown;
  /**
   * For agreed rules: the version of the layout of keys and values that the
   * rules expect. `migrate` runs only if this is one more than the layout version of the stored state. Default: 1.
   */
  readonly stateVersion?: number;
  /**
   * Whether the change to this version resets the agreed time. Use it after wrong clocks have moved that time far
   * ahead. Default: false.
   */
  readonly resetTime?: boolean;
  /**
   * Members change to this version only if their fingerprints are equal. Default: a digest of the source text of the
   * version's functions.
   */
  readonly fingerprint?: string;
}

type Transact<Command, Result> = TransactRules<Command, Result>['transact'];

/** The members of a union whose `type` can be `Type`. */
type OfType<Command, Type> = Command extends { readonly type: infer Own }
  ? Type extends Own
    ? Command
    : never
  : never;

type TypeOf<Command> = Command extends { readonly type: infer Type extends string } ? Type : never;

/** One function like `transact` for each `type` of command. */
export type Handlers<Command> = [TypeOf<Command>] extends [never]
  ? never
  : {
      readonly [Type in TypeOf<Command>]: (
        tx: Transaction,
        command: OfType<Command, Type>,
        context: TransactContext,
      ) => unknown;
    };

/** Rules whose `transact` has one function for each `type` of command, so that each has its own type of result. */
export interface HandlerRules<
  Command,
  Table,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends ClientQueries = ClientQueries,
> extends Omit<TransactRules<Command, unknown, Named, Input, Asked>, 'command' | 'transact'> {
  /** A schema for commands, which are objects with a `type`. */
  readonly command: CommandSchema<Input, Command>;
  /**
   * A function for each `type`. A type that the schema accepts and that has no function is an error in TypeScript, and
   * is refused with `exception`. `ResultsOf<typeof rules>` has the results by type.
   */
  readonly transact: Table;
}

/** One version of the rules, with any types of commands and results. */
export type RulesVersion =
  | TransactRules<never, unknown, Queries, unknown>
  | TransactRules<unknown, unknown, Queries, unknown>
  | { transact(tx: Transaction, command: never, context: TransactContext): unknown }
  | HandlerRules<unknown, Readonly<Record<string, Transact<never, unknown>>>>
  | StateMachine<unknown, never, unknown>;

/** Rules with several versions. All members change from one version to the next at the same index. */
export interface VersionedRules<Versions = Readonly<Record<number, RulesVersion>>> {
  /** The name of the state machine, as in `TransactRules`. */
  readonly name?: string;
  /**
   * The versions, under consecutive numbers. Rules without `versions` are version 1. Only version 1 may be a plain
   * object.
   */
  readonly versions: Versions;
  /** Allows a change of version without the members that are not ready, if a quorum allows it too. Default: false. */
  readonly force?: boolean;
}

type VersionsOf<Rules> = Rules extends { readonly versions: infer All } ? All[keyof All] : Rules;

type InputOf<One> = One extends { transact(tx: never, command: infer Command, context: never): unknown }
  ? One extends { readonly command?: CommandSchema<infer Input, unknown> }
    ? unknown extends Input
      ? Command
      : Input
    : Command
  : One extends { apply(state: never, command: infer Command, context: never): unknown }
    ? Command
    : One extends { readonly command: CommandSchema<infer Input, unknown> }
      ? Input
      : never;

type OutputOf<One, Type = string> = One extends { transact(...args: never[]): infer Result }
  ? Result
  : One extends { apply(...args: never[]): infer Result }
    ? Result
    : One extends { readonly transact: infer Table }
      ? QueryResult<Table[Type & keyof Table]>
      : never;

type HandledBy<One> = One extends { readonly transact: infer Table } ? keyof Table : never;

/** The result of each `type` of command, in any version; `unknown` unless a version has a function for each type. */
export type ResultsOf<Rules> = [HandledBy<VersionsOf<Rules>>] extends [never]
  ? unknown
  : 0 extends 1 & Rules
    ? unknown
    : { [Type in TypeOf<CommandOf<Rules>>]: OutputOf<VersionsOf<Rules>, Type> };

/** The type of a command argument, with its `type` field exposed as `Type` so that the compiler can infer it. */
export type TypedCommand<Command, Results, Type> = Results extends object
  ? Command extends { readonly type: string }
    ? Command & { readonly type: Type }
    : Command
  : Command;

/** The result of a command of this `Type`, or `Result` if it can have any type. */
export type TypedResult<Result, Results, Type> = Results extends object
  ? keyof Results extends Type
    ? Result
    : Results[Type & keyof Results]
  : Result;

/**
 * The named queries of one version of the rules. Rules without queries have the general type `Queries`, which would
 * allow any name, so they give `never`.
 */
type NamedOf<One> = One extends { readonly queries?: infer Named extends Queries }
  ? string extends keyof Named
    ? never
    : Named
  : never;

type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never;

/** What `submit` takes under these rules, in some version. */
export type CommandOf<Rules> = InputOf<VersionsOf<Rules>>;

/** What `submit` resolves to. */
export type ResultOf<Rules> = OutputOf<VersionsOf<Rules>>;

/** The queries of all versions. */
export type QueriesOf<Rules> = Intersection<NamedOf<VersionsOf<Rules>>>;

type AskedOf<One> = One extends { readonly clientQueries?: infer Asked extends ClientQueries }
  ? string extends keyof Asked
    ? never
    : Asked
  : never;

/** The client queries of all versions. */
export type ClientQueriesOf<Rules> = Intersection<AskedOf<VersionsOf<Rules>>>;

/** What `query` takes after the name of this query. */
export type QueryArguments<Query> = Query extends (view: never, ...args: infer Args) => unknown
  ? Args
  : never;

/** What `query` returns for this query. */
export type QueryResult<Query> = Query extends (...args: never[]) => infer Result ? Result : never;

type WithOptionalLog<Context extends RulesContext> = Omit<Context, 'log'> & Partial<Pick<Context, 'log'>>;

/**
 * Lets a test, or the next version, call the functions of rules without passing `log`. Unlike an interface, an alias
 * needs no export for programs that emit declarations. `log` stays optional for programs that name the context's type,
 * and the rest parameter lets a wrapper of `onTick` take a context.
 */
type CallableWithoutLog<Command, Result> = {
  transact(tx: Transaction, command: Command, context: WithOptionalLog<TransactContext>): Result;
  onTick?(tx: Transaction, now: number, ...none: never[]): void;
  migrate?(tx: Transaction, cursor: unknown, context: WithOptionalLog<MigrationContext>): unknown;
};

/**
 * Returns its argument. Use it to infer the types of rules that are written outside the call of `replicate`.
 * @example
 * A module of rules, for `quorumcast rules build` or `replicate`. A faulty member can send any JSON, so the schema comes first.
 * ```ts
 * import { defineRules, Refusal } from 'quorumcast';
 * import * as v from 'valibot';
 *
 * export default defineRules({
 *   name: 'seats',
 *   command: v.object({ seat: v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(500)) }),
 *   transact(tx, { seat }, { from }) {
 *     if (tx.get(['seat', seat]) !== undefined) throw new Refusal('taken', `seat ${seat} is taken`);
 *     tx.put(['seat', seat], from);
 *     return seat;
 *   },
 *   queries: { holder: (view, seat: number) => view.get<string>(['seat', seat]) },
 * });
 * ```
 */
export function defineRules<
  Command,
  Result,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends ClientQueries = ClientQueries,
>(
  rules: TransactRules<Command, Result, Named, Input, Asked>,
): TransactRules<Command, Result, Named, Input, Asked> & CallableWithoutLog<Command, Result>;
/** Returns its argument, and infers the types of rules that have one function for each `type` of command. */
export function defineRules<
  Command,
  Table extends Handlers<Command>,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends ClientQueries = ClientQueries,
>(
  rules: HandlerRules<Command, Table, Named, Input, Asked>,
): HandlerRules<Command, Table, Named, Input, Asked>;
/**
 * An overload that accepts both forms of `transact`. It comes last because TypeScript reports type errors against the
 * last overload.
 */
export function defineRules<
  Command,
  Result,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends ClientQueries = ClientQueries,
>(
  rules: Omit<TransactRules<Command, Result, Named, Input, Asked>, 'transact'> & {
    readonly transact: Transact<Command, Result> | Handlers<Command>;
  },
): TransactRules<Command, Result, Named, Input, Asked>;
export function defineRules(rules: unknown): unknown {
  return rules;
}

/**
 * The outcome that a command would have if it were applied next. This is one member's unsigned claim, and the state may
 * change before the command is ordered.
 */
export interface DryRun<Result = unknown> {
  readonly dryRun: true;
  /** The member that ran the command. */
  readonly member: string;
  /** The last index of the order that this member's state included. */
  readonly index: number;
  /** The version of the rules. */
  readonly version: number;
  /** The result that the command would return; absent if it would be refused. */
  readonly result?: Result;
  /** The events that the command would emit, if any. A public listener omits the topics that it does not expose. */
  readonly events?: readonly { readonly topic: string; readonly value: unknown }[];
  /** The code and the message of the refusal. */
  readonly refused?: string;
  readonly message?: string;
}
