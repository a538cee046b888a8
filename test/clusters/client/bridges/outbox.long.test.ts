import { describe, expect, test } from 'vitest';
import { relayOutbox } from '../../../../src/postgres.ts';
import { following, orderAt, postgresForFile, served } from '../../../kit/bridges.ts';
import { begin, quorumcast } from '../../../kit/cli.ts';
import { EpochCluster, freePorts, moved, NAMES } from '../../../kit/epochs.ts';
import { JSON_TEXTS } from '../../../kit/json-inputs.ts';
import { afterwards, TestCluster, until } from '../../../kit/node.ts';

const postgres = postgresForFile();
const INSERT =
  "insert into quorumcast.outbox (payload) select convert_to(text, 'UTF8') from unnest($1::text[]) as text";
const SENT = 'select count(sent_at)::int from quorumcast.outbox';

const textsAt = async (node) =>
  (await orderAt(node)).map(([, , , hex]) => Buffer.from(hex, 'hex').toString());

async function four() {
  const stage = await EpochCluster.make(NAMES, true);
  const nodes = await Promise.all(NAMES.map((name) => stage.start(name)));
  return { stage, nodes, members: await Promise.all(nodes.map((node) => served(node))) };
}

/** Lets a relay fail at the very moment after its claim (`sender`), or after its broadcast (`sent_at`). */
async function failAfter(step: 'claim' | 'broadcast', { pool, rows }, member: string): Promise<void> {
  if (step === 'broadcast') {
    await rows('alter table quorumcast.outbox add constraint failing check (sent_at is null) not valid');
    await expect(relayOutbox(pool, { member })).rejects.toMatchObject({ code: 'ERR_CONFIG' });
    await rows('alter table quorumcast.outbox drop constraint failing');
    return;
  }
  await fetch(`${member}/v1/drain`, { method: 'POST' });
  const relay = following(relayOutbox, pool, { member });
  await until('the member refuses', () => relay.events.some(({ code }) => code === 'ERR_CLOSED'));
  await relay.stop();
  await fetch(`${member}/v1/drain`, { method: 'DELETE' });
}

