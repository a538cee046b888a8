// What ends the waits of a client, and what one wait may do to the others. In virtual time.
import { Readable } from 'node:stream';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { generateKey } from '../../../src/client.ts';
import { notFound, rejection } from '../../kit/client.ts';
import { clientOf, down, except, KEY, member, NOW, type Scripted } from './scripted.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const never = () => new Promise<never>(() => undefined);
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const DONE = { done: true, value: undefined };

/** Lets virtual time pass in small steps until the condition holds, and returns how much has passed. */
async function passUntil(condition: () => unknown, stepMs = 20): Promise<number> {
  const startMs = performance.now();
  while (!condition()) await vi.advanceTimersByTimeAsync(stepMs);
  return performance.now() - startMs;
}

async function settled(promise: Promise<unknown>, stepMs = 20) {
  let isSettled = false;
  const outcome = promise.finally(() => {
    isSettled = true;
  });
  outcome.catch(() => undefined);
  await passUntil(() => isSettled, stepMs);
  return outcome;
}

/** A member at which nothing changes. It answers a request for changes after at most a second, and notes its body. */
function quiet(bodies = [], honest = member()): Scripted {
  const changes: Scripted = async ({ searchParams }, { body }) => {
    bodies.push(JSON.parse(body));
    await sleep(Math.min(1_000, Number.parseInt(searchParams.get('wait'), 10)));
    return Response.json({ index: 0, watches: [], topics: [] });
  };
  return except(
    '/changes',
    changes,
    except('/events', () => Response.json({ events: [] }), honest),
  );
}

/** Returns a signal that fires at the end of the test. */
function forTest() {
  const end = new AbortController();
  onTestFinished(() => end.abort());
  return { signal: end.signal };
}

const LOOPS = {
  watch: (client, options) => client.watch('price', undefined, options),
  events: (client, options) => client.events('paid', options),
  'events from now': (client, options) => client.events('paid', { from: 'now', ...options }),
  ordered: (client, options) => client.ordered(options),
};

test.each(Object.keys(LOOPS))(
  'return, throw and the signal end %s while it waits, with no time passing',
  async (name) => {
    const { client, asked } = clientOf({ others: never });
    const waiting = async (options = {}) => {
      const before = asked.length;
      const loop = LOOPS[name](client, options);
      const next = loop.next();
      await passUntil(() => asked.length > before, 0);
      return { loop, next };
    };
    const returned = await waiting();
    expect(await Promise.all([returned.loop.return(), returned.next])).toEqual([DONE, DONE]);
    const thrown = await waiting();
    await expect(thrown.loop.throw(new Error('mine'))).rejects.toThrow('mine');
    expect(await thrown.next).toEqual(DONE);
    const end = new AbortController();
    const aborted = await waiting({ signal: end.signal });
    end.abort();
    expect(await aborted.next).toEqual(DONE);
    await vi.advanceTimersByTimeAsync(0);
    expect(vi.getTimerCount()).toBe(0);
  },
);

test('watches that a stream has left give up their places', async () => {
  const { client } = clientOf({ others: quiet() });
  for (let page = 0; page < 66; page += 1) {
    const stream = Readable.from(client.watch('price', page));
    for await (const { result } of stream) {
      expect(result).toBe(30);
      break;
    }
    if (!stream.closed) await new Promise((resolve) => stream.once('close', resolve));
  }
});

/** A key in a wallet, which answers no request that it gets while it is closed. */
function wallet() {
  const { publicKey, sign } = generateKey();
  const key = {
    publicKey,
    isClosed: false,
    ignored: 0,
    sign(bytes) {
      if (!key.isClosed) return sign(bytes);
      key.ignored += 1;
      return never();
    },
  };
  return key;
}

