import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Metafile } from 'esbuild-wasm';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { LoadedRules, RulesLimits } from '../../../node/loaded-rules.ts';
import { factsOf } from '../../machine/executor/agreed/migration-plan.ts';
import { RULES_BYTES_MAX } from '../../machine/executor/model/engine-version.ts';
import { checkLoadedFields } from '../../machine/sandbox/check-fields.ts';
import { haltText } from '../../machine/sandbox/execution.ts';
import { loadRulesNow } from '../../machine/sandbox/load.ts';
import { encodeRulesFile, isRulesFile, RULES_GLOBAL } from '../../machine/sandbox/rules-file.ts';
import { MACHINE_PLATFORM } from '../platform/machine.ts';
import { ASYNC_HELPER, withCheckedAsync } from './async-functions.ts';
import { type Bundler, isBuildFailure, loadBundler } from './bundler.ts';
import { differences, droppedPromises } from './differences.ts';
import { licenseNotice } from './licenses.ts';
import { MIGRATION_MARK } from './migration-mark.ts';
import { buildError, fromBundler, fromEngine, type Remark, remarkText } from './mistakes.ts';
import { ModuleGraph } from './module-graph.ts';
import { loaderOf, readModule } from './modules.ts';
import { CLOCK_REFUSAL, type Supplement, supplementOf, withLoadingClock } from './supplement.ts';
import { ignoredSettings } from './tsconfig.ts';
import { BUNDLE_END, usesIn } from './uses.ts';

/** The result of a build: the rules file, those rules as loaded into the sandbox, and any warnings. */
export interface Build {
  readonly file: Uint8Array;
  readonly rules: LoadedRules;
  readonly warnings: readonly { readonly message: string; readonly hint: string }[];
}

interface BuildOptions {
  readonly cwd: string;
  readonly limits?: Partial<RulesLimits> | undefined;
  /** Called with each path on which the result depends, even if the build fails. */
  readonly onPath?: ((path: string) => void) | undefined;
}

interface Bundle {
  readonly code: string;
  readonly sources: readonly string[];
  readonly mappings: string;
  readonly graph: ModuleGraph;
  readonly metafile: Metafile;
  readonly warnings: readonly Remark[];
}

const NO_SUPPLEMENT: Supplement = { code: '', end: '', names: [], notices: {} };

/**
 * Bundles a module and its imports into a rules file, and loads that as every member will. The bytes depend only on the
 * sources, their names, the versions of the packages and the limits. Paths in messages are relative to `cwd`.
 * @throws QuorumcastError ERR_CONFIG for a mistake in the rules, ERR_USAGE for a wrong path or limit
 */
export async function buildRulesFile(
  source: string,
  { cwd, limits = {}, onPath }: BuildOptions,
): Promise<Build> {
  const entry = entryOf(resolve(cwd, source));
  // Encode an empty file first, to reject an invalid limit before the slow bundling.
  encodeRulesFile({ code: '', limits }, nativeSha256);
  const bundler = await loadBundler();
  const bundled = await bundleOrExplain(bundler, entry, false, { cwd, onPath });
  const { code, graph } = bundled;
  const uses = usesIn(code, bundled, graph);
  let supplement = supplementOf(uses, graph.isForBrowsers);
  let loaded = load(entry, bundled, supplement, limits);
  if ('text' in loaded && CLOCK_REFUSAL.test(loaded.text)) {
    supplement = withLoadingClock(supplement, code);
    loaded = load(entry, bundled, supplement, limits);
  }
  const remarks: Remark[] = [];
  if (
    'text' in loaded &&
    supplement.names.length > 0 &&
    (loaded.isTooLarge || loaded.text.includes(haltText('memory', 0)))
  ) {
    // The added polyfills exceed a size or memory limit. Try without them: packages often mention globals in code that
    // the rules never reach.
    const bare = load(entry, bundled, NO_SUPPLEMENT, limits);
    if ('file' in bare) {
      const text = `the rules lack ${supplement.names.join(', ')}, because with them ${loaded.text.replace(/^the rules do not load: |; .*/g, '')}`;
      remarks.push({ place: { path: entry }, text, hint: 'import less, or raise the limit memoryMiB' });
      [loaded, supplement] = [bare, NO_SUPPLEMENT];
    }
  }
  if ('text' in loaded) throw buildError([loaded], cwd);
  // Rewrite async functions last. The sandbox rejects rules whose callbacks are async, and can detect that only before
  // the rewrite.
  const checked = withCheckedAsync(code, uses);
  const end = (checked === undefined ? '' : ASYNC_HELPER) + migrationMark(loaded.rules);
  if (end !== '')
    loaded = load(
      entry,
      { ...bundled, code: checked ?? code },
      { ...supplement, end: supplement.end + end },
      limits,
    );
  if ('text' in loaded) throw buildError([loaded], cwd);
  remarks.push(
    ...fieldWarnings(loaded.rules, graph, cwd),
    ...bundled.warnings,
    ...differences(uses),
    ...droppedPromises(uses),
    ...(await ignoredSettings(bundler, uses)),
  );
  return {
    ...loaded,
    warnings: remarks.map((one) => ({ message: remarkText(one, cwd), hint: one.hint })),
  };
}

