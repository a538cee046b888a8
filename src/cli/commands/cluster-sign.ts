import { dirname, join, relative } from 'node:path';
import { toHex } from '../../base/bytes.ts';
import { shellWord } from '../../base/shell-word.ts';
import {
  approveCluster,
  requireEnoughStaying,
  verifyApprovals,
} from '../../clusters/host/membership/definition/approvals.ts';
import { noteApproval } from '../../clusters/host/membership/definition/approved.ts';
import {
  type ClusterDefinition,
  loadClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { newRulesIn } from '../../clusters/host/membership/definition/machines.ts';
import {
  requireMember,
  signCluster,
  verifySignatures,
} from '../../clusters/host/membership/definition/signatures.ts';
import { loadCard } from '../../clusters/host/membership/identity/card.ts';
import { follows } from '../../proof/definition.ts';
import { isShort, requireDigest } from '../input/digest-check.ts';
import { exists, pathFrom, replaceFile } from '../input/files.ts';
import { requireConsentToBeginAnew } from '../member/begin-anew.ts';
import { remarkIfSuperseded } from '../member/member-here.ts';
import { requireTrueNumbers } from '../member/returning-names.ts';
import { warnOfVoidedMessages } from '../member/voided-messages.ts';
import { refuseUnnumberedIn } from '../rules/unnumbered.ts';
import { ownKeys } from '../service/own-keys.ts';
import { keyIn } from '../service/settings.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import type { Terminal } from '../shell/terminal.ts';
import { approvalLine, clusterObject, describeCluster, signatureLine } from '../text/cluster-text.ts';

/** Options of `cluster sign`. */
export interface ClusterSignOptions {
  readonly key?: string;
  readonly previous?: string;
  readonly instead?: boolean;
  readonly digest?: string;
  readonly beginAnew?: boolean;
  readonly restartNumbers?: boolean;
  readonly out?: string;
}

/**
 * Shows a cluster definition, and adds a member's signature to its file. A member of the previous epoch also adds its
 * approval: its consent that this definition succeeds the previous one.
 */
export async function run(cli: Cli, args: readonly string[], options: ClusterSignOptions): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const path = pathFrom(cwd, args[0] ?? 'cluster.json');
  const out = pathFrom(cwd, options.out ?? path);
  const definition = await loadClusterDefinition(path);
  // Load the key first: otherwise an error about it would appear below a long list of members.
  const keys = await ownKeys(cli, options.key);
  const before = await previousOf(cli, path, definition, options.previous);
  // A member that changes its key approves with the old one, and signs with the new one.
  const approver = before && keyIn(before, keys.all);
  const approves = before !== undefined && approver !== undefined;
  const { identity, path: keyPath } = keyIn(definition, keys.all) ?? approver ?? keys.main;
  // A leaving member only consents to the change (approves). Signatures come from the members of the new definition.
  const signs = !approves || definition.memberWithKey(identity.publicKey) !== undefined;
  const { name } = approves ? identity : requireMember(definition, identity);
  requireDigest(definition, options.digest);
  await requireConsentToBeginAnew(cli, definition, options.beginAnew === true);
  terminal.talk(`${describeCluster(definition)}\n`);
  terminal.talk(`the definition's whole digest ${toHex(definition.digest)}\n`);
  if (newRulesIn(definition).length > 0)
    terminal.talk(
      `You also sign for its rules: \`quorumcast rules show ${shellWord(args[0] ?? 'cluster.json')}\` prints them.\n`,
    );
  if (approves) requireEnoughStaying(before, definition);
  await refuseUnnumberedIn(definition);
  if (approves) await requireTrueNumbers(cli, before, definition, options.restartNumbers === true);
  tellReaders(terminal, name, definition, before);
  const ownIndex = await warnOfVoidedMessages(cli, definition);
  if (signs && before === undefined)
    await compareCard(terminal, join(dirname(keyPath), `${name}.card.json`), definition);
  const already =
    (!signs || verifySignatures(definition).signed.includes(name)) &&
    (!approves || verifyApprovals(before, definition).approved.includes(name));
  const compared = already ? undefined : (options.digest ?? (await compareDigest(terminal, definition)));
  if (compared !== undefined && isShort(compared))
    terminal.talk(
      'unless you trust who made this file, compare the whole digest too: its author could make another with the same short digest',
    );
  if (approves)
    await noteApproval(await keys.notePath(approver), before, definition, options.instead === true);
  let signed = signs && !already ? signCluster(definition, identity) : definition;
  if (approves && !already) signed = approveCluster(before, signed, approver.identity);
  if (!already || out !== path) await replaceFile(out, serializeClusterDefinition(signed));
  const did = signs ? (approves ? 'signed and approved' : 'signed') : 'approved';
  const done = already ? `${name} had ${did} before` : `${name} ${did}`;
  const state = [signatureLine(signed), ...(before === undefined ? [] : [approvalLine(before, signed)])];
  terminal.emit(
    {
      event: already ? 'already-signed' : 'signed',
      member: name,
      file: out,
      ownIndex,
      ...clusterObject(signed, before),
    },
    `${done}  digest ${signed.shortDigest}  ${state.join(';  ')}`,
  );
  const file = shellWord(options.out ?? args[0] ?? 'cluster.json');
  const key = keys.isSupervised ? undefined : shellWord(options.key ?? relative(cwd, keyPath));
  terminal.talk(whatNext(signed, before, file, key));
  return EXIT.ok;
}