test.each([
  ['submit', (client, options) => client.submit({}, options)],
  ['sign', (client, options) => client.sign({}, options)],
  ['outcome', (client, options) => client.outcome('0'.repeat(32), options)],
  ['query', (client, options) => client.query('price', undefined, options)],
])(
  'the signal ends %s while the key does not answer, and the next call asks the key again',
  async (_, call) => {
    const key = Object.assign(wallet(), { isClosed: true });
    const { client } = clientOf({ others: member() }, { key });
    for (const ignored of [1, 2]) {
      const end = new AbortController();
      const failure = rejection(call(client, { signal: end.signal }));
      await passUntil(() => key.ignored === ignored, 0);
      end.abort();
      expect(await failure).toMatchObject({ code: 'ERR_ABORTED', definite: true });
    }
  },
);

test('a query is signed anew if an earlier signing of it hangs', async () => {
  const key = wallet();
  let aheadMs = 0;
  const { client } = clientOf({ others: quiet() }, { key, patienceMs: 2_000, clock: () => NOW + aheadMs });
  key.isClosed = true;
  client.query('price', undefined, forTest()).catch(() => undefined);
  await passUntil(() => key.ignored > 0);
  [key.isClosed, aheadMs] = [false, 3_000];
  const startMs = performance.now();
  await settled(client.query('price'));
  expect(performance.now() - startMs).toBeLessThan(1_000);
});

test('a watch whose key does not answer stops no other subscription, and returns when the key does', async () => {
  const [key, bodies] = [wallet(), []];
  let aheadMs = 0;
  const { client } = clientOf({ others: quiet(bodies) }, { key, clock: () => NOW + aheadMs });
  const watch = client.watch('price', undefined, forTest());
  await watch.next();
  void watch.next();
  void client.events('paid', forTest()).next();
  const isAskedFor = (count) => () =>
    bodies.splice(0).some(({ watches, topics }) => watches.length === count && topics.length === 1);
  await passUntil(isAskedFor(1));

  [key.isClosed, aheadMs] = [true, 61_000];
  await passUntil(() => key.ignored > 0);
  key.isClosed = false;
  expect(await passUntil(isAskedFor(0))).toBeLessThan(1_100);
  expect(await passUntil(isAskedFor(1), 500)).toBeGreaterThan(100_000);
  expect(key.ignored).toBe(1);
});

test.each(['submit', 'send'])('%s waits until a running loop knows where `now` is', async (call) => {
  const far = except('/events', () => sleep(1_500).then(() => Response.json({ events: [] })), quiet());
  const { client, asked } = clientOf({ a: quiet(), b: quiet(), others: far });
  const command = call === 'send' ? await client.sign({}) : {};
  void client.events('paid', { from: 'now', ...forTest() }).next();
  const outcome = client[call](command);
  const isSent = () => asked.some(({ pathname }) => pathname.endsWith('/commands'));
  expect(await passUntil(isSent)).toBeGreaterThanOrEqual(1_500);
  expect((await settled(outcome)).result).toBe(30);
});

test('a loop that cannot find `now` holds a command for half of its lifetime at most, and none once it has ended', async () => {
  const { client } = clientOf({ others: except('/events', never, quiet()) }, { lifetimeMs: 10_000 });
  const loop = client.events('paid', { from: 'now' });
  void loop.next();
  const held = client.submit({});
  await vi.advanceTimersByTimeAsync(5_000);
  expect((await held).result).toBe(30);
  const released = client.submit({});
  await loop.return();
  expect((await released).result).toBe(30);
});

test.each([
  ['with timeoutMs alone throws', { timeoutMs: 10_000 }, 'ERR_UNREACHABLE'],
  ['with onConnection waits', { timeoutMs: 10_000, onConnection: () => undefined }, 'waits'],
  ['without timeoutMs waits', { timeoutMs: undefined }, 'waits'],
])('in an outage, a loop over events %s', async (_, options, expected) => {
  const bodies = [];
  const members = { others: quiet(bodies) };
  const { client } = clientOf(members, { patienceMs: 2_000, ...options });
  const next = client.events('paid', forTest()).next();
  const ending = Promise.race([next.catch(({ code }) => code), sleep(120_000).then(() => 'waits')]);
  await passUntil(() => bodies.length > 8);
  members.others = down;
  expect(await settled(ending, 1_000)).toBe(expected);
});

