// Serves the built page and the relay on one port. These files are JavaScript, so that Node 20 runs them without a build.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getRequestListener } from '@hono/node-server';
import { Hono } from 'hono';
import { startRelay } from 'quorumcast/relay';
import { serveFiles } from './files.js';

const DIST = fileURLToPath(new URL('../dist', import.meta.url));

/**
 * @param {import('quorumcast/relay').RelayOptions} options
 * @param {object} [site]
 * @param {string} [site.root] The folder of the built page.
 * @param {string} [site.authority] The certificate that the page offers to a browser which refuses `wss:`.
 */
export function startSite(options, { root = DIST, authority } = {}) {
  if (!existsSync(join(root, 'index.html')))
    throw new Error('there is no page in dist/: run `npm run build`');
  const app = new Hono();
  app.get('/livez', (context) => context.text('ok\n'));
  if (authority !== undefined) {
    const headers = { 'content-type': 'application/x-x509-ca-cert', 'cache-control': 'no-store' };
    app.get('/certificate.crt', (context) => context.body(authority, 200, headers));
  }
  // Some mail filters turn a link's # into %23. The page then tells the guest what to do.
  app.get('/:link{%(?:25)*23[^/]*}', serveFiles({ root, path: 'index.html' }));
  app.get('*', serveFiles({ root }));
  return startRelay({ ...options, onRequest: getRequestListener(app.fetch) });
}

/**
 * Runs a server until SIGINT or SIGTERM. If it cannot start, this prints why and exits with 1.
 * @param {() => Promise<{ message: string, close(): Promise<void> }>} start The message is printed once the server is ready.
 */
export async function runServer(start) {
  try {
    const server = await start();
    // Ctrl-C arrives twice, from the terminal and from npm.
    for (const signal of ['SIGINT', 'SIGTERM'])
      process.on(signal, () => server.close().then(() => process.exit(0)));
    console.log(server.message);
  } catch (error) {
    const { message, hint, code } = /** @type {Error & { hint?: string, code?: string }} */ (error);
    const advice = code === 'EADDRINUSE' ? 'set PORT to a free port' : hint;
    console.error(`Cannot start: ${message}${advice === undefined ? '' : `; ${advice}`}`);
    process.exit(1);
  }
}

/** Reads the variable PORT. @param {number} fallback */
export function portOr(fallback) {
  const text = process.env.PORT || `${fallback}`;
  if (!/^\d+$/.test(text) || Number(text) > 65_535)
    throw new Error(`PORT must be a number up to 65535, not "${text}"`);
  return Number(text);
}
