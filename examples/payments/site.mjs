// Serves the page. An application would bundle `quorumcast/client` with its scripts; an import map saves this example a build.
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const client = fileURLToPath(import.meta.resolve('quorumcast/client'));
const FOLDERS = Object.entries({
  '/quorumcast/': dirname(client),
  '/bytes/': dirname(createRequire(client).resolve('@exodus/bytes/encoding-lite.js')),
  '/curves/': dirname(createRequire(client).resolve('@noble/curves/ed25519.js')),
  '/hashes/': dirname(createRequire(client).resolve('@noble/hashes/sha2.js')),
  '/': fileURLToPath(new URL('page', import.meta.url)),
});
const TYPES = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.css', 'text/css'],
  ['.js', 'text/javascript'],
]);

/** @param {{ digest: string, urls: Record<string, string> }} cluster All that the page is told. */
export function siteFor(cluster) {
  return createServer(async (request, response) => {
    const path = (request.url ?? '').replace(/\?.*/, '').replace(/^\/$/, '/index.html');
    if (path === '/cluster.js')
      return response
        .writeHead(200, { 'Content-Type': 'text/javascript' })
        .end(`export default ${JSON.stringify(cluster)};`);
    const [prefix = '', folder = ''] = FOLDERS.find(([prefix]) => path.startsWith(prefix)) ?? [];
    // No name may begin with a dot, so no path leads out of its folder.
    const type = /^(?:\/\w[\w.-]*)+$/.test(path) ? TYPES.get(extname(path)) : undefined;
    const file = type && (await readFile(join(folder, path.slice(prefix.length))).catch(() => undefined));
    return file ? response.writeHead(200, { 'Content-Type': type }).end(file) : response.writeHead(404).end();
  });
}
