import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { clearTimeout, setTimeout } from 'node:timers';
import type { SignedCommand } from '../../../../proof/index.ts';
import type { Logger } from '../../../client/api.ts';
import { monotonicMs } from '../../../platform/clock.ts';
import type { PublicCounts } from '../../metrics/index.ts';
import { HttpProblem } from '../problem.ts';
import { writeProblem } from '../server.ts';
import { Allowance, Recent } from './allowance.ts';
import { ClientAddresses } from './client-address.ts';
import { atOnce, type PublicSettings } from './settings.ts';

/** A client beyond its rate gets its refusal about this late. One that repeats at once then costs a request a second and connection. */
const PENALTY_MS = 1_000;
/** So many bytes of an answer cost as much as a request. */
const ANSWER_BYTES_PER_TOKEN = 16_384;
const WARNING_PAUSE_MS = 60_000;

type Limit = keyof PublicCounts['limited'];

/** Counts what each address has open, up to a limit. */
class Open {
  readonly #max: number;
  readonly #counts = new Map<string, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Counts one more until it closes. Returns false if the address has too many. */
  add(address: string, closing: Socket | ServerResponse): boolean {
    const count = this.#counts.get(address) ?? 0;
    if (count >= this.#max) return false;
    this.#counts.set(address, count + 1);
    closing.once('close', () => {
      const left = (this.#counts.get(address) ?? 1) - 1;
      if (left === 0) this.#counts.delete(address);
      else this.#counts.set(address, left);
    });
    return true;
  }
}

/** Limits what one address and one key can make this member do. */
export class Gate {
  readonly #counts: PublicCounts;
  readonly #logger: Logger;
  readonly #addresses: ClientAddresses;
  readonly #requests: Allowance;
  readonly #connects: Allowance;
  readonly #commands: Allowance;
  readonly #openRequests: Open;
  readonly #openSockets: Open;
  readonly #clients = new WeakMap<IncomingMessage, string>();
  /** The commands that their keys have paid for. Whoever repeats somebody's command must not use up that one's rate. */
  readonly #paid = new Recent<true>();
  #warnedMs = Number.NEGATIVE_INFINITY;

  /** @throws QuorumcastError ERR_CONFIG */
  constructor(settings: PublicSettings, counts: PublicCounts, logger: Logger) {
    const { proxies, rate, keyRate } = settings;
    this.#counts = counts;
    this.#logger = logger;
    this.#addresses = new ClientAddresses(proxies);
    this.#requests = new Allowance(rate, monotonicMs);
    this.#connects = new Allowance(atOnce(settings), monotonicMs);
    this.#commands = new Allowance(keyRate, monotonicMs);
    this.#openRequests = new Open(atOnce(settings));
    this.#openSockets = new Open(atOnce(settings));
  }

  /** Closes a new connection unread if its address has or makes too many. */
  connect(socket: Socket): void {
    const peer = socket.remoteAddress ?? '';
    this.#counts.connections += 1;
    socket.once('close', () => {
      this.#counts.connections -= 1;
    });
    if (this.#addresses.isProxy(peer)) return;
    const address = this.#addresses.clientOf(peer);
    if (this.#connects.take(address, 1) === 0 && this.#openSockets.add(address, socket)) return;
    this.#count('connections', address);
    socket.destroy();
  }

  /** Returns whether a request may be handled. Otherwise it is answered here. */
  admit(incoming: IncomingMessage, outgoing: ServerResponse): boolean {
    const { socket, headersDistinct } = incoming;
    const address = this.#addresses.clientOf(
      socket.remoteAddress ?? '',
      headersDistinct['x-forwarded-for']?.join(),
    );
    const writtenBytes = socket.bytesWritten;
    this.#clients.set(incoming, address);
    outgoing.once('close', () => {
      const { requests } = this.#counts;
      if (outgoing.headersSent)
        requests.set(outgoing.statusCode, (requests.get(outgoing.statusCode) ?? 0) + 1);
      this.#requests.charge(
        address,
        Math.floor((socket.bytesWritten - writtenBytes) / ANSWER_BYTES_PER_TOKEN),
      );
    });
    // Only a client behind a proxy gets here with so many. Holding them would take the proxy's connections from the others.
    if (!this.#openRequests.add(address, outgoing)) {
      writeProblem(outgoing, this.#refusal('address', address, PENALTY_MS));
      return false;
    }
    const waitMs = this.#requests.take(address, 1);
    if (waitMs === 0) return true;
    // With equal delays all its connections would come back at one moment.
    const penaltyMs = PENALTY_MS * (0.5 + Math.random());
    const problem = this.#refusal('address', address, waitMs - penaltyMs);
    const timer = setTimeout(() => writeProblem(outgoing, problem), penaltyMs);
    outgoing.once('close', () => clearTimeout(timer));
    return false;
  }

  /** Takes further tokens for a request that was admitted, unless others have left its address in debt meanwhile. @throws HttpProblem 429 */
  take(incoming: IncomingMessage, tokens: number): void {
    const address = this.#clients.get(incoming) ?? '';
    const waitMs = tokens > 0 ? this.#requests.take(address, tokens, 0) : 0;
    if (waitMs > 0) throw this.#refusal('address', address, waitMs);
  }

  /** Takes tokens for work that is done already. */
  charge(incoming: IncomingMessage, tokens: number): void {
    if (tokens > 0) this.#requests.charge(this.#clients.get(incoming) ?? '', tokens);
  }

  /** Counts a command against its key. Its signature must be verified, or anybody could use up that key's rate. @throws HttpProblem 429 */
  takeForKey({ client, id, expires }: SignedCommand): void {
    const name = `${client}${id}${expires}`;
    if (this.#paid.get(name) !== undefined) return;
    const waitMs = this.#commands.take(client, 1);
    if (waitMs > 0) throw this.#refusal('key', client, waitMs);
    this.#paid.set(name, true);
  }

  #refusal(limit: Limit, client: string, waitMs: number): HttpProblem {
    this.#count(limit, client);
    return new HttpProblem(429, `too many requests of this ${limit}`, {
      code: 'ERR_BACKLOG_FULL',
      hint: 'wait, or ask another member',
      retryable: true,
      headers: { 'Retry-After': String(Math.max(1, Math.ceil(waitMs / 1_000))) },
    });
  }

  #count(limit: Limit, client: string): void {
    this.#counts.limited[limit] += 1;
    if (monotonicMs() - this.#warnedMs < WARNING_PAUSE_MS) return;
    this.#warnedMs = monotonicMs();
    const hint =
      limit === 'key'
        ? 'public.keyRate sets the limit'
        : 'public.rate sets the limit; if this is your proxy, name it in public.proxies';
    this.#logger.warn('http.limited', { limit, client, hint });
  }
}
