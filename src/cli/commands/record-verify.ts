import type { Cli } from '../cli.ts';
import type { ExitCode } from '../exit.ts';
import { type VerifyOptions, verifyFile } from '../record/verify.ts';

/** Checks the receipt of a message, and says what it proves. */
export function run(cli: Cli, [file = '']: readonly string[], options: VerifyOptions): Promise<ExitCode> {
  return verifyFile(cli, file, options, ['message']);
}
