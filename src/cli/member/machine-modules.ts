// Loads the files of `--machine`.
import { stat } from 'node:fs/promises';
import Module from 'node:module';
import { pathToFileURL } from 'node:url';
import { codeOf, isError } from '../../base/realm.ts';
import { reasonOf } from '../../base/reason.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { Refusal } from '../../clusters/machine/executor/model/refusal.ts';
import type { CheckedRules } from '../../clusters/machine/executor/rules/check-rules.ts';
import { defineRules } from '../../clusters/machine/executor/rules/rules.ts';
import { runnableRules } from '../../clusters/member/replicate.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { agreedRulesOf } from '../../proof/agreed-rules.ts';
import { CommandError } from '../shell/command-error.ts';
import { noteForeignCode } from '../shell/foreign-code.ts';

const EXAMPLE =
  'write `export default { transact(tx, command) { … } }`: docs/clusters/guides/state.md shows complete rules';

/** Runs each module, and checks its default export. @throws CommandError ERR_CONFIG */
export async function loadMachines(paths: readonly string[]): Promise<readonly CheckedRules[]> {
  const all: CheckedRules[] = [];
  for (const path of paths) {
    const rules = rulesIn(path, await importFile(path));
    const earlier = paths[all.findIndex(({ name }) => name === rules.name)];
    if (earlier !== undefined)
      throw wrong(
        `${earlier} and ${path} are both the state machine "${rules.name}"`,
        'name each file once, and give each machine a `name` of its own',
      );
    all.push(rules);
  }
  return all;
}

/** @throws CommandError ERR_CONFIG if there are machines, and the cluster cannot run them */
export function requireOrder(cluster: ClusterDefinition, paths: readonly string[]): void {
  if (paths.length === 0 || cluster.ordered) return;
  throw wrong(
    `a state machine needs a total order of messages, and the cluster ${cluster.name} has none`,
    'make the definition with `quorumcast cluster init --ordered`; a running cluster enables the order with `cluster next --ordered`',
  );
}

/** @throws CommandError ERR_CONFIG if a local module defines a machine that has had agreed rules from its start */
export function refuseAgreed(cluster: ClusterDefinition, machines: readonly CheckedRules[]): void {
  const agreed = machines.find(({ name }) => agreedRulesOf(cluster, name)?.since !== undefined);
  if (agreed === undefined) return;
  throw wrong(
    `the members have agreed on the rules of "${agreed.name}", and every node runs those by itself`,
    'remove its module from --machine and from `machines` in the settings; `quorumcast rules propose` changes the rules',
  );
}

async function importFile(path: string): Promise<{ readonly default?: unknown }> {
  const found = await stat(path).catch((cause: unknown) => {
    throw wrong(`the rules ${path} cannot be read: ${reasonOf(cause)}`, 'check the path', cause);
  });
  if (!found.isFile()) throw wrong(`the rules ${path} are not a file`, 'name a module, such as rules.mjs');
  if (path.endsWith('.rules'))
    throw wrong(
      `${path} contains built rules, which a single member cannot install`,
      'agree on them with `quorumcast rules propose`, or with --rules of `cluster init` or `dev`',
    );
  lendPackage();
  noteForeignCode();
  const url = pathToFileURL(path).href;
  const loading = new AbortController();
  // Node would exit silently if the module awaited a promise that never settles.
  const stuck = new Promise<never>((_, reject) => {
    const onIdle = (): void => reject(new Error('it awaits a promise that never settles'));
    process.once('beforeExit', onIdle);
    loading.signal.addEventListener('abort', () => process.off('beforeExit', onIdle));
  });
  try {
    return await Promise.race([import(url), stuck]);
  } catch (cause) {
    throw loadFailure(path, url, cause);
  } finally {
    loading.abort();
  }
}

function loadFailure(path: string, url: string, cause: unknown): CommandError {
  const failed = (why: string, hint: string): CommandError =>
    wrong(`the rules ${path} cannot be loaded: ${why}`, hint, cause);
  if (!isError(cause)) return failed(typeof cause === 'string' ? cause : 'it throws', 'fix the module');
  const place = /^:(\d+)/.exec(cause.stack?.split(url)[1] ?? '')?.[1];
  const why = `${cause.name}: ${cause.message}${place === undefined ? '' : ` (line ${place})`}`;
  if (codeOf(cause).endsWith('MODULE_NOT_FOUND'))
    return failed(why, 'install the imported packages in the folder of the module, or in a parent folder');
  if (codeOf(cause) === 'ERR_UNKNOWN_FILE_EXTENSION')
    return failed(
      why,
      'name a JavaScript file: rules.mjs; agreed rules may be TypeScript: `quorumcast dev rules.ts`',
    );
  // Node does not expose the location of a syntax error in an imported module.
  const isUnplaced = cause.name === 'SyntaxError' && place === undefined;
  return failed(why, isUnplaced ? `\`node ${path}\` shows the location of the error` : 'fix the module');
}

function rulesIn(path: string, module: { readonly default?: unknown }): CheckedRules {
  if (module.default === undefined) throw wrong(`the rules ${path} have no default export`, EXAMPLE);
  try {
    return runnableRules(module.default);
  } catch (cause) {
    const hint = cause instanceof QuorumcastError ? cause.hint : EXAMPLE;
    throw wrong(`the default export of ${path} is invalid: ${reasonOf(cause)}`, hint, cause);
  }
}

function wrong(message: string, hint: string, cause?: unknown): CommandError {
  return new CommandError('ERR_CONFIG', message, { hint, cause });
}

const LENT = 'quorumcast.lent-to-rules';

const moduleUrl = (source: string): string => `data:text/javascript,${encodeURIComponent(source)}`;

/** The source of a module that re-exports this program's own exports, which may not exist in any importable file. */
const LENT_URL = moduleUrl(`export const { Refusal, defineRules } = globalThis[Symbol.for('${LENT}')];`);

/** The hook for versions of Node without `registerHooks`, which run it in a thread of its own. */
const THREAD_HOOK = `export async function resolve(specifier, context, next) {
  try {
    return await next(specifier, context);
  } catch (error) {
    if (specifier !== 'quorumcast') throw error;
    return { url: ${JSON.stringify(LENT_URL)}, shortCircuit: true };
  }
}`;

type Resolve = (
  specifier: string,
  context: object,
  next: (specifier: string, context: object) => object,
) => object;

/**
 * Lets rules import `Refusal` and `defineRules` from `quorumcast` even if the package is not installed beside them, as
 * with a global installation or a container image.
 */
function lendPackage(): void {
  if (Symbol.for(LENT) in globalThis) return;
  Object.defineProperty(globalThis, Symbol.for(LENT), { value: { Refusal, defineRules } });
  const { registerHooks } = Module as { registerHooks?: (hooks: { resolve: Resolve }) => unknown };
  if (registerHooks === undefined) {
    Module.register(moduleUrl(THREAD_HOOK));
    return;
  }
  registerHooks({
    resolve(specifier, context, next) {
      try {
        return next(specifier, context);
      } catch (error) {
        if (specifier !== 'quorumcast' || codeOf(error) !== 'ERR_MODULE_NOT_FOUND') throw error;
        return { url: LENT_URL, shortCircuit: true };
      }
    },
  });
}
