// A member of a group for programs in any language: node examples/sidecar/main.mjs --help
import { parseArgs } from 'node:util';
import { compile } from '../kit/compile.mjs';

const USAGE = `usage: node examples/sidecar/main.mjs key|rpc --dir FOLDER

  key   makes a key in FOLDER, unless there is one, and prints the public key
  rpc   takes JSON-RPC requests on standard input: see docs/guides/signing.md#other-languages

The example is unaudited. Exit codes: 0 success, which for rpc is after \`close\`; 1 failure; 64 wrong usage.`;

/** @returns {Promise<typeof import('./commands.ts')>} */
async function loadCommands() {
  const text = await compile(new URL('commands.ts', import.meta.url));
  return import(`data:text/javascript,${encodeURIComponent(`${text}//# sourceURL=sidecar.mjs`)}`);
}

/** @param {string} problem @returns {never} */
function refuse(problem) {
  console.error(`${problem}\n\n${USAGE}`);
  process.exit(64);
}

const parentId = process.ppid;
try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { dir: { type: 'string' }, help: { type: 'boolean', short: 'h' } },
  });
  const command = positionals.join(' ');
  if (values.help) console.log(USAGE);
  else if (!values.dir || !['key', 'rpc'].includes(command)) refuse('give a command and a folder');
  else if (command === 'key') console.log((await loadCommands()).makeKey(values.dir));
  else process.exit((await (await loadCommands()).runMember(values.dir, parentId)) ? 0 : 1);
} catch (error) {
  const { code, message } = /** @type {NodeJS.ErrnoException} */ (error);
  if (String(code).startsWith('ERR_PARSE_ARGS')) refuse(message);
  console.error(message);
  process.exit(1);
}
