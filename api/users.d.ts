// What `quorumcast/users` exports, and what that leads to. Written by `npm run api`.

export {
  User,
  UserContext,
  UserQueryContext,
  UsersOptions,
  withUsers,
};

// clusters/machine/executor/rules/rules
interface CommandContext {
    readonly from: string;
    readonly index: number;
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
interface HandlerRules<Command, Table, Named extends Queries = Queries, Input = Command, Asked extends ClientQueries = ClientQueries> extends Omit<TransactRules<Command, unknown, Named, Input, Asked>, 'command' | 'transact'> {
    readonly command: CommandSchema<Input, Command>;
    readonly transact: Table;
}

// clusters/machine/users/commands
interface UsersOptions {
    readonly claims?: readonly string[];
    readonly sessionsMax?: number;
}

// clusters/machine/users/terms
interface User {
    readonly id: string;
    readonly member: string;
    readonly roles: readonly string[];
    readonly claims: Readonly<Record<string, string>>;
    readonly endsAt: number;
}

// clusters/machine/users/with-users
interface UserContext extends TransactContext {
    readonly user: User | undefined;
}
interface UserQueryContext extends ClientQueryContext {
    readonly user: User | undefined;
}
type UserQueries = Readonly<Record<string, (view: StateView, args: never, context: UserQueryContext) => unknown>>;
type OfType<Command, Type> = Command extends {
    readonly type: infer Own;
} ? Type extends Own ? Command : never : never;
type UserHandlers<Command> = [Command] extends [{
    readonly type: infer Types extends string;
}] ? {
    readonly [Type in Types]: (tx: Transaction, command: OfType<Command, Type>, context: UserContext) => unknown;
} : never;
type Wrapped<Table, Context> = {
    readonly [Name in keyof Table]: Table[Name] extends (state: infer State, input: infer Input, context: never) => infer Result ? (state: State, input: Input, context: Context) => Result : never;
};
type RulesWith<Command, Named extends Queries, Input, Asked, Transact> = Omit<TransactRules<Command, unknown, Named, Input>, 'transact' | 'clientQueries' | 'clients'> & {
    readonly clients?: boolean;
    readonly transact: Transact;
    readonly clientQueries?: Asked;
};
declare function withUsers<Command, Result, Named extends Queries = Queries, Input = Command, Asked extends UserQueries = Record<never, never>>(rules: RulesWith<Command, Named, Input, Asked & UserQueries, (tx: Transaction, command: Command, context: UserContext) => Result>, options?: UsersOptions): TransactRules<Command, Result, Named, Input, Wrapped<Asked, ClientQueryContext>>;
declare function withUsers<Command, Table extends UserHandlers<Command>, Named extends Queries = Queries, Input = Command, Asked extends UserQueries = Record<never, never>>(rules: RulesWith<Command, Named, Input, Asked & UserQueries, Table>, options?: UsersOptions): HandlerRules<Command, Wrapped<Table, TransactContext>, Named, Input, Wrapped<Asked, ClientQueryContext>>;

// node/loaded-rules
interface PublicAccess {
    readonly values?: readonly string[];
    readonly topics?: readonly string[];
    readonly commandBytes?: number;
}

// proof/trie/key
type KeyPart = string | number | boolean;
type Key = readonly KeyPart[];
