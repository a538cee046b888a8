import { onAbort, Trigger } from '../../base/signal.ts';
import { type Endpoint, HttpError } from './requests/endpoint.ts';
import { Miss, posting, type Source } from './source.ts';

/** A list of this many UTF-16 code units fits into a listener's longest body. */
const LIST_LENGTH_MAX = 80_000;
/** Members limit the response to a list to 4 Mi code units, of up to three bytes each, and add problems to that. */
const LIST_ANSWER_BYTES_MAX = 13_000_000;
/** The longest time that a command waits for concurrent ones to join it. */
const GATHER_MS = 10;

type Answer = Awaited<ReturnType<Source['proven']>>;

/** A command that waits for one member's response. */
interface Entry {
  readonly source: Source;
  readonly json: string;
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: unknown) => void;
  /** Set once a list has brought no usable response for this command. */
  isAlone?: true;
}

/** The commands for one member that are not sent yet, and the number of open requests there. */
interface Outbox {
  waiting: Entry[];
  open: number;
  timer?: ReturnType<typeof setTimeout> | undefined;
}

/**
 * Sends signed commands, and lets concurrent ones share a request. A command waits only while another call is in
 * progress that might join it.
 *
 * A list only saves work: each command gets the response that a request of its own would have got. If a list is declined,
 * or a command in it is, the command is therefore sent again alone, unless the member is busy or did not respond.
 */
export class CommandLists {
  readonly #path: string;
  readonly #openMax: () => number;
  readonly #outboxes = new Map<Endpoint, Outbox>();
  #calls = 0;

  /** `path` is that of the route for one command. `openMax` returns how many requests may be open at one member. */
  constructor(path: string, openMax: () => number) {
    this.#path = path;
    this.#openMax = openMax;
  }

  /** Runs a call that is going to `post` a command. */
  async during<Value>(call: () => Promise<Value>): Promise<Value> {
    this.#calls += 1;
    try {
      return await call();
    } finally {
      this.#calls -= 1;
    }
  }

  /** Sends the JSON of a signed command to the member of `source`. */
  post(source: Source, json: string): Promise<Answer> {
    const outbox = this.#outboxes.get(source.endpoint) ?? { waiting: [], open: 0 };
    this.#outboxes.set(source.endpoint, outbox);
    return new Promise((resolve, reject) => {
      outbox.waiting.push({ source, json, resolve, reject });
      this.#flush(outbox, Math.max(1, Math.min(this.#calls, source.listMax)));
    });
  }

  /** Sends requests while at least `least` commands wait, and leaves the rest to a timer or to the next response. */
  #flush(outbox: Outbox, least: number): void {
    outbox.waiting = outbox.waiting.filter(({ source }) => !source.signal.aborted);
    while (outbox.waiting.length >= least && outbox.open < this.#openMax()) {
      outbox.open += 1;
      void this.#send(takeList(outbox.waiting)).then((again) => {
        outbox.open -= 1;
        outbox.waiting.unshift(...again);
        if (outbox.timer === undefined) this.#flush(outbox, 1);
      });
    }
    if (outbox.waiting.length > 0 && outbox.open < this.#openMax())
      outbox.timer ??= setTimeout(() => this.#flush(outbox, 1), GATHER_MS);
    else {
      clearTimeout(outbox.timer);
      outbox.timer = undefined;
    }
  }

  /** Resolves to the commands that must be sent again alone. */
  async #send(entries: readonly Entry[]): Promise<Entry[]> {
    let outcomes: readonly unknown[] = [];
    try {
      const [{ source, json, resolve }] = entries as [Entry];
      if (entries.length > 1) outcomes = await this.#postList(source, entries);
      else {
        resolve(await source.proven(this.#path, {}, posting(json)));
        return [];
      }
    } catch (error) {
      const status = (error instanceof HttpError && error.response?.status) || 0;
      if (entries.length === 1 || status < 300 || isTransient(status)) {
        for (const { reject } of entries) reject(error);
        return [];
      }
    }
    return entries.filter((entry, at) => {
      const outcome = Object(outcomes[at]);
      const { status, detail } = Object(outcome.problem);
      if (typeof outcome.receipt === 'string') entry.resolve(outcome);
      else if (Number.isInteger(status) && typeof detail === 'string' && isTransient(status))
        entry.reject(new Miss(status === 504 ? 'withheld' : 'busy', detail));
      else entry.isAlone = true;
      return entry.isAlone;
    });
  }

  /** The request is cancelled once all of its commands are. */
  async #postList(first: Source, entries: readonly Entry[]): Promise<readonly unknown[]> {
    const signal = new Trigger();
    let wanted = entries.length;
    for (const { source } of entries)
      onAbort(source.signal, () => {
        wanted -= 1;
        if (wanted === 0) signal.fire(undefined);
      });
    const body = posting(`{"commands":[${entries.map(({ json }) => json).join()}]}`);
    const request = { ...body, signal, bytesMax: LIST_ANSWER_BYTES_MAX };
    const { outcomes } = await first.held(`${this.#path}/list`, {}, request);
    return Array.isArray(outcomes) ? outcomes : [];
  }
}

/** Removes the commands for the next request. */
function takeList(waiting: Entry[]): Entry[] {
  let length = 0;
  const end = waiting.findIndex(({ source, json, isAlone }, at) => {
    length += isAlone ? LIST_LENGTH_MAX : json.length;
    return at >= source.listMax || (at > 0 && length > LIST_LENGTH_MAX);
  });
  return waiting.splice(0, end < 0 ? waiting.length : end);
}

function isTransient(status: number): boolean {
  return status === 408 || status === 429 || status >= 500;
}
