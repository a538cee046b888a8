import type { LoggedLines } from './steps.ts';

const LINES_MAX = 100;
const LINE_LENGTH_MAX = 1_000;

/** Holds what rules pass to `context.log` until they have returned: a logger reads the clock, and may throw. */
export class LogBuffer {
  #lines: string[] = [];
  #dropped = 0;

  /** It converts no object to text, since that would run code of the rules, and only for the lines that are kept. */
  readonly log = (text: unknown): void => {
    if (this.#lines.length === LINES_MAX) this.#dropped += 1;
    else if (Object(text) === text) this.#lines.push('[not a text: use JSON.stringify]');
    else this.#lines.push(String(text).slice(0, LINE_LENGTH_MAX));
  };

  /** Empties it. Returns undefined if nothing was logged. */
  take(): LoggedLines | undefined {
    if (this.#lines.length === 0) return undefined;
    const logged = { lines: this.#lines, dropped: this.#dropped };
    this.#lines = [];
    this.#dropped = 0;
    return logged;
  }
}
