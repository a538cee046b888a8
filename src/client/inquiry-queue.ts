import { LIST_MAX, LISTS_MAX } from './command-lists.ts';
import type { Inquiry } from './inquiry.ts';
import type { Miss } from './source.ts';

/**
 * The most requests that the running inquiries have open at one member. Members close excess connections from one
 * address, which would look like their fault.
 */
const REQUESTS_MAX = 16;

/** Limits the inquiries that run at once, and starts them in the order of their arrival. */
export class InquiryQueue {
  /** The running inquiries that send a command. They share up to `LISTS_MAX` requests. */
  readonly #commands = new Set<Inquiry<unknown>>();
  readonly #others = new Set<Inquiry<unknown>>();
  /** The queued inquiries, each with the function that starts it. */
  readonly #waiting = new Map<Inquiry<unknown>, () => void>();
  #commandsMax = REQUESTS_MAX;

  admit(inquiry: Inquiry<unknown>): Promise<void> {
    return new Promise((resolve) => {
      this.#waiting.set(inquiry, resolve);
      this.#startNext();
    });
  }

  leave(inquiry: Inquiry<unknown>): void {
    for (const place of [this.#waiting, this.#commands, this.#others]) place.delete(inquiry);
    this.#startNext();
  }

  /**
   * Lets one more command run after each success, and few again once a member is busy. Otherwise the retries of many
   * commands would use up the rate limit of the client's address.
   */
  adapt(miss: Miss | undefined): void {
    if (miss === undefined) this.#commandsMax = Math.min(this.#commandsMax + 1, LIST_MAX * LISTS_MAX);
    else if (miss.kind === 'busy') this.#commandsMax = REQUESTS_MAX;
  }

  #startNext(): void {
    for (const [inquiry, start] of this.#waiting) {
      const isCommand = inquiry.question.signed !== undefined;
      const commands = this.#commands.size + Number(isCommand);
      const requests = this.#others.size + Number(!isCommand) + Math.min(commands, LISTS_MAX);
      if (requests > REQUESTS_MAX || (isCommand && commands > this.#commandsMax)) return;
      this.#waiting.delete(inquiry);
      (isCommand ? this.#commands : this.#others).add(inquiry);
      start();
    }
  }
}
