import type { Evidence } from '../../clusters/host/options/api.ts';
import { NodeClient } from '../http/http-client.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Lists protocol violations of members. */
export async function run(cli: Cli, _args: readonly string[], options: ReachOptions): Promise<ExitCode> {
  const { terminal } = cli;
  const client = await NodeClient.of(cli, options);
  const { evidence } = await client.json<{ evidence: readonly Evidence[] }>('/v1/evidence');
  if (terminal.json) {
    for (const entry of evidence) terminal.emit(entry, '');
    return EXIT.ok;
  }
  if (evidence.length === 0) {
    terminal.talk('none: this node has seen no protocol violation');
    return EXIT.ok;
  }
  const rows = evidence.map(({ name, code, count, about, first, last, proofs, fork }) => [
    name,
    code,
    String(count),
    String(proofs.length + (fork === undefined ? 0 : 1) || '-'),
    about === undefined ? '-' : `member ${about.sender}, instance ${about.instance}`,
    first,
    last,
  ]);
  const head = ['MEMBER', 'WHAT', 'COUNT', 'PROOFS', 'FIRST SEEN IN', 'FIRST', 'LAST'];
  terminal.table([head, ...rows], [2, 3], 2);
  if (evidence.some(({ proofs, fork }) => proofs.length > 0 || fork !== undefined))
    terminal.talk('`quorumcast evidence export` writes the proofs as files that others can verify');
  terminal.talk('what each means and what to do: docs/reference/errors.md#faults');
  return EXIT.ok;
}
