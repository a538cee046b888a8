// What happens around the bridges: tables that lose rows, copied databases, proxies, and ways to connect.
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { replicate } from '../../../../src/index.ts';
import { relayOutbox, sinkToPostgres } from '../../../../src/postgres.ts';
import { following, MESSAGES, orderAt, postgresForFile, served } from '../../../kit/bridges.ts';
import { quorumcast } from '../../../kit/cli.ts';
import { freePorts } from '../../../kit/epochs.ts';
import { afterwards, TestCluster, until } from '../../../kit/node.ts';

const postgres = postgresForFile({ tls: true });
const KEYS = 'select count(*)::int from quorumcast.state';
const STORE = {
  name: 'store',
  transact(tx, { put = [], remove = [] }) {
    for (const key of put) tx.put([key], key);
    for (const key of remove) tx.delete([key]);
  },
};

async function scene() {
  const database = await postgres.database();
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  const member = await served(node);
  /** Runs the sink to its end, and returns its events. */
  const sink = async (options = {}, pool = database.pool) => {
    const events = [];
    await sinkToPostgres(pool, { member, follow: false, onEvent: (event) => events.push(event), ...options });
    return events;
  };
  return { ...database, node, member, sink };
}

/** Serves a member under /qc, and takes bodies up to `limit.bytes`. */
async function proxied(member: string, limit: { bytes: number }): Promise<string> {
  const server = createServer((incoming, outgoing) => {
    const { url, method, headers } = incoming;
    if (!url.startsWith('/qc/')) return outgoing.writeHead(404).end();
    if (Number(headers['content-length']) > limit.bytes)
      return incoming.resume().on('end', () => outgoing.writeHead(413).end('<h1>too large</h1>'));
    const passed = request(member + url.slice(3), { method, headers }, (answer) =>
      answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers)),
    );
    incoming.pipe(passed.on('error', () => outgoing.destroy()));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  afterwards(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}/qc/`;
}

describe.runIf(postgres.isThere)('a bridge', () => {
  test('mends a state that has lost rows, at a start and while it follows', async () => {
    const { node, member, pool, rows, value, sink } = await scene();
    const store = await replicate(node, STORE);
    const options = { machines: 'all', messages: false };
    await store.submit({ put: [1, 2, 3, 4] });
    await sink(options);
    // The count of rows follows new, changed and deleted keys, so a whole table is not compared.
    await store.submit({ put: [4, 5, 6], remove: [1, 9] });
    expect(await sink(options)).toMatchObject([{ event: 'state' }]);
    expect((await sink(options)).filter(({ keys }) => keys !== 0)).toEqual([]);
    for (const loss of ['truncate quorumcast.state', "delete from quorumcast.state where value = '3'"]) {
      await rows(loss);
      expect(await sink(options)).toMatchObject([{ event: 'warning' }, { event: 'state', keys: 5 }]);
      expect(await value(KEYS)).toBe(5);
    }
    following(sinkToPostgres, pool, { member, ...options });
    for (const [at, loss] of [
      'select',
      'truncate quorumcast.state',
      'delete from quorumcast.state',
    ].entries()) {
      await rows(loss);
      await store.submit({ put: [10 + at] });
      await until('the table is whole', async () => (await value(KEYS)) === 6 + at);
    }
  });

  test('stops at truncated messages, and goes on after deleted ones', async () => {
    const { node, member, pool, rows, value, sink } = await scene();
    const send = (text: string) => node.broadcast(text, { waitFor: 'ordered' });
    await send('one');
    const stopped = sinkToPostgres(pool, { member }).catch((error) => error);
    await until(
      'it follows',
      async () => (await value('select count(*)::int from quorumcast.messages')) === 1,
    );
    await rows('truncate quorumcast.messages');
    await send('two');
    const { code, message, hint } = await stopped;
    expect([code, message]).toEqual(['ERR_GAP', expect.stringContaining('lacks the messages 1 to 1')]);
    await expect(sink()).rejects.toMatchObject({ code });
    await rows(/"(.*)"/.exec(hint)[1]);
    await sink();
    await rows('vacuum full quorumcast.messages');
    await sink();
    expect(await rows(MESSAGES)).toEqual(await orderAt(node));

    await rows('delete from quorumcast.messages');
    await send('three');
    expect(await sink()).toEqual([{ event: 'messages', index: 3, rows: 1 }]);
    await rows('truncate quorumcast.messages');
    expect(await sink({ skipGap: true })).toEqual([{ event: 'skipped', from: 1, to: 3 }]);
    expect(await sink()).toEqual([]);
  });

  test('takes over the tables of an earlier release without owning them, and gives a copy its own consumer', async () => {
    const { url, node, rows, sink } = await scene();
    const store = await replicate(node, STORE);
    await store.submit({ put: [1, 2] });
    await sink({ machines: 'all' });
    const sinks = () => node.consumers().filter(({ name }) => name.startsWith('postgres-'));
    const [original] = sinks();
    await rows(`
      update quorumcast.position set cluster = cluster - 'notes';
      delete from quorumcast.state where value = '1';
      create role writer login password 'writer';
      grant usage on schema quorumcast to writer;
      grant select, insert, update, delete on all tables in schema quorumcast to writer`);
    const events = await sink({ machines: 'all' }, postgres.poolOf(url.replace(/app:.*@/, 'writer:writer@')));
    expect(events.filter(({ event }) => event !== 'messages')).toMatchObject([{ event: 'state', keys: 2 }]);
    const consumers = sinks();
    expect(consumers).toMatchObject([{ name: original.name }]);

    // A running machine could order a message of its own after the last run of the sink.
    await store.close();
    const copy = await postgres.copyOf(url);
    await node.broadcast('later', { waitFor: 'ordered' });
    const [warning] = await sink({}, copy.pool);
    expect(warning).toMatchObject({ event: 'warning', hint: expect.stringContaining(original.name) });
    expect(sinks()).toMatchObject([{ name: original.name, cursor: consumers[0].cursor }, { lag: 0 }]);
  });

  test('keeps its consumer over a failover, and takes another in a recovered backup', async () => {
    const { node, member, pool, value, sink } = await scene();
    const sinks = () => node.consumers().filter(({ name }) => name.startsWith('postgres-'));
    const send = () => node.broadcast('one more', { waitFor: 'ordered' });
    const hasAll = async () =>
      (await value('select max(index)::int from quorumcast.messages')) === node.status().order.ordered;
    await send();
    const { events, stop } = following(sinkToPostgres, pool, { member });
    await until('it follows', hasAll);
    const meanwhile = async () => {
      await send();
      await until('it waits', () => events.some(({ event }) => event === 'waiting'));
    };
    await postgres.restart({ asBackup: true, meanwhile });
    await until('it goes on', hasAll);
    await stop();
    expect(await sink()).toEqual([]);
    expect(sinks()).toHaveLength(1);

    await postgres.restart({ asBackup: true });
    await send();
    expect((await sink()).filter(({ event }) => event === 'warning')).toHaveLength(1);
    expect(sinks()).toMatchObject([{ lag: 1 }, { lag: 0 }]);
  });

  test('names the row that a proxy refuses, and never calls one refused that was broadcast', async () => {
    const { url, node, member, pool, rows } = await scene();
    const limit = { bytes: 1_000 };
    const front = await proxied(member, limit);
    const relay = () => quorumcast(['outbox', 'postgres', url, '--http', front, '--no-follow']);
    await relay();
    await rows("insert into quorumcast.outbox (payload) values ('a'), ($1), ('b')", Buffer.alloc(2_000));
    expect(await relay()).toMatchObject({
      code: 1,
      stdout: 'rows: 2 broadcast, 1 refused, 0 in doubt\n',
      stderr: expect.stringMatching(/row 2 cannot be broadcast: .* too long for the proxy/),
    });
    await rows('update quorumcast.outbox set error = null, sender = null, claim = null where id = 2');
    expect(await relayOutbox(pool, { member, follow: false })).toMatchObject({ sent: 1 });

    // As after a relay that died between the broadcast and its mark.
    await rows('update quorumcast.outbox set sent_at = null where id = 2');
    expect((await relay()).stderr).toContain('row 2 of the outbox');
    limit.bytes = 10_000;
    expect(await relay()).toMatchObject({ code: 0, stdout: 'rows: 1 broadcast, 0 refused, 0 in doubt\n' });
    expect(node.status().order.ordered).toBe(3);
  });

  test('sends a password only over a bound channel, if the URL demands one', async () => {
    const { url, member, rows } = await scene();
    const { certificate, folder } = postgres.files();
    await rows("create role bound superuser login password 'secret'");
    await rows("create role trusted superuser login password 'secret'");
    const rules = join(folder, 'data/pg_hba.conf');
    const added = 'host all bound 127.0.0.1/32 scram-sha-256\nhost all trusted 127.0.0.1/32 trust\n';
    await postgres.restart({
      meanwhile: async () => writeFileSync(rules, added + readFileSync(rules, 'utf8')),
    });
    const as = (user: string) => url.replace(/\/\/.*@/, `//${user}:secret@`);
    const verified = `host=db.invalid&hostaddr=127.0.0.1&sslrootcert=system`;
    const cases = [
      [as('bound'), 'sslmode=no-verify', 0],
      [as('bound'), verified, 0],
      [as('bound'), 'sslmode=disable', 78],
      [as('trusted'), 'sslmode=no-verify', 78],
      [url, verified, 78],
    ];
    for (const [given, query, expected] of cases) {
      const target = `${given}?channel_binding=require&${query}`;
      const { code, stderr } = await quorumcast(
        ['sink', 'postgres', target, '--http', member, '--no-follow'],
        {
          env: { PGSSLMODE: 'disable', SSL_CERT_FILE: certificate },
        },
      );
      expect([code, stderr.includes('with SCRAM over TLS')], target + stderr).toEqual([
        expected,
        expected !== 0,
      ]);
    }
  });

  test('connects as psql does', async () => {
    const { url, member, node, rows, value, sink } = await scene();
    await sink();
    await rows('alter table quorumcast.messages add column is_encrypted boolean');
    await rows(`
      create function is_encrypted() returns boolean language sql as 'select ssl from pg_stat_ssl where pid = pg_backend_pid()';
      alter table quorumcast.messages alter is_encrypted set default is_encrypted()`);
    const { certificate, folder } = postgres.files();
    const [closed] = await freePorts(1);
    const cases = [
      [url, true],
      [`${url}?sslmode=disable`, false],
      [`${url}?sslmode=no-verify`, true],
      [`${url}?sslmode=require&uselibpqcompat=true`, true],
      [`${url}?sslmode=require`, 'sslmode=no-verify'],
      [`${url}?sslmode=verify-ca&uselibpqcompat=true&sslrootcert=${certificate}`, true],
      [`${url}?sslmode=verify-full&sslrootcert=${certificate}&host=db.invalid&hostaddr=127.0.0.1`, true],
      [url.replace('@', `@127.0.0.1:${closed},`), true],
      [url.replace('127.0.0.1', encodeURIComponent(folder)), false],
      [`${url}?sslmode=verify-full`, 'sslrootcert=FILE'],
      [`${url}?sslmode=verify-full&sslrootcert=${certificate}`, 'name the host as its certificate does'],
    ];
    for (const [given, expected] of cases) {
      await node.broadcast('one more', { waitFor: 'ordered' });
      const { code, stderr } = await quorumcast(['sink', 'postgres', given, '--http', member, '--no-follow']);
      if (typeof expected === 'string')
        expect([code, stderr], given).toEqual([78, expect.stringContaining(expected)]);
      else {
        const isEncrypted = await value('select is_encrypted from quorumcast.messages order by index desc');
        expect([code, isEncrypted, /warn/i.test(stderr)], given + stderr).toEqual([0, expected, false]);
      }
    }
  });
});
