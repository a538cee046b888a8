import { readFile } from 'node:fs/promises';
import { buildRulesFile } from '../../clusters/host/bundler/build.ts';
import { isRulesFile } from '../../clusters/machine/sandbox/rules-file.ts';
import type { RulesLimits } from '../../node/loaded-rules.ts';
import { pathFrom, replaceFile } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { formatBytes } from '../shell/terminal.ts';

interface BuildFlags {
  readonly out?: string;
  readonly limit?: Partial<RulesLimits>;
}

/** Bundles rules into the one file that members agree on, and prints its digest. */
export async function run(cli: Cli, [source = '']: readonly string[], flags: BuildFlags): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const { file, rules, warnings } = await buildRulesFile(pathFrom(cwd, source), { cwd, limits: flags.limit });
  const out = flags.out ?? source.replace(/\.\w+$/, '.rules');
  const path = pathFrom(cwd, out);
  const before = await readFile(path).catch(() => undefined);
  if (before !== undefined && before.length > 0 && !isRulesFile(before))
    throw usage(
      `${path} exists, and is not a rules file`,
      'name another file with --out, or remove this one',
    );
  await replaceFile(path, file);
  for (const { message, hint } of warnings) terminal.warn(message, hint);
  const { digest, engine, limits, name: machine = 'state' } = rules;
  terminal.emit(
    { file: path, machine, digest, bytes: file.length, engine, limits, warnings },
    `built ${out}: ${formatBytes(file.length)} of rules for the machine ${machine}\n  digest  ${digest}`,
  );
  return EXIT.ok;
}
