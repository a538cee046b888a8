// The commands under `users`. They concern only the users of the member that they reach.
import { visible } from '../../base/visible.ts';
import {
  LIST_QUERY,
  type ListedUser,
  PSEUDONYM_PATTERN,
  STATUS_QUERY,
  USERS,
  type UsersCommand,
  type UsersStatus,
} from '../../clusters/machine/users/terms.ts';
import { loadConfig } from '../../clusters/server/config/load.ts';
import { loadUserIds, OTHER_SECRET_HINT } from '../../clusters/server/sign-in/ids.ts';
import { checkSignIn } from '../../clusters/server/sign-in/settings.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { count } from '../shell/terminal.ts';
import { listMachines, MachineClient, type MachineOptions, posting } from '../state/client.ts';

interface UsersOptions extends MachineOptions {
  readonly subject?: string;
  readonly yes?: boolean;
}

interface Target {
  readonly member: string;
  /** The machines that have users, by name. */
  readonly machines: ReadonlyMap<string, MachineClient>;
}

/** A grant in the state: docs/clusters/formats/users.md#keys. */
interface GrantEntry {
  readonly key: readonly string[];
  readonly value: { readonly state: string; readonly issuedAt: number };
}

const MAKE_ROOM_HINT =
  'make room with `quorumcast users restore` for users whose accounts are deleted at the provider, or raise sessionsMax in the rules; then revoke again';
const CHECK_SUBJECT =
  "no session had this subject: check that it is the value of the claim signIn.subjectClaim, which at most providers is the account's id and not its name";

/** Lists the users who are revoked, or have signed in during the last day. */
export async function list(cli: Cli, _args: readonly string[], options: UsersOptions): Promise<ExitCode> {
  const { member, machines } = await targetOf(cli, options);
  const rows: string[][] = [];
  for (const [machine, client] of machines)
    for (let after = ''; ; ) {
      const page = await query<ListedUser[]>(client, LIST_QUERY, member, after);
      const last = page.at(-1);
      if (last === undefined) break;
      after = last.id.slice(member.length + 1);
      for (const user of page) {
        if (cli.terminal.json) cli.terminal.emit({ machine, ...user }, '');
        const roles = [...new Set(user.sessions.flatMap((session) => session.roles))].join() || '-';
        rows.push(
          [machine, user.id, user.revoked ? 'revoked' : `${user.sessions.length}`, roles].map(visible),
        );
      }
    }
  if (cli.terminal.json) return EXIT.ok;
  if (rows.length === 0) cli.terminal.talk(`no user of ${member} has signed in during the last day`);
  else cli.terminal.table([['MACHINE', 'USER', 'SESSIONS', 'ROLES'], ...rows]);
  return EXIT.ok;
}

/** Ends a user's sessions, and refuses new ones. */
export async function revoke(cli: Cli, [id]: readonly string[], options: UsersOptions): Promise<ExitCode> {
  const target = await targetOf(cli, options);
  const user = await pseudonymOf(cli, id, options, target);
  let endedInAll = 0;
  let refusal: CommandError | undefined;
  for (const [machine, client] of target.machines) {
    const command: UsersCommand = { type: '$users.revoke', user };
    const { result, problem } = await client.submit(command);
    if (problem === undefined) {
      const ended = Number(result);
      endedInAll += ended;
      const event = { event: 'revoked', machine, id: `${target.member}:${user}`, ended };
      cli.terminal.emit(event, `${event.id} is revoked at "${machine}": ended ${count(ended, 'session')}`);
    } else if (problem.refused === 'too-many-sessions') {
      const ended = await cutShort(client, target.member, user);
      cli.terminal.warn(
        `ended ${count(ended, 'session')} at "${machine}", but the user can sign in there again`,
      );
      refusal ??= new CommandError(problem.code, visible(problem.detail), { hint: MAKE_ROOM_HINT });
    } else throw new CommandError(problem.code, visible(problem.detail), problem);
  }
  if (refusal !== undefined) throw refusal;
  if (endedInAll === 0 && options.subject !== undefined) cli.terminal.warn(CHECK_SUBJECT);
  return EXIT.ok;
}

/**
 * Ends a user's sessions when the rules have no room for a revocation: replaces each grant by one without roles that lasts
 * under a second. Rules that are in force need no new version for that. Returns the number of active sessions.
 */
