import { realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { BuildFailure, Metafile } from 'esbuild-wasm';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import { checkLoadedFields } from '../../machine/sandbox/check-fields.ts';
import { loadRulesNow } from '../../machine/sandbox/load.ts';
import {
  encodeRulesFile,
  isRulesFile,
  RULES_BYTES_MAX,
  RULES_GLOBAL,
} from '../../machine/sandbox/rules-file.ts';
import type { LoadedRules, RulesLimits } from '../../node/loaded-rules.ts';
import { nativeSha256 } from '../platform/sha256.ts';
import { absentGlobals } from './absent-globals.ts';
import { type Bundler, loadBundler } from './bundler.ts';
import { buildError, fromBundler, fromEngine, type Remark, remarkText } from './mistakes.ts';
import { ModuleGraph } from './module-graph.ts';
import { loaderOf, readModule } from './modules.ts';

/** The rules file, what the engine has found in it, and what looks wrong without stopping the build. */
export interface Build {
  readonly file: Uint8Array;
  readonly rules: LoadedRules;
  readonly warnings: readonly { readonly message: string; readonly hint: string }[];
}

interface BuildOptions {
  readonly cwd: string;
  readonly limits?: Partial<RulesLimits> | undefined;
  /** Is told each path on which the result depends, also if the build fails. */
  readonly onPath?: ((path: string) => void) | undefined;
}

interface Bundle {
  readonly code: string;
  readonly sourceMap: string;
  readonly metafile: Metafile;
  readonly warnings: readonly Remark[];
}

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
  // This refuses a wrong limit before the slow part.
  const { length: headBytes } = encodeRulesFile({ code: '', limits }, nativeSha256);
  const bundler = await loadBundler();
  const graph = new ModuleGraph(entry, onPath);
  const bundled = await bundle(bundler, entry, graph).catch((error: unknown) => {
    const { errors } = error as Partial<BuildFailure>;
    if (errors === undefined) throw bundlerFailed(error);
    throw buildError(
      errors.map((message) => fromBundler(message, graph)),
      cwd,
    );
  });
  const { code, sourceMap } = bundled;
  // The head also holds the length of the code, in up to seven digits.
  const bytes = headBytes + 6 + Buffer.byteLength(code) + Buffer.byteLength(sourceMap);
  if (bytes > RULES_BYTES_MAX) throw buildError([tooLarge(entry, bytes, bundled.metafile)], cwd);
  const file = encodeRulesFile({ code, sourceMap, limits }, nativeSha256);
  const { rules, failure } = loadRulesNow(file, nativeSha256);
  if (failure !== undefined) throw buildError([fromEngine(failure.message, failure.hint, graph)], cwd);
  const remarks = [
    ...fieldWarnings(rules, graph, cwd),
    ...bundled.warnings,
    ...(await absentGlobals(bundler, graph.sources, code)),
  ];
  return { file, rules, warnings: remarks.map((one) => ({ message: remarkText(one, cwd), hint: one.hint })) };
}

/** Returns the real path of the first file. */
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
    throw usage('is no module', 'name a file that ends in .js, .mjs, .ts or .mts');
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
    platform: 'neutral',
    mainFields: ['module', 'main'],
    target: 'es2023',
    // Many packages ask for this, and for nothing else of `process`.
    define: { 'process.env.NODE_ENV': '"production"' },
    // Characters outside ASCII are escaped, so the code that a voter reads hides nothing in its names and strings.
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
  // The engine places an exception in the innermost file that is not under `node_modules/`.
  const sources = map.sources.map((id) =>
    id.replace(/^source:/, '').replace(/^(?:package|engine):/, 'node_modules/'),
  );
  return {
    code: textOf('.js'),
    sourceMap: JSON.stringify({ version: 3, sources, names: [], mappings: map.mappings }),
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

function tooLarge(entry: string, bytes: number, { outputs }: Metafile): Remark {
  const shares = new Map<string, number>();
  for (const [id, { bytesInOutput }] of Object.values(outputs).flatMap(({ inputs }) =>
    Object.entries(inputs),
  )) {
    const part = /^package:((?:@[^/]+\/)?[^/]+)/.exec(id)?.[1] ?? id.replace(/^source:/, '');
    shares.set(part, (shares.get(part) ?? 0) + bytesInOutput);
  }
  const size = (count: number): string => `${Math.ceil(count / 1_024)} KiB`;
  const largest = [...shares].sort(([, a], [, b]) => b - a).slice(0, 3);
  return {
    place: { path: entry },
    text: `the rules take ${size(bytes)} with their imports and their source map, and may take ${size(RULES_BYTES_MAX)}`,
    hint: `import less, and put large tables into the state by commands; the largest parts are ${largest.map(([part, count]) => `${part} (${size(count)})`).join(', ')}`,
  };
}

/** Throws for a field that is clearly misspelt. */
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
