import { lstatSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import type { ImportKind, Message, PluginBuild } from 'esbuild-wasm';
import { loaderOf, type Manifest, manifestIn } from './modules.ts';

/**
 * Marks the resolve requests that the plugin itself sends to esbuild, so that the plugin does not handle them again.
 */
export const OWN_QUESTION = 'own-question';

/** Where an import leads. */
export interface Resolution {
  /** The real path; undefined if no file was found. */
  readonly path?: string;
  readonly sideEffects: boolean;
  /** Whether the field `browser` of a package turns the module off. */
  readonly isDisabled?: boolean;
  readonly errors: readonly Message[];
}

interface Scope {
  readonly folder: string;
  readonly manifest: Manifest;
}

/**
 * Resolves the imports of one build. esbuild lists whole folders again for each resolve request of a plugin, which
 * takes minutes for a package of a thousand files. So a relative import of an existing file is resolved here, and any
 * other request goes to esbuild only once for each folder.
 */
export class Resolver {
  readonly #isForBrowsers: boolean;
  readonly #manifests = new Map<string, Manifest | undefined>();
  readonly #answers = new Map<string, Promise<Resolution>>();

  constructor(isForBrowsers: boolean) {
    this.#isForBrowsers = isForBrowsers;
  }

  /** Reads each package.json once. */
  readonly manifestIn = (folder: string): Manifest | undefined => {
    if (!this.#manifests.has(folder)) this.#manifests.set(folder, manifestIn(folder));
    return this.#manifests.get(folder);
  };

  /** `dir` is the folder of the importing file. */
  find(build: PluginBuild, specifier: string, kind: ImportKind, dir: string): Promise<Resolution> {
    const key = JSON.stringify([specifier, kind, dir]);
    const answer = this.#answers.get(key) ?? this.#find(build, specifier, kind, dir);
    this.#answers.set(key, answer);
    return answer;
  }

  async #find(build: PluginBuild, specifier: string, kind: ImportKind, dir: string): Promise<Resolution> {
    const file = plainFile(specifier, dir);
    const replacement = file === undefined ? undefined : this.#replacementOf(file);
    if (file !== undefined && replacement === undefined)
      return { path: file, sideEffects: this.#hasSideEffects(file), errors: [] };
    const { path, namespace, external, sideEffects, errors } = await build.resolve(specifier, {
      kind,
      resolveDir: dir,
      pluginData: OWN_QUESTION,
    });
    if (errors.length > 0 || external) return { sideEffects, errors };
    // esbuild's result does not say whether the `browser` field disables a module. A disabled package has an empty
    // namespace; a disabled file keeps its path, and must be looked up in that field.
    const isDisabled = this.#isForBrowsers && (namespace === '' || this.#replacementOf(path) === false);
    return { path, sideEffects, errors, isDisabled };
  }

  /** Returns what the field `browser` puts in the place of a file, if it applies. */
  #replacementOf(path: string): unknown {
    if (!this.#isForBrowsers) return undefined;
    for (const { folder, manifest } of this.#scopesOf(dirname(path))) {
      const { browser } = manifest;
      if (typeof browser !== 'object' || browser === null) continue;
      const names = [
        path,
        `${path}.js`,
        join(path, 'index.js'),
        path.replace(/\.\w+$/, ''),
        path.replace(/[\\/]index\.js$/, ''),
      ];
      return Object.entries(browser).find(([name]) => names.includes(resolve(folder, name)))?.[1];
    }
    return undefined;
  }

  /** Applies the field `sideEffects` of the nearest package.json. A pattern without a slash matches in every folder. */
  #hasSideEffects(path: string): boolean {
    const [scope] = this.#scopesOf(dirname(path));
    const patterns = scope?.manifest['sideEffects'];
    if (scope === undefined || !Array.isArray(patterns)) return patterns !== false;
    const name = relative(scope.folder, path).replaceAll(sep, '/');
    return patterns.map(String).some((pattern) => {
      const source = (pattern.includes('/') ? pattern.replace(/^\.?\//, '') : `**/${pattern}`).replace(
        /\*\*\/?|\W/g,
        (part) => WILDCARDS[part] ?? `\\${part}`,
      );
      return new RegExp(`^${source}$`).test(name);
    });
  }

  *#scopesOf(start: string): Generator<Scope> {
    for (let folder = start; basename(folder) !== 'node_modules'; folder = dirname(folder)) {
      const manifest = this.manifestIn(folder);
      if (manifest !== undefined) yield { folder, manifest };
      if (folder === dirname(folder)) return;
    }
  }
}

const WILDCARDS: Readonly<Record<string, string>> = {
  '**/': '(?:.*/)?',
  '**': '.*',
  '*': '[^/]*',
  '?': '[^/]',
};

/**
 * Resolves a relative import if it is unambiguous: it includes the file extension, or only one module has that name.
 * Returns undefined for any other import.
 */
function plainFile(specifier: string, dir: string): string | undefined {
  if (!/^\.\.?\/.*[^./]$/.test(specifier)) return undefined;
  const path = resolve(dir, specifier);
  try {
    const isFile = (one: string): boolean =>
      lstatSync(one, { throwIfNoEntry: false })?.isDirectory() === false;
    if (isFile(path)) return realpathSync.native(path);
    if (loaderOf(path) !== undefined) return undefined;
    const [file, other] = ['.js', '.ts', '.jsx', '.tsx'].map((ending) => path + ending).filter(isFile);
    return file === undefined || other !== undefined ? undefined : realpathSync.native(file);
  } catch {
    // Leave the path to esbuild, which reports what is wrong with it.
    return undefined;
  }
}
