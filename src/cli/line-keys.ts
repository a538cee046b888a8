import { randomBytes } from 'node:crypto';
import { CommandError } from './command-error.ts';
import type { NodeClient } from './http-client.ts';

/** An idempotency key that only lets a command repeat its own request. */
export function randomKey(): string {
  return randomBytes(9).toString('base64url');
}

/**
 * Gives each line of `send --lines` its idempotency key: KEY:1 for the first line that is not blank, KEY:2 for the second, and so
 * on. Blank lines do not count, so adding or removing them sends nothing twice.
 */
export class LineKeys {
  /** The key of the whole text. */
  readonly key: string;
  /** Whether the caller chose it. Otherwise it is random, and only lets a line be repeated after a lost answer. */
  readonly isNamed: boolean;
  readonly #client: NodeClient;
  #count = 0;
  /** Whether an earlier version, which counted blank lines too, began this text. Decided after the first blank line. */
  #countsBlanks: boolean | undefined;

  constructor(client: NodeClient, key: string | undefined) {
    this.#client = client;
    this.isNamed = key !== undefined;
    this.key = key ?? randomKey();
  }

  /** The key of the next line that is not blank. `number`: its line number. @throws CommandError */
  async next(number: number): Promise<string> {
    this.#count += 1;
    // This version uses keys without holes, so only an earlier one can have used the later key alone.
    if (number > this.#count && this.isNamed)
      this.#countsBlanks ??= !(await this.#isUsed(this.#count)) && (await this.#isUsed(number));
    return `${this.key}:${this.#countsBlanks === true ? number : this.#count}`;
  }

  async #isUsed(number: number): Promise<boolean> {
    try {
      await this.#client.json(`/v1/broadcasts?${new URLSearchParams({ key: `${this.key}:${number}` })}`);
      return true;
    } catch (error) {
      if (error instanceof CommandError && error.code === 'ERR_NOT_FOUND') return false;
      throw error;
    }
  }
}