/**
 * Returns the comment that lets a machine skip `migrate` once it has run. Only an inline one without a `stateVersion` can be
 * skipped. Other rules must keep their digest, or an unedited source would migrate again.
 */
function migrationMark(rules: LoadedRules): string {
  if (!rules.hasMigrate) return '';
  const { stateVersion, isInline } = factsOf(rules, MACHINE_PLATFORM);
  return stateVersion === undefined && isInline === true ? MIGRATION_MARK : '';
}

/** Assembles the rules file and loads it in the engine. Returns the error as a `Remark` if that fails. */
function load(
  entry: string,
  { code: own, sources, mappings, metafile, graph }: Bundle,
  supplement: Supplement,
  limits: Partial<RulesLimits>,
): Pick<Build, 'file' | 'rules'> | Remark {
  const packages = sizesIn(metafile).flatMap(([id]) => graph.get(id)?.package ?? []);
  const notices = new Map(Object.entries(supplement.notices));
  for (const one of packages) if (!notices.has(one.title)) notices.set(one.title, licenseNotice(one));
  const code = [supplement.code, own, supplement.end, ...[...notices.values()].sort()].join('');
  const shifted = ';'.repeat(supplement.code.split('\n').length - 1) + mappings;
  const mapWith = (names: readonly string[]): string =>
    JSON.stringify({ version: 3, sources: names, names: [], mappings: shifted });
  const sourceMap = mapWith(sources);
  // The size of the file's header. The real header also holds the length of the code, which takes up to six more
  // digits.
  const headBytes = encodeRulesFile({ code: '', limits }, nativeSha256).length + 6;
  const bytes = headBytes + Buffer.byteLength(code) + Buffer.byteLength(sourceMap);
  if (bytes > RULES_BYTES_MAX) return tooLarge(entry, bytes, metafile);
  const file = encodeRulesFile({ code, sourceMap, limits }, nativeSha256);
  const { rules, failure } = loadRulesNow(file, nativeSha256);
  if (failure === undefined) return { file, rules };
  const mistake = fromEngine(failure.message, failure.hint, graph);
  if (packages.length === 0 || !/:\d+\)$/.test(failure.message)) return mistake;
  // The engine reports an exception at the innermost line outside `node_modules/`, which may be just an import. Load
  // again with that prefix removed from the source map, to learn which line of a package threw.
  const unmarked = mapWith(sources.map((name) => name.replace('node_modules/', '')));
  const again = loadRulesNow(
    encodeRulesFile({ code, sourceMap: unmarked, limits }, nativeSha256),
    nativeSha256,
  );
  const origin = / \(([^()]+:\d+:\d+)\)$/.exec(again.failure?.message ?? '')?.[1] ?? '';
  const isInPackage = packages.some(({ title }) => origin.startsWith(`${title}/`));
  return isInPackage ? { ...mistake, text: `${mistake.text} (thrown in ${origin})` } : mistake;
}

/**
 * Bundles the rules, and turns the bundler's errors into readable ones. It retries with the browser variants of
 * packages only if a package needs Node, because those variants may expect a web page.
 */
async function bundleOrExplain(
  bundler: Bundler,
  entry: string,
  isForBrowsers: boolean,
  options: BuildOptions,
): Promise<Bundle> {
  const graph = new ModuleGraph(entry, isForBrowsers, options.onPath);
  try {
    return await bundle(bundler, entry, graph);
  } catch (error) {
    if (!isBuildFailure(error)) throw bundlerFailed(error);
    if (!isForBrowsers && error.errors.some((message) => graph.failureOf(message)?.needsNode))
      return bundleOrExplain(bundler, entry, true, options);
    throw buildError(
      error.errors.map((message) => fromBundler(message, graph)),
      options.cwd,
    );
  }
}

