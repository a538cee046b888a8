import { makeCard, serializeCard, writeCard } from '../../clusters/host/membership/identity/card.ts';
import { remarkOnReach, requireAddress } from '../input/addresses.ts';
import { pathFrom } from '../input/files.ts';
import { ownKeys } from '../service/own-keys.ts';
import type { Cli } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Options of `cluster card`. */
export interface ClusterCardOptions {
  readonly key?: string;
  readonly address: readonly string[];
  readonly url?: string;
  readonly out?: string;
}

/**
 * Runs `quorumcast cluster card`: makes a new card for an existing
 * key.
 */
export async function run(
  cli: Cli,
  _args: readonly string[],
  options: ClusterCardOptions,
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  for (const address of options.address) requireAddress(address);
  const { identity } = (await ownKeys(cli, options.key)).main;
  const addresses = options.address.map((address) => address.toLowerCase());
  const card = makeCard(identity, addresses, { url: options.url });
  if (options.out === undefined) {
    const text = serializeCard(card);
    terminal.raw(terminal.json ? `${JSON.stringify(JSON.parse(text))}\n` : text);
  } else {
    const path = pathFrom(cwd, options.out);
    await writeCard(card, path);
    terminal.conclude({ event: 'created', name: card.name, card: path, addresses, url: card.url }, path);
  }
  for (const address of addresses) remarkOnReach(terminal, card.name, address);
  return EXIT.ok;
}
