import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ClientError, RefusedError } from '../../../src/client.ts';
import { serializeClusterDefinition } from '../../../src/index.ts';
import { verifyOutcome, verifyValue } from '../../../src/verify.ts';
import {
  type Lie,
  liarBefore,
  NEVER_MS,
  patientFetch,
  problem,
  rejection,
  startCluster,
  user,
} from '../../kit/client.ts';
import { firstEpoch, textOf } from '../../kit/proof.ts';

let stage: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  stage = await startCluster();
});
afterAll(() => stage.close());

/** A user whose first member, p0, is behind a proxy with these lies. */
async function deceived(lies: Record<string, Lie>, options = {}) {
  const liar = await liarBefore(stage.urls.p0, lies);
  return { liar, ...user({ digest: stage.digest, urls: { ...stage.urls, p0: liar.url }, ...options }) };
}

/** A user all of whose members are behind such proxies. */
async function surrounded(lies: Record<string, Lie>, options = {}) {
  const urls = await Promise.all(
    Object.values(stage.urls).map(async (url) => (await liarBefore(url, lies)).url),
  );
  return user({ digest: stage.digest, urls, ...options });
}

const changed =
  (change): Lie =>
  async ({ truth }) => ({ ...(await truth()), ...change });
const stall: Lie = () => undefined;
const flood: Lie = ({ response }) => {
  const more = (): void => {
    while (!response.destroyed && response.write(' '.repeat(65_536)));
  };
  response.on('drain', more);
  more();
};

/** Answers every request with the true answer to the first. */
function replay(): Lie {
  let first: unknown;
  return ({ truth }) => {
    first ??= truth();
    return first;
  };
}

test('with correct members, outcomes and values verify offline too, and nobody is named', async () => {
  const { client, own, faults, key } = user({ digest: stage.digest, urls: stage.urls });
  const trust = { cluster: serializeClusterDefinition(stage.cluster), machine: 'counter' };
  expect((await client.get(own)).value).toBeUndefined();
  const outcomes = await Promise.all([1, 1, 1].map((add) => client.submit({ add })));
  expect(outcomes.map(({ result }) => result).sort()).toEqual([1, 2, 3]);
  const [outcome] = JSON.parse(JSON.stringify(outcomes));
  expect(verifyOutcome(outcome.receipt, { ...outcome, ...trust }).from).toBe(key.publicKey);
  const read = await client.get(own);
  expect(read).toMatchObject({ value: 3, member: 'p0', epoch: 1 });
  expect(verifyValue(read, trust).index).toBe(read.index);
  const refusal = await rejection(client.submit({ add: -4 }));
  expect(refusal).toBeInstanceOf(RefusedError);
  expect(refusal).toMatchObject({
    code: 'ERR_REFUSED',
    refused: 'negative',
    definite: true,
    retryable: false,
  });
  expect(verifyOutcome(refusal.outcome.receipt, { ...refusal.outcome, ...trust }).index).toBe(
    refusal.outcome.index,
  );
  expect(faults).toEqual([]);
});

describe('a command takes effect once, and its relay is named and passed over, if that', () => {
  const cases: [string, Lie, string][] = [
    ['changes the result', changed({ result: 1_000 }), 'lied'],
    ['says that it has expired', changed({ result: undefined, refused: 'expired' }), 'lied'],
    ['leaves out the receipt', changed({ receipt: undefined }), 'unreachable'],
    [
      'leaves out a signature',
      async ({ truth }) => {
        const answer = await truth();
        return { ...answer, receipt: `${answer.receipt.split('\n').slice(0, -3).join('\n')}\n` };
      },
      'lied',
    ],
    [
      'answers with lists inside lists',
      () => `{"receipt":"","result":${'['.repeat(99_999)}${']'.repeat(99_999)}}`,
      'lied',
    ],
    ['answers with a page', () => '<html>', 'unreachable'],
    ['floods the answer', flood, 'flooded'],
    [
      'relays it and swears that it had no effect',
      async (asked) => (await asked.truth()) && problem(400)(asked),
      'withheld',
    ],
    [
      'sends the client elsewhere',
      ({ response }) => void response.writeHead(307, { location: '/' }).end(),
      'unreachable',
    ],
    ['is overloaded', problem(429), 'busy'],
    [
      'relays it and hangs up',
      async ({ truth, response }) => void ((await truth()) && response.destroy()),
      'unreachable',
    ],
  ];
  test.each(cases)('%s', async (_, lie, kind) => {
    const { client, liar, named } = await deceived({ commands: lie });
    expect(await client.submit({ add: 5 })).toMatchObject({ result: 5, member: 'p1' });
    expect(named()).toEqual([`p0 ${kind}`]);
    expect(await client.submit({ add: 1 })).toMatchObject({ result: 6, member: 'p1' });
    expect(liar.asked.filter((route) => route === 'commands')).toHaveLength(1);
  });

  test.each([
    ['drops it', stall],
    ['relays it and hides the outcome', async ({ truth }) => void (await truth())],
    ['begins to answer and never ends', ({ response }) => void response.write('{')],
  ])('%s', async (_, lie) => {
    const liar = await liarBefore(stage.urls.p0, { commands: lie });
    // A slow machine changes who is asked first, so the liar stands in for whichever member that is.
    let first: string | undefined;
    const diverted = (url, init) => {
      if (init.method === 'POST') first ??= new URL(url).origin;
      return patientFetch(init.method === 'POST' ? url.replace(`${first}/`, `${liar.url}/`) : url, init);
    };
    const urls = Object.values(stage.urls);
    const { client, named } = user({ digest: stage.digest, urls, patienceMs: 30, fetch: diverted });
    expect((await client.submit({ add: 5 })).result).toBe(5);
    expect(named()).toContain(`${first} withheld`);
    expect((await client.submit({ add: 1 })).result).toBe(6);
  });
});

