// The stored files of later versions have a `migrate` without a `stateVersion`, which members refuse. These are their sources with a number.
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { buildRules } from 'quorumcast';
import { stored } from './kit.mjs';

const VERSIONS = {
  'market-2': ['cents', "convert('euros', 'cents', 100)"],
  // The result of `convert` has the text of the migration that has run.
  'market-3': ['mills', "(tx, after) => convert('cents', 'mills', 10)(tx, after)"],
  'market-failing': ['mills', "() => { throw new Error('the last step fails'); }"],
};

export async function numbered(name, stateVersion) {
  const [unit, migrate] = VERSIONS[name];
  const path = resolve(`${name}.mjs`);
  writeFileSync(path, `import { convert, marketIn } from ${JSON.stringify(stored('rules/market.mjs'))};
export default marketIn('${unit}', { stateVersion: ${stateVersion}, migrate: ${migrate} });\n`);
  return (await buildRules(path)).file;
}