/** Checks that the entry point is a source module, and returns its real path. */
function entryOf(path: string): string {
  const usage = (what: string, hint: string): QuorumcastError =>
    new QuorumcastError('ERR_USAGE', `${path} ${what}`, { hint });
  let text: string;
  try {
    text = readModule(path);
  } catch (cause) {
    throw usage(`cannot be read: ${reasonOf(cause)}`, 'name the module that exports the rules');
  }
  if (isRulesFile(Buffer.from(text))) throw usage('is built already', 'name its source, or use it as it is');
  if ((loaderOf(path) ?? 'json') === 'json')
    throw usage(
      'is not a JavaScript or TypeScript module',
      'name a file that ends in .js, .mjs, .ts or .mts',
    );
  return realpathSync.native(path);
}

async function bundle(bundler: Bundler, entry: string, graph: ModuleGraph): Promise<Bundle> {
  const { outputFiles, metafile, warnings } = await bundler.build({
    absWorkingDir: dirname(entry),
    entryPoints: [entry],
    outfile: 'rules.js',
    write: false,
    bundle: true,
    format: 'iife',
    globalName: RULES_GLOBAL,
    banner: { js: '"use strict";' },
    platform: graph.isForBrowsers ? 'browser' : 'neutral',
    mainFields: [...(graph.isForBrowsers ? ['browser'] : []), 'module', 'main'],
    conditions: [],
    // The bundler renames classes and functions, which would show in their `name`.
    keepNames: true,
    target: 'es2023',
    // Many packages read this variable, and nothing else of `process`.
    define: { 'process.env.NODE_ENV': '"production"' },
    // Characters outside ASCII are escaped, so that names and strings cannot hide anything from a member who reviews
    // the code before voting for it.
    charset: 'ascii',
    sourcemap: 'external',
    sourcesContent: false,
    metafile: true,
    logLevel: 'silent',
    plugins: [graph.plugin],
  });
  const textOf = (ending: string): string =>
    outputFiles.find(({ path }) => path.endsWith(ending))?.text ?? '';
  const map: { sources: string[]; mappings: string } = JSON.parse(textOf('.map'));
  // Put libraries under `node_modules/`. The sandbox skips such files when it reports where an exception was thrown.
  const sources = map.sources.map((id) =>
    id.replace(/^source:/, '').replace(/^(?:package|engine):/, 'node_modules/'),
  );
  return {
    // Without a marker, the licence comments would seem to belong to the last module.
    code: textOf('.js').replace(`${BUNDLE_END}/*! Bundled`, `${BUNDLE_END}  // engine:notices\n/*! Bundled`),
    sources,
    mappings: map.mappings,
    graph,
    metafile,
    warnings: warnings
      .filter(({ location }) => location?.file.startsWith('source:'))
      .map((message) => fromBundler(message, graph)),
  };
}

function bundlerFailed(cause: unknown): QuorumcastError {
  return new QuorumcastError('ERR_CONFIG', `the bundler has failed: ${reasonOf(cause)}`, {
    hint: 'it runs as a process of its own: check that `node` is on the PATH, and that memory is free',
    cause,
  });
}

/** Returns the modules that contribute code to the bundle, each with its number of bytes there. */
function sizesIn({ outputs }: Metafile): (readonly [id: string, bytes: number])[] {
  return Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .map(([id, { bytesInOutput }]) => [id, bytesInOutput] as const)
    .filter(([, bytes]) => bytes > 0);
}

function tooLarge(entry: string, bytes: number, metafile: Metafile): Remark {
  const shares = new Map<string, number>();
  for (const [id, bytesInOutput] of sizesIn(metafile)) {
    const part = /^package:((?:@[^/]+\/)?[^/]+)/.exec(id)?.[1] ?? id.replace(/^source:/, '');
    shares.set(part, (shares.get(part) ?? 0) + bytesInOutput);
  }
  const size = (count: number): string => `${Math.ceil(count / 1_024)} KiB`;
  const largest = [...shares].sort(([, a], [, b]) => b - a).slice(0, 3);
  return {
    isTooLarge: true,
    place: { path: entry },
    text: `the rules take ${size(bytes)} with their imports and their source map, and may take ${size(RULES_BYTES_MAX)}`,
    hint: `import less, and put large tables into the state by commands; the largest parts are ${largest.map(([part, count]) => `${part} (${size(count)})`).join(', ')}`,
  };
}

/** Returns warnings about the fields of the rules object. Throws for a field that is clearly misspelt. */
function fieldWarnings(rules: LoadedRules, graph: ModuleGraph, cwd: string): Remark[] {
  try {
    return checkLoadedFields(rules).map(({ message, hint }) =>
      fromEngine(message.replace(/^the state machine "[^"]*": /, ''), hint, graph),
    );
  } catch (error) {
    if (!(error instanceof QuorumcastError) || error.code !== 'ERR_USAGE') throw error;
    throw buildError([fromEngine(error.message, error.hint, graph)], cwd);
  }
}
