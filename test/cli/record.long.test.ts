import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { toHex } from '../../src/base/bytes.ts';
import { readAuditState, writeAuditState } from '../../src/cli/record/audit-state.ts';
import { encodePayloads } from '../../src/proof/layout.ts';
import { begin, jsonLines, quorumcast, temporaryFolder, until } from '../kit/cli.ts';
import { firstEpoch, flipped, namesOf, nextEpoch, SampleRecord, textOf, writeFiles } from '../kit/proof.ts';

const first = firstEpoch();
const second = nextEpoch(first, { add: ['vandelay'], without: ['acme'] });
const payloadOf = (leaf) => (leaf === 20 ? 'long '.repeat(4_000) : `pay ${leaf}\x1b[2J`);
const record = new SampleRecord(300, payloadOf);
const forked = new SampleRecord(300, (leaf) => (leaf === 3 ? 'rewritten' : payloadOf(leaf)));
const upTo = (size, sample = record, signers = undefined) =>
  sample.files(sample.checkpoint(first, size, signers), [first]);
const whole = record.files(
  record.checkpoint(second),
  [first, second],
  [record.handover(second, 200, namesOf(first))],
);

/** A folder with the first definition and these files, and a way to run commands in it. */
function desk(files = {}) {
  const cwd = writeFiles(temporaryFolder(), Object.entries({ 'cluster.json': textOf(first), ...files }));
  const text = (...args) => quorumcast(args, { cwd });
  const json = async (...args) => {
    const { code, stdout, stderr } = await text(...args, '--json');
    return { exit: code, ...jsonLines(stdout + stderr)[0] };
  };
  return { cwd, text, json };
}

