// What `quorumcast/screens/fr` exports, and what that leads to. Written by `npm run api`.

export {
  fr,
};

// screens/fr
declare const fr: Language;

// screens/texts/language
declare const OPAQUE: unique symbol;
interface Language {
    readonly [OPAQUE]: true;
}
