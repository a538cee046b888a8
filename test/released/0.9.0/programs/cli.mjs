// `--yes`, the warnings of a migration without `stateVersion` in a cluster of two, and the package that a new project gets.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { background, cli, command, has, only, say, until } from './kit.mjs';

const cwd = 'cli';
/** Each member has its HTTP on the next port. */
const PORTS = { anna: 26_970, ben: 26_972 };
const httpOf = (name) => `127.0.0.1:${PORTS[name] + 1}`;
const run = async (line, name = 'anna', label = line) => (await command(label, line, { cwd, env: { QUORUMCAST_HTTP: `http://${httpOf(name)}` } })).at(-1);
/** No connection is used twice: an idle one may be closed at that moment. */
const get = (name, path) => fetch(`http://${httpOf(name)}${path}`, { headers: { connection: 'close' } }).then(async (response) => ({ ok: response.ok, text: await response.text() }), () => ({ ok: false }));

mkdirSync(cwd);
writeFileSync(`${cwd}/first.mjs`, "export default { name: 'counter', transact() {} };");
writeFileSync(`${cwd}/second.mjs`, "export default { name: 'counter', transact() {}, migrate(tx) { tx.put(['runs'], (tx.get(['runs']) ?? 0) + 1); } };");
await run('rules build second.mjs --out second.rules');
for (const [name, port] of Object.entries(PORTS)) await run(`keygen ${name} --address 127.0.0.1:${port}`);
await run('cluster init anna.card.json ben.card.json --name kit --faulty 0 --rules first.mjs --out cluster.json');
for (const name of Object.keys(PORTS)) await run(`cluster sign cluster.json --key ${name}.key`);
has('cluster next', only(await run('cluster next --rules second.rules --rules-version 2 --yes --out next.json'), 'warnings'));

const members = Object.keys(PORTS).map((name) => background(`run --identity ${name}.key --data-dir ${name} --http ${httpOf(name)}`.split(' '), { cwd }));
for (const name of Object.keys(PORTS)) await until(`${name} is ready`, async () => (await get(name, '/readyz')).ok);
const proposed = await run('rules propose second.rules --key anna.key --yes --timeout 3m');
has('rules propose', only(proposed, 'warnings'));
const effect = await until('ben can judge the proposal', async () => {
  const { ok, text } = await get('ben', `/v1/proposals/${proposed.digest}/effects`);
  return ok && JSON.parse(text).effects.find(({ kind }) => kind === 'migrate');
});
say('its effect', [only(effect, 'machine unnumbered'), typeof effect.hint]);
has('cluster vote', only(await run(`cluster vote ${proposed.digest} --key ben.key --yes --wait --timeout 3m`, 'ben', 'cluster vote --yes'), 'warnings'));
await Promise.all(members.map((member) => member.stop()));
for (const name of ['propose', 'recover']) say(`cluster ${name} takes --yes`, (await cli(['cluster', name, '--help'])).stdout.includes('--yes'));

await run('new fresh --template group');
const [file] = readdirSync(`${cwd}/fresh/vendor`);
has('its package', Object.keys(JSON.parse(execFileSync('tar', ['-xzOf', `${cwd}/fresh/vendor/${file}`, 'package/package.json'])).exports));
