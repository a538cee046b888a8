// Callers in a process of their own, which submit transfers over HTTP.
import { once } from 'node:events';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { serve } from '../cluster/calls.mjs';
import { anyTransfer, keepCalling } from './calling.mjs';

const agent = new Agent({ keepAlive: true });

async function post(address, path, body) {
  const call = request(`http://${address}/v1/machines/bank/${path}`, {
    agent,
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  });
  const [answer] = await once(call.end(JSON.stringify(body)), 'response');
  const parsed = await json(answer);
  if (answer.statusCode !== 200 || parsed.outcomes?.some(({ problem }) => problem !== undefined))
    throw new Error(`a transfer has failed: ${JSON.stringify(parsed).slice(0, 300)}`);
}

serve({
  /** Each request has `together` transfers, and `callers` transfers are under way. */
  async load({ addresses, accounts, callers, together, ms }) {
    const untilMs = performance.now() + ms;
    const list = () => Array.from({ length: together }, () => ({ command: anyTransfer(accounts) }));
    const took = await keepCalling(
      callers / together,
      (nowMs) => nowMs < untilMs,
      (i) =>
        together === 1
          ? post(addresses[i % addresses.length], 'commands', anyTransfer(accounts))
          : post(addresses[i % addresses.length], 'commands/list', { commands: list() }),
    );
    agent.destroy();
    return took.flatMap((one) => new Array(together).fill(one));
  },
});
