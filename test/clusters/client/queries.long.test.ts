// Queries and watches over real sockets.
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { publicCountsOf } from '../../../src/clusters/server/metrics/public.ts';
import { servePublic } from '../../../src/index.ts';
import {
  type Lie,
  liarBefore,
  notFound,
  patientFetch,
  rejection,
  startCluster,
  user,
} from '../../kit/client.ts';
import { until } from '../../kit/until.ts';

let stage: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  stage = await startCluster();
});
afterAll(() => stage.close());

const reach = (urls = {}) => ({ digest: stage.digest, urls: { ...stage.urls, ...urls } });
const watchesAt = (member: number) => publicCountsOf(stage.nodes[member]).watches;

function untilEnd(): { signal: AbortSignal } {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  return { signal: end.signal };
}

test("a query includes the client's own writes, and the rules know who asks", async () => {
  const { client, faults } = user(reach());
  for (let sum = 1; sum <= 3; sum += 1) {
    const outcome = await client.submit({ add: 1 });
    const { result, index, members } = await client.query('mine');
    expect([result, index >= outcome.index, members.length]).toEqual([sum, true, 2]);
  }
  expect(await rejection(user({ ...reach(), key: undefined }).client.query('mine'))).toMatchObject({
    code: 'ERR_REFUSED',
    refused: 'anonymous',
    message: expect.stringContaining('sign the query'),
  });
  expect(faults).toEqual([]);
});

test.each([-1, 1])('a device whose clock is wrong by %i day gets its answer', async (days) => {
  const { client } = user({ ...reach(), clock: () => Date.now() + days * 86_400_000 });
  expect((await client.query('mine')).result).toBe(0);
});

test('a signed request serves no other client, query or time', async () => {
  let sent: Record<string, unknown>;
  const fetch = (url: string, init) => {
    if (url.includes('/query?')) sent = JSON.parse(init.body);
    return patientFetch(url, init);
  };
  await user({ ...reach(), fetch }).client.query('mine');
  const replay = (edit: object) =>
    patientFetch(`${stage.urls.p0}/v1/machines/counter/query`, {
      method: 'POST',
      body: JSON.stringify({ ...sent, ...edit }),
    });
  const { publicKey } = user(reach()).key;
  const edits = [
    { client: publicKey },
    { name: 'of' },
    { args: '1' },
    { expires: sent.expires + 1 },
    { signature: undefined },
  ];
  for (const edit of edits) expect((await replay(edit)).status).toBe(400);
  for (const expires of [1, 2 * Date.now()])
    expect(await (await replay({ expires })).json()).toEqual({ time: expect.any(Number) });
});

test.each([
  ['half a surrogate pair, whose signed bytes are those of another text', '"\ud800"'],
  ['more than 2 KiB in fewer characters', JSON.stringify('€'.repeat(1_000))],
])('a member refuses arguments with %s', async (_, args) => {
  const body = JSON.stringify({ name: 'of', args, nonce: '0'.repeat(32), index: 0 });
  const response = await patientFetch(`${stage.urls.p0}/v1/machines/counter/query`, { method: 'POST', body });
  expect(response.status).toBe(400);
});

test('a false hint of events makes no request wait', async () => {
  const liar = await liarBefore(stage.urls.p0, { changes: () => ({ index: 0, watches: [], topics: [0] }) });
  const waits: string[] = [];
  const fetch = (url: string, init) => {
    if (url.includes('/events?')) waits.push(new URL(url).searchParams.get('wait'));
    return patientFetch(url, init);
  };
  void user({ ...reach({ p0: liar.url }), fetch })
    .client.events('open/none', untilEnd())
    .next();
  await until(() => waits.length > 0);
  expect(waits[0]).toBe('0ms');
});

const silent: Lie = () => undefined;

test.each<[string, Record<string, Lie>]>([
  ['forges answers', { query: async ({ truth }) => ({ ...(await truth()), answer: '{"result":99}' }) }],
  ['hangs', { query: silent, changes: silent, events: silent }],
  ['hides changes', { changes: () => ({ index: 0, watches: [], topics: [] }) }],
  ['raises false alarms', { changes: () => ({ index: 2 ** 50, watches: [0], topics: [0] }) }],
])('a watch and events show each change although the first member %s', async (_, lies) => {
  const liar = await liarBefore(stage.urls.p0, lies);
  const [{ client }, payer] = [user({ ...reach({ p0: liar.url }), patienceMs: 2_000 }), user(reach())];
  const topic = `open/${payer.key.publicKey}`;
  const [watch, events] = [
    client.watch('of', payer.key.publicKey, untilEnd()),
    client.events(topic, untilEnd()),
  ];
  expect((await watch.next()).value.result).toBe(0);
  for (const sum of [1, 2]) {
    const next = Promise.all([watch.next(), events.next()]);
    await payer.client.submit({ add: 1, emit: [[topic, sum]] });
    expect(await next).toMatchObject([{ value: { result: sum } }, { value: { value: sum } }]);
  }
});

