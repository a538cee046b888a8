import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

/** Whether importing this built module also imports the engine. */
function loadsEngine(entry: string): boolean {
  const files = new Set([new URL(`../../../../dist/${entry}`, import.meta.url).href]);
  for (const file of files)
    for (const [, path] of readFileSync(new URL(file), 'utf8').matchAll(
      /^(?:import|export) (?:[^;(=]* from )?['"]([.#][^'"]+)['"];/gm,
    )) {
      if (path === '#rules-engine') return true;
      if (path.startsWith('.')) files.add(new URL(path, file).href);
    }
  return false;
}

test('a member loads the engine only when it gets agreed rules', () => {
  const entries = ['index.js', 'cli/main.js', 'cli/commands/run.js', 'client.js', 'verify.js', 'testing.js'];
  // Virtual time would not wait for an import.
  expect(entries.filter(loadsEngine)).toEqual(['testing.js']);
});
