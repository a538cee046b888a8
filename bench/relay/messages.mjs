// Runs `virtual-table.mjs` for each size and line, and prints the medians, also beside those of another checkout.
import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { spread } from '../kit/numbers.mjs';

const TABLE = fileURLToPath(new URL('virtual-table.mjs', import.meta.url));

export const VIRTUAL_PARTS = {
  messages: {
    '2 members': { n: 2, turns: 8, parts: ['lobby', 'turn', 'move', 'idle'] },
    '4 members': { n: 4, turns: 8, parts: ['lobby', 'turn', 'die', 'move', 'idle'] },
    '7 members': { n: 7, turns: 3, parts: ['lobby', 'turn', 'move', 'idle'] },
  },
  lines: {
    '4 members, 5 % loss': { n: 4, turns: 12, parts: ['turn', 'die'], line: { loss: 0.05 } },
    '4 members, 128 kbit/s': { n: 4, turns: 6, parts: ['turn', 'die'], line: { kbits: 128 } },
    '4 members, two relays': { n: 4, turns: 6, parts: ['turn', 'die'], relayCount: 2 },
  },
};

/** Each run has its own seed. */
function mediansOf(table, runs) {
  const all = Array.from({ length: runs }, (_, run) => {
    const args = [TABLE, JSON.stringify({ ...table, seed: run + 1 })];
    return JSON.parse(execFileSync(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] }));
  });
  return Object.fromEntries(
    Object.keys(all[0]).map((name) => [name, spread(all.map((one) => one[name])).median]),
  );
}

/** The `messages` that the pages of a table send in one turn, and the `packets` and `bytes` that their relay forwards. */
export function trafficOf(n, runs, checkout) {
  return mediansOf({ ...VIRTUAL_PARTS.messages[`${n} members`], parts: ['traffic'], checkout }, runs);
}

/** `beside` is the folder of another built checkout. */
export function reportVirtual(tables, { runs, beside, json }) {
  for (const [load, table] of Object.entries(tables)) {
    const own = mediansOf(table, runs);
    const other = beside && mediansOf({ ...table, checkout: beside }, runs);
    for (const [figure, exact] of Object.entries(own)) {
      const value = Math.round(exact);
      const comparison = other && {
        beside: Math.round(other[figure]),
        ratio: Number((exact / other[figure]).toFixed(3)),
      };
      const more = comparison ? `, ${comparison.ratio} times the other checkout's ${comparison.beside}` : '';
      console.log(
        json ? JSON.stringify({ load, figure, value, ...comparison }) : `${load}: ${value} ${figure}${more}`,
      );
    }
  }
}
