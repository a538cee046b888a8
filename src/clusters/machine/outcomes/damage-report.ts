import type { Node } from '../../../node/node.ts';

/** A damaged disk can fail every read in another place, so only this many findings are logged. */
const LOGGED_MAX = 16;

/** Logs the damage that a machine finds in its files, and remembers it for the machine's status. */
export class DamageReport {
  readonly #node: Node;
  readonly #code: string;
  readonly #logged = new Set<string>();
  #text: string | undefined;

  /** `code` is the code of the warnings that are logged. */
  constructor(node: Node, code: string) {
    this.#node = node;
    this.#code = code;
  }

  /** The last finding and its hint; undefined if there was none. */
  get text(): string | undefined {
    return this.#text;
  }

  add(message: string, hint: string): void {
    this.#text = `${message}: ${hint}`;
    if (this.#logged.has(message) || this.#logged.size === LOGGED_MAX) return;
    this.#logged.add(message);
    this.#node.reporter.warn({ code: this.#code, message, hint });
  }
}
