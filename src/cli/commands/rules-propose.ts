import type { BallotOptions } from '../ballots.ts';
import type { Cli } from '../cli.ts';
import type { ExitCode } from '../exit.ts';
import { run as propose } from './cluster-propose.ts';

/** Proposes an epoch that changes nothing but these rules, and votes for it. */
export function run(cli: Cli, files: readonly string[], options: BallotOptions): Promise<ExitCode> {
  return propose(cli, [], { ...options, rules: files });
}
