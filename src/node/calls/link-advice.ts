// What an operator can do about a link that is down. The log, `status` and `doctor` give the same advice.
import type { PeerView } from './node.ts';

/** Advice by the problem found with a peer. */
const REMEDIES: Readonly<Record<string, (name: string) => string>> = {
  'name-not-found': (name) =>
    `the host name cannot be resolved: check the DNS settings of this machine, and ask ${name} whether the name is still right`,
  'connection-refused': (name) =>
    `nothing listens there: ask ${name} to start its node. If it runs, it listens elsewhere or a firewall rejects the connection: \`quorumcast doctor\` there says more`,
  timeout: (name) =>
    `no response: a firewall drops the packets, or the machine of ${name} is down. Allow connections out to that port, and ask ${name} to open it inwards`,
  unreachable: () => 'there is no route: check the network',
  'tls-failed': () =>
    'the server does not speak TLS 1.3: another program has that port, or a proxy terminates TLS',
  'tls-version': () =>
    'the server speaks an older TLS version: a proxy terminates TLS; pass the connection through',
  'no-certificate': () =>
    'the server presents no certificate: another program has that port, or a proxy terminates TLS',
  'not-a-member': (name) =>
    `${name} has a new key, or another program has that port: compare \`quorumcast cluster show\` with ${name}`,
  'wrong-member': () =>
    'addresses are mixed up: check them in the cluster definition, or the port forwarding',
  'own-identity': () => 'the address leads back to this member, or another process uses a copy of its key',
  'wrong-cluster': (name) => `one of you has an old cluster.json: compare digests with ${name}`,
  'wrong-epoch': (name) =>
    `one of you has the definition of another epoch: compare with ${name}. If the one that is behind does not follow by itself, start it with the file that \`quorumcast cluster fetch\` writes at the other`,
  'wrong-version': () =>
    'the releases of quorumcast are too far apart: upgrade the older one. See "A rolling upgrade" in docs/clusters/upgrading.md',
  replaced: () =>
    'another process took over the link: if this continues, a second process is running with the key of this member; stop the copy before both send',
  'state-lost': () =>
    'the log of this member differs from the one that peers know: use its old data folder, or a new epoch',
  'state-rolled-back': () =>
    'peers know a newer state of this member: use its newest data folder, or a new epoch',
  'too-many-connections': () =>
    'the peer is short of file descriptors, or flooded with connections; try again',
  'shutting-down': (name) => `${name} has stopped or is restarting: ask its operators if it does not return`,
  'bad-frame': () => 'the server does not speak this protocol: another program has that port',
};

/** The advice for the reason why a connection with the peer `name` has failed; undefined if the reason tells nothing. */
export function failureAdvice(reason: string, name: string): string | undefined {
  return Object.hasOwn(REMEDIES, reason) ? REMEDIES[reason]?.(name) : undefined;
}

/** Whether members refuse each other for this reason while only one of them has switched to the next epoch. */
export function isOfAnotherEpoch(reason: string): boolean {
  return ['wrong-epoch', 'wrong-cluster', 'not-a-member', 'wrong-direction'].includes(reason);
}

/** Whether the peer opens the link to the member `self`, which then cannot see why an attempt fails. */
export function dialsHere(peer: Pick<PeerView, 'id'>, self: number): boolean {
  return peer.id < self;
}

/** The advice for a peer that is away from the member with the id `self`. */
export function awayAdvice(peer: Pick<PeerView, 'id' | 'name' | 'reasonCode'>, self: number): string {
  const { name, reasonCode = '' } = peer;
  const advice = failureAdvice(reasonCode, name);
  if (!dialsHere(peer, self))
    return advice ?? `ask the operators of ${name} to run \`quorumcast doctor\` there`;
  if (advice !== undefined && reasonCode !== 'shutting-down' && reasonCode !== 'timeout') return advice;
  return `${name} opens this link, so it is down or cannot reach this member: \`quorumcast peers\` there says which. Check that the address of this member resolves, and that its port is open inwards`;
}
