import { connect } from '@nats-io/transport-node';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../examples/relay/relay.mjs';
import { generateKey, joinGroup, webSocketTransport } from '../../../src/group.ts';
import { recipeOf } from '../../kit/recipes.ts';
import { isInstalled, startNats } from '../../kit/servers.mjs';
import { until } from '../../kit/until.ts';

const NAMES = ['anna', 'ben', 'cleo', 'dan'];

function joinAll(transports) {
  const keys = NAMES.map(() => generateKey());
  const members = Object.fromEntries(NAMES.map((name, i) => [name, keys[i].publicKey]));
  return Promise.all(
    keys.map(async (key, i) => {
      const group = await joinGroup({
        name: 'lunch',
        members,
        key,
        transport: transports[i],
        storage: 'memory',
        quotaBytes: Number.POSITIVE_INFINITY,
        payloadBytes: 2 ** 20,
      });
      onTestFinished(async () => void (await group.close({ timeoutMs: 0 })));
      return group;
    }),
  );
}

/** Each member broadcasts a message of several packets, and all must read them in one order. */
async function expectOneOrder(groups, meanwhile = async () => {}) {
  const texts = NAMES.map((name) => name.repeat(10_000));
  await Promise.all(groups.map((group, i) => group.broadcast(texts[i])));
  await meanwhile();
  const orders = await Promise.all(
    groups.map(async (group) => {
      const order = [];
      for await (const message of group.ordered()) if (order.push(texts.indexOf(message.text())) === 4) break;
      return order;
    }),
  );
  expect(orders[0].toSorted()).toEqual([0, 1, 2, 3]);
  expect(orders).toEqual(NAMES.map(() => orders[0]));
}

test('a group delivers what was sent while its relay restarted', async () => {
  let relay = await startRelay();
  onTestFinished(() => relay.close());
  const transports = NAMES.map(() => webSocketTransport(`${relay.url}/lunch`));
  const groups = await joinAll(transports);
  await Promise.all(groups.map((group) => group.whenReady()));
  await relay.close();
  await until(() => transports.every((transport) => !transport.status().connected));
  await expectOneOrder(groups, async () => {
    relay = await startRelay({ port: Number(new URL(relay.url).port) });
  });
});

test.runIf(isInstalled('NATS'))('the recipe for NATS carries a group', async () => {
  const { natsTransport } = await import(`data:text/javascript;base64,${btoa(recipeOf('natsTransport'))}`);
  const server = await startNats();
  onTestFinished(server.stop);
  const connections = await Promise.all(NAMES.map(() => connect({ servers: server.url })));
  onTestFinished(async () => void (await Promise.all(connections.map((connection) => connection.close()))));
  const groups = await joinAll(connections.map((connection) => natsTransport(connection, 'groups.lunch')));
  await expectOneOrder(groups);

  await connections[3].close();
  await groups[3].broadcast('lost');
  expect(groups[3].status().reasons[0]).toContain('the connection to NATS is closed');
  await groups[0].broadcast('three are enough', { waitFor: 'ordered' });
  expect((await groups[3].close({ timeoutMs: 0 })).error).toBeUndefined();
});
