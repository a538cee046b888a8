import { existsSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { basename, dirname, join, resolve, sep } from 'node:path';
import type {
  ImportKind,
  Message,
  OnLoadResult,
  OnResolveArgs,
  OnResolveResult,
  PartialMessage,
  Plugin,
  PluginBuild,
} from 'esbuild-wasm';
import { reasonOf } from '../../../base/reason.ts';
import { GUEST_MODULE } from '../../machine/sandbox/rules-file.ts';
import { contains, loaderOf, type Module, moduleAt, readModule } from './modules.ts';
import { OWN_QUESTION, Resolver } from './resolver.ts';

/** A module that the bundler has asked for. */
interface Found extends Module {
  /** Further files with the same name: a package that is installed more than once. */
  readonly copies: Set<string>;
  readonly imports: { readonly specifier: string; readonly kind: ImportKind; readonly name: string }[];
}

/** The bundler's name for the built-in module that rules get when they import `quorumcast`. */
export const GUEST = 'engine:quorumcast';

/** Modules that the build provides itself. */
const BUILT_IN: Readonly<Record<string, string>> = {
  [GUEST]: GUEST_MODULE,
  'engine:buffer': 'module.exports = { Buffer };',
  // Stands in for a module that the `browser` field of a package.json disables.
  'engine:empty': '',
};

/** Why an import fails. */
interface Failure {
  readonly text: string;
  readonly hint: string;
  /**
   * Whether the browser variants of the packages might not need this import, so that a retry with them could succeed.
   */
  readonly needsNode: boolean;
}

/**
 * Tracks the modules of one build of a rules file. As an esbuild plugin it supplies every file under the name from
 * `moduleAt`, so that no local path and no setting of the surrounding folders affects the output. It also refuses
 * imports that rules cannot use, with a hint for the user in each error's `detail`.
 */
export class ModuleGraph {
  readonly #entry: string;
  readonly #onPath: (path: string) => void;
  readonly #found = new Map<string, Found>();
  readonly #resolver: Resolver;
  /** Whether packages are taken in their variants for browsers. */
  readonly isForBrowsers: boolean;

  /**
   * `entry` is the real path of the entry point. `onPath` is called with each file before it is read, and with each
   * path that can affect how an import resolves.
   */
  constructor(entry: string, isForBrowsers: boolean, onPath: (path: string) => void = () => undefined) {
    this.#onPath = onPath;
    this.#entry = entry;
    this.#resolver = new Resolver(isForBrowsers);
    this.isForBrowsers = isForBrowsers;
  }

  /** Returns the path of a file that the bundler names in a message. That may also be a package.json or a tsconfig.json. */
  pathOf(file: string): string | undefined {
    if (file.startsWith('engine:') || file.startsWith('<')) return undefined;
    return this.get(file)?.path ?? resolve(dirname(this.#entry), file);
  }

  /** Returns the cause, if this message of the bundler says that an import has failed. */
  failureOf({ text, location, notes }: Message): Failure | undefined {
    const quoted = /^Could not resolve (".*")$/.exec(text)?.[1];
    const importer = this.get(location?.file ?? '');
    if (quoted === undefined || importer === undefined) return undefined;
    const specifier = quoted.slice(1, -1);
    if (isOfNode(specifier)) return withoutNode(specifier, importer);
    // An esbuild note with a file location explains the cause. Notes without one only advise on esbuild's options.
    const cause = notes.find((note) => note.location !== null);
    if (cause === undefined) return missing(specifier, dirname(importer.path));
    return {
      text: `"${specifier}" cannot be imported: ${cause.text.replace(/:$/, '')} (${this.pathOf(cause.location?.file ?? '')})`,
      hint: 'import a path that this file offers outside Node, or install the package again',
      needsNode: notes.some((note) => note.text.includes('conditions')),
    };
  }

  /** The author's own files: the entry point, then the others by name. */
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

  async #resolve(build: PluginBuild, args: OnResolveArgs): Promise<OnResolveResult | undefined> {
    const { path: specifier, kind, resolveDir } = args;
    if (kind === 'entry-point') return this.#add(this.#entry);
    if (specifier === 'quorumcast') return { namespace: 'engine', path: specifier, sideEffects: false };
    if (specifier.startsWith('quorumcast/') && specifier !== 'quorumcast/users')
      return refuse(
        `rules cannot import "${specifier}"`,
        'they can import `defineRules`, `Refusal` and types from "quorumcast", and `withUsers` from "quorumcast/users"',
      );
    const importer = this.#found.get(`${args.namespace}:${args.importer}`);
    if (kind === 'dynamic-import' && importer?.kind === 'source')
      return refuse('rules cannot wait for `import()`', 'write an `import` statement at the top of the file');
    if (importer?.kind === 'source' || !specifier.startsWith('.'))
      for (const path of linksOf(specifier, resolveDir)) this.#onPath(path);
    const found = await this.#resolver.find(build, specifier, kind, resolveDir);
    if (found.isDisabled) return { namespace: 'engine', path: 'empty' };
    if (found.path === undefined) {
      if (/^(?:node:)?buffer$/.test(specifier)) return { namespace: 'engine', path: 'buffer' };
      const damaged = found.errors.filter(({ location }) => location !== null);
      if (damaged.length > 0) return { errors: damaged };
      if (found.errors.length === 0)
        return refuse(`rules cannot import the address "${specifier}"`, 'install the package');
      if (importer?.kind === 'source' && isOfNode(specifier)) {
        const { text, hint } = withoutNode(specifier, importer);
        return refuse(text, hint);
      }
      // Leave the import to esbuild, which fails to resolve it too and reports the cause. It tolerates a `require`
      // inside `try`, which then throws at run time.
      return undefined;
    }
    if (loaderOf(found.path) === undefined)
      return refuse(
        `rules cannot import "${specifier}", which is the file ${basename(found.path)}`,
        'they can import JavaScript and TypeScript without JSX, and JSON',
      );
    const added = this.#add(found.path);
    importer?.imports.push({ specifier, kind, name: added.path });
    // The author's files always count as having side effects, so that the `sideEffects` field of a package.json above
    // them cannot remove them from the bundle.
    return { ...added, sideEffects: added.namespace === 'source' || found.sideEffects };
  }

  #add(path: string): { readonly namespace: string; readonly path: string } {
    const module = moduleAt(path, this.#entry, this.#resolver.manifestIn);
    const id = `${module.kind}:${module.name}`;
    const known = this.#found.get(id);
    if (known === undefined) this.#found.set(id, { ...module, copies: new Set(), imports: [] });
    else if (known.path !== path) known.copies.add(path);
    return { namespace: module.kind, path: module.name };
  }

  #load(id: string): OnLoadResult {
    const contents = BUILT_IN[id];
    if (contents !== undefined) return { contents };
    const module = this.#found.get(id);
    // The bundler expands `import('./' + name)` to all files that match, without asking for their names.
    if (module === undefined)
      return refuse('rules cannot import a path that is computed', 'import each file by its name');
    const { path } = module;
    this.#onPath(path);
    try {
      const text = readModule(path);
      return { contents: text, loader: loaderOf(path) ?? 'js', resolveDir: dirname(path) };
    } catch (cause) {
      return refuse(`${path} cannot be read: ${reasonOf(cause)}`, 'check the file');
    }
  }

  /**
   * Checks packages that are installed more than once. The bundle contains only the copy that was found first, which is
   * right only if all copies have the same contents and imports.
   */
  async #compareCopies(build: PluginBuild): Promise<{ errors: PartialMessage[] } | undefined> {
    // Pairs each module with its duplicates from packages that are installed twice. The loop below appends further
    // pairs: the duplicates that only another duplicate imports.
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
        const { path } = await this.#resolver.find(build, specifier, kind, dirname(copy));
        if (path === undefined) return differs;
        const other = moduleAt(path, this.#entry, this.#resolver.manifestIn);
        const known = this.#found.get(`${other.kind}:${name}`);
        if (other.name !== name || known === undefined) return differs;
        if (known.path === path || known.copies.has(path)) continue;
        known.copies.add(path);
        pairs.push({ module: known, copy: path });
      }
    }
    return undefined;
  }
}

