import type { build, transform } from 'esbuild-wasm';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';

/** The part of esbuild that is used here. */
export interface Bundler {
  readonly build: typeof build;
  readonly transform: typeof transform;
}

/** The name is in a variable, so that tools that bundle quorumcast leave the package out: it runs only from its own folder. */
const PACKAGE: string = 'esbuild-wasm';

/** Another version may write other code for the same source, and so another digest. */
export const BUNDLER_VERSION = '0.28.2';

/**
 * Loads the bundler. It is an optional dependency, since members need none.
 * @throws QuorumcastError ERR_CONFIG
 */
export async function loadBundler(): Promise<Bundler> {
  const hint = `build where quorumcast is installed with its optional dependencies, or add ${PACKAGE}@${BUNDLER_VERSION} beside it; the built file serves everywhere`;
  const loaded: Bundler & { readonly version: string } = await import(PACKAGE).catch((cause: unknown) => {
    const message = `building rules needs ${PACKAGE}, which this installation lacks: ${reasonOf(cause)}`;
    throw new QuorumcastError('ERR_CONFIG', message, { hint, cause });
  });
  if (loaded.version === BUNDLER_VERSION) return loaded;
  throw new QuorumcastError(
    'ERR_CONFIG',
    `${PACKAGE} has version ${loaded.version} here, so the digest could differ from that of other builds`,
    { hint },
  );
}