/** Serves `source.files` under a prefix, as a web server or a member would. */
async function serve(files, prefix = '/v1/record/') {
  const source = { files, url: '', tokens: new Set() };
  const server = createServer((request, response) => {
    source.tokens.add(request.headers.authorization);
    const body = request.url.startsWith(prefix)
      ? source.files.get(request.url.slice(prefix.length))
      : undefined;
    if (typeof body === 'string') response.writeHead(302, { location: body }).end();
    else response.writeHead(body === undefined ? 404 : 200).end(body);
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  source.url = `http://127.0.0.1:${server.address().port}`;
  return source;
}

describe('record verify', () => {
  const receipt = record.receipt(5, record.checkpoint(first));
  const { cwd, text, json } = desk({ receipt, payload: payloadOf(5), other: `${payloadOf(5)}\n` });

  test('says in words who said what, where, and who vouches', async () => {
    const { code, stdout } = await text(
      'record',
      'verify',
      'receipt',
      '--cluster',
      'cluster.json',
      '--payload',
      'payload',
    );
    expect(code).toBe(0);
    expect(stdout).toContain(
      'globex sent the message globex#2, and it has index 6 in the order\n  payload   "pay 5\\u001b[2J"',
    );
    expect(stdout).toContain('signed by acme, globex, initech, at 2027-01-15T08:00:00Z by their clocks');
  });

  test('refuses with a reason', async () => {
    expect(await json('record', 'verify', 'receipt', '--payload', 'other')).toMatchObject({
      exit: 1,
      verified: false,
      reason: 'other-payload',
    });
    expect(await json('record', 'verify', 'cluster.json')).toMatchObject({ exit: 1, reason: 'malformed' });
    expect(await json('record', 'verify', 'absent')).toMatchObject({ exit: 64 });
  });

  test('with later epochs refuses old keys beyond their end', async () => {
    writeFiles(join(cwd, 'export'), whole);
    expect(await json('record', 'verify', 'receipt', '--epochs', 'export')).toMatchObject({
      exit: 1,
      reason: 'beyond-epoch',
    });
    expect(await json('record', 'verify', 'receipt', '--epochs', 'mistyped')).toMatchObject({
      exit: 1,
      reason: 'missing',
    });
  });

  test('takes the policy that `record policy` prints', async () => {
    writeFileSync(join(cwd, 'policy'), (await text('record', 'policy', '--cluster', 'cluster.json')).stdout);
    expect(await json('record', 'verify', 'receipt', '--policy', 'policy')).toMatchObject({
      exit: 0,
      leaf: 5,
      payloadChecked: false,
    });
  });
});

describe('record audit', () => {
  test('remembers what it saw, and turns a fork into evidence', async () => {
    const { cwd, json } = desk();
    const audit = (files) => json('record', 'audit', writeFiles(temporaryFolder(), files));
    expect((await json('record', 'audit', 'mistyped')).complaint).toContain('there is no record');
    expect(await audit(upTo(100))).toMatchObject({ exit: 0, size: 100, payloads: 100 });
    expect(await audit(upTo(200))).toMatchObject({ exit: 0, entries: 200, extends: 100 });
    expect(await audit(upTo(150))).toMatchObject({ exit: 1, reason: 'rolled-back' });
    const fork = await audit(upTo(300, forked, ['globex', 'initech', 'umbrella']));
    expect(fork).toMatchObject({ exit: 1, reason: 'fork', accused: ['globex', 'initech'] });
    expect(await json('evidence', 'verify', fork.evidence)).toMatchObject({
      exit: 0,
      proven: true,
      authors: ['globex', 'initech'],
    });
    writeFileSync(join(cwd, 'other.json'), textOf(firstEpoch({ name: 'other' })));
    expect(await json('evidence', 'verify', fork.evidence, '--cluster', 'other.json')).toMatchObject({
      exit: 1,
      proven: false,
    });
    expect(await audit(whole)).toMatchObject({ exit: 0, epoch: 2, extends: 200 });

    const state = join(cwd, 'record-audit.json');
    writeFileSync(state, readFileSync(state, 'utf8').replace('\\n300\\n', '\\n200\\n'));
    expect(await audit(whole)).toMatchObject({ exit: 78 });
  });

  test('needs a definition the first time, and then holds the source to it', async () => {
    const { cwd, json } = desk();
    rmSync(join(cwd, 'cluster.json'));
    const source = writeFiles(temporaryFolder(), whole);
    expect(await json('record', 'audit', source)).toMatchObject({ exit: 64, code: 'ERR_USAGE' });
    const trusted = toHex(first.digest);
    expect(await json('record', 'audit', source, '--digest', trusted)).toMatchObject({ exit: 0 });
    expect(await json('record', 'audit', source)).toMatchObject({ exit: 0, trusted });
    const other = firstEpoch({ name: 'other' });
    const swapped = writeFiles(temporaryFolder(), record.files(record.checkpoint(other), [other]));
    expect(await json('record', 'audit', swapped)).toMatchObject({ exit: 1, reason: 'other-record' });
    expect(
      await json('record', 'audit', swapped, '--digest', toHex(other.digest), '--state', 'other'),
    ).toMatchObject({ exit: 0 });
  });

  test('goes on with an audit that 0.13.0 began at first use, once it is given the definition', async () => {
    const { cwd, json } = desk();
    const source = writeFiles(temporaryFolder(), whole);
    await json('record', 'audit', source);
    rmSync(join(cwd, 'cluster.json'));
    const path = join(cwd, 'record-audit.json');
    const unfinished = { source, payloads: true, next: 256, isFirstUse: true };
    await writeAuditState(path, { ...(await readAuditState(path)), unfinished });
    expect(await json('record', 'audit', source)).toMatchObject({ exit: 64 });
    expect(await json('record', 'audit', source, '--digest', toHex(first.digest))).toMatchObject({
      exit: 0,
      resumedAt: 256,
    });
  });

  test('reads a web server or a member, and gives neither a token that was not meant for it', async () => {
    const { cwd, json } = desk({ token: 'secret' });
    const [web, member] = [await serve(whole, '/copies/'), await serve(whole)];
    const env = { QUORUMCAST_TOKEN_FILE: 'token' };
    expect((await quorumcast(['record', 'audit', `${web.url}/copies`], { cwd, env })).code).toBe(0);
    expect(await json('record', 'audit', member.url, '--token-file', 'token')).toMatchObject({
      exit: 0,
      payloads: 300,
    });
    expect([...web.tokens, ...member.tokens]).toEqual([undefined, 'Bearer secret']);

    web.files = new Map([...whole, ['tile/0/000', Buffer.alloc(5_000_000)]]);
    expect(await json('record', 'audit', `${web.url}/copies`)).toMatchObject({
      exit: 1,
      reason: 'too-large',
    });
    web.files = new Map([...whole, ['checkpoint', `${member.url}/v1/record/checkpoint`]]);
    expect(await json('record', 'audit', `${web.url}/copies`)).toMatchObject({
      exit: 1,
      code: 'ERR_UNREACHABLE',
    });
  });

  test('follows a growing record through a time without it, until Ctrl-C', async () => {
    const { cwd } = desk();
    const source = await serve(new Map(), '/copy/');
    const { child, output, result } = begin(['record', 'audit', `${source.url}/copy`, '--follow', '--json'], {
      cwd,
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    for (const [lines, files] of [
      [1, upTo(100)],
      [2, whole],
      [3, whole],
    ]) {
      await until(`${lines} lines`, () => output.stdout.split('\n').length > lines);
      source.files = files;
    }
    child.kill('SIGINT');
    const { code, stdout } = await result;
    expect(jsonLines(stdout).map(({ event, entries }) => [event, entries])).toEqual([
      ['waiting', undefined],
      ['audited', 100],
      ['audited', 200],
    ]);
    expect(code).toBe(0);
  });
});

describe('record export', () => {
  async function exporting(files) {
    const { cwd, json } = desk();
    const node = await serve(files);
    const run = (...flags) => json('record', 'export', 'copy', '--http', node.url, ...flags);
    return { dir: join(cwd, 'copy'), node, run, audit: () => json('record', 'audit', 'copy') };
  }

  test('appends, and keeps payloads that the member has deleted meanwhile', async () => {
    const { dir, node, run, audit } = await exporting(upTo(100));
    expect(await run()).toMatchObject({ exit: 0, size: 100, entries: 100, payloads: 100 });
    const retained = record.payloads.slice(0, 256).map((payload, leaf) => (leaf < 110 ? 'absent' : payload));
    node.files = new Map([...whole, ['payloads/000', Buffer.from(encodePayloads(retained))]]);
    expect(await run()).toMatchObject({ exit: 0, size: 300, entries: 200, payloads: 190 });
    expect(await audit()).toMatchObject({ exit: 0, epoch: 2, payloads: 290 });
    expect(readdirSync(join(dir, 'payloads')).sort()).toEqual(['000', '001.p', 'long']);
    expect(readdirSync(join(dir, 'epochs/1')).sort()).toEqual(['cluster.json', 'handover.json', 'policy']);
    expect(await run()).toMatchObject({ exit: 0, entries: 0 });
    node.files = whole;
    expect(await run('--repair')).toMatchObject({ exit: 0, payloads: 300 });
  });

  test('goes on where it was interrupted', async () => {
    const only = (isKept) => new Map([...whole].filter(([path]) => isKept(path)));
    const { dir, node, run, audit } = await exporting(only((path) => path !== 'tile/entries/001.p/44'));
    expect(await run()).toMatchObject({ exit: 1, reason: 'missing' });
    expect(readdirSync(dir)).not.toContain('checkpoint');
    node.files = only((path) => !/(entries|payloads)\/000$/.test(path));
    expect(await run()).toMatchObject({ exit: 0, size: 300 });
    expect(await audit()).toMatchObject({ exit: 0, payloads: 300 });
  });

  test('repairs what is damaged', async () => {
    const { dir, run, audit } = await exporting(whole);
    await run();
    for (const path of [
      'tile/0/000',
      'tile/1/000.p/1',
      'tile/entries/000',
      'payloads/000',
      'payloads/long/020',
      'epochs/1/handover.json',
      'record.json',
    ])
      writeFileSync(join(dir, path), flipped(whole.get(path), 20));
    writeFileSync(join(dir, 'checkpoint'), flipped(whole.get('checkpoint'), 62));
    expect(await audit()).toMatchObject({ exit: 1 });
    expect(await run('--repair')).toMatchObject({ exit: 0 });
    expect(await audit()).toMatchObject({ exit: 0, payloads: 300 });
  });

  test('leaves the folder as it is when the member has a fork, another record or a damaged tile', async () => {
    const { node, run, audit } = await exporting(upTo(100));
    await run();
    const other = firstEpoch({ name: 'other' });
    for (const [files, reason] of [
      [upTo(300, forked), 'fork'],
      [record.files(record.checkpoint(other), [other]), 'other-record'],
      [
        new Map([...whole, ['tile/entries/001.p/44', flipped(whole.get('tile/entries/001.p/44'), 9)]]),
        'damaged',
      ],
    ]) {
      node.files = files;
      expect(await run()).toMatchObject({ exit: 1, reason });
      expect(await run('--repair')).toMatchObject({ exit: 1, reason });
      expect(await audit()).toMatchObject({ exit: 0, size: 100, payloads: 100 });
    }
  });

  test('refuses a folder with other files', async () => {
    expect(await desk().json('record', 'export', '.')).toMatchObject({ exit: 78 });
  });
});
