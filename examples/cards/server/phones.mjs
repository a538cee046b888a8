// Puts HTTPS in front of a local port. Browsers give the cryptography and the locks of a group to no other page, except on localhost.
import { once } from 'node:events';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { certificateFor } from './certificate.js';

const STORE = fileURLToPath(new URL('../../../node_modules/.cache/phones-certificate.json', import.meta.url));

/**
 * Listens on `port` of each IPv4 address that this computer has in a network, and passes connections on to `target`.
 * @param {number} port @param {number} target
 */
export async function offerToPhones(port, target) {
  const devices = new Map();
  for (const [device, entries = []] of Object.entries(networkInterfaces()))
    for (const { address, family, internal } of entries)
      if (family === 'IPv4' && !internal) devices.set(address, device);
  if (devices.size === 0)
    throw new Error('this computer is in no network: connect it to the Wi-Fi of the phones');
  const { authority, ...secure } = await certificateFor([...devices.keys()], STORE);
  let links = '';
  for (const [address, device] of devices) {
    const server = createServer({ ...secure, noDelay: true }, (phone) => {
      // An error only means that one side has left.
      pipeline(phone, connect({ host: '127.0.0.1', port: target, noDelay: true }), phone, () => {});
    });
    await once(server.listen(port, address), 'listening');
    const bound = /** @type {import('node:net').AddressInfo} */ (server.address());
    links += `  https://${address}:${bound.port}/  (${device})\n`;
  }
  const message = `Open the address that is in the network of the phones, and then a table. Friends scan its QR code.

${links}
This computer has signed its own certificate, so each browser warns. Choose "Advanced" or "Show Details", and go on.`;
  return { authority, message };
}
