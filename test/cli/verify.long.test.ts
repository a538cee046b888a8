import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { toBase64 } from '../../src/base/base64.ts';
import { toHex } from '../../src/base/bytes.ts';
import { encodeBlock } from '../../src/clusters/machine/outcomes/outcome-block.ts';
import { blockPath, formatManifest } from '../../src/clusters/member/backup/layout.ts';
import { recoverCluster } from '../../src/clusters/member/backup/recover.ts';
import { formatContents } from '../../src/proof/layout.ts';
import { encodeSealEntry } from '../../src/proof/outcome.ts';
import { commandBytes } from '../../src/proof/signed-command.ts';
import { leafHash, TreeEdge } from '../../src/proof/tree.ts';
import { hashBytesWith, utf8Of } from '../../src/proof/trie/byte-string.ts';
import { encodeKey } from '../../src/proof/trie/key.ts';
import { MemoryStates } from '../../src/proof/trie/memory.ts';
import { encodeValue } from '../../src/proof/trie/value.ts';
import { jsonLines, quorumcast, temporaryFolder } from '../kit/cli.ts';
import {
  firstEpoch,
  identity,
  namesOf,
  nextEpoch,
  recovery,
  SampleRecord,
  sha256,
  textOf,
  writeFiles,
} from '../kit/proof.ts';

const first = firstEpoch();
const second = nextEpoch(first, {
  add: ['vandelay', 'wayne', 'xanadu'],
  without: ['acme', 'globex', 'initech'],
});
const record = new SampleRecord(600);
const exported = record.files(
  record.checkpoint(second),
  [first, second],
  [record.handover(second, 20, namesOf(second))],
);
const within = (folder, files) => [...files].map(([path, bytes]) => [`${folder}/${path}`, bytes]);

const log = `${first.record.origin}/state/bank`;
const unsigned = {
  log,
  client: toHex(identity('anna').publicKey),
  id: '07'.repeat(16),
  expires: 9,
  version: 1,
  command: { pay: 'Zoë' },
};
const signed = { ...unsigned, signature: toHex(identity('anna').sign(commandBytes(sha256, unsigned))) };
const store = await new MemoryStates(hashBytesWith(sha256)).open('bank', { owner: 'test' });
const root = await store.commit(
  new Map([[encodeKey(['balance']), utf8Of(encodeValue(70))]]),
  new Uint8Array(0),
);

/** An outcome log with the client's command at index 7, and a seal. */
function outcomeLog(result) {
  const outcomes = new SampleRecord(0);
  const hex = (text) => Buffer.from(text, 'hex');
  const hashes = [signed.command, result, 'writes'].map((value) => sha256(JSON.stringify(value)));
  const signer = hex(`${signed.client}${signed.id}00000000000000090001`);
  outcomes.entries.push(
    Buffer.concat([hex('060000000000000007000001'), ...hashes, Buffer.from('\x04acme'), signer]),
  );
  outcomes.entries.push(encodeSealEntry({ index: 7, root, version: 1, now: 0 }));
  const receipt = (leaf, epoch = first) =>
    outcomes.receipt(leaf, outcomes.checkpoint({ record: { origin: log } }, 2, namesOf(epoch).slice(-3)));
  return {
    entries: outcomes.entries,
    receipt,
    outcome: { machine: 'bank', ...signed, result, index: 7, receipt: receipt(0) },
  };
}

const bank = outcomeLog(30);
const value = {
  machine: 'bank',
  key: ['balance'],
  value: 70,
  proof: toBase64(store.prove(encodeKey(['balance']))),
  receipt: bank.receipt(1),
};
const receipt = record.receipt(5, record.checkpoint(first, 9));

function desk(files = []) {
  const cwd = writeFiles(temporaryFolder(), [['cluster.json', textOf(first)], ...files]);
  const json = async (...args) => {
    const { code, stdout, stderr } = await quorumcast([...args, '--json'], { cwd });
    return { exit: code, ...jsonLines(stdout === '' ? stderr : stdout).at(-1) };
  };
  const verify = (file, ...flags) => {
    writeFiles(cwd, [
      ['file', typeof file === 'string' || Buffer.isBuffer(file) ? file : JSON.stringify(file)],
    ]);
    return json('verify', 'file', ...flags);
  };
  return { cwd, json, verify };
}

