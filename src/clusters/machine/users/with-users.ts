// Wraps an application's rules, so that they know who has signed in. The build bundles this like any library: the
// engine knows nothing of users, and a replay needs no provider.
import type { Key } from '../../../proof/trie/key.ts';
import type { FunctionRules } from '../executor/rules/handlers.ts';
import type {
  ClientQueryContext,
  CommandSchema,
  HandlerRules,
  Queries,
  StateView,
  TransactContext,
  Transaction,
  TransactRules,
  WakeContext,
} from '../executor/rules/rules.ts';
import { type UsersOptions, usersHandlers } from './commands.ts';
import { accountOf, listUsers, Sessions, sessionOf, userOf } from './sessions.ts';
import {
  CLAIMS_MAX,
  LIST_QUERY,
  ME_QUERY,
  STATUS_QUERY,
  USERS,
  USERS_FORMAT,
  type User,
  type UsersStatus,
} from './terms.ts';

/** The context of a command under `withUsers`. */
export interface UserContext extends TransactContext {
  /**
   * The user whose key has signed the command; undefined for a member's command, and for a key that has not signed in.
   * If the key's session has ended, reading this refuses the command with `signed-out`.
   */
  readonly user: User | undefined;
}

/** The context of a client's query under `withUsers`. A key whose session has ended is refused with `signed-out`. */
export interface UserQueryContext extends ClientQueryContext {
  /** The user whose key has signed the query; undefined for a client that has not signed in. */
  readonly user: User | undefined;
}

type UserQueries = Readonly<
  Record<string, (view: StateView, args: never, context: UserQueryContext) => unknown>
>;

type OfType<Command, Type> = Command extends { readonly type: infer Own }
  ? Type extends Own
    ? Command
    : never
  : never;

type UserHandlers<Command> = [Command] extends [{ readonly type: infer Types extends string }]
  ? {
      readonly [Type in Types]: (
        tx: Transaction,
        command: OfType<Command, Type>,
        context: UserContext,
      ) => unknown;
    }
  : never;

/** The same functions, as the machine calls them. */
type Wrapped<Table, Context> = {
  readonly [Name in keyof Table]: Table[Name] extends (
    state: infer State,
    input: infer Input,
    context: never,
  ) => infer Result
    ? (state: State, input: Input, context: Context) => Result
    : never;
};

type RulesWith<Command, Named extends Queries, Input, Asked, Transact> = Omit<
  TransactRules<Command, unknown, Named, Input>,
  'transact' | 'clientQueries' | 'clients'
> & {
  readonly clients?: boolean;
  readonly transact: Transact;
  readonly clientQueries?: Asked;
};

const SESSIONS_MAX = 20_000;

/**
 * Use this in place of `defineRules` for rules whose users sign in. Commands and client queries then get `context.user`.
 * The rules need `clients: true`. Keys, deadlines, types of commands and names of queries that begin with `$users` or `_users` are taken.
 * @throws TypeError for invalid options, and for rules without `clients: true`
 * @example
 * Each organisation has its own notes, which its editors write.
 * ```ts
 * import { Refusal } from 'quorumcast';
 * import { withUsers } from 'quorumcast/users';
 * import * as v from 'valibot';
 *
 * export default withUsers({
 *   clients: true,
 *   command: v.pipe(v.string(), v.maxLength(200)),
 *   transact(tx, text, { user }) {
 *     if (!user?.roles.includes('editor')) throw new Refusal('not-allowed');
 *     tx.put(['note', user.member], { text, by: user.id });
 *   },
 *   clientQueries: { note: (view, _, { user }) => user && view.get(['note', user.member]) },
 * });
 * ```
 */
export function withUsers<
  Command,
  Result,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends UserQueries = Record<never, never>,
>(
  rules: RulesWith<
    Command,
    Named,
    Input,
    Asked & UserQueries,
    (tx: Transaction, command: Command, context: UserContext) => Result
  >,
  options?: UsersOptions,
): TransactRules<Command, Result, Named, Input, Wrapped<Asked, ClientQueryContext>>;
/** The same for rules that have one function for each `type` of command. */
export function withUsers<
  Command,
  Table extends UserHandlers<Command>,
  Named extends Queries = Queries,
  Input = Command,
  Asked extends UserQueries = Record<never, never>,
