import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { SKIPS_LEFTOVER_MARK } from '../../machine/executor/model/revision.ts';
import { decodeRulesFile, encodeRulesFile } from '../../machine/sandbox/rules-file.ts';

/** The lines that builds add from 0.6.0 on, so that a machine may skip a `migrate` that has run. */
export const MIGRATION_MARK = `  // engine:migration\n${SKIPS_LEFTOVER_MARK}\n`;

/** Returns the file that 0.5.0 built in place of this one, if the mark is all that has changed. */
export function withoutMigrationMark(file: Uint8Array): Uint8Array {
  const { code, sourceMap, limits } = decodeRulesFile(file, nativeSha256);
  return encodeRulesFile({ code: code.replace(MIGRATION_MARK, ''), sourceMap, limits }, nativeSha256);
}
