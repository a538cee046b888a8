import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, test } from 'vitest';
import { buildRules } from '../../src/clusters/host/bundler/build-rules.ts';
import { loadRulesNow } from '../../src/clusters/machine/sandbox/load.ts';
import { folderWith } from '../kit/bundler.ts';
import { jsonLines, quorumcast, spawned } from '../kit/cli.ts';
import { callOf, NO_STATE, rulesIn } from '../kit/sandbox.ts';
import { ROOT } from '../kit/tree.ts';

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path, 'dir');
}

/** The files of a package in CommonJS under this folder. */
const packageAt = (folder: string, name: string, code: string, version = '1.0.0') => ({
  [`${folder}/package.json`]: JSON.stringify({ name, version }),
  [`${folder}/index.js`]: code,
});

const build = (cwd: string, ...args: string[]) => quorumcast(['rules', 'build', ...args], { cwd });

const LEDGER = `import { defineRules, Refusal, type Transaction } from 'quorumcast';
import * as v from 'valibot';
import rate from 'rate';
import { feeOf } from './lib/gebühr 2%.js';

/*! A comment that is kept,
    over two lines. */
class Account { opened; balance = 0; }

export default defineRules({
  name: 'ledger',
  command: v.object({ amount: v.number() }),
  transact(tx: Transaction, { amount }) {
    if (amount === 0) throw new Refusal('nothing', \`no
amount\`);
    return [rate * feeOf(amount), Object.keys(new Account())];
  },
});
`;
const FEE = `import unit from 'unit';
export function feeOf(amount: number): number {
  if (amount < 0) throw new Error('negative');
  return unit * amount;
}
`;
const RATE = "module.exports = 2 * require('unit');";
const UNIT = 'module.exports = 3;';

describe('a build', () => {
  const cwd = folderWith({
    'ledger.ts': LEDGER,
    'lib/gebühr 2%.ts': FEE,
    ...packageAt('node_modules/rate', 'rate', RATE),
    ...packageAt('node_modules/unit', 'unit', UNIT),
  });
  link(join(ROOT, 'node_modules/valibot'), join(cwd, 'node_modules/valibot'));

  test('writes a file with that digest, whose rules run and show the line of an exception', async () => {
    const { code, stdout, stderr } = await spawned(['rules', 'build', 'ledger.ts', '--json'], { cwd });
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    const file = readFileSync(join(cwd, 'ledger.rules'));
    const digest = createHash('sha256').update(file).digest('hex');
    expect(jsonLines(stdout)).toMatchObject([
      { machine: 'ledger', digest, bytes: file.length, warnings: [] },
    ]);
    for (const path of [cwd, ROOT]) expect(String(file)).not.toContain(path);

    const rules = rulesIn(loadRulesNow(file));
    const run = (amount) => rules.execute(callOf({ amount }), NO_STATE);
    expect(run(5).output).toBe('[90,["opened","balance"]]');
    expect(run(0).output).toBe('nothing');
    expect(rules.explain(run(-1))).toMatch(/^negative \(lib\/gebühr 2%\.ts:3:\d+\)$/);
  });

  test('has the same bytes in another folder, encoding and layout of packages, under other settings', async () => {
    const crlf = (text: string) => text.replaceAll('\n', '\r\n');
    const store = 'node_modules/.pnpm';
    const other = folderWith({
      'package.json': JSON.stringify({ name: 'workspace', type: 'module', sideEffects: false }),
      'tsconfig.json': JSON.stringify({ compilerOptions: { useDefineForClassFields: false, target: 'es5' } }),
      'deep/in side/ledger.ts': `\ufeff${crlf(LEDGER)}`,
      'deep/in side/lib/gebühr 2%.ts': Buffer.from(`\ufeff${crlf(FEE)}`, 'utf16le'),
      ...packageAt(`${store}/rate@1.0.0/node_modules/rate`, 'rate', RATE),
      ...packageAt(`${store}/rate@1.0.0/node_modules/unit`, 'unit', UNIT),
      ...packageAt('packages/unit', 'unit', UNIT),
    });
    link(join(other, store, 'rate@1.0.0/node_modules/rate'), join(other, 'node_modules/rate'));
    link(join(other, 'packages/unit'), join(other, 'node_modules/unit'));
    cpSync(join(ROOT, 'node_modules/valibot'), join(other, 'deep/node_modules/valibot'), { recursive: true });
    const here = await buildRules(join(cwd, 'ledger.ts'));
    const there = await buildRules(pathToFileURL(join(other, 'deep/in side/ledger.ts')));
    expect(Buffer.from(there.file).toString()).toBe(Buffer.from(here.file).toString());
    expect(there).toMatchObject({ digest: here.digest, machine: 'ledger' });

    folderWith({ 'packages/unit/index.js': 'module.exports = 4;' }, other);
    await expect(buildRules(join(other, 'deep/in side/ledger.ts'))).rejects.toThrow(
      'unit@1.0.0/index.js is installed twice, with other contents',
    );
  });

  test('takes zod', async () => {
    const source = `import { z } from 'zod';
      export default { command: z.object({ amount: z.number().int() }), transact: (tx, { amount }) => amount };`;
    const folder = folderWith({ 'rules.mjs': source });
    link(join(ROOT, 'node_modules/zod'), join(folder, 'node_modules/zod'));
    const { file, warnings, machine } = await buildRules(join(folder, 'rules.mjs'));
    expect({ warnings, machine }).toEqual({ warnings: [], machine: 'state' });
    const rules = rulesIn(loadRulesNow(file));
    expect([7, 0.5].map((amount) => rules.execute(callOf({ amount }), NO_STATE).ending)).toEqual([
      'returned',
      'invalid',
    ]);
  });

  test('of the same source keeps its digest, unless a limit differs', async () => {
    const folder = folderWith({ 'r.js': 'export default { transact: () => 1 };\n' });
    const built = async (...args) => jsonLines((await build(folder, 'r.js', '--json', ...args)).stdout)[0];
    const { digest } = await built();
    // Voters compare digests. If this one changes, the changelog has to say so.
    expect(digest).toBe('d10087f059b954f29a677254229f9ec30c7a20027c06156c6e2c1e706c252570');
    const limited = await built('--limit', 'commandFuel=20000', '--limit', 'memoryMiB=16');
    expect(limited.limits).toMatchObject({ commandFuel: 20_000, memoryMiB: 16 });
    expect(limited.digest).not.toBe(digest);
  });

  test('warns of what the engine lacks', async () => {
    const source = `import * as v from 'valibot';
const fetch = 1; // not process.env
export default {
  command: v.pipe(v.string(), v.url()),
  transact: () => [fetch, typeof crypto, Date.now()],
  colour: 'red',
};`;
    const { code, stderr } = await build(folderWith({ 'warned.js': source }, cwd), 'warned.js');
    expect(code).toBe(0);
    expect(stderr.match(/^warning .*/gm)).toEqual([
      expect.stringContaining('warned.js:6:3: the field `colour` of the rules is unknown'),
      expect.stringContaining('warned.js:5:42: agreed rules have no `Date.now`'),
    ]);
  });
});

