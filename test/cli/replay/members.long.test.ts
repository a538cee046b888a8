// Real members with data directories and HTTP, and the command line.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { serializeClusterDefinition } from '../../../src/clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../src/clusters/host/membership/definition/init.ts';
import { signCluster } from '../../../src/clusters/host/membership/definition/signatures.ts';
import { makeCard } from '../../../src/clusters/host/membership/identity/card.ts';
import { decodeBlock, encodeBlock } from '../../../src/clusters/machine/outcomes/outcome-block.ts';
import { openMachine } from '../../../src/clusters/member/replicate.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { encodeSealEntry } from '../../../src/proof/outcome.ts';
import { parseReceipt } from '../../../src/proof/receipt.ts';
import { verifyOutcome } from '../../../src/verify.ts';
import { begin, jsonLines, quorumcast, until } from '../../kit/cli.ts';
import { bankRules, digestOf } from '../../kit/deployment.ts';
import { serve } from '../../kit/http.ts';
import { TestCluster } from '../../kit/node.ts';
import { auditor, patchEngine } from './kit.ts';
import { edgeOver, signedLog } from './signing.ts';

const RULES = bankRules();
const OUTCOMES = 'states/state/outcomes/0';

async function office() {
  const stage = new TestCluster({ ordered: true });
  const cards = stage.identities.map((identity, i) => makeCard(identity, [`127.0.0.1:${9 + i}`]));
  const unsigned = initCluster(cards, { name: 'stage', ordered: true, rules: { state: RULES } });
  stage.cluster = stage.identities.reduce(signCluster, unsigned);
  const cluster = serializeClusterDefinition(stage.cluster);
  const cwd = stage.folder;
  writeFileSync(join(cwd, 'cluster.json'), cluster);
  const nodes = await stage.startAll((id) => ({ dataDir: join(cwd, `p${id}`) }));
  const banks = await Promise.all(nodes.map((node) => openMachine(node)));
  const { port, url } = await serve(nodes[0]);
  const cli = (...args: string[]) => quorumcast(args, { cwd, env: { QUORUMCAST_HTTP: String(port) } });
  return {
    ...{ cluster, url, banks, cli, nodes },
    outsider: () => auditor(stage.cluster),
    pay: (count: number) =>
      Promise.all(
        Array.from({ length: count }, (_, i) => banks[i % 4].submit({ to: `a${i % 50}`, amount: 1 })),
      ),
    /** Brings an export up to date, and returns a copy of it. */
    async exported(name: string, ...more: string[]) {
      expect(await cli('record', 'export', 'export', ...more)).toMatchObject({ code: 0, stderr: '' });
      cpSync(join(cwd, 'export'), join(cwd, name), { recursive: true });
      return join(cwd, name);
    },
    cwd,
    identities: stage.identities,
  };
}

/** Changes one entry near the end of the first block of outcomes. */
function falsify(dir: string): string {
  const folder = join(dir, OUTCOMES, '0');
  const path = join(folder, String(Math.min(...readdirSync(folder).map(Number))));
  const bytes = readFileSync(path);
  bytes[bytes.length - 200] ^= 1;
  writeFileSync(path, bytes);
  return dir;
}

