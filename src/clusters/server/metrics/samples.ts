import type { NodeStatus } from '../../host/options/api.ts';
import type { CallTotals, TrafficTotals } from './traffic.ts';

/** Time between two samples. */
export const SAMPLE_MS = 2_000;
/** How long a sample is kept. */
export const SAMPLES_SPAN_MS = 120_000;

/** Calls per second by their outcome. */
export interface CallSample extends Omit<CallTotals, 'latencyMs'> {
  /** The mean latency of the accepted and refused calls; absent if there were none. */
  readonly latencyMs?: number;
}

/** What a node did between one sample and the next. */
export interface Sample {
  /** How long ago the interval ended. It is an age rather than a timestamp, because readers have different clocks. */
  readonly agoMs: number;
  /** The margin from before a change of epoch is kept while the members renew their links. */
  readonly margin: number;
  /** Messages delivered per second. Absent in the first sample. */
  readonly rate?: number;
  /** Mean time from accepting an own message to delivering it; absent if none was delivered. */
  readonly latencyMs?: number;
  /** Absent in the first sample, like `queries`. */
  readonly commands?: CallSample;
  readonly queries?: CallSample;
  /** Requests and streams that wait for news. */
  readonly readers: number;
}

/** The last two minutes of a node, so that its page has charts as soon as it opens. Times are those of a monotonic clock. */
export class Samples {
  #kept: readonly (Omit<Sample, 'agoMs'> & { readonly atMs: number })[] = [];
  #before: { readonly atMs: number; readonly delivered: number; readonly traffic: TrafficTotals } | undefined;
  #own = { count: 0, totalMs: 0 };

  /** Counts an own message towards the next sample. */
  onDelivered(latencyMs: number): void {
    this.#own.count += 1;
    this.#own.totalMs += latencyMs;
  }

  record(
    { margin, delivered, switching }: Pick<NodeStatus, 'margin' | 'delivered' | 'switching'>,
    traffic: TrafficTotals,
    nowMs: number,
  ): void {
    const before = this.#before;
    const { count, totalMs } = this.#own;
    const hasRate = before !== undefined && nowMs > before.atMs && delivered >= before.delivered;
    const sample = {
      atMs: nowMs,
      margin: switching === true ? (this.#kept.at(-1)?.margin ?? margin) : margin,
      ...(hasRate && { rate: ((delivered - before.delivered) * 1_000) / (nowMs - before.atMs) }),
      ...(count > 0 && { latencyMs: totalMs / count }),
      ...(hasRate && {
        commands: callsBetween(before.traffic.commands, traffic.commands, nowMs - before.atMs),
        queries: callsBetween(before.traffic.queries, traffic.queries, nowMs - before.atMs),
      }),
      readers: traffic.readers,
    };
    this.#kept = [...this.#kept.filter(({ atMs }) => nowMs - atMs <= SAMPLES_SPAN_MS), sample];
    this.#before = { atMs: nowMs, delivered, traffic };
    this.#own = { count: 0, totalMs: 0 };
  }

  /** Oldest first. */
  recent(nowMs: number): readonly Sample[] {
    return this.#kept
      .map(({ atMs, ...sample }) => ({ agoMs: Math.round(nowMs - atMs), ...sample }))
      .filter(({ agoMs }) => agoMs <= SAMPLES_SPAN_MS);
  }
}

function callsBetween(before: CallTotals, now: CallTotals, ms: number): CallSample {
  const added = (name: keyof CallTotals): number => now[name] - before[name];
  const answered = added('accepted') + added('refused');
  return {
    accepted: (1_000 * added('accepted')) / ms,
    refused: (1_000 * added('refused')) / ms,
    rejected: (1_000 * added('rejected')) / ms,
    ...(answered > 0 && { latencyMs: added('latencyMs') / answered }),
  };
}
