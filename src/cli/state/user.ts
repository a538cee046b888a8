// The named users of `--as` and `--seed`. A name has the key that `cluster.client(name)` has in tests.
import { visible } from '../../base/visible.ts';
import type { NodeClient } from '../http/http-client.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import type { MachineClient, MachineOptions } from './client.ts';
import type { Verdict } from './verdict.ts';

/** Options that choose whom a command acts for. */
export interface UserOptions extends MachineOptions {
  readonly client?: string;
  readonly as?: string;
  readonly role?: readonly string[];
}

export interface NamedUser {
  readonly name: string;
  /** The member at which the user signs in; undefined for a plain key. */
  readonly member: string | undefined;
  readonly roles: readonly string[];
}

const USER_PATTERN = /^([\p{L}\p{N}][\p{L}\p{N}._-]{0,63})(?:@([a-z0-9][a-z0-9-]{0,31}))?$/u;

/** Reads `alice` or `alice@p1`. @throws CommandError ERR_USAGE */
export function parseUser(word: string | undefined, roles: readonly string[] = []): NamedUser | undefined {
  const [, name, member] = USER_PATTERN.exec(word?.normalize() ?? '') ?? [];
  if (word !== undefined && name === undefined)
    throw usage(
      `"${visible(word.slice(0, 100))}" is not the name of a user`,
      'write alice for a key, or alice@p1 for a user who signs in at the member p1',
    );
  if (roles.length > 0 && member === undefined)
    throw usage('only a user who signs in has roles', `name the user with its member: ${name ?? 'alice'}@p0`);
  return name === undefined ? undefined : { name, member, roles };
}

/** A user reads what it has written, also if that went through another member. */
export function optionsFor(user: NamedUser | undefined, options: MachineOptions): MachineOptions {
  return user === undefined ? options : { ...options, sync: true };
}

/** Returns the public key of a user, and a client of the machine at which that user can act. @throws CommandError */
export async function prepareUser(
  given: MachineClient,
  user: NamedUser,
): Promise<{ readonly machine: MachineClient; readonly client: string }> {
  const { keyNamed } = await import('../../keys/key.ts');
  const machine = user.member === undefined ? given : await signIn(given, user);
  return { machine, client: keyNamed(wordOf(user)).publicKey };
}

/** Returns a function that submits a user's command, and gives its outcome with the receipt. Both throw CommandError. */
export async function submitterFor(
  given: MachineClient,
  user: NamedUser,
): Promise<(command: unknown) => Promise<Verdict>> {
  if (user.member === undefined) await membersOfDev(given.node);
  const machine = user.member === undefined ? given : await signIn(given, user);
  return (command) => machine.askDev<Verdict>('commands', { user: wordOf(user), command });
}

function wordOf({ name, member }: NamedUser): string {
  return member === undefined ? name : `${name}@${member}`;
}

/** Signs a user in, and returns the machine at its member, where the session is certain to be known. */
async function signIn(given: MachineClient, { name, member, roles }: NamedUser): Promise<MachineClient> {
  const members = await membersOfDev(given.node);
  const http = members.find((one) => one.name === member)?.http;
  if (http === undefined)
    throw usage(
      `there is no member "${member}"`,
      `the members are ${members.map((one) => one.name).join(', ')}`,
    );
  const machine = given.atNode(given.node.other(http));
  await machine.askDev('sessions', { name, roles });
  return machine;
}

/** @throws CommandError ERR_FORBIDDEN if `dev` has not started the node */
async function membersOfDev(
  node: NodeClient,
): Promise<readonly { readonly name: string; readonly http: string }[]> {
  const bytes = await node.bytesIfFound('/dev/members');
  if (bytes !== undefined) return JSON.parse(bytes.toString()).nodes;
  throw new CommandError('ERR_FORBIDDEN', `the node at ${node.url} is not a member of \`quorumcast dev\``, {
    hint: 'anybody can compute the key of a name, so named users act only in development',
  });
}
