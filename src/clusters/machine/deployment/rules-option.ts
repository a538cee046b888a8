import type { Sha256 } from '../../../base/crypto/digest.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { isMachineName } from '../../../node/inventory.ts';
import { decodeRulesFile, rulesDigest } from '../sandbox/rules-file.ts';

/**
 * By the name of a state machine: the contents of a file from `quorumcast rules build`, alone or with the number of its
 * version.
 */
export type RulesFiles = Readonly<
  Record<string, Uint8Array | string | { readonly file: Uint8Array | string; readonly version: number }>
>;

/** One entry of `RulesFiles`, after validation. */
export interface GivenRules {
  readonly machine: string;
  readonly bytes: Uint8Array;
  readonly digest: string;
  readonly engine: number;
  readonly version: number | undefined;
}

const EXAMPLE = "for example { rules: { ledger: await readFile('ledger.rules') } }";

/** Validates the option `rules`. It does not run the code. @throws QuorumcastError ERR_USAGE */
export function givenRules(option: RulesFiles | undefined, sha256: Sha256): readonly GivenRules[] {
  if (option === undefined) return [];
  if (typeof option !== 'object' || option === null || Array.isArray(option) || isContents(option))
    throw usage('`rules` must map the name of each machine to the contents of a rules file', EXAMPLE);
  return Object.entries(option).map(([machine, given]) => {
    const { file, version } = isContents(given) ? { file: given, version: undefined } : { ...given };
    // Catch a path that was passed by mistake: a path has one line, and the contents of a file have several.
    if (!isContents(file) || (typeof file === 'string' && !file.includes('\n')))
      throw usage(
        `the rules of "${machine}" are not the contents of a file`,
        `build them with \`quorumcast rules build\`; ${EXAMPLE}`,
      );
    if (!isMachineName(machine))
      throw usage(`"${machine}" is not a valid name for a state machine`, 'use 1 to 32 of a-z, 0-9 and "-"');
    const bytes = typeof file === 'string' ? encodeUtf8(file) : new Uint8Array(file);
    const { engine } = decodeRulesFile(bytes, sha256);
    return { machine, bytes, digest: rulesDigest(bytes, sha256), engine, version };
  });
}

function isContents(value: unknown): value is Uint8Array | string {
  return typeof value === 'string' || ArrayBuffer.isView(value);
}

function usage(message: string, hint: string): QuorumcastError {
  return new QuorumcastError('ERR_USAGE', message, { hint });
}
