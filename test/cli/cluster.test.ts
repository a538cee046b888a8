import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { jsonLines, quorumcast, type Result, temporaryFolder } from '../kit/cli.ts';

const dir = temporaryFolder();
const NAMES = ['acme', 'globex', 'initech', 'umbrella'];
const CARDS = NAMES.map((name) => `${name}.card.json`);

const run = (...args: string[]): Promise<Result> => quorumcast(args, { cwd: dir });
const text = (name: string): string => readFileSync(join(dir, name), 'utf8');

beforeAll(async () => {
  await Promise.all(
    [...NAMES, 'outsider'].map((name, index) => run('keygen', name, '-a', `${name}.example:${7400 + index}`)),
  );
  await run('cluster', 'init', '--name', 'settle', ...CARDS, '--out', 'cluster.json');
});

describe('cluster init', () => {
  test('writes the definition to stdout and what it means to stderr', async () => {
    const { code, stdout, stderr } = await run('cluster', 'init', '-n', 'settle', ...CARDS);
    expect(code).toBe(0);
    expect(stdout).toBe(text('cluster.json'));
    expect(stderr).toContain('4 members, tolerates 1 Byzantine member');
    expect(stderr).toMatch(/digest [0-9A-Z]{4}-[0-9A-Z]{4}-[0-9A-Z]{4}\n/);
    expect(stderr).toContain('READY at 2 ECHO = ceil((n+f-1)/2) = ceil((4+1-1)/2)');
    expect(stderr).toContain('deliver at 3 READY = 2f+1');
    for (const name of NAMES) expect(stderr).toContain(`${name}.example:74`);
  });

  test('the order of the cards does not matter', async () => {
    const { stdout } = await run('cluster', 'init', '-n', 'settle', ...CARDS.toReversed());
    expect(stdout).toBe(text('cluster.json'));
  });

  test('with --json it is one line, and still a definition', async () => {
    const { stdout, stderr } = await run('cluster', 'init', '-n', 'settle', ...CARDS, '--json');
    expect(stderr).toBe('');
    expect(jsonLines(stdout)).toEqual([JSON.parse(text('cluster.json'))]);
  });

  test('takes sizes and the 1987 form', async () => {
    const args = ['--broadcast', 'classic', '--payload-bytes', '2MiB', '--window', '64', '--epoch', '7'];
    const { stdout, stderr } = await run('cluster', 'init', '-n', 'settle', ...CARDS, ...args);
    expect(JSON.parse(stdout)).toMatchObject({
      epoch: 7,
      broadcast: 'classic',
      limits: { payloadBytes: 2_097_152, window: 64 },
    });
    expect(stderr).toContain('READY at 3 ECHO = floor((n+f)/2)+1 = floor((4+1)/2)+1');
  });

  test('warns that none of three members may fail', async () => {
    const { code, stderr } = await run('cluster', 'init', '-n', 'small', ...CARDS.slice(1));
    expect(code).toBe(0);
    expect(stderr).toContain('tolerates no Byzantine member');
    expect(stderr).toContain('warning  with fewer than 4 members');
  });

  test('never overwrites', async () => {
    const { code, stderr } = await run('cluster', 'init', '-n', 'settle', ...CARDS, '--out', 'cluster.json');
    expect(code).toBe(64);
    expect(stderr).toMatch(/cluster\.json exists/);
  });

  test('refuses an impossible f, with the arithmetic', async () => {
    const { code, stderr } = await run('cluster', 'init', '-n', 'settle', '-f', '2', ...CARDS);
    expect(code).toBe(78);
    expect(stderr).toMatch(/^ERR_CLUSTER_INVALID {2}n=4, f=2 is impossible: n >= 3f\+1 = 7/);
  });

  test('refuses the same card twice', async () => {
    const { code, stderr } = await run('cluster', 'init', '-n', 'settle', ...CARDS, 'acme.card.json');
    expect(code).toBe(78);
    expect(stderr).toContain('two cards have the same name: "acme" and "acme"');
  });

  test('reports all bad cards at once', async () => {
    writeFileSync(
      join(dir, 'edited.card.json'),
      text('acme.card.json').replace('acme.example', 'evil.example'),
    );
    writeFileSync(join(dir, 'broken.card.json'), '{');
    const cards = ['edited.card.json', 'broken.card.json', 'absent.card.json', 'globex.card.json'];
    const { code, stderr } = await run('cluster', 'init', '-n', 'settle', ...cards);
    expect(code).toBe(78);
    expect(stderr).toContain('edited.card.json: the signature of card "acme" is not valid');
    expect(stderr).toMatch(/broken\.card\.json:1:2 not valid JSON/);
    expect(stderr).toContain('absent.card.json cannot be read: ');
  });

  test('refuses a key in place of a card', async () => {
    const { code, stderr } = await run('cluster', 'init', '-n', 'settle', 'acme.key', ...CARDS.slice(1));
    expect(code).toBe(78);
    expect(stderr).toContain('acme.key:2:17 this is the SECRET key of acme, not the public card of a member');
    expect(stderr).not.toContain(JSON.parse(text('acme.key')).secretKey);
  });
});

