// The sources from which the releases built the files in released.json.br. Neither may change.

const toCents = "function toCents(tx) { tx.put(['balance'], tx.get(['balance']) * 100); }";

export const SOURCES = {
  /** Has each thing that a build rewrites or supplies. */
  varied: {
    'rules.ts': `import { defineRules, Refusal } from 'quorumcast';
import { round } from 'rounding';
import { Fee, key as feeKey } from './fee.ts';
import table from './table.json';
enum Kind { Flat = 1, Share = 2 }
const key = (name: string) => [name, 'größe'];
const later = async (value) => value + 1;
async function wait(value, { step = () => 1 } = {}) { var value; return await later(value + step()); }
${toCents}
export default defineRules({
  name: 'ledger',
  migrate: toCents,
  transact(tx, memo) {
    if (memo === 'wait') tx.put(['promise'], String(wait(1)));
    if (memo?.length > 9) throw new Refusal('long', \`über \${memo.length}\`);
    outer: for (const [i, { from }] of table.entries()) {
      function isLast() { return i === 7; }
      try { if (isLast()) break outer; } catch (error) { throw error; }
      tx.put(key('fee'), round(new Fee(from).of(Kind.Share)) + feeKey);
    }
    if (/^x+$/i.test(memo)) tx.put(key(String.raw\`\\d\`), Buffer.from(memo).toString('base64') + 10n);
    return tx.get(['balance']);
  },
});
`,
    'fee.ts': `export const key = 3;
export class Fee {
  static none = new Fee(0);
  #rate: number;
  half = () => this.#rate / 2;
  constructor(rate: number) { this.#rate = rate; }
  of(kind: number) { return kind * this.#rate + Fee.none.half(); }
  async fetch() { return this.#rate; }
}
`,
    'table.json': '[{ "from": 1 }, { "from": 2 }]',
    'node_modules/rounding/package.json': '{ "name": "rounding", "version": "1.0.0", "license": "MIT" }',
    'node_modules/rounding/index.js': 'exports.round = function (value) { return Math.round(value); };',
  },
  inline: {
    'rules.ts': `export default {
  name: 'ledger',
  migrate(tx) { tx.put(['balance'], tx.get(['balance']) * 100); },
  transact: (tx) => tx.get(['balance']),
};
`,
  },
  users: {
    'rules.ts': `import { withUsers } from 'quorumcast/users';
${toCents}
export default withUsers({ name: 'ledger', clients: true, migrate: toCents, transact: (tx) => tx.get(['balance']) });
`,
  },
};
