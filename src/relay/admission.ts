/** Decides who may connect to a relay: by the number of connections, the origin and the token. */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { QuorumcastError } from '../base/quorumcast-error.ts';
import { ClientAddresses } from '../host/access/client-address.ts';
import { isToken } from '../host/access/token.ts';
import type { RelayLimits } from './limits.ts';
import type { Refusal, RefusalCounts } from './refusals.ts';

/** How many of the spare connections, which exceed a limit and are about to be told so, one address may have. It never gets more than half. */
const SPARE_PER_ADDRESS_MAX = 32;
/** What a desktop app sends for a page that it has loaded from a file. */
const FILE_ORIGIN = 'file://';

/** Who may use a relay. By default everybody may. */
export interface AdmissionOptions {
  /** The origins of the pages that may connect, such as `https://dice.example` or `file://`. Programs outside browsers send none, and may connect. */
  readonly origins?: readonly string[] | undefined;
  /** A secret of 16 to 512 characters that clients and readers of the metrics must give: as `?token=` or as a bearer token. */
  readonly token?: string | undefined;
  /** The addresses or networks of the proxies whose `X-Forwarded-For` names the client. */
  readonly proxies?: readonly string[] | undefined;
}

/** Counts open connections, in all and by address. */
class Tally {
  total = 0;
  readonly #counts = new Map<string, number>();
  readonly #whenGone: (stream: Socket, forget: () => void) => void;

  constructor(whenGone: (stream: Socket, forget: () => void) => void) {
    this.#whenGone = whenGone;
  }

  of(address: string): number {
    return this.#counts.get(address) ?? 0;
  }

  add(stream: Socket): void {
    this.total += 1;
    this.#whenGone(stream, () => {
      this.total -= 1;
    });
  }

  addTo(address: string, stream: Socket): void {
    this.#counts.set(address, this.of(address) + 1);
    this.#whenGone(stream, () => {
      if (this.of(address) === 1) this.#counts.delete(address);
      else this.#counts.set(address, this.of(address) - 1);
    });
  }
}

export class Admission {
  readonly #limits: RelayLimits;
  readonly #spareMax: number;
  readonly #refused: RefusalCounts;
  readonly #addresses: ClientAddresses;
  readonly #origins: readonly string[] | undefined;
  readonly #tokenHash: Buffer | undefined;
  readonly #admitted = new Tally((stream, forget) => this.#whenGone(stream, forget));
  readonly #spare = new Tally((stream, forget) => this.#whenGone(stream, forget));
  /** For each connection that is held: what is left to do when it is released. */
  readonly #held = new WeakMap<Socket, (() => void)[]>();
  /** For each connection, the limit that it exceeds, if any. */
  readonly #verdicts = new WeakMap<Socket, Refusal | undefined>();

  /** @throws QuorumcastError ERR_CONFIG */
  constructor(
    { origins, token, proxies = [] }: AdmissionOptions,
    limits: RelayLimits,
    spareMax: number,
    refused: RefusalCounts,
  ) {
    if (token !== undefined && (typeof token !== 'string' || !isToken(token)))
      throw new QuorumcastError(
        'ERR_CONFIG',
        'a token has 16 to 512 printable ASCII characters, and no space',
      );
    this.#limits = limits;
    this.#spareMax = spareMax;
    this.#refused = refused;
    this.#addresses = new ClientAddresses(proxies);
    this.#origins = origins?.map(checkedOrigin);
    this.#tokenHash = token === undefined ? undefined : hashOf(token);
  }

  /** Counts a TCP connection, so that those which never send a request count too. A proxy's client is known only from its request. */
  connect(stream: Socket): void {
    if (this.#verdicts.has(stream)) return;
    const peer = stream.remoteAddress ?? '';
    const address = this.#addresses.isProxy(peer) ? undefined : this.#addresses.clientOf(peer);
    const isFull = this.#admitted.total >= this.#limits.connections;
    const verdict = this.#addressVerdict(address) ?? (isFull ? 'connections' : undefined);
    this.#verdicts.set(stream, verdict);
    const ownSpareMax = Math.min(SPARE_PER_ADDRESS_MAX, this.#spareMax / 2);
    const hasSpare = this.#spare.total < this.#spareMax && this.#spare.of(address ?? '') < ownSpareMax;
    if (verdict !== undefined && !hasSpare) {
      this.#refused[verdict] += 1;
      stream.destroy();
      return;
    }
    const tally = verdict === undefined ? this.#admitted : this.#spare;
    tally.add(stream);
    if (address !== undefined) tally.addTo(address, stream);
  }

  /** Counts a connection beyond its closing, until the returned function is called. Otherwise a client could pile up work without limit. */
  hold(stream: Socket): () => void {
    const due: (() => void)[] = [];
    this.#held.set(stream, due);
    return () => {
      this.#held.delete(stream);
      for (const forget of due.splice(0)) forget();
    };
  }

  addressOf({ socket, headers }: IncomingMessage): string {
    return this.#addresses.clientOf(socket.remoteAddress ?? '', headers['x-forwarded-for']?.toString());
  }

  isSpare(stream: Socket): boolean {
    return this.#verdicts.get(stream) !== undefined;
  }

  /** Returns why a request for a WebSocket is refused; undefined if it is admitted. */
  upgrade(request: IncomingMessage): Refusal | undefined {
    const { socket: stream, headers } = request;
    if (headers.origin !== undefined && this.#origins?.includes(headers.origin) === false) return 'origin';
    if (!this.hasToken(request)) return 'token';
    const peer = stream.remoteAddress ?? '';
    if (this.isSpare(stream) || !this.#addresses.isProxy(peer)) return this.#verdicts.get(stream);
    const address = this.addressOf(request);
    const verdict = this.#addressVerdict(address);
    if (verdict === undefined) this.#admitted.addTo(address, stream);
    return verdict;
  }

  hasToken({ url = '', headers }: IncomingMessage): boolean {
    const expected = this.#tokenHash;
    if (expected === undefined) return true;
    // A token has no space, so a plus sign stands for itself.
    const query = new URLSearchParams(url.replace(/^[^?]*/, '').replaceAll('+', '%2B'));
    const given = [query.get('token'), /^Bearer +(\S+)/i.exec(headers.authorization ?? '')?.[1]];
    return given.some((token) => timingSafeEqual(hashOf(token ?? ''), expected));
  }

  #whenGone(stream: Socket, forget: () => void): void {
    stream.once('close', () => {
      const due = this.#held.get(stream);
      if (due === undefined) forget();
      else due.push(forget);
    });
  }

  #addressVerdict(address: string | undefined): Refusal | undefined {
    const isOver = address !== undefined && this.#admitted.of(address) >= this.#limits.connectionsPerAddress;
    return isOver ? 'connectionsPerAddress' : undefined;
  }
}

function hashOf(token: string): Buffer {
  return createHash('sha256').update(token).digest();
}

/** Returns an origin as browsers spell it. */
function checkedOrigin(text: string): string {
  if (text === FILE_ORIGIN) return text;
  const url = URL.canParse(text) && !text.includes('*') ? new URL(text) : undefined;
  const origin = `${url?.protocol}//${url?.host}`;
  if (url?.host && !/^wss?:/.test(origin) && [origin, `${origin}/`].includes(url.href)) return origin;
  throw new QuorumcastError('ERR_CONFIG', `"${text}" is not the origin of a page`, {
    hint: 'write its scheme and host, without a path or a wildcard: https://dice.example, or file:// for a desktop app',
  });
}
