// What `quorumcast/screens/es` exports, and what that leads to. Written by `npm run api`.

export {
  es,
};

// screens/es
declare const es: Language;

// screens/texts/language
declare const OPAQUE: unique symbol;
interface Language {
    readonly [OPAQUE]: true;
}