test('subscriptions share one request at each member, and continue after an outage', async () => {
  const cuts = new Set<AbortController>();
  const states: string[] = [];
  let [isDown, mostOpen] = [false, 0];
  const fetch = async (url: string, init) => {
    if (isDown) throw new TypeError('fetch failed');
    if (!url.includes('/changes?')) return patientFetch(url, init);
    const cut = new AbortController();
    init.signal.addEventListener('abort', () => cut.abort());
    mostOpen = Math.max(mostOpen, cuts.add(cut).size);
    cut.signal.addEventListener('abort', () => cuts.delete(cut));
    return patientFetch(url, { ...init, signal: cut.signal }).finally(() => cuts.delete(cut));
  };
  const [{ client }, payer] = [
    user({ ...reach(), fetch, onConnection: (state) => states.push(state) }),
    user(reach()),
  ];
  const watches = [1, 2, 3].map(() => client.watch('of', payer.key.publicKey, untilEnd()));
  await Promise.all(watches.map((watch) => watch.next()));
  const next = Promise.all([...watches, client.events('open/outage', untilEnd())].map((one) => one.next()));
  await until(() => states.length === 1 && watchesAt(3) === 3);
  isDown = true;
  for (const cut of cuts) cut.abort();
  await until(() => states.length === 2);
  await payer.client.submit({ add: 5, emit: [['open/outage', 5]] });
  isDown = false;
  expect((await next).map(({ value }) => value.result ?? value.value)).toEqual([5, 5, 5, 5]);
  await until(() => states.length === 3);
  expect([states, mostOpen]).toEqual([['online', 'offline', 'online'], 4]);
});

test('members without the routes of queries cause a clear error', async () => {
  const fetch = async (url: string, init) =>
    /\/(query|changes)\?/.test(url) ? notFound() : patientFetch(url, init);
  const { client } = user({ ...reach(), fetch });
  for (const call of [client.query('mine'), client.watch('mine').next()].map(rejection))
    expect(await call).toMatchObject({ retryable: false, message: expect.stringContaining('must upgrade') });
});

test('a reader that stops without ending its loop leaves no request open', async () => {
  const open = new Set<AbortSignal>();
  const fetch = (url: string, init) => {
    if (!url.includes('/changes?')) return patientFetch(url, init);
    open.add(init.signal);
    return new Promise<Response>(() => undefined);
  };
  await user({ ...reach(), fetch })
    .client.watch('mine')
    .next();
  await until(() => open.size >= 4 && [...open].every(({ aborted }) => aborted));
});

test('a client has at most 64 watches', async () => {
  const { client } = user(reach());
  const options = untilEnd();
  for (let i = 0; i < 64; i += 1) void client.watch('mine', undefined, options).next();
  expect(await rejection(client.watch('mine').next())).toMatchObject({ code: 'ERR_BACKLOG_FULL' });
});

test('more readers than an address has connections do not keep its commands out', async () => {
  const listener = await servePublic(stage.nodes[0], { listen: '127.0.0.1:0', rate: 16 });
  const { signal } = untilEnd();
  onTestFinished(() => listener.close());
  const url = `http://${listener.address}`;
  const digest = Buffer.from(await crypto.subtle.digest('SHA-256', Buffer.from('{"result":0}'))).toString(
    'hex',
  );
  const body = JSON.stringify({ watches: [{ name: 'of', args: '"nobody"', index: 0, digest }], topics: [] });
  const keepWaiting = async () => {
    while (!signal.aborted)
      await patientFetch(`${url}/v1/machines/counter/changes?wait=30s`, { method: 'POST', body, signal })
        .then((response) => response.text())
        .catch(() => undefined);
  };
  for (let count = 1; count <= 40; count += 1) {
    void keepWaiting();
    await until(() => watchesAt(0) >= count);
  }
  const { client } = user({ digest: stage.digest, urls: { p0: url } });
  expect((await client.submit({ add: 1 })).result).toBe(1);
});