/** Serves the export under a prefix. `answer` may return [status, body, headers] in place of a file. */
async function serve(prefix, answer = () => undefined, lacking = [404, '']) {
  const asked = [];
  const server = createServer(({ url }, response) => {
    const path = url.startsWith(prefix) ? url.slice(prefix.length) : url;
    asked.push(path);
    const [status, body, headers] =
      answer(path) ?? (exported.has(path) ? [200, exported.get(path)] : lacking);
    if (status !== undefined) response.writeHead(status, headers).end(body);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, asked };
}

describe('verify', () => {
  test.each([
    ['message', receipt, { index: 6 }],
    ['message', { senderName: 'globex', seq: 2, index: 6, receipt }, { index: 6, ignored: [] }],
    ['outcome', bank.outcome, { result: 30, from: signed.client, beginning: 0 }],
    ['outcome', { detail: 'unsigned', outcome: bank.outcome }, { ignored: ['detail'] }],
    ['value', value, { value: 70 }],
    ['seal', { log, index: 7, now: 0, receipt: bank.receipt(1) }, { version: 1 }],
    ['entry', bank.receipt(0), { accepted: true, output: toHex(sha256('30')) }],
  ])('takes a file of the kind %s', async (kind, file, facts) => {
    const { cwd, verify } = desk();
    expect(await verify(file)).toMatchObject({ exit: 0, verified: true, kind, ...facts });
    expect((await quorumcast(['verify', 'file'], { cwd })).stdout).toMatch(/^verified: .*\n(?!.*undefined)/s);
  });

  test('reads files as people save them, or names the cause', async () => {
    const { verify } = desk();
    const text = `\ufeff${JSON.stringify(bank.outcome, undefined, 2).replaceAll('\n', '\r\n')}\r\n`;
    for (const bytes of [
      Buffer.from(text),
      Buffer.from(text, 'utf16le'),
      Buffer.from(text, 'utf16le').swap16(),
    ])
      expect(await verify(bytes)).toMatchObject({ exit: 0, command: signed.command });
    expect(await verify(text.replace('"result": 30', '"result": 3.0e1'))).toMatchObject({ exit: 0 });
    for (const [file, cause] of [
      [Buffer.from(text.slice(1), 'latin1'), /UTF-8/],
      [text.slice(0, -20), /not valid JSON/],
      [`$ quorumcast state submit\n${text.slice(1)}`, /other text/],
      [text.replace('"result"', '"result": 1000, "resul\\u0074"'), /"result" more than once/],
      [text.replace('"result": 30', '"result": 30.000000000000000001'), /would become 30/],
      [text.replace('"result": 30', '"result": 1e999'), /Infinity/],
      [textOf(first), /kind "cluster"/],
    ])
      expect(await verify(file)).toMatchObject({
        exit: 1,
        reason: 'malformed',
        complaint: expect.stringMatching(cause),
      });
  });

  test('refuses a file that claims what its receipt does not prove', async () => {
    const { verify } = desk();
    const lies = {
      client: 'f'.repeat(64),
      id: '0'.repeat(32),
      expires: 10,
      log: `${log}@3`,
      from: 'acme',
      repeated: true,
      position: 1,
    };
    for (const [name, lie] of Object.entries(lies))
      for (const file of [
        { ...bank.outcome, [name]: lie },
        { [name]: lie, outcome: bank.outcome },
      ])
        expect(await verify(file)).toMatchObject({
          reason: 'other-payload',
          complaint: expect.stringContaining(`"${name}"`),
        });
    for (const file of [
      { ...bank.outcome, signature: '0'.repeat(128) },
      { receipt, result: 1 },
      { receipt, senderName: 'acme' },
      { receipt: bank.receipt(0), result: 1 },
    ])
      expect(await verify(file)).toMatchObject({ reason: 'other-payload' });
    for (const flags of [
      ['--machine', 'other'],
      ['--beginning', '3'],
    ])
      for (const file of [value, receipt])
        expect(await verify(file, ...flags)).toMatchObject({ reason: 'other-record' });
    expect(await verify(value, '--payload', 'cluster.json')).toMatchObject({ reason: 'other-payload' });
  });

  test('takes a digest with the file or with a member, and says how to get the definition', async () => {
    const { cwd, verify } = desk();
    const [own, other] = [first, second].map(({ digest }) => toHex(digest));
    expect(await verify(value, '--digest', own)).toMatchObject({ exit: 0 });
    expect(await verify(value, '--digest', other)).toMatchObject({ exit: 1, reason: 'other-record' });
    rmSync(join(cwd, 'cluster.json'));
    expect(await verify(value)).toMatchObject({ exit: 78, hint: expect.stringContaining('cluster fetch') });
    const { url } = await serve('/behind/proxy/v1/record/');
    for (const digest of [own, other])
      expect(await verify(receipt, '--digest', digest, '--epochs', `${url}/behind/proxy`)).toMatchObject({
        exit: 0,
        epoch: 1,
        isConfirmed: true,
      });
  });
});

describe('what retired keys have signed', () => {
  function backup(epoch) {
    const edge = new TreeEdge(sha256);
    const block = encodeBlock({ edge: new TreeEdge(sha256), entries: bank.entries.slice(0, 1) });
    edge.append(leafHash(sha256, bank.entries[0]));
    const outcomes = { base: 0, size: 1, edge: toBase64(edge.toBytes()) };
    const seal = { seal: { version: 1, now: 0 }, receipt: bank.receipt(1, epoch) };
    const state = {
      machine: 'bank',
      index: 7,
      root: toHex(root),
      keys: 1,
      log: outcomes,
      ...seal,
      firstOutcome: 0,
    };
    const manifest = {
      checkpoint: String(exported.get('checkpoint')),
      lastEpoch: 2,
      states: [state],
      lacking: [],
    };
    return [...exported, ['backup.json', formatManifest(manifest)], [blockPath(state, 1), block]];
  }

  test('counts if a backup of the keys in force has the same outcome', async () => {
    const { json, verify } = desk([
      ...within('export', exported),
      ...within('true', backup(second)),
      ...within('forged', backup(first)),
    ]);
    const forged = outcomeLog(1_000_000).outcome;
    for (const file of [bank.outcome, value]) {
      expect(await verify(file, '--epochs', 'true')).toMatchObject({
        exit: 0,
        isRetired: true,
        isConfirmed: true,
      });
      for (const source of ['export', 'forged'])
        expect(await json('state', 'verify', 'file', '--epochs', source)).toMatchObject({
          exit: 1,
          reason: 'retired',
        });
    }
    expect(await verify(forged, '--epochs', 'true', '--trust-retired')).toMatchObject({
      exit: 1,
      reason: 'retired',
    });
    expect(await verify(forged, '--epochs', 'export', '--trust-retired')).toMatchObject({
      exit: 0,
      isConfirmed: false,
    });
    expect(await json('backup', 'verify', 'forged')).toMatchObject({ exit: 1, reason: 'too-few-signatures' });
  });

  const lostBackup = (files, lastEpoch) => [
    ...files,
    [
      'backup.json',
      formatManifest({ checkpoint: String(files.get('checkpoint')), lastEpoch, states: [], lacking: [] }),
    ],
  ];

  test('can be taken on trust with the source of a recovery, which cannot confirm an outcome', async () => {
    const { verify } = desk([
      ['recovered.json', textOf(recovery(record, first, 20, ['wayne', 'xanadu', 'yoyodyne', 'zorg']))],
      ...within('source', lostBackup(record.files(record.checkpoint(first, 20), [first]), 1)),
    ]);
    const flags = ['--cluster', 'recovered.json', '--epochs', 'source'];
    expect(await verify(bank.outcome, ...flags)).toMatchObject({ exit: 1, reason: 'retired' });
    expect(await verify(bank.outcome, ...flags, '--trust-retired')).toMatchObject({ exit: 0 });
  });

  test('does not win a recovery by extending the true record in a second successor', async () => {
    const rival = nextEpoch(first, { add: ['m1', 'm2', 'm3'], without: ['acme', 'globex', 'initech'] });
    const backupOf = (next, size) => {
      const handovers = [record.handover(next, 20, namesOf(next))];
      const files = record.files(record.checkpoint(next, size), [first, next], handovers);
      return writeFiles(temporaryFolder(), lostBackup(files, 2));
    };
    const backups = [backupOf(second, 30), backupOf(rival, 40)];
    await expect(recoverCluster(first, { backups, cards: [] })).rejects.toMatchObject({ reason: 'fork' });
  });

  test('is no receipt of a message that the record lacks', async () => {
    const invented = new SampleRecord(1, () => 'pay mallory');
    const { json } = desk([
      ...within('export', exported),
      ['file', invented.receipt(0, invented.checkpoint(first))],
    ]);
    expect(await json('record', 'verify', 'file', '--epochs', 'export')).toMatchObject({
      exit: 1,
      reason: 'retired',
    });
  });
});

describe('record audit', () => {
  test.each([
    [403, ''],
    [200, '\n<!DOCTYPE html><title>home</title>'],
  ])(
    'reads a host that answers %i for missing files, and notices what that withholds',
    async (...lacking) => {
      const { json } = desk();
      const hidden = new Set(['payloads/001']);
      const { url } = await serve(
        '/site/',
        (path) =>
          path === 'record.json' ? [200, formatContents(1, 2)] : hidden.has(path) ? lacking : undefined,
        lacking,
      );
      expect(await json('record', 'audit', `${url}/site`)).toMatchObject({
        exit: 0,
        epoch: 2,
        payloads: 344,
      });
      hidden.add('epochs/1/handover.json').add('epochs/2/cluster.json');
      expect(await json('record', 'audit', `${url}/site`, '--state', 'new')).toMatchObject({
        exit: 1,
        reason: 'missing',
      });
    },
  );

  test('does not take 403 for a missing file from a host that has 404 for those', async () => {
    const { url } = await serve('/', (path) => (path === 'payloads/001' ? [403] : undefined));
    expect(await desk().json('record', 'audit', url)).toMatchObject({ code: 'ERR_FORBIDDEN' });
  });

  test('pauses for as long as the server asks', async () => {
    const times = [];
    const { url } = await serve('/', (path) =>
      path === 'tile/entries/001' && times.push(performance.now()) === 1
        ? [429, '', { 'retry-after': '1' }]
        : undefined,
    );
    expect(await desk().json('record', 'audit', url)).toMatchObject({ exit: 0, entries: 600 });
    expect(times[1] - times[0]).toBeGreaterThan(900);
  });

  test('gives up on a server that never answers', async () => {
    const { url } = await serve('/', () => []);
    expect(await desk().json('record', 'audit', url, '--timeout', '50ms')).toMatchObject({
      code: 'ERR_UNREACHABLE',
      retryable: true,
    });
  });

  test('goes on where it stopped, at the same source alone', async () => {
    const { json } = desk(within('copy', exported));
    let isAway = true;
    const { url, asked } = await serve('/', (path) =>
      isAway && path === 'tile/entries/002.p/88' ? [502] : undefined,
    );
    expect(await json('record', 'audit', url)).toMatchObject({ code: 'ERR_UNREACHABLE' });
    expect(await json('record', 'audit', 'copy')).toMatchObject({ exit: 0, entries: 600 });
    await json('record', 'audit', url);
    isAway = false;
    asked.length = 0;
    expect(await json('record', 'audit', url)).toMatchObject({ exit: 0, resumedAt: 512, entries: 88 });
    expect(asked).not.toContain('tile/entries/000');
    expect(await json('record', 'audit', url)).toMatchObject({ exit: 0, entries: 600 });
  });
});

test('the symbolic links of an export lead nowhere else', async () => {
  const { cwd, json } = desk();
  const { url } = await serve('/proxy/v1/record/');
  const copy = (...flags) => json('record', 'export', 'link', '--http', `${url}/proxy/`, ...flags);
  mkdirSync(join(cwd, 'export'));
  symlinkSync('export', join(cwd, 'link'));
  expect(await copy()).toMatchObject({ exit: 0, size: 600 });
  expect(JSON.parse(readFileSync(join(cwd, 'export/record.json'), 'utf8')).lastEpoch).toBe(2);
  expect(await json('record', 'audit', 'link')).toMatchObject({ exit: 0 });

  renameSync(join(cwd, 'export/payloads'), join(cwd, 'elsewhere'));
  symlinkSync('../elsewhere', join(cwd, 'export/payloads'));
  expect(await json('record', 'audit', 'export')).toMatchObject({
    exit: 1,
    complaint: expect.stringContaining('symbolic link'),
  });
  rmSync(join(cwd, 'elsewhere/000'));
  expect((await copy('--repair')).exit).not.toBe(0);
  expect(readdirSync(join(cwd, 'elsewhere'))).not.toContain('000');
});
