// Rules mean in the sandbox what they mean in Node, or the build says so.
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { built, folderWith, inBoth, installed } from '../../../kit/bundler.ts';
import { temporaryFolder } from '../../../kit/cli.ts';

const rules = (source: string, files = {}, options = {}) =>
  built(join(folderWith({ 'r.ts': source, ...files }), 'r.ts'), options);
const returning = (expression: string) => `export default { transact: () => ${expression} };`;

describe('globals', () => {
  test('give the results of Node', async () => {
    const before = `class Lot { static make() { return new Lot(); } }
      class Problem extends Error { constructor() { super('x'); Error.captureStackTrace(this, Problem); } }
      const cyclic = { list: [1, , 3], when: new Date(5), map: new Map([[1, new Set([2])]]), pattern: /a/gi };
      cyclic.self = cyclic;`;
    const { sandbox, node, warnings } = await inBoth(temporaryFolder(), 'globals', before, [
      "[btoa('ÿ\\0a'), atob(' YQ '), atob('YR=='), globalThis.atob('')]",
      "!throws atob('a')",
      "!throws btoa('€')",
      "[...new TextEncoder().encode('ä😀\\ud800')]",
      "new TextEncoder().encodeInto('a😀', new Uint8Array(3))",
      'new TextDecoder().decode(new Uint8Array([0xef, 0xbb, 0xbf, 0x61, 0xf0, 0x9f, 0xff]))',
      "new TextDecoder('utf-16le').decode(new Uint8Array([0x61, 0, 0xac, 0x20]).buffer)",
      "!throws new TextDecoder('utf-8', { fatal: true }).decode(new Uint8Array([0xff]))",
      "new URL('../ü?q=ä b#x', 'HTTPS://user@BÜCHER.example:443/a/b/c').href",
      "[new URL('http://0x7f.1').host, new URL('http://[0::1]').host, URL.canParse('http://a b')]",
      "!throws new URL('nothing')",
      "[String(new URLSearchParams({ a: 'ä +', b: 1 })), [...new URLSearchParams('a=%ff&a=+')]]",
      "new URL('a:b?c=d').searchParams instanceof URLSearchParams",
      '((copy) => [copy.self === copy, 1 in copy.list, copy.when, [...copy.map.get(1)], copy.pattern.flags])(structuredClone(cyclic))',
      '[structuredClone(new Map()).constructor === Map, structuredClone(new RangeError("a")) instanceof RangeError]',
      '[[...structuredClone(new Uint16Array([1, 2, 3]).subarray(1))], structuredClone(new Lot()) instanceof Lot]',
      '!throws structuredClone({ call() {} })',
      "['hex', 'base64', 'base64url', 'latin1'].map((as) => Buffer.from('ÿ?>~').toString(as))",
      "[Buffer.from('w78_Pn4', 'base64url').toString(), Buffer.byteLength('😀'), Buffer.concat([Buffer.alloc(2, 1)])]",
      "['1g23', ' 1+2', '0aF-3', 'abc', 'aB01'].map((text) => [...Buffer.from(text, 'hex')])",
      "['e28261', 'f09f98', 'f09f9880ff', 'eda080', 'e282e282ac', 'efbfbd'].map((hex) => '' + Buffer.from(hex, 'hex'))",
      "[[98, 99], [97, 98, 99]].map((bytes) => Buffer.from('bc').equals(new Uint8Array([0, ...bytes]).subarray(1)))",
      "['indexOf', 'lastIndexOf', 'includes'].map((name) => Buffer.from('abcabc')[name](Uint8Array.of(0, 98, 99).subarray(1)))",
      "((bytes) => [Buffer.from('abc').copy(bytes.subarray(2), 1, 1), [...bytes]])(new Uint8Array(6))",
      '((bytes) => [Buffer.from(bytes.buffer).copy(bytes, 1), [...bytes]])(Uint8Array.of(1, 2, 3))',
      "[Buffer.from('b').compare(Uint8Array.of(97)), Buffer.alloc(3).fill(Uint8Array.of(1, 2)), Buffer.concat([Uint8Array.of(7)])]",
      "[undefined, null, 1, 1.5, 9, -1, -9, 'utf8'].map((at) => [Buffer.from('abc').indexOf('', at), Buffer.from('abc').lastIndexOf(new Uint8Array(0), at)])",
      "!throws Buffer.from('a').equals([97])",
      "!throws Buffer.from('ab').copy(new Uint16Array(1).buffer)",
      'String(Buffer.alloc(8, 1).readBigUint64BE())',
      '[Lot.make().constructor.name, new Problem().message, global === globalThis]',
    ]);
    expect(sandbox).toEqual(node);
    expect(warnings).toEqual([]);
  });

  test('are added only where they are used, and leave the place of an exception right', async () => {
    const unused = `import { two } from './lib.ts';\nconst URL = 'atob';\n${returning('[URL, two]')}`;
    const library = { 'lib.ts': 'export const two = 2; export const copy = (x) => structuredClone(x);' };
    expect((await rules(unused, library)).text).not.toContain('engine:globals');
    const { text, run, explain } = await rules(`\n\n${returning("atob('*')")}`);
    expect(text.match(/engine:globals\/.*/g)).toEqual([
      'engine:globals/dom-exception',
      'engine:globals/base64',
    ]);
    expect(text).toMatch(/package:core-js-pure@[\d.]+\/LICENSE\n.*Copyright/);
    expect(explain(run())).toMatch(/\(r\.ts:3:\d+\)$/);
  });

  test('are left out with a warning if the rules have no room for them', async () => {
    const table = { 'table.json': JSON.stringify('x'.repeat(4_100_000)) };
    const source = `import table from './table.json';\n${returning('table.length || new URL(table)')}`;
    const { run, warnings } = await rules(source, table);
    expect(run().output).toBe('4100000');
    expect(warnings).toEqual([expect.stringContaining('the rules lack URL, because')]);
  });

  test('`using` calls `Symbol.dispose`', async () => {
    const source = `function use(log) { using one = { [Symbol.dispose]: () => log.push('end') }; return log; }`;
    expect((await rules(`${source}\n${returning('use([])')}`)).run().output).toBe('["end"]');
  });
});

