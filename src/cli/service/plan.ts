// Turns `service start` into an instruction: decides whether the member continues its log or begins a new one.
//
// A new log gets a new data directory, and the old one stays. A member never begins a new log in an epoch in which it has had one,
// and never begins a cluster without `found`.

import { readdir } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { shellWord } from '../../base/shell-word.ts';
import { namesDigest, plainDigest } from '../../clusters/host/membership/definition/ballot.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { notAMember, requireSignatures } from '../../clusters/host/membership/definition/signatures.ts';
import {
  generateIdentity,
  type Identity,
  loadIdentity,
} from '../../clusters/host/membership/identity/identity.ts';
import { visit } from '../../clusters/host/transport/visit.ts';
import { EpochDirectory } from '../../clusters/member/epochs/epoch-directory.ts';
import { checkDataDir, readEpochsOnDisk } from '../../clusters/member/epochs/epochs-on-disk.ts';
import { HOST } from '../../clusters/member/epochs/internals.ts';
import { decodeAnswer, encodeVisit } from '../../clusters/member/votes/visit.ts';
import type { Config } from '../../clusters/server/config/load.ts';
import { replaceFile } from '../input/files.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import type { Instruction, ServiceFolder } from './folder.ts';
import { definitionFileOf, logsIn } from './logs.ts';
import { hasLog, hasLostLog, type KeyFile, keyIn, keysOf, newestLogIn } from './settings.ts';

type Plan = Omit<Instruction, 'serial' | 'stopped'>;

type JoinRequest = Required<Pick<Instruction, 'join' | 'digest'>> & Pick<Instruction, 'lost' | 'address'>;

const ASK_MS = 20_000;
/** The errors with which a log is refused for good. */
const REFUSED_LOG = ['ERR_STATE_LOST', 'ERR_STATE_ROLLED_BACK', 'ERR_STORAGE_CORRUPT', 'ERR_DATA_DIR'];

/** The member that is instructed. */
interface Member {
  readonly config: Config;
  readonly folder: ServiceFolder;
  /** Whether the operator accepts that a log which could continue is left. */
  readonly setAside: boolean;
}

/** What a member without a log can do. It may have lost its disk, so this names no command that begins a cluster. */
export const WITHOUT_LOG =
  'a member that has lost its disk returns with `quorumcast service start --lost NAME --join MEMBER:PORT --digest PRESENT`; if more than f have, ' +
  'recover the cluster: docs/clusters/guides/backup.md. For a new member or a new cluster see docs/clusters/guides/operations.md';

/** Plans a start with a signed definition. @throws CommandError, QuorumcastError */
export async function planWithFile(member: Member, path: string, found: boolean): Promise<Plan> {
  const { config, folder, setAside } = member;
  const definition = await loadClusterDefinition(path);
  requireSignatures(definition);
  const isFirst = definition.previous === undefined;
  if (found && !isFirst)
    throw usage(`epoch ${definition.epoch} follows another, so it founds no cluster`, 'leave --found out');
  const keys = await keysOf(config, folder);
  const { identity } = keyIn(definition, keys) ?? (await newestKey(config, keys));
  const log = await newestLogIn(folder.root);
  const isUsed = (await hasLog(log)) && !(await isSuperseded(folder, log));
  const continues = isUsed && !setAside && (await canContinue(member, log, definition, identity.name));
  if (!continues) {
    if (keyIn(definition, keys) === undefined) throw notAMember(definition, identity);
    await refuseSecondLog(folder, definition);
    if (isFirst && !setAside && (await hasLostLog(folder, (await folder.dataDirs()).at(-1) ?? '.')))
      throw new CommandError(
        'ERR_STATE_LOST',
        `${path} begins a cluster, with an empty state, and this member has lost the log of one`,
        { hint: WITHOUT_LOG },
      );
    if (isFirst && !found)
      throw usage(
        `${path} begins a cluster, with an empty state, and this member has no log of it`,
        WITHOUT_LOG,
      );
  }
  const cluster = path === config.cluster ? undefined : await definitionPath(folder);
  if (cluster !== undefined)
    await replaceFile(join(folder.root, cluster), serializeClusterDefinition(definition));
  const data = continues ? relative(folder.root, log) || '.' : await unusedDataDir(member, definition);
  return { data, cluster, key: toHex(identity.publicKey), fromBackup: await keptBackup(folder, data) };
}

