import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { BinaryMessages } from '../../../../src/clusters/machine/executor/model/messages.ts';
import { Refusal, replicate } from '../../../../src/index.ts';
import { sinkToPostgres } from '../../../../src/postgres.ts';
import { following, postgresForFile, recovered, served, steadily } from '../../../kit/bridges.ts';
import { begin, quorumcast } from '../../../kit/cli.ts';
import { EpochCluster } from '../../../kit/epochs.ts';
import { afterwards, TestCluster, until } from '../../../kit/node.ts';
import { newClient } from '../../../kit/signing.ts';

const postgres = postgresForFile();
const guide = readFileSync(new URL('../../../../docs/clusters/guides/postgres.md', import.meta.url), 'utf8');

const LOTS = {
  name: 'lots',
  clients: true,
  transact(tx, { lot, to, remind }, { now }) {
    if (to === undefined) throw new Refusal('to-whom');
    tx.emit('handed', { lot, to });
    if (remind) tx.wakeAt(now + 1, [lot]);
  },
  onWake: (tx, [lot]) => tx.emit('due', lot),
};

/** Emits the command twice, and returns it. */
const ECHO = {
  name: 'echo',
  fractions: true,
  transact(tx, command) {
    for (const topic of ['one', 'two']) tx.emit(topic, command);
    return command;
  },
};

const OPTIONS = { history: 'all', messages: false } as const;

/** Runs a sink to its end, and returns what it has reported. */
async function copy({ pool }, member, more = {}) {
  const events = [];
  await sinkToPostgres(pool, {
    ...OPTIONS,
    member,
    follow: false,
    onEvent: (event) => events.push(event),
    ...more,
  });
  return events;
}

/** Checks that both tables have just these commands of `ECHO`. */
async function expectEchoes({ rows }, commands) {
  const outcomes = await rows('select command, result from quorumcast.outcomes order by index, position');
  const events = await rows('select value from quorumcast.events order by index, entry, ordinal');
  expect(outcomes).toEqual(commands.map((command) => [command, command]));
  expect(events).toEqual(commands.flatMap((command) => [[command], [command]]));
}

async function alone(rules) {
  const [node] = await new TestCluster({ members: 1, ordered: true }).startAll();
  return {
    node,
    machine: await replicate(node, rules),
    member: await served(node),
    database: await postgres.database(),
  };
}

