// Events over real sockets: the client among liars, both listeners, and the command line.

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { machinesOf } from '../../../src/clusters/member/replicate.ts';
import { serializeClusterDefinition, servePublic } from '../../../src/index.ts';
import { verifyOutcome } from '../../../src/verify.ts';
import { jsonLines, quorumcast, temporaryFolder, until } from '../../kit/cli.ts';
import {
  type Lie,
  liarBefore,
  notFound,
  patientFetch,
  rejection,
  startCluster,
  user,
} from '../../kit/client.ts';
import { take, valuesOf } from '../../kit/events.ts';
import { serveOpen } from '../../kit/open-http.ts';

const PATH = '/v1/machines/counter/events';

let stage: Awaited<ReturnType<typeof startCluster>>;
let http: string;
beforeAll(async () => {
  stage = await startCluster();
  http = `http://${(await serveOpen(stage.nodes[0], { listen: '127.0.0.1:0' })).address}`;
  await emit('open/three', 'a', 'b', 'c');
  await emit('open/other', 'x');
});
afterAll(() => stage.close());

async function emit(topic: string, ...values: unknown[]) {
  const outcome = await user(reach()).client.submit({ add: 1, emit: values.map((value) => [topic, value]) });
  await until(() => stage.nodes.every((node) => machinesOf(node).get('counter').index >= outcome.index));
  return outcome;
}

const reach = (urls = {}) => ({ digest: stage.digest, urls: { ...stage.urls, ...urls } });

/** Makes all members give no hints, so that the client asks them in turn. */
const withoutHints = async (url: string, init) =>
  url.includes('/changes?') ? notFound() : patientFetch(url, init);

/** A user whose subscription begins at p1, which is behind a proxy with this lie. */
async function deceived(events: Lie, options = {}) {
  const liar = await liarBefore(stage.urls.p1, { events });
  return { liar, ...user({ ...reach({ p1: liar.url }), fetch: withoutHints, ...options }) };
}