/**
 * Returns the paths that can affect how an import resolves. A change to any of them can redirect the import, even
 * though the file that it resolved to is unchanged.
 */
function linksOf(specifier: string, dir: string): string[] {
  if (/^[./]/.test(specifier)) {
    const path = resolve(dir, specifier);
    const files =
      loaderOf(path) === undefined ? [`${path}.ts`, `${path}.js`] : [path, path.replace(/js$/, 'ts')];
    return [...files, join(path, 'index.ts'), join(path, 'index.js')];
  }
  const name = specifier.split('/', specifier.startsWith('@') ? 2 : 1);
  const above = dirname(dir) === dir ? [] : linksOf(specifier, dirname(dir));
  const settings = ['package.json', 'tsconfig.json'].map((file) => join(dir, file));
  return [join(dir, 'node_modules', ...name, 'package.json'), ...settings, ...above];
}

function isOfNode(specifier: string): boolean {
  return specifier.startsWith('node:') || isBuiltin(specifier);
}

function withoutNode(specifier: string, importer: Module): Failure {
  const owner = importer.package?.title;
  return {
    text: `rules cannot import "${specifier}": they run without Node`,
    hint:
      owner === undefined
        ? 'put data from outside into the command, or take a package in plain JavaScript, such as @noble/hashes for digests'
        : `${owner} has no variant without this module; take a package that runs in browsers without modules of Node`,
    needsNode: owner !== undefined,
  };
}

function missing(specifier: string, dir: string): Failure {
  const text = `"${specifier}" is not found`;
  if (/^[./]/.test(specifier)) return { text, hint: 'check the path', needsNode: false };
  const manifest = linksOf(specifier, dir).find(
    (path) => !contains(dirname(path), dir + sep) && existsSync(path),
  );
  if (manifest === undefined)
    return {
      text,
      hint: 'install it in the folder of the rules, or in one above; for an alias, check `paths` in tsconfig.json',
      needsNode: false,
    };
  return {
    text: `${text}: the package is installed in ${dirname(manifest)}, but lacks that file`,
    hint: 'check the path, or build or install the package again',
    needsNode: true,
  };
}

function refuse(text: string, hint: string): { errors: PartialMessage[] } {
  return { errors: [{ text, detail: hint }] };
}