test('the outcomes of correct members are those of a replay, from an export, a backup or a member', async () => {
  const { url, pay, exported, outsider, cli, cwd } = await office();
  const blind = await exported('blind', '--no-payloads');
  await pay(5_000);
  const early = await exported('early', '--repair');
  const ann = outsider();
  const rules = [{ version: 1, digest: digestOf(RULES) }];
  const first = await ann.json(early);
  expect(first).toMatchObject({
    exit: 0,
    lines: [{ event: 'replayed', machine: 'state', commands: 5_000, rules }],
  });

  await pay(20);
  const late = await exported('late');
  expect(readdirSync(join(late, OUTCOMES, '0'))).toHaveLength(2);
  const second = await ann.json(late);
  expect(second).toMatchObject({ exit: 0, lines: [{ event: 'replayed', commands: 5_020, rules }] });
  expect(second.lines[0].resumedAt).toBeGreaterThan(rules.length);
  const { stdout } = await ann.text(url);
  expect(stdout).toContain(
    'replayed: every outcome and state root of state is the one that was signed\n  equal     5020 commands',
  );
  await cli('backup', 'backup', '--timeout', '60s');
  expect(await outsider().json(join(cwd, 'backup'))).toMatchObject({ exit: 0, lines: [{ commands: 5_020 }] });

  // A false outcome in an export accuses nobody.
  const falsified = falsify(await exported('falsified'));
  expect((await outsider().json(falsified)).lines[0].event).toMatch(/replayed$/);
  // An old receipt does not pass for the whole.
  cpSync(join(early, OUTCOMES), join(late, OUTCOMES), { recursive: true });
  const hiding = { exit: 2, lines: [{ event: 'not-replayed', reason: 'outcomes', commands: 5_000 }] };
  expect(await outsider().json(late)).toMatchObject(hiding);
  const receipt = join(late, OUTCOMES, 'receipt');
  writeFileSync(receipt, readFileSync(receipt, 'utf8').replace(/^index \d+/m, 'index 7'));
  expect(await outsider().json(late)).toMatchObject({ exit: 2, lines: [{ reason: 'outcomes' }] });
  expect(await outsider().json(blind)).toMatchObject({ exit: 2, lines: [{ reason: 'outcomes' }] });
  rmSync(join(early, 'payloads'), { recursive: true });
  expect(await outsider().json(early)).toMatchObject({ exit: 2, lines: [{ reason: 'payload', index: 0 }] });

  expect(await ann.json(url, '--machine', 'other')).toMatchObject({ exit: 64 });
  expect(await ann.json(url, '--no-payloads')).toMatchObject({ exit: 64 });
  // The auditor's own state is only a cache.
  for (const name of readdirSync(join(ann.states, 'state@0.state')))
    writeFileSync(join(ann.states, 'state@0.state', name), 'damaged');
  expect(await ann.json(url)).toMatchObject({ exit: 0, lines: [{ commands: 5_020 }] });
});

test('all four members pay one of them more: receipts verify, and the replay names the command', async () => {
  const { cluster, url, banks, pay, exported, outsider, cli } = await office();
  const unpatch = patchEngine();
  onTestFinished(unpatch);
  await pay(30);
  const command = { to: 'p3', amount: 5 };
  const { result, receipt } = await banks[1].submitWithReceipt(command);
  const { index } = verifyOutcome(receipt, { cluster, machine: 'state', command, result });
  expect(result).toBe(50);
  await banks[2].submit(command);
  await pay(30);
  const dir = await exported('patched');
  await Promise.all(banks.map((bank) => bank.sync()));
  unpatch();

  const ann = outsider();
  const found = await ann.json(dir);
  const signed = { kind: 'command', index, from: 'p1' };
  expect(found).toMatchObject({
    exit: 1,
    lines: [{ event: 'differs', isFirst: true, index, command, signed, commands: 30 }],
  });
  const [{ accused, evidence }] = found.lines;
  expect(accused.length).toBeGreaterThanOrEqual(3);
  const proven = verifyOutcome(readFileSync(evidence, 'utf8'), {
    cluster,
    machine: 'state',
    command,
    result: 50,
  });
  expect(proven.signers.map(({ name }) => name)).toEqual(accused);
  expect((await cli('verify', evidence)).stdout).toContain(
    `state accepted a command of p1 at index ${index}`,
  );
  expect((await ann.text(url)).stdout).toContain(
    [
      `  first     the command of p1 at index ${index}, position 0`,
      '  command   {"amount":5,"to":"p3"}',
      '  rules say 5',
      '  differs   in its result, and in what it wrote or emitted',
    ].join('\n'),
  );

  // A source that hides the outcomes cannot hide the difference, nor keep a better source from placing it.
  const bob = outsider();
  const hiding = await exported('hiding');
  await pay(1);
  const later = await exported('later');
  rmSync(join(hiding, OUTCOMES, '0'), { recursive: true });
  cpSync(join(later, 'checkpoint'), join(hiding, 'checkpoint'));
  for (const part of ['tile', 'payloads']) cpSync(join(later, part), join(hiding, part), { recursive: true });
  expect(await bob.json(hiding)).toMatchObject({ exit: 1, lines: [{ event: 'differs', isFirst: false }] });
  expect(await bob.json(later)).toMatchObject({ exit: 1, lines: [{ isFirst: true, index }] });
}, 120_000);

