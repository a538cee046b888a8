import type { Inquiry } from './inquiry.ts';

/**
 * The most requests that the running inquiries have open at one member. Members close excess connections from one
 * address, which would look like their fault.
 */
const REQUESTS_MAX = 16;
/** How many of those requests are reserved for the running commands, which share them in lists. */
const LISTS_MIN = 8;
const COMMANDS_MAX = 256;

/** Limits the inquiries that run at once, and starts them in the order of their arrival. */
export class InquiryQueue {
  /** The running inquiries that send a command. */
  readonly #commands = new Set<Inquiry<unknown>>();
  readonly #others = new Set<Inquiry<unknown>>();
  /** The queued inquiries, each with the function that starts it. */
  readonly #waiting = new Map<Inquiry<unknown>, () => void>();
  #commandsMax = REQUESTS_MAX;

  /** The most requests with commands that may be open at one member now. */
  get listsMax(): number {
    return REQUESTS_MAX - this.#others.size;
  }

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
   * Lets one more command run after each prompt response while calls are queued, and few again after a late response or a
   * failure. Otherwise retries would use up the rate limit of the client's address, and the client's own backlog would
   * make a correct member look slow.
   */
  adapt(isPrompt: boolean): void {
    if (!isPrompt) this.#commandsMax = REQUESTS_MAX;
    else if (this.#waiting.size > 0 && this.#commandsMax < COMMANDS_MAX) this.#commandsMax += 1;
  }

  #startNext(): void {
    for (const [inquiry, start] of this.#waiting) {
      const isCommand = inquiry.question.signed !== undefined;
      const commands = this.#commands.size + Number(isCommand);
      const requests = this.#others.size + Number(!isCommand) + Math.min(commands, LISTS_MIN);
      if (requests > REQUESTS_MAX || (isCommand && commands > this.#commandsMax)) return;
      this.#waiting.delete(inquiry);
      (isCommand ? this.#commands : this.#others).add(inquiry);
      start();
    }
  }
}
