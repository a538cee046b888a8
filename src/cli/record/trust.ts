// What the commands share that check a proof without a node.
import { loadClusterDefinition, nativeCrypto } from '../../node/index.ts';
import {
  breakText,
  type ChainBreak,
  EpochChain,
  fetchEpochs,
  firstDefinition,
  ProofError,
  type VerifiedEpochs,
} from '../../proof/index.ts';
import type { Cli } from '../cli.ts';
import { EXIT, type ExitCode } from '../exit.ts';
import { pathFrom } from '../files.ts';
import type { Terminal } from '../terminal.ts';
import { folderSource } from './sources.ts';

/** The options that say whose signatures count. */
export interface TrustOptions {
  readonly cluster?: string;
  readonly epochs?: string;
}

/** The definition that the user trusts, and those that follow it in an exported record. */
export async function trustedEpochs(
  { cwd }: Cli,
  { cluster, epochs }: TrustOptions,
): Promise<VerifiedEpochs> {
  const trusted = await loadClusterDefinition(pathFrom(cwd, cluster ?? 'cluster.json'));
  if (epochs === undefined) return new EpochChain(nativeCrypto, trusted);
  const source = folderSource(pathFrom(cwd, epochs));
  // A mistyped folder has no later epochs either, and would leave the old keys without an end.
  await firstDefinition(nativeCrypto, source);
  return fetchEpochs(nativeCrypto, source, trusted);
}

/** One line for each place where the chain of signatures is broken. */
export function breakLines({ breaks = [] }: { readonly breaks?: readonly ChainBreak[] }): string[] {
  return breaks.map((one) => `  RECOVERED ${breakText(one)}`);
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
