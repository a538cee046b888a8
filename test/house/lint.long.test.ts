import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../kit/tree.ts';
import { folderForTest, runNode, write } from '../kit/workshop.ts';

const BIOME = join(ROOT, 'node_modules/@biomejs/biome/bin/biome');

test.each([
  ['answer', 'answer', 0],
  ['renamed', 'answer', 1],
  ['answer', 'moved', 1],
])('lint of a test that imports %s from %s.ts exits with %i', (name, file, status) => {
  const folder = folderForTest();
  cpSync(join(ROOT, 'biome.json'), join(folder, 'biome.json'));
  write(folder, {
    'src/answer.ts': 'export const answer = 42;\n',
    'test/answer.long.test.ts': `import { ${name} } from '../src/${file}.ts';\n\nconsole.log(${name});\n`,
  });
  const result = runNode(folder, [BIOME, 'lint', 'test']);
  expect([result.status, result.text.includes('noUnresolvedImports')]).toEqual([status, status === 1]);
});

test.each([
  ['examples/sidecar/rust/target/debug', 0],
  ['examples/relay-worker/.wrangler/state', 0],
  ['template-group/dist', 0],
  ['site/dist', 0],
  ['examples/sidecar', 1],
])('lint of a clone with an unformatted file in %s exits with %i', (path, status) => {
  const folder = folderForTest();
  cpSync(join(ROOT, 'biome.json'), join(folder, 'biome.json'));
  write(folder, { [`${path}/built.json`]: '{"by":"a tool"}' });
  expect(runNode(folder, [BIOME, 'ci', '.']).status).toBe(status);
});
