import { setTimeout } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { createClient } from '../../../src/client.ts';
import { Directory } from '../../../src/clusters/client/directory.ts';
import { rejection, user } from '../../kit/client.ts';
import { namesOf, nextEpoch, recovery, SampleRecord, textOf } from '../../kit/proof.ts';
import { atFirst, down, except, first, KEY, member, NOW } from './scripted.ts';

const urlOf = (name: string): string => `https://${name}.example`;
const urlsOf = (names) => new Map(names.map((name) => [name, urlOf(name)]));
const [OLD, NEW] = [namesOf(first), ['vandelay', 'wayne', 'xanadu', 'yoyodyne']];
const second = nextEpoch(first, { urls: urlsOf(OLD) });
const third = nextEpoch(second, { add: NEW, without: OLD, urls: urlsOf(NEW) });
const hung = () => new Promise<Response>(() => undefined);

/** The members of the last of these epochs, by the first label of their hosts. */
function membersOf(...epochs) {
  const shown = (name) => member({ epochs: [first, ...epochs], name, value: epochs.length + 1 });
  return Object.fromEntries(namesOf(epochs.at(-1)).map((name) => [name, shown(name)]));
}

/** A client that learns URLs. `requests` says which `fetch` has asked which host. */
function learner(hosts, given: string[], options = {}) {
  const requests = [];
  const fetchAs = (kind) => async (text, init) => {
    const url = new URL(text);
    const host = url.hostname.split('.')[0];
    requests.push({ kind, host, path: url.pathname, init });
    return (hosts[host] ?? down)(url, init);
  };
  const fetches = { fetch: fetchAs('given'), learnUrls: { fetch: fetchAs('learned') } };
  const urls = given.map(urlOf);
  return {
    requests,
    ...user({ digest: toHex(second.digest), urls, clock: () => NOW, ...fetches, ...options }),
  };
}

describe('a client that learns URLs', () => {
  test('needs one URL for a query, and keeps its own fetch and cookies from the others', async () => {
    const { client, requests } = learner(membersOf(second), ['acme']);
    expect((await client.query('any')).members).toHaveLength(2);
    for (const { kind, host, init } of requests) {
      const expected = host === 'acme' ? ['given', undefined] : ['learned', 'omit'];
      expect([kind, init.credentials, init.redirect]).toEqual([...expected, 'manual']);
    }
  });

  test('is opt-in', async () => {
    const { client, requests } = learner(membersOf(second), ['acme'], { learnUrls: undefined });
    await client.get(KEY);
    expect(new Set(requests.map(({ host }) => host))).toEqual(new Set(['acme']));
    expect(client.memory()).not.toContain('urls');
    for (const learnUrls of ['yes', null, {}, { fetch, token: 'x' }])
      expect(() => createClient({ digest: toHex(first.digest), urls: [urlOf('a')], learnUrls })).toThrow(
        'learnUrls',
      );
  });

  test('gets past a first URL that withholds a later definition', async () => {
    const next = nextEpoch(second, { add: ['wayne'], without: ['acme'], urls: urlsOf(['wayne']) });
    const { client, requests } = learner({ ...membersOf(second), ...membersOf(second, next) }, ['acme']);
    expect(await client.get(KEY)).toMatchObject({ epoch: 3 });
    requests.length = 0;
    await client.submit(1);
    await client.query('any');
    expect(requests.map(({ host }) => host)).not.toContain('acme');
  });

  test('follows no URL of a definition that lacks its approvals', async () => {
    const forged = nextEpoch(second, { add: NEW, without: OLD, urls: urlsOf(NEW), approvers: ['acme'] });
    const hosts = { ...membersOf(second), acme: member({ epochs: [first, second, forged] }) };
    const { client, requests } = learner(hosts, ['acme']);
    expect(await client.get(KEY)).toMatchObject({ epoch: 2 });
    expect(requests.filter(({ host }) => NEW.includes(host))).toEqual([]);
  });

  test('notices a fork that its first URL shows with retired keys', async () => {
    const hosts = { ...membersOf(second, nextEpoch(second)), ...membersOf(second, third) };
    expect((await rejection(learner(hosts, ['wayne']).client.get(KEY))).cause.reason).toBe('fork');
  });

  /** Retired members still answer with their old keys. The given URL shows the first definition, and is then `troubled`. */
  function amongRetired(troubled, options = {}) {
    const hosts = { ...membersOf(second), ...membersOf(second, third) };
    const { wayne } = hosts;
    const later = troubled(wayne);
    hosts.wayne = (url, init) => {
      const areRetiredAsked = found.requests.some(({ host }) => OLD.includes(host));
      return (areRetiredAsked ? later : wayne)(url, init);
    };
    const found = learner(hosts, ['wayne'], { patienceMs: 1, ...options });
    return found.client;
  }
  const slow = (honest) => (url, init) => setTimeout(30).then(() => honest(url, init));

  test.each([
    ['is slow', slow],
    ['loses a request', (honest) => atFirst(1, down, honest)],
  ])('does not believe retired members because its given URL %s', async (_, troubled) => {
    expect(await amongRetired(troubled).query('any')).toMatchObject({ epoch: 3 });
  });

  test('fails if its given URL goes down before it has shown its epoch', async () => {
    const client = amongRetired(() => down, { timeoutMs: 1_000 });
    const error = await rejection(client.query('any'));
    expect(error).toMatchObject({ retryable: true, message: expect.stringContaining(urlOf('wayne')) });
    // Otherwise the next visit would begin with the retired members.
    expect(JSON.parse(client.memory()).memory.epoch).toBeUndefined();
  });

  test('does not wait for its timeout if the hosts of earlier members hang, nor blame them', async () => {
    const hosts = { ...Object.fromEntries(OLD.map((name) => [name, hung])), ...membersOf(second, third) };
    const { client, faults } = learner(hosts, ['wayne'], { patienceMs: 20 });
    expect(await client.query('any')).toMatchObject({ epoch: 3 });
    expect(faults.filter((fault) => OLD.includes(fault.member))).toEqual([]);
  });

  test.each([
    ['a command', (client, signed) => client.send(signed)],
    ['a query', (client) => client.query('any')],
  ])('takes %s in flight to the new members', async (_, call) => {
    const hosts = { ...membersOf(second), shop: membersOf(second).acme };
    const { client } = learner(hosts, ['shop'], { patienceMs: 20 });
    const signed = await client.sign(1);
    Object.assign(hosts, Object.fromEntries(OLD.map((name) => [name, down])), membersOf(second, third));
    hosts.shop = hosts.wayne;
    expect(await call(client, signed)).toMatchObject({ result: 3, epoch: 3 });
  });

  test('finds the members by its memory when its given URL is gone, unless the digest is another', async () => {
    const before = learner({ ...membersOf(second, third), acme: membersOf(second, third).wayne }, [
      'acme',
    ]).client;
    await before.get(KEY);
    const [hosts, memory] = [membersOf(second, third), before.memory()];
    expect(await learner(hosts, ['acme'], { memory }).client.query('any')).toMatchObject({ epoch: 3 });
    const other = learner(hosts, ['acme'], { memory, digest: toHex(third.digest), timeoutMs: 20 });
    expect(await rejection(other.client.get(KEY))).toMatchObject({ code: 'ERR_UNREACHABLE' });
  });

  test('says that the cluster was recovered, if only its given URL is left', async () => {
    const recovered = recovery(new SampleRecord(5), second, 5, NEW);
    const wayne = except(
      '/3/cluster.json',
      () => new Response(textOf(recovered)),
      membersOf(second, third).wayne,
    );
    const error = await rejection(learner({ wayne }, ['wayne']).client.get(KEY));
    expect(error).toMatchObject({ code: 'ERR_UNVERIFIED', cause: { reason: 'recovered' } });
  });
});

