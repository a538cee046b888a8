import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ClusterFolder, makeClusterFolder } from '../../../src/cli/local/cluster-folder.ts';
import { ClusterProcesses } from '../../../src/cli/local/cluster-processes.ts';
import { begin, jsonLines, spawned, temporaryFolder, until } from '../../kit/cli.ts';
import { cursorAt } from '../../kit/cursors.ts';

const dir = temporaryFolder();
let folder: ClusterFolder;
let cluster: ClusterProcesses;

const http = (name: string): string => cluster.member(name).http;
const to = (name: string, ...args: string[]) => spawned([...args, '--http', http(name)], { cwd: dir });

beforeAll(async () => {
  folder = await makeClusterFolder(join(dir, 'cluster'), { members: 4, limits: { payloadBytes: 100_000 } });
  cluster = await ClusterProcesses.start(folder);
  await cluster.ready();
});

afterAll(() => cluster.stopAll());

describe('send', () => {
  test('takes standard input as it is, byte for byte', async () => {
    const payload = randomBytes(50_000);
    const { code } = await spawned(['send', '-', '--http', http('p1')], { input: payload });
    expect(code).toBe(0);
    const { bytes } = await to('p2', 'tail', '--raw', '--limit', '1');
    expect(bytes.equals(Buffer.concat([payload, Buffer.from('\n')]))).toBe(true);
  });

  test('takes a file, which may be empty', async () => {
    writeFileSync(join(dir, 'note.txt'), 'from a file');
    expect((await to('p1', 'send', '--file', 'note.txt')).code).toBe(0);
    const empty = await to('p1', 'send', '--file', '/dev/null', '--json');
    expect(jsonLines(empty.stdout)[0]).toMatchObject({ bytes: 0 });
    expect(empty.code).toBe(0);
  });

  test('in a shell loop that reads a list does not consume the list', async () => {
    const main = fileURLToPath(new URL('../../../dist/command/main.js', import.meta.url));
    const text = 'first\n\n-\n-x marks\nlast\n';
    const loop = `while read -r line; do "$0" "$1" send -q -w accepted -- "$line"; done`;
    const shell = spawn('sh', ['-c', loop, process.execPath, main], {
      env: { ...process.env, QUORUMCAST_HTTP: http('p3') },
      stdio: ['pipe', 'ignore', 'pipe'],
    });
    let stderr = '';
    shell.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString('utf8');
    });
    shell.stdin.end(text);
    await once(shell, 'close');
    expect(stderr).toMatch(/^ERR_USAGE {2}nothing to send: the text is empty\n.*\n$/);
    const own = async () =>
      jsonLines((await to('p3', 'tail', '--no-follow', '--json')).stdout)
        .filter(({ senderName }) => senderName === 'p3')
        .map(({ text }) => text);
    await until('the last is delivered', async () => (await own()).includes('last'));
    expect(await own()).toEqual(['first', '-', '-x marks', 'last']);
  });

  test('--lines sends each non-blank line in order, and nothing when repeated with the same key', async () => {
    const input = Buffer.from('\ufeffone\r\n\r\n-two\r\n  \r\nthree', 'utf16le');
    const args = ['send', '--lines', '-', '--key', 'batch', '--http', http('p2')];
    const first = await spawned(args, { input });
    expect(first.stdout).toMatch(/^(p2#\d accepted .*\n){3}3 messages delivered, up to p2#3 {2}/);
    expect(first.stderr).toBe('2 blank lines left out\n');
    const again = jsonLines((await spawned([...args, '--json'], { input })).stdout);
    expect(again).toMatchObject([
      { event: 'accepted', seq: 1, line: 1, duplicate: true },
      { event: 'accepted', seq: 2, line: 3, duplicate: true },
      { event: 'accepted', seq: 3, line: 5, duplicate: true },
      { event: 'delivered', seq: 3, messages: 3 },
    ]);
    const all = jsonLines((await to('p2', 'tail', '--no-follow', '--json')).stdout);
    const own = all.filter(({ senderName }) => senderName === 'p2');
    expect(own.map(({ text }) => text)).toEqual(['one', '-two', 'three']);
  });

  test('--lines warns of a text in an older code page, which nobody could read', async () => {
    const input = Buffer.from('plain\nM\xfcnchen\nK\xf6ln\n', 'latin1');
    const { code, stderr } = await spawned(['send', '--lines', '-', '--http', http('p3')], { input });
    expect(stderr).toBe('warning  line 2 is not in UTF-8: its readers get bytes instead of text\n');
    expect(code).toBe(0);
  });

  test('--lines reports a refused line, and how to continue', async () => {
    const input = `short\n${'x'.repeat(100_001)}\nnever\n`;
    const { code, stderr } = await spawned(['send', '--lines', '-', '--http', http('p2')], { input });
    expect(stderr).toMatch(
      /^ERR_PAYLOAD_TOO_LARGE {2}line 2 was not accepted: .*; before it 1 were accepted\n/,
    );
    expect(stderr).toContain('resume from line 2: `tail -n +2 FILE | quorumcast send --lines -`');
    expect(code).toBe(1);
  });

  test('a text with a byte order mark is sent as the caller chooses, and not without a choice', async () => {
    writeFileSync(join(dir, 'marked.txt'), Buffer.from('\ufeffZoë\r\n', 'utf16le'));
    const unsaid = await to('p1', 'send', '--file', 'marked.txt');
    expect(unsaid.stderr).toMatch(
      /marked\.txt is a text in UTF-16, .*\n {2}-> --text sends it in plain UTF-8/,
    );
    expect(unsaid.code).toBe(64);
    const text = jsonLines((await to('p1', 'send', '--file', 'marked.txt', '--text', '--json')).stdout);
    expect(text[0]).toMatchObject({ bytes: 6 });
    const bytes = jsonLines((await to('p1', 'send', '--file', 'marked.txt', '--bytes', '--json')).stdout);
    expect(bytes[0]).toMatchObject({ bytes: 12 });
    // What begins like one and is none: a picture, say.
    writeFileSync(join(dir, 'picture'), Uint8Array.of(0xff, 0xfe, 1, 0, 2, 0));
    expect((await to('p1', 'send', '--file', 'picture')).code).toBe(0);
  });

  test('with a key broadcasts once, and reports different bytes', async () => {
    const first = await to('p0', 'send', 'pay 5', '--key', 'order-17', '--json');
    const again = await to('p0', 'send', 'pay 5', '--key', 'order-17', '--json');
    const [accepted] = jsonLines(first.stdout);
    expect(accepted).toMatchObject({ event: 'accepted', duplicate: false });
    expect(jsonLines(again.stdout)[0]).toEqual({ ...accepted, duplicate: true });
    const other = await to('p0', 'send', 'pay 6', '--key', 'order-17');
    expect(other.stderr).toMatch(/^ERR_IDEMPOTENCY_CONFLICT/);
    expect(other.code).toBe(1);
  });

  test('refuses what is longer than the cluster allows', async () => {
    const { code, stderr } = await spawned(['send', '-', '--http', http('p0')], {
      input: Buffer.alloc(100_001),
    });
    expect(stderr).toMatch(/^ERR_PAYLOAD_TOO_LARGE/);
    expect(code).toBe(1);
  });

  test('--wait accepted does not wait for more', async () => {
    const { stdout, code } = await to('p0', 'send', 'quick', '--wait', 'accepted');
    expect(stdout).toMatch(/^p0#\d+ accepted {3}digest [0-9a-f]{8} {2}5 B\n$/);
    expect(code).toBe(0);
  });
});

describe('tail', () => {
  test('a consumer continues where it stopped', async () => {
    const first = await to('p0', 'tail', '--consumer', 'ledger', '--limit', '2', '--json');
    const second = await to('p0', 'tail', '--consumer', 'ledger', '--limit', '1', '--json');
    const whole = await to('p0', 'tail', '--limit', '3', '--json');
    expect([...jsonLines(first.stdout), ...jsonLines(second.stdout)]).toEqual(jsonLines(whole.stdout));
  });

  test('a cursor selects the message after which to begin; an invalid one is refused', async () => {
    const [first, second] = jsonLines((await to('p3', 'tail', '--limit', '2', '--json')).stdout);
    const rest = await to('p3', 'tail', '--from', String(first?.['cursor']), '--limit', '1', '--json');
    expect(jsonLines(rest.stdout)).toEqual([second]);
    const bad = await to('p3', 'tail', '--from', 'yesterday');
    expect(bad.stderr).toMatch(/^ERR_CURSOR/);
    expect(bad.code).toBe(1);
  });

  test('follows from now on, through a restart of the node, until Ctrl-C', async () => {
    const tail = begin(['tail', '--from', 'now', '--http', http('p2')]);
    // Nothing tells from outside when it has found its place; a message that it shows does.
    let tick = 0;
    await until('tail follows', async () => {
      tick += 1;
      await to('p0', 'send', `tick ${tick}`);
      return tail.output.stdout.includes('tick');
    });
    const address = http('p2').slice('http://'.length);
    await cluster.stop('p2');
    await until('tail notices', () => tail.output.stderr.includes('trying again'));
    await to('p0', 'send', 'while away');
    // The same port again: this node, as far as tail knows.
    const config = JSON.stringify({
      cluster: '../cluster.json',
      identity: 'p2.key',
      dataDir: 'data',
      http: { listen: address },
    });
    writeFileSync(folder.members[2]?.configFile ?? '', config);
    await cluster.start('p2').listening;
    await until('tail resumes', () => tail.output.stdout.includes('while away'));
    tail.child.kill('SIGINT');
    expect((await tail.result).code).toBe(0);
    const shown = tail.output.stdout.split('\n').filter((line) => line !== '');
    expect(new Set(shown).size).toBe(shown.length);
  });

  test('escapes control characters', async () => {
    await to('p3', 'send', 'a\u001b[2Jb\nc\u202e');
    const { stdout } = await to('p3', 'tail', '--no-follow');
    expect(stdout).toMatch(/^p3#\d {2}a\\u001b\[2Jb\\nc\\u202e$/m);
    expect(stdout).not.toContain('\u001b');
  });

  test('-n shows the last messages, of one sender, or since a time', async () => {
    const texts = async (...args: string[]): Promise<unknown[]> =>
      jsonLines((await to('p0', 'tail', '--json', ...args)).stdout).map(({ text }) => text);
    for (const text of ['z1', 'z2']) await to('p0', 'send', text);
    const all = await texts('--no-follow');
    expect(await texts('-n', '2')).toEqual(['z1', 'z2']);
    expect(await texts('-n', '2', '--since', '1h')).toEqual(['z1', 'z2']);
    expect(await texts('-n', '100000')).toEqual(all);
    expect(await texts('-n', '2', '--sender', 'p2')).toEqual(['three', 'short']);
    expect(await texts('--since', '1h', '--no-follow', '--sender', 'p0', '--sender', 'p1')).toContain('z2');
    expect(await texts('--since', '2999-01-01', '--no-follow')).toEqual([]);
    // From a place on, they are the next ones.
    expect(await texts('--from', 'start', '-n', '2')).toEqual(all.slice(0, 2));
    const stranger = await to('p0', 'tail', '--sender', 'bob', '-n', '1');
    expect(stranger).toMatchObject({ code: 0, stdout: '' });
    expect(stranger.stderr).toContain('no member is called "bob" now; the members are p0, p1, p2, p3');
  });

  test('a consumer may acknowledge with a separate command', async () => {
    const read = () => to('p0', 'tail', '--consumer', 'careful', '--no-ack', '-n', '2', '--json');
    const first = jsonLines((await read()).stdout);
    expect(jsonLines((await read()).stdout)).toEqual(first);
    const acked = await to('p0', 'consumers', 'ack', 'careful', String(first[0]?.['cursor']));
    expect(acked).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^careful is past d1g\w{8}-p0\n$/),
    });
    expect(jsonLines((await read()).stdout)[0]).toEqual(first[1]);
    const listed = jsonLines((await to('p0', 'consumers', '--json')).stdout);
    expect(listed).toContainEqual(expect.objectContaining({ name: 'careful', cursor: cursorAt('d1') }));
    expect((await to('p0', 'consumers', 'delete', 'careful')).code).toBe(0);
    expect((await to('p0', 'consumers')).stdout).not.toContain('careful');
  });

  test('a reader may pause for as long as it likes', async () => {
    // More than a pipe holds, in more pieces than listeners are taken for a leak.
    for (let round = 0; round < 12; round += 1)
      await spawned(['send', '-', '--http', http('p1')], { input: Buffer.alloc(90_000, 'x') });
    await until(
      'p3 has them',
      async () => (await to('p3', 'tail', '-n', '12', '--sender', 'p1', '--raw')).bytes.length > 1_080_000,
    );
    const main = fileURLToPath(new URL('../../../dist/command/main.js', import.meta.url));
    const tail = spawn(process.execPath, [main, 'tail', '--no-follow', '--raw', '--http', http('p3')]);
    let stderr = '';
    tail.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString('utf8');
    });
    await once(tail.stdout, 'readable');
    // What it has not read yet is no business of the node any more.
    await cluster.stop('p3');
    let bytes = 0;
    tail.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
    });
    const [code] = await once(tail, 'close');
    expect(stderr).toBe('');
    expect(bytes).toBeGreaterThan(1_080_000);
    expect(code).toBe(0);
    await cluster.start('p3').ready;
  });

  test('ends without an error when its output is closed', async () => {
    const main = fileURLToPath(new URL('../../../dist/command/main.js', import.meta.url));
    const tail = spawn(process.execPath, [main, 'tail', '--no-follow', '--raw', '--http', http('p0')]);
    let stderr = '';
    tail.stderr.on('data', (chunk: Buffer) => {
      stderr += chunk.toString('utf8');
    });
    // The reader goes away before anything was read: more is to come than a pipe holds.
    tail.stdout.destroy();
    const code = await new Promise((resolve) => tail.once('close', resolve));
    expect(stderr).toBe('');
    expect(code).toBe(0);
  });
});

