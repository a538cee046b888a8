// The idempotency keys of earlier releases, and the pairs of keys that their short hashes confuse.
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { ShortKeys } from '../../src/group/policy/stored/short-keys.ts';
import { UsedNames } from '../../src/group/policy/used-names.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { alone, memoryFiles, sha256 } from './invariants/kit.ts';

const digest = new Uint8Array(32).fill(7);

function fileOf(name, content, group = digest) {
  const body = `quorumcast ${name} 1\n${content}\n`;
  return `${body}${hash('sha256', Buffer.concat([group, Buffer.from(body)]))}\n`;
}

test('the files of version 1 are read', async () => {
  const { disk, open } = memoryFiles();
  const useOf = async (key) => (await ShortKeys.open({ files: open(digest), digest, sha256 })).useOf(key);
  disk.texts.set('idempotency-keys-0', fileOf('idempotency-keys-0', '17bb4717f425'));
  // Version 0.7.0 has stored only that a key is used.
  await expect(useOf('greeting')).rejects.toMatchObject({ code: 'ERR_RETENTION' });
  disk.texts.set('idempotency-uses-0', fileOf('idempotency-uses-0', '17bb4717f4250000000001022cf24dba5fb0'));
  expect(await useOf('greeting')).toEqual({ seq: 258, digestPrefix: hash('sha256', 'hello').slice(0, 12) });
  expect(await useOf('other')).toBeUndefined();
});

test('every key keeps its message, in full files and in the last one', async () => {
  const files = memoryFiles().open(digest);
  const names = await UsedNames.open({ files, digest, sha256, kind: 'idempotency-uses', details: 2 });
  const uses = Array.from({ length: 3_100 }, (_, at) => ({
    seq: at + 1,
    digestPrefix: hash('sha256', `${at}`).slice(0, 12),
  }));
  for (const { seq, digestPrefix } of uses) names.add(`key ${seq}`, seq, Number.parseInt(digestPrefix, 16));
  names.save();
  await files.idle();
  const keys = await ShortKeys.open({ files, digest, sha256 });
  expect(uses.map(({ seq }) => keys.useOf(`key ${seq}`))).toEqual(uses);
});

test('a stored key counts once its message is dropped, and is not taken for another before', async () => {
  const member = await alone();
  await member.send('move');
  const group = Buffer.from(member.group.digest, 'hex');
  const short = (key) => sha256(group, key).toString('hex').slice(0, 12);
  const rows = ['one', 'two'].map((key) => `${short(key)}000000000001${hash('sha256', 'move').slice(0, 12)}`);
  const text = fileOf('idempotency-uses-0', rows.join(''), group);
  await member.world.wait(member.parts.node.ports.storage.files.write('idempotency-uses-0', text));
  await member.crash();
  expect(await member.send('move', { idempotencyKey: 'one' })).toMatchObject({ seq: 2, duplicate: false });
  await member.fill();
  expect(await member.send('move', { idempotencyKey: 'two' })).toMatchObject({ seq: 1, duplicate: true });
});

test('two keys whose hashes begin with the same 48 bits are told apart', async () => {
  const world = new GroupWorld(7, 1, [...'abcdefg']);
  const { group } = await world.start(0, { payloadBytes: 3_000 });
  const keys = ['report 20886041', 'report 39072346'];
  const hashes = keys.map((key) => sha256(Buffer.from(group.digest, 'hex'), key).readUIntBE(0, 6));
  expect(hashes[0]).toBe(hashes[1]);
  for (const [at, idempotencyKey] of keys.entries())
    expect(await world.wait(group.broadcast('all is well', { idempotencyKey }))).toMatchObject({
      seq: at + 1,
    });
});

test('a member in memory knows the keys of dropped messages', async () => {
  const member = await alone({}, { disk: 'memory' });
  const keys = Array.from({ length: 5_000 }, (_, at) => ({ idempotencyKey: `${at}`.padEnd(256, '.') }));
  await member.world.wait(Promise.all(keys.map((key) => member.group.broadcast('move', key))));
  await member.fill();
  expect(member.hasDropped()).toBe(true);
  expect(await member.send('move', { ...keys[0], waitFor: 'accepted' })).toMatchObject({
    seq: 1,
    duplicate: true,
  });
});
