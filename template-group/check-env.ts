// Stops the build at relay settings that cannot work, or that Vite would read otherwise than they are written.
// A URL can contain a token, so no message quotes more than its scheme and host.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import type { Plugin } from 'vite';

const SETTINGS = ['VITE_RELAY', 'VITE_RELAYS'];
/** A lobby's limit. */
const RELAYS_MAX = 8;
/** `NAME=value` with an optional comment, or else any line. A value in quotes can have several lines. */
const STATEMENT =
  /^[ \t]*(?:export[ \t]+)?(?<name>[\w.-]+)[ \t]*=[ \t]*(?:(?<quote>["'`])(?<quoted>(?:(?!\k<quote>)[\s\S])*)\k<quote>|(?<bare>.*?))[ \t]*(?:(?<=[\s"'`])#.*)?$|^.+$/gm;
/** Vite replaces `$NAME` and `${NAME}` by that variable, or by nothing. */
const REFERENCE = /(?<!\\)\$(?:\{(\w+)\}|([A-Za-z_]\w*))/g;
const LOOPBACK = /^((.+\.)?localhost|127(\.\d+){3}|\[::1\])$/;
const LOCAL_NETWORK = /^((10\.\d+|192\.168|172\.(1[6-9]|2\d|3[01]))(\.\d+){2}|.+\.local)$/;

interface Statement {
  readonly line: number;
  readonly text: string;
  /** Undefined if the line assigns nothing. */
  readonly name: string | undefined;
  readonly value: string;
}

/** The variables that have a value, and those to which a value refers. */
interface Variables {
  readonly defined: ReadonlySet<string>;
  readonly used: ReadonlySet<string>;
}

export function checkEnv(): Plugin {
  return {
    name: 'check-env',
    configResolved({ envDir, mode, env, command, logger }) {
      const names = ['.env', '.env.local', `.env.${mode}`, `.env.${mode}.local`];
      const files = names
        .map((name) => join(envDir || '.', name))
        .map((path) => ({ path, text: read(path) }));
      const variables = {
        defined: new Set([process.env, ...files.map(({ text }) => parseEnv(text))].flatMap(Object.keys)),
        used: new Set(files.flatMap(({ text }) => referencesIn(text))),
      };
      for (const { path, text } of files) checkFile(path, text, variables);
      checkRelays(env.VITE_RELAY, env.VITE_RELAYS, command === 'build');
      for (const host of localHostsIn(`${env.VITE_RELAY ?? ''},${env.VITE_RELAYS ?? ''}`))
        logger.warn(
          `ws://${host} works only for a page on localhost. With HTTPS, as in \`npm run phones\`, use wss://.`,
        );
    },
  };
}

// Vite silently ignores a file in UTF-16, and the line after a byte order mark. Windows PowerShell writes both.
function read(path: string): string {
  const text = statSync(path, { throwIfNoEntry: false })?.isFile() ? readFileSync(path, 'utf8') : '';
  const advice = 'which Vite cannot read. Save it as UTF-8 without a byte order mark (BOM).';
  if (text.includes('\0')) throw new Error(`${path} is in UTF-16, ${advice}`);
  if (text.startsWith('\ufeff')) throw new Error(`${path} begins with a byte order mark, ${advice}`);
  if (/\r(?!\n|$)/.test(text))
    throw new Error(`${path} ends lines with CR alone, which Vite cannot read. Use LF or CRLF.`);
  return text.replaceAll('\r', '');
}

function referencesIn(text: string): string[] {
  return Array.from(text.matchAll(REFERENCE), ([, braced, bare]) => braced ?? bare);
}

function statementsIn(text: string): Statement[] {
  return Array.from(text.matchAll(STATEMENT), ({ 0: whole, index, groups }) => ({
    line: text.slice(0, index).split('\n').length,
    text: whole,
    name: groups?.name,
    value: groups?.quoted ?? groups?.bare ?? '',
  })).filter((statement) => !/^\s*#/.test(statement.text));
}

function checkFile(path: string, text: string, variables: Variables): void {
  const statements = statementsIn(text);
  const parsed = parseEnv(text);
  for (const statement of statements) {
    const { name = '', line } = statement;
    const later = statements.find((other) => other.name === name && other.line > line);
    const flaw = SETTINGS.includes(name)
      ? flawOfSetting(statement, later, parsed[name], variables)
      : flawOfOtherLine(statement, variables);
    if (flaw !== undefined) throw new Error(`${path}, line ${line}: ${flaw}`);
  }
}

function flawOfSetting(
  { name, value }: Statement,
  later: Statement | undefined,
  parsed: string | undefined,
  { defined }: Variables,
): string | undefined {
  if (later !== undefined)
    return `line ${later.line} sets ${name} again. List all further relays in one VITE_RELAYS, with commas between them.`;
  // Vite uses Node's parser, which in Node 20 takes such lines for a part of the next name.
  if (parsed === undefined)
    return `Vite would skip ${name}. Remove any indentation from this line and from the blank lines and comments above it, and begin other text there with #.`;
  if (parsed.trim() !== value.trim())
    return `Vite would read only a part of ${name}. Put quotes around the whole value or nowhere, and write a # in a token as %23.`;
  if (referencesIn(value).some((variable) => !defined.has(variable)))
    return `${name} has a $ that names no variable, so Vite would drop the text after it. Write a $ in a token as %24.`;
  return undefined;
}

function flawOfOtherLine({ name, text, value }: Statement, { used }: Variables): string | undefined {
  const advice = 'Write VITE_RELAY=URL or VITE_RELAYS=URL,URL, each on one line.';
  if (name === undefined)
    return /VITE_RELAY|:\/\//i.test(text) ? `this line sets no relay. ${advice}` : undefined;
  if (/VITE_RELAYS?\s*=/.test(value)) return `this line sets no relay, but only ${name}. ${advice}`;
  const isSimilar = /RELAY|^VITE_RE[AEILSY]{2,5}$/i.test(name) && /^wss?:/i.test(value);
  const isMisspelt = isSimilar || /^(VITE.?)?RELAYS?.?\d*$/i.test(name);
  return isMisspelt && !used.has(name) ? `the page does not read ${name}. ${advice}` : undefined;
}

/** Takes the settings as the page gets them, from the files or the environment, and splits them as it does. */
function checkRelays(first: string | undefined, further: string | undefined, isBuild: boolean): void {
  const flaw = first ? flawOfUrl(first.trim(), isBuild) : undefined;
  if (flaw !== undefined) throw new Error(`VITE_RELAY${hostOf(first ?? '')} ${flaw}`);
  const urls: string[] = further?.match(/[^\s,]+/g) ?? [];
  if (urls.length >= RELAYS_MAX)
    throw new Error(
      `VITE_RELAYS has ${urls.length} entries. Beside the first relay, a table can use ${RELAYS_MAX - 1}.`,
    );
  for (const [at, url] of urls.entries()) {
    const earlier = urls.slice(0, at);
    // A comma or space in a token makes the rest of that token an entry.
    const host = url.includes('://') || !earlier.at(-1)?.includes('?') ? hostOf(url) : '';
    const flaw = flawOfUrl(url, isBuild) ?? flawOfRepetition(url, earlier);
    if (flaw !== undefined) throw new Error(`Entry ${at + 1} of VITE_RELAYS${host} ${flaw}`);
  }
}

function flawOfUrl(text: string, isBuild: boolean): string | undefined {
  if (!/^wss?:\/\//i.test(text)) return 'must begin with wss://, as in wss://relay.example/.';
  if (/[\s,]|.\bwss?:\/\/|^[^?]+:\/\/[^?]*:\/\//i.test(text))
    return 'must be one URL. Further relays go into VITE_RELAYS, with commas between them.';
  if (text.includes('#')) return 'must have no #. Write one in a token as %23.';
  if (!URL.canParse(text) || /["'`<>;…“”‘’]/.test(text.split('?')[0])) return 'is not a valid URL.';
  if (/["'`;”’\p{Cf}]$/u.test(text))
    return 'must not end with a quote, a semicolon or an invisible character. Percent-encode one in a token.';
  const { protocol, hostname } = new URL(text);
  if (isBuild && protocol === 'ws:' && !LOOPBACK.test(hostname) && !LOCAL_NETWORK.test(hostname))
    return 'must begin with wss://, since browsers forbid ws:// on a page with HTTPS.';
  return undefined;
}

/** Returns the hosts that are reached by ws:// in a local network. The list must have valid URLs. */
function localHostsIn(list: string): string[] {
  return Array.from(list.matchAll(/[^\s,]+/g), ([text]) => new URL(text))
    .filter(({ protocol, hostname }) => protocol === 'ws:' && LOCAL_NETWORK.test(hostname))
    .map(({ host }) => host);
}

/** A lobby tells relays apart by host, port and path. */
function flawOfRepetition(url: string, earlier: readonly string[]): string | undefined {
  const nameOf = (text: string): string => new URL(text).host + new URL(text).pathname.replace(/\/$/, '');
  const same = earlier.map(nameOf).indexOf(nameOf(url));
  return same < 0 ? undefined : `is the same relay as entry ${same + 1}.`;
}

/** Returns the scheme and host in brackets, or nothing if the text has none. */
function hostOf(text: string): string {
  const [, scheme = '', host] = /^(\w+:\/\/)?(?:[^/?#]*@)?([\w.-]+(?::\d+)?)(?=[/?#,;\s]|$)/.exec(text) ?? [];
  // A word without a scheme may be a token, and so may whatever precedes an @.
  const isHost =
    host !== undefined &&
    (scheme !== '' || /^[^/]*\.[^/]*\/?\?/.test(text)) &&
    !text.split(host)[1].includes('@');
  return isHost ? ` (${scheme}${host})` : '';
}
