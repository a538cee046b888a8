import { access, constants, rename } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { reasonOf } from '../../base/reason.ts';
import { openCoinAtStart } from '../../clusters/host/membership/coin-share.ts';
import { namesDigest, plainDigest } from '../../clusters/host/membership/definition/ballot.ts';
import { describeChanges } from '../../clusters/host/membership/definition/changes.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import {
  generateIdentity,
  type Identity,
  loadIdentity,
  writeIdentity,
} from '../../clusters/host/membership/identity/identity.ts';
import { visit } from '../../clusters/host/transport/visit.ts';
import { checkBackupToJoin } from '../../clusters/member/backup/from-backup.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import { readEpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import { admit } from '../../clusters/member/votes/admission.ts';
import { type LoadedConfig, requireIdentity } from '../../clusters/server/config/load.ts';
import { CLOCK } from '../../host/platform/clock.ts';
import { makeFolder, syncFolder } from '../../host/platform/durable-file.ts';
import { QuorumcastError } from '../../host/platform/errors.ts';
import { requireAddress } from '../input/addresses.ts';
import { isShort } from '../input/digest-check.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import type { Supervision } from '../service/supervise.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { loadMachines, refuseAgreed, requireOrder } from './machine-modules.ts';
import { holdPorts, requireTwoPorts } from './ports.ts';

/** The options of `run` for a member that has no definition yet. */
export interface JoinOptions {
  readonly join?: string | undefined;
  readonly digest?: string | undefined;
  readonly lost?: string | undefined;
  readonly address?: readonly string[] | undefined;
}

/** The member and the digest of `--join`; undefined without any of these options. @throws CommandError ERR_USAGE */
export function joinRequest(options: JoinOptions): { member: string; digest: string } | undefined {
  const { join: member, digest, lost, address: addresses } = options;
  if ([member, digest, lost, addresses].every((option) => option === undefined)) return undefined;
  if (member === undefined || digest === undefined)
    throw usage('joining requires both --join and --digest', 'a member tells you its address and the digest');
  if (addresses !== undefined && lost === undefined)
    throw usage(
      '--address is only for --lost',
      'the addresses of a new member are in its card (its public NAME.card.json file)',
    );
  for (const address of [member, ...(addresses ?? [])]) requireAddress(address);
  return { member, digest };
}

/**
 * With `--join`, waits for the votes and writes the definition, unless an earlier start has done so. Returns the path of the key.
 * @throws QuorumcastError, CommandError
 */
