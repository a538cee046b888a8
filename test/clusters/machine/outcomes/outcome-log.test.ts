import { expect, test } from 'vitest';
import { toBase64 } from '../../../../src/base/base64.ts';
import { QuorumcastError } from '../../../../src/base/quorumcast-error.ts';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { blockBefore, checkBlock } from '../../../../src/clusters/machine/outcomes/outcome-block.ts';
import { OutcomeLog } from '../../../../src/clusters/machine/outcomes/outcome-log.ts';
import { MemoryFolder } from '../../../../src/node/record/folder.ts';
import { entryAt, grow, hex, openLog, sha256 } from '../../../kit/record.ts';
import { Scene } from '../../../kit/scene.ts';

const NEW_STATE = { partial: false, meta: '' };

/** The position of a log with these entries, as the commit of a state notes it. */
async function positionAt(size, salt = '') {
  const edge = await grow((await openLog()).log, size, salt).edgeAt(size);
  return { base: 0, size, edge: toBase64(edge.toBytes()) };
}

/** A folder with 1,000 outcomes, and a function that opens them. */
async function written() {
  const node = (await Scene.open({ n: 1 })).node(0);
  const folder = new MemoryFolder('kv.outcomes');
  node.ports.storage.openFolder = () => folder;
  const open = () => OutcomeLog.open(node, 'kv', NEW_STATE, MACHINE_PLATFORM);
  const log = await open();
  await log.continueAt(await positionAt(0));
  while (log.size < 1_000) log.append(entryAt(log.size));
  await log.flush();
  await log.close();
  return { folder, open };
}

test('a log that is ahead of its state and has lost a block there keeps the blocks before it', async () => {
  const { folder, open } = await written();
  const file = Buffer.from(folder.read('tile-1-0.qct', 0, 1e6));
  folder.write('tile-1-0.qct', [{ position: file.indexOf('entry 600'), bytes: Uint8Array.of(0) }]);
  const log = await open();
  await log.continueAt(await positionAt(700));
  expect(log.damage).toContain('tile-1-0.qct');
  expect(await log.entry(300)).toEqual(entryAt(300));
  expect(await log.flush()).toEqual(await positionAt(700));
});

test('a backup that runs into a damaged block gets the entries behind it', async () => {
  const { folder } = await written();
  const file = Buffer.from(folder.read('tile-1-0.qct', 0, 1e6));
  folder.write('tile-1-0.qct', [{ position: file.indexOf('entry 300'), bytes: Uint8Array.of(0) }]);
  const { log } = await openLog(folder);
  const block = checkBlock(sha256, await blockBefore(log, 1_000), await log.edgeAt(1_000));
  expect(block.entries).toHaveLength(1_000 - 512);
});

test("a tile of another log gives way to the head's edge, which later proofs need", async () => {
  const { folder, open } = await written();
  const other = await openLog();
  await grow(other.log, 1_000, 'other ').flush();
  folder.write('tile-1-0.qct', [{ position: 0, bytes: other.folder.read('tile-1-0.qct', 0, 1e6) }]);
  const log = await open();
  await log.continueAt(await positionAt(1_000));
  expect(hex(await log.rootAt(768))).toBe(hex(grow((await openLog()).log, 768).root()));
  expect(log.damage).toContain('tile-1-0.qct');
});

test('a truncation that the disk has refused is completed when it is repeated', async () => {
  const { folder, open } = await written();
  const log = await open();
  const { write } = folder;
  folder.write = () => {
    folder.write = write;
    throw new QuorumcastError('ERR_STORAGE_FAILED', 'the disk is full');
  };
  await expect(log.keepOnly(0)).rejects.toMatchObject({ code: 'ERR_STORAGE_FAILED' });
  await log.keepOnly(0);
  await log.continueAt(await positionAt(1_000, 'repaired '));
  // A hash from before the repair would make this member dispute the others' root.
  await expect(log.rootAt(256)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
});
