import { batchBytesMax } from '../../../base/codec/batch.ts';
import { frameBytesMax } from '../../../base/codec/message-codec.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { isLoopback } from '../../../base/loopback.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { LinkPort } from '../../../node/ports.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import { requireMember } from '../membership/definition/signatures.ts';
import type { Identity } from '../membership/identity/identity.ts';
import type { Logger } from '../options/api.ts';
import { type Address, EVERY_HOST, formatAddress, parseAddress } from '../platform/address.ts';
import { Links } from '../transport/links.ts';
import { busyBytesOf, LINK_LIMITS_DEFAULT, type LinksOptions, type LinkTimes } from '../transport/options.ts';

/** Options of `tlsLinks`. */
export interface TlsLinksOptions {
  /** Finds this member's key in an epoch. @throws QuorumcastError if it has none */
  readonly identityIn: (cluster: ClusterDefinition) => Promise<Identity>;
  /** The HOST:PORT to listen on, if the operator has configured one. */
  readonly listen: string | undefined;
  /** Returns the addresses that this member had before this epoch. */
  readonly earlierAddresses: (epoch: number) => readonly string[];
  readonly onVisit?: LinksOptions['onVisit'];
  readonly bufferedBytesPerPeer: number;
  readonly logger: Logger | undefined;
  readonly times: Partial<LinkTimes> | undefined;
  readonly addressOverrides: ReadonlyMap<string, readonly string[]> | undefined;
}

/** Links over TCP with mutual TLS. */
export function tlsLinks(options: TlsLinksOptions): LinkPort<ClusterDefinition> {
  const { bufferedBytesPerPeer, logger, times, addressOverrides } = options;
  const busyBytes = busyBytesOf(bufferedBytesPerPeer);
  let announced = options.listen;
  return {
    busyBytes,
    async open(cluster, events) {
      const identity = await options.identityIn(cluster);
      const listen = settingIn(cluster, identity.name, options);
      const address = listenAddress(listen, cluster, requireMember(cluster, identity).id);
      if (listen !== options.listen && listen !== announced)
        logger?.warn('epoch.listen', {
          epoch: cluster.epoch,
          setting: options.listen,
          listen,
          hint: `the others reach this member on port ${address.port} now: change \`listen\` in its settings`,
        });
      if (listen !== options.listen) announced = listen;
      return Links.open({
        cluster,
        identity,
        listen: address,
        ...events,
        onVisit: options.onVisit,
        limits: {
          frameBytesMax: frameBytesMax(cluster.limits),
          queuedBytesMax: Math.max(bufferedBytesPerPeer, 2 * batchBytesMax(cluster.limits)),
          drainBytes: Math.min(LINK_LIMITS_DEFAULT.drainBytes, busyBytes),
        },
        ...(times && { times }),
        ...(addressOverrides && { addressOverrides }),
      });
    },
  };
}

/**
 * Returns the address to listen on in an epoch. If the setting `listen` names this member's port from an earlier
 * definition, the member's new port replaces that, since peers no longer dial the old one. Any other port is probably
 * mapped by a proxy, and is kept.
 */
function settingIn(
  cluster: ClusterDefinition,
  name: string,
  { listen, earlierAddresses }: TlsLinksOptions,
): string | undefined {
  const setting = listen === undefined ? undefined : parseAddress(listen);
  if (setting === undefined || setting.port === 0) return listen;
  const portsOf = (addresses: readonly string[] = []): readonly (number | undefined)[] =>
    addresses.map((address) => parseAddress(address)?.port);
  const [port, ...further] = portsOf(cluster.memberNamed(name)?.addresses);
  if (port === undefined || port === setting.port || further.includes(setting.port)) return listen;
  const wasOwn = portsOf(earlierAddresses(cluster.epoch)).includes(setting.port);
  return wasOwn ? formatAddress({ host: setting.host, port }) : listen;
}

/**
 * The given address, or the first one of the definition: with its host if that is a loopback address, otherwise on all
 * interfaces.
 */
export function listenAddress(given: string | undefined, cluster: ClusterDefinition, self: NodeId): Address {
  const address = requireAddress(given ?? cluster.member(self).addresses[0] ?? '');
  return given !== undefined || isLoopback(address.host) ? address : { host: EVERY_HOST, port: address.port };
}

/** @throws QuorumcastError ERR_CONFIG */
export function requireAddress(text: string): Address {
  const address = parseAddress(text);
  if (address !== undefined) return address;
  throw new QuorumcastError('ERR_CONFIG', `"${text}" is not an address to listen on`, {
    hint: 'write HOST:PORT, for example [::]:7400',
  });
}
