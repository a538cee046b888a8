import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { readDefinition } from '../../src/proof/definition.ts';
import { quorumcast, temporaryFolder } from '../kit/cli.ts';
import { firstEpoch, sha256, textOf } from '../kit/proof.ts';

/** Founds a cluster of a and b, of which a has a URL. */
async function founded() {
  const cwd = temporaryFolder();
  const run = (line: string) => quorumcast(line.split(' '), { cwd });
  const read = (file: string) => readFileSync(join(cwd, file), 'utf8');
  await run('keygen a --address a.example:7400 --url HTTPS://A.example:443/bank/');
  await run('keygen b --address b.example:7400');
  await run('cluster init --name trade a.card.json b.card.json --out cluster.json');
  const urlsAfter = async (change: string) => {
    const { stdout, stderr } = await run(`cluster next ${change}`);
    return { urls: JSON.parse(stdout).members.map(({ url }) => url), stderr };
  };
  return { cwd, run, read, urlsAfter };
}

test('the URL of a card is signed, and enters the definition and its digest', async () => {
  const { cwd, run, read } = await founded();
  const definition = parseClusterDefinition(read('cluster.json'), 'cluster.json');
  expect(definition.members.map(({ url }) => url)).toEqual(['https://a.example/bank', undefined]);
  expect([...readDefinition(read('cluster.json'), sha256).digest]).toEqual([...definition.digest]);
  expect((await run('cluster show')).stdout).toMatch(/a +https:\/\/a\.example\/bank/);

  writeFileSync(join(cwd, 'other.json'), read('cluster.json').replace('/bank', '/evil'));
  expect((await run('cluster diff cluster.json other.json')).stdout).toContain('members.a.url differs');
  writeFileSync(join(cwd, 'bent.json'), read('a.card.json').replace('/bank', '/evil'));
  expect((await run('cluster join bent.json')).stderr).toContain('the signature of card "a" is not valid');

  await run('cluster card --key a.key --address a.example:7400 --out plain.json');
  await run('cluster card --key b.key --address b.example:7400 --url https://b.example --out named.json');
  await run('cluster join plain.json named.json');
  expect(JSON.parse(read('cluster.json')).members.map(({ url }) => url)).toEqual([
    undefined,
    'https://b.example',
  ]);
});

test('a change sets, replaces and removes a URL, and a new key keeps it', async () => {
  const { run, urlsAfter } = await founded();
  expect(await urlsAfter('--url a=https://new.example --url b=https://b.example')).toMatchObject({
    urls: ['https://new.example', 'https://b.example'],
    stderr: expect.stringContaining('a gets the URL https://new.example in place of https://a.example/bank'),
  });
  expect(await urlsAfter('--without-url a')).toMatchObject({
    urls: [undefined, undefined],
    stderr: expect.stringContaining('a no longer has the URL https://a.example/bank'),
  });
  await run('keygen a --address a.example:7400 --out new');
  expect((await urlsAfter('new/a.card.json')).urls).toEqual(['https://a.example/bank', undefined]);
  await run('keygen c --address c.example:7400 --url https://c.example');
  expect((await urlsAfter('c.card.json')).urls[2]).toBe('https://c.example');
  expect((await urlsAfter('c.card.json --without-url c')).urls[2]).toBeUndefined();
});

test('an impossible URL is refused with its cause, and its password is not printed', async () => {
  const { run } = await founded();
  const invalid = [
    'http://b.example',
    'b.example',
    'https://u:secret@b.example',
    'https://b.example/?q',
    'https://b.example/#',
    `https://b.example/${'x'.repeat(200)}`,
  ];
  for (const [change, cause] of [
    ...invalid.map((url) => [`--url b=${url}`, 'the URL of b is not valid']),
    ['--url https://u:secret@b.example', 'needs the name of a member'],
    ['--url b=https://x.example --url b=https://y.example', 'twice'],
    ['--url b=https://A.example/bank/', 'is already used by a'],
    ['--url c=https://c.example', '"c" is not a member'],
    ['--without-url c', '"c" is not a member'],
    ['--without b --url b=https://b.example', '"b" is removed'],
  ]) {
    const { code, stderr } = await run(`cluster next ${change}`);
    expect([code === 0, stderr]).toEqual([false, expect.stringContaining(cause)]);
    expect(stderr).not.toContain('secret');
  }
});

test('a version in quotes is not taken for that of a later release', () => {
  const text = textOf(firstEpoch()).replace('"version": 1', '"version": "1"');
  expect(() => parseClusterDefinition(text, 'cluster.json')).toThrow('"version" must be the number 1');
  expect(() => readDefinition(text, sha256)).toThrow('"version" is not a number');
});
