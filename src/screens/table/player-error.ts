import { ENGLISH, type Phrase } from '../texts/english.ts';

/** An error that has a text for players. The screens show no other message outside a fold. */
export class PlayerError extends Error {
  readonly phrase: Phrase;

  constructor(phrase: Phrase) {
    super(ENGLISH[phrase]);
    this.phrase = phrase;
  }
}
