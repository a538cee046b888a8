import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { clearTimeout, setTimeout } from 'node:timers';
import { assert } from '../../../../base/assert.ts';
import { ClientAddresses } from '../../../../host/access/client-address.ts';
import { monotonicMs } from '../../../../host/platform/clock.ts';
import type { SignedCommand } from '../../../../proof/signed-command.ts';
import type { Logger } from '../../../host/options/api.ts';
import type { Caller } from '../../../machine/apply/fair-shares.ts';
import type { PublicCounts } from '../../metrics/metric.ts';
import { FairPool } from '../fair-pool.ts';
import { headerValues } from '../headers.ts';
import { HttpProblem } from '../problem.ts';
import { rareWarnings } from '../rare-warnings.ts';
import { writeProblem } from '../server.ts';
import { Allowance, RecentValues, SharedAllowance } from './allowance.ts';
import { Connections } from './connections.ts';
import { HeldRequest, noMemory, REQUEST_BYTES } from './held-request.ts';
import { MemoryQueue } from './memory-queue.ts';
import { atOnce, type PublicSettings } from './settings.ts';

/**
 * The approximate delay before a rate-limited client gets its 429. A client that retries at once then costs one request per
 * second and connection.
 */
const PENALTY_MS = 1_000;
/** This many bytes of a request or response body, or this many chunks of a request body, cost as much as one request. */
const BYTES_PER_TOKEN = 16_384;
const CHUNKS_PER_TOKEN = 32;
/**
 * While expensive commands are queued, each this many units of a command's work cost one rate-limit token, like a
 * request. That is about 500,000 units of fuel, the sandbox's measure of computation.
 */
const CONTENDED_WORK_PER_TOKEN = 65_536;
/** The global rate limit, as a multiple of the rate for one address. */
const ADDRESSES_AT_FULL_RATE = 40;

/** Queries, watches and events have budgets of their own, so that readers cannot keep commands out. */
const READER_TARGET = /^\/v1\/machines\/[^/?]+\/(?:query|changes|events)(?:\?|$)/;
/**
 * Read requests (queries, watches, events) from one address get these multiples of the normal request rate and of the
 * normal limit on open requests.
 */
const READER_RATE_FACTOR = 4;
const READERS_OPEN_FACTOR = 8;

/** The rate, memory and open requests available to one class of requests: read requests, or all others. */
interface Budget {
  readonly tokens: SharedAllowance;
  readonly memory: FairPool;
  /** The number of open requests, by address. */
  readonly open: Map<string, number>;
  readonly openMax: number;
}

type Limit = keyof PublicCounts['limited'];

const HINTS: Readonly<Record<Limit, string>> = {
  address: 'public.rate sets the limit; if this is your proxy, name it in public.proxies',
  connections:
    'public.rate sets the limit for one address, and the limit on open files that for all; if this is your proxy, name it in public.proxies',
  key: 'public.keyRate sets the limit',
  total: `all addresses together get ${ADDRESSES_AT_FULL_RATE} times public.rate`,
  memory: 'requests and unread responses fill the memory of the listener, and this address holds most of it',
};

/** The limits for all clients of one public listener together. */
export interface GateLimits {
  readonly connections: number;
  /** The file descriptors that the connections share with those of other public listeners. */
  readonly descriptors: FairPool;
  /** The memory for all requests, bodies and unread responses. One address may hold half of it. */
  readonly memoryBytes: number;
  readonly requestTimeoutMs: number;
}

/**
 * Admission control for the public listener: limits the work that one address, one key, and all clients together can cause.
 *
 * The public server calls `connect` for each connection, and `arrive` and then `admit` for each request. Routes pay for
 * further work with `spend`, `charge` and `spendForKey`. No route runs for a request that was not admitted.
 */
