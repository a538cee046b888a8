// What bundlers make of the package. `test/system/browser/screens-stages.test.ts` runs such pages.
import { expect, test } from 'vitest';
import { buildPage, bytesOf, SMALL_GAME, scriptsOf } from '../kit/built-page.mjs';

test.each([
  ['vite', 45_000],
  ['esbuild', 75_000],
])(
  'with %s the first screen takes at most %i bytes, and each later stage comes once',
  async (bundler, bytesMax) => {
    const page = await buildPage(bundler, SMALL_GAME);
    expect(page.warnings).toEqual([]);
    expect(bytesOf(page, page.first)).toBeLessThanOrEqual(bytesMax);
    const later = ['rest', 'engine'].flatMap((stage) => scriptsOf(page, stage));
    expect([later.length, new Set(later).size]).toEqual([2, 2]);
    expect(later.filter((name) => page.first.has(name))).toEqual([]);
    const hasCommonCoin = [...page.scripts.values()].some((text) => text.includes('coin-exhausted'));
    expect(hasCommonCoin, 'it has the agreement that no group can run').toBe(false);
  },
);

test.each([
  ['joinGroup', 'group'],
  ['joinLobby', 'lobby'],
  ['joinTable', 'lobby'],
])('a page that calls %s itself is one file, with the engine', async (call, entry) => {
  const page = await buildPage('vite', `import { ${call} } from 'quorumcast/${entry}'; ${call}(options);`);
  expect([[...page.scripts.keys()], scriptsOf(page, 'engine')]).toEqual([['main.js'], ['main.js']]);
});

test('a page with both the screens and joinGroup has the engine once', async () => {
  const page = await buildPage(
    'vite',
    `${SMALL_GAME} import { joinGroup } from 'quorumcast/group'; joinGroup(options);`,
  );
  expect([page.warnings, scriptsOf(page, 'engine').length]).toEqual([[], 1]);
});
