import { LISTS_MAX } from './command-lists.ts';
import type { Inquiry } from './inquiry.ts';

/**
 * The most requests that the running inquiries have open at one member. Members close excess connections from one
 * address, which would look like their fault.
 */
const REQUESTS_MAX = 16;
const COMMANDS_MAX = 256;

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
   * Lets one more command run after each prompt response, and few again after a late one or a failure. Otherwise
   * retries would use up the rate limit of the client's address, and the client's own backlog would make a correct
   * member look slow.
   */
  adapt(isPrompt: boolean): void {
    this.#commandsMax = isPrompt ? Math.min(this.#commandsMax + 1, COMMANDS_MAX) : REQUESTS_MAX;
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
