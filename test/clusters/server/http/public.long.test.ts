import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { serializeClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { checkRules } from '../../../../src/clusters/machine/executor/rules/check-rules.ts';
import { hostMachine, replicate } from '../../../../src/clusters/member/replicate.ts';
import { Allowance } from '../../../../src/clusters/server/http/public/allowance.ts';
import { servePublic } from '../../../../src/clusters/server/serve.ts';
import { ClientAddresses } from '../../../../src/host/access/client-address.ts';
import { audit, verifyOutcome, verifySeal, verifyValue } from '../../../../src/verify.ts';
import { TestCluster, until } from '../../../kit/node.ts';
import { serveOpen } from '../../../kit/open-http.ts';
import { COMMANDS, listen, members, PAY, proofOf } from '../../../kit/public-http.ts';
import { ledger, newClient } from '../../../kit/signing.ts';

test('a client pays through one member, repeats through another, and verifies all that it is told', async () => {
  const { nodes, trust } = await members(4);
  const [first, second] = await Promise.all([
    listen(nodes[0]),
    listen(nodes[1], { values: ['balance'], record: 'payloads' }),
  ]);
  const { body: seal } = await first.ask('/v1/machines/state/seal');
  const ann = newClient();
  const signed = ann.sign(verifySeal(seal.receipt, trust), PAY);
  const result = { left: 70, client: ann.key, via: 'p0' };
  for (const [at, relay] of [first, second].entries()) {
    const { body } = await relay.post(COMMANDS, signed);
    expect(body.result).toEqual(result);
    expect(verifyOutcome(body.receipt, { ...trust, ...signed, result })).toMatchObject({
      from: ann.key,
      repeated: at === 1,
      signed: { via: `p${at}` },
    });
    const { body: proven } = await second.ask(proofOf(['balance', ann.key], `&index=${body.index}`));
    expect(proven.value).toBe(70);
    expect(verifyValue(proven, trust).index).toBeGreaterThanOrEqual(body.index);
  }

  const list = [ann.sign(seal, PAY), { ...signed, command: 1 }, ann.sign(seal, { to: 'bob', amount: 41 })];
  expect((await first.post(`${COMMANDS}/list`, { commands: list })).body.outcomes).toMatchObject([
    { result: { left: 40 } },
    { problem: { status: 400 } },
    { refused: 'no-funds', message: 'there is not enough' },
  ]);

  const fetchPath = async (path) => {
    const response = await fetch(`http://${second.address}/v1/record/${path}`);
    return response.ok ? new Uint8Array(await response.arrayBuffer()) : undefined;
  };
  expect((await audit({ cluster: trust.cluster, fetch: fetchPath })).size).toBeGreaterThan(3);
});

test('it shows nothing that the operator has not chosen, and none of his routes', async () => {
  const { nodes, machines, seal } = await members();
  const [closed, some] = [
    await listen(nodes[0]),
    await listen(nodes[0], { values: ['balance'], record: 'entries' }),
  ];
  const statuses = (server, paths) => Promise.all(paths.map(async (path) => (await server.ask(path)).status));
  const chosen = [
    proofOf(['balance', 'x']),
    proofOf(['secret']),
    proofOf([]),
    '/v1/record/receipts/1',
    '/v1/record/payloads/000.p/1',
  ];
  expect(await statuses(closed, chosen)).toEqual([403, 403, 403, 403, 403]);
  expect(await statuses(some, chosen)).toEqual([200, 403, 403, 200, 403]);
  expect(
    await statuses(closed, ['/readyz', '/v1/record/record.json', '/v1/record/epochs/1/cluster.json']),
  ).toEqual([200, 200, 200]);
  const others = [
    '/v1/status',
    '/metrics',
    '/v1/ordered',
    '/v1/machines/state/entries',
    '/v1/machines/private/seal',
  ];
  expect(await statuses(some, others)).toEqual(others.map(() => 404));
  expect((await some.post('/v1/broadcasts', { text: 'x' })).status).toBe(404);
  expect((await some.post(COMMANDS, PAY)).status).toBe(400);
  expect((await closed.ask('/')).body).toMatchObject({
    machines: ['state'],
    values: false,
    record: false,
    epoch: 1,
  });

  const { body: described } = await closed.ask('/openapi.json');
  const referred = JSON.stringify(described).matchAll(/#\/components\/schemas\/(\w+)/g);
  expect(new Set([...referred].map(([, name]) => name))).toEqual(
    new Set(Object.keys(described.components.schemas)),
  );
  expect(described.paths['/v1/machines/{machine}/commands'].post.responses).toHaveProperty('429');

  // An exception can quote the state.
  const { body } = await closed.post(COMMANDS, newClient().sign(seal, null));
  expect(body.refused).toBe('exception');
  expect(body).not.toHaveProperty('message');
  expect(machines[0].failed).toBeUndefined();

  for (const wrong of [
    { values: 'balance' },
    { record: true },
    { origins: ['shop.example'] },
    { proxies: ['proxy'] },
    { rate: 0 },
  ])
    await expect(servePublic(nodes[0], { listen: '127.0.0.1:0', ...wrong })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
    });
});

test('pages of the allowed origins can read its answers, and others are refused', async () => {
  const { nodes } = await members();
  const { ask } = await listen(nodes[0], { origins: ['https://Shop.example/', 'http://localhost:*'] });
  const from = async (origin, path = '/', method = 'GET') => {
    const { status, headers } = await ask(path, { method, headers: { origin } });
    return [status, headers.get('access-control-allow-origin'), headers.get('access-control-allow-headers')];
  };
  expect(await from('https://shop.example')).toEqual([200, 'https://shop.example', null]);
  expect(await from('http://localhost:5173', '/nothing')).toEqual([404, 'http://localhost:5173', null]);
  expect(await from('https://shop.example', COMMANDS, 'OPTIONS')).toEqual([
    204,
    'https://shop.example',
    'Content-Type',
  ]);
  for (const other of [
    'https://shop.example.evil.example',
    'https://shop.example:8443',
    'http://localhost.evil.example',
    'null',
  ])
    expect(await from(other)).toEqual([403, null, null]);
});

test('apps and extensions can be named as origins', async () => {
  const { nodes } = await members();
  const origins = [
    'capacitor://localhost',
    'tauri://localhost/',
    'safari-web-extension://AB-12',
    'moz-extension://*',
  ];
  const { ask } = await listen(nodes[0], { origins });
  const allowed = async (origin) =>
    (await ask('/', { headers: { origin } })).headers.get('access-control-allow-origin');
  for (const origin of [
    'capacitor://localhost',
    'tauri://localhost',
    'safari-web-extension://AB-12',
    'moz-extension://7',
  ])
    expect(await allowed(origin)).toBe(origin);
  for (const origin of ['capacitor://other', 'chrome-extension://7', 'https://localhost', 'null'])
    expect(await allowed(origin)).toBe(null);
  for (const wrong of ['https://*', 'capacitor://', 'capacitor://localhost/page', 'file://host', 'null'])
    await expect(listen(nodes[0], { origins: [wrong] })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
});

test('caches may keep full tiles once a quorum has signed them, and balancers their connections', async () => {
  const { nodes } = await members();
  const { ask } = await listen(nodes[0], { record: 'payloads' });
  const caching = async (path) => {
    const { status, headers } = await ask(`/v1/record/${path}`);
    return `${status} ${headers.get('cache-control')}`;
  };
  await nodes[0].broadcastMany(Array(256).fill('m'), { waitFor: 'certified' });
  for (const path of ['tile/0/000', 'tile/entries/000'])
    expect(await caching(path)).toBe('200 public, max-age=600, s-maxage=3600');
  for (const path of ['tile/0/000.p/7', 'checkpoint', 'payloads/000'])
    expect(await caching(path)).toBe('200 no-store');
  expect(await caching('tile/1/000')).toBe('404 no-store');

  const { headers, body } = await ask('/openapi.json');
  expect(headers.get('keep-alive')).toBe('timeout=65');
  expect(new URL(body.servers[0].url, 'https://a.example/bank/openapi.json').pathname).toBe('/bank/');
});

test('size, key and address are limited, and nobody can use up the rate of another', async () => {
  const { nodes, seal } = await members();
  const { post, ask } = await listen(nodes[0], {
    rate: 1,
    keyRate: 1,
    commandBytes: 100,
    proxies: ['127.0.0.0/8'],
    origins: ['*'],
  });
  let count = 0;
  const stranger = () => ({ 'x-forwarded-for': `192.0.2.${++count}` });
  const free = { to: 'bob', amount: 0 };
  const [ann, eve] = [newClient(), newClient()];
  for (const length of [100, 2_000])
    expect((await post(COMMANDS, ann.sign(seal, 'x'.repeat(length)), stranger())).status).toBe(413);

  const tooMany = Array(17).fill(ann.sign(seal, free));
  expect((await post(`${COMMANDS}/list`, { commands: tooMany }, stranger())).status).toBe(413);

  const known = ann.sign(seal, free);
  const copies = Array.from({ length: 16 }, (_, at) =>
    at % 2 === 0 ? known : { ...eve.sign(seal, free), client: ann.key },
  );
  await post(`${COMMANDS}/list`, { commands: copies }, stranger());
  expect((await post(COMMANDS, ann.sign(seal, free), stranger())).status).toBe(200);

  // Long expiries leave this address in debt for a minute, whatever the client writes before its proxy's entry.
  const flood = Array.from({ length: 16 }, () => eve.sign(seal, free, { expires: seal.now + 600_000 }));
  const { body } = await post(`${COMMANDS}/list`, { commands: flood }, { 'x-forwarded-for': '2001:db8::1' });
  expect(body.outcomes.filter(({ problem }) => problem?.status === 429).length).toBe(12);
  const limited = await ask('/', {
    headers: { 'x-forwarded-for': '192.0.2.200, 2001:db8::2', origin: 'https://a.example' },
  });
  expect([limited.status, limited.headers.get('access-control-allow-origin')]).toEqual([429, '*']);
  expect(Number(limited.headers.get('retry-after'))).toBeGreaterThan(1);
  expect((await ask('/', { headers: stranger() })).status).toBe(200);

  const operator = await serveOpen(nodes[0], { listen: '127.0.0.1:0' });
  const metrics = await (await fetch(`http://${operator.address}/metrics`)).text();
  expect(metrics).toContain('quorumcast_public_limited_total{limit="address"} 1\n');
  expect(metrics).toContain('quorumcast_public_requests_total{status="413"} 3\n');
  expect(metrics).toMatch(/quorumcast_machine_client_ids_used\{machine="state"\} 0\.0*[1-9]/);
});

test('a key pays for the work of its commands only while expensive commands wait', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const transact = (tx) => {
    tx.put(['long'], 'x'.repeat(65_000));
    for (let i = 0; i < 300; i += 1) tx.get(['long']);
  };
  const machine = await replicate(node, ledger({ tickMs: 50, transact }));
  const seal = await machine.clients.seal({ time: 1 });
  const [ann, eve] = [newClient(), newClient()];
  const { post } = await listen(node, { rate: 10_000, keyRate: 2 });
  for (let i = 0; i < 2; i += 1) expect((await post(COMMANDS, ann.sign(seal, PAY))).status).toBe(200);
  await post(`${COMMANDS}/list`, { commands: Array.from({ length: 4 }, () => eve.sign(seal, PAY)) });
  expect((await post(COMMANDS, eve.sign(seal, PAY))).status).toBe(429);
  expect((await post(COMMANDS, ann.sign(seal, PAY))).status).toBe(200);
});

test('a long result is paid for, however short the client wants to wait', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const machine = await replicate(node, ledger({ tickMs: 50, transact: () => 'x'.repeat(60_000) }));
  const signed = newClient().sign(await machine.clients.seal({ time: 1 }), PAY);
  const { post, ask } = await listen(node, { rate: 1 });
  await post(`${COMMANDS}?timeout=1ms`, signed);
  expect((await ask('/')).status).toBe(429);
});

