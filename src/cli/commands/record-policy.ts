import { NodeClient } from '../http/http-client.ts';
import { pathFrom } from '../input/files.ts';
import type { Cli, ReachOptions } from '../shell/cli.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

interface PolicyOptions extends ReachOptions {
  readonly cluster?: string;
}

/** Prints the policy (the keys and quorum with which receipts are verified) of the node's epoch, or of a definition. */
export async function run(cli: Cli, _args: readonly string[], options: PolicyOptions): Promise<ExitCode> {
  const policy =
    options.cluster === undefined
      ? await (await NodeClient.of(cli, options)).text('/v1/record/policy')
      : await policyIn(pathFrom(cli.cwd, options.cluster));
  cli.terminal.emit({ policy }, policy.trimEnd());
  return EXIT.ok;
}

async function policyIn(path: string): Promise<string> {
  // These are loaded late: asking a node needs neither, and starts much faster without them.
  const { loadClusterDefinition } = await import('../../clusters/host/membership/definition/definition.ts');
  const { nativeCrypto } = await import('../../host/signatures/signature.ts');
  const { EpochChain } = await import('../../proof/epochs.ts');
  const { formatPolicy } = await import('../../proof/policy.ts');
  const { newestEpoch } = await import('../../proof/epochs.ts');
  const epochs = new EpochChain(nativeCrypto, await loadClusterDefinition(path));
  return formatPolicy(nativeCrypto, newestEpoch(epochs).policy);
}
