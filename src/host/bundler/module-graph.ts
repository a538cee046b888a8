import { isBuiltin } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import type {
  ImportKind,
  OnLoadResult,
  OnResolveArgs,
  OnResolveResult,
  PartialMessage,
  Plugin,
  PluginBuild,
} from 'esbuild-wasm';
import { reasonOf } from '../../base/reason.ts';
import { GUEST_MODULE } from '../../machine/sandbox/rules-file.ts';
import { loaderOf, type Module, moduleAt, readModule } from './modules.ts';

/** A module that the bundler has asked for. */
interface Found extends Module {
  /** Further files with the same name: a package that is installed more than once. */
  readonly copies: Set<string>;
  readonly imports: { readonly specifier: string; readonly kind: ImportKind; readonly name: string }[];
}

/** The name under which the bundler knows `quorumcast` as the rules see it. */
export const GUEST = 'engine:quorumcast';

/** Marks the questions that the plugin itself asks the bundler. */
const OWN_QUESTION = 'own-question';

/**
 * The modules of one build. As a plugin of the bundler it hands over every file under the name that `moduleAt` gives it, so
 * that neither a path nor a setting of the folders around the file reaches the output. It also refuses what rules cannot
 * import. The `detail` of each of its errors is the hint.
 */
export class ModuleGraph {
  readonly #entry: string;
  readonly #onPath: (path: string) => void;
  readonly #found = new Map<string, Found>();

  /**
   * `entry` is the real path of the first file. `onPath` is told each file before it is read, and the folders in which a
   * missing one may appear.
   */
  constructor(entry: string, onPath: (path: string) => void = () => undefined) {
    this.#onPath = onPath;
    this.#entry = entry;
  }

  /** The author's own files: the first one, then the others by name. */
  get sources(): readonly Module[] {
    const own = [...this.#found.values()].filter(({ kind }) => kind === 'source');
    return [...own.slice(0, 1), ...own.slice(1).sort((a, b) => (a.name < b.name ? -1 : 1))];
  }

  /** Returns the module that the bundler calls `KIND:NAME`. */
  get(id: string): Module | undefined {
    return this.#found.get(id);
  }

  readonly plugin: Plugin = {
    name: 'rules',
    setup: (build) => {
      build.onResolve({ filter: /./ }, (args) =>
        args.pluginData === OWN_QUESTION ? undefined : this.#resolve(build, args),
      );
      build.onLoad({ filter: /./ }, ({ namespace, path }) => this.#load(`${namespace}:${path}`));
      build.onEnd(async ({ errors }) => (errors.length > 0 ? undefined : this.#compareCopies(build)));
    },
  };

  async #resolve(build: PluginBuild, args: OnResolveArgs): Promise<OnResolveResult> {
    const { path: specifier, kind, resolveDir } = args;
    if (kind === 'entry-point') return this.#add(this.#entry);
    if (specifier === 'quorumcast') return { namespace: 'engine', path: specifier, sideEffects: false };
    if (specifier.startsWith('quorumcast/'))
      return refuse(
        `rules cannot import "${specifier}"`,
        'they can import `defineRules`, `Refusal` and types from "quorumcast"',
      );
    const importer = this.#found.get(`${args.namespace}:${args.importer}`);
    if (kind === 'dynamic-import' && importer?.kind === 'source')
      return refuse('rules cannot wait for `import()`', 'write an `import` statement at the top of the file');
    const found = await build.resolve(specifier, { kind, resolveDir, pluginData: OWN_QUESTION });
    if (found.errors.length > 0 || found.external) {
      for (const path of placesOf(specifier, resolveDir)) this.#onPath(path);
      return missing(specifier, importer);
    }
    if (loaderOf(found.path) === undefined)
      return refuse(`rules cannot import "${specifier}"`, 'they can import JavaScript, TypeScript and JSON');
    const added = this.#add(found.path);
    importer?.imports.push({ specifier, kind, name: added.path });
    // A package.json above the author's files must not decide which of them are left out.
    return { ...added, sideEffects: added.namespace === 'source' || found.sideEffects };
  }

  #add(path: string): { readonly namespace: string; readonly path: string } {
    const module = moduleAt(path, this.#entry);
    const id = `${module.kind}:${module.name}`;
    const known = this.#found.get(id);
    if (known === undefined) this.#found.set(id, { ...module, copies: new Set(), imports: [] });
    else if (known.path !== path) known.copies.add(path);
    return { namespace: module.kind, path: module.name };
  }

  #load(id: string): OnLoadResult {
    if (id === GUEST) return { contents: GUEST_MODULE };
    const module = this.#found.get(id);
    // The bundler expands `import('./' + name)` to all files that match, without asking for their names.
    if (module === undefined)
      return refuse('rules cannot import a path that is computed', 'import each file by its name');
    const { path } = module;
    this.#onPath(path);
    try {
      return { contents: readModule(path), loader: loaderOf(path) ?? 'js', resolveDir: dirname(path) };
    } catch (cause) {
      return refuse(`${path} cannot be read: ${reasonOf(cause)}`, 'check the file');
    }
  }

  /** Whichever copy of a package was found first stands for all. That is right only if they are alike, also in what they import. */
  async #compareCopies(build: PluginBuild): Promise<{ errors: PartialMessage[] } | undefined> {
    // Copies that only another copy imports are appended to this list while it is read.
    const pairs = [...this.#found.values()].flatMap((module) =>
      [...module.copies].map((copy) => ({ module, copy })),
    );
    for (const { module, copy } of pairs) {
      const differs = refuse(
        `${module.name} is installed twice, with other contents or dependencies: ${[module.path, copy].sort().join(' and ')}`,
        'install one copy, for example with `npm dedupe`',
      );
      if (readModule(copy) !== readModule(module.path)) return differs;
      for (const { specifier, kind, name } of module.imports) {
        const question = { kind, resolveDir: dirname(copy), pluginData: OWN_QUESTION };
        const { path, errors } = await build.resolve(specifier, question);
        const other = errors.length > 0 ? undefined : moduleAt(path, this.#entry);
        const known = this.#found.get(`${other?.kind}:${name}`);
        if (other?.name !== name || known === undefined) return differs;
        if (known.path === path || known.copies.has(path)) continue;
        known.copies.add(path);
        pairs.push({ module: known, copy: path });
      }
    }
    return undefined;
  }
}

/** Returns the paths that change when a missing import is written or installed. */
function placesOf(specifier: string, dir: string): string[] {
  if (/^[./]/.test(specifier)) return [resolve(dir, specifier), dirname(resolve(dir, specifier))];
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1);
  const above = dirname(dir) === dir ? [] : placesOf(specifier, dirname(dir));
  return [join(dir, 'node_modules', ...name), join(dir, 'node_modules', '.package-lock.json'), ...above];
}

function missing(specifier: string, importer: Module | undefined): OnResolveResult {
  if (specifier.startsWith('node:') || isBuiltin(specifier))
    return refuse(
      `rules cannot import "${specifier}": they run without Node`,
      importer?.kind === 'package'
        ? 'take a package that also runs in browsers'
        : 'put data from outside into the command, or take a package in plain JavaScript, such as @noble/hashes for digests',
    );
  const hint = /^[./]/.test(specifier)
    ? 'check the path'
    : 'install it in the folder of the rules, or in one above';
  return refuse(`"${specifier}" is not found`, hint);
}

function refuse(text: string, hint: string): { errors: PartialMessage[] } {
  return { errors: [{ text, detail: hint }] };
}
