import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { machineFinding } from '../../src/cli/doctor/machines.ts';
import { approveCluster } from '../../src/clusters/host/membership/definition/approvals.ts';
import { serializeClusterDefinition } from '../../src/clusters/host/membership/definition/definition.ts';
import { nextCluster } from '../../src/clusters/host/membership/definition/next.ts';
import { signCluster } from '../../src/clusters/host/membership/definition/signatures.ts';
import { writeIdentity } from '../../src/clusters/host/membership/identity/identity.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { jsonLines, quorumcast, temporaryFolder, until } from '../kit/cli.ts';
import { bankRules, digestOf, toCents, unnumberedToCents } from '../kit/deployment.ts';
import { EpochCluster } from '../kit/epochs.ts';
import { ask, serve } from '../kit/http.ts';
import { fileOf } from '../kit/sandbox.ts';
import { bank } from '../kit/scene.ts';

// The files here are built already. test/system/process/rules-by-the-guide.long.test.ts gives the same commands sources.

/** Writes files into a folder, and returns a function that runs command lines there. */
function folderWith(files: Record<string, string | Uint8Array>, cwd = temporaryFolder()) {
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(cwd, name), contents);
  return async (line: string, answer?: string) => {
    const result = await quorumcast(line.split(' '), { cwd, typed: answer });
    return { ...result, json: line.includes('--json') ? jsonLines(result.stdout).at(-1) : undefined };
  };
}

describe('without a node', () => {
  test('rules show defuses the code, and lets no comment hide a statement', async () => {
    const before = '// a remark\u2028steal();\n// another\rrob();\n"\u001b[2J\u202e";';
    const typed = folderWith({ 'evil.rules': fileOf('{ transact() {} }', { before }) });
    const { code, stdout, stderr } = await typed('rules show evil.rules');
    expect(code).toBe(0);
    expect(stdout).toContain('// a remark\\u2028\nsteal();\n// another\\u000d\nrob();\n"\\u001b[2J\\u202e";');
    expect(stderr).toContain('invisible characters, which are shown as escapes; the first is in line 2');
    const asJson = await typed('rules show evil.rules --json');
    expect(asJson.stdout).toMatch(/^[ -~]+\n$/);
    expect(asJson.json.code).toContain(before);
  });

  test('--compare says whether the digests are equal, and what differs', async () => {
    const typed = folderWith({
      'theirs.rules': fileOf('{ transact: () => 2 }', { limits: { memoryMiB: 128 } }),
      'own.rules': fileOf('{ transact: () => 1 }'),
    });
    expect(await typed('rules show own.rules --compare own.rules --json')).toMatchObject({
      code: 0,
      json: { same: true },
    });
    const { code, stdout } = await typed('rules show theirs.rules --compare own.rules');
    expect(code).toBe(1);
    expect(stdout).toMatch(
      /^DIFFERENT.*\n {2}memoryMiB is 128, and in yours 64\n {2}line 3 .*=> 2.*, and in yours .*=> 1/,
    );
  });

  test('a new cluster with rules changes with a quorum, unless it chooses otherwise', async () => {
    const typed = folderWith({ '1.rules': bankRules() });
    await typed('keygen acme --address 127.0.0.1:7401');
    const changes = async (flags: string) =>
      (await typed(`cluster init --name one ${flags} acme.card.json --json`)).json.changes;
    expect(await changes('--rules 1.rules')).toBe('quorum');
    expect(await changes('--rules 1.rules --changes all')).toBeUndefined();
    expect(await changes('--ordered')).toBeUndefined();
    expect(await changes('--changes quorum')).toBe('quorum');
  });

  test('a cluster file begins with rules, shows them, and gets later ones', async () => {
    const [first, second] = [bankRules(), bankRules(100)];
    const typed = folderWith({ '1.rules': first, '2.rules': second });
    await typed('keygen acme --address 127.0.0.1:7401');
    await typed('cluster init --name one --rules 1.rules acme.card.json --out cluster.json');
    expect((await typed('cluster sign --key acme.key')).stderr).toContain(
      '`quorumcast rules show cluster.json`',
    );
    expect((await typed('cluster show')).stdout).toContain(
      `rules of state: version 1, rules digest ${digestOf(first)}`,
    );
    expect((await typed('rules show cluster.json --compare 1.rules')).code).toBe(0);

    const next = await typed('cluster next --rules 2.rules --out next.json --json');
    expect(next.json.agreedRules).toMatchObject([{ machine: 'state', version: 2, digest: digestOf(second) }]);
    expect((await typed('cluster diff cluster.json next.json')).stdout).toContain(digestOf(second));
    const again = await typed('cluster next --rules 2.rules --rules-version 7 --out again.json --json');
    expect(again.json.agreedRules).toMatchObject([{ version: 7 }]);

    await typed('cluster next --out plain.json');
    expect((await typed('rules show plain.json')).stderr).toContain(`rules show ${digestOf(first)}`);
    const functions = folderWith({ 'own.mjs': 'export default { transact() {} };' });
    expect((await functions('rules show own.mjs')).stderr).toContain('rules build');
  });

  test.each([
    ['missing.rules', /missing\.rules cannot be read/],
    ['windows.rules', /windows\.rules: .*CRLF/],
    ['marked.rules', /marked\.rules: .*byte order mark/],
    ['throws.rules', /throws\.rules: .*early/],
    ['good.rules --rules good.rules', /both rules of the machine "state"/],
  ])('--rules %s is refused with its cause', async (words, cause) => {
    const text = Buffer.from(bankRules()).toString();
    const typed = folderWith({
      'good.rules': text,
      'windows.rules': text.replaceAll('\n', '\r\n'),
      'marked.rules': `\ufeff${text}`,
      'throws.rules': fileOf('{ transact() {} }', { before: 'throw new Error("early");' }),
    });
    expect((await typed(`dev --rules ${words}`)).stderr).toMatch(cause);
  });
});