test('a loop with timeoutMs outlasts f members that are down', async () => {
  const { client } = clientOf({ a: down, others: quiet() }, { patienceMs: 2_000, timeoutMs: 10_000 });
  const next = client.events('paid', forTest()).next();
  expect(await settled(Promise.race([next, sleep(60_000).then(() => 'waits')]), 1_000)).toBe('waits');
});

const forbidden = () => new Response('<h1>Forbidden</h1>', { status: 403 });

/** A firewall that lets only one type of body through, and notes the types that it sees. */
function firewall(allowed: string, refuse: Scripted, seen: string[]): Scripted {
  return (url, init) => {
    const type = init.headers['content-type'];
    if (type !== undefined) seen.push(type);
    return (type === undefined || type === allowed ? member() : refuse)(url, init);
  };
}

test('outside browsers a body is sent as JSON', async () => {
  const seen = [];
  const { client } = clientOf({ others: firewall('application/json', forbidden, seen) });
  await Promise.all([client.submit({}), client.query('price'), client.get(KEY)].map((call) => settled(call)));
  expect(new Set(seen)).toEqual(new Set(['application/json']));
});

test.each([
  ['no firewall', 'text/plain', down, ['text/plain', 'text/plain']],
  ['a refusal', 'application/json', forbidden, ['text/plain', 'application/json', 'application/json']],
  [
    'a refusal that it may not read',
    'application/json',
    down,
    ['text/plain', 'application/json', 'application/json'],
  ],
])(
  'a page that meets %s keeps the type that gets through, and blames nobody',
  async (_, allowed, refuse, types) => {
    vi.stubGlobal('document', { hidden: false });
    const seen = [];
    const { client, faults } = clientOf({ others: firewall(allowed, refuse, seen) });
    await client.submit({});
    await client.submit({});
    expect([seen, faults]).toEqual([types, []]);
  },
);

test.each(['freeze', 'pagehide'])(
  'on %s a page frees its slots for other tabs, and takes them again later',
  async (type) => {
    const [page, locked] = [new EventTarget(), new Set()];
    const request = async (name, _, use) => {
      await use(locked.add(name));
      locked.delete(name);
    };
    vi.stubGlobal('document', { hidden: true });
    vi.stubGlobal('navigator', { locks: { request } });
    vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
    const holding: Scripted = (url, init) =>
      url.searchParams.get('wait') === '20000ms' ? never() : quiet()(url, init);
    void clientOf({ others: holding }).client.events('paid', forTest()).next();
    await passUntil(() => locked.size === 4);
    page.dispatchEvent(new Event(type));
    await vi.advanceTimersByTimeAsync(0);
    expect(locked.size).toBe(0);
    expect(await passUntil(() => locked.size === 4)).toBeLessThan(2_000);
  },
);

/** Members that note the commands that reach them. While `failure` is set, it answers in their place. */
function recording() {
  const honest = quiet();
  const network = { arrived: [], failure: undefined as Scripted | undefined };
  const others: Scripted = async (url, init) => {
    await sleep(30);
    if (network.failure !== undefined) return network.failure(url, init);
    if (!url.pathname.includes('/commands')) return honest(url, init);
    const body = JSON.parse(init.body);
    const commands = body.commands ?? [body];
    if (commands.some(({ command }) => command === 'attack')) return forbidden();
    network.arrived.push(...commands.map(({ command }) => command));
    const one = new URL(url.href.replace('/list', ''));
    const outcomes = await Promise.all(
      commands.map(async (signed) => (await honest(one, { body: JSON.stringify(signed) })).json()),
    );
    return Response.json(body.commands ? { outcomes } : outcomes[0]);
  };
  return { network, others };
}

