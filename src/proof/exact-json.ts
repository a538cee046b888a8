import { excerpt } from './lines.ts';

/** Deeper than any command or value, and shallow enough for the stack of every runtime. */
const DEPTH_MAX = 512;

const NUMBER = /[-+.\deE]+/y;

/**
 * Parses JSON that every reader understands alike. With a name that is given twice, or with digits that get lost, a file would
 * say one thing to a verifier and another to a person. @throws Error that says why not
 */
export function parseExactJson(text: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    // The parser's message differs between runtimes, and quotes a stranger's text.
    throw new Error('it is no valid JSON, or was cut off');
  }
  /** The names so far in each object or list that is open. */
  const open: Set<string>[] = [];
  let lastString = '';
  for (let at = 0; at < text.length; at += 1) {
    const char = text[at] as string;
    if (char === '"') {
      const start = at;
      for (at += 1; text[at] !== '"'; ) at += text[at] === '\\' ? 2 : 1;
      lastString = text.slice(start, at + 1);
    } else if (char === '{' || char === '[') {
      if (open.push(new Set()) > DEPTH_MAX) throw new Error(`it is nested deeper than ${DEPTH_MAX}`);
    } else if (char === '}' || char === ']') open.pop();
    else if (char === ':') addName(open.at(-1) as Set<string>, JSON.parse(lastString) as string);
    else if (char >= '0' && char <= '9') at += exactNumberAt(text, at).length - 1;
  }
  return value;
}

function addName(names: Set<string>, name: string): void {
  if (names.has(name)) throw new Error(`it has the name ${excerpt(name)} twice`);
  names.add(name);
}

function exactNumberAt(text: string, at: number): string {
  NUMBER.lastIndex = at;
  const [written = ''] = NUMBER.exec(text) ?? [];
  const read = String(Number(written));
  if (written.length < 400 && digitsOf(written) === digitsOf(read)) return written;
  throw new Error(`its number ${excerpt(written)} would be read as ${read}`);
}

/** The significant digits, which are the same in `1.50` and `15e-1`. */
function digitsOf(number: string): string {
  return number.replace(/e.*|\./gi, '').replace(/^0+|0+$/g, '');
}
