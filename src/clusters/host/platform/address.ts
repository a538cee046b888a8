import type { Socket } from 'node:net';
import { isLoopback } from '../../../base/loopback.ts';

/** An address on which a member listens or can be reached. */
export interface Address {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  /** 0 to 65,535. For listening 0 means any free port. */
  readonly port: number;
}

/** Underscores are not allowed in host names, but occur in names of containers. */
const HOST_NAME =
  /^(?=.{1,253}$)[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?(\.[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9_])?)*\.?$/;
const IPV6 = /^[0-9a-f:.]{2,45}$/;

/** Parses "host:port" or "[ipv6]:port" in any case; undefined if the text is neither. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([^\]]+)\]|([^:[\]]+)):(\d{1,5})$/.exec(text.toLowerCase());
  if (match === null) return undefined;
  const [, bracketed, plain, digits] = match;
  const port = Number(digits);
  if (port > 65_535) return undefined;
  if (bracketed !== undefined) return IPV6.test(bracketed) ? { host: bracketed, port } : undefined;
  return plain !== undefined && HOST_NAME.test(plain) ? { host: plain, port } : undefined;
}

/** The canonical form of an address, which `parseAddress` accepts. */
export function formatAddress(address: Address): string {
  return address.host.includes(':') ? `[${address.host}]:${address.port}` : `${address.host}:${address.port}`;
}

/** All addresses of this machine, IPv4 and IPv6. */
export const EVERY_HOST = '::';

/** The host to pass to `listen`. Undefined for all addresses, so that it also works on machines without IPv6. */
export function listenHost(host: string): string | undefined {
  return host === EVERY_HOST ? undefined : host;
}

/** Converts an IPv4 address that is mapped to IPv6 back: sockets that listen on all addresses report these. */
function plainIp(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}

/** HOST:PORT of the other end of a socket; "?:0" if it is gone. */
export function endOf({ remoteAddress = '?', remotePort = 0 }: Socket): string {
  return formatAddress({ host: plainIp(remoteAddress), port: remotePort });
}

/**
 * Returns an IPv4 address unchanged, and the first 64 bits of an IPv6 address, because a client can choose the last 64
 * bits itself.
 */
export function networkOf(address: string): string {
  const ip = plainIp(address);
  if (!ip.includes(':')) return ip;
  const [front = [], back = []] = ip
    .split('::')
    .map((part) => part.split(':').filter((group) => group !== ''));
  const missing = ip.includes('::') ? 8 - front.length - back.length : 0;
  return [...front, ...Array<string>(missing).fill('0'), ...back].slice(0, 4).join(':');
}

/**
 * Explains why a text is not a valid HOST:PORT, as the rest of a sentence; undefined if it is valid. `dialled`: port 0 is not
 * allowed.
 */
export function addressProblem(text: string, dialled = false): string | undefined {
  const address = parseAddress(text);
  if (address !== undefined) {
    return dialled && address.port === 0 ? 'has port 0: others need the port that it listens on' : undefined;
  }
  if (text.trim() === '') return 'is empty';
  if (/\s/.test(text)) return 'has a space in it';
  if (/^[a-z]+:\/\//i.test(text)) return 'is a URL: write only HOST:PORT';
  if (/^[0-9a-f:.]*:[0-9a-f:.]*:[0-9a-f:.]*$/i.test(text))
    return 'has an IPv6 address without brackets: [ADDRESS]:PORT';
  const [, host = '', port] = /^(\[[^\]]*\]|[^:]*)(?::(.*))?$/.exec(text) ?? [];
  if (port === undefined) return /^\d+$/.test(text) ? 'is a port without a host' : 'has no port';
  if (port === '') return 'has no port after the colon';
  if (!/^\d+$/.test(port)) return `has the port ${JSON.stringify(port)}, which is not a number`;
  if (Number(port) > 65_535) return `has the port ${port}: the highest is 65535`;
  if (host === '') return 'has no host before the port';
  if (host.startsWith('['))
    return `has an invalid IPv6 address in brackets: ${JSON.stringify(host.slice(1, -1))}`;
  const strange = /[^a-z0-9.-]/i.exec(host)?.[0];
  return strange === undefined
    ? `has the host "${host}", which is not a valid host name: its parts must begin and end with a letter or digit`
    : `has a host with ${JSON.stringify(strange)} in it, which is not allowed in a host name`;
}

/** Says who can reach a member at this host, if the host is not reachable by everyone; otherwise undefined. */
export function reachOf(host: string): 'nobody' | 'this machine' | undefined {
  if (/^(0\.0\.0\.0|[:0]+)$/.test(host)) return 'nobody';
  return isLoopback(host) ? 'this machine' : undefined;
}
