import { visible } from '../../base/visible.ts';
import { withoutMigrationMark } from '../../clusters/host/bundler/migration-mark.ts';
import { decodeRulesFile, type RulesFile, rulesDigest } from '../../clusters/machine/sandbox/rules-file.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { diffOfRules, linesOf } from '../rules/diff.ts';
import { printEffects } from '../rules/effects.ts';
import { readRules } from '../rules/input.ts';
import { findRules, findRulesInForce, type LookupOptions } from '../rules/lookup.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { COLUMNS, cut, formatBytes } from '../shell/terminal.ts';

interface ShowOptions extends LookupOptions {
  readonly compare?: string;
  readonly diff?: boolean;
  readonly out?: string;
}

/** Prints the code of rules, saves their file, or compares them with the user's own build. It never runs them. */
export async function run(cli: Cli, [what]: readonly string[], options: ShowOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  if (options.diff === true && options.compare !== undefined)
    throw usage('--diff and --compare cannot be combined', 'run the command once with each');
  const { file, machine, version, effects } = await findRules(cli, what, options);
  const theirs = decodeRulesFile(file, nativeSha256);
  const { engine, limits } = theirs;
  const digest = rulesDigest(file, nativeSha256);
  const facts = { digest, machine, version, bytes: file.length, engine, limits, effects };
  const role = machine === undefined ? '' : `version ${version} of ${machine}, `;
  const limitsText = Object.entries(limits).map(([name, value]) => `${name}=${value}`);
  terminal.talk(
    `rules ${digest}\n  ${role}${formatBytes(file.length)}, engine ${engine}\n  ${limitsText.join(' ')}`,
  );
  printEffects(terminal, effects ?? [], '  ');
  const path = options.out === undefined ? undefined : pathFrom(cwd, options.out);
  if (path !== undefined) {
    if (await exists(path))
      throw usage(`${path} exists and is never overwritten`, 'name another file, or move the old one away');
    await replaceFile(path, file);
  }
  if (options.compare !== undefined) {
    const own = await readRules(cli, options.compare);
    const same =
      own.digest === digest || rulesDigest(withoutMigrationMark(own.file), nativeSha256) === digest;
    const differences = same ? [] : differencesOf(theirs, decodeRulesFile(own.file, nativeSha256));
    const verdict = same
      ? `same: ${options.compare} has this rules digest${own.digest === digest ? '' : ' without a comment that builds add from 0.6.0 on'}`
      : `DIFFERENT: ${options.compare} has the rules digest ${own.digest}`;
    terminal.emit(
      { ...facts, file: path, same, ownDigest: own.digest, differences },
      [verdict, ...differences.map((line) => `  ${line}`)].join('\n'),
    );
    if (!same)
      terminal.talk(
        '  -> build with the same sources, file names, packages, limits and release of quorumcast',
      );
    return same ? EXIT.ok : EXIT.failed;
  }
  if (options.diff === true) {
    const inForce = await findRulesInForce(cli, { ...options, ...(machine !== undefined && { machine }) });
    const diff = diffOfRules(inForce && decodeRulesFile(inForce, nativeSha256), theirs);
    terminal.emit(
      { ...facts, file: path, diff },
      diff.map(visible).join('\n') || 'code and limits are those in force',
    );
  } else if (path !== undefined) terminal.emit({ ...facts, file: path }, path);
  else printCode(cli, facts, theirs.code);
  return EXIT.ok;
}

/** The proposer controls every character, so escape those that could hide, move or reorder text on a terminal. */
function printCode({ terminal }: Cli, facts: object, code: string): void {
  const lines = linesOf(code);
  terminal.conclude({ ...facts, code }, lines.map(visible).join('\n'));
  const suspect = lines.findIndex((line) => visible(line) !== line);
  if (suspect >= 0)
    terminal.warn(
      `the code has invisible characters, which are shown as escapes; the first is in line ${suspect + 1}`,
    );
}

function differencesOf(theirs: RulesFile, own: RulesFile): string[] {
  const ownLimits = new Map(Object.entries(own.limits));
  const differences = Object.entries(theirs.limits).flatMap(([name, value]) =>
    value === ownLimits.get(name) ? [] : [`${name} is ${value}, and in yours ${ownLimits.get(name)}`],
  );
  if (theirs.code !== own.code)
    return [...differences, codeDifference(linesOf(theirs.code), linesOf(own.code))];
  if (differences.length > 0) return differences;
  return ['code and limits are equal; the rest differs, as after a change of comments or line breaks'];
}

function codeDifference(theirs: readonly string[], own: readonly string[]): string {
  const at = [...theirs, undefined].findIndex((line, index) => line !== own[index]);
  if (at < 0) return 'the code differs in white space';
  const quote = (line: string | undefined): string =>
    line === undefined ? 'nothing' : cut(visible(line.trim()), COLUMNS);
  return `line ${at + 1} of the code is \`${quote(theirs[at])}\`, and in yours \`${quote(own[at])}\``;
}
