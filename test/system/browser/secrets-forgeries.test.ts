// `revealOnly`, and the forgeries and mutants of the secrets, in a browser. A duel has no time limits.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { patched } from '../../../scripts/lab/patched-copy.mjs';
import { variants } from '../../kit/runs.ts';
import { ROOT } from '../../kit/tree.ts';
import { LIES } from '../../secrets/lies.ts';
import { SECRET_MUTANTS } from '../../secrets/mutants.ts';
import { useBrowser } from './harness.ts';

const open = useBrowser();

async function scriptWith(mutant) {
  const [group, mutated] = [join(ROOT, 'dist/group.js'), join(ROOT, 'dist', mutant?.file ?? '')];
  const setup = ({ onLoad }) =>
    onLoad({ filter: /\.js$/ }, ({ path }) => {
      if (path === group) return { contents: "export * from './bundled/group.mjs';" };
      return path === mutated ? { contents: patched(readFileSync(path, 'utf8'), mutant) } : undefined;
    });
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, 'secrets-forgeries-page.mjs')],
    bundle: true,
    write: false,
    globalName: 'page',
    plugins: [{ name: 'mutant', setup }],
  });
  return outputFiles[0].text;
}

const SCRIPT = await scriptWith();

async function duel(content, lie) {
  const server = createServer((_, response) => response.end('a page on loopback has WebCrypto'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { page } = await open(`http://127.0.0.1:${server.address().port}/`);
  await page.addScriptTag({ content });
  return page.evaluate((name) => globalThis.page.duel(name), lie);
}

const blindingsFirst = (all, lieOf) =>
  all.toSorted((a, b) => Number(LIES[lieOf(b)].kind === 'blind') - Number(LIES[lieOf(a)].kind === 'blind'));

test('each method of revealOnly gives what is true of the cards', async () => {
  const outcome = await duel(SCRIPT);
  expect(outcome.opened).toHaveLength(3);
  expect(outcome.opened).toEqual(outcome.true);
});

test.each(variants(blindingsFirst(Object.keys(LIES), String)))('%s is refused', async (lie) => {
  expect(await duel(SCRIPT, lie)).toBe('ben is named');
});

/** The one that is left out makes the game wait for good, which only virtual time can show. */
const MUTANTS = SECRET_MUTANTS.filter(({ name }) => name !== 'complaints without effect');

test.each(variants(blindingsFirst(MUTANTS, ({ lie }) => lie)))(
  'with $name, the forgery passes, blames anna, or crashes her game',
  async (mutant) => {
    expect(await duel(await scriptWith(mutant), mutant.lie)).toMatch(
      /^(accepted|anna is named|TypeError|AssertionError)/,
    );
  },
);