describe('a mistake', () => {
  const FINE = 'export default { transact() {} };';

  test.each([
    ["\nimport fs from 'node:fs';\nfs.x();", 'r.ts:2:16: rules cannot import "node:fs"', 'into the command'],
    ["import 'crypto';", 'r.ts:1:8: rules cannot import "crypto"', '@noble/hashes'],
    ["import 'reads';", 'index.js:1:9: rules cannot import "fs"', 'runs in browsers'],
    ["import 'absent';", 'r.ts:1:8: "absent" is not found', 'install it'],
    ["import './style.css';", 'r.ts:1:8: rules cannot import "./style.css"', 'JSON'],
    ["import './latin.js';", 'it is not valid UTF-8', 'check the file'],
    [
      "import { createNode } from 'quorumcast';\ncreateNode();",
      'r.ts:1:10: rules cannot import "createNode"',
      '`Refusal`',
    ],
    ["import 'quorumcast/verify';", 'r.ts:1:8: rules cannot import "quorumcast/verify"', '`Refusal`'],
    ["import('./r.ts');", 'r.ts:1:8: rules cannot wait for `import()`', 'at the top'],
    ["require('./lib/' + globalThis.x + '.js');", 'a path that is computed', 'by its name'],
    ['await 1;', 'r.ts:1:1: rules cannot use `await`', 'into a command'],
    ['const é = ;', 'r.ts:1:11: Unexpected ";"', 'correct the source'],
    [
      'export default {\n  async transact() {},\n};',
      'r.ts:2:3: the rules do not load: "transact" is asynchronous',
      'without `async`',
    ],
    [
      'export default {\n  transact() {},\n  onTik() {},\n};',
      'r.ts:3:3: the field `onTik`',
      'did you mean `onTick`?\n',
    ],
    [
      'export default {\n  transcat() {},\n};',
      'r.ts:2:3: the field `transcat`',
      'did you mean `transact`?\n',
    ],
    ['export const rules = {};', 'r.ts: the rules do not load: there is no default export', 'export default'],
    [`\nconst format = new Intl.NumberFormat();\n${FINE}`, 'r.ts:2:', 'Intl'],
    [
      'export default {\n  transact() {},\n  initial(tx) {\n    tx.put(1, 2);\n  },\n};',
      'r.ts:4:',
      'a key is an array',
    ],
    [`for (;;);\n${FINE}`, 'r.ts: the rules do not load', 'fuel'],
    [
      "import table from './table.json';\nexport default { transact: () => table };",
      'may take 4096 KiB',
      'table.json (4',
    ],
  ])('shows its place and a hint: %j', async (source, message, hint) => {
    const cwd = folderWith({
      'r.ts': source,
      'style.css': '',
      'lib/a.js': '',
      'latin.js': Buffer.from('// é', 'latin1'),
      'table.json': source.includes('table') ? JSON.stringify('x'.repeat(4_200_000)) : '',
      ...packageAt('node_modules/reads', 'reads', "require('fs');"),
    });
    const { code, stderr } = await build(cwd, 'r.ts');
    expect(stderr).toContain(message);
    expect(stderr).toContain(hint);
    expect(code).toBe(78);
    expect(existsSync(join(cwd, 'r.rules'))).toBe(false);
  });

  test('on the command line overwrites nothing', async () => {
    const cwd = folderWith({ 'r.js': FINE, 'notes.txt': 'mine' });
    expect((await build(cwd, 'r.js')).code).toBe(0);
    for (const [args, message] of [
      [['absent.js'], 'cannot be read'],
      [['.'], 'cannot be read'],
      [['notes.txt'], 'is not a JavaScript or TypeScript module'],
      [['r.rules'], 'is built already'],
      [['r.js', '--out', 'r.js'], 'is not a rules file'],
      [['r.js', '--limit', 'fuel=1'], 'the limits are commandFuel'],
      [['r.js', '--limit', '5'], 'like commandFuel='],
    ])
      expect(await build(cwd, ...args)).toMatchObject({ code: 64, stderr: expect.stringContaining(message) });
    expect(readFileSync(join(cwd, 'r.js'), 'utf8')).toBe(FINE);
  });
});
