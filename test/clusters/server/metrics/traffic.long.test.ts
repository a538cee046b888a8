import { expect, test } from 'vitest';
import { Refusal } from '../../../../src/clusters/machine/executor/model/refusal.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { ask, serve, until } from '../../../kit/http.ts';
import { COMMANDS, listen, members, PAY } from '../../../kit/public-http.ts';
import { ledger, newClient } from '../../../kit/signing.ts';

/** A member with both listeners. `counted` resolves to the series of a metric that are above zero. */
async function member(limits = {}) {
  const { nodes, seal } = await members();
  const [clients, { port }] = [await listen(nodes[0], limits), await serve(nodes[0])];
  const series = async () =>
    (await ask(port, '/metrics')).text
      .split('\n')
      .filter((line) => /^quorumcast_(command|quer|waiting)/.test(line));
  const counted = async (name: string) =>
    (await series()).flatMap((line) =>
      line.startsWith(`${name}{`) && !line.endsWith(' 0') ? line.slice(name.length) : [],
    );
  return { node: nodes[0], seal, clients, port, series, counted };
}

const query = (name: string) => ({ name, args: '1', nonce: '0'.repeat(32), index: 0 });

test('each command of a client is counted by its outcome, and timed if the rules have answered it', async () => {
  const { seal, clients, counted } = await member();
  const ann = newClient();
  const signed = ann.sign(seal, PAY);
  await clients.post(COMMANDS, signed);
  const commands = [
    ann.sign(seal, PAY),
    { ...signed, command: 1 },
    ann.sign(seal, { to: 'bob', amount: 41 }),
  ];
  await clients.post(`${COMMANDS}/list`, { commands });
  await clients.post(COMMANDS, 'no command');
  expect(await counted('quorumcast_commands_total')).toEqual([
    '{listener="public",outcome="accepted"} 2',
    '{listener="public",outcome="refused"} 1',
    '{listener="public",outcome="invalid"} 2',
  ]);
  expect(await counted('quorumcast_command_latency_seconds_count')).toEqual(['{listener="public"} 3']);
});

test('a command that a limit stops before its route is counted too', async () => {
  const { clients, counted } = await member({ rate: 1 });
  const replies = await Promise.all(
    Array.from({ length: 12 }, () => clients.post(COMMANDS, {}).catch(() => undefined)),
  );
  const limited = replies.filter((reply) => reply?.status === 429).length;
  expect(await counted('quorumcast_commands_total')).toContain(
    `{listener="public",outcome="limited"} ${limited}`,
  );
});

test("commands and queries at the operator's listener are counted apart", async () => {
  const { node, port, counted } = await member();
  const transact = (_, command) => {
    if (command === 'no') throw new Error('no');
  };
  await replicate(node, { name: 'own', transact, queries: { one: () => 1 } });
  const body = JSON.stringify({ commands: [{ command: 1 }, { command: 2 }, { command: 'no' }] });
  await ask(port, '/v1/machines/own/commands/list', {
    method: 'POST',
    body,
    headers: { 'Content-Type': 'application/json' },
  });
  await ask(port, '/v1/machines/own/queries/one');
  expect(await counted('quorumcast_commands_total')).toEqual([
    '{listener="operator",outcome="accepted"} 2',
    '{listener="operator",outcome="refused"} 1',
  ]);
  expect(await counted('quorumcast_query_latency_seconds_count')).toEqual(['{listener="operator"} 1']);
});

test('no name that a client sends adds a series', async () => {
  const { clients, port, series, counted } = await member();
  const names = async () => (await series()).map((line) => line.slice(0, line.lastIndexOf(' ')));
  const before = await names();
  const hostile = ['a"} 1\nquorumcast_ready 0', '__proto__', 'x'.repeat(200), '‮'];
  for (const name of hostile) {
    await clients.post('/v1/machines/state/query', query(name));
    await clients.post(`/v1/machines/${encodeURIComponent(name)}/query`, query('mine'));
    await clients.post(`/v1/machines/${encodeURIComponent(name)}/commands`, {});
    await ask(port, `/v1/machines/state/queries/${encodeURIComponent(name)}`);
  }
  expect(await names()).toEqual(before);
  const counts = (await counted('quorumcast_queries_total')).map((line) => Number(line.split(' ')[1]));
  expect(counts.reduce((sum, count) => sum + count)).toBe(3 * hostile.length);
});

test('a query that the rules refuse is counted as refused, although its status is 200', async () => {
  const { node, clients, counted } = await member();
  const never = () => {
    throw new Refusal('never');
  };
  const machine = await replicate(node, ledger({ name: 'asked', tickMs: 50, clientQueries: { never } }));
  await machine.clients.seal({ time: 1 });
  expect((await clients.post('/v1/machines/asked/query', query('never'))).status).toBe(200);
  expect(await counted('quorumcast_queries_total')).toEqual(['{listener="public",outcome="refused"} 1']);
});

test('a reader counts while it waits, and no longer once it has left', async () => {
  const { clients, counted } = await member({ topics: '*' });
  const leave = new AbortController();
  const { signal } = leave;
  const waiting = clients
    .ask('/v1/machines/state/events?topic=none&from=start&wait=30s', { signal })
    .catch(() => 'left');
  await until(async () => (await counted('quorumcast_waiting_readers'))[0] === '{listener="public"} 1');
  leave.abort();
  expect(await waiting).toBe('left');
  await until(async () => (await counted('quorumcast_waiting_readers')).length === 0);
});