/**
 * If the definition adds members, reminds the operator that they may download earlier messages unless the setting
 * `historyFor` excludes them.
 */
function tellReaders(
  terminal: Terminal,
  name: string,
  { members }: ClusterDefinition,
  before: ClusterDefinition | undefined,
): void {
  const joining = members.filter((member) => before?.memberNamed(member.name) === undefined);
  if (before?.memberNamed(name) === undefined || joining.length === 0) return;
  terminal.talk(`new: ${joining.map((member) => member.name).join(', ')}`);
  terminal.talk('New members may download earlier messages from yours, unless its setting `historyFor`');
  terminal.talk('excludes them.\n');
}

/** Warns if the definition gives this member other addresses than its own card does. */
async function compareCard(terminal: Terminal, path: string, definition: ClusterDefinition): Promise<void> {
  const card = (await exists(path)) ? await loadCard(path).catch(() => undefined) : undefined;
  const here = card && definition.memberNamed(card.name)?.addresses.join(', ');
  const own = card?.addresses.join(', ');
  if (here !== own) terminal.warn(`you are reached at ${here} by this file, and at ${own} by ${path}`);
}

/** Asks for the digest, which must come from another member: the file may have been changed in transit. Returns the answer. */
async function compareDigest(terminal: Terminal, definition: ClusterDefinition): Promise<string | undefined> {
  const heard = await terminal.ask('digest that another member read out to you (Enter if none did): ');
  if (heard === '')
    terminal.warn('not compared: this file may differ from the one that the other members have');
  else requireDigest(definition, heard);
  return heard || undefined;
}

/** `file` and `key` are quoted for a shell. `key` is undefined for a supervised member, whose service finds it. */
function whatNext(
  signed: ClusterDefinition,
  before: ClusterDefinition | undefined,
  file: string,
  key: string | undefined,
): string {
  const { missing } = verifySignatures(signed);
  const { approved, need } =
    before === undefined ? { approved: [], need: 0 } : verifyApprovals(before, signed);
  if (missing.length > 0) {
    return `next: send this file on to ${missing.join(', ')}\n${MERGE}`;
  }
  if (approved.length < need) {
    return `next: send this file back\n${MERGE}`;
  }
  const each = 'next: every member needs this complete file; then each runs';
  if (signed.recovered !== undefined) {
    const backup = 'those with the backup add `--from-backup DIR`';
    if (key === undefined) return `${each}\n      \`quorumcast service start ${file}\`\n      ${backup}`;
    return [
      `${each}, with its own NEW key and a new data directory,`,
      `\`quorumcast run --cluster ${file} --identity ${key} --data-dir data-${signed.shortDigest}\``,
      `${backup}. Put the same into the settings: with the old files a restart begins the lost cluster anew`,
    ].join('\n      ');
  }
  if (signed.previous !== undefined && before === undefined) {
    if (signed.approvals.size > 0)
      return `next: send this file back; a member of the epoch before checks it with\n      \`quorumcast cluster verify ${file} --previous cluster.json\``;
    return `next: members of the epoch before approve it: \`quorumcast cluster sign ${file} --previous cluster.json\``;
  }
  if (signed.previous !== undefined) {
    return `next: new members start with this complete file; then one member of the epoch before runs\n      \`quorumcast cluster switch ${file}\``;
  }
  if (key === undefined) return `${each}\n      \`quorumcast service start ${file} --found\``;
  const cluster = file === 'cluster.json' ? '' : ` --cluster ${file}`;
  return `${each}, with its own key,\n      \`quorumcast run${cluster} --identity ${key}\`\n      or installs both for a service: docs/clusters/guides/operations.md`;
}

/** The previous definition: as given, otherwise the `cluster.json` next to this one, if it matches. */
async function previousOf(
  cli: Cli,
  path: string,
  definition: ClusterDefinition,
  told: string | undefined,
): Promise<ClusterDefinition | undefined> {
  const near = join(dirname(path), 'cluster.json');
  if (told === undefined) {
    if (definition.previous === undefined || near === path || !(await exists(near))) return undefined;
    const found = await loadClusterDefinition(near).catch(() => undefined);
    if (found === undefined || follows(found, definition)) return found;
    await remarkIfSuperseded(cli, found);
    return undefined;
  }
  const before = await loadClusterDefinition(pathFrom(cli.cwd, told));
  if (follows(before, definition)) return before;
  throw new CommandError(
    'ERR_CLUSTER_MISMATCH',
    `epoch ${definition.epoch} (${definition.shortDigest}) does not follow ${told} (${before.shortDigest})`,
    {
      hint: 'pass the definition that is in force to --previous: `quorumcast cluster fetch --out FILE` gets it',
    },
  );
}

const MERGE = '      separately signed copies: `quorumcast cluster merge A B ... --out FILE`';
