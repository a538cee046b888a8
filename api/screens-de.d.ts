// What `quorumcast/screens/de` exports, and what that leads to. Written by `npm run api`.

export {
  de,
};

// screens/de
declare const de: Language;

// screens/texts/language
declare const OPAQUE: unique symbol;
interface Language {
    readonly [OPAQUE]: true;
}
