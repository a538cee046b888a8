// Where warnings go with `--json`.
import { mkdirSync, writeFileSync } from 'node:fs';
import { cli, has, only, say } from './kit.mjs';

const cwd = 'cli';
async function run(line) {
  const { code, stderr, json } = await cli([...line.split(' '), '--json'], { cwd });
  say(line, code);
  return { json, errors: stderr.split('\n').filter((each) => each.startsWith('{')).map((each) => JSON.parse(each)) };
}

mkdirSync(cwd);
await run('keygen anna --address 127.0.0.1:26980');
await run('keygen ben --address 127.0.0.1:26982');
const init = 'cluster init anna.card.json ben.card.json --name kit --faulty 0';
has('a result', only((await run(`${init} --out cluster.json`)).json[0], 'warnings'));
has('a line beside a definition', (await run(init)).errors.find(({ event }) => event === 'warning'));
writeFileSync(`${cwd}/rules.mjs`, "export default { name: 'counter', transact() {}, migrate() {} };");
has('an error', only((await run('rules propose rules.mjs --key missing.key --http 127.0.0.1:26981')).errors.find(({ event }) => event === 'error'), 'warnings'));
process.exit();
