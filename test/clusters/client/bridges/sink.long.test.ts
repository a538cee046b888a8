import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { describe, expect, test } from 'vitest';
import { replicate } from '../../../../src/index.ts';
import { sinkToPostgres } from '../../../../src/postgres.ts';
import {
  following,
  MESSAGES,
  orderAt,
  postgresForFile,
  recovered,
  served,
  steadily,
} from '../../../kit/bridges.ts';
import { begin, jsonLines, quorumcast } from '../../../kit/cli.ts';
import { EpochCluster, freePorts, moved, NAMES } from '../../../kit/epochs.ts';
import { afterwards, TestCluster, until } from '../../../kit/node.ts';
import { PASSWORD } from '../../../kit/servers.mjs';

const postgres = postgresForFile();
const LAST = 'select max(index)::int from quorumcast.messages';

/** Writes what the command says: a key with a value, or a key alone, which deletes it. */
const STORE = {
  name: 'store',
  fractions: true,
  initial: (tx) => tx.put(['first'], 1),
  transact(tx, writes) {
    for (const [key, ...value] of writes) value.length === 0 ? tx.delete(key) : tx.put(key, value[0]);
  },
};

/** More accounts than a page has. Every command moves money between many of them. */
const ACCOUNTS = 3_000;
const BANK = {
  name: 'bank',
  initial(tx) {
    for (let i = 0; i < ACCOUNTS; i += 1) tx.put(['balance', i], 100);
  },
  transact(tx, { from, count }) {
    for (let i = 0; i < count; i += 1) {
      const [one, other] = [
        ['balance', (from + i) % ACCOUNTS],
        ['balance', (from + 7 * i + 1_501) % ACCOUNTS],
      ];
      tx.put(one, tx.get(one) - 1);
      tx.put(other, tx.get(other) + 1);
    }
  },
};

async function alone(options = {}) {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll(options);
  return { node, member: await served(node) };
}

const stateOf = (machine) => machine.list({ limit: 10_000 }).map(({ key, value }) => [key, value]);