describe.runIf(postgres.isThere)('the history in SQL', () => {
  test('answers the queries of the guide, with one row for a command that was repeated', async () => {
    const { machine, member, database } = await alone(LOTS);
    const [ann, seal] = [newClient(), await machine.clients.seal({ time: 1 })];
    const handing = ann.sign(seal, { lot: 'L1', to: 'globex' });
    const late = ann.sign(seal, { lot: 'L1', to: 'nobody' }, { expires: seal.now - 1 });
    for (const _ of [1, 2]) {
      await machine.submit({ lot: 'L1', to: 'acme' }, { idempotencyKey: 'first' });
      for (const signed of [handing, late]) await machine.clients.relay(signed);
      await machine.submit({ lot: 'L1' }).catch(() => undefined);
    }
    await machine.submit({ lot: 'L2', to: 'initech', remind: true });
    for await (const _ of machine.events('due')) break;
    const run = await quorumcast([
      'sink',
      'postgres',
      '--history',
      database.url,
      '--no-follow',
      '--http',
      member,
    ]);
    expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining('have lots up to index') });

    const [held, refused] = await database.pool.query(/-- Who held[^`]*/.exec(guide)[0]);
    expect(held.rows).toEqual([
      { holder: 'acme', since: expect.any(Date), until: held.rows[1].since },
      { holder: 'globex', since: expect.any(Date), until: null },
    ]);
    expect(Number(held.rows[0].since)).toBeGreaterThanOrEqual(seal.now);
    expect(Number(held.rows[1].since)).toBeLessThanOrEqual(machine.status().now);
    expect(refused.rows).toEqual([
      { who: 'p0', refused: 'to-whom', count: '2' },
      { who: ann.key, refused: 'expired', count: '1' },
    ]);
    expect(
      await database.rows(`select topic, sender, id from quorumcast.events
        full join quorumcast.outcomes using (machine, index, position) where refused is null order by index, entry`),
    ).toEqual([
      ['handed', 'p0', null],
      ['handed', 'p0', handing.id],
      ['handed', 'p0', null],
      ['due', null, null],
    ]);
  });

  test.each([
    ['outcomes', 'unique index mine on quorumcast.outcomes (command)'],
    ['events', 'unique index mine on quorumcast.events (topic, value)'],
  ])('stops at a row of %s that violates an index of the owner, and loses nothing', async (_, index) => {
    const { machine, member, database } = await alone(ECHO);
    await machine.submit('same');
    await copy(database, member);
    await database.rows(`create ${index}`);
    await machine.submit('same');
    await expect(copy(database, member)).rejects.toMatchObject({
      code: 'ERR_CONFIG',
      message: expect.stringContaining('"mine"'),
      hint: expect.stringContaining('added to the table'),
    });
    await database.rows('drop index quorumcast.mine');
    await copy(database, member);
    await expectEchoes(database, ['same', 'same']);
  });

  test('has a row for each late command with one id, also in the tables of an earlier release', async () => {
    const { machine, member, database } = await alone(LOTS);
    const { rows, url } = database;
    const [ann, seal] = [newClient(), await machine.clients.seal({ time: 1 })];
    const late = (lot: string) =>
      machine.clients.relay(ann.sign(seal, { lot }, { expires: seal.now - 1, id: 'ab'.repeat(16) }));
    const lots = async () =>
      (await rows("select command->>'lot' from quorumcast.outcomes order by index")).flat();
    const formerIndex = `drop index quorumcast.outcomes_late_copies;
      create unique index outcomes_too_late on quorumcast.outcomes (machine, client, id)
        where refused in ('expired', 'other-version')`;
    await late('a');
    await copy(database, member);
    await rows(`${formerIndex}; create role guest login password 'guest'; grant usage on schema quorumcast to guest;
      grant select, insert, update, delete on all tables in schema quorumcast to guest`);
    const guest = { pool: postgres.poolOf(url.replace(/app:.*@/, 'guest:guest@')) };
    await late('a');
    await copy(guest, member);
    for (const lot of ['é\\b', 'a', 'é\\b']) await late(lot);
    await expect(copy(guest, member)).rejects.toMatchObject({ hint: expect.stringContaining('--print-sql') });
    await copy(database, member);
    expect(await lots()).toEqual(['a', 'é\\b']);

    await rows(`truncate quorumcast.outcomes; ${formerIndex}`);
    await rows((await quorumcast(['sink', 'postgres', '--print-sql'])).stdout);
    await copy(guest, member);
    expect(await lots()).toEqual(['a', 'é\\b']);
  });

  test('has each command once after kill -9, a crash of the database, and a rival at another member', async () => {
    const database = await postgres.database();
    const nodes = await new TestCluster({ members: 4, ordered: true }).startAll();
    const machines = await Promise.all(nodes.map((node) => replicate(node, ECHO)));
    const members = await Promise.all(nodes.map((node) => served(node)));
    let submitted = 0;
    // More than a page, which then ends within a message.
    await Promise.all(Array.from({ length: 2_100 }, () => machines[0].submit(submitted++)));
    const stopLoad = steadily((i) => machines[i % 4].submit(submitted++));
    const grows = (what: string, least = submitted) =>
      until(
        what,
        async () => (await database.value('select count(*)::int from quorumcast.outcomes')) > least,
      );
    const first = begin([
      'sink',
      'postgres',
      database.url,
      '--history',
      '--no-messages',
      '--http',
      members[0],
    ]);
    afterwards(() => first.child.kill('SIGKILL'));
    await grows('the command writes');
    const rival = following(sinkToPostgres, database.pool, { ...OPTIONS, member: members[1] });
    await grows('one of both writes');
    first.child.kill('SIGKILL');
    await postgres.restart();
    await grows('the rival outlasts the database');
    await rival.stop();
    await stopLoad();
    await machines[2].sync();
    await copy(database, members[2]);
    await expectEchoes(database, [...Array(submitted).keys()]);
  });

  test('keeps what jsonb refuses, also as a faulty member spells it', async () => {
    const { node, machine, member, database } = await alone(ECHO);
    const plain = ["'); drop table x; --", '\\u0000', '😀\x1e\x1f\n', null, 1e308];
    for (const command of [...plain, { 'a\0': '\ud800' }]) await machine.submit(command);
    const lines = ['[\t1e-999999, "\\uDC00", "\\ud83d\\ude00"]'];
    await node.broadcast(
      new BinaryMessages('echo', MACHINE_PLATFORM).encodeCommands('ab'.repeat(16), 1, lines),
    );
    await machine.sync();
    await copy(database, member);
    await expectEchoes(database, [...plain, { 'a\ufffd': '\ufffd' }, [0, '\ufffd', '😀']]);
    const exact = await database.rows(
      'select exact from quorumcast.outcomes where exact is not null order by index',
    );
    expect(exact.map(([json]) => JSON.parse(json).command)).toEqual([
      { 'a\0': '\ud800' },
      [0, '\udc00', '😀'],
    ]);
  });

  test('joins the tables of an earlier sink by the printed SQL, and fills a table that was emptied', async () => {
    const { machine, member, database } = await alone(ECHO);
    const { rows, url } = database;
    const grant = 'grant select, insert, update, delete on all tables in schema quorumcast to writer';
    await machine.submit(0);
    await copy(database, member, { history: [], messages: true });
    await rows(
      `create role writer login password 'writer'; grant usage on schema quorumcast to writer; ${grant}`,
    );
    const writer = { pool: postgres.poolOf(url.replace(/app:.*@/, 'writer:writer@')) };
    await expect(copy(writer, member)).rejects.toMatchObject({
      hint: expect.stringContaining('--print-sql'),
    });
    await rows(`${(await quorumcast(['sink', 'postgres', '--print-sql'])).stdout} ${grant}`);
    await copy(writer, member, { messages: true, machines: 'all' });

    const commands = [0];
    for (const loss of [
      'truncate quorumcast.events',
      'truncate quorumcast.outcomes',
      'drop table quorumcast.events',
    ]) {
      await rows(loss);
      commands.push(await machine.submit(commands.length));
      await copy(database, member);
      await expectEchoes(database, commands);
    }
    await rows(
      "delete from quorumcast.outcomes where command = '0'; delete from quorumcast.events where value = '0'",
    );
    await rows('vacuum full quorumcast.events');
    expect(await copy(database, member)).toEqual([]);
    await expectEchoes(database, commands.slice(1));
  });

  test('stops a sink that starts too late, unless it may skip', async () => {
    const database = await postgres.database();
    const stage = await EpochCluster.make(['p0'], true);
    const dataDir = join(stage.folder, 'data');
    const old = await stage.start('p0', { dataDir });
    await (await replicate(old, ECHO)).submit('gone');
    await old.close();
    rmSync(join(dataDir, 'echo.history'), { recursive: true });
    const node = await stage.start('p0', { dataDir });
    await (await replicate(node, ECHO)).submit('kept');
    await replicate(node, { name: 'plain', initial: () => ({}), apply: () => 1 });
    const member = await served(node);
    await expect(copy(database, member, { history: ['plain'] })).rejects.toThrow('plain object');
    await expect(copy(database, member)).rejects.toMatchObject({ code: 'ERR_GAP' });
    expect(await copy(database, member, { skipGap: true })).toMatchObject([
      { event: 'skipped', machine: 'echo' },
      { rows: 3 },
    ]);
    await expectEchoes(database, ['kept']);
  });

  test('goes on across a recovery, once the lost rows are set aside', async () => {
    const [ahead, level] = [await postgres.database(), await postgres.database()];
    const stage = await EpochCluster.make(['p0'], true);
    const backup = join(stage.folder, 'backup');
    const old = await stage.start('p0');
    const echo = await replicate(old, ECHO);
    let member = await served(old);
    await echo.submit('kept');
    await copy(level, member);
    expect(await quorumcast(['backup', backup, '--http', member])).toMatchObject({ code: 0 });
    await echo.submit('lost');
    await copy(ahead, member);
    await old.close();

    const node = await recovered(stage, backup);
    const again = await replicate(node, ECHO);
    member = await served(node);
    for (const command of ['other', 'more']) await again.submit(command);
    const [{ index }] = node.recoveries;
    for (const step of [
      `update quorumcast.position set index = least(index, ${index}), cursor = null`,
      `delete from quorumcast.outcomes where index > ${index}`,
      `delete from quorumcast.events where index > ${index}`,
    ]) {
      await expect(copy(ahead, member)).rejects.toMatchObject({ code: 'ERR_DIVERGED' });
      await ahead.rows(step);
    }
    for (const database of [ahead, level]) {
      await copy(database, member);
      await expectEchoes(database, ['kept', 'other', 'more']);
    }
  });
});
