// Threshold signing among three processes: node examples/signing/main.mjs [--help]
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runParties } from './terminal/run.mjs';

const USAGE = `usage: npm run signing -- [--message TEXT] [--json]

Three processes make a 2-of-3 FROST key. One is killed midway, and resumes. Then two sign while the third is off.
The key is deleted at the end. The example is unaudited.

  --message TEXT   what they sign
  --json           prints only the public key, the message, the signers and the signature

Exit codes: 0 node:crypto has verified the signature, 1 failure, 64 wrong usage.`;

try {
  const { values } = parseArgs({
    options: {
      message: { type: 'string', default: 'Pay 100 to Dan' },
      json: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help) console.log(USAGE);
  else await main(values);
} catch (error) {
  const { code, message } = /** @type {NodeJS.ErrnoException} */ (error);
  const isUsage = String(code).startsWith('ERR_PARSE_ARGS');
  console.error(isUsage ? `${message}\n\n${USAGE}` : `No signature: ${message}`);
  process.exit(isUsage ? 64 : 1);
}

/** @param {{ message: string, json?: boolean }} options */
async function main({ message, json }) {
  process.on('SIGINT', () => process.exit(130)).on('SIGTERM', () => process.exit(143));
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-signing-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  const say = json ? () => {} : console.log;
  say('This example is unaudited. Protect nothing of value with it.\n');
  const outcome = await runParties({ folder, text: message, say });
  if (json) console.log(JSON.stringify(outcome));
}
