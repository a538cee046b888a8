// Serves page and relay over HTTPS to the local network. Browsers offer the cryptography and the locks that
// a group needs only to pages with HTTPS, or on localhost.
import { once } from 'node:events';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { certificateFor } from './certificate.js';
import { startSite } from './site.js';

/** Returns this computer's IPv4 addresses. Those that are typical of a home network come first. */
function localAddresses() {
  const found = Object.entries(networkInterfaces()).flatMap(([device, entries = []]) =>
    entries
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map(({ address }) => ({ device, address })),
  );
  const rank = (/** @type {string} */ address) =>
    ['10.', '192.168.'].findIndex((start) => address.startsWith(start));
  const distinct = new Map(found.map((entry) => [entry.address, entry]));
  return [...distinct.values()].sort((a, b) => rank(b.address) - rank(a.address));
}

/** @param {{ port: number, root?: string, certificateFile?: string }} options The last two are as in `startSite` and `certificateFor`. */
export async function serveToPhones({ port, root, certificateFile }) {
  const addresses = localAddresses();
  if (addresses.length === 0)
    throw new Error('this computer is in no network: connect it to the Wi-Fi of the phones');
  const { key, cert, authority } = await certificateFor(
    addresses.map(({ address }) => address),
    certificateFile,
  );
  const site = await startSite({ host: '127.0.0.1' }, { root, authority });
  const lines = [];
  // Not on localhost: the page makes its link from its own address, which must work on the phones.
  for (const { address, device } of addresses) {
    const server = createServer({ key, cert, noDelay: true }, (outer) => {
      const inner = connect({ host: '127.0.0.1', port: Number(new URL(site.url).port), noDelay: true });
      // An error means that one side has left, and closes the other.
      pipeline(outer, inner, outer, () => {});
    });
    await once(server.listen(port, address), 'listening');
    const bound = /** @type {import('node:net').AddressInfo} */ (server.address());
    lines.push(`  https://${address}:${bound.port}/  (${device})`);
  }
  const message = `
Open ${lines.length > 1 ? 'the address that belongs to the network of the phones' : 'this address'}, and then a table. Friends scan its QR code.

${lines.join('\n')}

Each browser warns that the connection is not private, because this computer has signed its own certificate.
Choose "Advanced" or "Show Details", and continue to the page. Ctrl-C stops the server.`;
  return { close: site.close, message };
}
