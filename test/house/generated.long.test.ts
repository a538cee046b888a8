import { expect, test } from 'vitest';
import { ROOT } from '../kit/tree.ts';
import { runNode } from '../kit/workshop.ts';

test("the sizes of a page's bundles in the README are up to date", () => {
  expect(runNode(ROOT, ['scripts/generate/sizes.mjs', '--check'])).toMatchObject({ status: 0, text: '' });
});
