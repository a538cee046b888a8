import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { buildSync } from 'esbuild-wasm';
import { expect, test } from 'vitest';
import { ROOT } from '../../kit/tree.ts';
import { folderForTest, tsc, write } from '../../kit/workshop.ts';

test.each([
  { entries: ['client'], bytesMax: 60_000 },
  { entries: ['client', 'verify'], bytesMax: 62_500 },
])('all of $entries has under $bytesMax bytes, and nothing of Node', ({ entries, bytesMax }) => {
  const [{ text }] = buildSync({
    stdin: {
      contents: entries.map((entry) => `export * from './dist/${entry}.js';`).join(' '),
      resolveDir: ROOT,
    },
    bundle: true,
    minify: true,
    write: false,
    format: 'esm',
    platform: 'browser',
  }).outputFiles;
  expect(text).toContain('createClient');
  expect(text).not.toMatch(/\bBuffer\b|\bprocess\.|node:/);
  expect(gzipSync(text).length).toBeLessThan(bytesMax);
});

test("commands and results have the types of the machine's rules, in a project without the types of Node", () => {
  const folder = folderForTest();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(ROOT, join(folder, 'node_modules/quorumcast'));
  write(folder, {
    'package.json': { type: 'module' },
    'tsconfig.json': {
      compilerOptions: { strict: true, noEmit: true, module: 'nodenext', lib: ['es2023', 'dom'], types: [] },
    },
    'use.ts': `
      import { createClient, generateKey } from 'quorumcast/client';
      const rules = { transact: (_: unknown, { amount }: { amount: number }) => ({ left: 100 - amount }) };
      const options = { digest: '', urls: [''], key: generateKey(), fetch };
      const client = createClient<typeof rules>(options);
      export const left: number = (await client.submit({ amount: 1 }, { signal: AbortSignal.timeout(1) })).result.left;
      export const again: number = (await client.send(await client.sign({ amount: 1 }))).result.left;
      export const balance: number | undefined = (await client.get<number>(['balance'])).value;
      await createClient(options).submit('any JSON');
      // @ts-expect-error: the amount is a number
      await client.submit({ amount: '1' });
      // @ts-expect-error: the result has no such field
      (await client.submit({ amount: 1 })).result.right;`,
  });
  expect(tsc(folder, ['-p', '.'])).toMatchObject({ text: '', status: 0 });
});