export class Gate {
  /** The queue for payload reads. Each reserves megabytes, so together they get only half of the memory. */
  readonly reads: MemoryQueue;
  readonly #limits: GateLimits;
  readonly #counts: PublicCounts;
  readonly #warn: Logger['warn'];
  readonly #addresses: ClientAddresses;
  readonly #general: Budget;
  readonly #readers: Budget;
  readonly #connects: Allowance;
  readonly #commands: Allowance;
  readonly #connections: Connections;
  readonly #held = new WeakMap<IncomingMessage, HeldRequest>();
  /** The read requests that have paid their token. */
  readonly #admittedReads = new WeakSet<IncomingMessage>();
  /** The end of the last work that each address has queued with `inTurn`. */
  readonly #turns = new Map<string, Promise<unknown>>();
  /** Commands that were already charged to their keys. Replaying another client's command must not use up that client's rate. */
  readonly #paid = new RecentValues<true>();

  /** @throws QuorumcastError ERR_CONFIG */
  constructor(settings: PublicSettings, limits: GateLimits, counts: PublicCounts, logger: Logger) {
    const { proxies, rate, keyRate } = settings;
    this.#limits = limits;
    this.#counts = counts;
    this.#warn = rareWarnings(logger);
    this.#addresses = new ClientAddresses(proxies);
    const budget = (rateEach: number, memoryBytes: number, openMax: number): Budget => ({
      tokens: new SharedAllowance(rateEach, ADDRESSES_AT_FULL_RATE * atOnce(settings), monotonicMs),
      memory: new FairPool(memoryBytes, memoryBytes / 2),
      open: new Map(),
      openMax,
    });
    this.#general = budget(rate, limits.memoryBytes, atOnce(settings));
    // Read requests get half of the memory. Every open request reserves memory, so this also keeps them from occupying
    // more than half of the connections. With few descriptors they get less.
    this.#readers = budget(
      READER_RATE_FACTOR * rate,
      Math.min(limits.memoryBytes, limits.descriptors.max * REQUEST_BYTES) / 2,
      READERS_OPEN_FACTOR * atOnce(settings),
    );
    this.#connects = new Allowance(atOnce(settings), monotonicMs);
    this.#commands = new Allowance(keyRate, monotonicMs);
    this.#connections = new Connections(
      limits.connections,
      atOnce(settings),
      limits.descriptors,
      proxies.length > 0,
    );
    this.reads = new MemoryQueue(limits.memoryBytes / 2);
  }

  /** Closes a new connection unread if its address has or makes too many. */
  connect(socket: Socket): void {
    const peer = socket.remoteAddress ?? '';
    const address = this.#addresses.clientOf(peer);
    this.#counts.connections += 1;
    socket.once('close', () => {
      this.#counts.connections -= 1;
    });
    const hasPlace = this.#addresses.isProxy(peer)
      ? this.#connections.addProxy(address, socket)
      : this.#connects.spend(address, 1) === 0 && this.#connections.add(address, socket);
    if (hasPlace) return;
    this.#count('connections', address);
    socket.destroy();
  }

  /** Begins to count a request as soon as its headers are read, which is before its turn if it is pipelined. */
  arrive(incoming: IncomingMessage, outgoing: ServerResponse): void {
    const { socket } = incoming;
    const address = this.#addressOf(incoming);
    // Node parses everything that it has read, so thousands of pipelined requests can arrive after the connection was
    // closed. Charge them to the address's connection limit, and ignore them.
    if (socket.destroyed) {
      this.#connects.charge(address, 1);
      return;
    }
    const connection = this.#connections.countRequest(socket, outgoing);
    const budget = this.#budgetOf(incoming);
    let bodyTokens = 0;
    // The bodies of refused requests are read too, and only refusing further connections limits that work. Commands need
    // those connections, so a reader's body counts against them only once it is known that the request was not admitted.
    const chargeConnects = (tokens: number): void => {
      if (!this.#admittedReads.has(incoming)) this.#connects.charge(address, tokens);
    };
    const request = new HeldRequest({
      incoming,
      outgoing,
      address,
      memory: budget.memory,
      disconnected: connection.closed,
      bodyTimeoutMs: this.#limits.requestTimeoutMs,
      onRead: (chunks, bytes) => {
        const tokens = Math.floor(chunks / CHUNKS_PER_TOKEN) + Math.floor(bytes / BYTES_PER_TOKEN);
        if (tokens === bodyTokens) return;
        if (budget !== this.#readers || request.gone.aborted) chargeConnects(tokens - bodyTokens);
        if (request.gone.aborted) budget.tokens.charge(address, tokens - bodyTokens);
        bodyTokens = tokens;
      },
    });
    // Charge for the body only when the request ends. Otherwise the body could use up the rate-limit tokens that the
    // commands in it need.
    const settle = (): void => {
      budget.tokens.charge(address, bodyTokens);
      if (budget === this.#readers) chargeConnects(bodyTokens);
      if (request.evicted.aborted) this.#count('memory', address);
    };
    if (request.gone.aborted) settle();
    else request.gone.addEventListener('abort', settle);
    this.#held.set(incoming, request);
  }

  /** Returns the `HeldRequest` that `arrive` created for this request. */
  held(incoming: IncomingMessage): HeldRequest {
    const request = this.#held.get(incoming);
    assert(request !== undefined, 'a request arrives before it is handled');
    return request;
  }

  /** Returns whether a request may be handled. Otherwise it is answered here. */
  admit(incoming: IncomingMessage, outgoing: ServerResponse): boolean {
    const { socket } = incoming;
    const { address, evicted, gone } = this.held(incoming);
    const writtenBytes = socket.bytesWritten;
    const budget = this.#budgetOf(incoming);
    const open = (budget.open.get(address) ?? 0) + 1;
    budget.open.set(address, open);
    outgoing.once('close', () => {
      const { requests } = this.#counts;
      const left = (budget.open.get(address) ?? 1) - 1;
      if (left === 0) budget.open.delete(address);
      else budget.open.set(address, left);
      if (outgoing.headersSent)
        requests.set(outgoing.statusCode, (requests.get(outgoing.statusCode) ?? 0) + 1);
      budget.tokens.charge(address, Math.floor((socket.bytesWritten - writtenBytes) / BYTES_PER_TOKEN));
    });
    // Only readers and clients behind a proxy can have this many open requests. Delaying the refusals would tie up proxy connections
    // that other clients need.
    if (open > budget.openMax) throw this.#refusal('address', address, PENALTY_MS);
    if (evicted.aborted) throw noMemory();
    const denial = budget.tokens.spend(address, 1);
    if (budget === this.#readers) this.#exempt(incoming, denial === undefined);
    if (denial === undefined) return true;
    // Add jitter, so that the client's connections do not all retry at the same moment.
    const penaltyMs = PENALTY_MS * (0.5 + Math.random());
    const problem = this.#refusal(denial.limit, address, denial.waitMs - penaltyMs);
    const refuse = (): void => {
      clearTimeout(timer);
      if (!outgoing.headersSent && !socket.destroyed) writeProblem(outgoing, problem);
    };
    const timer = setTimeout(refuse, penaltyMs);
    gone.addEventListener('abort', refuse);
    return false;
  }

  /** Takes further tokens for a request that was admitted, unless others have left its address in debt meanwhile. @throws HttpProblem 429 */
  spend(incoming: IncomingMessage, tokens: number): void {
    const { address } = this.held(incoming);
    const denial = tokens > 0 ? this.#budgetOf(incoming).tokens.spend(address, tokens, 0) : undefined;
    if (denial !== undefined) throw this.#refusal(denial.limit, address, denial.waitMs);
  }

  /** Takes tokens for work that is done already. */
  charge(incoming: IncomingMessage, tokens: number): void {
    this.#budgetOf(incoming).tokens.charge(this.held(incoming).address, tokens);
  }

  /** Counts a command against its key. Its signature must be verified, or anybody could use up that key's rate. @throws HttpProblem 429 */
  spendForKey({ client, id, expires }: SignedCommand): void {
    const name = `${client}${id}${expires}`;
    if (this.#paid.get(name) !== undefined) return;
    const waitMs = this.#commands.spend(client, 1);
    if (waitMs > 0) throw this.#refusal('key', client, waitMs);
    this.#paid.set(name, true);
  }

  /** Identifies who pays for a command. The key and the address are charged for its work even if the request has ended by then. */
  callerOf(incoming: IncomingMessage, { client: key }: SignedCommand): Caller {
    const { address } = this.held(incoming);
    const onContendedWork = (work: number): void => {
      const tokens = Math.floor(work / CONTENDED_WORK_PER_TOKEN);
      this.#commands.charge(key, tokens);
      this.#general.tokens.charge(address, tokens);
    };
    return { key, address, onContendedWork };
  }

  /** Runs `work` after the work that earlier requests of the same address have queued here. */
  inTurn<Value>(incoming: IncomingMessage, work: () => Value | Promise<Value>): Promise<Value> {
    const { address } = this.held(incoming);
    const result = (this.#turns.get(address) ?? Promise.resolve()).then(work);
    const leave = (): void => {
      if (this.#turns.get(address) === ended) this.#turns.delete(address);
    };
    const ended = result.then(leave, leave);
    this.#turns.set(address, ended);
    return result;
  }

  #budgetOf({ url = '' }: IncomingMessage): Budget {
    return READER_TARGET.test(url) ? this.#readers : this.#general;
  }

  /**
   * Stops counting a connection against its address's connection limit while it serves a read request, so that long
   * reads do not block commands. If the request has paid its token, the cost of connecting is refunded once.
   */
  #exempt(incoming: IncomingMessage, hasPaid: boolean): void {
    const { address, gone } = this.held(incoming);
    const connection = this.#connections.of(incoming.socket);
    if (gone.aborted) return;
    if (hasPaid) this.#admittedReads.add(incoming);
    if (hasPaid && connection.isRefunded !== true) this.#connects.charge(address, -1);
    connection.isRefunded ||= hasPaid;
    connection.reads += 1;
    gone.listen(() => {
      connection.reads -= 1;
    });
  }

  #addressOf(incoming: IncomingMessage): string {
    const { socket, url } = incoming;
    const peer = socket.remoteAddress ?? '';
    const lines = headerValues(incoming, 'x-forwarded-for');
    const forwardedFor = lines.length === 0 ? undefined : lines.join();
    // Health checks come from the load balancer itself, and have no forwarded address.
    if (forwardedFor === undefined && url !== '/readyz' && this.#addresses.isProxy(peer)) {
      const hint =
        'all its clients share one limit, and can choose their address by sending the header themselves. For nginx add `proxy_set_header X-Forwarded-For $remote_addr;`';
      this.#warn('http.no-forwarded-for', { proxy: peer, hint });
    }
    return this.#addresses.clientOf(peer, forwardedFor);
  }

  #refusal(limit: 'address' | 'key' | 'total', client: string, waitMs: number): HttpProblem {
    this.#count(limit, client);
    const whose = limit === 'total' ? 'all clients together' : `this ${limit}`;
    return new HttpProblem(429, `too many requests from ${whose}`, {
      code: 'ERR_BACKLOG_FULL',
      hint: 'wait, or ask another member',
      retryable: true,
      headers: { 'Retry-After': String(Math.max(1, Math.ceil(waitMs / 1_000))) },
    });
  }

  #count(limit: Limit, client: string): void {
    this.#counts.limited[limit] += 1;
    this.#warn('http.limited', { limit, client, hint: HINTS[limit] });
  }
}
