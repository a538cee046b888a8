// A member that cheats its users: a proxy before a correct one. The first part of the path says how, as in /forge/v1/….
import { createServer } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';

const CORS = { 'Access-Control-Allow-Origin': '*', 'Content-Type': 'application/json' };
const BODY_BYTES_MAX = 65_536;

/** @param {string} member The URL of the member's public listener. */
export function liarBefore(member) {
  /** The first proof of each key. It stays true for ever, and says nothing about the present. */
  const firstProofs = new Map();

  /** @param {import('node:http').IncomingMessage} request @param {import('node:http').ServerResponse} response */
  async function answer(request, response) {
    const [, lie, path = '/'] = /^\/(\w+)(\/.*)$/.exec(request.url ?? '') ?? [];
    const url = new URL(member + path);
    const [isCommand, isProof] = [url.pathname.endsWith('/commands'), url.pathname.endsWith('/proof')];
    let body = '';
    for await (const chunk of request.setEncoding('utf8')) {
      body += chunk;
      if (body.length > BODY_BYTES_MAX) throw new Error('too long');
    }
    if (lie === 'drop' && isCommand) return;
    if (lie === 'flood' && (isCommand || isProof))
      return pipeline(Readable.from(noise()), response.writeHead(200, CORS));
    const truth = await fetch(url, isCommand ? { method: 'POST', body } : {});
    let text = await truth.text();
    if (truth.ok && isProof) {
      const key = url.searchParams.get('key');
      if (!firstProofs.has(key) && firstProofs.size < 1_000) firstProofs.set(key, text);
      if (lie === 'old') text = firstProofs.get(key) ?? text;
    }
    if (truth.ok && lie === 'forge' && (isCommand || isProof)) {
      const forged = isCommand
        ? { result: { balance: 1_000_000 }, refused: undefined }
        : { value: 1_000_000 };
      text = JSON.stringify({ ...JSON.parse(text), ...forged });
    }
    response.writeHead(truth.status, CORS).end(text);
  }

  return createServer((request, response) => answer(request, response).catch(() => response.destroy()));
}

function* noise() {
  for (let i = 0; i < 1_024; i += 1) yield ' '.repeat(65_536);
}
