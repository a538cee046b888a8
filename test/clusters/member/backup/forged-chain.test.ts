import { expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { parseClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard, serializeCard } from '../../../../src/clusters/host/membership/identity/card.ts';
import { backupOf } from '../../../../src/clusters/member/backup/backup.ts';
import { formatManifest } from '../../../../src/clusters/member/backup/layout.ts';
import { formatContents } from '../../../../src/proof/layout.ts';
import { quorumcast, temporaryFolder } from '../../../kit/cli.ts';
import {
  fetchFrom,
  firstEpoch,
  identity,
  namesOf,
  nextEpoch,
  recovery,
  SampleRecord,
  textOf,
  verdict,
  writeFiles,
} from '../../../kit/proof.ts';

const STRANGERS = ['wayne', 'xanadu', 'yoyodyne', 'zorg'];
const record = new SampleRecord(5);
const first = firstEpoch();
const second = nextEpoch(first);

function manifestOf(files, lastEpoch: number) {
  return { checkpoint: String(files.get('checkpoint')), lastEpoch, states: [], lacking: [] };
}

function open(files, lastEpoch: number, trust) {
  return verdict(() => backupOf(fetchFrom(files), manifestOf(files, lastEpoch), trust));
}

test("a stranger's backup does not pass by holding a copy of the trusted definition", async () => {
  const file = { ...second.toJSON(), signatures: {}, approvals: {} };
  const { members } = firstEpoch({ names: STRANGERS }).toJSON();
  const forged = STRANGERS.reduce(
    (signed, name) => signCluster(signed, identity(name)),
    parseClusterDefinition(JSON.stringify({ ...file, members }), 'forged'),
  );
  // The forged definition says that it is of epoch 2, and lies in the folder of epoch 1.
  const files = record.files(record.checkpoint(forged), [second]);
  files.set('record.json', Buffer.from(formatContents(1)));
  files.set('epochs/1/cluster.json', Buffer.from(textOf(forged)));
  expect(await open(files, 2, { digest: toHex(second.digest) })).toBe('broken-chain');
  expect(await open(files, 2, { cluster: textOf(second) })).toBe('broken-chain');
});

test('the definitions before a recovery are checked too', async () => {
  const third = recovery(record, second, 5, STRANGERS);
  const ends = [record.handover(second, 2, namesOf(second))];
  const files = record.files(record.checkpoint(third), [first, second, third], ends);
  expect(await open(files, 3, { cluster: textOf(third) })).toBe('accepted');
  files.set('epochs/1/cluster.json', Buffer.from(textOf(firstEpoch({ names: STRANGERS }))));
  expect(await open(files, 3, { cluster: textOf(third) })).toBe('broken-chain');
});

test('a handover that a gap keeps out of the chain is checked too', async () => {
  const third = nextEpoch(second);
  const fourth = recovery(record, third, 5, STRANGERS);
  const judged = (handover) =>
    open(record.files(record.checkpoint(fourth), [first, second, third, fourth], [handover]), 4, {
      cluster: textOf(fourth),
    });
  expect(await judged(record.handover(second, 2, namesOf(second)))).toBe('accepted');
  expect(await judged(record.handover(second, 2, ['acme']))).toBe('broken-chain');
  expect(await judged(record.handover(second, 2, namesOf(second), 3))).toBe('damaged');
  expect(await judged(new SampleRecord(2, () => 'other').handover(second, 2, namesOf(second)))).toBe(
    'damaged',
  );
});

test('a record that only retired keys have signed is neither verified nor recovered without a word', async () => {
  const later = nextEpoch(first, { add: STRANGERS, without: namesOf(first) });
  const files = record.files(
    record.checkpoint(first, 3),
    [first, later],
    [record.handover(later, 5, STRANGERS)],
  );
  files.set('backup.json', Buffer.from(formatManifest(manifestOf(files, 2))));
  files.set('cluster.json', Buffer.from(textOf(later)));
  files.set('new.card.json', Buffer.from(serializeCard(makeCard(identity('new'), ['new.example:7000']))));
  const cwd = writeFiles(temporaryFolder(), files);
  for (const line of ['backup verify .', 'cluster recover new.card.json --cluster cluster.json --from .']) {
    const { code, stdout, stderr } = await quorumcast(line.split(' '), { cwd });
    expect([code, stdout + stderr]).toEqual([1, expect.stringContaining('retired')]);
    expect((await quorumcast([...line.split(' '), '--trust-unsigned'], { cwd })).code).toBe(0);
  }
});

test('a signer whose time no calendar has does not stop a recovery', async () => {
  const files = record.files(record.checkpoint(first, 5, namesOf(first), 2 ** 50), [first]);
  files.set('backup.json', Buffer.from(formatManifest(manifestOf(files, 1))));
  files.set('cluster.json', Buffer.from(textOf(first)));
  files.set('zorg.card.json', Buffer.from(serializeCard(makeCard(identity('zorg'), ['zorg.example:7000']))));
  const cwd = writeFiles(temporaryFolder(), files);
  const args = 'cluster recover zorg.card.json --cluster cluster.json --from .'.split(' ');
  expect(await quorumcast(args, { cwd })).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`second ${2 ** 50}`),
  });
});
