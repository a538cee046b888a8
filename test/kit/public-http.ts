import { onTestFinished } from 'vitest';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { servePublic } from '../../src/clusters/server/serve.ts';
import { TestCluster } from './node.ts';
import { ledger } from './signing.ts';

export const COMMANDS = '/v1/machines/state/commands';
export const PAY = { to: 'bob', amount: 30 };

/** Real members with the ledger and a private machine. */
export async function members(count = 1) {
  const nodes = await new TestCluster({ members: count, ordered: true }).startAll();
  const machines = await Promise.all(nodes.map((node) => replicate(node, ledger({ tickMs: 50 }))));
  await Promise.all(nodes.map((node) => replicate(node, { name: 'private', transact: () => 1 })));
  const seal = await machines[0].clients.seal({ time: 1 });
  await Promise.all(machines.map(({ clients }) => clients.seal({ time: 1 })));
  const trust = { cluster: serializeClusterDefinition(nodes[0].current.definition), machine: 'state' };
  return { nodes, machines, seal, trust };
}

export async function listen(node, options = {}) {
  const server = await servePublic(node, { listen: '127.0.0.1:0', ...options });
  onTestFinished(() => server.close());
  const ask = async (path, init = {}) => {
    const response = await fetch(`http://${server.address}${path}`, init);
    const text = await response.text();
    const isJson = response.headers.get('content-type')?.includes('json');
    return { status: response.status, headers: response.headers, body: isJson ? JSON.parse(text) : text };
  };
  const post = (path, body, headers = {}) =>
    ask(path, { method: 'POST', body: JSON.stringify(body), headers });
  return { address: server.address, ask, post };
}

export const proofOf = (key, more = '') =>
  `/v1/machines/state/proof?key=${encodeURIComponent(JSON.stringify(key))}${more}`;
