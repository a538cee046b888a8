import { fileURLToPath } from 'node:url';
import type { RulesLimits } from '../../../node/loaded-rules.ts';

/** What `buildRules` has made. */
export interface BuiltRules {
  /** The contents of the rules file, as the option `rules` takes them. */
  readonly file: Uint8Array;
  /** The SHA-256 of the file, in hexadecimal. */
  readonly digest: string;
  /** The name of the machine: `name` in the rules, or `state`. */
  readonly machine: string;
  /** What looks like a mistake, with its place in the source. */
  readonly warnings: readonly { readonly message: string; readonly hint: string }[];
}

/**
 * Builds the module whose default export is the rules, as `quorumcast rules build` does: the same source gives the same
 * bytes everywhere. The bundler and the engine are loaded at the first call.
 * @throws QuorumcastError ERR_CONFIG for a mistake in the rules, ERR_USAGE for a wrong path or limit
 */
export async function buildRules(
  source: string | URL,
  options: { readonly limits?: Partial<RulesLimits> } = {},
): Promise<BuiltRules> {
  const { buildRulesFile } = await import('./build.ts');
  const path = typeof source === 'string' && !source.startsWith('file:') ? source : fileURLToPath(source);
  const { file, rules, warnings } = await buildRulesFile(path, {
    cwd: process.cwd(),
    limits: options.limits,
  });
  return { file, digest: rules.digest, machine: rules.name ?? 'state', warnings };
}
