// Four companies that buy from each other by sealed bids: node examples/tenders/main.mjs [FIRST_PORT]
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { serve } from '@hono/node-server';
import { serveStatic } from '@hono/node-server/serve-static';
import { Hono } from 'hono';
import { secureHeaders } from 'hono/secure-headers';
import { buildRules, openMachine, serveHttp, servePublic } from 'quorumcast';
import { createClient } from 'quorumcast/client';
import { build } from 'vite';
import { fourMembers } from '../kit/four-members.mjs';
import { startProvider } from './provider.mjs';
import { createStore } from './store.mjs';

/** @typedef {typeof import('./rules.ts').default} Rules */

const PROGRAM = fileURLToPath(new URL('command/main.js', import.meta.resolve('quorumcast')));

async function main() {
  const port = Number(process.argv[2] ?? 7470);
  if (!Number.isInteger(port) || port < 1 || port > 65_520)
    throw new Error('the first port is a number up to 65520');
  const origin = `http://127.0.0.1:${port}`;
  const folder = mkdtempSync(join(tmpdir(), 'tenders-'));
  process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
  // Nothing outlasts this process, so there is nothing to close first.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(0));

  console.log('Building the rules and the page, and starting four members and their providers…');
  const rules = await buildRules(new URL('rules.ts', import.meta.url));
  const nodes = await fourMembers(port + 1, { rules: { tenders: rules.file } });
  await Promise.all(nodes.map((node) => openMachine(node, 'tenders')));
  /** @type {Record<string, string>} */
  const urls = {};
  const connectSrc = ["'self'"];
  for (const [i, node] of nodes.entries()) {
    const issuer = await startProvider(node.name, port + 10 + i, `${origin}/${node.name}/`);
    const secretFile = join(folder, `${node.name}.secret`);
    writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    const roles = { Purchasing: ['buyer'], Sales: ['bidder'] };
    const signIn = { issuer, audience: 'page', secretFile, rolesClaim: 'groups', roles };
    // As in production, the listeners show only what the rules declare.
    await servePublic(node, { listen: `127.0.0.1:${port + 5 + i}`, origins: [origin], signIn });
    urls[node.name] = `http://127.0.0.1:${port + 5 + i}`;
    connectSrc.push(issuer, urls[node.name]);
  }
  const operator = await serveHttp(nodes[0], { listen: `127.0.0.1:${port + 9}` });
  const tokenFile = join(folder, 'token');
  writeFileSync(tokenFile, operator.token, { mode: 0o600 });
  const digest = Buffer.from(nodes[0].chain()[0].definition.digest).toString('hex');

  const [site, documents] = [join(folder, 'site'), join(folder, 'documents')];
  await build({
    root: fileURLToPath(new URL('page', import.meta.url)),
    configFile: false,
    logLevel: 'warn',
    define: { CLUSTER: JSON.stringify({ digest, urls }) },
    build: { outDir: site, emptyOutDir: true },
  });
  mkdirSync(documents);
  const store = createStore(documents);
  const contentSecurityPolicy = { defaultSrc: ["'self'"], imgSrc: ['data:'], connectSrc };
  const app = new Hono()
    .use(secureHeaders({ contentSecurityPolicy }))
    .route('/documents', store.routes)
    .get('/:company/', serveStatic({ root: site, path: 'index.html' }))
    .get('*', serveStatic({ root: site }));
  await once(serve({ fetch: app.fetch, hostname: '127.0.0.1', port }), 'listening');

  console.log(`acme, globex, initech and umbrella are running. Ctrl-C ends them, and deletes everything.

  Buy for acme      ${origin}/acme/      as Bea
  Bid for globex    ${origin}/globex/    as Sam
  Bid for initech   ${origin}/initech/   as Sam
  acme's users      node ${PROGRAM} users --http http://${operator.address} --token-file ${tokenFile}
  The documents     ${documents}
  Replay it all     node ${PROGRAM} record audit http://${operator.address} --token-file ${tokenFile} --replay --digest ${digest}`);

  // The store trusts no single member: a false list would make it erase documents.
  /** @type {import('quorumcast/client').Client<Rules>} */
  const client = createClient({ digest, urls, machine: 'tenders' });
  for await (const { result } of client.watch('documents')) store.keepOnly(result);
}

await main().catch((error) => {
  console.error(`${error.message}\nusage: node examples/tenders/main.mjs [FIRST_PORT]`);
  console.error('It takes 14 ports, from 7470 on unless you name another.');
  process.exit(1);
});
