// The build ignores tsconfig.json, so that the digest depends on the sources alone. This module warns where an ignored
// setting would have changed the meaning of the code.
import { dirname } from 'node:path';
import type { Bundler } from './bundler.ts';
import type { Remark } from './mistakes.ts';
import { loaderOf } from './modules.ts';
import type { Use } from './uses.ts';

/**
 * Sample code that esbuild compiles in place of a source file. The output reveals which tsconfig settings apply to that
 * file, wherever they are inherited from.
 */
const PROBE = 'export class Fields { declaredField; }\nexport class Decorated { @decorator method() {} }';

/**
 * Returns a warning for the first class field and the first decorator of each file, if the ignored tsconfig.json would
 * give them another meaning.
 */
export async function ignoredSettings(bundler: Bundler, uses: readonly Use[]): Promise<Remark[]> {
  const remarks: Remark[] = [];
  const probes = new Map<string, string>();
  const seen = new Set<string>();
  for (const { kind, name, module, place } of uses) {
    const isDecorator = kind === 'helper' && name === '__decorateElement';
    const key = `${kind} ${module.path}`;
    if (module.kind !== 'source' || loaderOf(module.path) !== 'ts') continue;
    if (!(isDecorator || kind === 'field') || seen.has(key)) continue;
    seen.add(key);
    const output = probes.get(dirname(module.path)) ?? (await probe(bundler, module.path));
    probes.set(dirname(module.path), output);
    if (isDecorator && output.includes('__decorateClass'))
      remarks.push({
        place: { path: module.path },
        text: 'the build ignores `experimentalDecorators` in tsconfig.json, so the decorators in this file get the arguments of standard decorators',
        hint: 'write standard decorators and remove the setting, or call the functions yourself',
      });
    if (!isDecorator && !output.includes('declaredField'))
      remarks.push({
        place: place(),
        text: 'the build ignores `target` and `useDefineForClassFields` in tsconfig.json, so this field is defined as in JavaScript: it replaces what a base class has set, and exists even without a value',
        hint: 'mark fields that only have a type with `declare`, and set `useDefineForClassFields` to true',
      });
  }
  return remarks;
}

async function probe(bundler: Bundler, path: string): Promise<string> {
  const result = await bundler
    .build({
      entryPoints: [path],
      write: false,
      target: 'es2023',
      logLevel: 'silent',
      plugins: [
        {
          name: 'probe',
          setup: (build) => build.onLoad({ filter: /./ }, () => ({ contents: PROBE, loader: 'ts' })),
        },
      ],
    })
    // If tsconfig.json cannot be read, assume the default settings, which need no warning.
    .catch(() => undefined);
  return result?.outputFiles[0]?.text ?? PROBE;
}
