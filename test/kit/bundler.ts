import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { buildRules } from '../../src/clusters/host/bundler/build-rules.ts';
import { loadRulesNow } from '../../src/clusters/machine/sandbox/load.ts';
import { temporaryFolder } from './cli.ts';
import { callOf, NO_STATE, rulesIn } from './sandbox.ts';

export function folderWith(files: Record<string, string | Uint8Array>, folder = temporaryFolder()): string {
  for (const [name, contents] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), contents);
  }
  return folder;
}

/** The files of an installed package. */
export function installed(
  name: string,
  files: Record<string, string>,
  manifest = {},
): Record<string, string> {
  const all = { 'package.json': JSON.stringify({ name, version: '1.0.0', ...manifest }), ...files };
  return Object.fromEntries(
    Object.entries(all).map(([path, text]) => [`node_modules/${name}/${path}`, text]),
  );
}

/** Builds a source. `run` executes a command in the sandbox with the default fuel. */
export async function built(path: string, options = {}) {
  const { file, warnings } = await buildRules(path, options);
  const rules = rulesIn(loadRulesNow(file));
  return {
    text: Buffer.from(file).toString(),
    warnings: warnings.map(({ message }) => message.replace(/^\S*\//, '')),
    run: (command: unknown = 0) => rules.execute(callOf(command, 50_000_000), NO_STATE),
    explain: rules.explain,
  };
}

/** Evaluates expressions in the sandbox and in Node. An expression that begins with `!throws ` gives the name of its error. */
export async function inBoth(folder: string, name: string, imports: string, expressions: readonly string[]) {
  const calls = expressions.map((one) => `() => ${one.replace(/^!throws (.*)/, 'thrownBy(() => $1)')}`);
  const source = `${imports}
    const thrownBy = (call) => { try { call(); } catch (error) { return error.name; } throw new Error('no error'); };
    const calls = [${calls.join(',\n')}];
    export default { transact: (tx, i) => JSON.stringify(calls[i]()) };`;
  const path = join(folderWith({ [`${name}.mjs`]: source }, folder), `${name}.mjs`);
  const { run, warnings } = await built(path);
  const program = `import rules from './${name}.mjs';
    console.log(JSON.stringify(Array.from({ length: ${calls.length} }, (_, i) => rules.transact(null, i))));`;
  const options = { cwd: folder, encoding: 'utf8', env: { ...process.env, TZ: 'UTC' } } as const;
  const inNode = JSON.parse(execFileSync(process.execPath, ['--input-type=module', '-e', program], options));
  const inSandbox = expressions.map((_, i) => {
    const { ending, output, message } = run(i);
    return ending === 'returned' ? JSON.parse(output) : message;
  });
  const byExpression = (results) => Object.fromEntries(expressions.map((one, i) => [one, results[i]]));
  return { sandbox: byExpression(inSandbox), node: byExpression(inNode), warnings };
}