test.each([
  ['the network', down],
  ['the members behind a proxy', () => new Response('', { status: 502 })],
  ['the route behind a gateway', () => new Response('', { status: 504 })],
  ['a proxy that limits the rate', () => new Response('', { status: 429 })],
])('commands keep the order of their calls, whenever an outage of %s ends', async (_, failure) => {
  const { network, others } = recording();
  // The key signs at once, since virtual time does not wait for the platform.
  const { client } = clientOf({ others }, { key: { ...generateKey(), sign: () => new Uint8Array(64) } });
  await settled(client.submit(0));
  for (const outageMs of [750, 1_450, 2_050, 2_170, 3_000]) {
    Object.assign(network, { failure, arrived: [] });
    void sleep(outageMs).then(() => Object.assign(network, { failure: undefined }));
    const calls = [1, 2, 3, 4].map((item) => sleep(700 * (item - 1)).then(() => client.submit(item)));
    await settled(Promise.all(calls), 100);
    expect([outageMs, network.arrived]).toEqual([outageMs, [1, 2, 3, 4]]);
  }
  expect(vi.getTimerCount()).toBe(0);
});

/** A client whose key takes these times for its signatures, one after another. */
function slowlySigning(...delaysMs: number[]) {
  const { network, others } = recording();
  const sign = async () => {
    const ms = delaysMs.shift() ?? 0;
    await (ms === Number.POSITIVE_INFINITY ? never() : sleep(Math.abs(ms)));
    if (ms < 0) throw new Error('the user has declined');
    return new Uint8Array(64);
  };
  const { client } = clientOf({ others }, { key: { ...generateKey(), sign }, patienceMs: 2_000 });
  return { client, network };
}

test('commands keep the order of their calls, in whatever order their signatures end or fail', async () => {
  const { client, network } = slowlySigning(0, 900, 0, -10, 500, 0, 0);
  await settled(client.submit(0));
  network.arrived = [];
  const leaving = new AbortController();
  const signals = { 2: new AbortController().signal, 5: leaving.signal };
  const calls = [1, 2, 3, 4, 5, 6].map((item) =>
    sleep(item).then(() => client.submit(item, { signal: signals[item] })),
  );
  const ended = Promise.allSettled(calls);
  await expect(settled(calls[2])).rejects.toThrow('declined');
  leaving.abort();
  await expect(calls[4]).rejects.toMatchObject({ code: 'ERR_ABORTED' });
  expect(network.arrived).toEqual([]);
  await settled(ended);
  expect([network.arrived, vi.getTimerCount()]).toEqual([[1, 2, 4, 6], 0]);
});

test('a signature that never ends holds later commands up once, for `patienceMs`, and they keep their order', async () => {
  const { client, network } = slowlySigning(Number.POSITIVE_INFINITY, 500, 0);
  const [, ...later] = [1, 2, 3].map((item) => client.submit(item));
  expect(await passUntil(() => network.arrived.length > 0)).toBeLessThan(2_400);
  await settled(Promise.all(later));
  const last = client.submit(4);
  expect(await passUntil(() => network.arrived.length === 3)).toBeLessThan(500);
  await settled(last);
  expect(network.arrived).toEqual([2, 3, 4]);
});

const limited = () => Response.json({ code: 'ERR_BACKLOG_FULL' }, { status: 429 });
const limitedKey: Scripted = (_, { body }) => {
  const outcomes = JSON.parse(body ?? '{}').commands?.map(() => ({
    problem: { status: 429, detail: 'the key' },
  }));
  return outcomes === undefined ? limited() : Response.json({ outcomes });
};

test.each([
  ['of the key', limitedKey],
  ['of the address, which a member states after a second', () => sleep(1_000).then(limited)],
])('commands that meet the rate limit %s keep the order of their calls', async (_, failure) => {
  const { network, others } = recording();
  const { client } = clientOf(
    { others },
    { key: { ...generateKey(), sign: () => new Uint8Array(64) }, patienceMs: 2_000 },
  );
  await settled(client.submit(0));
  for (const limitMs of [2_200, 2_600, 3_000, 3_400, 5_000]) {
    Object.assign(network, { failure, arrived: [] });
    void sleep(limitMs).then(() => Object.assign(network, { failure: undefined }));
    const calls = [1, 2, 3, 4].map((item) => sleep(700 * (item - 1)).then(() => client.submit(item)));
    await settled(Promise.all(calls), 100);
    expect([limitMs, network.arrived]).toEqual([limitMs, [1, 2, 3, 4]]);
  }
});

