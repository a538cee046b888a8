// Thirty-One with hidden cards and no dealer, in the terminal or in browsers: node examples/cards/main.mjs [--help]
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

const USAGE = `usage: npm run cards -- [--liar] [--json]
       npm run cards -- --serve | --phones

Three processes play a hand of Thirty-One without a dealer. The cryptography is unaudited: play for no stakes.

  --liar     one of them cheats, and the others name it
  --json     prints only the outcome, as JSON

  --serve    serves the game as a page for 2 to 6 players instead, on 127.0.0.1:7491
  --phones   serves that page to your local network, with HTTPS on port 8443

The variable PORT chooses another port. VITE_RELAYS names further relays for the page, separated by commas.
Exit codes: 0 the players agree on the result or on the liar, 1 failure, 64 wrong usage.`;

/** @typedef {Partial<Record<'liar' | 'json' | 'serve' | 'phones' | 'help', boolean>>} Options */

/** @returns {Options} */
function readOptions() {
  const flag = /** @type {const} */ ({ type: 'boolean' });
  try {
    const { values } = parseArgs({
      options: { liar: flag, json: flag, serve: flag, phones: flag, help: { ...flag, short: 'h' } },
    });
    if (!values.help && (values.serve || values.phones) && Object.keys(values).length > 1)
      throw new Error('--serve and --phones go with no other option.');
    return values;
  } catch (error) {
    console.error(`${/** @type {Error} */ (error).message}\n\n${USAGE}`);
    process.exit(64);
  }
}

/** @param {Options} options */
async function main({ help, serve, phones = false, liar = false, json }) {
  if (help) return console.log(USAGE);
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM']))
    process.on(signal, () => process.exit(serve || phones ? 0 : 128 + constants.signals[signal]));
  if (serve || phones) return (await import('./server/site.mjs')).servePage(phones);

  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-cards-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  const say = json ? () => {} : console.log;
  say('The cryptography is unaudited. Play for no stakes.\n');
  const { runInTerminal } = await import('./terminal/run.mjs');
  const outcome = await runInTerminal({ folder, hasLiar: liar, say });
  if (json) console.log(JSON.stringify(outcome));
  else if ('refusal' in outcome) say('\nBoth others have refused that shuffle. No card was dealt.');
  else
    say(
      `\nAll three agree on the chips: ${Object.entries(outcome.chips)
        .map((entry) => entry.join(' '))
        .join(', ')}.`,
    );
}

await main(readOptions()).catch((error) => {
  const advice = ['EADDRINUSE', 'ERR_ADDRESS_IN_USE'].includes(error.code)
    ? 'set PORT to a free port'
    : error.hint;
  console.error(`Cannot play: ${error.message}${advice ? `; ${advice}` : ''}`);
  process.exit(1);
});