test('strangers do not learn what has stopped a machine', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const migrate = () => {
    throw new Error('the secret of ann');
  };
  const first = ledger({ tickMs: 50 });
  const machine = await replicate(node, { versions: { 1: first, 2: { ...first, migrate } } });
  await until('it has stopped', () => machine.failed !== undefined);
  expect(machine.failed.message).toContain('secret');
  const { status, body } = await (await listen(node)).ask('/v1/machines/state/seal');
  expect(JSON.stringify(body)).not.toContain('secret');
  expect(status).toBe(503);
});

test('an address with too many connections loses the next', async () => {
  const { nodes } = await members();
  const { address } = await listen(nodes[0], { rate: 1 });
  const sockets = Array.from({ length: 17 }, () =>
    connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined),
  );
  onTestFinished(() => sockets.map((socket) => socket.destroy()));
  // The others would be told that their headers are late.
  const closed = await Promise.race(
    sockets.map((socket) => new Promise((resolve) => socket.resume().on('close', () => resolve(socket)))),
  );
  expect(closed.bytesRead).toBe(0);
});

test.each([
  ['198.51.100.7', '192.0.2.1', '198.51.100.7'],
  ['10.1.1.1', undefined, '10.1.1.1'],
  ['10.1.1.1', '203.0.113.9, 192.0.2.1, 10.2.2.2', '192.0.2.1'],
  ['::ffff:10.1.1.1', '192.0.2.1:4711', '192.0.2.1'],
  ['10.1.1.1', '192.0.2.1, unknown', '10.1.1.1'],
  ['::1', '[2001:DB8:0:1::5]:443', '2001:db8:0:1::/64'],
  ['::1', '::ffff:c000:201', '192.0.2.1'],
  ['fe80::1%eth0', undefined, 'fe80:0:0:0::/64'],
])('a request from %s for %s counts for %s', (peer, forwardedFor, client) => {
  expect(new ClientAddresses(['10.0.0.0/8', '::1']).clientOf(peer, forwardedFor)).toBe(client);
});

