// Finds the constants at which the sources seem to forget something. It goes by names, and so misses some.
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

const LAYERS = ['protocol', 'node', 'group', 'clusters/machine', 'clusters/member'];
const LIMIT = /\b(?:[A-Z][A-Z_]*_MAX|KEPT|REMEMBERED)\b/g;
const FORGETS = /\.(?:delete|shift|clear|splice)\(|\.slice\((?:0, )?-[A-Z]|#forget\w*\(/;
/** A limit counts if it is named in this many lines, up to the one that forgets. */
const LINES = 4;

/** The source that defines a constant which `file` uses. @param {string} file @param {string} text @param {string} constant */
function definerOf(file, text, constant) {
  const [, from] = new RegExp(`import \\{[^}]*\\b${constant}\\b[^}]*\\} from '(.+)'`).exec(text) ?? [];
  return from === undefined ? file : posix.join(posix.dirname(file), from);
}

/** `FILE CONSTANT` for each limit of one source, with the built file that defines it. @param {string} file @param {string} text */
export function limitsIn(file, text) {
  const lines = text.split('\n').filter((line) => !/^\s*(?:\/?\*|\/\/)/.test(line));
  return lines
    .flatMap((line, at) => (FORGETS.test(line) ? lines.slice(Math.max(0, at + 1 - LINES), at + 1) : []))
    .flatMap((line) => line.match(LIMIT) ?? [])
    .map((constant) => `${definerOf(file, text, constant).replace(/\.ts$/, '.js')} ${constant}`);
}

/** The same for all sources of a member. @param {string} src the folder */
export function findLimits(src) {
  const files = LAYERS.flatMap((layer) =>
    readdirSync(join(src, layer), { recursive: true, encoding: 'utf8' })
      .filter((name) => name.endsWith('.ts'))
      .map((name) => posix.join(layer, name.replaceAll('\\', '/'))),
  );
  return [...new Set(files.flatMap((file) => limitsIn(file, readFileSync(join(src, file), 'utf8'))))].sort();
}
