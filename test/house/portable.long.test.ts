import { join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { gzipSync } from 'node:zlib';
import { buildSync } from 'esbuild-wasm';
import { expect, test } from 'vitest';
import { firstEpoch, SampleRecord, textOf } from '../proof/kit.ts';
import { ROOT } from './rules/tree.ts';

test('quorumcast/testing runs without Node: it needs the language and events', async () => {
  const { outputFiles } = buildSync({
    entryPoints: [join(ROOT, 'dist/testing.js')],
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

test('quorumcast/verify needs the language alone, and has under 38 kB', () => {
  const [{ text }] = buildSync({
    entryPoints: [join(ROOT, 'dist/verify.js')],
    bundle: true,
    minify: true,
    write: false,
    format: 'iife',
    globalName: 'verify',
    platform: 'neutral',
  }).outputFiles;
  const [definition, record] = [firstEpoch(), new SampleRecord(3)];
  const given = { receipt: record.receipt(1, record.checkpoint(definition)), cluster: textOf(definition) };
  expect(runInNewContext(`${text}; verify.verifyReceipt(receipt, { cluster }).from`, given)).toBe('globex');
  expect(gzipSync(text).length).toBeLessThan(38_000);
});