describe.runIf(postgres.isThere)('the sink', () => {
  test('writes each message once through kill -9, a crash of the database, a rival, and another member and epoch', async () => {
    const { url, pool, rows, value } = await postgres.database();
    const stage = await EpochCluster.make(NAMES, true);
    const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
    const members = await Promise.all(nodes.map((node) => served(node)));
    const stopLoad = steadily((i) =>
      nodes[i % 4].broadcastMany([`a${i}`, `b${i}`, `c${i}`], { waitFor: 'ordered' }),
    );
    const grows = async (what: string) => {
      const index = nodes[0].status().order?.ordered ?? 0;
      await until(what, async () => (await value(LAST)) > index);
    };
    const first = begin(['sink', 'postgres', url, '--http', members[0]]);
    afterwards(() => first.child.kill('SIGKILL'));
    await grows('the command writes');
    await postgres.restart();
    await grows('it outlasts the database');
    const rival = following(sinkToPostgres, pool, { member: members[1] });
    await grows('one of both writes');
    first.child.kill('SIGKILL');
    expect((await first.result).stderr).not.toContain(PASSWORD);
    await nodes[0].changeEpoch(moved(stage));
    await until('the epoch changes', () => nodes.every(({ cluster }) => cluster.epoch === 2));
    await grows('the rival goes on');
    await rival.stop();
    await stopLoad();
    const { index } = await (await nodes[2].broadcast('the end')).ordered();

    const last = await quorumcast(['sink', 'postgres', url, '--http', members[2], '--no-follow', '--json']);
    expect(jsonLines(last.stdout).at(-1)).toEqual({ event: 'done', index, machines: {} });
    expect(await rows(MESSAGES)).toEqual(await orderAt(nodes[2]));
    const consumer = await value('select consumer from quorumcast.position');
    expect(nodes[2].consumers()).toMatchObject([{ name: consumer, lag: 0 }]);
  });

  test('keeps any bytes whole, with a single client, and copies a dropped table again', async () => {
    const { url, rows } = await postgres.database();
    const { node, member } = await alone();
    const payloads = [
      Buffer.of(0),
      Buffer.of(0xc3, 0x28, 0),
      '',
      "'); drop table quorumcast.position; --",
      '\\x00{"a",NULL}',
    ];
    await node.broadcastMany([...payloads, ...[1, 2, 3].map((fill) => Buffer.alloc(1_048_576, fill))], {
      waitFor: 'ordered',
    });
    const client = new pg.Client(url);
    await client.connect();
    afterwards(() => client.end());
    for (const _ of ['first', 'again']) {
      expect(await sinkToPostgres(client, { member, follow: false })).toEqual({ index: 8, machines: {} });
      expect(await rows(MESSAGES)).toEqual(await orderAt(node));
      await rows('drop table quorumcast.messages');
    }
  });

  test('stops at another cluster of the same name, and at a gap unless it may skip that', async () => {
    const { url, pool, rows } = await postgres.database();
    const { node, member } = await alone({ limits: { backlogMessages: 16 } });
    await node.broadcast('kept', { waitFor: 'ordered' });
    await sinkToPostgres(pool, { member, follow: false });
    const stranger = await quorumcast(['sink', 'postgres', url, '--http', (await alone()).member]);
    expect(stranger).toMatchObject({
      code: 78,
      stderr: expect.stringContaining('belongs to another cluster'),
    });

    while (node.status().storage.first < 20)
      await node.broadcastMany(Array(8).fill('lost'), { waitFor: 'ordered' });
    const stopped = await quorumcast(['sink', 'postgres', url, '--http', member]);
    expect(stopped.code).toBe(1);
    expect(stopped.stderr).toContain('ERR_GAP  a gap: the database needs the messages 2 to');
    expect(await rows(MESSAGES)).toHaveLength(1);
    const skipped = await quorumcast([
      'sink',
      'postgres',
      url,
      '--http',
      member,
      '--no-follow',
      '--skip-gap',
    ]);
    const [, last] = /.* to (\d+) are skipped/s.exec(skipped.stderr);
    const indexes = (await rows(MESSAGES)).map(([index]) => index);
    expect([indexes[0], indexes.at(-1)]).toEqual([1, node.status().order.ordered]);
    expect(indexes.filter((index) => index > last)).toHaveLength(indexes.at(-1) - last);
  });

  test('lets sinks that start together write each page once', async () => {
    const { pool, rows } = await postgres.database();
    const { node, member } = await alone();
    await node.broadcastMany(Array(40).fill('x'.repeat(200_000)), { waitFor: 'ordered' });
    let written = 0;
    const onEvent = (event) => {
      written += event.rows ?? 0;
    };
    await Promise.all([1, 2, 3].map(() => sinkToPostgres(pool, { member, follow: false, onEvent })));
    expect([written, await rows('select count(*)::int from quorumcast.messages')]).toEqual([40, [[40]]]);
  });

  test('goes on at a member that has missed a change with a quorum', async () => {
    const { pool, rows, value } = await postgres.database();
    const stage = await EpochCluster.make(NAMES, true, undefined, 'quorum');
    const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
    const copy = async (node) => sinkToPostgres(pool, { member: await served(node), follow: false });
    await nodes[3].broadcast('before', { waitFor: 'certified' });
    await copy(nodes[3]);
    await nodes[3].close();
    await nodes[0].broadcast('missed', { waitFor: 'ordered' });
    await nodes[0].changeEpoch(moved(stage));
    await until('the epoch changes', () => nodes[0].cluster.epoch === 2);
    const back = await stage.start('p3');
    await back.broadcast('after', { waitFor: 'certified' });
    await copy(back);
    expect(await rows(MESSAGES)).toEqual(await orderAt(back));
    expect(back.status().order.ordered).toBe(3);
    const consumer = await value('select consumer from quorumcast.position');
    expect(back.consumers()).toMatchObject([{ name: consumer, lag: 0 }]);
  });

  test('goes on across a recovery, unless it has what the cluster lost: then the guide mends it', async () => {
    const [ahead, behind] = [await postgres.database(), await postgres.database()];
    const stage = await EpochCluster.make(['p0'], true);
    const backup = join(stage.folder, 'backup');
    const old = await stage.start('p0');
    let member = await served(old);
    const copy = ({ pool }) => sinkToPostgres(pool, { member, follow: false });
    await old.broadcast('first', { waitFor: 'certified' });
    await copy(behind);
    await old.broadcast('kept', { waitFor: 'certified' });
    expect(await quorumcast(['backup', backup, '--http', member])).toMatchObject({ code: 0 });
    await old.broadcastMany(['lost', 'same'], { waitFor: 'ordered' });
    await copy(ahead);
    await old.close();

    const node = await recovered(stage, backup);
    member = await served(node);
    const diverged = (text: string) => ({ code: 'ERR_DIVERGED', message: expect.stringContaining(text) });
    await expect(copy(ahead)).rejects.toMatchObject(diverged('order ends at 2'));
    // The last message that the database has is the same again.
    await node.broadcastMany(['other', 'same', 'more'], { waitFor: 'ordered' });
    await expect(copy(ahead)).rejects.toMatchObject(diverged('other messages'));

    const guide = readFileSync(
      new URL('../../../../docs/clusters/guides/postgres.md', import.meta.url),
      'utf8',
    );
    await ahead.pool.query(/begin;\ncreate table lost[^`]*/.exec(guide)[0].replaceAll('5000', '2'));
    for (const database of [ahead, behind]) {
      await copy(database);
      const texts = await database.rows(
        "select convert_from(payload, 'UTF8') from quorumcast.messages order by index",
      );
      expect(texts.flat()).toEqual(['first', 'kept', 'other', 'same', 'more']);
    }
    expect(node.consumers()).toMatchObject([{ lag: 0 }, { lag: 0 }]);

    // Other readers are told too, and the command line builds the cursors of the recovered cluster.
    const tail = (...args) =>
      quorumcast(['tail', '--ordered', '--no-follow', '--raw', '--http', member, ...args]);
    const isVoid = { code: 1, stderr: expect.stringContaining('"o4" is void') };
    expect(await tail('--from', 'o4')).toMatchObject(isVoid);
    expect(await quorumcast(['consumers', 'ack', 'books', 'o4', '--http', member])).toMatchObject(isVoid);
    expect(await tail('--last', '2')).toMatchObject({ stdout: 'same\nmore\n' });
    expect((await tail('--consumer', 'books')).stderr).toContain('has no position');
    expect(await tail('--consumer', 'books', '--from', 'start', '--limit', '2')).toMatchObject({
      stdout: 'other\nsame\n',
    });
    expect(await tail('--consumer', 'books')).toMatchObject({ stdout: 'more\n' });

    // The cursor of a plain object is only its index, which the lost cluster may have reached with other commands.
    await (await replicate(node, { initial: () => ({ n: 0 }), apply: (state) => ++state.n })).submit(null);
    const copyState = () =>
      sinkToPostgres(ahead.pool, { member, machines: 'all', messages: false, follow: false });
    await copyState();
    await ahead.rows(`
      update quorumcast.state set value = '{"n":7}';
      update quorumcast.position set cluster = cluster || '{"epoch":1}' where name like 'state/%'`);
    await copyState();
    expect(await ahead.value('select value from quorumcast.state')).toEqual({ n: 1 });
  });

  test('shows a state at one index at any moment, and then writes only what changes', async () => {
    const { pool, rows, value } = await postgres.database();
    const { node, member } = await alone();
    const bank = await replicate(node, BANK);
    const stopLoad = steadily((i) => bank.submit({ from: 977 * i, count: 1_200 }));
    const sums = new Set();
    const stopLooking = steadily(async () =>
      sums.add(await value('select sum(value::int)::int from quorumcast.state')),
    );
    for (let i = 0; i < 3; i += 1) {
      await sinkToPostgres(pool, { member, machines: ['bank'], messages: false, follow: false });
      sums.add(await value('select sum(value::int)::int from quorumcast.state'));
    }
    await Promise.all([stopLoad(), stopLooking()]);
    expect([...sums].filter((sum) => typeof sum === 'number')).toEqual([100 * ACCOUNTS]);

    const once = async () => {
      const events = [];
      await sinkToPostgres(pool, {
        member,
        machines: 'all',
        follow: false,
        onEvent: (event) => events.push(event),
      });
      expect(await rows('select key, value from quorumcast.state order by id')).toEqual(stateOf(bank));
      return events.find(({ event }) => event === 'state');
    };
    await once();
    await bank.submit({ from: 3, count: 1 });
    expect(await once()).toMatchObject({ keys: 2 });
  });

  test('keeps hostile keys and values as data, and mends the table after changes that the member has forgotten', async () => {
    const { url, rows } = await postgres.database();
    const stage = new TestCluster({ members: 1, ordered: true });
    const dataDir = join(stage.folder, 'p0');
    const copy = async (node) => {
      const ran = await quorumcast([
        'sink',
        'postgres',
        '--machine',
        url,
        '--no-follow',
        '--http',
        await served(node),
      ]);
      expect(ran).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('quorumcast.state has store at index'),
      });
      return rows('select key, value, exact from quorumcast.state order by id');
    };
    const [node] = await stage.startAll({ dataDir });
    const store = await replicate(node, STORE);
    expect(await copy(node)).toEqual([[['first'], 1, null]]);
    const plain = [
      [[], null],
      [
        [false, -1.5],
        [1e308, 5e-324, 0.1],
      ],
      [['\\u0000'], { '\\ud800': '\\\\u0000', '😀': '\u0001' }],
      [['a\ufffd'], "'); drop schema quorumcast cascade; --"],
    ];
    const odd = [
      [['a\0'], 1],
      [['b'], { 'x\0': '\ud800 \\\0 \udc00' }],
    ];
    await store.submit([...plain, ...odd, [['first']]]);
    const copied = await copy(node);
    expect(copied.filter(([, , exact]) => exact === null).map((row) => row.slice(0, 2))).toEqual(plain);
    expect(
      copied
        .filter(([, , exact]) => exact !== null)
        .map(([key, value, exact]) => [key, value, JSON.parse(exact)]),
    ).toEqual([
      [['a\ufffd'], 1, odd[0]],
      [['b'], { 'x\ufffd': '\ufffd \\\ufffd \ufffd' }, odd[1]],
    ]);

    await store.submit([[[]], [['a\0']], [['b']], [['z'], 2]]);
    await node.close();
    const [again] = await stage.startAll({ dataDir });
    const expected = stateOf(await replicate(again, STORE));
    expect((await copy(again)).map((row) => row.slice(0, 2))).toEqual(expected);
  });

  test('follows a plain object into its migration to keys', async () => {
    const { pool, rows } = await postgres.database();
    const stage = new TestCluster({ members: 1, ordered: true });
    const [node] = await stage.startAll({ dataDir: join(stage.folder, 'p0') });
    const plain = { initial: () => ({ seen: [] }), apply: (state, name) => state.seen.push(name) };
    const keyed = {
      transact: () => {},
      migrate: (tx, _, { state }) => void state.seen.map((name) => tx.put([name], true)),
    };
    const before = await replicate(node, plain);
    const sink = following(sinkToPostgres, pool, { member: await served(node), machines: 'all' });
    const shows = (expected) => async () =>
      JSON.stringify(await rows('select key, value from quorumcast.state').catch(() => [])) ===
      JSON.stringify(expected);
    await before.submit('anna');
    await until('the object is there', shows([[[], { seen: ['anna'] }]]));
    await before.close();
    await replicate(node, { versions: { 1: plain, 2: keyed } });
    await until('the keys are there', shows([[['anna'], true]]));
    await sink.stop();
  });

  test('names what is wrong with the database, and never its password', async () => {
    const { url } = await postgres.database("encoding 'LATIN1' template template0");
    const { node, member } = await alone();
    await replicate(node, STORE);
    const cases = [
      [url.replace(PASSWORD, 'wrong-horse'), 'password authentication failed'],
      [url.replace(/d\d+$/, PASSWORD), 'database "***" does not exist'],
      [url.replace(/:\d+\//, `:${(await freePorts(1))[0]}/`), 'no connection to PostgreSQL'],
      [url, 'a state needs UTF8'],
    ];
    for (const [given, complaint] of cases) {
      const { code, stdout, stderr } = await quorumcast([
        'sink',
        'postgres',
        given,
        '--http',
        member,
        '--machine',
      ]);
      expect(stderr).toContain(complaint);
      expect(code).not.toBe(0);
      expect(stdout + stderr).not.toContain('horse');
    }
  });
});
