// Reads the rules that a command line names: a built file, or a source that is built first.
import { readFile } from 'node:fs/promises';
import { reasonOf } from '../../base/reason.ts';
import { loaderOf } from '../../clusters/host/bundler/modules.ts';
import { MACHINE_PLATFORM } from '../../clusters/host/platform/machine.ts';
import type { RulesFiles } from '../../clusters/machine/deployment/rules-option.ts';
import { factsOf } from '../../clusters/machine/executor/agreed/migration-plan.ts';
import { isRulesFile } from '../../clusters/machine/sandbox/rules-file.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import type { LoadedRules } from '../../node/loaded-rules.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';

/** A rules file that is known to load. */
export interface RulesInput {
  readonly machine: string;
  readonly digest: string;
  readonly file: Uint8Array;
  readonly hasMigrate: boolean;
  readonly stateVersion: number | undefined;
}

/** Called with each path that the rules depend on, before the path is read. */
type OnPath = (path: string) => void;

/** Reads the rules of several machines. @throws CommandError, QuorumcastError */
export async function readAllRules(
  cli: Cli,
  words: readonly string[] = [],
  onPath?: OnPath,
): Promise<readonly RulesInput[]> {
  const all: RulesInput[] = [];
  for (const word of words) {
    const rules = await readRules(cli, word, onPath);
    const earlier = words[all.findIndex(({ machine }) => machine === rules.machine)];
    if (earlier !== undefined)
      throw usage(
        `${earlier} and ${word} are both rules of the machine "${rules.machine}"`,
        'name each file once, and give each machine a `name` of its own',
      );
    all.push(rules);
  }
  return all;
}

/** Reads or builds rules, and loads them as a member would. @throws CommandError, QuorumcastError */
export async function readRules(cli: Cli, word: string, onPath?: OnPath): Promise<RulesInput> {
  const path = pathFrom(cli.cwd, word);
  onPath?.(path);
  const bytes = await readBytes(path);
  const isSource = !isRulesFile(bytes) && loaderOf(path) !== undefined;
  return describe(isSource ? await build(cli, path, onPath) : await load(path, bytes));
}

/** Loads a built file. `origin` names it in an error. @throws CommandError */
export async function loadRulesFile(origin: string, file: Uint8Array): Promise<RulesInput> {
  return describe(await load(origin, file));
}

function describe({ file, rules }: Loaded): RulesInput {
  const { digest, stateVersion } = factsOf(rules, MACHINE_PLATFORM);
  const { name: machine = 'state', hasMigrate } = rules;
  return { machine, digest, file, hasMigrate, stateVersion };
}

/**
 * Converts rules into the `rules` option of `initCluster` and `nextCluster`. Where `versionOf` gives no version, the
 * definition decides.
 */
export function rulesOption(
  all: readonly RulesInput[],
  versionOf: (machine: string) => number | undefined = () => undefined,
): RulesFiles {
  return Object.fromEntries(
    all.map(({ machine, file }) => {
      const version = versionOf(machine);
      return [machine, version === undefined ? file : { file, version }];
    }),
  );
}

/** @throws CommandError ERR_USAGE */
export function readBytes(path: string): Promise<Uint8Array> {
  return readFile(path).catch((cause: unknown) => {
    const message = `${path} cannot be read: ${reasonOf(cause)}`;
    throw new CommandError('ERR_USAGE', message, { hint: 'name built rules, or their source', cause });
  });
}

/** Adds the path to an error about the contents of a rules file. */
export function inFile(path: string, cause: unknown): unknown {
  if (!(cause instanceof QuorumcastError)) return cause;
  return new CommandError('ERR_CONFIG', `${path}: ${cause.message}`, { hint: cause.hint, cause });
}

interface Loaded {
  readonly file: Uint8Array;
  readonly rules: LoadedRules;
}

// Bundler and engine are large, so only commands that were given rules import them.
async function build({ cwd, terminal }: Cli, path: string, onPath?: OnPath): Promise<Loaded> {
  const { buildRulesFile } = await import('../../clusters/host/bundler/build.ts');
  const built = await buildRulesFile(path, { cwd, onPath });
  for (const { message, hint } of built.warnings) terminal.warn(message, hint);
  return built;
}

async function load(path: string, file: Uint8Array): Promise<Loaded> {
  const { loadRulesNow } = await import('../../clusters/machine/sandbox/load.ts');
  try {
    const { rules, failure } = loadRulesNow(file, nativeSha256);
    if (failure !== undefined) throw failure;
    return { file, rules };
  } catch (error) {
    throw inFile(path, error);
  }
}
