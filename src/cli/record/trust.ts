// Shared by the commands that verify a proof offline: selecting the trusted definition, and reporting a refusal.
import { toHex } from '../../base/bytes.ts';
import {
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { ProofError } from '../../proof/error.ts';
import { breakText, type ChainBreak } from '../../proof/recovery.ts';
import { exists, pathFrom } from '../input/files.ts';
import type { Cli } from '../shell/cli.ts';
import { usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import type { Terminal } from '../shell/terminal.ts';

/** One line for each recovery from a backup, which breaks the chain of signatures from one epoch to the next. */
export function breakLines({ breaks = [] }: { readonly breaks?: readonly ChainBreak[] }): string[] {
  return breaks.map((one) => `  RECOVERED ${breakText(one)}`);
}

/** The options that name one definition. */
export interface AnchorOptions {
  readonly cluster?: string;
  readonly digest?: string;
}

/** The definition that the user trusts. Its text and epoch are known if a file was named. */
interface Anchor {
  readonly digest: string;
  readonly cluster?: string;
  readonly epoch?: number;
}

/** The trusted definition, from `--digest`, `--cluster` or ./cluster.json. Undefined if there is none of them. */
export async function anchorOf(
  { cwd }: Cli,
  { cluster, digest }: AnchorOptions,
): Promise<Anchor | undefined> {
  if (digest !== undefined) {
    if (cluster !== undefined) throw usage('--cluster and --digest cannot be combined', 'give one of them');
    if (/^[0-9a-f]{64}$/i.test(digest)) return { digest: digest.toLowerCase() };
    throw usage('--digest takes 64 hexadecimal digits', '`quorumcast cluster show --json` prints them');
  }
  const path = pathFrom(cwd, cluster ?? 'cluster.json');
  if (cluster === undefined && !(await exists(path))) return undefined;
  const definition = await loadClusterDefinition(path);
  return {
    digest: toHex(definition.digest),
    cluster: serializeClusterDefinition(definition),
    epoch: definition.epoch,
  };
}

/** Prints why a proof is refused. Any other error is thrown again. */
export function refuse(terminal: Terminal, error: unknown): ExitCode {
  if (!(error instanceof ProofError)) throw error;
  terminal.emit(
    { verified: false, reason: error.reason, complaint: error.message },
    `refused: ${error.message}`,
  );
  if (error.hint !== '') terminal.talk(`  -> ${error.hint}`);
  return EXIT.failed;
}