describe('cluster join', () => {
  const digestOf = async (file: string): Promise<unknown> =>
    jsonLines((await run('cluster', 'show', file, '--json')).stdout)[0]?.['digest'];
  const added = (...cards: string[]) => run('cluster', 'join', '--cluster', 'round.json', ...cards);

  test('gives the same definition if members join one after another, in any order', async () => {
    const [first = '', second = '', ...others] = CARDS.toReversed();
    const none = await added(first);
    expect(none.code).toBe(64);
    expect(none.stderr).toContain(`quorumcast cluster init --name NAME --ordered ${first} --out round.json`);
    await run('cluster', 'init', '-n', 'settle', first, '-o', 'round.json');
    const { code, stdout, stderr } = await added(second);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^initech joined {2}digest \S+\n$/);
    expect(stderr).toContain('2 members');
    await added(...others);
    // Once more changes nothing.
    await added(first);
    expect(await digestOf('round.json')).toBe(await digestOf('cluster.json'));
  });

  test('refuses to replace a member, or to join a signed definition', async () => {
    await run('keygen', 'acme', '-a', 'evil.example:7400', '-o', 'evil');
    const taken = await added('evil/acme.card.json');
    expect(taken.code).toBe(64);
    expect(taken.stderr).toContain('cluster "settle" has a member "acme" with another key');
    const before = text('round.json');
    await run('cluster', 'sign', 'round.json', '-k', 'acme.key', '-o', 'signed.json');
    const late = await run('cluster', 'join', '--cluster', 'signed.json', 'outsider.card.json');
    expect(late.code).toBe(64);
    expect(late.stderr).toMatch(/acme already signed the current list of members\n {2}-> .*cluster next/);
    expect(text('round.json')).toBe(before);
  });

  test('warns a signer if the file has another address than its card', async () => {
    const moved = text('round.json').replace('acme.example', 'evil.example');
    writeFileSync(join(dir, 'moved.json'), moved);
    const { stderr } = await run('cluster', 'sign', 'moved.json', '-k', 'acme.key');
    expect(stderr).toContain(
      'warning  you are reached at evil.example:7400 by this file, and at acme.example:7400 by ',
    );
    expect(
      (await run('cluster', 'sign', 'round.json', '-k', 'acme.key', '-o', 'x.json')).stderr,
    ).not.toContain('warning');
  });
});

