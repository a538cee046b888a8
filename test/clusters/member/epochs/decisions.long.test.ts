// The files of decisions of real members: over HTTP, in backups, and at the end of their epoch.
import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { diskStorage } from '../../../../src/clusters/host/ports/storage.ts';
import { openBackup } from '../../../../src/clusters/member/backup/backup.ts';
import { restoreBackup } from '../../../../src/clusters/member/backup/restore.ts';
import { checkLogs } from '../../../../src/clusters/member/epochs/epochs-on-disk.ts';
import { nodeBehind } from '../../../../src/node/node.ts';
import { PAGE, settle } from '../../../host/storage/decisions.ts';
import { EpochCluster, freePorts } from '../../../kit/epochs.ts';
import { ask, serve } from '../../../kit/http.ts';
import { until } from '../../../kit/node.ts';
import { Office } from '../backup/kit.ts';

const SMALL = { retention: { bytes: 8 * 2 ** 20 } };
const filesIn = (dir) => readdirSync(dir).filter((name) => name.startsWith('decisions-'));

/** Writes enough decisions into a member's log for a new segment, which counts their files, and closes the member. */
async function age(node) {
  const { store } = nodeBehind(node).current;
  settle(store, 0, 7 * PAGE);
  await store.sync();
  await node.close();
}

test('a member answers from its files until its epoch ends, and then deletes them', async () => {
  const stage = await EpochCluster.make(['p0']);
  const dir = join(stage.folder, 'p0');
  await age(await stage.start('p0', SMALL));
  const kept = join(stage.folder, 'kept');
  cpSync(dir, kept, { recursive: true, filter: (path) => !path.includes('lock') && !path.includes('.json') });
  expect(filesIn(dir)).toHaveLength(7);

  const node = await stage.start('p0', SMALL);
  const reply = await ask((await serve(node)).port, '/v1/agreements', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ topic: 'topic 1', text: 'other' }),
  });
  expect([reply.status, reply.json()]).toMatchObject([
    200,
    { state: 'settled', decision: { text: 'value 1' } },
  ]);

  const [port] = await freePorts(1);
  await node.changeEpoch(stage.next({ addresses: new Map([['p0', [`127.0.0.1:${port}`]]]) }));
  await until(() => node.epochs().epoch === 2 && filesIn(dir).length === 0);
  for (const topic of ['topic 0', `topic ${7 * PAGE - 1}`])
    await expect(node.agree(topic, 1)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  await node.close();
  await checkLogs(dir, stage.before, 'p0');

  // A crash has interrupted the deletion.
  cpSync(join(kept, filesIn(kept)[3]), join(dir, filesIn(kept)[3]));
  await (await stage.start('p0', SMALL)).close();
  expect(filesIn(dir)).toEqual([]);

  // A crash has come before the topics were stored.
  for (const name of ['used', 'used.json']) rmSync(join(dir, name), { recursive: true });
  for (const name of filesIn(kept)) cpSync(join(kept, name), join(dir, name));
  const again = await stage.start('p0', SMALL);
  await expect(again.agree('topic 0', 1)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  expect(filesIn(dir)).toEqual([]);
});

test('a stopped member with files of decisions gives a backup that restores', async () => {
  const office = await Office.open(1);
  await office.set(0, 3, 1);
  await age(office.nodes[0]);
  expect(filesIn(join(office.cwd, 'p0'))).not.toEqual([]);
  expect(await office.json('backup', 'copy', '--data-dir', 'p0')).toMatchObject({ exit: 0 });
  const { cluster } = office.stage;
  const backup = await openBackup(join(office.cwd, 'copy'), {
    digest: toHex(cluster.digest),
  });
  const storage = diskStorage({ dir: join(office.cwd, 'restored'), retention: {} });
  mkdirSync(storage.dataDir);
  await restoreBackup(backup, { storage, definition: cluster });
  const state = await storage.openState('bank', { owner: 'cluster stage' });
  expect(toHex(state.root)).toBe(backup.states[0].root);
  await state.close();
});
