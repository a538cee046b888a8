// What `quorumcast/screens/ja` exports, and what that leads to. Written by `npm run api`.

export {
  ja,
};

// screens/ja
declare const ja: Language;

// screens/texts/language
declare const OPAQUE: unique symbol;
interface Language {
    readonly [OPAQUE]: true;
}
