// What the users of a node experience: how its HTTP listeners answer commands and queries, and how many readers wait.
//
// Every label comes from a fixed list. Nothing that a client or the rules choose becomes a label, not even a refusal's code.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { Counter, Gauge, Histogram } from '#prom-client';
import { monotonicMs } from '../../../host/platform/clock.ts';
import { LATENCY_BUCKETS } from './metric.ts';

const LISTENERS = ['public', 'operator'] as const;
/** The rules have accepted or refused a call. With any other outcome the member has rejected it. */
const OUTCOMES = ['accepted', 'refused', 'limited', 'invalid', 'timeout', 'unavailable', 'error'] as const;

type Listener = (typeof LISTENERS)[number];
type Outcome = (typeof OUTCOMES)[number];
type Kind = 'commands' | 'queries';

// Requests are told apart by their target, because limits reject most of them before a route is chosen.
const COMMAND = /^POST \/v1\/machines\/[^/?]+\/commands(?:\/list)?(?:\?|$)/;
const QUERY = /^(?:POST \/v1\/machines\/[^/?]+\/query|GET \/v1\/machines\/[^/?]+\/queries\/[^/?]+)(?:\?|$)/;
const READER =
  /^(?:GET|POST) \/v1\/(?:deliveries|ordered|feeds\/order|machines\/[^/?]+\/(?:changes|events|feed|history))(?:\/stream)?(?:\?|$)/;

/** The calls of one kind since the start, at both listeners. */
export interface CallTotals {
  readonly accepted: number;
  readonly refused: number;
  readonly rejected: number;
  /** The sum of the latencies of accepted and refused calls. */
  readonly latencyMs: number;
}

/** All calls since the start, and the readers that wait now. */
export interface TrafficTotals extends Readonly<Record<Kind, CallTotals>> {
  readonly readers: number;
}

interface Request {
  readonly calls: Calls;
  readonly listener: Listener;
  readonly arrivedMs: number;
  readonly outgoing: ServerResponse;
  isCounted: boolean;
}

/** The metrics of one kind of call. */
class Calls {
  readonly totals = { accepted: 0, refused: 0, rejected: 0, latencyMs: 0 };
  readonly outcomes: Counter<string>;
  readonly latency: Histogram<string>;

  constructor(plural: Kind, singular: string) {
    this.outcomes = new Counter({
      name: `quorumcast_${plural}_total`,
      help: `The ${plural} that came over HTTP: accepted or refused by the rules, or else why this member rejected them`,
      labelNames: ['listener', 'outcome'],
      registers: [],
    });
    this.latency = new Histogram({
      name: `quorumcast_${singular}_latency_seconds`,
      help: `From the arrival of a ${singular} to the answer of the rules`,
      labelNames: ['listener'],
      buckets: [...LATENCY_BUCKETS],
      registers: [],
    });
    // Prometheus sees no increase in a series that begins with its first event.
    for (const listener of LISTENERS) {
      this.latency.zero({ listener });
      for (const outcome of OUTCOMES) this.outcomes.inc({ listener, outcome }, 0);
    }
  }

  count({ listener, arrivedMs }: Request, outcome: Outcome): void {
    this.outcomes.inc({ listener, outcome });
    if (outcome !== 'accepted' && outcome !== 'refused') {
      this.totals.rejected += 1;
      return;
    }
    const latencyMs = monotonicMs() - arrivedMs;
    this.latency.observe({ listener }, latencyMs / 1_000);
    this.totals[outcome] += 1;
    this.totals.latencyMs += latencyMs;
  }
}

/** Counts the commands, queries and readers of one node. */
export class Traffic {
  readonly #commands = new Calls('commands', 'command');
  readonly #queries = new Calls('queries', 'query');
  readonly #waiting = new Gauge({
    name: 'quorumcast_waiting_readers',
    help: 'Open requests and streams that wait for changes, events or messages',
    labelNames: ['listener'],
    registers: [],
  });
  readonly #requests = new WeakMap<IncomingMessage, Request>();
  #readers = 0;

  constructor() {
    for (const listener of LISTENERS) this.#waiting.set({ listener }, 0);
  }

  get totals(): TrafficTotals {
    return {
      commands: { ...this.#commands.totals },
      queries: { ...this.#queries.totals },
      readers: this.#readers,
    };
  }

  /** The metrics to register. Their type is left out, since programs that import the library would need that of prom-client. */
  get metrics(): readonly object[] {
    const calls = [this.#commands, this.#queries];
    return [...calls.flatMap(({ outcomes, latency }) => [outcomes, latency]), this.#waiting];
  }

  /** Follows a request until it is over. Unless its route calls `count`, it counts as one call, by its HTTP status. */
  follow(listener: Listener, incoming: IncomingMessage, outgoing: ServerResponse): void {
    const target = `${incoming.method} ${incoming.url}`;
    if (READER.test(target)) {
      this.#addReaders(listener, 1);
      outgoing.once('close', () => this.#addReaders(listener, -1));
    }
    const calls = COMMAND.test(target) ? this.#commands : QUERY.test(target) ? this.#queries : undefined;
    if (calls === undefined) return;
    const request = { calls, listener, arrivedMs: monotonicMs(), outgoing, isCounted: false };
    this.#requests.set(incoming, request);
    outgoing.once('close', () => {
      if (!request.isCounted && outgoing.headersSent) calls.count(request, outcomeOf(outgoing.statusCode));
    });
  }

  /** Counts one call of a request, by its outcome or by the HTTP status of its problem. */
  count(incoming: IncomingMessage, result: Outcome | { readonly status: number }): void {
    const request = this.#requests.get(incoming);
    if (request === undefined) return;
    request.isCounted = true;
    const outcome = typeof result === 'string' ? result : outcomeOf(result.status);
    // A call that fails because its client has left was not rejected.
    if (outcome !== 'unavailable' || !request.outgoing.destroyed) request.calls.count(request, outcome);
  }

  #addReaders(listener: Listener, count: number): void {
    this.#readers += count;
    this.#waiting.inc({ listener }, count);
  }
}

const BY_STATUS: Readonly<Record<number, Outcome>> = {
  200: 'accepted',
  422: 'refused',
  429: 'limited',
  500: 'error',
  503: 'unavailable',
  504: 'timeout',
};

function outcomeOf(status: number): Outcome {
  return BY_STATUS[status] ?? 'invalid';
}
