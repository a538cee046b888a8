/** Runs one of several scripts by name: what `npm run bench`, `npm run lab` and `npm run check` share. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const ROOT = new URL('..', import.meta.url);
const EXIT_USAGE = 2;

/**
 * Runs the script that the first argument names, in this process, as if Node had been started with that script.
 * `NAME --help` prints the script's opening comment, which therefore has to describe its options.
 *
 * @param {string} command the npm script
 * @param {Record<string, readonly [path: string, summary: string]>} scripts by name, with paths from the repository's root
 * @param {string} [fallback] the script to run if no name is given
 */
export async function runSubcommand(command, scripts, fallback) {
  const args = process.argv.slice(2);
  if (isHelp(args[0])) return console.log(overview(command, scripts, fallback));
  const name = args[0] === undefined || args[0].startsWith('-') ? fallback : args.shift();
  if (name === undefined || !Object.hasOwn(scripts, name)) {
    const problem = name === undefined ? 'a name is required' : `unknown name ${JSON.stringify(name)}`;
    return refuse(problem, overview(command, scripts, fallback));
  }
  const script = new URL(scripts[name][0], ROOT);
  if (args.some(isHelp)) return console.log(openingComment(script));
  process.argv.splice(1, process.argv.length, fileURLToPath(script), ...args);
  try {
    await import(script.href);
  } catch (error) {
    if (!String(error?.code).startsWith('ERR_PARSE_ARGS_')) throw error;
    refuse(error.message, openingComment(script));
  }
}

const isHelp = (argument) => argument === '--help' || argument === '-h';

function refuse(problem, help) {
  console.error(`${problem}\n\n${help}`);
  process.exitCode = EXIT_USAGE;
}

function overview(command, scripts, fallback) {
  const width = Math.max(...Object.keys(scripts).map((name) => name.length));
  const rows = Object.entries(scripts).map(
    ([name, [, summary]]) => `  ${name.padEnd(width)}  ${summary}${name === fallback ? ' (default)' : ''}`,
  );
  return [
    `usage: npm run ${command} -- NAME [options]`,
    rows.join('\n'),
    `\`npm run ${command} -- NAME --help\` shows the options.`,
  ].join('\n\n');
}

/** @param {URL} script */
export function openingComment(script) {
  const [comment = ''] = /^(?:\/\/.*\n)+|^\/\*\*[\s\S]*?\*\//m.exec(readFileSync(script, 'utf8')) ?? [];
  return comment.replace(/^\/\*\*|\*\/$|^(?:\/\/| \*(?!\/)) ?/gm, '').trim();
}
