// Drives Chromium, Firefox and WebKit as Debian packages them, each through the protocol that it speaks. Playwright needs its own
// builds of the last two, and turns off the back/forward cache of the first.
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { findBrowser } from './find-browser.mjs';
import { QUERY_ALL } from './query-all.ts';

export const ENGINES = ['chromium', 'firefox', 'webkit'] as const;
export type Engine = (typeof ENGINES)[number];

const WAIT = { timeout: 60_000, interval: 100 };
const POLL_MS_MAX = 15_000;

/** What differs between the engines. `run` takes an expression whose promise resolves to a string. */
interface Driver {
  run(expression: string): Promise<string>;
  navigate(url: string): Promise<unknown>;
  /** Returns a PNG file in Base64. */
  screenshot(): Promise<string>;
}

interface Settings {
  readonly width: number;
  /** For a server with a certificate that the test has made. */
  readonly acceptInsecureCerts: boolean;
}

const onPath = (name: string) =>
  (process.env.PATH ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find(existsSync);

const miniBrowser = () =>
  ['/usr/lib', '/usr/libexec']
    .filter(existsSync)
    .flatMap((folder) => ['', ...readdirSync(folder)].map((name) => join(folder, name)))
    .map((folder) => join(folder, 'webkit2gtk-4.1/MiniBrowser'))
    .find(existsSync);

/** The engines that this machine lacks. On Debian: `apt-get install chromium firefox-esr webkit2gtk-driver xvfb`. */
export function missingEngines(): Engine[] {
  const found = {
    chromium: findBrowser(),
    firefox: onPath('firefox-esr') ?? onPath('firefox'),
    webkit: onPath('WebKitWebDriver') && onPath('Xvfb') && miniBrowser(),
  };
  return ENGINES.filter((engine) => !found[engine]);
}

/** Starts a program, which ends with the test together with its children. */
function start(program: string, args: string[], home: string, env = {}) {
  const child = spawn(program, args, {
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { PATH: process.env.PATH, HOME: home, TMPDIR: home, ...env },
  });
  onTestFinished(async () => {
    if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
    // Only an X server has to clean up outside its home.
    process.kill(-child.pid, program === 'Xvfb' ? 'SIGTERM' : 'SIGKILL');
    await once(child, 'exit');
  });
  child.stdout.resume();
  child.stderr.resume();
  return child;
}

async function firstMatch(output, pattern: RegExp): Promise<string> {
  const lines: string[] = [];
  for await (const [line] of on(createInterface(output), 'line', { close: ['close'] })) {
    const [found] = pattern.exec(line) ?? [];
    if (found !== undefined) return found;
    lines.push(line);
  }
  throw new Error(`the program has ended without printing ${pattern}:\n${lines.join('\n')}`);
}

/** The DevTools protocol and WebDriver BiDi frame their commands alike. */
async function commandsAt(url: string) {
  const socket = new WebSocket(url).on('error', () => undefined);
  await once(socket, 'open');
  const waiting = new Map();
  socket.on('message', (data) => {
    const { id, result, error, message } = JSON.parse(data);
    if (error === undefined) waiting.get(id)?.resolve(result);
    else waiting.get(id)?.reject(new Error(message ?? error.message));
  });
  return (method: string, params = {}, more = {}) =>
    new Promise((resolve, reject) => {
      const id = waiting.size + 1;
      waiting.set(id, { resolve, reject });
      socket.send(JSON.stringify({ id, method, params, ...more }));
    });
}

async function chromium(home: string, { width, acceptInsecureCerts }: Settings): Promise<Driver> {
  const flags =
    `--headless --no-sandbox --disable-gpu --no-first-run --no-proxy-server --disable-sync --disable-component-update
    --disable-background-networking --disable-dev-shm-usage --remote-debugging-port=0`.split(/\s+/);
  if (acceptInsecureCerts) flags.push('--ignore-certificate-errors');
  const onlyLoopback = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost';
  const child = start(
    findBrowser(),
    [...flags, onlyLoopback, `--user-data-dir=${home}`, 'about:blank'],
    home,
  );
  const browser = await commandsAt(await firstMatch(child.stderr, /ws:\S+/));
  const { targetId } = await browser('Target.createTarget', { url: 'about:blank' });
  const { sessionId } = await browser('Target.attachToTarget', { targetId, flatten: true });
  const tab = (method, params) => browser(method, params, { sessionId });
  await tab('Emulation.setDeviceMetricsOverride', {
    width,
    height: 800,
    deviceScaleFactor: 1,
    mobile: false,
  });
  return {
    run: async (expression) =>
      (await tab('Runtime.evaluate', { expression, awaitPromise: true })).result.value,
    navigate: (url) => tab('Page.navigate', { url }),
    screenshot: async () => (await tab('Page.captureScreenshot')).data,
  };
}

async function firefox(home: string, { width, acceptInsecureCerts }: Settings): Promise<Driver> {
  const preferences = {
    // Firefox's own services are not looked up.
    'network.dns.disabled': true,
    'dom.ipc.processPrelaunch.enabled': false,
    'browser.newtabpage.enabled': false,
  };
  const lines = Object.entries(preferences).map(
    (pair) => `user_pref(${JSON.stringify(pair).slice(1, -1)});\n`,
  );
  writeFileSync(join(home, 'user.js'), lines.join(''));
  const flags = ['--headless', '--no-remote', '--profile', home, '--remote-debugging-port=0', 'about:blank'];
  const child = start(onPath('firefox-esr') ?? 'firefox', flags, home);
  const command = await commandsAt(`${await firstMatch(child.stderr, /ws:\S+/)}/session`);
  await command('session.new', { capabilities: { alwaysMatch: { acceptInsecureCerts } } });
  const [{ context }] = (await command('browsingContext.getTree')).contexts;
  await command('browsingContext.setViewport', { context, viewport: { width, height: 800 } });
  return {
    run: async (expression) =>
      (await command('script.evaluate', { expression, target: { context }, awaitPromise: true })).result
        ?.value,
    navigate: (url) => command('browsingContext.navigate', { context, url }),
    screenshot: async () => (await command('browsingContext.captureScreenshot', { context })).data,
  };
}

async function webkit(home: string, { acceptInsecureCerts }: Settings): Promise<Driver> {
  const screen = start('Xvfb', ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', '1400x1000x24'], home);
  const DISPLAY = `:${await firstMatch(screen.stdout, /\d+/)}`;
  // The driver cannot choose a port itself.
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address();
  await once(probe.close(), 'close');
  const env = { DISPLAY, WEBKIT_DISABLE_COMPOSITING_MODE: '1', NO_AT_BRIDGE: '1' };
  start('WebKitWebDriver', ['--host=127.0.0.1', `--port=${port}`], home, env);
  async function request(path: string, body?: object) {
    const options = body && { method: 'POST', body: JSON.stringify(body) };
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, options);
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${value.error}: ${value.message}`);
    return value;
  }
  await vi.waitFor(() => request('status'), WAIT);
  const alwaysMatch = {
    acceptInsecureCerts,
    'webkitgtk:browserOptions': { binary: miniBrowser(), args: ['--automation'] },
    timeouts: { script: 2 * WAIT.timeout },
  };
  const session = `session/${(await request('session', { capabilities: { alwaysMatch } })).sessionId}`;
  return {
    run: (expression) => request(`${session}/execute/sync`, { script: `return ${expression}`, args: [] }),
    navigate: (url) => request(`${session}/url`, { url }),
    screenshot: () => request(`${session}/screenshot`),
  };
}

/** Starts a browser with a new profile and one tab, which shows `url`. It ends with the test. WebKit ignores `width`. */
export async function openIn(
  engine: Engine,
  url: string,
  { width = 1_280, acceptInsecureCerts = false } = {},
) {
  const home = mkdtempSync(join(tmpdir(), 'qc-'));
  onTestFinished(() => rmSync(home, { recursive: true, force: true, maxRetries: 10 }));
  const driver = await { chromium, firefox, webkit }[engine](home, { width, acceptInsecureCerts });

  /** Runs an expression, or a function with arguments, in the page. Arguments and the awaited result travel as JSON. */
  async function evaluate(code: string | ((...args: never[]) => unknown), ...args: unknown[]) {
    const expression = typeof code === 'string' ? code : `(${code})(...${JSON.stringify(args)})`;
    const answer = await driver.run(`(async () => { ${QUERY_ALL}; return (${expression}); })().then(
      (value) => JSON.stringify({ value }), (error) => JSON.stringify({ error: (error?.code ?? '') + ' ' + error }))`);
    const { value, error } = JSON.parse(answer ?? '{ "error": "a syntax error" }');
    if (error !== undefined) throw new Error(`${engine}: ${error.trim()}, in ${expression.slice(0, 300)}`);
    return value;
  }

  /** Evaluates until the result is truthy, and returns that. */
  const waitFor: typeof evaluate = (code, ...args) =>
    vi.waitFor(async () => {
      // WebKit never answers a script whose document is replaced meanwhile.
      const value = await Promise.race([evaluate(code, ...args), sleep(POLL_MS_MAX, false, { ref: false })]);
      expect(value, `${engine}: ${code} ${args.join(' ')}`).toBeTruthy();
      return value;
    }, WAIT);

  /** Waits until `leave` has led to another document. One that returns from the back/forward cache has an older mark. */
  async function navigation(leave: () => Promise<unknown>): Promise<void> {
    const mark = await evaluate('globalThis.navigationMark = Math.random()');
    await leave();
    // Firefox can show an empty document in between.
    const isLoaded = `document.readyState === 'complete' && location.protocol !== 'about:'`;
    await waitFor(`globalThis.navigationMark !== ${mark} && ${isLoaded}`);
  }
  const byPage = (statement: string) => navigation(() => evaluate(`void setTimeout(() => ${statement})`));

  /** Waits for a visible and enabled element, and applies `action` to it. */
  const act = (selector: string, text: string, action: string) =>
    waitFor(`queryAll(${JSON.stringify(selector)})
      .filter((element) => element.getClientRects().length > 0 && !element.disabled && element.ariaDisabled !== 'true')
      .filter((element) => !element.closest('details:not([open]) > :not(summary)'))
      .filter((element) => element.textContent.includes(${JSON.stringify(text)}))
      .some((element) => { ${action}; return true; })`);

  await navigation(() => driver.navigate(url));
  return {
    engine,
    evaluate,
    waitFor,
    /** Follows a link to another document. */
    goto: (to: string) => byPage(`location.assign(${JSON.stringify(to)})`),
    reload: () => byPage('location.reload()'),
    back: () => byPage('history.back()'),
    /** Clicks the first such element that contains `text`. */
    click: (selector: string, text = '') => act(selector, text, 'element.click()'),
    /** Sets the value through the prototype, because React ignores an assignment to the element. */
    fill: (selector: string, value: string) =>
      act(
        selector,
        '',
        `Reflect.set(Object.getPrototypeOf(element), 'value', ${JSON.stringify(value)}, element);
        element.dispatchEvent(new Event('input', { bubbles: true }))`,
      ),
    /** Waits for such an element that contains `text`. */
    see: (selector: string, text = '') => act(selector, text, ''),
    /** The text of the first such element; without a selector, that of the page and of a table's screens. */
    text: (selector?: string): Promise<string> =>
      evaluate(
        selector === undefined
          ? `queryAll('.frame, body').map((element) => element.innerText).join('\\n')`
          : `queryAll(${JSON.stringify(selector)})[0]?.innerText ?? ''`,
      ),
    screenshot: async (path: string) => writeFileSync(path, await driver.screenshot(), 'base64'),
  };
}