describe('cluster sign, merge and verify', () => {
  test('asks at a terminal for the digest, and accepts O, I and L for 0, 1 and 1', async () => {
    // A digest with a 0 and a 1 in it, to be heard wrong.
    let digest = '';
    for (let number = 1; !(digest.includes('0') && digest.includes('1')); number += 1) {
      await run('cluster', 'init', '-n', `heard-${number}`, ...CARDS, '-o', 'heard.json');
      digest = String(
        jsonLines((await run('cluster', 'show', 'heard.json', '--json')).stdout)[0]?.['shortDigest'],
      );
      if (!(digest.includes('0') && digest.includes('1'))) rmSync(join(dir, 'heard.json'));
    }
    const sign = (typed: string, ...more: string[]) =>
      quorumcast(['cluster', 'sign', 'heard.json', '-k', 'acme.key', '--no-color', ...more], {
        cwd: dir,
        typed,
      });
    const other = await sign('7Q4K-M2XD-9TVA\n');
    expect(other.code).toBe(78);
    expect(other.stderr).toContain(`this cluster definition has digest ${digest}, not 7Q4K-M2XD-9TVA`);
    const heard = digest
      .toLowerCase()
      .replaceAll('-', ' ')
      .replaceAll('0', 'o')
      .replace('1', 'l')
      .replace('1', 'I');
    const right = await sign(`${heard}\n`, '-o', 'heard-1.json');
    expect(right.stderr).toContain('digest that another member read out to you');
    expect(right.stdout).toContain(`acme signed  digest ${digest}  signed 1/4`);
    expect(right.stderr).toContain('another with the same short digest');
    expect(right.stderr).not.toContain('warning');
    expect((await sign('\n', '-o', 'heard-2.json')).stderr).toContain('warning  not compared');
    // Who gives it on the command line is not asked, nor is a program.
    expect((await sign('', '--digest', heard)).stderr).not.toContain('read out');
    expect((await sign('', '--json', '-o', 'heard-3.json')).stderr).toBe('');
  });

  test('merge combines signatures that were made separately', async () => {
    for (const name of NAMES) writeFileSync(join(dir, `${name}.json`), text('cluster.json'));
    const signed = await Promise.all(
      NAMES.map((name) => run('cluster', 'sign', `${name}.json`, '--key', `${name}.key`)),
    );
    for (const [index, { code, stdout, stderr }] of signed.entries()) {
      const name = NAMES[index] ?? '';
      const missing = NAMES.filter((other) => other !== name).join(', ');
      expect(code).toBe(0);
      expect(stdout).toMatch(new RegExp(`^${name} signed {2}digest .* signed 1/4, missing: ${missing}\n$`));
      // What is being signed is shown before it is signed.
      expect(stderr).toContain('cluster settle  epoch 1  digest ');
      for (const member of NAMES) expect(stderr).toContain(`${member}.example`);
    }
    const merged = await run('cluster', 'merge', ...NAMES.map((name) => `${name}.json`), '-o', 'merged.json');
    expect(merged.code).toBe(0);
    expect(merged.stderr).toMatch(/signed 4\/4\n$/);
    const verified = await run('cluster', 'verify', 'merged.json');
    expect(verified.stdout).toMatch(/^ok {2}cluster settle .* signed 4\/4\n$/);
    expect(verified.code).toBe(0);
  });

  test('signing twice changes nothing', async () => {
    const before = text('acme.json');
    const { code, stdout } = await run('cluster', 'sign', 'acme.json', '-k', 'acme.key', '--json');
    expect(code).toBe(0);
    expect(jsonLines(stdout)).toMatchObject([{ event: 'already-signed', member: 'acme', signed: ['acme'] }]);
    expect(text('acme.json')).toBe(before);
  });

  test('--digest refuses another file than the one agreed upon', async () => {
    const [{ shortDigest, digest }] = jsonLines((await run('cluster', 'show', '--json')).stdout) as [
      { shortDigest: string; digest: string },
    ];
    for (const good of [shortDigest, shortDigest.toLowerCase(), shortDigest.replaceAll('-', ''), digest]) {
      const signed = await run('cluster', 'sign', '-k', 'acme.key', '--digest', good, '-o', 'guarded.json');
      expect(signed.code).toBe(0);
      expect(signed.stderr.includes('same short digest')).toBe(good !== digest);
    }
    const before = text('cluster.json');
    const { code, stderr } = await run('cluster', 'sign', '-k', 'acme.key', '--digest', 'AAAA-BBBB-CCCC');
    expect(code).toBe(78);
    expect(stderr).toContain(
      `ERR_CLUSTER_MISMATCH  this cluster definition has digest ${shortDigest}, not AAAA-BBBB-CCCC`,
    );
    expect(text('cluster.json')).toBe(before);
    expect((await run('cluster', 'verify', '--digest', 'phone')).code).toBe(64);
  });

  test('refuses the key of a non-member, and a key file that others may read', async () => {
    const stranger = await run('cluster', 'sign', '-k', 'outsider.key');
    expect(stranger.code).toBe(78);
    // Not below a screen of members.
    expect(stranger.stderr).toMatch(/^ERR_NOT_A_MEMBER {2}"outsider" is not a member of cluster "settle"/);
    if (process.platform === 'win32') return;
    writeFileSync(join(dir, 'open.key'), text('acme.key'), { mode: 0o644 });
    const open = await run('cluster', 'sign', '-k', 'open.key');
    expect(open.code).toBe(78);
    expect(open.stderr).toMatch(
      /open\.key has mode 0644: others may read this secret key\n {2}-> run `chmod 600/,
    );
  });

  test('verify distinguishes missing signatures from invalid ones', async () => {
    const missing = await run('cluster', 'verify', 'acme.json', '--json');
    expect(missing.code).toBe(2);
    expect(jsonLines(missing.stdout)).toMatchObject([{ verdict: 'incomplete', missing: NAMES.slice(1) }]);
    writeFileSync(join(dir, 'moved.json'), text('acme.json').replace('globex.example', 'evil.example'));
    const invalid = await run('cluster', 'verify', 'moved.json', '--json');
    expect(invalid.code).toBe(1);
    expect(jsonLines(invalid.stdout)).toMatchObject([{ verdict: 'invalid', invalid: ['acme'] }]);
  });

  test('merge leaves out what is not valid and says so', async () => {
    const forged = JSON.parse(text('acme.json'));
    forged.signatures.globex = forged.signatures.acme;
    writeFileSync(join(dir, 'forged.json'), JSON.stringify(forged));
    const { code, stdout, stderr } = await run('cluster', 'merge', 'forged.json', 'initech.json');
    expect(code).toBe(0);
    expect(Object.keys(JSON.parse(stdout).signatures)).toEqual(['acme', 'initech']);
    expect(stderr).toContain('forged.json: the signature of globex is not valid and is left out');
  });

  test('merge names the release as the cause if the versions of the order differ', async () => {
    const { stdout, stderr } = await run('cluster', 'init', '-n', 'settle', '--changes', 'quorum', ...CARDS);
    expect(stderr).toContain('each change must keep f+1');
    writeFileSync(join(dir, 'later.json'), stdout);
    writeFileSync(join(dir, 'earlier.json'), JSON.stringify({ ...JSON.parse(stdout), orderVersion: 6 }));
    expect((await run('cluster', 'merge', 'earlier.json', 'later.json')).stderr).toContain(
      'different releases',
    );
  });

  test('merge and diff name member and field where two files differ', async () => {
    const moved = text('acme.json').replace('globex.example', 'evil.example');
    writeFileSync(join(dir, 'moved.json'), moved);
    const merge = await run('cluster', 'merge', 'acme.json', 'moved.json');
    expect(merge.code).toBe(78);
    expect(merge.stderr).toContain(
      'members.globex.addresses differs: globex.example:7401 and evil.example:7401',
    );
    const diff = await run('cluster', 'diff', 'acme.json', 'moved.json', '--json');
    expect(diff.code).toBe(1);
    expect(jsonLines(diff.stdout)).toMatchObject([
      { same: false, differences: [expect.stringMatching(/^members\.globex\.addresses differs/)] },
    ]);
    expect((await run('cluster', 'diff', 'acme.json', 'globex.json')).code).toBe(0);
  });
});

describe('a definition that cannot be used', () => {
  test.each([
    ['is not there', undefined, /absent\.json cannot be read: /],
    ['is cut off', '{"quorumcast":"cluster"', /:1:24 not valid JSON/],
    [
      'is another kind of file',
      '{"quorumcast":"card"}',
      /this is the public card of a member, not a cluster definition/,
    ],
  ])('%s', async (_what, contents, message) => {
    if (contents !== undefined) writeFileSync(join(dir, 'bad.json'), contents);
    const file = contents === undefined ? 'absent.json' : 'bad.json';
    for (const args of [['show'], ['verify'], ['sign', '-k', 'acme.key'], ['merge']]) {
      const { code, stdout, stderr } = await run('cluster', ...args, file);
      expect(stderr).toMatch(message);
      expect(stderr).toContain('\n  -> ');
      expect(stdout).toBe('');
      expect(code).toBe(78);
    }
  });

  test('an unknown key is reported with its position and the likely intended key', async () => {
    writeFileSync(join(dir, 'slip.json'), text('cluster.json').replace('"faulty"', '"fautly"'));
    const { code, stderr } = await run('cluster', 'show', 'slip.json');
    expect(code).toBe(78);
    expect(stderr).toMatch(/slip\.json:6:3 unknown key "fautly"; did you mean "faulty"\?/);
  });
});