test('members that collude get no false receipt past a replay, nor a saved state of their own', async () => {
  const { banks, pay, exported, outsider, cli, cwd, identities } = await office();
  await pay(4);
  const { receipt } = await banks[1].submitWithReceipt({ to: 'ann', amount: 5 });
  await pay(4);
  const dir = await exported('true');
  const verify = (text: string, source: string) => {
    writeFileSync(join(cwd, 'mine.receipt'), text);
    return cli('verify', 'mine.receipt', '--epochs', source);
  };
  expect((await verify(receipt, dir)).stdout).toContain('  in log ');

  const { entry, leaf, checkpoint } = parseReceipt(receipt);
  const seal = parseReceipt(readFileSync(join(dir, OUTCOMES, 'receipt'), 'utf8'));
  const { entries } = decodeBlock(nativeSha256, readFileSync(join(dir, OUTCOMES, '0', String(seal.leaf))));
  const forged = entry.with(-1, entry.at(-1) ^ 1);
  const second = signedLog(identities, checkpoint.origin, entries.with(leaf, forged));
  expect(await verify(second.receiptAt(leaf), dir)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('another entry in its place'),
  });

  const later = encodeSealEntry({ index: 1_000_000, root: new Uint8Array(32), version: 1, now: 0 });
  const padded = [...entries, seal.entry, later, forged];
  const hiding = join(cwd, 'hiding');
  cpSync(dir, hiding, { recursive: true });
  const log = signedLog(identities, checkpoint.origin, [...padded, later]);
  writeFileSync(join(hiding, OUTCOMES, 'receipt'), log.receiptAt(padded.length));
  writeFileSync(
    join(hiding, OUTCOMES, '0', String(padded.length)),
    encodeBlock({ edge: edgeOver([]), entries: padded }),
  );
  expect(await outsider().json(hiding)).toMatchObject({
    exit: 1,
    lines: [{ event: 'differs', signed: { kind: 'command' } }],
  });

  const [ann, bob] = [outsider(), outsider()];
  expect((await ann.json(dir)).exit).toBe(0);
  cpSync(ann.states, bob.states, { recursive: true, preserveTimestamps: true });
  const { exit, lines } = await bob.json(dir);
  expect({ exit, resumedAt: lines[0].resumedAt }).toEqual({ exit: 0, resumedAt: undefined });
}, 120_000);

test('Ctrl-C ends a replay, and the next one goes on from there', async () => {
  const { nodes, pay, exported, outsider } = await office();
  await pay(10);
  await nodes[0].broadcastMany(Array(300).fill('between'));
  await nodes[0].broadcast('last', { waitFor: 'ordered' });
  await pay(10);
  const dir = await exported('served');
  // The audit reads the second bundle once. When the replay asks for it too, the server stalls.
  let asked = 0;
  const server = createServer((request, response) => {
    if (request.url.startsWith('/payloads/001') && ++asked === 2) return;
    try {
      response.end(readFileSync(join(dir, request.url)));
    } catch {
      response.writeHead(404).end();
    }
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${server.address().port}`;
  const ann = outsider();
  const running = begin([...ann.argsFor(url), '--json'], { cwd: ann.cwd });
  onTestFinished(() => void running.child.kill('SIGKILL'));
  await until(() => asked === 2, 60_000);
  // The seal with which the rules took effect is the first commit.
  await until(() => readFileSync(join(ann.states, 'state@0.state/data.mdb')).includes('"tally"'), 60_000);
  running.child.kill('SIGINT');
  const { code, stdout } = await running.result;
  expect({ code, events: jsonLines(stdout).map(({ event }) => event) }).toEqual({
    code: 130,
    events: ['audited'],
  });
  const again = await ann.json(url);
  expect(again).toMatchObject({ exit: 0, lines: [{ commands: 20 }] });
  expect(again.lines[0].resumedAt).toBeGreaterThan(0);
});
