// Packs a package as npm would. `npm pack` takes several times as long, and some versions of it run `prepare` whatever they
// are told, which fails in a package that is installed.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const BLOCK_BYTES = 512;
/** Never pack these: somebody may have run a member inside a checkout, and the archive is meant to be shared. */
const LEFT_OUT = /^\.|^(?:node_modules|token|coins)$|\.(?:key|coin)(?:\.|$)/;

/**
 * Returns a gzipped tar archive of the manifest and of the `files` that it names. These may contain the wildcards `*` and `**`.
 * The same files give the same archive. `edit` may replace the content of each.
 */
export function packPackage(
  root: string,
  manifest: { readonly files: readonly string[] },
  edit = (_path: string, content: Buffer): Uint8Array => content,
): Uint8Array {
  const filesIn = (path: string): string[] => {
    const status = statSync(join(root, path), { throwIfNoEntry: false });
    if (status === undefined || manifest.files.includes(`!${path}`)) return [];
    if (status.isFile()) return [path];
    const names = readdirSync(join(root, path)).filter((name) => !LEFT_OUT.test(name));
    return names.sort().flatMap((name) => filesIn(`${path}/${name}`));
  };
  const matching = (pattern: string): string[] =>
    pattern.includes('*')
      ? filesIn(pattern.slice(0, pattern.indexOf('/'))).filter((path) => wildcards(pattern).test(path))
      : filesIn(pattern);
  const paths = new Set(manifest.files.filter((pattern) => !pattern.startsWith('!')).flatMap(matching));
  return gzipSync(
    Buffer.concat([
      ...entry(
        'package.json',
        Buffer.from(JSON.stringify({ ...manifest, scripts: undefined }, undefined, 2)),
      ),
      ...[...paths].flatMap((path) => entry(path, edit(path, readFileSync(join(root, path))))),
      Buffer.alloc(2 * BLOCK_BYTES),
    ]),
  );
}

function wildcards(pattern: string): RegExp {
  const sources: Record<string, string> = { '**/': '(?:.*/)?', '*': '[^/]*', '.': '\\.' };
  return new RegExp(`^${pattern.replace(/\*\*\/|[*.]/g, (special) => sources[special] ?? special)}$`);
}

/** Returns one file in the ustar format of POSIX: its header, its bytes, and the padding to a whole block. */
function entry(path: string, bytes: Uint8Array): Uint8Array[] {
  if (Buffer.byteLength(path) > 100) throw new RangeError(`the path ${path} is too long for the archive`);
  const octal = (number: number, digits: number): string => `${number.toString(8).padStart(digits, '0')}\0`;
  const header = Buffer.alloc(BLOCK_BYTES);
  header.write(path);
  // Mode, owner, group, size and time.
  header.write(octal(0o644, 7) + octal(0, 7) + octal(0, 7) + octal(bytes.length, 11) + octal(0, 11), 100);
  // The checksum counts as spaces while it is computed. The type 0 is a plain file.
  header.write(`${' '.repeat(8)}0`, 148);
  header.write('ustar\u000000', 257);
  header.write('package', 345);
  const checksum = header.reduce((sum, byte) => sum + byte, 0);
  header.write(octal(checksum, 6), 148);
  return [header, bytes, Buffer.alloc((BLOCK_BYTES - (bytes.length % BLOCK_BYTES)) % BLOCK_BYTES)];
}
