import type { Cli } from '../cli.ts';
import type { ExitCode } from '../exit.ts';
import { MachineClient, type MachineOptions } from '../state/client.ts';
import { printVerdict, type Verdict } from '../state/verdict.ts';

/** Prints the outcome of an earlier command. */
export async function run(
  cli: Cli,
  [id = '']: readonly string[],
  options: MachineOptions & { readonly client?: string },
): Promise<ExitCode> {
  const { client } = options;
  const machine = await MachineClient.of(cli, options);
  const query = client === undefined ? { id } : { id, client };
  return printVerdict(cli.terminal, await machine.ask<Verdict>('outcome', query));
}