describe.runIf(postgres.isThere)('the outbox', () => {
  test('broadcasts JSON byte for byte, also what no command may be', async () => {
    const { pool, rows } = await postgres.database();
    const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
    const options = { member: await served(node), follow: false };
    const texts = JSON_TEXTS.map(([, text]) => text).filter((text) => text.length < 1_000);
    await relayOutbox(pool, options);
    await rows(INSERT, texts);
    await relayOutbox(pool, options);
    expect(await textsAt(node)).toEqual(texts);
  });

  test('broadcasts each row once through kill -9, a crash of the database, rivals and a change of epoch', async () => {
    const { url, pool, rows, value } = await postgres.database();
    const { stage, nodes, members } = await four();
    await relayOutbox(pool, { member: members[0], follow: false });
    const texts: string[] = [];
    const write = async () => {
      const more = Array.from({ length: 1_200 }, (_, i) => `row ${texts.length + i}`);
      texts.push(...more);
      await rows(INSERT, more);
    };
    const busy = async () => {
      const before = texts.length;
      await write();
      await until('some of them are sent', async () => (await value(SENT)) > before);
    };
    const first = begin(['outbox', 'postgres', url, '--http', members[0]]);
    afterwards(() => first.child.kill('SIGKILL'));
    await busy();
    await postgres.restart();
    await until('the database is back', async () => (await value(SENT)) > 0);
    await busy();
    first.child.kill('SIGKILL');
    for (const member of [members[0], members[0], members[1]]) following(relayOutbox, pool, { member });
    await busy();
    await nodes[0].changeEpoch(moved(stage));
    await write();
    await until('all are sent', async () => (await value(SENT)) === texts.length);
    const { index } = await (await nodes[0].broadcast('the end')).ordered();
    expect(index).toBe(texts.length + 1);
    const marked = await rows("select sender, seq::int, encode(payload, 'hex') from quorumcast.outbox");
    const ordered = (await orderAt(nodes[0])).slice(0, -1).map(([, ...rest]) => rest);
    expect(marked.map(String).sort()).toEqual(ordered.map(String).sort());
  });

  test('takes a row that commits late, and passes over those that can never be broadcast', async () => {
    const { url, pool, rows } = await postgres.database();
    const validate = ({ payload }) => payload[0] !== 0x21;
    const [node] = await new TestCluster({ members: 1, limits: { payloadBytes: 1_024 } }).startAll({
      validate,
    });
    const member = await served(node);
    const relay = () => quorumcast(['outbox', 'postgres', url, '--http', member, '--no-follow']);
    await relay();
    const [slow, undone] = [await pool.connect(), await pool.connect()];
    for (const [client, text] of [
      [slow, 'slow'],
      [undone, 'undone'],
    ]) {
      afterwards(() => client.release(true));
      await client.query('begin');
      await client.query(INSERT, [[text]]);
    }
    await rows(INSERT, ['one', 'x'.repeat(1_025), '!invalid', '', 'one']);
    await rows("insert into quorumcast.outbox (payload) values ('\\xff71756f72756dfe01'), ('\\x00c328')");
    const refusing = await relay();
    expect(refusing).toMatchObject({ code: 1, stdout: 'rows: 4 broadcast, 3 refused, 0 in doubt\n' });
    expect(refusing.stderr).toContain('row 4 cannot be broadcast: its 1025 bytes are over the limit of 1024');
    await slow.query('commit');
    await undone.query('rollback');
    expect(await relay()).toMatchObject({ code: 0, stdout: 'rows: 1 broadcast, 0 refused, 0 in doubt\n' });
    expect(await rows('select id::int from quorumcast.outbox where error is not null order by id')).toEqual([
      [4],
      [5],
      [8],
    ]);
    const delivered = [];
    for await (const { payload } of node.deliveries())
      if (delivered.push(Buffer.from(payload).toString('latin1')) === node.status().delivered) break;
    expect(delivered).toEqual(['one', '', 'one', '\0\xc3(', 'slow']);

    const [stranger] = await new TestCluster({ members: 1 }).startAll();
    await expect(relayOutbox(pool, { member: await served(stranger) })).rejects.toMatchObject({
      code: 'ERR_CLUSTER_MISMATCH',
    });
  });

  test('settles rows in doubt at the same member, at another, and after their member has left', async () => {
    const database = await postgres.database();
    const { pool, rows } = database;
    const { stage, nodes, members } = await four();
    const relayAt = (i: number) => relayOutbox(pool, { member: members[i], follow: false });
    const doubt = async (step: 'claim' | 'broadcast', texts: readonly string[]) => {
      await rows(INSERT, texts);
      await failAfter(step, database, members[3]);
    };
    await relayAt(3);
    await doubt('broadcast', ['a', 'a']);
    expect(await relayAt(3)).toMatchObject({ sent: 2, inDoubt: 0 });
    await doubt('broadcast', ['a', 'b']);
    expect(await relayAt(0)).toMatchObject({ sent: 2, inDoubt: 0 });

    // Nothing shows that p3 has not accepted it, and the equal message before the claim proves nothing.
    await doubt('claim', ['b']);
    await rows(INSERT, ['c']);
    expect(await relayAt(0)).toMatchObject({ sent: 1, inDoubt: 1 });
    const [port] = await freePorts(1);
    const next = stage.next({ cards: [stage.card('a9', `127.0.0.1:${port}`)], without: ['p3'] });
    await nodes[0].changeEpoch(next);
    await until('p3 has left', () => nodes.slice(0, 3).every(({ cluster }) => cluster.epoch === 2));
    expect(await relayAt(0)).toMatchObject({ sent: 1, inDoubt: 0 });
    expect(await textsAt(nodes[0])).toEqual(['a', 'a', 'a', 'b', 'c', 'b']);
  });

  test('does not repeat a row whose key and message the member has forgotten', async () => {
    const database = await postgres.database();
    const [node] = await new TestCluster({ members: 1, ordered: true }).startAll({
      limits: { backlogMessages: 16 },
    });
    const member = await served(node);
    await relayOutbox(database.pool, { member, follow: false });
    await database.rows(INSERT, ['once']);
    await failAfter('broadcast', database, member);
    const key = `outbox-${await database.value('select key from quorumcast.outbox')}`;
    for (let i = 0; node.usedKey(key) !== undefined; i += 1) {
      const keys = Array.from({ length: 1_000 }, (_, j) => `${i} ${j}`.padEnd(200));
      await node.broadcastMany(
        keys.map(() => ''),
        { idempotencyKeys: keys, waitFor: 'ordered' },
      );
    }
    const { ordered } = node.status().order;
    const ran = await quorumcast(['outbox', 'postgres', database.url, '--http', member, '--no-follow']);
    expect(ran).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('may or may not have been broadcast'),
    });
    expect(node.status().order.ordered).toBe(ordered);
  });
});
