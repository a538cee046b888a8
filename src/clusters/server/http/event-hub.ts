import { setMaxListeners } from 'node:events';
import { EVENT_KINDS } from '../../../node/calls/events.ts';
import { onSettled } from '../../../node/calls/wait.ts';
import { agreementJson } from '../../host/options/agreement-json.ts';
import type { NodeEvents, QuorumcastNode } from '../../host/options/api.ts';

export type EventKind = keyof NodeEvents;

/** Distributes the events of a node to many readers: adds one listener per kind, and serialises each event once. */
export class EventHub {
  readonly #node: QuorumcastNode;
  readonly #readers = new Set<EventQueue>();
  #listening: AbortController | undefined;
  #forgetNode: () => void = () => undefined;

  constructor(node: QuorumcastNode) {
    this.#node = node;
  }

  /** Opens a reader for future events of these kinds. It ends with the node, with `signal`, or by `return`. */
  open(kinds: readonly EventKind[], queuedMax: number, signal: AbortSignal): AsyncIterator<string> {
    const reader = new EventQueue(new Set(kinds), queuedMax, () => {
      this.#readers.delete(reader);
      if (this.#readers.size === 0) this.#rest();
    });
    this.#readers.add(reader);
    this.#listen();
    signal.addEventListener('abort', () => reader.end(), { once: true });
    if (signal.aborted || this.#node.state === 'closed') reader.end();
    return reader;
  }

  #listen(): void {
    if (this.#listening !== undefined) return;
    this.#listening = new AbortController();
    const { signal } = this.#listening;
    this.#forgetNode = onSettled(this.#node.closed, () => {
      for (const reader of this.#readers) reader.end();
    });
    // There is one listener per kind of event, which may exceed the default limit.
    setMaxListeners(0, signal);
    for (const kind of EVENT_KINDS) {
      this.#node.addEventListener(kind, ({ detail }) => this.#spread(kind, detail), { signal });
    }
  }

  #rest(): void {
    this.#listening?.abort();
    this.#forgetNode();
    this.#listening = undefined;
  }

  #spread(kind: EventKind, detail: NodeEvents[EventKind]): void {
    const text = serverSentEvent(kind, jsonOf(kind, detail));
    for (const reader of this.#readers) reader.add(kind, text);
  }
}

/** The event as JSON. Values of agreements may be bytes. */
function jsonOf(kind: EventKind, detail: NodeEvents[EventKind]): unknown {
  return kind === 'agreement:decided' && 'topic' in detail ? agreementJson(detail) : detail;
}

/** Events are joined up to about this many characters, so that a slow reader needs few pieces. */
const PIECE_CHARS = 65_536;

/** The queue of events for one reader, with a limited length. */
class EventQueue implements AsyncIterator<string> {
  readonly #kinds: ReadonlySet<EventKind>;
  readonly #queuedMax: number;
  readonly #onEnd: () => void;
  #queue: string[] = [];
  #lost = 0;
  #ended = false;
  #wake: (() => void) | undefined;

  constructor(kinds: ReadonlySet<EventKind>, queuedMax: number, onEnd: () => void) {
    this.#kinds = kinds;
    this.#queuedMax = queuedMax;
    this.#onEnd = onEnd;
  }

  add(kind: EventKind, text: string): void {
    if (!this.#kinds.has(kind)) return;
    if (this.#queue.length >= this.#queuedMax) {
      this.#queue.shift();
      this.#lost += 1;
    }
    this.#queue.push(text);
    this.#wake?.();
  }

  async next(): Promise<IteratorResult<string>> {
    while (this.#queue.length === 0) {
      if (this.#ended) return { done: true, value: undefined };
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    let value = this.#lost === 0 ? '' : serverSentEvent('lost', { count: this.#lost });
    this.#lost = 0;
    let taken = 0;
    for (; taken < this.#queue.length && value.length < PIECE_CHARS; taken += 1) value += this.#queue[taken];
    this.#queue = this.#queue.slice(taken);
    return { done: false, value };
  }

  /** Accepts no more events. Queued ones can still be read. */
  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#onEnd();
    this.#wake?.();
  }

  return(): Promise<IteratorResult<string>> {
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }
}

/** One server-sent event. `data` becomes one line of JSON. */
export function serverSentEvent(event: string, data: unknown, id?: string): string {
  const identified = id === undefined ? '' : `id: ${id}\n`;
  return `event: ${event}\n${identified}data: ${JSON.stringify(data)}\n\n`;
}
