import { checkCall } from '../../../base/call-options.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { usage } from '../../client/options.ts';
import { MachineHandle } from '../../machine/api/handle.ts';
import { pseudonymOfName, signInNamed } from '../../machine/users/named-user.ts';
import type { User, UsersCommand } from '../../machine/users/terms.ts';
import { type TestClient, type TestClientOptions, VirtualClient } from './client.ts';
import type { VirtualWorld } from './world.ts';

/** Options of `TestCluster.signIn`. */
export interface TestUserOptions extends TestClientOptions {
  /** The number of the member that vouches for the user. Default: 0. */
  readonly member?: number;
  /** Default: none. */
  readonly roles?: readonly string[];
  /** The values of claims that the rules ask for, such as `{ name: 'Anna' }`. Default: none. */
  readonly claims?: Readonly<Record<string, string>>;
  /** How long the session lasts, up to a day. Default: eight hours. */
  readonly sessionMs?: number;
}

/** One device of a user who has signed in at a test cluster. */
export interface TestUser<Rules = unknown> extends TestClient<Rules> {
  /** What the rules get as `context.user`. */
  readonly user: User;
  /** Ends the session of this device. */
  signOut(): Promise<void>;
  /** Acts as the operator of the user's member: ends all sessions of the user, and refuses new ones. */
  revoke(): Promise<void>;
}

/** Signs in a user on a new device. `device` is a number that no other device of this cluster has. */
export async function signIn(
  world: VirtualWorld,
  id: NodeId,
  name: string,
  device: number,
  options: TestUserOptions,
): Promise<TestUser> {
  checkCall('signIn', options, ['member', 'roles', 'claims', 'sessionMs', 'machine', 'lifetimeMs']);
  if (typeof name !== 'string') throw usage('a user needs a name', "for example cluster.signIn('anna')");
  const { member: _, roles, claims, sessionMs: lifeMs, ...clientOptions } = options;
  const client = new VirtualClient(world, `device ${device} of ${name}`, clientOptions);
  const machine = async (): Promise<MachineHandle> =>
    new MachineHandle(await client.replicaAt(id), undefined);
  const member = world.node(id).name;
  const named = { name, member, key: client.publicKey, issuedAt: device, roles, claims, lifeMs };
  const user = await signInNamed(await machine(), named, (command) => client.submit(command));
  const signOut: UsersCommand = { type: '$users.signOut' };
  const revoke: UsersCommand = { type: '$users.revoke', user: pseudonymOfName(name) };
  return Object.assign(client, {
    user,
    signOut: async () => void (await client.submit(signOut)),
    revoke: async () => void (await (await machine()).submit(revoke)),
  });
}