async function cutShort(client: MachineClient, member: string, user: string): Promise<number> {
  const { entries } = await client.ask<{ entries: readonly GrantEntry[] }>('entries', {
    prefix: JSON.stringify([USERS, 'user', member, user]),
  });
  const open = entries.filter(({ value }) => value.state !== 'ended');
  const empty = { type: '$users.vouch', user, roles: [], claims: {}, lifeMs: 1 } as const;
  await Promise.all(
    open.map(({ key, value }) =>
      submit(client, { ...empty, key: String(key[4]), issuedAt: value.issuedAt + 1 }),
    ),
  );
  return open.filter(({ value }) => value.state === 'active').length;
}

/** Lets a revoked user sign in again. */
export async function restore(cli: Cli, [id]: readonly string[], options: UsersOptions): Promise<ExitCode> {
  const target = await targetOf(cli, options);
  const user = await pseudonymOf(cli, id, options, target);
  for (const [machine, client] of target.machines) {
    const wasRevoked = (await submit(client, { type: '$users.restore', user })) === true;
    const event = { event: 'restored', machine, id: `${target.member}:${user}`, wasRevoked };
    cli.terminal.emit(
      event,
      `${event.id} ${wasRevoked ? 'may sign in again' : 'was not revoked'} at "${machine}"`,
    );
  }
  return EXIT.ok;
}

/** Makes the machines accept another secret of this member. */
export async function resetIds(cli: Cli, _args: readonly string[], options: UsersOptions): Promise<ExitCode> {
  if (options.yes !== true)
    throw usage(
      'with another secret all users of this member get new ids, and lose what the old ones own; revoked users can sign in again',
      'restore the secret from a backup if you can; otherwise add --yes',
    );
  for (const [machine, client] of (await targetOf(cli, options)).machines) {
    await submit(client, { type: '$users.resetIds' });
    cli.terminal.emit({ event: 'reset', machine }, `"${machine}" takes the secret of the next sign-in`);
  }
  return EXIT.ok;
}

async function targetOf(cli: Cli, options: UsersOptions): Promise<Target> {
  const node = await NodeClient.of(cli, options);
  const { name: member } = await node.json<{ name: string }>('/v1/status');
  const machines = new Map<string, MachineClient>();
  const chosen = (await listMachines(node)).filter(({ name }) => name === (options.machine ?? name));
  for (const { name, queries, ready } of chosen)
    if (queries.includes(STATUS_QUERY))
      machines.set(name, await MachineClient.of(cli, { ...options, machine: name }));
    // Such a machine lists no queries. To skip it could leave a revoked user's sessions open.
    else if (!ready)
      throw new CommandError('ERR_NOT_READY', `the state machine "${name}" is not ready`, {
        hint: 'try again, or name another with --machine',
        retryable: true,
      });
  if (machines.size > 0) return { member, machines };
  const which = options.machine === undefined ? '' : ` "${visible(options.machine)}"`;
  throw new CommandError('ERR_NOT_FOUND', `no state machine${which} with users runs at ${node.url}`, {
    hint: 'rules get users through `withUsers`: docs/clusters/guides/users.md',
  });
}

/** Takes the pseudonym from an id, or derives it from `--subject` and the member's secret. */
async function pseudonymOf(
  { cwd, env }: Cli,
  id: string | undefined,
  { subject }: UsersOptions,
  { member, machines }: Target,
): Promise<string> {
  if ((id === undefined) === (subject === undefined))
    throw usage('name the user either by an id or with --subject', '`quorumcast users` lists the ids');
  if (subject === undefined) {
    const user = id?.startsWith(`${member}:`) ? id.slice(member.length + 1) : '';
    if (PSEUDONYM_PATTERN.test(user)) return user;
    throw usage(
      `"${visible(id ?? '')}" is not the id of a user of ${member}`,
      '`quorumcast users` lists the ids',
    );
  }
  const { config } = await loadConfig({ cwd, env, flags: {} });
  if (config.signIn === undefined)
    throw usage("--subject needs the member's settings `signIn`", 'name their file in QUORUMCAST_CONFIG');
  const ids = await loadUserIds(checkSignIn(config.signIn));
  for (const [machine, client] of machines) {
    const { fingerprint = ids.fingerprint } = await query<UsersStatus>(client, STATUS_QUERY, member);
    if (fingerprint !== ids.fingerprint)
      throw new CommandError('ERR_CONFIG', `the users of "${machine}" have ids from other settings`, {
        hint: OTHER_SECRET_HINT,
      });
  }
  return ids.pseudonymOf(subject);
}

async function query<Result>(client: MachineClient, name: string, ...args: string[]): Promise<Result> {
  const path = `queries/${encodeURIComponent(name)}`;
  return (await client.ask<{ result: Result }>(path, { args: JSON.stringify(args) })).result;
}

async function submit(client: MachineClient, command: UsersCommand): Promise<unknown> {
  return (await client.ask<{ result?: unknown }>('commands', {}, posting(command))).result;
}