describe('a client', () => {
  test('gets old and new events across pages, continues from a cursor, and ends with its signal', async () => {
    const { client, faults } = user(reach());
    const numbers = Array.from({ length: 300 }, (_, i) => i);
    const stop = new AbortController();
    const events = client.events('open/many', { signal: stop.signal });
    const [got, { index }] = await Promise.all([take(events, 300), emit('open/many', ...numbers)]);
    expect(valuesOf(got)).toEqual(numbers);
    expect(got[299]).toMatchObject({ topic: 'open/many', number: 300, index, position: 0 });
    expect(await take(client.events('open/many', { from: got[297].cursor }), 2)).toEqual(got.slice(298));
    const waiting = events.next();
    stop.abort();
    expect([await waiting, faults]).toEqual([{ done: true }, []]);
  });

  test('begins "now" after the newest event, though a member says that there is none', async () => {
    await emit('open/now', 'old');
    const lie: Lie = ({ url, truth }) => (url.searchParams.get('from') === 'now' ? { events: [] } : truth());
    const { client, liar } = await deceived(lie);
    const next = take(client.events('open/now', { from: 'now' }), 1);
    await until(() => liar.asked.filter((route) => route === 'events').length === 2);
    await emit('open/now', 'new');
    expect(valuesOf(await next)).toEqual(['new']);
  });

  test('does not take "now" from a liar alone while the others are unreachable', async () => {
    const [, , { cursor }] = await take(user(reach()).client.events('open/three'), 3);
    const failed = new Set<string>();
    const stop = new AbortController();
    let begunAt: string;
    const flaky = async (url: string, init) => {
      const { origin, searchParams } = new URL(url);
      const from = searchParams.get('from');
      if (from === 'now' && origin === stage.urls.p1) return Response.json({ events: [] });
      if (from === 'now' && !failed.has(origin)) {
        failed.add(origin);
        throw new TypeError('fetch failed');
      }
      if (from !== null && from !== 'now') {
        begunAt = from;
        stop.abort();
      }
      return withoutHints(url, init);
    };
    const { client } = user({ ...reach(), fetch: flaky });
    await client.events('open/three', { from: 'now', signal: stop.signal }).next();
    expect(begunAt).toBe(cursor);
  });

  const edited =
    (edit): Lie =>
    async ({ truth }) => {
      const page = await truth();
      return { ...page, events: edit(page.events) };
    };
  const skipping: Lie = async ({ truth }) =>
    truth(`${PATH}?topic=open/three&from=${(await truth()).events[0].cursor}`);

  test.each<[string, Lie]>([
    ['leaves out the middle', edited(([a, , c]) => [{ ...a, number: 2 }, c])],
    ['swaps two', edited(([a, b, c]) => [{ ...b, number: 1 }, a, c])],
    ['changes a value', edited(([a]) => [{ ...a, value: 'z' }])],
    ['changes an index', edited(([a, ...rest]) => [{ ...a, index: 1 }, ...rest])],
    ['invents one', edited((all) => [...all, all[0]])],
    ['sends garbage', edited(() => [null, 7])],
    ['proves a later page', skipping],
    ['proves another topic', ({ truth }) => truth(`${PATH}?topic=open/other`)],
    [
      'says that the first is no longer kept',
      async (asked) => {
        const page = await skipping(asked);
        page.proof.head.first = 2;
        return page;
      },
    ],
  ])('names a member that %s, and gets all events', async (_, lie) => {
    const { client, named } = await deceived(lie);
    expect(valuesOf(await take(client.events('open/three'), 3))).toEqual(['a', 'b', 'c']);
    expect(named()).toEqual(['p1 lied']);
  });

  test('names a member that skips the event after a cursor', async () => {
    const [{ cursor }] = await take(user(reach()).client.events('open/three'), 1);
    const { client, named } = await deceived(skipping);
    expect(valuesOf(await take(client.events('open/three', { from: cursor }), 1))).toEqual(['b']);
    expect(named()).toEqual(['p1 lied']);
  });

  test.each<[string, Lie, string]>([
    ['falls silent', () => undefined, 'silent'],
    ['says that nothing is new', () => ({ events: [] }), 'silent'],
    [
      'says that the cursor is void',
      ({ response }) => void response.writeHead(400).end('{"code":"ERR_CURSOR","detail":"no"}'),
      'stale',
    ],
  ])('gets the newest event from the others if a member %s', async (_, lie, kind) => {
    const { client, named } = await deceived(lie, { patienceMs: kind === 'silent' ? 100 : 60_000 });
    expect(valuesOf(await take(client.events('open/other'), 1))).toEqual(['x']);
    expect(named()).toContain(`p1 ${kind}`);
  });

  test('keeps waiting after all members have had nothing new, and its other calls go on', async () => {
    let polls = 0;
    const hurried = (url: string, init) => {
      if (url.includes('topic=open%2Flate')) polls += 1;
      return withoutHints(url.replace('wait=20000ms', url.includes('late') ? 'wait=0ms' : '$&'), init);
    };
    const { client } = user({ ...reach(), fetch: hurried, patienceMs: 50 });
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    for (let i = 0; i < 16; i += 1) void client.events('open/never', { signal: stop.signal }).next();
    const next = take(client.events('open/late'), 1);
    await until(() => polls > 8);
    await client.submit({ add: 1, emit: [['open/late', 1]] });
    expect(valuesOf(await next)).toEqual([1]);
  });

  test('refuses bad input, a cursor of another topic, and a hidden topic', async () => {
    const { client } = user(reach());
    for (const args of [['a b'], ['a', { from: '1' }], ['a', { form: 'now' }]])
      expect(() => client.events(...args)).toThrow(expect.objectContaining({ code: 'ERR_USAGE' }));
    const [{ cursor }] = await take(client.events('open/other'), 1);
    expect(await rejection(client.events('open/three', { from: cursor }).next())).toMatchObject({
      code: 'ERR_CURSOR',
    });
    expect((await rejection(client.events('secret').next())).message).toContain('does not show this topic');
  });

  test('gets the shown events of its command, and no false ones', async () => {
    const command = {
      add: 1,
      emit: [
        ['secret', 1],
        ['open/paid', 2],
      ],
    };
    const outcome = await user(reach()).client.submit(command);
    expect(outcome.events).toEqual([{ topic: 'open/paid', value: 2 }]);
    const trust = { cluster: serializeClusterDefinition(stage.cluster) };
    expect(verifyOutcome(outcome.receipt, { ...outcome, ...trust }).hiddenEvents).toBe(1);
    const commands: Lie = async ({ truth }) => ({
      ...(await truth()),
      events: [{ topic: 'open/paid', value: 3 }],
    });
    const { client, named } = user(reach({ p0: (await liarBefore(stage.urls.p0, { commands })).url }));
    await client.submit(command);
    expect(named()).toEqual(['p0 lied']);
  });
});

