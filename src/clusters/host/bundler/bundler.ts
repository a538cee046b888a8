import type { BuildFailure, build, stop } from 'esbuild-wasm';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';

/** The part of esbuild that is used here. */
export interface Bundler {
  readonly build: typeof build;
}

interface Esbuild extends Bundler {
  readonly stop: typeof stop;
  readonly version: string;
}

/** The name is in a variable, so that tools that bundle quorumcast leave the package out: it runs only from its own folder. */
const PACKAGE: string = 'esbuild-wasm';

/**
 * The exact version of esbuild that is required. Another version may generate different code from the same source,
 * which would change the digest of the rules.
 */
export const BUNDLER_VERSION = '0.28.2';

/**
 * Loads the bundler. It is an optional dependency, since members need none.
 * @throws QuorumcastError ERR_CONFIG
 */
export async function loadBundler(): Promise<Bundler> {
  const hint = `build where quorumcast is installed with its optional dependencies, or add ${PACKAGE}@${BUNDLER_VERSION} beside it; the built file serves everywhere`;
  const loaded: Esbuild = await import(PACKAGE).catch((cause: unknown) => {
    const message = `building rules needs ${PACKAGE}, which this installation lacks: ${reasonOf(cause)}`;
    throw new QuorumcastError('ERR_CONFIG', message, { hint, cause });
  });
  if (loaded.version === BUNDLER_VERSION) return restarting(loaded);
  throw new QuorumcastError(
    'ERR_CONFIG',
    `${PACKAGE} has version ${loaded.version} here, so the digest could differ from that of other builds`,
    { hint },
  );
}

/**
 * How often the bundler's process has been restarted. Concurrent builds that lose the same process restart it only
 * once.
 */
let restarts = 0;

/**
 * Wraps esbuild so that a build is retried once with a new process if the old one has died. esbuild itself keeps using
 * the dead process, so all later builds would fail.
 */
function restarting(esbuild: Esbuild): Bundler {
  const attempt: typeof build = async (options) => {
    const before = restarts;
    try {
      return await esbuild.build(options);
    } catch (error) {
      if (!isBuildFailure(error) && restarts === before) {
        restarts += 1;
        await esbuild.stop();
      }
      throw error;
    }
  };
  return {
    build: (options) =>
      attempt(options).catch((error: unknown) =>
        isBuildFailure(error) ? Promise.reject(error) : attempt(options),
      ),
  };
}

/** Whether the bundler has found mistakes, rather than failed itself. */
export function isBuildFailure(error: unknown): error is BuildFailure {
  const { errors } = error as Partial<BuildFailure>;
  return errors?.some(({ text }) => !text.startsWith('The service ')) ?? false;
}
