// The hook of the guide on React, with React's development build in strict mode, which runs each effect twice.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buildSync } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster, user } from '../../kit/client.ts';
import { listen } from '../../kit/public-http.ts';
import { ROOT } from '../../kit/tree.ts';
import { useBrowser } from './harness.ts';

const open = useBrowser();
const guide = readFileSync(join(ROOT, 'docs/clusters/guides/clients.md'), 'utf8');
const [, HOOK] = /^### React$.*?^```jsx\n(.*?)^```/ms.exec(guide);

const PAGE = `${HOOK}
  import { StrictMode } from 'react';
  import { flushSync } from 'react-dom';
  import { createRoot } from 'react-dom/client';
  import { createClient } from './dist/client.js';

  const real = createClient(globalThis.options);
  const watches = (globalThis.watches = { begun: 0, open: 0 });
  const client = {
    async *watch(...args) {
      watches.begun += 1;
      watches.open += 1;
      try {
        yield* real.watch(...args);
      } finally {
        watches.open -= 1;
      }
    },
  };
  function Watcher({ name, args }) {
    const { result, error } = useWatch(client, name, args);
    return <output>{error ? error.refused ?? error.code : result ?? 'loading'}</output>;
  }
  const root = createRoot(document.body.appendChild(document.createElement('div')));
  globalThis.render = (props) => {
    flushSync(() => root.render(<StrictMode>{props && <Watcher {...structuredClone(props)} />}</StrictMode>));
    return document.querySelector('output')?.textContent;
  };`;

test('the hook follows a query and its arguments, reports errors, and leaves no watch behind', async () => {
  const stage = await startCluster();
  onTestFinished(stage.close);
  const listeners = await Promise.all(
    stage.nodes.map((node) =>
      listen(node, { rate: 100_000, keyRate: 100_000, origins: ['http://127.0.0.1:*'] }),
    ),
  );
  const urls = listeners.map(({ address }) => `http://${address}`);
  const [anna, ben] = [user({ digest: stage.digest, urls }), user({ digest: stage.digest, urls })];
  const site = createServer((_, response) => response.setHeader('content-type', 'text/html').end('<body>'));
  await once(site.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void site.close());
  const { page, complaints } = await open(`http://127.0.0.1:${site.address().port}`);
  const [{ text }] = buildSync({
    stdin: { contents: PAGE, loader: 'jsx', resolveDir: ROOT },
    jsx: 'automatic',
    bundle: true,
    write: false,
  }).outputFiles;
  await page.evaluate(
    `globalThis.options = ${JSON.stringify({ digest: stage.digest, urls, machine: 'counter' })}; ${text}`,
  );
  const render = (props?: object) => page.evaluate((given) => globalThis.render(given), props);
  const poll = (expression: string) => expect.poll(() => page.evaluate(expression), { timeout: 120_000 });
  const shown = () => poll("document.querySelector('output').textContent");

  expect(await render({ name: 'of', args: anna.key.publicKey })).toBe('loading');
  await shown().toBe('0');
  await anna.client.submit({ add: 5 });
  await shown().toBe('5');
  await poll('watches').toEqual({ begun: 2, open: 1 });

  expect(await render({ name: 'of', args: ben.key.publicKey })).toBe('loading');
  await anna.client.submit({ add: 1 });
  await ben.client.submit({ add: 2 });
  await shown().toBe('2');
  await poll('watches').toEqual({ begun: 3, open: 1 });

  await render({ name: 'mine', args: { page: 1 } });
  await shown().toBe('anonymous');
  expect(await render({ name: 'mine', args: { page: 1 } })).toBe('anonymous');
  await poll('watches').toEqual({ begun: 4, open: 0 });
  await render({ name: 'not a name' });
  await shown().toBe('ERR_USAGE');

  expect(await render({ name: 'of', args: anna.key.publicKey })).toBe('loading');
  await shown().toBe('6');
  await render();
  await poll('watches.open').toBe(0);
  expect(complaints).toEqual([]);
});
