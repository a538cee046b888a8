import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, onTestFinished, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { Member } from '../../../../src/clusters/client/bridges/member.ts';
import { requireContinuation } from '../../../../src/clusters/client/bridges/tables.ts';
import { ChangeFeed } from '../../../../src/clusters/machine/apply/change-feed.ts';
import { HttpProblem } from '../../../../src/clusters/server/http/problem.ts';
import { nativeHashBytes } from '../../../../src/host/platform/sha256.ts';
import { encodeKey, USER_SPACE } from '../../../../src/proof/trie/key.ts';
import { MemoryStates } from '../../../../src/proof/trie/memory.ts';
import { quorumcast } from '../../../kit/cli.ts';

/** A store whose commits write about so many of 6,000 keys, and a copy that reads one page at a time. */
function scene(bytesMax?: number) {
  const store = new MemoryStates(nativeHashBytes).open('m', { owner: 'a cluster' });
  const random = new Prng(7);
  const clock = { ms: 0 };
  const feed = new ChangeFeed({ store, index: 0, id: 'f', nowMs: () => clock.ms, bytesMax });
  const states = ['[]'];
  const copy = new Map<string, string>();
  let cursor: string | undefined;
  return {
    clock,
    async commit(count: number) {
      const write = () => [
        encodeKey([random.below(6_000)]),
        random.chance(1, 5) ? undefined : `${states.length}`,
      ];
      const writes = new Map(Array.from({ length: count }, write));
      await store.commit(writes, '');
      feed.add(states.length, writes);
      states.push(JSON.stringify(store.range({ prefix: USER_SPACE, limit: 6_000 })));
    },
    /** A complete page must leave exactly the state of its index. */
    read() {
      const page = feed.page(cursor);
      const { range, entries } = page;
      const isInside = (key: string) =>
        key > (range.after ? encodeKey(range.after) : '') &&
        key <= (range.through ? encodeKey(range.through) : '\xff');
      if (range) for (const key of copy.keys()) if (isInside(key)) copy.delete(key);
      for (const [key, json] of entries)
        json === null ? copy.delete(encodeKey(key)) : copy.set(encodeKey(key), json);
      cursor = page.cursor;
      if (page.complete)
        expect(JSON.stringify([...copy].sort(([a], [b]) => (a < b ? -1 : 1))) === states[page.index]).toBe(
          true,
        );
      return page;
    },
  };
}

test('a copy that is slower than the commits still comes to whole states, also after a pause', async () => {
  const { commit, read, clock } = scene();
  await commit(9_000);
  let complete = 0;
  for (let round = 0; round < 12; round += 1) {
    if (round === 4) clock.ms += 60_000;
    await commit(3_000);
    if (read().complete) complete += 1;
  }
  expect(complete).toBeGreaterThanOrEqual(2);
});

test('a copy gets only what has changed, and all keys once that is forgotten', async () => {
  const { commit, read } = scene(20_000);
  await commit(3_000);
  while (!read().complete);
  await commit(1);
  expect(read()).toMatchObject({ complete: true, entries: { length: 1 } });
  await commit(1_000);
  expect(read().range?.after).toBeNull();
  while (!read().complete);
});

test('a body that came too late is sent again, and is no fault of its rows', async () => {
  const late = new HttpProblem(408, 'the body did not arrive in time');
  const server = createServer((_, response) => response.writeHead(408).end(JSON.stringify(late)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const member = new Member(
    `http://127.0.0.1:${server.address().port}`,
    undefined,
    new AbortController().signal,
  );
  await expect(member.broadcast([{ key: 'k', payload: Buffer.of(1) }], 'ordered')).rejects.toMatchObject({
    code: 'ERR_TIMEOUT',
    retryable: true,
  });
});

/** A member, or something in its place, that always gives this response. */
async function answering(status: number, json: object) {
  const server = createServer((_, response) => response.writeHead(status).end(JSON.stringify(json)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return new Member(`http://127.0.0.1:${server.address().port}`, undefined, new AbortController().signal);
}

test.each([
  [{ detail: 'in other words', reasonCode: 'invalid-body' }, 'ERR_CONFIG'],
  [{ detail: 'the key is too long' }, 'ERR_USAGE'],
])('rows are not blamed for a body that was altered on its way: %j', async (problem, code) => {
  const member = await answering(400, { code: 'ERR_USAGE', ...problem });
  await expect(member.broadcast([{ key: 'k', payload: Buffer.of(1) }], 'ordered')).rejects.toMatchObject({
    code,
  });
});

test("a gateway's 404 does not show that the member lacks a key", async () => {
  expect(await (await answering(404, { code: 'ERR_NOT_FOUND' })).knows('k')).toBe(false);
  await expect((await answering(404, { code: 404 })).knows('k')).rejects.toMatchObject({
    code: 'ERR_UNREACHABLE',
    retryable: true,
  });
});

test.each([
  ['sink', 'postgres://app:hunter2@127.0.0.1/db'],
  ['postgres://app:hunter2@127.0.0.1/db'],
  ['sink', 'postgres', "--url=postgres://app:hunter2'@127.0.0.1/db"],
  ['sink', 'postgres', 'postgres://app:12/hunter2@127.0.0.1/db'],
  ['sink', 'postgres', 'postgres://app:12?hunter2@127.0.0.1/db'],
  ['sink', 'postgres', 'postgres://app:a@b/hunter2@127.0.0.1/db'],
  ['sink', 'postgres', 'mysql://app:hunter2\ufffd@127.0.0.1/db'],
  ['outbox', 'postgres', 'host=127.0.0.1 password=hunter2'],
  ['outbox', 'postgres', 'postgres://127.0.0.1/db', '--http', 'postgres://app:hunter2@127.0.0.1/db'],
])('a password in the wrong place or form is not repeated: %#', async (...args) => {
  const { code, stdout, stderr } = await quorumcast(args);
  expect(code).toBe(64);
  expect(stdout + stderr).not.toContain('hunter2');
});

test('a position tells a recovery that went back two epochs from a member that is behind', () => {
  const [lost, recovered] = ['a'.repeat(64), 'b'.repeat(64)];
  const cluster = { name: 'c', origin: 'o', epoch: 2, digest: recovered };
  const recoveries = [{ epoch: 2, index: 5, id: recovered.slice(0, 8) }];
  const head = { cluster, member: 'p0', ordered: true, length: 6, recoveries };
  const check = (index, previous) => () => {
    const third = { ...cluster, epoch: 3, digest: 'c'.repeat(64), previous };
    requireContinuation({ name: 'messages', index, cluster: third }, head);
  };
  expect(check(9, lost)).toThrow('ends at 6: a recovery has kept the order up to index 5');
  expect(check(9, recovered)).toThrow('behind the database');
  expect(check(5, lost)).not.toThrow();
});
