import { toHex } from '../../base/index.ts';
import { missingRecordKeys, nextCluster, noteVote } from '../../node/index.ts';
import { remarkOnMembers } from '../addresses.ts';
import { type BallotOptions, Voter } from '../ballots.ts';
import type { Cli } from '../cli.ts';
import { type ChangeOptions, readChange } from '../definition-options.ts';
import type { ExitCode } from '../exit.ts';

/** Proposes the next epoch at this member's node, and votes for it. */
export async function run(
  cli: Cli,
  args: readonly string[],
  options: BallotOptions & ChangeOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const change = await readChange(cwd, args, options);
  const voter = await Voter.of(cli, options);
  const { present, recordKeys } = voter;
  const next = nextCluster(present, { ...change, recordKeys });
  await noteVote(voter.keyPath, present, next, options.instead === true);
  const digest = toHex(next.digest);
  const answer = await voter.cast({ action: 'propose', digest, definition: JSON.stringify(next) });
  remarkOnMembers(terminal, next);
  for (const name of next.givenUp)
    terminal.warn(
      `${name} is given up: see that it is stopped for good. Its old key and data directory are of no use again`,
    );
  const keyless = options.record === false ? [] : missingRecordKeys(present, { ...change, recordKeys });
  if (keyless.length > 0)
    terminal.warn(
      `epoch ${next.epoch} gets NO RECORD and no receipts: the record key of ${keyless.join(', ')} is missing`,
    );
  const advice = `next: other members run \`quorumcast cluster vote ${digest} --key NAME.key\``;
  if (options.wait === true) terminal.talk(advice);
  const code = await voter.report(cli, options, 'proposed', digest, answer);
  if (options.wait !== true && answer.votesNeeded > 1) terminal.talk(advice);
  return code;
}
