import { describe, expect, test } from 'vitest';
import { brandFindings, brandsOf, languageFindings } from './rules/language.ts';
import { cycleFindings, groupFindings, layerFindings, looseFindings } from './rules/layers.ts';
import { anchors, linkFindings, mentionFindings, sections, wordFindings } from './rules/prose.ts';
import { sentenceFindings } from './rules/sentences.ts';
import { type Finding, parse } from './rules/source.ts';

// A rule that cannot fail is not a rule: each is shown a text it must refuse, and its innocent neighbour.

function layers(path: string, text: string): Finding[] {
  return layerFindings(parse(path, text));
}

function language(path: string, text: string): Finding[] {
  return languageFindings(parse(path, text));
}

test('a search for words in a text is found, and one for a code or a prefix is not', () => {
  const found = (text: string) => sentenceFindings(parse('src/cli/a.ts', text)).length;
  expect(["a.startsWith('it migrates');", 'x = /no outcome/.test(a);'].map(found)).toEqual([1, 1]);
  expect(["a.startsWith('event: ');", "say('it migrates'); // a.includes('to go')"].map(found)).toEqual([
    0, 0,
  ]);
});

describe('the parser of sources', () => {
  test('blanks comments and literals, and keeps offsets', () => {
    const text = ['const a = "x // y"; // any', 'const b = /[/"]any/g.test(a); /* any */ b;'].join('\n');
    const { code, comments } = parse('a.ts', text);
    expect(code).toHaveLength(text.length);
    expect(code).not.toMatch(/any|y"/);
    expect(code).toContain('.test(a);');
    expect(code.trimEnd().endsWith('b;')).toBe(true);
    expect(comments.match(/any/g)).toHaveLength(2);
    expect(comments).not.toContain('const');
  });

  test('treats expressions in a template as code, and its text as text', () => {
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the placeholder is what the test is about
    const text = 'const t = `any ${f({ x: `any ${deep}` })} any`; const rest = 1;';
    const { code } = parse('a.ts', text);
    expect(code).toHaveLength(text.length);
    expect(code).not.toContain('any');
    expect(code).toContain('f({ x: `');
    expect(code).toContain('deep');
    expect(code).toContain('const rest = 1;');
  });

  test('distinguishes a division from a regular expression', () => {
    expect(parse('a.ts', 'const x = (a + b) / 2; const any = c[0] / d;').code).toContain('any');
  });
});

describe('layers', () => {
  test.each([
    ['a later room', 'src/base/a.ts', "import { x } from '../protocol/protocol.ts';"],
    ['a later room, re-exported', 'src/base/a.ts', "export { x } from '../proof/note.ts';"],
    ['a later room, as a type', 'src/base/a.ts', "type X = import('../proof/note.ts').X;"],
    ['a later room, for its effects', 'src/base/a.ts', "import '../proof/note.ts';"],
    ['a later layer', 'src/base/a.ts', "import { x } from './codec/frame.ts';"],
    ['a neighbour in the layer', 'src/base/crypto/a.ts', "import type { X } from '../committee/quorum.ts';"],
    ['storage from transport', 'src/host/transport/a.ts', "import { x } from '../storage/disk.ts';"],
    ['a loose file', 'src/host/a.ts', "import { x } from './platform/clock.ts';"],
    [
      'the host from the simulator',
      'src/lab/simulator/a.ts',
      "import { x } from '../../host/platform/clock.ts';",
    ],
    [
      'the host from the client',
      'src/clusters/client/a.ts',
      "import { x } from '../../host/platform/clock.ts';",
    ],
    ['the command line from the campaigns', 'src/campaigns/a.ts', "await import('../cli/input/files.ts');"],
    ['a room nobody placed', 'src/elsewhere/a.ts', "import { x } from '../base/bytes.ts';"],
    ['out of src', 'src/cli/a.ts', "import { x } from '../../test/a.ts';"],
    ['an entry point', 'src/cli/a.ts', "import { createNode } from '../index.ts';"],
    ['no extension', 'src/base/a.ts', "import { x } from './b';"],
    [
      'the host in an entry point of the core',
      'src/verify.ts',
      "export { x } from './host/platform/clock.ts';",
    ],
    ['node: in the core', 'src/protocol/a.ts', "import { x } from 'node:fs';"],
    ['a package in the core', 'src/protocol/a.ts', "import { x } from 'pino';"],
  ])('refuses %s', (_, path, text) => {
    expect(layers(path, text)).toHaveLength(1);
  });

  test.each([
    [
      'src/base/codec/a.ts',
      "import type { NodeId } from '../committee/committee.ts';\nimport { y } from './b.ts';",
    ],
    ['src/lab/simulator/adversary/a.ts', "import { x } from '../network.ts';"],
    ['src/base/crypto/a.ts', "import { sha256 } from '@noble/hashes/sha2.js';"],
    ['src/host/storage/a.ts', "import { readFileSync } from 'node:fs';\nimport { pino } from 'pino';"],
    ['src/cli/a.ts', "import { x } from '../lab/simulator/network.ts';"],
    ['src/index.ts', "export { createNode } from './clusters/member/create-node.ts';"],
    ['src/base/a.ts', "// import { x } from '../cli/main.ts'\nconst s = `from '../cli/main.ts'`;"],
  ])('accepts %s', (path, text) => {
    expect(layers(path, text)).toEqual([]);
  });

  test.each([
    ['src/group/a.ts', 1],
    ['src/relay/a.ts', 1],
    ['src/lab/a.ts', 1],
    ['src/campaigns/a.ts', 0],
    ['src/cli/a.ts', 0],
  ])('the wall around clusters gives %s %i findings for a type', (path, count) => {
    const findings = layers(path, "import type { X } from '../clusters/member/b.ts';");
    expect(findings).toEqual(Array(count).fill(expect.stringContaining('import from clusters/')));
  });

  test('finds an import cycle, also through types and lazy imports', () => {
    const cycles = (helper: string): string[] =>
      cycleFindings([
        parse('src/cli/surface/a.ts', "lazily(() => import('../commands/a.ts'));"),
        parse('src/cli/commands/a.ts', "import { x } from '../helper.ts';"),
        parse('src/cli/helper.ts', helper),
      ]);
    expect(cycles("import type { X } from './surface/a.ts';")).toEqual([
      'src/cli/surface/a.ts:1: is in an import cycle with src/cli/helper.ts',
      'src/cli/commands/a.ts:1: is in an import cycle with src/cli/surface/a.ts',
      'src/cli/helper.ts:1: is in an import cycle with src/cli/commands/a.ts',
    ]);
    expect(cycles("import type { X } from './cli.ts';")).toEqual([]);
  });

  test('orders the folders of the executor and of the command line', () => {
    const importing = (from: string, to: string): Finding[] => layers(from, `import { x } from '${to}';`);
    expect(importing('src/clusters/machine/executor/kinds/a.ts', '../state/b.ts')).toEqual([]);
    expect(importing('src/clusters/machine/executor/state/a.ts', '../kinds/b.ts')).toHaveLength(1);
    expect(importing('src/clusters/machine/executor/state/a.ts', '../machine.ts')).toHaveLength(1);
    expect(importing('src/cli/commands/a.ts', '../text/b.ts')).toEqual([]);
    expect(importing('src/cli/text/a.ts', '../commands/b.ts')).toHaveLength(1);
  });

  test('reports the line', () => {
    expect(layers('src/base/a.ts', "\n\nimport { x } from '../cli/main.ts';")[0]).toMatch(
      /^src\/base\/a\.ts:3: /,
    );
  });
});

describe('language', () => {
  test.each([
    ['Math.random()'],
    ['new Date()'],
    ['Date.now()'],
    ['new Intl.NumberFormat()'],
    ['n.toLocaleString()'],
    ['performance.now()'],
    ['console.log(1)'],
    ['process.exit(1)'],
    ['process["env"]'],
    ['fetch("x")'],
    ['Buffer.from(x)'],
    ['setTimeout(f, 1)'],
    ['clearInterval(t)'],
    ['setImmediate(f)'],
    ['async () => 1'],
    ['await x'],
    ['Promise.all(x)'],
  ])('refuses %s in the core', (expression) => {
    const text = `const x = ${expression};`;
    expect(language('src/protocol/a.ts', text)).toHaveLength(1);
    expect(language('src/verify.ts', text)).toHaveLength(1);
    expect(language('src/clusters/host/transport/a.ts', text)).toEqual([]);
    expect(language('test/a.test.ts', text)).toEqual([]);
  });

  test.each([
    ['monotonicMs()'],
    ['Date.now'],
    ['new Date()'],
    ['performance.now()'],
    ['process.hrtime.bigint()'],
    ['setTimeout(f, 1)'],
    ['AbortSignal.timeout(1)'],
    ['Math.random()'],
    ['CLOCK.nowMs()'],
    ['directory?.host ?? HOST'],
  ])('refuses %s in what runs in virtual time', (expression) => {
    const text = `const x = ${expression};`;
    for (const path of ['src/clusters/member/sync/a.ts', 'src/host/storage/a.ts', 'src/campaigns/a.ts'])
      expect(language(path, text)).toHaveLength(1);
    for (const path of ['src/clusters/host/transport/a.ts', 'src/cli/a.ts'])
      expect(language(path, text)).toEqual([]);
  });

  test('lets `createNode` choose the real clock, but not read the time past it', () => {
    const path = 'src/clusters/member/create-node/create-node.ts';
    expect(language(path, 'const { clock = HOST.clock } = x; new Date(clock.wallMs());')).toEqual([]);
    expect(language(path, 'const x = Date.now();')).toHaveLength(1);
  });

  test('allows the node and test clusters to be asynchronous', () => {
    expect(language('src/node/a.ts', 'export async function f(): Promise<void> {}')).toEqual([]);
    expect(language('src/clusters/lab/testing/a.ts', 'export async function f(): Promise<void> {}')).toEqual(
      [],
    );
    expect(language('src/clusters/lab/testing/a.ts', 'const t = Date.now();')).toHaveLength(1);
  });

  test('keeps what a node asks of its surroundings true in test runners', () => {
    for (const text of ['if (x instanceof Error) f();', 'queueMicrotask(f);'])
      expect(language('src/host/a.ts', text)).toHaveLength(1);
    expect(language('src/protocol/a.ts', 'queueMicrotask(f);')).toHaveLength(1);
    for (const text of ['if (x instanceof ErrorBook) f();', 'if (x instanceof QuorumcastError) f();'])
      expect(language('src/host/a.ts', text)).toEqual([]);
  });

  test.each([
    ['let x: any;'],
    ['f(x as any);'],
    ['type X = Map<string, any>;'],
    ['const x: any[] = [];'],
    ['enum Color { red }'],
    ['export const enum Color { red }'],
    ["export * from './a.ts';"],
    ["export * as all from './a.ts';"],
    ["test.only('x', f);"],
    ["describe.skip('x', f);"],
    ["it.todo('x');"],
    ["test.concurrent.skip('x', f);"],
    ['// @ts-ignore\nf();'],
    ['// @ts-expect-error\nf();'],
    ['// biome-ignore lint/style/noVar\nf();'],
  ])('refuses %j', (text) => {
    for (const path of ['src/base/a.ts', 'src/cli/a.ts', 'test/a.test.ts']) {
      expect(language(path, text)).toHaveLength(1);
    }
  });

  test.each([
    ['// any enum, console or Date may be spoken of'],
    ["const text = 'any Date';"],
    ['const any = AbortSignal.any([a, b]);'],
    ['v.any().async;'],
    ['this.process(message); map.console;'],
    ['const dateOf = updateDate(x);'],
    ['const told = new Date(atMs);'],
    ['// @ts-expect-error: the callee is from before the types\nf();'],
    ['// biome-ignore lint/style/noVar: hoisting is the point here\nf();'],
    ["test.skipIf(process.platform === 'win32')('x', f);", 'test/a.test.ts'],
  ])('accepts %j', (text, path = 'src/base/a.ts') => {
    expect(language(path, text)).toEqual([]);
  });
});

describe('brands', () => {
  const brands = brandsOf([
    parse('src/base/committee/committee.ts', "export type NodeId = Brand<number, 'NodeId'>;"),
    parse('src/base/crypto/digest.ts', "export type Digest = Brand<Uint8Array, 'Digest'>;"),
  ]);

  test.each([
    '0 as NodeId',
    'x as unknown as Digest',
    'list as readonly NodeId[]',
    'new Uint8Array(32) as Digest',
  ])('refuses %s', (cast) => {
    for (const path of ['src/protocol/a.ts', 'test/a.test.ts']) {
      expect(brandFindings(parse(path, `f(${cast});`), brands)).toHaveLength(1);
    }
  });

  test('allows casts to a brand in the folder that checks it, and does not mistake a renamed import for a cast', () => {
    expect(brandFindings(parse('src/base/crypto/a.ts', 'x as Digest'), brands)).toEqual([]);
    expect(brandFindings(parse('src/base/crypto/a.ts', 'x as NodeId'), brands)).toHaveLength(1);
    expect(brandFindings(parse('src/protocol/a.ts', 'x as NodeIdentity'), brands)).toEqual([]);
  });
});

describe('prose', () => {
  // Halves again: this file is checked too.
  test.each([
    [`// ${'TO' + 'DO'}: later`],
    [`${'FIX' + 'ME'}`],
    [`see iss${'ue'} #12`],
    [`see iss${'ue'} 12`],
    [`cd /wo${'rk'}/main`],
  ])('refuses %j', (line) => {
    expect(wordFindings('a.md', `fine\n${line}`)).toEqual([expect.stringMatching(/^a\.md:2: /)]);
  });

  test('accepts ordinary words', () => {
    expect(wordFindings('a.md', 'the issue at hand; https://example.org/work/x; HoneyBadgerBFT #59')).toEqual(
      [],
    );
  });

  const files: Record<string, string> = {
    'README.md': '',
    'docs/a.md': '# Two words\n\n## `code`, and more\n\n<a id="given"></a>\n',
    docs: '',
  };
  const links = (text: string): Finding[] => linkFindings('docs/b.md', text, (path) => files[path]);

  test.each([
    ['[x](missing.md)'],
    ['[x](../docs/missing.md#a)'],
    ['![x](missing.png)'],
    ['[x](a.md#three-words)'],
    ['[x](#nowhere)'],
    ['[x]: missing.md'],
  ])('refuses the link %s', (text) => {
    files['docs/b.md'] = text;
    expect(links(text)).toHaveLength(1);
  });

  test.each([
    ['[x](a.md) [y](a.md#two-words) [z](a.md#code-and-more) [w](a.md#given)'],
    ['[x](../README.md "title") [y](../docs) [z](https://example.org/missing.md)'],
    ['`[x](missing.md)`\n\n```md\n[x](missing.md)\n```\n'],
    ['# Here\n\n[x](#here)'],
  ])('accepts the links %j', (text) => {
    files['docs/b.md'] = text;
    expect(links(text)).toEqual([]);
  });

  test.each([
    ['see docs/a.md#two-words'],
    ['(docs/a.md, "Two words")'],
    ['see "Two words" in `docs/a.md`'],
    ['the bytes that docs/a.md gives under "Two words"'],
    [`'docs/a.md, "Two ' +\n  'words"'`],
    ['// docs/a.md,\n// "Two words"'],
    [JSON.stringify({ runbook: 'docs/a.md, "Two words"' })],
  ])('checks the page and the heading in %j', (code) => {
    const mentions = (text: string): Finding[] => mentionFindings('src/a.ts', text, (path) => files[path]);
    expect(mentions(code)).toEqual([]);
    expect(mentions(code.replace('words', 'birds'))).toEqual([expect.stringContaining('heading')]);
    expect(mentions(code.replace('docs/', 'src/'))).toEqual(['src/a.ts: src/a.md does not exist']);
  });

  test('derives anchors from headings as GitHub does', () => {
    expect([...anchors('# A b\n## A b\n### ERR_X: *y* (z)\n```\n# no\n```\n')]).toEqual([
      'a-b',
      'a-b-1',
      'err_x-y-z',
    ]);
    expect(sections('## `ERR_X`\n\ntext\n\n## ERR_Y\n').get('ERR_X')?.trim()).toBe('text');
  });
});

test.each([
  ["import { x } from '../clusters/machine/c.ts';", 1],
  ["const load = () => import('../clusters/machine/c.ts');", 1],
  ["import type { X } from '../clusters/machine/c.ts';", 0],
])('a file that groups load has `%s`: %i findings', (text, count) => {
  const others = [parse('src/host/b.ts', text), parse('src/clusters/machine/c.ts', '')];
  expect(groupFindings(others)).toEqual([]);
  expect(groupFindings([parse('src/group/a.ts', "import '../host/b.ts';"), ...others])).toHaveLength(count);
});

test.each(['recorder', 'cosigning'])('groups do not load the %s of the record', (name) => {
  const importer = parse('src/group/a.ts', `import '../node/record/${name}.ts';`);
  expect(groupFindings([importer, parse(`src/node/record/${name}.ts`, '')])).toHaveLength(1);
});

test.each([
  ['src/group/quota.ts', 1],
  ['src/group/policy/quota.ts', 0],
  ['src/group/start.ts', 0],
])('the place of %s: %i findings', (path, count) => {
  expect(looseFindings(parse(path, ''))).toHaveLength(count);
});
