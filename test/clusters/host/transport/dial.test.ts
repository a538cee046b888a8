import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { Worker } from 'node:worker_threads';
import { describe, expect, onTestFinished, test } from 'vitest';
import { formatAddress, networkOf, parseAddress } from '../../../../src/clusters/host/platform/address.ts';
import { dialOptions } from '../../../../src/clusters/host/transport/dialler.ts';
import { NameResolver } from '../../../../src/clusters/host/transport/name-resolver.ts';

/** A name service that knows these addresses of every name. */
function named(...addresses: readonly string[]): NameResolver {
  return new NameResolver(async () => addresses.map((address) => ({ address, family: 4 })));
}

/** A listener that does not take connections before it is told to; the first two fill its queue. */
async function sleepingListener(): Promise<{ port: number; wake: () => void }> {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const program = `
    const { createServer } = require('node:net');
    const { parentPort, workerData } = require('node:worker_threads');
    const server = createServer().listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
      parentPort.postMessage(server.address().port);
      setImmediate(() => Atomics.wait(workerData, 0, 0));
    });`;
  const worker = new Worker(program, { eval: true, workerData: gate });
  const wake = (): void => {
    Atomics.store(gate, 0, 1);
    Atomics.notify(gate, 0);
  };
  onTestFinished(async () => {
    wake();
    await worker.terminate();
  });
  const [port] = (await once(worker, 'message')) as [number];
  return { port, wake };
}

describe('a name with several addresses', () => {
  test('has more than a quarter of a second for each address', async () => {
    const { port, wake } = await sleepingListener();
    const fillers = [1, 2].map(() => connect(port, '127.0.0.1').on('error', () => undefined));
    onTestFinished(() => fillers.forEach((socket) => void socket.destroy()));
    await Promise.all(fillers.map((socket) => once(socket, 'connect')));

    // Nobody listens at the second one: who goes there gets nowhere.
    const lookup = named('127.0.0.1', '127.0.0.2');
    const socket = connect(dialOptions({ host: 'far', port }, { round: 0, timeoutMs: 60_000 }, lookup));
    onTestFinished(() => void socket.destroy());
    setTimeout(wake, 500);
    await once(socket, 'connect');
    expect(socket.remoteAddress).toBe('127.0.0.1');
  });

  test('starts with another address at each attempt, so that an unreachable one blocks nothing', async () => {
    const server = createServer((socket) => socket.destroy()).listen(0, '0.0.0.0');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const { port } = server.address() as { port: number };
    const addresses = ['127.0.0.1', '127.0.0.2', '127.0.0.3'];
    for (const [round, address] of [...addresses, '127.0.0.1'].entries()) {
      const options = dialOptions({ host: 'p1', port }, { round, timeoutMs: 5_000 }, named(...addresses));
      const socket = connect(options);
      await once(socket, 'connect');
      expect(socket.remoteAddress).toBe(address);
      socket.destroy();
    }
  });
});

test('host names of containers and IPv6 in brackets are valid addresses, and nothing else', () => {
  for (const text of ['my_app_node_1:7400', '_a:1', 'a.b_c.example:7400', '[::1]:7400', '127.0.0.1:0']) {
    const address = parseAddress(text);
    expect(address === undefined ? undefined : formatAddress(address)).toBe(text);
  }
  for (const text of ['-a:1', 'a-:1', 'a b:1', '::1:7400', 'a:65536', 'a', 'a..b:1', '']) {
    expect(parseAddress(text), text).toBeUndefined();
  }
});

test('the network of a client is its whole IPv4 address, or the first half of its IPv6 address', () => {
  const cases = {
    '192.0.2.7': '192.0.2.7',
    '::ffff:192.0.2.7': '192.0.2.7',
    '2001:db8:1:2:3:4:5:6': '2001:db8:1:2',
    '2001:db8::6': '2001:db8:0:0',
    '::1': '0:0:0:0',
    'fe80::1:2%eth0': 'fe80:0:0:0',
    '1::': '1:0:0:0',
  };
  for (const [address, network] of Object.entries(cases)) expect(networkOf(address), address).toBe(network);
});
