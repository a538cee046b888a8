#!/usr/bin/env node
/**
 * Saves a project of a release, with its `dev` data, for test/system/released/projects.long.test.ts:
 *
 *   node scripts/generate/released-project.mjs BUILT_CHECKOUT RELEASE PORT
 *
 * The project is what that release's `quorumcast new` writes, and three more machines whose last save has converted 100
 * euros to cents. Its one member uses PORT and the next two ports: take one between 30,000 and 32,000, where
 * no other test listens. Its keys protect nothing.
 */
import { execFileSync } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { brotliCompressSync } from 'node:zlib';

const [checkout, release, port] = process.argv.slice(2);
if (port === undefined) throw new Error('usage: released-project.mjs BUILT_CHECKOUT RELEASE PORT');

const TO_CENTS = "tx.put(['balance'], (tx.get<number>(['balance']) ?? 0) * 100);";
const MIGRATIONS = {
  named: 'migrate: toCents,',
  inline: `migrate(tx) { const convert = () => { ${TO_CENTS} }; convert(); },`,
  numbered: 'stateVersion: 2, migrate: toCents,',
};
// `Buffer` makes the build add its own code to the rules, which tends to change between releases.
const sourceOf = (name, migration) => `import { defineRules, type Transaction } from 'quorumcast';
function toCents(tx: Transaction) { ${TO_CENTS} }
export default defineRules({
  name: '${name}',
  initial(tx) { tx.put(['balance'], 100); },
  transact: (tx, hex: string | null) => (hex === null ? tx.get<number>(['balance']) : Buffer.from(hex, 'hex').length),
  ${migration}
});
`;

const USER = `import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createClient, generateKey, loadKey } from 'quorumcast/client';

const isNew = !existsSync('user.key');
if (isNew) writeFileSync('user.key', generateKey().save());
const client = createClient({
  digest: process.env.CLUSTER_DIGEST,
  urls: process.env.CLUSTER_URLS.split(','),
  machine: 'ledger',
  key: loadKey(readFileSync('user.key', 'utf8')),
  patienceMs: 60_000,
  timeoutMs: 120_000,
  lifetimeMs: 300_000,
  maxAgeMs: 120_000,
});
if (isNew) await client.submit({ type: 'open', name: 'anna' });
const seen = { ledger: (await client.submit({ type: 'pay', to: 'bakery', amount: 10 })).result.left };
for (const name of ${JSON.stringify(Object.keys(MIGRATIONS))}) {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: 'null' };
  const response = await fetch(\`http://127.0.0.1:${Number(port) + 1}/v1/machines/\${name}/commands?timeout=60s\`, request);
  seen[name] = (await response.json()).result;
}
writeFileSync('seen.json', JSON.stringify(seen));
`;

const folder = mkdtempSync(join(tmpdir(), 'quorumcast-released-'));
const project = join(folder, 'shop');
const quorumcast = (cwd, ...args) =>
  execFileSync(process.execPath, [resolve(checkout, 'dist/command/main.js'), ...args], {
    cwd,
    stdio: 'inherit',
  });
try {
  quorumcast(folder, 'new', 'shop');
  rmSync(join(project, 'vendor'), { recursive: true });
  symlinkSync(resolve(checkout, 'node_modules'), join(folder, 'node_modules'));
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(resolve(checkout), join(project, 'node_modules/quorumcast'));
  writeFileSync(join(project, 'user.mjs'), USER);
  const sources = ['rules.ts', ...Object.keys(MIGRATIONS).map((name) => `${name}.ts`)];
  const flags = `--dir .dev --members 1 --port ${port} --http ${Number(port) + 1} --public ${Number(port) + 2}`;
  for (const isMigrated of [false, true]) {
    for (const [name, migration] of Object.entries(MIGRATIONS))
      writeFileSync(join(project, `${name}.ts`), sourceOf(name, isMigrated ? migration : ''));
    quorumcast(project, 'dev', ...sources, ...flags.split(' '), '--exec', `"${process.execPath}" user.mjs`);
  }
  rmSync(join(project, 'node_modules'), { recursive: true });
  const files = readdirSync(project, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith('.log'))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort()
    .map((path) => [relative(project, path), readFileSync(path, 'latin1')]);
  const target = new URL(`../../test/system/released/${release}.json.br`, import.meta.url);
  writeFileSync(target, brotliCompressSync(JSON.stringify(Object.fromEntries(files))));
} finally {
  rmSync(folder, { recursive: true, force: true });
}