test('an allowance gives a burst, then its rate, and collects debts', () => {
  let nowMs = 0;
  const allowance = new Allowance(10, () => nowMs);
  const taken = (name) =>
    Array.from({ length: 100 }, () => allowance.spend(name, 1)).filter((waitMs) => waitMs === 0).length;
  expect([taken('a'), taken('a'), taken('b')]).toEqual([40, 0, 40]);
  nowMs = 1_000;
  expect(taken('a')).toBe(10);
  // A request that has taken the last token may still overdraw.
  expect([allowance.spend('a', 50, 0), allowance.spend('a', 1, 0)]).toEqual([0, 5_000]);
  expect(allowance.spend('a', 1)).toBe(5_100);
  nowMs = 1_000_000;
  expect(taken('a')).toBe(40);
});

test('a machine that has no state yet is busy, and one that does not exist is not found', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const { ask } = await listen(node);
  const initial = () => {
    throw new Error('this member never gets a state');
  };
  await hostMachine(node, checkRules({ ...ledger({ tickMs: 50 }), initial }));
  expect((await ask('/v1/machines/state/seal')).status).toBe(503);
  expect((await ask('/v1/machines/other/seal')).status).toBe(404);
});

test('no proof of absence spells out a hidden key, and a key on each side of the shown ones makes all provable', async () => {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const transact = (tx, keys) => {
    for (const key of keys) tx.put(key, 1);
  };
  const machine = await replicate(node, ledger({ tickMs: 50, transact }));
  const trust = { cluster: serializeClusterDefinition(node.current.definition), machine: 'state' };
  const { ask } = await listen(node, { values: ['vouch'] });
  const statusesAfter = async (keys) => {
    await machine.submit(keys);
    const asked = [
      ['vouch', 'a'],
      ['vouch', 'm'],
      ['vouch', 'z'],
    ];
    const answers = await Promise.all(asked.map((key) => ask(proofOf(key, `&index=${machine.index}`))));
    for (const { body } of answers.filter(({ status }) => status === 200)) {
      expect(verifyValue(body, trust).index).toBe(body.index);
      const proof = Buffer.from(body.proof, 'base64').toString('latin1');
      expect(proof).not.toMatch(new RegExp(`anna|${Buffer.from('anna').toString('hex')}`));
    }
    return answers.map(({ status }) => status);
  };
  // All that these have in common is the prefix of one branch.
  const many = Array.from({ length: 40 }, (_, at) => ['voucher', 'anna', at]);
  expect(await statusesAfter(many)).toEqual([403, 403, 403]);
  expect(await statusesAfter([['vouch', 'm']])).toEqual([200, 200, 200]);
  await expect(machine.clients.prove(many[0], { shown: ['vouch'] })).rejects.toMatchObject({
    code: 'ERR_FORBIDDEN',
  });

  // Here shown and hidden keys share a bucket.
  const { ask: askOther } = await listen(node, { values: ['b'] });
  const absent = async (keys) => {
    await machine.submit(keys);
    const asked = [
      ['b', 'a'],
      ['b', 'z'],
    ];
    return Promise.all(
      asked.map(async (key) => (await askOther(proofOf(key, `&index=${machine.index}`))).status),
    );
  };
  expect(
    await absent([
      ['a', 'anna'],
      ['b', 'm'],
      ['c', 'anna'],
    ]),
  ).toEqual([403, 403]);
  const stated = (key) => askOther(proofOf(key, `&index=${machine.index}&unproven=true`));
  const { body } = await stated(['b', 'z']);
  expect([body.proof, 'value' in body, JSON.stringify(body).includes('anna')]).toEqual(['', false, false]);
  // Clock reports advance the index, so this response may come from a later seal than the previous one.
  const { body: present } = await stated(['b', 'm']);
  expect([present.value, verifyValue(present, trust).index]).toEqual([1, present.index]);
  expect((await stated(['c', 'nobody'])).status).toBe(403);
  expect(await absent([['b']])).toEqual([200, 403]);
  expect(await absent([['b', '\u{10ffff}']])).toEqual([200, 200]);
});
