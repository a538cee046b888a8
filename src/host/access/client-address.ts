import { BlockList, isIP } from 'node:net';
import { QuorumcastError } from '../platform/errors.ts';
import { networkOf } from './network-of.ts';

/** Determines the client address of a request, also behind proxies. */
export class ClientAddresses {
  readonly #proxies: BlockList | undefined;

  /** `proxies`: addresses, or networks such as 10.0.0.0/8. @throws QuorumcastError ERR_CONFIG */
  constructor(proxies: readonly string[]) {
    this.#proxies = proxies.length === 0 ? undefined : new BlockList();
    for (const proxy of proxies) {
      const [, address = '', bits] = /^([^/]*)(?:\/(\d{1,3}))?$/.exec(proxy) ?? [];
      const bitsMax = isIP(address) === 4 ? 32 : 128;
      if (isIP(address) === 0 || Number(bits ?? 0) > bitsMax)
        throw new QuorumcastError('ERR_CONFIG', `the proxy "${proxy}" is not a valid IP address or network`, {
          hint: 'write for example 127.0.0.1, ::1 or 10.0.0.0/8',
        });
      this.#proxies?.addSubnet(address, Number(bits ?? bitsMax), familyOf(address));
    }
  }

  isProxy(address: string): boolean {
    return this.#proxies?.check(address, familyOf(address)) === true;
  }

  /**
   * Returns the name under which a client's requests are counted. Each proxy must append the address that it saw to X-Forwarded-For
   * (nginx does not by default). The header is read from its end, and believed only as far as known proxies have written it.
   */
  clientOf(peer: string, forwardedFor?: string): string {
    let address = peer;
    const hops = forwardedFor?.split(',') ?? [];
    while (hops.length > 0 && this.isProxy(address)) {
      // Some proxies add the port.
      const hop = (hops.pop() ?? '').trim().replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2');
      if (isIP(hop) === 0) break;
      address = hop;
    }
    return networkOf(address);
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return address.includes(':') ? 'ipv6' : 'ipv4';
}