describe('at a node', () => {
  async function member(stage, name, files) {
    const node = await stage.start(name);
    const { port } = await serve(node);
    await writeIdentity(stage.key(name), join(stage.folder, `${name}.key`));
    const typed = folderWith(files, stage.folder);
    return { node, port, typed: (line: string, answer?: string) => typed(`${line} --http ${port}`, answer) };
  }

  test('a voter reads proposed rules, and learns whether they have taken effect', async () => {
    const files = {
      'first.rules': bankRules(),
      'broken.rules': bankRules(100, toCents('throw new Error("odd \\u001b[2J")')),
      'mended.rules': bankRules(100, toCents()),
      'third.rules': bankRules(7, 'stateVersion: 2,'),
      'leftover.rules': bankRules(7, `${toCents()} stateVersion: 3,`),
      'misnamed.rules': fileOf('{ name: "stat", transact() {} }'),
    };
    const stage = await EpochCluster.make(['p0', 'p1'], true);
    const [p0, p1] = await Promise.all(['p0', 'p1'].map((name) => member(stage, name, files)));
    const propose = async (file: string) =>
      (await p0.typed(`rules propose ${file} --key p0.key --json`)).json;
    const vote = ({ digest }) => p1.typed(`cluster vote ${digest} --key p1.key --wait`);

    const first = await propose('first.rules');
    const digest = digestOf(files['first.rules']);
    expect(first.rules).toEqual([{ machine: 'state', version: 1, digest }]);
    await until('the proposal has arrived', () => p1.node.proposals().proposals.length > 0);
    expect((await p1.typed('cluster proposals')).stdout).toContain(
      `to read:  quorumcast rules show ${first.digest}`,
    );
    await p1.typed(`rules show ${first.digest} --out copy.rules`);
    expect(digestOf(readFileSync(join(stage.folder, 'copy.rules')))).toBe(digest);
    expect((await p1.typed(`cluster vote ${digest} --key p1.key`)).stderr).toContain(
      'this is the digest of rules',
    );
    expect(await vote(first)).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('state runs version 1'),
    });
    for (const what of ['', ` ${digest}`, ` ${first.digest}`])
      expect((await p1.typed(`rules show${what} --compare first.rules`)).code).toBe(0);
    expect((await ask(p1.port, `/v1/rules/${digest}`)).status).toBe(200);
    expect((await ask(p1.port, '/metrics')).text).toContain(
      `rules_info{machine="state",digest="${digest}"} 1`,
    );
    await p0.typed('state submit {"to":"ann","amount":2}');

    const failed = await vote(await propose('broken.rules'));
    expect(failed.code).toBe(1);
    expect(failed.stdout).toMatch(/its migration failed, and was undone: .*odd \\u001b/);
    expect((await p1.typed('status')).stdout).toMatch(
      new RegExp(`version 1 \\(${digest.slice(0, 16)}\\)\n.*migration failed`),
    );
    expect(machineFinding(p1.node.status().machines[0]).hint).toMatch(/^fix the rules/);

    await p0.typed('state query balance ann --sync');
    const mended = await propose('mended.rules');
    expect(mended.rules).toMatchObject([{ version: 2 }]);
    await until('the proposal has arrived', () => p1.node.proposals().proposals.length > 0);
    expect((await p1.typed('cluster proposals')).stdout).toContain('state: MIGRATES');
    expect((await p1.typed(`rules show ${mended.digest} --diff`)).stdout).toMatch(/^\+ +migrate\(/m);
    expect(await vote(mended)).toMatchObject({ code: 0, stderr: expect.stringContaining('state: MIGRATES') });
    expect((await p1.typed('state query balance ann')).stdout).toBe('200\n');

    await p0.typed('state query balance ann --sync');
    expect((await p0.typed('rules propose leftover.rules --key p0.key')).stderr).toContain('a second time');
    await vote(await propose('third.rules'));
    await until('p0 runs version 3', () => p0.node.status().machines[0].version === 3);
    expect((await vote(await propose('mended.rules'))).stderr).toContain('state: the state is not migrated');
    expect((await p1.typed('state query balance ann')).stdout).toBe('200\n');

    const misnamed = await p0.typed('rules propose misnamed.rules --key p0.key');
    expect(misnamed.stderr).toContain('a NEW machine "stat" with an empty state, beside state');
  });

  test('a `migrate` without `stateVersion` is neither proposed nor put into a file nor signed', async () => {
    const stage = await EpochCluster.make(['p0'], true);
    const unnumbered = bankRules(100, unnumberedToCents());
    const { node, typed } = await member(stage, 'p0', {
      'cents.rules': unnumbered,
      'cluster.json': serializeClusterDefinition(stage.before),
      'next.json': serializeClusterDefinition(
        nextCluster(stage.before, { rules: { state: { file: unnumbered, version: 2 } } }),
      ),
    });
    await (await replicate(node, bank())).sync();
    const local = folderWith({}, stage.folder);
    for (const { code, stderr } of [
      await typed('rules propose cents.rules --key p0.key --yes'),
      await local('cluster next --rules cents.rules --rules-version 2 --out other.json'),
      await local('cluster sign next.json --key p0.key'),
    ]) {
      expect(code).not.toBe(0);
      expect(stderr).toMatch(/a `migrate` and no `stateVersion`.*delete `migrate` if it has run/s);
    }
    expect(node.proposals().proposals).toEqual([]);
  });

  test('a machine of functions moves over with its state', async () => {
    const stage = await EpochCluster.make(['p0'], true);
    const { node, typed } = await member(stage, 'p0', { 'cents.rules': bankRules(100, toCents()) });
    await (await replicate(node, bank())).submit({ to: 'ann', amount: 2 });
    const { stdout } = await typed('rules propose cents.rules --key p0.key --wait');
    expect(stdout).toContain('state runs version 2');
    expect((await typed('state query balance ann')).stdout).toBe('200\n');
    expect(await typed('state outcome order-17')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/ERR_NOT_FOUND.*\n.*add --client KEY/),
    });
    expect((await typed('state outcome order-17 --machine other')).stderr).not.toContain('--client');
  });

  test('rules whose file nobody has are reported, and proposing the file helps', async () => {
    const file = bankRules();
    const stage = await EpochCluster.make(['p0'], true);
    const next = nextCluster(stage.before, { rules: { state: file } }).withoutRulesFiles();
    const approved = approveCluster(stage.before, signCluster(next, stage.key('p0')), stage.key('p0'));
    const { node, typed } = await member(stage, 'p0', {
      'a.rules': file,
      'next.json': serializeClusterDefinition(approved),
    });
    await typed('cluster switch next.json');
    await until('the machine waits', () => node.status().machines?.[0]?.waitsFor[0]?.code === 'rules');
    expect((await typed('state')).stdout).toMatch(/no rules yet\n.*waits until a member that has the file/);
    expect(machineFinding(node.status().machines[0]).hint).toContain('use the same file');
    expect((await typed('rules propose a.rules --key p0.key --wait')).stdout).toContain(
      'state runs version 1',
    );
  });
});
