import { visible } from '../../base/visible.ts';
import type { NodeStatus } from '../../clusters/host/options/api.ts';
import { describeMessage } from '../../clusters/machine/executor/describe.ts';
import { cursorOf, numberInOwn } from '../../node/calls/cursors.ts';
import { formatBytes } from '../shell/terminal.ts';
import type { NodeClient } from './http-client.ts';

/** The maximum number of deliveries per request. */
export const BATCH = 1_000;
const BATCH_CHARS = 8_388_608;
/** Most characters of a message shown on a terminal. */
const PREVIEW_CHARS = 500;
const PREVIEW_BYTES = 16;

/** A delivery, as a node writes it. */
export interface DeliveryLine {
  readonly sender: number;
  readonly senderName: string;
  readonly seq: number;
  readonly cursor: string;
  /** Its index in the total order. */
  readonly index?: number;
  /** Missing for messages stored by an earlier version. */
  readonly deliveredAt?: string;
  readonly bytes: number;
  readonly base64: string;
  readonly text?: string;
}

/** A gap: stands for deliveries that this node has skipped. */
export interface GapLine {
  readonly gap: { readonly senderName: string; readonly from: number; readonly to: number };
}

/**
 * Reads a node's deliveries by position: in its local order, where the cursor `d17` points after the 17th delivery, or in
 * the total order, where that cursor is `o17`.
 */
export class DeliveryClient {
  readonly client: NodeClient;
  readonly signal: AbortSignal;
  readonly #isOrdered: boolean;
  #recoveries: NodeStatus['recoveries'];

  constructor(client: NodeClient, signal: AbortSignal, isOrdered = false) {
    this.client = client;
    this.signal = signal;
    this.#isOrdered = isOrdered;
  }

  /** The number of deliveries, the first one that is still retained, and the status of each sender's stream. */
  async status(): Promise<{ readonly count: number; readonly first: number } & Pick<NodeStatus, 'streams'>> {
    const { delivered, storage, order, streams, recoveries } = await this.client.json<NodeStatus>(
      '/v1/status',
      {
        signal: this.signal,
      },
    );
    this.#recoveries = recoveries;
    if (!this.#isOrdered || order === undefined) return { count: delivered, first: storage.first, streams };
    return { count: order.ordered, first: order.first ?? 1, streams };
  }

  /** The cursor after delivery `number`. It depends on the cluster's recoveries, as of the last call of `status`. */
  cursorOf(number: number): string {
    return cursorOf(number, this.#isOrdered ? 'o' : 'd', this.#recoveries);
  }

  /**
   * Reads deliveries as lines, up to about `BATCH_CHARS`, before any is processed: a slow reader of the output could
   * otherwise block the connection, which the node would close.
   */
  async read(query: Readonly<Record<string, string>>, waitMs = 0): Promise<readonly string[]> {
    const path = `/v1/${this.#isOrdered ? 'ordered' : 'deliveries'}?${new URLSearchParams({ wait: `${waitMs}ms`, ...query })}`;
    const lines: string[] = [];
    let chars = 0;
    for await (const line of this.client.lines(path, { signal: this.signal, timeoutMs: waitMs + 10_000 })) {
      if (line === '') continue;
      lines.push(line);
      chars += line.length;
      if (chars >= BATCH_CHARS) break;
    }
    return lines;
  }

  /** The position of the first delivery since this time. */
  async since(timeMs: number): Promise<number> {
    const { count, first } = await this.status();
    let [low, high] = [Math.max(0, first - 1), count];
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      const [line = '{}'] = await this.read({ from: this.cursorOf(middle), limit: '1' });
      const { deliveredAt } = JSON.parse(line) as Partial<DeliveryLine>;
      if (deliveredAt !== undefined && Date.parse(deliveredAt) >= timeMs) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The position before the last `count` deliveries that are `wanted`, but not before `first`. */
  async last(count: number, first: number, wanted: (line: DeliveryLine) => boolean): Promise<number> {
    let { count: end } = await this.status();
    let left = count;
    for (let size = Math.max(count, 64); end > first; size *= 2) {
      const from = Math.max(first, end - size);
      const found: number[] = [];
      for (let at = from; at < end; ) {
        const lines = await this.read({ from: this.cursorOf(at), limit: String(Math.min(end - at, BATCH)) });
        const parsed = lines.map((line) => JSON.parse(line) as DeliveryLine | GapLine);
        const deliveries = parsed.filter((line): line is DeliveryLine => 'cursor' in line);
        for (const line of deliveries) if (wanted(line)) found.push(numberInOwn(line.cursor));
        const reached = deliveries.at(-1)?.cursor;
        if (reached === undefined) break;
        at = numberInOwn(reached);
      }
      const begin = found.at(-left);
      if (begin !== undefined) return begin - 1;
      left -= found.length;
      end = from;
    }
    return first;
  }
}

/** A message in one line: complete in a pipe, shortened on a terminal. */
export function preview(line: DeliveryLine, isScreen: boolean): string {
  const { bytes, base64 } = line;
  const text = line.text ?? describeMessage(Buffer.from(base64, 'base64'));
  if (text === undefined) {
    const start = Buffer.from(base64.slice(0, 2 * PREVIEW_BYTES), 'base64').subarray(0, PREVIEW_BYTES);
    const hex = start.toString('hex').replaceAll(/..(?=.)/g, '$& ');
    return `(${formatBytes(bytes)} of binary data: ${hex}${bytes > PREVIEW_BYTES ? ' …' : ''})`;
  }
  if (!isScreen || text.length <= PREVIEW_CHARS) return visible(text);
  return `${visible(text.slice(0, PREVIEW_CHARS))} … (${formatBytes(bytes)} in all; --raw shows it whole)`;
}
