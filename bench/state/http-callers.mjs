// Callers in a process of their own, which submit transfers over HTTP/1.1.
import { serve } from '../cluster/calls.mjs';
import { Connection } from '../kit/connection.mjs';
import { anyTransfer, keepCalling } from './calling.mjs';

/** By caller and address. They last from one run to the next, as those of etcd's client do. */
const kept = new Map();

/**
 * Resolves to a connection that the member has accepted. Node accepts one in each turn of its event loop, so under load the last
 * caller would join seconds late.
 */
async function connectionOf(caller, address) {
  const name = `${caller} ${address}`;
  if (!kept.get(name)?.isOpen) {
    kept.set(name, new Connection(address));
    await post(kept.get(name), 'commands', { from: 0, to: 0 });
  }
  return kept.get(name);
}

async function post(connection, path, body) {
  const text = await connection.post(`/v1/machines/bank/${path}`, JSON.stringify(body));
  if (JSON.parse(text).outcomes?.some(({ problem }) => problem !== undefined))
    throw new Error(`a transfer has failed: ${text.slice(0, 300)}`);
}

serve({
  /** Each request has `together` transfers, and `callers` transfers are under way. */
  async load({ addresses, accounts, callers, together, ms }) {
    const length = Math.floor(callers / together);
    const connections = await Promise.all(
      Array.from({ length }, (_, i) => connectionOf(i, addresses[i % addresses.length])),
    );
    const untilMs = performance.now() + ms;
    const list = () => Array.from({ length: together }, () => ({ command: anyTransfer(accounts) }));
    const took = await keepCalling(
      length,
      (nowMs) => nowMs < untilMs,
      (i) =>
        together === 1
          ? post(connections[i], 'commands', anyTransfer(accounts))
          : post(connections[i], 'commands/list', { commands: list() }),
    );
    return took.flatMap((one) => new Array(together).fill(one));
  },
});