>(
  rules: RulesWith<Command, Named, Input, Asked & UserQueries, Table>,
  options?: UsersOptions,
): HandlerRules<Command, Wrapped<Table, TransactContext>, Named, Input, Wrapped<Asked, ClientQueryContext>>;
export function withUsers(given: unknown, options: UsersOptions = {}): unknown {
  const rules = given as FunctionRules;
  const settings = settingsOf(options);
  if (rules?.transact === undefined)
    throw new TypeError(
      'withUsers takes rules with `transact`; with `versions`, wrap each version that has users',
    );
  if (rules.clients !== true) throw new TypeError('withUsers needs rules with `clients: true`');
  const own: Readonly<Record<string, Call>> = usersHandlers(settings);
  const isOwn = (command: unknown): boolean => {
    const type = (command as { readonly type?: unknown } | null)?.type;
    return typeof type === 'string' && Object.hasOwn(own, type);
  };
  const { transact, command, onWake, onTick, migrate, queries, clientQueries } = rules;
  const handler =
    (inner: Call, self: unknown): Call =>
    (tx: Transaction, input: { readonly type: string }, context: TransactContext) =>
      isOwn(input)
        ? (own[input.type] as Call)(...([tx, input, context] as never[]))
        : Reflect.apply(inner, self, [guarded(tx), input, withUser(tx, context)]);
  const query =
    (inner: Call): Call =>
    (view: StateView, args: unknown, { client }: ClientQueryContext) =>
      Reflect.apply(inner, clientQueries, [view, args, { client, user: userOf(view, client) }]);
  function wake(tx: Transaction, key: Key, context: WakeContext): unknown {
    if (key[0] === USERS) return new Sessions(tx, context.now, settings.sessionsMax).wake(String(key[1]));
    if (onWake === undefined) throw new TypeError('these rules have set a deadline, and have no `onWake`');
    return onWake.call(rules, guarded(tx), key, context);
  }
  return Object.assign(Object.create(Object.getPrototypeOf(rules)), rules, {
    command: command && admitting(command, isOwn),
    transact:
      typeof transact === 'function'
        ? wrap(transact, (inner) => handler(inner, rules))
        : { ...wrapEach(transact, (inner) => handler(inner, transact)), ...own },
    onWake: onWake === undefined ? wake : wrap(onWake, () => wake),
    ...(onTick && { onTick: behind(guarded, onTick, rules) }),
    // A migration may delete such keys, which rules without users may have left.
    ...(migrate && { migrate: behind((tx) => ({ ...guarded(tx), delete: tx.delete }), migrate, rules) }),
    clientQueries: {
      ...wrapEach(clientQueries, query),
      [ME_QUERY]: (view: StateView, _: unknown, { client }: ClientQueryContext) => sessionOf(view, client),
    },
    queries: {
      ...queries,
      [STATUS_QUERY]: (view: StateView, member: string): UsersStatus => ({
        format: USERS_FORMAT,
        claims: settings.claims,
        fingerprint: accountOf(view, member).fingerprint,
      }),
      [LIST_QUERY]: listUsers,
    },
  });
}

type Call = (...args: never[]) => unknown;

function settingsOf({
  claims = [],
  sessionsMax = SESSIONS_MAX,
  ...rest
}: UsersOptions): Required<UsersOptions> {
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined)
    throw new TypeError(`withUsers has no option "${unknown}"; its options are claims and sessionsMax`);
  if (!Array.isArray(claims) || claims.length > CLAIMS_MAX || claims.some((name) => typeof name !== 'string'))
    throw new TypeError(`the option claims of withUsers must list up to ${CLAIMS_MAX} names`);
  if (!Number.isSafeInteger(sessionsMax) || sessionsMax < 1)
    throw new TypeError('the option sessionsMax of withUsers must be a whole number from 1 on');
  return { claims, sessionsMax };
}

/**
 * Replaces a function of the rules. The replacement shows the original's source, from which members tell whether rules were
 * edited. Anything but a plain function stays, so that the checks of rules refuse it.
 */
function wrap(inner: Call, replace: (inner: Call) => Call): Call {
  if (!isPlainFunction(inner)) return inner;
  return Object.assign(replace(inner), { toString: () => `withUsers(${inner})` });
}

function isPlainFunction(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object Function]';
}

/**
 * Gives a function of the rules a guarded transaction. It keeps its source, by which members recognise a migration that has
 * run, and its length, which decides whether `onTick` gets a context.
 */
function behind(guard: (tx: Transaction) => Transaction, inner: Call, self: unknown): Call {
  const call = (tx: Transaction, ...rest: unknown[]): unknown =>
    Reflect.apply(inner, self, [guard(tx), ...rest]);
  if (!isPlainFunction(inner)) return inner;
  return Object.defineProperties(call, {
    length: { value: inner.length },
    toString: { value: () => `${inner}` },
  });
}

function wrapEach(
  table: Readonly<Record<string, Call>> | undefined,
  replace: (inner: Call) => Call,
): Record<string, Call> {
  return Object.fromEntries(Object.entries(table ?? {}).map(([name, inner]) => [name, wrap(inner, replace)]));
}

/** Returns a schema that also admits the commands of `withUsers`, whose functions check them. */
function admitting(schema: CommandSchema, isOwn: (command: unknown) => boolean): unknown {
  const standard = schema['~standard'];
  if (typeof standard?.validate !== 'function') return schema;
  const validate = (value: unknown): unknown => (isOwn(value) ? { value } : standard.validate(value));
  // The sandbox prepares a schema's parts in advance, which saves each command that work. It finds them through `_def`.
  return { _def: { schema }, async: Reflect.get(schema, 'async'), '~standard': { ...standard, validate } };
}

/** Adds `user`. It is read on demand, so commands that ignore it neither pay for it nor lose their dry runs. */
function withUser(view: StateView, context: TransactContext): UserContext {
  const get = (): User | undefined => userOf(view, context.client, context.now);
  return Object.defineProperty(context, 'user', { get, enumerable: true, configurable: true }) as UserContext;
}

/** Otherwise rules that take a key's first part from a command would let anybody forge a session. */
function guarded(tx: Transaction): Transaction {
  return {
    ...tx,
    put: (key, value) => tx.put(outsideUsers(key), value),
    delete: (key) => tx.delete(outsideUsers(key)),
    wakeAt: (time, key) => tx.wakeAt(time, outsideUsers(key)),
  };
}

function outsideUsers(key: Key): Key {
  if (key?.[0] === USERS)
    throw new TypeError(`only withUsers writes keys and deadlines that begin with "${USERS}"`);
  return key;
}