describe('the build', () => {
  test.each([
    ['async function check() { throw new Error(); }', false],
    ['const check = async () => { throw new Error(); };', false],
    ['async function check() {}', true],
  ])('warns of a call that drops the promise of %j, and loses no exception', async (helper, returns) => {
    const { run, warnings } = await rules(`${helper}\nexport default { transact() {\n  check();\n} };`);
    expect(warnings).toEqual([expect.stringContaining('cannot wait for an `async` function')]);
    expect(run().ending === 'returned').toBe(returns);
  });

  test('warns of such a call of a package, but not of another function with the same name', async () => {
    const guard = installed('guard', {
      'index.js': 'export async function check() { const audit = async () => {}; return audit; }',
    });
    const calling = (body: string) =>
      rules(`import { check } from 'guard';\nexport default { transact() { ${body} } };`, guard);
    expect((await calling('check();')).warnings).toEqual([
      expect.stringContaining('`check` is an `async` function'),
    ]);
    const { run, warnings } = await calling('const audit = () => check.length; audit(); return audit();');
    expect([run().output, warnings]).toEqual(['0', []]);
  });

  test('loses nothing that an async method or callback throws or awaits', async () => {
    const calls = {
      'new Guard().check(1)': 'no-funds',
      'Guard.nested()': 'no-funds',
      '[1].forEach(async (amount) => refuse(amount))': 'no-funds',
      '({ async check({ amount }) { var amount; refuse(amount); } }).check({ amount: 1 })': 'no-funds',
      '(async function () { refuse(arguments[0]); })(1)': 'no-funds',
      '[1].map(async (amount) => { await 0; refuse(amount); })': 'async-rules',
      'new Guard().check(0)': 'returned',
      '[async () => {}, async () => ({}), async () => async () => 1].map((call) => call().constructor.name)':
        'returned',
    };
    const { run } = await rules(`import { Refusal } from 'quorumcast';
      const refuse = (amount) => { if (amount > 0) throw new Refusal('no-funds'); };
      class Base { limit() { return 0; } }
      class Guard extends Base {
        #fee = 0;
        async check(amount) { refuse(amount + this.#fee - super.limit()); }
        static async nested() { new Guard().check(1); }
        async unused() { await fetch('/'); }
        async *pages() { yield 1; }
      }
      const startedWhileLoading = new Guard().unused();
      const calls = [${Object.keys(calls).map((call) => `() => ${call}`)}];
      export default { transact: (tx, i) => void calls[i](startedWhileLoading) };`);
    const endings = Object.keys(calls).map((call, i) => {
      const { ending, output } = run(i);
      return [call, ending === 'refused' ? output : ending];
    });
    expect(Object.fromEntries(endings)).toEqual(calls);
  });

  test('names the line of an exception in an async method', async () => {
    const source = `const guard = {\n  async check(account) {\n    account.balance.total;\n  },\n};`;
    const { run, explain } = await rules(`${source}\n${returning('void guard.check({})')}`);
    expect(explain(run())).toMatch(/\(r\.ts:3:\d+\)$/);
  });

  test('accepts an async function that the rules do not import', async () => {
    const shared = {
      'shared.ts': 'export const fee = 1; export async function load() { await fetch("/"); }',
    };
    const { warnings } = await rules(`import { fee } from './shared.ts';\n${returning('fee')}`, shared);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['[1].forEach(async () => {})', 'cannot wait for an `async` function'],
    ['new (class { async check() {} })().check()', 'cannot wait for an `async` function'],
    ['void new Promise(() => {})', 'cannot wait for a promise'],
    ["'a'.localeCompare('B')", '`localeCompare` ignores'],
    ['new Date(0).toLocaleDateString()', '`toLocaleDateString` ignores'],
    ["1234n['toLocaleString']()", '`toLocaleString` ignores'],
    ["'I'.toLocaleLowerCase('tr')", '`toLocaleLowerCase` ignores'],
    ['[1, 1].sort((a, b) => (a > b ? 1 : -1))', 'does not tell equal elements'],
    ['[2, 1].toSorted(function (a, b) { return a > b; })', 'does not tell equal elements'],
    ['RegExp.$1', '`RegExp.$1` is undefined'],
    ['+new Date()', 'no `new Date()`'],
    ['globalThis.crypto?.randomUUID()', 'no `crypto`'],
    ['console.table([])', 'no `console.table`'],
  ])('warns of %s', async (expression, warning) => {
    const { warnings } = await rules(`import { it } from './größe.ts';\n${returning('it()')}`, {
      'größe.ts': `\nexport const it = () => ${expression};`,
    });
    expect(warnings).toEqual([expect.stringMatching(/^größe\.ts:2:\d+: /)]);
    expect(warnings[0]).toContain(warning);
  });

  test('does not warn of a consistent comparison', async () => {
    const sorting = '[2, 1].sort((a, b) => a - b).sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))';
    expect((await rules(returning(sorting))).warnings).toEqual([]);
  });

  test('warns once of a package that needs what is missing, unless the package has another way', async () => {
    const { warnings } = await rules(`import a from 'a'; import b from 'b';\n${returning('[a, b]')}`, {
      ...installed('a', { 'index.js': 'module.exports = (x) => [Intl, x.localeCompare(x), Intl];' }),
      ...installed('b', { 'index.js': "module.exports = () => typeof Intl === 'object' && Intl.Collator;" }),
    });
    expect(warnings).toEqual([expect.stringContaining('a@1.0.0 uses `Intl`, `localeCompare`, which')]);
  });

  const FIELD = 'class Row { frozen?: boolean; }';
  const DECORATOR = 'const mark = () => {}; class Row { @mark freeze() {} }';

  test.each([
    [FIELD, { target: 'es2020' }, '`useDefineForClassFields`'],
    [FIELD, { useDefineForClassFields: false }, '`useDefineForClassFields`'],
    [FIELD, { target: 'es2022' }, undefined],
    ['class Row { declare frozen?: boolean; }', { target: 'es2020' }, undefined],
    [DECORATOR, { experimentalDecorators: true }, '`experimentalDecorators`'],
    [DECORATOR, {}, undefined],
  ])('compares %j with the inherited settings %j', async (source, compilerOptions, warning) => {
    const { warnings } = await rules(`${source}\n${returning('typeof new Row()')}`, {
      'tsconfig.json': '{ "extends": "./base.json" } // with a comment',
      'base.json': JSON.stringify({ compilerOptions }),
    });
    expect(warnings).toEqual(warning === undefined ? [] : [expect.stringContaining(warning)]);
  });
});

