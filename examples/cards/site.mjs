// Builds the page, and serves it with a relay by the template's server.
import { fileURLToPath } from 'node:url';
import { portOr, runServer, startSite } from '../../template-group/server/site.js';

/** @param {string} path @returns {string} */
const pathOf = (path) => fileURLToPath(new URL(path, import.meta.url));

/** @param {string} root An empty folder for the built page. @param {boolean} isForPhones */
export async function servePage(root, isForPhones) {
  const port = portOr(isForPhones ? 8443 : 7491);
  const { build } = await import('vite').catch((cause) => {
    throw new Error('the page needs Vite and React: run this in a clone of quorumcast, after `npm ci`', {
      cause,
    });
  });
  console.log('Building the page…');
  await build({
    configFile: false,
    root: pathOf('page'),
    base: './',
    logLevel: 'error',
    build: { outDir: root, assetsDir: 'hashed' },
  });
  await runServer(async () => {
    if (isForPhones) {
      const { serveToPhones } = await import('../../template-group/server/local-network.js');
      return serveToPhones({
        root,
        port,
        certificateFile: pathOf('../../node_modules/.cache/phones-certificate.json'),
      });
    }
    const { url, close } = await startSite({ host: '127.0.0.1', port }, { root });
    return { close, message: `Open ${url.replace('ws', 'http')}/\nCtrl-C stops the server.` };
  });
}