describe('commands about the state of a node', () => {
  test('status, peers, trace, evidence: text for people, objects for programs', async () => {
    await until('p0 sees all', async () => (await to('p0', 'status')).code === 0);
    const status = await to('p0', 'status');
    expect(status.stdout).toMatch(/^p0 {2}ready {2}margin 1 \(1 more may fail/);
    expect(jsonLines((await to('p0', 'status', '--json')).stdout)).toMatchObject([
      { name: 'p0', state: 'ready', margin: 1, cluster: { n: 4, f: 1 } },
    ]);
    const peers = await to('p0', 'peers', '--json');
    expect(jsonLines(peers.stdout).map(({ name, connected }) => [name, connected])).toEqual([
      ['p1', true],
      ['p2', true],
      ['p3', true],
    ]);
    expect((await to('p0', 'peers')).stdout).toMatch(/^MEMBER +ADDRESS +LINK/);
    const trace = await to('p0', 'trace', 'p1#1', '--json');
    expect(jsonLines(trace.stdout)).toMatchObject([{ senderName: 'p1', seq: 1, phase: 'delivered' }]);
    expect(trace.code).toBe(0);
    const evidence = await to('p0', 'evidence');
    expect(evidence).toMatchObject({ code: 0, stdout: '' });
    expect(evidence.stderr).toContain('none: this node has seen no protocol violation');
  });

  test('an unknown name is reported with the known ones', async () => {
    const unknown = await to('p0', 'trace', 'p1#9999');
    expect(unknown.stderr).toMatch(/^ERR_NOT_FOUND {2}nothing is known here of the message p1#9999\n {2}-> /);
    expect(unknown.code).toBe(1);
    const nobody = await to('p0', 'trace', 'bob#1');
    expect(nobody.stderr).toMatch(/no member is called "bob"\n {2}-> the members are p0, p1, p2, p3/);
    expect(nobody.code).toBe(1);
  });

  test('piped output contains no control characters', async () => {
    for (const args of [
      ['status'],
      ['status', '--all'],
      ['peers'],
      ['doctor'],
      ['config', 'print'],
      ['--help'],
    ]) {
      const { stdout, stderr } = await spawned(args, {
        cwd: folder.members[0]?.dir ?? '',
        env: { QUORUMCAST_HTTP: http('p0'), FORCE_COLOR: '1' },
      });
      expect(stdout + stderr, args.join(' ')).not.toContain('\u001b');
      expect(stdout + stderr, args.join(' ')).not.toBe('');
    }
  });

  test('another program at the address is reported as such', async () => {
    const server = createServer((_request, response) => response.end('<html>'));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const address = server.address();
    const port = typeof address === 'object' ? address?.port : 0;
    try {
      const { code, stderr } = await spawned(['status', '--http', `:${port}`]);
      expect(stderr).toContain(`the server at http://127.0.0.1:${port} is not a quorumcast node`);
      expect(code).toBe(1);
    } finally {
      server.close();
    }
  });
});

describe('when members are missing', () => {
  test('delivery continues without one member; without two it stalls, and all commands explain why', async () => {
    await cluster.stop('p3');
    expect((await to('p0', 'send', 'with three')).code).toBe(0);
    await cluster.stop('p2');
    const stuck = await to('p0', 'send', 'with two', '--timeout', '1500ms');
    expect(stuck.code).toBe(2);
    expect(stuck.stdout).toMatch(/^p0#\d+ accepted .*\n$/);
    const name = /^(\S+) accepted/.exec(stuck.stdout)?.[1] ?? '';
    expect(stuck.stderr).toContain(`${name} not delivered within 1.5 s: it stays accepted`);
    expect(stuck.stderr).toContain(`quorumcast trace ${name}`);
    const trace = await to('p0', 'trace', name);
    expect(trace.code).toBe(2);
    expect(trace.stdout).toMatch(/p2/);
    expect(trace.stdout).toMatch(/p3/);
    const status = await to('p0', 'status');
    expect(status.code).toBe(2);
    expect(status.stdout).toMatch(/margin -1 \(too few members are up: nothing is delivered\)/);
    const wait = await to('p0', 'wait', '--ready', '--timeout', '300ms');
    expect(wait.code).toBe(2);
    expect(wait.stdout).toMatch(/^not ready within 300 ms: \w+, missing p2 \(.*\), p3 \(/);
    const drain = await to('p0', 'drain', '--timeout', '300ms');
    expect(drain.code).toBe(2);
    expect(drain.stdout).toBe('not drained within 300 ms: something accepted is not delivered yet\n');
    const refused = await to('p0', 'send', 'more');
    expect(refused.code).toBe(1);
    expect(refused.stderr).toMatch(/^ERR_/);
  });

  test('after their return the rest is delivered; a drained node is safe to stop', async () => {
    await Promise.all(['p2', 'p3'].map((name) => cluster.start(name).listening));
    expect((await to('p1', 'wait', '--ready')).code).toBe(0);
    const drained = await to('p0', 'drain', '--json');
    expect(jsonLines(drained.stdout)).toMatchObject([{ drained: true, pending: { messages: 0 } }]);
    expect(drained.code).toBe(0);
    expect((await to('p0', 'drain', '--undo')).stdout).toMatch(
      /^(ready|degraded): it takes new broadcasts again\n$/,
    );
    expect((await to('p0', 'send', 'after all')).code).toBe(0);
    await until('p3 has it too', async () => {
      const { stdout } = await to('p3', 'tail', '--no-follow');
      return stdout.includes('with two');
    });
  });

  test('a killed member returns with all that it had', async () => {
    await cluster.kill9('p1');
    const member = cluster.start('p1');
    await member.listening;
    const { stdout } = await spawned(['tail', '--no-follow', '--http', member.http]);
    expect(stdout).toContain('with three');
    await member.ready;
  });
});

describe('bench', () => {
  test('broadcasts at a rate, and says how many were delivered and how long they took', async () => {
    const { code, stdout } = await to(
      'p1',
      ...'bench --rate 40 --duration 500ms --size 100 --json'.split(' '),
    );
    expect(code).toBe(0);
    const [result] = jsonLines(stdout) as [Record<string, number>];
    expect(result).toMatchObject({ event: 'bench', size: 100, rate: 40, delivered: 20, failed: 0 });
    expect(result['p50Ms']).toBeGreaterThan(0);
    expect(result['maxMs']).toBeGreaterThanOrEqual(result['p50Ms'] ?? 0);
    const last = await to('p1', 'tail', '--from', 'start', '--no-follow', '--json');
    const sent = jsonLines(last.stdout).filter(({ text }) => String(text).startsWith('bench '));
    expect(sent).toHaveLength(20);
  });

  test('sends a message however short the duration is', async () => {
    const { code, stdout } = await to('p1', ...'bench --duration 1ms --clients 1 --json'.split(' '));
    expect(code).toBe(0);
    expect(jsonLines(stdout)).toMatchObject([{ event: 'bench', failed: 0 }]);
  });

  test('says why nothing was delivered', async () => {
    const { code, stderr } = await to('p1', ...'bench --size 200KiB --duration 50ms --clients 1'.split(' '));
    expect(code).toBe(1);
    expect(stderr).toMatch(/ERR_PAYLOAD_TOO_LARGE/);
  });
});
