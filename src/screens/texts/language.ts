/** Hides a language's texts from programs, so that wording can change in any release. */

declare const OPAQUE: unique symbol;

/** The texts of the screens in one language, such as `de` of `quorumcast/screens/de`. Programs can only pass it on. */
export interface Language {
  readonly [OPAQUE]: true;
}

/** Languages are bundled apart from the screens, so they meet through a registered symbol. */
export const TEXTS: unique symbol = Symbol.for('quorumcast.texts');

export function languageOf(texts: object): Language {
  return Object.freeze({ [TEXTS]: Object.freeze(texts) }) as object as Language;
}
