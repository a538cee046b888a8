/** Collects the nonces of one attempt. A nonce counts only for the commitment that it opens. */

import type { Attempt } from './attempts.ts';
import { commitmentOf, digitsOf, LEFT_OUT } from './messages.ts';

export class Opening {
  readonly #attempt: Attempt;
  /** By commitment. */
  readonly #nonces = new Map<string, string>();

  constructor(attempt: Attempt) {
    this.#attempt = attempt;
    this.add(attempt.nonces, () => true);
  }

  /** Those that are known, in the order of the round. */
  get nonces(): string[] {
    return this.#attempt.commitments.flatMap((commitment) => this.#nonces.get(commitment) ?? []);
  }

  /** The names of those whose nonces are not. */
  get missing(): string[] {
    const { names, commitments } = this.#attempt;
    const isOpened = (commitment = LEFT_OUT): boolean =>
      commitment === LEFT_OUT || this.#nonces.has(commitment);
    return names.filter((_, place) => !isOpened(commitments[place]));
  }

  /** The attempt with its digits, once all nonces are known. */
  get completed(): Attempt | undefined {
    if (this.missing.length > 0) return undefined;
    const { nonces } = this;
    return { ...this.#attempt, nonces, digits: digitsOf(this.#attempt.subject, nonces) };
  }

  /** `mayCheck` is asked before anything is hashed. */
  add(nonces: readonly string[], mayCheck: () => boolean): void {
    const { subject, commitments } = this.#attempt;
    const known = new Set(this.#nonces.values());
    const fresh = nonces.filter((nonce) => !known.has(nonce));
    if (fresh.length === 0 || !mayCheck()) return;
    for (const nonce of fresh) {
      const commitment = commitmentOf(subject, nonce);
      if (commitments.includes(commitment)) this.#nonces.set(commitment, nonce);
    }
  }
}
