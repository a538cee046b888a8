// The user of payer.mjs on a page in Chromium.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findBrowser } from '../../test/kit/find-browser.mjs';

const PAGE = '<!doctype html><title>Payments</title><script src="/page.js"></script>';

async function bundle(checkout) {
  const { build } = await import('esbuild-wasm');
  const contents = `import * as library from ${JSON.stringify(join(checkout, 'dist/client.js'))};
    import { newPayer } from './payer.mjs';
    globalThis.openClient = (access) => (globalThis.payer = newPayer(library, access)).accounts;`;
  const stdin = { contents, resolveDir: fileURLToPath(new URL('.', import.meta.url)) };
  const { outputFiles } = await build({
    stdin,
    bundle: true,
    minify: true,
    platform: 'browser',
    write: false,
  });
  return outputFiles[0].text;
}

export class Browser {
  #server;
  #launched;
  #page;
  #devTools;

  /** Opens the page and its client. Resolves to the accounts of its payments, and to facts about the browser. */
  async start(checkout, access) {
    const script = await bundle(checkout);
    this.#server = createServer(({ url }, response) => {
      const [type, body] = url === '/page.js' ? ['text/javascript', script] : ['text/html', PAGE];
      response.writeHead(200, { 'Content-Type': `${type}; charset=utf-8` }).end(body);
    });
    // A page from loopback is a secure context, so it has WebCrypto as a page with HTTPS does.
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const { chromium } = await import('playwright-core');
    this.#launched = chromium.launch({
      executablePath: findBrowser(),
      handleSIGINT: false,
      handleSIGTERM: false,
    });
    const browser = await this.#launched;
    this.#page = await browser.newPage();
    await this.#page.goto(`http://127.0.0.1:${this.#server.address().port}/`);
    this.#devTools = await this.#page.context().newCDPSession(this.#page);
    // Thread time leaves out the time in which the members have the cores.
    await this.#devTools.send('Performance.enable', { timeDomain: 'threadTicks' });
    const hasEd25519 = await this.#page.evaluate(() =>
      crypto.subtle.generateKey('Ed25519', false, ['sign']).then(
        () => true,
        () => false,
      ),
    );
    const accounts = await this.#page.evaluate((given) => globalThis.openClient(given), access);
    return { accounts, version: browser.version(), hasEd25519 };
  }

  pay(load) {
    return this.#page.evaluate((given) => globalThis.payer.pay(given), load);
  }

  /** Resolves to the processor time that the page's main thread has spent on tasks so far. */
  async busyMicros() {
    const { metrics } = await this.#devTools.send('Performance.getMetrics');
    return 1e6 * metrics.find(({ name }) => name === 'TaskDuration').value;
  }

  async stop() {
    await this.#launched?.then(
      (browser) => browser.close(),
      () => undefined,
    );
    this.#server?.close();
  }
}
