// Clients with keys of their own, and their requests.
import { generateKeyPairSync, randomBytes, randomInt, sign } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { text } from 'node:stream/consumers';
import { nativeSha256 } from '../../dist/host/platform/sha256.js';
import { commandBytes } from '../../dist/proof/signed-command.js';

export const COMMANDS = '/v1/machines/ledger/commands';

export function newWallets(count) {
  return Array.from({ length: count }, () => {
    const publicKeyEncoding = { type: 'spki', format: 'der' };
    const { publicKey, privateKey } = generateKeyPairSync('ed25519', { publicKeyEncoding });
    return { client: publicKey.toString('hex', 12), privateKey };
  });
}

/** A transfer between two of these wallets. */
export function anyTransfer(wallets, seal) {
  const [from, to] = [0, 1].map(() => wallets[randomInt(wallets.length)]);
  return signTransfer(from, to, seal);
}

/** A transfer that is signed for the log, the time and the version of a seal. */
export function signTransfer({ client, privateKey }, to, { log, now, version }, lifetimeMs = 300_000) {
  const id = randomBytes(16).toString('hex');
  const unsigned = {
    log,
    client,
    id,
    expires: now + lifetimeMs,
    version,
    command: { to: to.client, amount: 1 },
  };
  return {
    ...unsigned,
    signature: sign(null, commandBytes(nativeSha256, unsigned), privateKey).toString('hex'),
  };
}

/** Resolves to the status and the text of an answer. With a body it is a POST. */
export async function ask(address, path, { body, ...options }) {
  const call = request(`http://${address}${path}`, {
    ...options,
    method: body === undefined ? 'GET' : 'POST',
  });
  const [answer] = await once(call.end(body), 'response').catch((error) => {
    // The server has closed an idle connection just as it was used again. A repetition is harmless.
    if (call.reusedSocket && error.code === 'ECONNRESET') return [];
    throw error;
  });
  if (answer === undefined) return ask(address, path, { body, ...options });
  return { status: answer.statusCode, text: await text(answer) };
}
