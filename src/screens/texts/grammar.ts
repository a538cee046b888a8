/** What the texts of all languages are made with. */

/** Stands for the reader among `People`. No name equals it, since names are marked: see `page/text.ts`. */
export const YOU = 'you';

/** Marked names, and perhaps `YOU`. */
export type People = readonly string[];

/** More names than these would push something else off the screen, so the texts count them instead. */
export const FEW_MAX = 3;

/** Joins `items` with "and". `you` is the word for the reader. */
export function listIn(locale: string, items: People, you: string): string {
  const words = items.map((item) => (item === YOU ? you : item));
  // The conjunction can depend on the next letter, which a mark would hide.
  const parts = new Intl.ListFormat(locale).formatToParts(words.map((word) => word.replace(/^\u2068/, '')));
  return parts.map(({ type, value }) => (type === 'element' ? words.shift() : value)).join('');
}

/** The form for `count`, in a language whose singular is for one only. */
export const formOf = (count: number, one: string, other: string): string => (count === 1 ? one : other);

export const capitalized = (text: string): string => text.replace(/^./, (first) => first.toUpperCase());
