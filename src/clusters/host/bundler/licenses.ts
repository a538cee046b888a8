// Most licences allow copies only together with their text, and every member and auditor gets a copy of the rules.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { manifestIn, type Package } from './modules.ts';

const NOTICE_FILE =
  /^(?:(?:mit-|un)?licen[cs]e|copying|notice)(?:[-_][\w.-]+|\.(?:md|txt|markdown|rst|mit|bsd|apache2?))?$/i;

/** Returns the licence files of a package as a comment in ASCII, or else the licence that its manifest names, or nothing. */
export function licenseNotice({ title, folder }: Package): string {
  const texts = readdirSync(folder)
    .filter((name) => NOTICE_FILE.test(name) && !/\.(?:[cm]?[jt]s|json)$/.test(name))
    .sort()
    .map((name) => join(folder, name))
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
    .map((path) => readFileSync(path, 'utf8').trim());
  const license = manifestIn(folder)?.['license'];
  if (texts.length === 0 && typeof license === 'string') texts.push(`License: ${license}`);
  if (texts.length === 0) return '';
  const lines = texts.join('\n\n').split(/\r\n?|\n/);
  return [`  // package:${title}/LICENSE`, ...lines.map((line) => `  // | ${line}`.trimEnd())]
    .map((line) => `${line.replace(/[^\t -~]/g, escaped)}\n`)
    .join('');
}

/**
 * Escapes a character of a licence text. Unescaped, some characters would end the comment, or hide text from a member
 * who reviews the rules.
 */
function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
