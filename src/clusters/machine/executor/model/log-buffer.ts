import type { LoggedLines } from './steps.ts';

const LINES_MAX = 100;
const LINE_LENGTH_MAX = 1_000;

/**
 * Buffers the lines passed to `context.log` until the rules have returned, because a logger reads the clock and may
 * throw.
 */
export class LogBuffer {
  #lines: string[] = [];
  #dropped = 0;

  /**
   * Buffers one line. Objects are never converted to text: their `toString` is code of the rules, and would run only
   * for the lines that fit into the buffer, so logging could change the outcome of a command.
   */
  readonly log = (text: unknown): void => {
    if (this.#lines.length === LINES_MAX) this.#dropped += 1;
    else if (Object(text) === text) this.#lines.push('[not a text: use JSON.stringify]');
    else this.#lines.push(String(text).slice(0, LINE_LENGTH_MAX));
  };

  /** Returns the lines and empties the buffer. Returns undefined if nothing was logged. */
  drain(): LoggedLines | undefined {
    if (this.#lines.length === 0) return undefined;
    const logged = { lines: this.#lines, dropped: this.#dropped };
    this.#lines = [];
    this.#dropped = 0;
    return logged;
  }
}