test('the receipt of an equal, earlier command does not pass for a later one', async () => {
  const { client, named } = await deceived({ commands: replay() });
  expect((await client.submit({ add: 5 })).result).toBe(5);
  expect((await client.submit({ add: 5 })).result).toBe(10);
  expect(named()).toEqual(['p0 lied']);
});

test('Infinity does not pass for null, nor text around a receipt for a part of it', async () => {
  const infinite: Lie = async ({ truth }) =>
    JSON.stringify(await truth()).replace('"result":null', '"result":1e999');
  const first = await deceived({ commands: infinite });
  expect(await first.client.submit({ add: 0 })).toMatchObject({ result: null, member: 'p1' });
  const chatty: Lie = async ({ truth }) => {
    const answer = await truth();
    return { ...answer, index: 1e9, message: 'pay again', receipt: `pay again\n${answer.receipt}` };
  };
  const outcome = await (await deceived({ commands: chatty })).client.submit({ add: 1 });
  expect(outcome.member).toBe('p0');
  expect(JSON.stringify(outcome)).not.toMatch(/pay again|"index":1000000000/);
});

describe('a read gives the true value if the first member', () => {
  const otherKey: Lie = ({ truth, url }) =>
    truth(`${url.pathname}?key=["nobody"]&index=${url.searchParams.get('index')}`);
  test.each([
    ['changes it', changed({ value: 1_000 }), 'lied'],
    ['says that there is none', changed({ value: undefined }), 'lied'],
    ['proves another key', otherKey, 'lied'],
    ['floods the answer', flood, 'flooded'],
    ['does not show it', problem(403), 'withheld'],
  ])('%s', async (_, lie, kind) => {
    const { client, own, named } = await deceived({ proof: lie });
    await client.submit({ add: 5 });
    expect(await client.get(own)).toMatchObject({ value: 5, member: 'p1' });
    expect(named()).toEqual([`p0 ${kind}`]);
  });

  test('stalls from the first request on', async () => {
    const { client, own, named } = await deceived({ 'record.json': stall, '': stall }, { patienceMs: 30 });
    expect((await client.get(own)).value).toBeUndefined();
    expect(named()).toContain('p0 silent');
  });

  test('has the definition of another cluster', async () => {
    const other: Lie = (asked) =>
      asked.url.pathname.includes('/1/') ? textOf(firstEpoch()) : problem(404)(asked);
    const { client, own, named } = await deceived({ 'cluster.json': other });
    expect((await client.get(own)).member).toBe('p1');
    expect(named()).toEqual(['p0 withheld']);
  });

  test('serves a state from before the last write, also to a client that only has the memory of that write', async () => {
    const { client, own, named, key, liar } = await deceived({ proof: replay() });
    expect((await client.get(own)).value).toBeUndefined();
    await client.submit({ add: 5 });
    const urls = { ...stage.urls, p0: liar.url };
    const reloaded = user({ digest: stage.digest, urls, key, memory: client.memory() });
    for (const reader of [{ client, named }, reloaded]) {
      expect(await reader.client.get(own)).toMatchObject({ value: 5, member: 'p1' });
      expect(reader.named()).toEqual(['p0 stale']);
    }
  });

  test("serves an old state that lacks another user's write", async () => {
    let now = 0;
    const { client, named } = await deceived({ proof: replay() }, { clock: () => now, maxAgeMs: 1 });
    const writer = user({ digest: stage.digest, urls: stage.urls });
    const old = await client.get(writer.own);
    await writer.client.submit({ add: 5 });
    await expect
      .poll(
        async () => (await writer.client.submit({ add: 0 })) && (await writer.client.get(writer.own)).now,
        { timeout: NEVER_MS },
      )
      .toBeGreaterThan(old.now + 1);
    const { index } = await writer.client.get(writer.own);
    await Promise.all(
      Object.values(stage.urls).map((url) => patientFetch(`${url}/v1/machines/counter/seal?index=${index}`)),
    );
    now = old.now + 2;
    expect((await client.get(writer.own)).value).toBe(5);
    expect(named()).toContain('p0 stale');
  });
});

