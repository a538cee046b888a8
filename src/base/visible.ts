/** The flags of England, Scotland and Wales are spelt with tag characters, which are invisible anywhere else. */
const FLAG = '\u{1f3f4}[\u{e0030}-\u{e007a}]{3,6}\u{e007f}';
/** Combining characters and the two joiners, which emoji and many scripts need. No script needs more than eight in a row. */
const ATTACHED = '[\\p{M}\\u200c\\u200d]';
/** Control and format characters (such as direction overrides), line separators, and halves of surrogate pairs. */
const HIDDEN = '(?![\\u200c\\u200d])[\\p{Cc}\\p{Cf}\\p{Cs}\\p{Zl}\\p{Zp}]';
const SUSPECT = new RegExp(`(${FLAG})|${HIDDEN}|${ATTACHED}(?<=${ATTACHED}{9})`, 'gu');
const BEYOND_PRINTABLE_ASCII = /[^ -~]/;

/**
 * Makes a text that somebody else chose safe for a terminal. The result is one line, in which every character that could move the
 * cursor, reorder the text or hide in it is written as an escape. The escapes are those of JSON, so a line of JSON keeps its
 * value. A second call changes nothing.
 */
export function visible(text: string): string {
  if (!BEYOND_PRINTABLE_ASCII.test(text)) return text;
  return text.replace(SUSPECT, (found, flag: string | undefined) => flag ?? escaped(found));
}

function escaped(character: string): string {
  if (character === '\n') return '\\n';
  if (character === '\t') return '\\t';
  const units = character.split('').map((unit) => unit.charCodeAt(0).toString(16).padStart(4, '0'));
  return units.map((unit) => `\\u${unit}`).join('');
}
