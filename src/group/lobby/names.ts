/** The names that people type: which are allowed, and which read alike. Guests check lists by `isName` and `readingsOf`, so the format fixes those. */

import { visible } from '../../base/visible.ts';
import { LobbyError } from './error.ts';

const CHARACTERS_MAX = 32;

/** For a character, the others that common fonts draw like it: mostly Greek and Cyrillic letters, and what keyboards put in its place. */
const LOOKALIKES = {
  "'": '‘’ʼʻ′`´',
  '-': '\u2010\u2012\u2013\u2014\u2212',
  // The Persian kaf and yeh, and the Arabic ones.
  '\u06a9': '\u0643',
  '\u06cc': '\u064a\u0649',
  // The Cyrillic ghe, pe and ef, and the Greek capitals of the same shape; the forms of sigma.
  '\u0433': '\u0393',
  '\u043f': '\u03a0',
  '\u0444': '\u03a6',
  '\u03c3': '\u03a3\u03c2',
  a: 'АаΑαɑ',
  b: 'ВЬΒ',
  c: 'СсϹϲ',
  d: 'ԁĐđÐ',
  e: 'ЕеΕ',
  f: 'Ϝ',
  g: 'ɡ',
  h: 'ĦħНһΗ',
  j: 'Јјϳȷ',
  k: 'КкΚκ',
  l: 'ŁłIi1|ıǀІіӀӏΙι',
  m: 'ϺМΜ',
  n: 'Ν',
  o: 'Øø0ОоΟοօ',
  p: 'РрΡρ',
  q: 'Ԛԛ',
  s: 'Ѕѕ',
  ss: 'ßẞ',
  t: 'ТΤ',
  u: 'υս',
  v: 'νѵ',
  w: 'Ԝԝ',
  x: 'ХхΧχ',
  y: 'УуҮүΥγ',
  z: 'Ζ',
};
/**
 * The other Latin, Greek and Cyrillic letters that Unicode's list of confusables (UTS 39, version 15.0) maps to ASCII letters. They
 * count only where a seat is requested or given, since a host of 0.7.0 seats such names.
 */
const FURTHER_LOOKALIKES = {
  aa: 'Ꜳꜳ',
  ae: 'ÆæӔӕ',
  ao: 'Ꜵꜵ',
  au: 'Ꜷꜷ',
  av: 'ꜸꜹꜺꜻ',
  ay: 'Ꜽꜽ',
  b: 'ƄꞴ',
  bl: 'Ы',
  c: 'ᴄ',
  dz: 'ʣ',
  e: 'ҽꬲ',
  f: 'ſẝꞘꞙꬵ',
  g: 'ƍԌᶃ',
  j: 'Ʝ',
  l: 'Ɩɩɪͺꙇ',
  ll: 'ǁ',
  lo: 'Ю',
  ls: 'ʪ',
  lz: 'ʫ',
  o: 'σᴏᴑꬽ',
  oe: 'Œœ',
  oo: 'ꚘꚙꝎꝏ',
  r: 'Ʀгᴦꭇꭈ',
  s: 'ƽꜱ',
  tf: 'ꝷ',
  ts: 'ʦ',
  u: 'ʋᴜꞟꭎꭒ',
  ue: 'ᵫ',
  uo: 'ꭣ',
  v: 'ᴠ',
  w: 'ɯѡᴡ',
  x: 'Ꭓ',
  y: 'ɣʏᶌỿꭚ',
  z: 'ᴢ',
};
/** Accents, and what takes no ink. The marks of other scripts, such as the vowels of Devanagari, distinguish names. */
const IGNORED = /[\u0300-\u036f]|[\s\u2800\ufffc\u{1d159}\p{Default_Ignorable_Code_Point}]/gu;

/** What a newer Unicode may make invisible, or a form of another letter. The ranges kept for emoji and ideographs are safe. */
const UNASSIGNED = /(?![\p{Extended_Pictographic}\u{20000}-\u{3ffff}])\p{Cn}/u;

/** Returns a function that replaces each look-alike in a text by its key in `table`. */
function replacing(table: Readonly<Record<string, string>>): (text: string) => string {
  const keys = new Map(
    Object.entries(table).flatMap(([key, others]) => Array.from(others, (other) => [other, key])),
  );
  return (text) => Array.from(text, (one) => keys.get(one) ?? one).join('');
}

const withoutLookalikes = replacing(LOOKALIKES);
const withoutFurtherLookalikes = replacing(FURTHER_LOOKALIKES);

function outlineOf(name: string): string {
  // Normalization gives some look-alikes another shape, and uncovers others.
  const plain = withoutLookalikes(name).normalize('NFKD').replace(IGNORED, '');
  return withoutLookalikes(plain).toLowerCase().replaceAll('rn', 'm');
}

/**
 * Two names read alike if they share one of these texts. There are several, because a character, its lower case and its
 * normalized form can each resemble a different letter.
 */
export function readingsOf(name: string): readonly string[] {
  return [name, name.toLowerCase(), name.normalize('NFKD').toLowerCase()].map(outlineOf);
}

/**
 * The readings of a name, and those without further look-alikes. Removing accents can uncover some, so they are replaced twice,
 * but never after a change of case: `σ` resembles `o`, and `Σ` does not.
 */
export function widerReadingsOf(name: string): readonly string[] {
  const plain = withoutFurtherLookalikes(name);
  return [name, plain, withoutFurtherLookalikes(plain.normalize('NFKD'))].flatMap(readingsOf);
}

/** Returns the name of another seat that reads like `name`, if there is one. A seat may always keep the name that it has. */
export function lookalikeOf(
  name: string,
  publicKey: string,
  seats: readonly { readonly name: string; readonly publicKey: string }[],
): string | undefined {
  if (seats.some((seat) => seat.publicKey === publicKey && seat.name === name)) return undefined;
  const readings = widerReadingsOf(name);
  return seats.find(
    (seat) =>
      seat.publicKey !== publicKey && widerReadingsOf(seat.name).some((text) => readings.includes(text)),
  )?.name;
}

export function readsAlike(one: string, other: string): boolean {
  const readings = widerReadingsOf(one);
  return widerReadingsOf(other).some((text) => readings.includes(text));
}

export function isName(name: string): boolean {
  return [...name].length <= CHARACTERS_MAX && visible(name) === name && /\P{M}/u.test(outlineOf(name));
}

/** Whether a name may get a seat. Guests whose engines know more characters than the host's must find its list valid too. */
export function isPortableName(name: string): boolean {
  return isName(name) && !UNASSIGNED.test(name);
}

/** Returns a typed name without needless spaces, soft hyphens, and the marks of direction that phones add. @throws LobbyError `invalid-name` */
export function checkedName(typed: string): string {
  const text = typeof typed === 'string' ? typed.normalize('NFC') : '';
  const name = text
    .replace(/[\u00ad\u061c\u200b\u200e\u200f\u202a-\u202c\u2066-\u2069]/g, '')
    .replace(/\s+/g, ' ')
    .trim();
  if (isPortableName(name)) return name;
  throw new LobbyError('invalid-name', `a name has 1 to ${CHARACTERS_MAX} characters, and no invisible ones`);
}

export function nameTaken(other: string): LobbyError {
  return new LobbyError('name-taken', `somebody has joined as "${other}" already`, 'choose another name');
}
