import { expect, test } from 'vitest';
import { read, tree } from '../../kit/tree.ts';

const index = read('examples/README.md');
const paths = tree('examples').map((path) => path.slice('examples/'.length));

test('no example lies outside a folder', () => {
  // Users' copies of deploy/Containerfile name examples/demo.txt, so it cannot move.
  expect(paths.filter((path) => !path.includes('/')).sort()).toEqual(['README.md', 'demo.txt']);
});

test('the index links to every application, and to every program of the other folders', () => {
  const linked = Array.from(index.matchAll(/\]\(([\w./-]+?)(?:\/README\.md)?\)/g), ([, target]) => target);
  const isListed = (path) => linked.includes(path) || linked.includes(path.split('/')[0]);
  expect(paths.filter((path) => path !== 'README.md' && !isListed(path))).toEqual([]);
});

test('the command of each example runs that example', () => {
  const { scripts } = JSON.parse(read('package.json'));
  const rows = [...index.matchAll(/^\| \[`(.+?)\/?`\].* \| `(.+)` \|$/gm)];
  expect(rows.length).toBeGreaterThan(20);
  for (const [, example, command] of rows) {
    const expanded = command.replace(/^npm run (\w+)/, (_, name) => scripts[name]);
    const [path] = /examples\/\S+/.exec(expanded);
    expect(path).toContain(`examples/${example}`);
    expect(read(path), path).toBeDefined();
  }
});
