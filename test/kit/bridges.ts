import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import { afterAll, beforeAll, expect } from 'vitest';
import { generateIdentity, makeCard, recoverCluster, signCluster } from '../../src/index.ts';
import { freePorts } from './epochs.ts';
import { afterwards } from './node.ts';
import { serveOpen } from './open-http.ts';
import { isInstalled, startPostgres } from './servers.mjs';

/** One server for all tests of a file, each of which gets a database of its own. */
export function postgresForFile(options = {}) {
  const isThere = isInstalled('PostgreSQL');
  let server: Awaited<ReturnType<typeof startPostgres>>;
  let count = 0;
  beforeAll(async () => {
    if (isThere) server = await startPostgres(options);
  });
  afterAll(() => server?.stop());
  const poolOf = (url: string) => {
    const pool = new pg.Pool({ connectionString: url }).on('error', () => undefined);
    afterwards(() => pool.end());
    return pool;
  };
  return {
    isThere,
    restart: (how = undefined) => server.restart(how),
    files: () => server.files,
    poolOf,
    /** A database can be copied only while nobody is connected to it. */
    async copyOf(url: string) {
      const name = new URL(url).pathname.slice(1);
      const ending = 'select pg_terminate_backend(pid) from pg_stat_activity where datname = $1';
      await poolOf(server.url()).query(ending, [name]);
      return this.database(`template ${name}`);
    },
    async database(options = '') {
      count += 1;
      await poolOf(server.url()).query(`create database d${count} ${options}`);
      const url = server.url(`d${count}`);
      const pool = poolOf(url);
      /** The rows as lists. */
      const rows = async (text: string, ...values: unknown[]) =>
        (await pool.query({ text, values, rowMode: 'array' })).rows;
      /** The first value; undefined while the table is missing or the server is down. */
      const value = (text: string) =>
        rows(text).then(
          ([row]) => row?.[0],
          () => undefined,
        );
      return { url, pool, rows, value };
    },
  };
}

/** Serves a node's HTTP interface until the node closes, and returns its URL. */
export async function served(node, listen = '127.0.0.1:0'): Promise<string> {
  return `http://${(await serveOpen(node, { listen })).address}`;
}

/** Runs a bridge that follows, until `stop` or the end of the test. */
export function following(bridge, pool, options) {
  const ending = new AbortController();
  const events = [];
  const done = bridge(pool, { ...options, signal: ending.signal, onEvent: (event) => events.push(event) });
  done.catch(() => undefined);
  const stop = () => {
    ending.abort();
    return done;
  };
  afterwards(stop);
  return { events, stop };
}

/** Repeats a step until the returned function is called, which resolves to the number of steps. */
export function steadily(step: (count: number) => Promise<unknown>): () => Promise<number> {
  let [count, isOver] = [0, false];
  const done = (async () => {
    for (; !isOver; count += 1) await Promise.all([step(count), pause(10)]);
    return count;
  })();
  done.catch(() => undefined);
  const stop = () => {
    isOver = true;
    return done;
  };
  afterwards(stop);
  return stop;
}

/** The whole order at a node, as the table of messages has it. */
export async function orderAt(node) {
  const { ordered } = node.status().order;
  const all = [];
  if (ordered === 0) return all;
  for await (const { index, senderName, seq, payload } of node.ordered()) {
    all.push([index, senderName, seq, Buffer.from(payload).toString('hex')]);
    if (index === ordered) break;
  }
  expect(all).toHaveLength(ordered);
  return all;
}

export const MESSAGES =
  "select index::int, sender, seq::int, encode(payload, 'hex') from quorumcast.messages order by index";

/** Recovers a cluster of one from its backup, and starts the new member. */
export async function recovered(stage, backup: string, options = {}) {
  const identity = generateIdentity('p0');
  const cards = [makeCard(identity, [`127.0.0.1:${(await freePorts(1))[0]}`])];
  const cluster = signCluster(
    (await recoverCluster(stage.before, { backups: [backup], cards })).definition,
    identity,
  );
  return stage.start('p0', {
    cluster,
    identity,
    dataDir: join(stage.folder, 'new'),
    fromBackup: backup,
    ...options,
  });
}