export async function joinIfAsked(
  cli: Cli,
  loaded: LoadedConfig,
  options: JoinOptions,
  signal: AbortSignal,
  supervision?: Supervision,
): Promise<string> {
  const { config } = loaded;
  const { lost, address: addresses } = options;
  const request = joinRequest(options);
  if (request === undefined) return requireIdentity(config);
  const { member, digest } = request;
  const keyPath =
    lost === undefined ? requireIdentity(config) : (config.identity ?? pathFrom(cli.cwd, `${lost}.key`));
  // Until the members have voted, the new key of a member that lost its disk is stored beside the old key, in a file named
  // after the epoch. A service is given its new key.
  const newPath =
    lost === undefined || supervision !== undefined
      ? keyPath
      : `${keyPath}.new-${plainDigest(digest).slice(0, 12)}`;
  const found = (await exists(config.cluster)) ? await loadClusterDefinition(config.cluster) : undefined;
  const saved = await savedKey(newPath, keyPath);
  const { dataDir } = config;
  if (dataDir === false)
    throw usage('a member cannot join without a data directory', 'name one with --data-dir');
  const { present, left } = await readEpochsOnDisk(dataDir);
  const named =
    lost === undefined ? found?.digest : found?.givenUp.includes(lost) ? found.previous : undefined;
  const isMember = saved !== undefined && found?.memberWithKey(saved.publicKey) !== undefined;
  if (!(isMember && named !== undefined && namesDigest(digest, named))) {
    // A member that has already joined starts normally: its definition may be newer than the one that `--digest` names.
    if (left) await refuseUnjoined(loaded, options);
    if (present !== undefined && lost === undefined) return keyPath;
    if (present !== undefined) {
      throw new CommandError(
        'ERR_DATA_DIR',
        `${dataDir} has a log of epoch ${present.epoch}, so --lost cannot be used`,
        {
          hint: 'a member that still has its log starts without --lost; if the log or the key is unusable, move the folder away and keep it',
        },
      );
    }
    // Refuse a short digest early. `admit` refuses it too, but only after a new key file has been created.
    if (lost !== undefined && isShort(digest))
      throw usage(
        '--lost needs the whole digest of the cluster definition in force',
        'ask a member for the 64 digits that its `quorumcast status` shows as the whole digest',
      );
    const identity = lost === undefined ? await loadIdentity(keyPath) : await newKey(newPath, lost, keyPath);
    const asked = { member, digest, identity, signal };
    const isLost =
      lost !== undefined &&
      (addresses === undefined || { addresses: addresses.map((one) => one.toLowerCase()) });
    let prepared: ReturnType<typeof prepareStart> | undefined;
    const next = await admit(
      {
        ...asked,
        lost: isLost,
        onProposal: (proposal, before) => {
          refuseOtherFile(config.cluster, found, proposal);
          prepared ??= prepareStart(loaded, dataDir, proposal, before, identity);
          // Nobody is asked to vote for a member that cannot start.
          prepared
            .then(() => {
              const text = tell(cli, proposal, before, lost !== undefined);
              if (proposal.approvals.size > 0) return undefined;
              return supervision?.onProposal(toHex(proposal.digest), text);
            })
            .catch(() => undefined);
        },
        onWaiting: (reasons) => cli.terminal.talk(reasons.join('\n')),
      },
      {
        clock: CLOCK,
        // The next question carries the signature, with which the others count on this member.
        visit: async (question, address) => {
          await prepared;
          return visit(address, identity, question, signal);
        },
      },
    )
      .catch((error: unknown) => {
        throw signal.aborted
          ? new QuorumcastError('ERR_CLOSED', 'interrupted before the member started')
          : error;
      })
      .finally(() =>
        prepared?.then(
          (release) => release(),
          () => undefined,
        ),
      );
    await replaceFile(config.cluster, serializeClusterDefinition(next));
    cli.terminal.talk(`${next.shortDigest} has won, and is saved as ${config.cluster}`);
  }
  if (newPath !== keyPath && (await exists(newPath))) await promote(newPath, keyPath);
  return keyPath;
}

/**
 * For a member that has left: fails if `--join` asks for a later admission, which the old log cannot follow.
 * @throws CommandError ERR_DATA_DIR
 */
export async function refuseUnjoined({ config }: LoadedConfig, { digest, lost }: JoinOptions): Promise<void> {
  if (digest === undefined || lost !== undefined || config.dataDir === false) return;
  const directory = await EpochDirectory.open(config.dataDir, HOST);
  const file = await loadClusterDefinition(config.cluster).catch(() => undefined);
  const known = [file, ...directory.records.map(({ cluster }) => cluster)];
  if (known.some((one) => one !== undefined && namesDigest(digest, one.digest))) return;
  throw new CommandError(
    'ERR_DATA_DIR',
    `${config.dataDir} has the log of a member that has left, so it cannot join again with it`,
    { hint: 'move that folder away and keep it, then repeat this command' },
  );
}

/**
 * Checks that the member will be able to start in `next`, and holds its ports. Resolves to the function that releases them.
 * @throws CommandError, QuorumcastError
 */