/**
 * Plans an admission by votes. A repeated request keeps its key and its log, also with `setAside`, unless that log is lost or refused.
 * @throws CommandError, QuorumcastError
 */
export async function planToJoin(member: Member, asked: JoinRequest): Promise<Plan> {
  const { config, folder, setAside } = member;
  const request = { ...asked, digest: plainDigest(asked.digest ?? '') };
  const last = await folder.instruction().catch(() => undefined);
  const isSame = last?.digest === request.digest && last.lost === request.lost;
  const mayRepeat = last !== undefined && !(setAside && (await isUnusable(folder, last)));
  if (mayRepeat && (isSame || (await hasAdmitted(folder, last, request)))) {
    const { data, cluster } = last;
    const mayDiffer = request.lost === undefined && !(await hasLog(join(folder.root, data)));
    const key = mayDiffer ? toHex((await proposedKey(config, folder, request)).publicKey) : last.key;
    return { data, cluster, key, fromBackup: await keptBackup(folder, data), ...request };
  }
  if (!setAside) await refuseToLeave(folder, last);
  const identity =
    request.lost === undefined ? await proposedKey(config, folder, request) : generateIdentity(request.lost);
  if (request.lost !== undefined) await folder.addKey(identity);
  const [data, cluster] = [await unusedDataDir(member), await definitionPath(folder)];
  return { data, cluster, key: toHex(identity.publicKey), ...request };
}

/** The end of the hint for a request to join that has failed, if the member has a log with which it could go on. */
export async function wayBack(config: Config, folder: ServiceFolder): Promise<string> {
  const log = (await logsIn(folder.root).catch(() => [])).at(-1);
  if (log === undefined || (await isSuperseded(folder, log.dir)) || (await readEpochsOnDisk(log.dir)).left)
    return '';
  const file = shellWord((await definitionFileOf(log, config)) ?? 'FILE');
  return `. If this member need not join, \`quorumcast service start ${file}\` continues its log of epoch ${log.present.epoch}`;
}

/** Whether the present log began with the admission that is requested. Other instructions may have come since. */
async function hasAdmitted(
  folder: ServiceFolder,
  { data }: Instruction,
  { digest = '', lost }: JoinRequest,
): Promise<boolean> {
  const log = (await logsIn(folder.root).catch(() => [])).find(({ dir }) => dir === join(folder.root, data));
  const first = log?.definitions[0];
  if (first?.previous === undefined) return false;
  if (lost === undefined) return namesDigest(digest, first.digest);
  return first.givenUp.includes(lost) && namesDigest(digest, first.previous);
}

async function isUnusable(folder: ServiceFolder, { data }: Instruction): Promise<boolean> {
  return (await hasLostLog(folder, data)) || REFUSED_LOG.includes((await folder.lastFailure())?.code ?? '');
}

/** The backup of the last instruction, if a log has begun with it. Until then it may be what keeps the member from starting. */
async function keptBackup(folder: ServiceFolder, data: string): Promise<string | undefined> {
  const last = await folder.instruction().catch(() => undefined);
  return last?.data === data && (await hasLog(join(folder.root, data))) ? last.fromBackup : undefined;
}

/**
 * The own key that the proposal names, or else the newest: `keygen` may have been repeated after its card was sent. The
 * answer need not be true, since the admission checks it against the digest.
 */
async function proposedKey(
  config: Config,
  folder: ServiceFolder,
  { join: address = '', digest = '' }: JoinRequest,
): Promise<Identity> {
  const keys = await keysOf(config, folder);
  const question = encodeVisit({ digest, isLost: false });
  // A member shows a proposal only to a key that is in it.
  for (const { identity } of keys.length < 2 ? [] : keys.toReversed()) {
    const answer = await visit(address, identity, question, AbortSignal.timeout(ASK_MS)).catch(
      () => undefined,
    );
    if (answer === undefined) break;
    if (decodeAnswer(answer)?.next !== undefined) return identity;
  }
  return (await newestKey(config, keys)).identity;
}