test('a client without a limit of age does not sign with the old time of a liar', async () => {
  const path = '/v1/machines/counter/seal';
  const sealAt = async (url: string, time: number) =>
    (await patientFetch(`${url}${path}?time=${time}`)).json();
  const old = await sealAt(stage.urls.p0, 1);
  await Promise.all(Object.values(stage.urls).map((url) => sealAt(url, old.now + 1)));
  const { client } = await deceived(
    { seal: () => old },
    { maxAgeMs: Infinity, clock: () => 0, lifetimeMs: 1 },
  );
  expect((await client.sign({ add: 1 })).expires).toBeGreaterThan(old.now + 1);
});

describe('whether a command had an effect', () => {
  test('is unknown if all swear that it had none, and `send` finds out', async () => {
    const { client, key } = await surrounded({
      commands: async (asked) => (await asked.truth()) && problem(400, 'a\nb\u001b[2J')(asked),
    });
    const error = await rejection(client.submit({ add: 5 }));
    expect(error).toBeInstanceOf(ClientError);
    expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', definite: false });
    expect(error.faults[0].detail).toBe('a\\nb\\u001b[2J');
    const later = user({ digest: stage.digest, urls: stage.urls, key });
    expect((await later.client.send(JSON.parse(JSON.stringify(error.signed)))).result).toBe(5);
    expect((await later.client.get(later.own)).value).toBe(5);
  });

  test('is unknown after an abort once it was sent, and known before', async () => {
    const end = new AbortController();
    const { client } = await deceived({ commands: () => end.abort() });
    const sent = await rejection(client.submit({ add: 5 }, { signal: end.signal }));
    expect(sent).toMatchObject({ code: 'ERR_ABORTED', definite: false, signed: { command: { add: 5 } } });
    const unsent = await rejection(client.submit({ add: 5 }, { signal: end.signal }));
    expect(unsent).toMatchObject({ code: 'ERR_ABORTED', definite: true, signed: undefined });
  });

  test('is known once it has expired', async () => {
    const { client, own } = user({ digest: stage.digest, urls: stage.urls, lifetimeMs: 1 });
    const signed = await client.sign({ add: 5 });
    await patientFetch(`${stage.urls.p0}/v1/machines/counter/seal?time=${signed.expires + 1}`);
    const error = await rejection(client.send(signed));
    expect(error).toMatchObject({ refused: 'expired', definite: true, retryable: true });
    expect((await client.get(own)).value).toBeUndefined();
  });

  test('is known if the digest or the machine is wrong, and no member is blamed', async () => {
    for (const wrong of [{ digest: '0'.repeat(64) }, { machine: 'other' }]) {
      const { client, faults } = user({ digest: stage.digest, urls: stage.urls, ...wrong });
      expect(await rejection(client.submit({ add: 1 }))).toMatchObject({
        code: 'ERR_UNVERIFIED',
        definite: true,
        retryable: false,
      });
      expect(faults).toEqual([]);
    }
  });
});

test('calls that begin together share the first requests, and one that is aborted leaves the others alone', async () => {
  const { client, liar } = await deceived({});
  const end = new AbortController();
  const first = rejection(client.submit({ add: 100 }, { signal: end.signal }));
  const others = Promise.all(Array.from({ length: 20 }, () => client.submit({ add: 1 })));
  end.abort();
  expect((await first).definite).toBe(true);
  expect(Math.max(...(await others).map(({ result }) => result))).toBe(20);
  expect(liar.asked.filter((route) => !['commands', 'list', ''].includes(route))).toEqual([
    'record.json',
    'cluster.json',
    'seal',
  ]);
});

test('at most 16 reads are under way at once', async () => {
  let [open, most] = [0, 0];
  const counting = async (url, init) => {
    if (!url.includes('/proof')) return patientFetch(url, init);
    open += 1;
    most = Math.max(most, open);
    return patientFetch(url, init).finally(() => {
      open -= 1;
    });
  };
  const { client, own } = user({ digest: stage.digest, urls: stage.urls, fetch: counting });
  await Promise.all(Array.from({ length: 40 }, () => client.get(own)));
  expect(most).toBe(16);
});

test('many concurrent commands share few requests, and each is applied once', async () => {
  let [requests, open, most] = [0, 0, 0];
  const counting = async (url, init) => {
    if (!url.includes('/commands')) return patientFetch(url, init);
    requests += 1;
    open += 1;
    most = Math.max(most, open);
    return patientFetch(url, init).finally(() => {
      open -= 1;
    });
  };
  const { client, faults } = user({ digest: stage.digest, urls: stage.urls, fetch: counting });
  const outcomes = await Promise.all(Array.from({ length: 200 }, () => client.submit({ add: 1 })));
  const sums = outcomes.map(({ result }) => result).sort((a, b) => a - b);
  expect([sums, faults]).toEqual([outcomes.map((_, at) => at + 1), []]);
  expect(requests).toBeLessThan(40);
  expect(most).toBeLessThanOrEqual(8);
});

test("it follows a real member's order", async () => {
  const { client } = user({ digest: stage.digest, urls: stage.urls });
  const long = 'x'.repeat(20_000);
  const { index } = await (await stage.nodes[2].broadcast(long)).ordered();
  const { value } = await client.ordered({ from: index, pollMs: 10 }).next();
  expect(value).toMatchObject({ index, from: 'p2' });
  expect(Buffer.from(value.payload).toString()).toBe(long);
});
