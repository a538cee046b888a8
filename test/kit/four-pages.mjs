// Four members in pages of Chromium, around the process of `quorumcast relay`. Tests and benchmarks freeze the pages, set their
// clocks, and kill the relay. Freezing needs POSIX signals.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild-wasm';
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not follow this package's exports
import { chromium } from 'playwright-core';
import { generateKey } from '../../dist/group.js';
import { findBrowser } from './find-browser.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** `turn` asks one player. `question` is what the page shows, and `answers` the result once there is one. */
const PAGE = `
  import { ask, joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';
  const { now } = Date;
  globalThis.aheadMs = 0;
  Date.now = () => now() + aheadMs;
  globalThis.join = async ({ key, url, ...options }) => {
    globalThis.transport = webSocketTransport(url);
    globalThis.group = await joinGroup({ quotaBytes: Infinity, payloadBytes: 2 ** 20, ...options, key: loadKey(key), storage: 'indexeddb', transport });
  };
  globalThis.turn = async (topic, player, timeoutMs, value) => {
    Object.assign(globalThis, { question: undefined, answers: undefined });
    function onChange(question) {
      globalThis.question = question;
      if (value !== undefined) return question.answer?.(value);
    }
    const result = await ask(group, topic, { from: [player], timeoutMs, onChange });
    globalThis.answers = Object.fromEntries(result.answers);
  };
  globalThis.leftMs = () => question?.dueAt - Date.now();`;

/** The values of an expression in these pages. */
export const inEach = (pages, expression) => Promise.all(pages.map((page) => page.evaluate(expression)));

/** Waits until an expression is true in each of these pages. */
export const untilEach = (pages, expression) =>
  Promise.all(
    pages.map((page) => page.waitForFunction(expression, undefined, { polling: 50, timeout: 150_000 })),
  );

/** The members are p0 to p3. Call `close` also if `open` fails. */
export class FourPages {
  pages = [];
  /** What the pages have left uncaught. */
  errors = [];
  /** One for each set of pages that freeze together. */
  #browsers = [];
  #frozenPids = [];
  #site;
  #relay;
  #url;

  /** `freeze` acts on the last `sleepers` pages. */
  async open(sleepers) {
    const bundle = await build({ stdin: { contents: PAGE, resolveDir: ROOT }, bundle: true, write: false });
    this.#site = createServer(({ url }, response) => {
      const isScript = url === '/page.js';
      response.setHeader('Content-Type', `text/${isScript ? 'javascript' : 'html'}; charset=utf-8`);
      response.end(isScript ? bundle.outputFiles[0].text : '<!doctype html><script src="/page.js"></script>');
    });
    await once(this.#site.listen(0, '127.0.0.1'), 'listening');
    await this.startRelay();
    const keys = Array.from({ length: 4 }, generateKey);
    const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
    for (const [id, key] of keys.entries()) {
      if (id === 0 || id === keys.length - sleepers)
        this.#browsers.push(await chromium.launch({ executablePath: findBrowser() }));
      const page = await this.#browsers.at(-1).newPage();
      page.on('pageerror', ({ message }) => this.errors.push(message));
      await page.goto(`http://127.0.0.1:${this.#site.address().port}/`, { timeout: 0 });
      await page.evaluate(
        `join(${JSON.stringify({ name: 'table', members, key: key.save(), url: this.#url })})`,
      );
      this.pages.push(page);
    }
    return this.pages;
  }

  /** A restart takes the same port. */
  async startRelay() {
    const port = this.#url === undefined ? '0' : new URL(this.#url).port;
    this.#relay = spawn(process.execPath, ['dist/command/main.js', 'relay', '--json', '--port', port], {
      cwd: ROOT,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    for await (const line of createInterface(this.#relay.stdout)) {
      this.#url = new URL('/table', JSON.parse(line).url).href;
      return;
    }
    throw new Error('the relay has not started');
  }

  async killRelay() {
    if (this.#relay?.kill('SIGKILL')) await once(this.#relay, 'exit');
  }

  /** Stops the processes of the sleepers' pages. Their sockets stay open. */
  async freeze() {
    const session = await this.#browsers.at(-1).newBrowserCDPSession();
    const { processInfo } = await session.send('SystemInfo.getProcessInfo');
    this.#frozenPids = processInfo
      .filter(({ type, id }) => type === 'renderer' && id > 0)
      .map(({ id }) => id);
    for (const pid of this.#frozenPids) process.kill(pid, 'SIGSTOP');
  }

  wake() {
    for (const pid of this.#frozenPids.splice(0)) process.kill(pid, 'SIGCONT');
  }

  async close() {
    this.wake();
    await Promise.all([this.killRelay(), ...this.#browsers.map((browser) => browser.close())]);
    this.#site?.close();
  }
}