test('a member that turns every command away is asked last from then on', async () => {
  const { others } = recording();
  const { client, asked } = clientOf({ a: except('/commands', limited, others), others });
  for (const item of [1, 2, 3]) await settled(client.submit(item));
  expect(asked.filter(({ pathname }) => pathname.endsWith('/commands')).length).toBeLessThanOrEqual(4);
});

test('members that stay busy do not keep a command from one that was once taken for a liar', async () => {
  const { others } = recording();
  const members = { a: except('/commands', member({ outcome: { result: 31 } }), others), others };
  const { client, named } = clientOf(members, { lifetimeMs: 10_000 });
  await settled(client.submit(0));
  expect(named()).toEqual(['a lied']);
  Object.assign(members, { a: others, others: except('/commands', limited, others) });
  expect(await settled(client.submit(1), 100)).toMatchObject({ member: 'a' });
});

test('a command that a firewall refuses for ever holds up no other', async () => {
  const { network, others } = recording();
  const { client } = clientOf({ others });
  await settled(client.submit(0));
  client.submit('attack', forTest()).catch(() => undefined);
  await vi.advanceTimersByTimeAsync(10_000);
  const outcome = client.submit(1);
  await vi.advanceTimersByTimeAsync(1_000);
  await vi.waitFor(() => expect(network.arrived).toEqual([0, 1]));
  await settled(outcome);
});

test('commands do not wait for a loop that lacks f+1 members to find `now`', async () => {
  const { client } = clientOf({ a: quiet(), others: down });
  await settled(client.submit({}));
  void client.events('paid', { from: 'now', ...forTest() }).next();
  const startMs = performance.now();
  await settled(client.submit({}), 100);
  expect(performance.now() - startMs).toBeLessThan(60_000);
});

test('commands wait for a loop whose members are only busy', async () => {
  const busy = () => Response.json({ code: 'ERR_BACKLOG_FULL' }, { status: 503 });
  const members = { a: quiet(), others: except('/events', busy, quiet()) };
  const { client, asked } = clientOf(members);
  const signed = await settled(client.sign({}));
  void client.events('paid', { from: 'now', ...forTest() }).next();
  const outcome = client.send(signed);
  for (let step = 0; step < 100; step += 1) await vi.advanceTimersByTimeAsync(50);
  expect(asked.filter(({ pathname }) => pathname.endsWith('/commands'))).toEqual([]);
  members.others = quiet();
  await settled(outcome, 100);
});

test('a loop holds commands only once, and also through a short outage of the device', async () => {
  const members = { others: except('/events', never, quiet()) };
  const { client, asked } = clientOf(members, { lifetimeMs: 10_000 });
  const sent = () => asked.filter(({ pathname }) => pathname.endsWith('/commands')).length;
  const signed = await settled(client.sign({}));
  members.others = down;
  void client.events('paid', { from: 'now', ...forTest() }).next();
  const first = client.send(signed);
  await vi.advanceTimersByTimeAsync(1_000);
  members.others = except('/events', never, quiet());
  await vi.advanceTimersByTimeAsync(3_900);
  expect(sent()).toBe(0);
  await settled(first);
  const second = client.send(signed);
  await vi.advanceTimersByTimeAsync(100);
  expect(sent()).toBe(2);
  await settled(second);
});

test('a loop at members without hints outlasts a proxy that cuts its waiting requests', async () => {
  const events: Scripted = async ({ searchParams }) =>
    searchParams.get('wait') === '0ms'
      ? Response.json({ events: [] })
      : sleep(5_000).then(() => new Response('', { status: 504 }));
  const others = except('/changes', notFound, except('/events', events));
  const { client } = clientOf({ others }, { patienceMs: 2_000, timeoutMs: 10_000 });
  const next = client.events('paid', forTest()).next();
  expect(await settled(Promise.race([next, sleep(60_000).then(() => 'waits')]), 1_000)).toBe('waits');
});
