import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { portableSha256 as sha256 } from '../../src/base/crypto/digest.ts';
import { MemberFiles } from '../../src/group/member/member-files.ts';
import { UsedKeys } from '../../src/group/policy/used-keys.ts';

const digest = new Uint8Array(32).fill(7);

function storage() {
  const texts = new Map();
  const port = {
    read: async (name) => texts.get(name),
    write: async (name, text) => void texts.set(name, text),
  };
  const files = new MemberFiles(port, digest, sha256, expect.unreachable);
  return { texts, files, open: () => UsedKeys.open({ files, digest, sha256 }) };
}

test('version 1 writes these files', async () => {
  const { texts, files, open } = storage();
  const keys = await open();
  keys.add('greeting', 258, hash('sha256', 'hello'));
  keys.save();
  await files.idle();
  const fileOf = (name, content) => {
    const body = `quorumcast ${name} 1\n${content}\n`;
    return `${body}${hash('sha256', Buffer.concat([digest, Buffer.from(body)]))}\n`;
  };
  expect(Object.fromEntries(texts)).toEqual({
    'idempotency-keys-0': fileOf('idempotency-keys-0', '17bb4717f425'),
    'idempotency-uses-0': fileOf('idempotency-uses-0', '17bb4717f4250000000001022cf24dba5fb0'),
  });
});

test('every key keeps its message, in full files and in the last one, and after a reload', async () => {
  const { files, open } = storage();
  const keys = await open();
  const uses = Array.from({ length: 3_100 }, (_, at) => ({
    seq: at + 1,
    digestPrefix: hash('sha256', `${at}`).slice(0, 12),
  }));
  for (const { seq, digestPrefix } of uses) keys.add(`key ${seq}`, seq, digestPrefix);
  keys.save();
  await files.idle();
  for (const each of [keys, await open()]) {
    expect(uses.map(({ seq }) => each.useOf(`key ${seq}`))).toEqual(uses);
    expect([each.has('key 1'), each.has('key 0'), each.useOf('key 0')]).toEqual([true, false, undefined]);
  }
});
