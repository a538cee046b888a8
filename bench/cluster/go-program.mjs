import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * A program of somebody else's, built by Go into a folder of the cache; undefined if it cannot be had here.
 * @param {string} module with an exact version, such as example.org/tool@v1.2.3
 */
export function goProgram(module) {
  const [path = '', version] = module.split('@');
  // The last part of a module's path may be its major version.
  const name = path.split('/').findLast((part) => !/^v\d+$/.test(part)) ?? '';
  const cache = fileURLToPath(new URL('../../node_modules/.cache/quorumcast', import.meta.url));
  const folder = join(cache, `${name}-${version}`);
  const program = join(folder, name);
  if (existsSync(program)) return program;
  if (spawnSync('go', ['version'], { stdio: 'ignore' }).error !== undefined) return undefined;
  mkdirSync(folder, { recursive: true });
  console.error(`building ${module}, which takes some minutes`);
  try {
    execFileSync('go', ['install', module], {
      env: { ...process.env, GOBIN: folder },
      stdio: ['ignore', 'ignore', 'ignore'],
    });
  } catch {
    return undefined;
  }
  return existsSync(program) ? program : undefined;
}
