import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { buildSync } from 'esbuild-wasm';
import { expect, test } from 'vitest';
import { ROOT } from './rules/tree.ts';

test('quorumcast/testing runs without Node: it needs the language and events', async () => {
  const { outputFiles } = buildSync({
    entryPoints: [join(ROOT, 'dist/testing/index.js')],
    bundle: true,
    write: false,
    format: 'iife',
    globalName: 'testing',
    platform: 'neutral',
  });
  const code = `${outputFiles[0]?.text}
    (async () => {
      const cluster = await testing.createTestCluster({ ordered: true, byzantine: { 3: 'equivocate' } });
      await cluster.node(0).broadcast('héllo', { idempotencyKey: 'k', waitFor: 'ordered' });
      cluster.crash(1);
      cluster.restart(1);
      await cluster.settle();
      for await (const delivery of cluster.node(1).ordered()) return delivery.text();
    })()`;
  expect(await runInNewContext(code, { EventTarget, CustomEvent })).toBe('héllo');
});