describe('a package', () => {
  const USER = `import { one } from 'helper';\n${returning('one()')}`;
  const ONE = 'exports.one = () => 1;';

  test.each([
    ['reads the clock while it loads', { 'index.js': `Date.now(); new Date(); ${ONE}` }, {}],
    [
      'draws a number while it loads',
      { 'index.js': 'const n = Math.random(); export const one = () => Math.ceil(n);' },
      {},
    ],
    ['tries a module of Node', { 'index.js': `try { require('fs'); } catch {} ${ONE}` }, {}],
    [
      'imports `buffer`',
      { 'index.js': "exports.one = () => require('node:buffer').Buffer.from('a').length;" },
      {},
    ],
    ['turns a module off for browsers', { 'index.js': `require('fs'); ${ONE}` }, { browser: { fs: false } }],
    [
      'turns a file off for browsers',
      { 'index.js': `require('./node'); ${ONE}`, 'node.js': "require('fs');" },
      { browser: { './node.js': false } },
    ],
    [
      'replaces a file for browsers',
      {
        'index.js': "module.exports = require('./a.js');",
        'a.js': "require('fs');",
        'b.js': `self.Object; ${ONE}`,
      },
      { browser: { './a.js': './b.js' } },
    ],
    [
      'exports a variant for browsers',
      { 'index.js': "require('fs');", 'web.js': ONE },
      { exports: { browser: './web.js', default: './index.js' } },
    ],
    [
      'has a variant that needs a page',
      { 'index.js': ONE, 'web.js': 'document.title;' },
      { browser: 'web.js' },
    ],
    [
      'lists its files with side effects',
      {
        'index.js':
          "import './lib/set.js'; import './lib/unused.js'; export const one = () => globalThis.set;",
        'lib/set.js': 'globalThis.set = 1;',
        'lib/unused.js': 'throw new Error();',
      },
      { sideEffects: ['se*.js'] },
    ],
  ])('works if it %s', async (_, files, manifest) => {
    const { run, warnings } = await rules(USER, installed('helper', files, manifest));
    expect([run().output, warnings]).toEqual(['1', []]);
  });

  test('gets no time in a command, nor on behalf of the author', async () => {
    const clock = installed('clock', {
      'index.js': 'const { now } = Date; now(); module.exports = () => now();',
    });
    const { run } = await rules(`import now from 'clock';\n${returning('now()')}`, clock);
    expect(run().message).toContain('rules cannot use Date.now()');
    for (const call of ['now()', 'new Date()', 'Math.random()'])
      await expect(
        rules(`import now from 'clock';\nconst start = ${call};\n${returning('[start, now]')}`, clock),
      ).rejects.toThrow(/r\.ts:2:\d+: the rules do not load: rules cannot use/);
  });

  test('keeps its licence in the file, as a comment that nothing can end', async () => {
    const { text, run } = await rules(`import 'named'; import 'unused';\n${USER}`, {
      ...installed('helper', {
        'index.js': ONE,
        'LICENSE.md': '© Ann */\r\n\u2028throw 1',
        NOTICE: 'Thanks',
      }),
      ...installed('named', { 'index.js': '/*! Kept */ globalThis.named = 1;' }, { license: 'ISC' }),
      ...installed('unused', { 'index.js': 'export {};', LICENSE: 'Left out' }, { sideEffects: false }),
    });
    for (const part of ['// | \\u00a9 Ann */\n  // | \\u2028throw 1', 'Thanks', 'License: ISC', 'Kept'])
      expect(text).toContain(part);
    expect(text).not.toContain('Left out');
    expect(run().output).toBe('1');
  });

  test.each([
    [
      'exports another path',
      { 'a.js': '' },
      { exports: { './a': './a.js' } },
      /r\.ts:1:21: .*not exported.*helper\/package\.json/,
    ],
    [
      'is only for Node',
      { 'a.js': '' },
      { exports: { node: './a.js' } },
      /r\.ts:1:21: .*not currently exported.*helper\/package\.json/,
    ],
    ['lacks a file', {}, { exports: './gone.js' }, /r\.ts:1:21: .*gone\.js/],
    ['lacks its main file', {}, { main: 'gone.js' }, /r\.ts:1:21: .*installed in .*helper, but lacks/],
    [
      'has a damaged manifest',
      { 'package.json': '{ "name": ', 'index.js': ONE },
      {},
      /helper\/package\.json:1:\d+: Unexpected end/,
    ],
    [
      'lacks a dependency',
      { 'index.js': "\nrequire('other');" },
      {},
      /helper\/index\.js:2:9: "other" is not found/,
    ],
    [
      'throws while it loads',
      { 'index.js': `${ONE}\nwindow.x;` },
      {},
      /r\.ts:1:\d+: .*'window' is not defined \(thrown in helper@1\.0\.0\/index\.js:2:/,
    ],
  ])('that %s is named with that cause', async (_, files, manifest, message) => {
    await expect(rules(USER, installed('helper', files, manifest))).rejects.toThrow(message);
  });
});
