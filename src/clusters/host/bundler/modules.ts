import { readFileSync } from 'node:fs';
import { basename, dirname, extname, join, relative, sep } from 'node:path';
import type { Loader } from 'esbuild-wasm';
import { decodeStrictly, decodeText } from '../../../base/text.ts';

/** One file that goes into the rules. */
export interface Module {
  /** `source` for the author's own files, `package` for the files of libraries. */
  readonly kind: 'source' | 'package';
  /** The name in the bundle: `lib/fees.ts`, relative to the entry point's folder, or `valibot@1.5.0/dist/index.mjs`. */
  readonly name: string;
  /** Where the file lies on this machine. */
  readonly path: string;
  /** Undefined for the author's own files. */
  readonly package?: Package;
}

/** An installed package. */
export interface Package {
  /** The name and version, such as `valibot@1.5.0`. */
  readonly title: string;
  readonly folder: string;
}

const LOADERS: Readonly<Record<string, Loader>> = {
  '.js': 'js',
  '.mjs': 'js',
  '.cjs': 'js',
  '.ts': 'ts',
  '.mts': 'ts',
  '.cts': 'ts',
  '.json': 'json',
};

/** Returns how the bundler parses this file; undefined unless it is JavaScript, TypeScript or JSON. */
export function loaderOf(path: string): Loader | undefined {
  return LOADERS[extname(path).toLowerCase()];
}

/**
 * Reads a file as the same text, whichever encoding and line ends it was saved with.
 * @throws Error that names the cause
 */
export function readModule(path: string): string {
  // Minifiers leave NUL characters in the strings of libraries.
  const decode = /[\\/]node_modules[\\/]/.test(path) ? decodeStrictly : decodeText;
  return decode(readFileSync(path)).replace(/\r\n?/g, '\n');
}

/**
 * Names a file by what it is rather than by where it lies, since the bundler writes names into the code. The name is the same
 * in every folder, on every system, and however a package manager has laid out `node_modules`.
 */
export function moduleAt(path: string, entry: string, manifestOf = manifestIn): Module {
  for (let folder = dirname(path); !contains(folder, entry); folder = dirname(folder)) {
    const title = titleOf(manifestOf(folder));
    if (title !== undefined)
      return {
        kind: 'package',
        name: `${title}/${nameFrom(folder, path)}`,
        path,
        package: { title, folder },
      };
    // The root was reached without finding the entry point's folder. On Windows the two may be on different drives.
    if (folder === dirname(folder)) return { kind: 'source', name: basename(path), path };
  }
  return { kind: 'source', name: nameFrom(dirname(entry), path), path };
}

/** Whether a path lies under a folder. */
export function contains(folder: string, path: string): boolean {
  return path.startsWith(folder.endsWith(sep) ? folder : folder + sep);
}

/**
 * Returns a relative path in one form on every system. It is normalised to NFC, because some file systems split an
 * accented letter into two characters.
 */
function nameFrom(folder: string, path: string): string {
  return relative(folder, path).replaceAll(sep, '/').normalize('NFC');
}

function titleOf({ name, version }: Manifest = {}): string | undefined {
  if (typeof name !== 'string') return undefined;
  return typeof version === 'string' ? `${name}@${version}` : name;
}

/** The contents of a package.json. */
export type Manifest = Readonly<Record<string, unknown>>;

/** Returns the package.json in this folder, if there is one. The bundler itself reports a damaged one. */
export function manifestIn(folder: string): Manifest | undefined {
  try {
    return Object(JSON.parse(readModule(join(folder, 'package.json'))));
  } catch {
    return undefined;
  }
}