test('a public listener shows no topic by default, and refuses a bad list', async () => {
  const listener = await servePublic(stage.nodes[0], { listen: '127.0.0.1:0' });
  onTestFinished(() => listener.close());
  expect((await fetch(`http://${listener.address}${PATH}?topic=open/three`)).status).toBe(403);
  for (const topics of ['paid', ['*/paid'], ['']])
    await expect(servePublic(stage.nodes[0], { listen: '127.0.0.1:0', topics })).rejects.toMatchObject({
      code: 'ERR_CONFIG',
    });
});

test.each([
  '',
  'topic=a%0Ab',
  'topic=open/three&from=3',
  'topic=open/three&form=now',
  `topic=open/three&from=9-${'0'.repeat(16)}`,
])('all routes refuse "%s"', async (query) => {
  for (const url of [http + PATH, `${http}${PATH}/stream`, stage.urls.p0 + PATH])
    expect((await patientFetch(`${url}?${query}`)).status).toBe(400);
});

test('a stream from "now" misses nothing across a reconnection, and values stay on their line', async () => {
  const open = async (headers = {}) =>
    (await fetch(`${http}${PATH}/stream?topic=private&from=now`, { headers })).body.pipeThrough(
      new TextDecoderStream(),
    );
  const readUntil = async (stream, end: string) => {
    let text = '';
    for await (const piece of stream) {
      text += piece;
      if (text.includes(end)) break;
    }
    return text;
  };
  await emit('private', 'before');
  const [, id] = /^id: (.+)/.exec(await readUntil(await open(), '\n\n'));
  await emit('private', 'away\n\ndata: 1');
  const stream = await open({ 'Last-Event-ID': id });
  await emit('private', 'pushed');
  const lines = (await readUntil(stream, 'pushed')).match(/(?<=^data: ).*/gm);
  expect(valuesOf(lines.map((line) => JSON.parse(line)))).toEqual(['away\n\ndata: 1', 'pushed']);
});

test('`state events` prints, continues and follows', async () => {
  const events = (...args: string[]) => quorumcast(['state', 'events', ...args, '--http', http]);
  const all = jsonLines((await events('open/three', '--no-follow', '--json')).stdout);
  expect(valuesOf(all)).toEqual(['a', 'b', 'c']);
  expect((await events('open/three', '--from', all[0].cursor, '-n', '1')).stdout).toBe(
    `${all[1].cursor}  "b"\n`,
  );
  const [followed] = await Promise.all([events('printed', '-n', '1'), emit('printed', '\u009b2J')]);
  expect(followed.stdout).toMatch(/^1-[ -~]+\n$/);
  expect((await events('printed', '--from', all[0].cursor)).stderr).toContain('ERR_CURSOR');
});

test('`verify` checks the events of an outcome and of a page', async () => {
  const cwd = await temporaryFolder();
  await writeFile(join(cwd, 'cluster.json'), serializeClusterDefinition(stage.cluster));
  const verify = async (text: string) => {
    await writeFile(join(cwd, 'proof.json'), text);
    return quorumcast(['verify', 'proof.json', '--cluster', 'cluster.json'], { cwd });
  };
  const outcome = JSON.stringify(await emit('open/proven', 'yes'));
  const page = await (await patientFetch(`${stage.urls.p2}${PATH}?topic=open/proven`)).text();
  for (const text of [outcome, page]) {
    expect((await verify(text)).stdout).toMatch(/ {2}event .*"yes"/);
    expect((await verify(text.replace('"value":"yes"', '"value":"no"'))).code).toBe(1);
    expect((await verify(text.replace('"value":"yes"', '$&,"paid":true'))).code).toBe(1);
  }
});
