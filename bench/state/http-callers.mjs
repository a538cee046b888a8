// Callers in a process of their own, which submit transfers over HTTP.
import { Client } from 'undici';
import { serve } from '../cluster/calls.mjs';
import { anyTransfer, keepCalling } from './calling.mjs';

const HEADERS = ['content-type', 'application/json'];

/** Resolves to the status and text of the answer. It uses no streams, since this process shares its cores with the members. */
function exchange(client, path, body) {
  return new Promise((resolve, reject) => {
    const answer = { status: 0, text: '' };
    client.dispatch(
      { method: 'POST', path, headers: HEADERS, body },
      {
        onConnect() {},
        onError: reject,
        onHeaders(status) {
          answer.status = status;
        },
        onData(chunk) {
          answer.text += chunk;
        },
        onComplete: () => resolve(answer),
      },
    );
  });
}

async function post(client, path, body) {
  const { status, text } = await exchange(client, `/v1/machines/bank/${path}`, JSON.stringify(body));
  const { outcomes } = JSON.parse(text);
  if (status !== 200 || outcomes?.some(({ problem }) => problem !== undefined))
    throw new Error(`a transfer has failed: ${text.slice(0, 300)}`);
}

serve({
  /** Each request has `together` transfers, and `callers` transfers are under way. */
  async load({ addresses, accounts, callers, together, ms }) {
    const untilMs = performance.now() + ms;
    const list = () => Array.from({ length: together }, () => ({ command: anyTransfer(accounts) }));
    const clients = Array.from(
      { length: callers / together },
      (_, i) => new Client(`http://${addresses[i % addresses.length]}`),
    );
    const took = await keepCalling(
      clients.length,
      (nowMs) => nowMs < untilMs,
      (i) =>
        together === 1
          ? post(clients[i], 'commands', anyTransfer(accounts))
          : post(clients[i], 'commands/list', { commands: list() }),
    );
    await Promise.all(clients.map((client) => client.close()));
    return took.flatMap((one) => new Array(together).fill(one));
  },
});
