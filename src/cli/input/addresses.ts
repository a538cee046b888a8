import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { addressProblem, parseAddress, reachOf } from '../../clusters/host/platform/address.ts';
import { usage } from '../shell/command-error.ts';
import type { Terminal } from '../shell/terminal.ts';

/** @throws CommandError ERR_USAGE that explains why an address cannot be dialled by others */
export function requireAddress(address: string): void {
  const wrong = addressProblem(address, true);
  if (wrong === undefined) return;
  throw usage(`"${address}" ${wrong}`, 'write HOST:PORT, for example quorumcast.acme.example:7400');
}

/** Warns if others cannot reach a member at this address. */
export function remarkOnReach(terminal: Terminal, name: string, address: string): void {
  const reach = reachOf(parseAddress(address)?.host ?? '');
  if (reach === undefined) return;
  terminal.warn(
    reach === 'nobody'
      ? `${address} is a listen address that peers cannot connect to: specify the address at which they reach ${name}`
      : `${address} is this machine itself: members on other machines cannot reach ${name} there`,
  );
}

/** Warns about every member address that peers cannot reach, unless all members are on this machine. */
export function remarkOnMembers(terminal: Terminal, { members }: ClusterDefinition): void {
  const places = members.flatMap(({ name, addresses }) =>
    addresses.map((address) => ({ name, address, reach: reachOf(parseAddress(address)?.host ?? '') })),
  );
  if (places.every(({ reach }) => reach === 'this machine')) return;
  for (const { name, address } of places) remarkOnReach(terminal, name, address);
}
