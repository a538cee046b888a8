import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { folderWith, installed } from '../../../kit/bundler.ts';
import { ROOT } from '../../../kit/tree.ts';

/** Runs a program that has `buildRules` in a process of its own, and returns what it prints. */
function printedBy(cwd: string, before: string, program: string): string {
  const url = pathToFileURL(join(ROOT, 'dist/clusters/host/bundler/build-rules.js'));
  const source = `import processes from 'node:child_process';
    ${before}
    const { buildRules } = await import('${url}');
    ${program}`;
  return execFileSync(process.execPath, ['--input-type=module', '-e', source], {
    cwd,
    encoding: 'utf8',
  }).trim();
}

test("builds go on after the bundler's process has ended", () => {
  const before = `const { spawn } = processes;
    const children = [];
    processes.spawn = (...args) => children[children.push(spawn(...args)) - 1];`;
  const program = `const { digest } = await buildRules('r.js');
    children[0].ref();
    await new Promise((resolve) => children[0].once('exit', resolve).kill('SIGKILL'));
    const again = await Promise.all([buildRules('r.js'), buildRules('r.js')]);
    console.log(again.every((one) => one.digest === digest), children.length);`;
  expect(printedBy(folderWith({ 'r.js': 'export default { transact() {} };' }), before, program)).toBe(
    'true 2',
  );
});

test('the bundler is not asked about each file of a package', () => {
  const numbers = [...Array(100).keys()];
  const cwd = folderWith({
    'r.js': "import { f7 } from 'many'; export default { transact: () => f7 };",
    ...installed('many', {
      'index.js': numbers.map((i) => `export * from './f${i}${i % 2 ? '.js' : ''}';`).join('\n'),
      ...Object.fromEntries(numbers.map((i) => [`f${i}.js`, `export const f${i} = ${i};`])),
    }),
  });
  // Each question makes the bundler list the whole folder again.
  const before = `const { spawn } = processes;
    let questions = 0;
    processes.spawn = (...args) => {
      const child = spawn(...args);
      const { write } = child.stdin;
      child.stdin.write = (bytes, done) => {
        if (/command.{5}resolve/s.test(Buffer.from(bytes).toString('latin1'))) questions += 1;
        return write.call(child.stdin, bytes, done);
      };
      return child;
    };`;
  expect(printedBy(cwd, before, "await buildRules('r.js'); console.log(questions);")).toBe('1');
});
