import { onAbort, Trigger } from '../base/signal.ts';
import { type Endpoint, HttpError } from './requests/endpoint.ts';
import { ANSWER_BYTES_MAX, Miss, posting, type Source } from './source.ts';

/** The most requests with commands that are open at one member. */
export const LISTS_MAX = 8;
/** A list of this many UTF-16 code units fits into a listener's longest body. */
const LIST_LENGTH_MAX = 80_000;
/** While a request is open, a new command waits at most this long for others to join it. */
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

/**
 * Sends commands to one member, and lets concurrent ones share a request. The first command goes at once.
 *
 * A list only saves work: each command gets the response that a request of its own would have got. If a list is declined,
 * or a command in it is, the command is therefore sent again alone, unless the member is busy or did not respond.
 */
export class CommandLists {
  readonly #path: string;
  #waiting: Entry[] = [];
  #open = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  private constructor(path: string) {
    this.#path = path;
  }

  /** Returns a function that posts a signed command's JSON to this path at the member of `source`. */
  static at(path: string): (source: Source, json: string) => Promise<Answer> {
    const members = new Map<Endpoint, CommandLists>();
    return (source, json) =>
      new Promise((resolve, reject) => {
        const lists = members.get(source.endpoint) ?? new CommandLists(path);
        members.set(source.endpoint, lists);
        lists.#waiting.push({ source, json, resolve, reject });
        lists.#flush(lists.#open === 0 ? 1 : source.listMax);
      });
  }

  /** Sends requests while at least `least` commands wait. */
  #flush(least: number): void {
    this.#waiting = this.#waiting.filter(({ source }) => !source.signal.aborted);
    while (this.#waiting.length >= least && this.#open < LISTS_MAX) {
      this.#open += 1;
      void this.#send(this.#take()).then(() => {
        this.#open -= 1;
        this.#flush(1);
      });
    }
    if (this.#waiting.length === 0 || this.#open === LISTS_MAX) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
    } else {
      this.#timer ??= setTimeout(() => this.#flush(1), GATHER_MS);
    }
  }

  #take(): Entry[] {
    let length = 0;
    const end = this.#waiting.findIndex(({ source, json, isAlone }, at) => {
      length += isAlone ? LIST_LENGTH_MAX : json.length;
      return at >= source.listMax || (at > 0 && length > LIST_LENGTH_MAX);
    });
    return this.#waiting.splice(0, end < 0 ? this.#waiting.length : end);
  }

  async #send(entries: readonly Entry[]): Promise<void> {
    const [{ source, json, resolve, reject }] = entries as [Entry];
    if (entries.length === 1) return source.proven(this.#path, {}, posting(json)).then(resolve, reject);
    const outcomes = await this.#outcomes(entries).catch((error: unknown) => {
      const status = error instanceof HttpError ? (error.response?.status ?? 500) : 500;
      if (status >= 300 && !isTransient(status)) return [];
      for (const entry of entries) entry.reject(error);
      return undefined;
    });
    if (outcomes === undefined) return;
    const again = entries.filter((entry, at) => {
      const outcome = Object(outcomes[at]);
      const { status, detail } = Object(outcome.problem);
      if (typeof outcome.receipt === 'string') entry.resolve(outcome);
      else if (isTransient(status)) entry.reject(new Miss(status === 504 ? 'withheld' : 'busy', `${detail}`));
      else entry.isAlone = true;
      return entry.isAlone;
    });
    this.#waiting.unshift(...again);
  }

  /** The request is cancelled once all of its commands are. */
  async #outcomes(entries: readonly Entry[]): Promise<readonly unknown[]> {
    const signal = new Trigger();
    let wanted = entries.length;
    for (const { source } of entries)
      onAbort(source.signal, () => {
        wanted -= 1;
        if (wanted === 0) signal.fire(undefined);
      });
    const body = posting(`{"commands":[${entries.map(({ json }) => json).join()}]}`);
    const request = { ...body, signal, bytesMax: entries.length * ANSWER_BYTES_MAX };
    const { outcomes } = await (entries[0] as Entry).source.held(`${this.#path}/list`, {}, request);
    return Array.isArray(outcomes) ? outcomes : [];
  }
}

function isTransient(status: number): boolean {
  return status === 408 || status === 429 || status >= 500;
}
