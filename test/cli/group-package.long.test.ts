// The pages that the package for groups takes along. `test/group/install.long.test.ts` runs its code.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packGroupPackage } from '../../src/cli/project/group-package.ts';
import { ROOT } from '../kit/tree.ts';

test('its pages link only to each other, name all other files, and keep their examples', () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorumcast-pages-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  execFileSync('tar', ['-xz', '--strip-components=1'], { cwd: folder, input: packGroupPackage(ROOT) });
  const textOf = (page, root = folder) => readFileSync(join(root, page), 'utf8');
  const examplesIn = (text) => text.match(/^```.*?^```/gms);
  for (const page of readdirSync(folder, { recursive: true }).filter((path) => path.endsWith('.md'))) {
    const targets = textOf(page).match(/(?<=\]\()[^):#]+(?=[)#])/g) ?? [];
    const dead = targets.filter((target) => !existsSync(join(folder, dirname(page), target)));
    expect(dead, page).toEqual([]);
    expect(examplesIn(textOf(page)), page).toEqual(examplesIn(textOf(page, ROOT)));
  }
  expect(textOf('docs/guides/ask.md')).toContain('](groups.md)');
  for (const guide of textOf('template-group/README.md', ROOT).match(/(?<=`)[\w-]+\.md(?=`)/g))
    expect(readdirSync(join(folder, 'docs/guides'))).toContain(guide);
  expect(textOf('docs/guides/lobby.md')).toContain('](../design/guarantees.md#lobbies)');
  expect(textOf('docs/guides/ask.md')).toContain('(`docs/design/ask.md` in the repository)');
});