/** Whether the log goes on with this definition. @throws QuorumcastError if it does not, and no new log is due either */
async function canContinue(
  { folder }: Member,
  log: string,
  definition: ClusterDefinition,
  name: string,
): Promise<boolean> {
  const { present, left } = await readEpochsOnDisk(log).catch(() => ({ present: undefined, left: false }));
  const isLater = definition.epoch > (present?.epoch ?? 0);
  if (isLater && (left || definition.givenUp.includes(name))) return false;
  try {
    await checkDataDir(log, definition, name);
    return true;
  } catch (error) {
    if (definition.recovered !== undefined) return false;
    if (isLater && definition.previous === undefined && (await folder.instruction()).stopped) return false;
    throw error;
  }
}

/** Whether a later log has followed this one, and is lost. */
async function isSuperseded(folder: ServiceFolder, log: string): Promise<boolean> {
  for (const data of (await folder.dataDirs()).toReversed()) {
    if (join(folder.root, data) === log) break;
    if (await hasLostLog(folder, data)) return true;
  }
  return false;
}

async function refuseSecondLog(folder: ServiceFolder, definition: ClusterDefinition): Promise<void> {
  for (const data of await folder.dataDirs()) {
    const dir = join(folder.root, data);
    if ((await folder.notedIn(data)).includes(toHex(definition.digest)) && (await hasLostLog(folder, data)))
      throw new CommandError(
        'ERR_STATE_LOST',
        `this member has run epoch ${definition.epoch} (${definition.shortDigest}) in ${dir}, and has lost that log`,
        { hint: WITHOUT_LOG },
      );
    const directory = await EpochDirectory.open(dir, HOST).catch(() => undefined);
    const record = directory?.recordOf(definition);
    if (directory === undefined || record === undefined || !(await hasLog(dir))) continue;
    // A member that is given up has stored that definition as the next one, and never begun it.
    if (directory.records[0] !== record && !(await directory.hasBegun(record))) continue;
    throw new CommandError(
      'ERR_STATE_LOST',
      `this member has run epoch ${definition.epoch} (${definition.shortDigest}) in ${dir}, and cannot begin it again`,
      {
        hint: 'name the definition in force: `quorumcast cluster fetch --out FILE` gets it at another member',
      },
    );
  }
}

/** Keeps a pasted command from taking a working member out of its cluster. */
async function refuseToLeave(folder: ServiceFolder, last: Instruction | undefined): Promise<void> {
  const log = await newestLogIn(folder.root);
  const { present, left } = await readEpochsOnDisk(log).catch(() => ({ present: undefined, left: false }));
  const report = await folder.report();
  const hasEnded =
    report?.serial === last?.serial && (report?.state === 'left' || report?.state === 'failed');
  if (present === undefined || left || hasEnded || (last && join(folder.root, last.data) !== log)) return;
  throw new CommandError(
    'ERR_DATA_DIR',
    `this member has a log of epoch ${present.epoch}, and has not left`,
    {
      hint: 'a member with its key and its log need not join. If the others have removed it or given it up, or its key was stolen, add --set-aside',
    },
  );
}

/** The present data directory if it is as good as new, or has only begun to join this epoch. Otherwise a new one. */
async function unusedDataDir({ folder, setAside }: Member, definition?: ClusterDefinition): Promise<string> {
  const { data } = await folder.instruction().catch(() => ({ data: undefined }));
  const dir = join(folder.root, data ?? '.');
  if (data !== undefined && !(await hasLog(dir)) && !(await hasLostLog(folder, data))) {
    const names = await readdir(dir).catch((): string[] => []);
    if (!names.some((name) => /^epoch-|\.qc[a-z]$|\.state$|^(record|history)$/.test(name))) return data;
    const directory = await EpochDirectory.open(dir, HOST);
    if (!setAside && definition !== undefined && directory.recordOf(definition) !== undefined) return data;
  }
  return `service/data-${await folder.nextSerial()}`;
}

async function definitionPath(folder: ServiceFolder): Promise<string> {
  return `service/cluster-${await folder.nextSerial()}.json`;
}

async function newestKey({ identity: path }: Config, keys: readonly KeyFile[]): Promise<KeyFile> {
  const newest = keys.at(-1);
  if (newest !== undefined) return newest;
  if (path !== undefined) return { path, identity: await loadIdentity(path) };
  throw new CommandError('ERR_IDENTITY', 'this member has no key', {
    hint: 'name its key file with `identity` in the settings; a new member makes one with `quorumcast keygen NAME --address HOST:PORT`',
  });
}