describe('the directory', () => {
  const directoryOf = (...given: string[]) => new Directory(given.map((url) => [url, url]));

  test.each([
    ['https://b.example/bank', 'https://a.example', true],
    ['https://10.example', 'https://a.example', true],
    ['https://[2001:db8::1]', 'https://a.example', true],
    ['http://b.example', 'http://a.example', false],
    ['https://user@b.example', 'https://a.example', false],
    ['https://b.example/x/..', 'https://a.example', false],
    ['https://b.example?', 'https://a.example', false],
    ['ftp://localhost', 'http://localhost', false],
    ['http://127.0.0.1:7581', 'http://localhost:7580', true],
    ['http://127.0.0.1:7581', 'https://a.example', false],
    ['https://localhost', 'https://a.example', false],
    ['https://x.localhost', 'https://a.example', false],
    ['https://2130706433', 'https://a.example', false],
    ['https://[::ffff:7f00:1]', 'https://a.example', false],
    ['https://[fd00::1]', 'https://a.example', false],
    ['https://192.168.0.1', 'https://a.example', false],
    ['https://172.20.0.1', 'http://127.0.0.1', false],
    ['https://10.0.0.2', 'https://10.0.0.1', true],
    ['http://10.0.0.2', 'http://10.0.0.1', false],
  ])('%s, given %s: %s', (url, given, isFollowed) => {
    expect(directoryOf(given).mayFollow(url)).toBe(isFollowed);
  });

  test.each([
    { named: [], given: ['x', 'y'], hosts: ['x', 'y'], doubles: 0 },
    { named: ['acme'], given: ['acme', 'x'], hosts: ['acme', 'x'], doubles: 0 },
    { named: ['acme'], given: ['x', 'y'], hosts: ['acme', 'x', 'y'], doubles: 1 },
    { named: OLD.slice(0, 3), given: ['x'], hosts: OLD.slice(0, 3), doubles: 0 },
  ])(
    'with URLs for $named and $given given, no liar counts twice unnoticed',
    ({ named, given, hosts, doubles }) => {
      const roster = directoryOf(...given.map(urlOf)).rosterOf(nextEpoch(first, { urls: urlsOf(named) }));
      expect([roster.urls.map(([, url]) => url).sort(), roster.doubles]).toEqual([hosts.map(urlOf), doubles]);
    },
  );

  test('a named URL stands in for a member that has none, and yields to that of the definition', () => {
    const directory = new Directory([
      ['acme', urlOf('x')],
      ['globex', urlOf('y')],
    ]);
    expect(directory.rosterOf(nextEpoch(first, { urls: urlsOf(['acme']) }))).toEqual({
      urls: [
        ['globex', urlOf('y')],
        ['acme', urlOf('acme')],
      ],
      doubles: 0,
    });
  });
});
