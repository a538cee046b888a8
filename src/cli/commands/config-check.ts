import { constants } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isLoopback } from '../../base/loopback.ts';
import { reasonOf } from '../../base/reason.ts';
import { openCoinAtStart } from '../../clusters/host/membership/coin-share.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { requireSignatures } from '../../clusters/host/membership/definition/signatures.ts';
import { type Identity, loadIdentity } from '../../clusters/host/membership/identity/identity.ts';
import { parseAddress } from '../../clusters/host/platform/address.ts';
import { checkDataDir, startingMember } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { refuseJoiningInMemory } from '../../clusters/member/epochs/refusals.ts';
import { type Config, type LoadedConfig, requireIdentity } from '../../clusters/server/config/load.ts';
import { loadUserIds } from '../../clusters/server/sign-in/ids.ts';
import { checkSignIn } from '../../clusters/server/sign-in/settings.ts';
import { readMemberToken } from '../../host/access/token.ts';
import { exists } from '../input/files.ts';
import { loadMachines, refuseAgreed, requireOrder } from '../member/machine-modules.ts';
import { listenError, requireTwoPorts } from '../member/ports.ts';
import { requireTokenPlace } from '../member/token-place.ts';
import { memberSettings } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, describeError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';

/** Reads the settings and all files that they name; reports all errors together. */
export async function run(cli: Cli, args: readonly string[]): Promise<ExitCode> {
  const { terminal } = cli;
  const problems: string[] = [];
  const hints = new Set<string>();
  const attempt = async <T>(action: () => T | Promise<T>): Promise<T | undefined> => {
    try {
      return await action();
    } catch (error) {
      const { code, message, hint } = describeError(error);
      if (code === 'ERR_INTERNAL') throw error;
      if (!problems.includes(message)) problems.push(message);
      if (hint !== '') hints.add(hint);
      return undefined;
    }
  };
  const loaded = await attempt(() => memberSettings(cli, { file: args[0] }));
  if (loaded !== undefined) await checkFiles(loaded.config, attempt, (text) => terminal.warn(text));
  for (const warning of loaded?.warnings ?? []) terminal.warn(warning);
  if (problems.length > 0) {
    throw new CommandError('ERR_CONFIG', problems.join('\n'), { hint: [...hints].join('\n  -> ') });
  }
  report({ terminal, loaded });
  return EXIT.ok;
}

type Attempt = <T>(action: () => T | Promise<T>) => Promise<T | undefined>;

/**
 * Checks everything that `run` reads or requests from the system, except ports and folders in use: usually this member itself
 * uses them.
 */
async function checkFiles(config: Config, attempt: Attempt, warn: (text: string) => void): Promise<void> {
  const cluster = await attempt(() => loadClusterDefinition(config.cluster));
  const identityPath = await attempt(() => requireIdentity(config));
  const identity = identityPath === undefined ? undefined : await attempt(() => loadIdentity(identityPath));
  const next = `${identityPath}.next`;
  if (identityPath !== undefined && (await exists(next))) await attempt(() => loadIdentity(next));
  if (cluster !== undefined) await attempt(() => requireSignatures(cluster));
  if (cluster !== undefined && identity !== undefined) {
    // The key may have changed by a vote, which leaves the file as it is.
    const member = await attempt(() => startingMember(config.dataDir, cluster, requireIdentity(config)));
    if (member !== undefined) await attempt(() => openCoinAtStart(member, config.coin));
    if (member !== undefined) await attempt(() => requireTwoPorts(config, member.cluster, member.identity));
  }
  await attempt(() => requireDataDir(config, cluster, identity));
  await attempt(() => requireToken(config));
  await attempt(() => config.signIn && loadUserIds(checkSignIn(config.signIn)));
  if (cluster !== undefined) await attempt(() => requireOrder(cluster, config.machines));
  const machines = (await attempt(() => loadMachines(config.machines))) ?? [];
  if (cluster !== undefined) await attempt(() => refuseAgreed(cluster, machines));
  for (const { message, hint } of machines.flatMap(({ warnings }) => warnings)) warn(`${message}: ${hint}`);
  if (config.listen !== undefined) await requireOwnAddress('listen', config.listen, attempt);
  if (config.http.listen !== false) await requireOwnAddress('http.listen', config.http.listen, attempt);
}

/** Checks that the folder exists or can be created, and belongs to no other member or cluster. */
async function requireDataDir(
  { dataDir }: Config,
  cluster: ClusterDefinition | undefined,
  identity: Identity | undefined,
): Promise<void> {
  if (cluster !== undefined) refuseJoiningInMemory(cluster, dataDir);
  if (dataDir === false) return;
  let place = dataDir;
  while (!(await exists(place)) && dirname(place) !== place) place = dirname(place);
  try {
    if (!(await stat(place)).isDirectory()) throw new Error(`${place} is not a folder`);
    await access(place, constants.W_OK | constants.X_OK);
  } catch (cause) {
    throw new CommandError('ERR_DATA_DIR', `dataDir ${dataDir} cannot be written: ${reasonOf(cause)}`, {
      hint: 'check the owner and permissions of the folder, or name another one',
      cause,
    });
  }
  if (cluster !== undefined && identity !== undefined) await checkDataDir(dataDir, cluster, identity.name);
}

/** Checks that there is a token if other machines can reach the HTTP API. */
async function requireToken(config: Config): Promise<void> {
  const { http } = config;
  if (http.listen === false) return;
  if (http.tokenFile !== undefined) {
    await readMemberToken(http.tokenFile);
    return;
  }
  const host = parseAddress(http.listen)?.host ?? '';
  if (isLoopback(host)) return requireTokenPlace(config);
  throw new CommandError(
    'ERR_CONFIG',
    `http.listen ${http.listen} can be reached by others and needs http.tokenFile`,
    {
      hint: 'name a token file, or listen on 127.0.0.1',
    },
  );
}

/** Checks that this machine has the address, and this user may use the port. */
async function requireOwnAddress(key: string, listen: string, attempt: Attempt): Promise<void> {
  const address = parseAddress(listen);
  const code = address && (await listenError(address.host, address.port));
  if (code === undefined || code === 'EADDRINUSE') return;
  await attempt(() => {
    throw new CommandError('ERR_LISTEN', `${key} ${listen}: ${LISTEN_REASONS[code] ?? code}`, {
      hint: 'listen on 0.0.0.0 for all addresses of this machine, with a port from 1024 on',
    });
  });
}

const LISTEN_REASONS: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'this machine has no such address',
  ENOTFOUND: 'this host name cannot be resolved',
  EACCES: 'this user may not listen on a privileged port',
};

function report({ terminal, loaded }: { terminal: Cli['terminal']; loaded: LoadedConfig | undefined }): void {
  const file = loaded?.file;
  terminal.emit(
    { ok: true, file: file ?? null, warnings: terminal.takeWarnings().map(({ message }) => message) },
    `ok  ${file ?? 'no config file'}`,
  );
}
