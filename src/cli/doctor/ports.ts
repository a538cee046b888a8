// The ports of a member: for its peers, for its operator's programs and Prometheus, and for clients.

import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { formatAddress, parseAddress } from '../../clusters/host/platform/address.ts';
import { listenAddress } from '../../clusters/host/ports/links.ts';
import type { StartingMember } from '../../clusters/member/epochs/epochs-on-disk.ts';
import type { LoadedConfig } from '../../clusters/server/config/load.ts';
import { NodeClient } from '../http/http-client.ts';
import { ifAnswered } from '../http/node-health.ts';
import { isSamePort, listenError } from '../member/ports.ts';
import { type DoctorFinding, fail, note, ok } from './finding.ts';

const PORTS = {
  port: { key: 'listen', flag: '--listen', users: 'the other members' },
  http: { key: 'http.listen', flag: '--http', users: 'the API and the metrics' },
  public: { key: 'public.listen', flag: '--public', users: 'clients' },
} as const;

interface Port {
  readonly check: keyof typeof PORTS;
  readonly text: string;
  /** Where the address comes from. */
  readonly origin: string;
}

/** Checks that a stopped member can listen on each of its addresses. */
export async function examineFreePorts(
  { config, settings }: LoadedConfig,
  member: StartingMember | undefined,
): Promise<readonly DoctorFinding[]> {
  const self = member?.cluster.memberNamed(member.identity.name);
  const given = (check: Port['check'], text: string | false | undefined): Port[] => {
    const origin = settings.find(({ setting }) => setting.key === PORTS[check].key)?.origin ?? '';
    return typeof text === 'string' ? [{ check, text, origin }] : [];
  };
  const ports = [
    ...given('port', config.listen),
    ...given('http', config.http.listen),
    ...given('public', config.public.listen),
  ];
  if (config.listen === undefined && member !== undefined && self !== undefined) {
    const text = formatAddress(listenAddress(undefined, member.cluster, self.id));
    ports.unshift({ check: 'port', text, origin: 'the port in the cluster definition' });
  }
  const findings: DoctorFinding[] = [];
  for (const [at, port] of ports.entries()) findings.push(await examinePort(port, ports.slice(0, at)));
  return findings;
}

async function examinePort({ check, text, origin }: Port, earlier: readonly Port[]): Promise<DoctorFinding> {
  const { key, flag, users } = PORTS[check];
  const address = parseAddress(text);
  if (address === undefined)
    return fail(check, `"${text}" is not a valid address (${origin})`, 'write HOST:PORT');
  const another = `choose another port with ${flag} HOST:PORT, or with ${key} in the settings`;
  const rival = earlier.find((other) => isSamePort(address, parseAddress(other.text)));
  if (rival !== undefined)
    return fail(
      check,
      `port ${address.port} is set for ${users} (${origin}) and for ${PORTS[rival.check].users}`,
      another,
    );
  const code = await listenError(address.host, address.port);
  if (code === undefined) return ok(check, `${text} is free (${origin}), for ${users}`);
  if (code === 'EADDRINUSE')
    return fail(check, `${text} is in use (${origin})`, `stop the program that uses the port, or ${another}`);
  const hint =
    code === 'EADDRNOTAVAIL' || code === 'ENOTFOUND'
      ? `this machine has no such address: use ${flag} [::]:${address.port} for all its addresses, or set ${key} to that`
      : code === 'EACCES'
        ? 'ports below 1024 need a privilege: use a higher one'
        : 'check the address';
  return fail(check, `cannot listen on ${text}: ${code} (${origin})`, hint);
}

/** Reports the ports of a running member for peers and clients, and checks that the second one answers. */
export async function examineOpenPorts(
  { config }: LoadedConfig,
  status: NodeStatus,
): Promise<readonly DoctorFinding[]> {
  const peers =
    status.address === '' ? [] : [ok('port', `listens on ${status.address}, for ${PORTS.port.users}`)];
  const { listen } = config.public;
  if (listen === false || listen.endsWith(':0')) return peers;
  const offer = await ifAnswered<{ readonly member?: string }>(await NodeClient.at(listen), '/');
  if (offer?.member === status.name)
    return [...peers, ok('public', `listens on ${listen}, for ${PORTS.public.users}`)];
  const hint =
    'clients cannot use this member there: restart the node if its settings have changed, and look for `http.limited` in its log';
  return [...peers, note('public', `${status.name} does not answer at ${listen}`, hint)];
}