async function prepareStart(
  loaded: LoadedConfig,
  dataDir: string,
  next: ClusterDefinition,
  before: ClusterDefinition,
  identity: Identity,
): Promise<() => Promise<unknown>> {
  const { cluster, machines, coin, signIn, fromBackup } = loaded.config;
  for (const [folder, code, flag] of [
    [dataDir, 'ERR_DATA_DIR', '--data-dir'],
    [dirname(cluster), 'ERR_CONFIG', '--cluster'],
  ] as const) {
    try {
      if (folder === dataDir) await makeFolder(folder, 0o700);
      await access(folder, constants.W_OK);
    } catch (cause) {
      const why = folder === dataDir ? '' : `, to save ${basename(cluster)}`;
      throw new CommandError(code, `a joining member must write to ${folder}${why}: ${reasonOf(cause)}`, {
        hint: `allow that, or name another place with ${flag}; with the setting \`supervised\` only the data directory must be writable`,
        cause,
      });
    }
  }
  requireOrder(next, machines);
  refuseAgreed(next, await loadMachines(machines));
  await openCoinAtStart({ cluster: next, identity }, coin);
  if (signIn !== undefined && loaded.config.public.listen !== false) {
    // Only members that sign in users load the libraries for that.
    const { loadUserIds } = await import('../../clusters/server/sign-in/ids.ts');
    const { checkSignIn } = await import('../../clusters/server/sign-in/settings.ts');
    await loadUserIds(checkSignIn(signIn));
  }
  if (fromBackup !== undefined) await checkBackupToJoin(fromBackup, next, identity.name);
  // A member that takes over the address of another gets its ports only after that one has left.
  const own = next.memberNamed(identity.name)?.addresses ?? [];
  const isTaken = before.members.some(
    ({ name, addresses }) => name !== identity.name && addresses.some((address) => own.includes(address)),
  );
  if (isTaken) return async () => undefined;
  const { config } = loaded;
  requireTwoPorts(config, next, identity);
  // A service holds its HTTP port itself.
  const http = config.supervised === true ? { ...config.http, listen: false as const } : config.http;
  return holdPorts({ ...loaded, config: { ...config, http } }, next, identity);
}

async function savedKey(...paths: readonly string[]): Promise<Identity | undefined> {
  // Treat an unreadable key file as absent, because the old key of a member that lost its disk may be damaged.
  for (const path of paths) if (await exists(path)) return loadIdentity(path).catch(() => undefined);
  return undefined;
}

async function newKey(path: string, name: string, oldPath: string): Promise<Identity> {
  const saved = await savedKey(path, oldPath);
  if (saved !== undefined && saved.name !== name) {
    throw new CommandError(
      'ERR_IDENTITY',
      `${oldPath} is meant for the key of ${saved.name}, not of ${name}`,
      {
        hint: `name the key file of ${name} with --identity`,
      },
    );
  }
  if (await exists(path)) return loadIdentity(path);
  const identity = generateIdentity(name);
  await writeIdentity(identity, path);
  await syncFolder(dirname(path));
  return identity;
}

async function promote(newPath: string, keyPath: string): Promise<void> {
  try {
    let old = `${keyPath}.old`;
    for (let number = 2; await exists(old); number += 1) old = `${keyPath}.old-${number}`;
    if (await exists(keyPath)) await rename(keyPath, old);
    await rename(newPath, keyPath);
  } catch (cause) {
    throw new CommandError('ERR_IDENTITY', `${newPath} cannot replace ${keyPath}: ${reasonOf(cause)}`, {
      hint: 'check the folder, and repeat the command',
      cause,
    });
  }
}

function refuseOtherFile(path: string, found: ClusterDefinition | undefined, next: ClusterDefinition): void {
  if (found === undefined || (found.name === next.name && found.epoch <= next.epoch)) return;
  throw new CommandError(
    'ERR_CLUSTER_MISMATCH',
    `${path} holds epoch ${found.epoch} of cluster "${found.name}"; refusing to replace it with epoch ${next.epoch} of cluster "${next.name}"`,
    {
      hint: 'name another file with --cluster',
    },
  );
}

function tell(
  { terminal }: Cli,
  next: ClusterDefinition,
  before: ClusterDefinition,
  isLost: boolean,
): string {
  const { shortDigest, epoch, name } = next;
  const changes = describeChanges(before, next);
  const text = [
    `proposal ${shortDigest}  epoch ${epoch} of cluster ${name}`,
    ...changes,
    `the proposal's whole digest: ${toHex(next.digest)}`,
  ].join('\n  ');
  terminal.emit({ event: 'proposed', digest: toHex(next.digest), shortDigest, epoch, changes }, text);
  if (isLost)
    terminal.talk(
      `next: give this to the other operators, over a channel that authenticates you: \`quorumcast cluster vote ${toHex(next.digest)}\``,
    );
  return text;
}
