// What `verify`, `record verify` and `state verify` do.
import { stat } from 'node:fs/promises';
import { bytesEqual } from '../../base/bytes.ts';
import { parseClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { openBackup } from '../../clusters/member/backup/backup.ts';
import { certifiedOutcome } from '../../clusters/member/backup/contents.ts';
import { MANIFEST_PATH } from '../../clusters/member/backup/layout.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import { allEpochs, requireInRecord } from '../../proof/audit-receipt.ts';
import { EpochChain, newestEpoch, type VerifiedEpochs } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { epochPath, PAYLOAD_BYTES_MAX } from '../../proof/layout.ts';
import { PROOF_BYTES_MAX } from '../../proof/lines.ts';
import type { FetchPath } from '../../proof/reader.ts';
import { parseReceipt } from '../../proof/receipt.ts';
import {
  PROOF_FILE_BYTES_MAX,
  type ProofFile,
  parseProofFile,
  type VerifiedFile,
  verifyProofFile,
} from '../../proof/trie/proof-file.ts';
import { pathFrom } from '../input/files.ts';
import { remarkIfSuperseded } from '../member/member-here.ts';
import type { Cli } from '../shell/cli.ts';
import { CommandError, usage } from '../shell/command-error.ts';
import { EXIT, type ExitCode } from '../shell/exit.ts';
import { findInLog, type Logged } from './in-log.ts';
import { isUrl, openSource, readArgument, readInput, type SourceOptions } from './sources.ts';
import { type AnchorOptions, anchorOf, refuse } from './trust.ts';
import { verdictText } from './verdict-text.ts';

/** The options of the commands `verify`, `record verify` and `state verify`. */
export interface VerifyOptions extends AnchorOptions, SourceOptions {
  readonly epochs?: string;
  readonly policy?: string;
  readonly trustRetired?: boolean;
  readonly payload?: string;
  readonly machine?: string;
  readonly beginning?: number;
}

/**
 * Whose signatures the command accepts: the keys in a policy file, or those of a verified chain of epochs. `fetch`
 * reads from the export or member that supplied the chain, if there is one.
 */
type Trusted =
  | { readonly policy: Uint8Array; readonly epochs?: undefined; readonly fetch?: undefined }
  | { readonly epochs: VerifiedEpochs; readonly fetch?: FetchPath };

/** Checks a file, which must be of one of these kinds, and prints what it proves. */
export async function verifyFile(
  cli: Cli,
  name: string,
  options: VerifyOptions,
  kinds?: readonly ProofFile['kind'][],
): Promise<ExitCode> {
  const { terminal, cwd } = cli;
  const { machine, beginning } = options;
  try {
    await refuseFolder(cwd, name);
    const { fetch, ...trust } = await trustOf(cli, options);
    const given = await readArgument(cwd, name, PROOF_FILE_BYTES_MAX);
    const payload =
      options.payload === undefined
        ? undefined
        : await readInput(pathFrom(cwd, options.payload), PAYLOAD_BYTES_MAX);
    const file = parseProofFile(given);
    if (kinds?.includes(file.kind) === false) throw otherKind(file);
    const trusted = 'policy' in trust ? { policy: trust.policy } : { epochs: trust.epochs };
    const verified = verifyProofFile(nativeCrypto, file, {
      ...trusted,
      machine,
      beginning,
      payload,
      refuseRetired: false,
    });
    const sourced = fetch && trust.epochs && { file, verified, epochs: trust.epochs, fetch };
    const isConfirmed =
      sourced && verified.facts.isRetired === true ? await confirm(cli, options, sourced) : undefined;
    const logged = sourced && !isUrl(options.epochs ?? '') ? await compareWithLog(sourced) : undefined;
    const { path: _path, text, ...facts } = { path: undefined, text: undefined, ...verified.facts };
    const compared = verified.kind === 'message' && { payloadChecked: payload !== undefined };
    terminal.emit(
      {
        verified: true,
        kind: verified.kind,
        ...facts,
        ...compared,
        isConfirmed,
        ...logged,
        ignored: verified.ignored,
      },
      verdictText(verified, { payload, isConfirmed, logged }),
    );
    if (facts.index === undefined)
      terminal.talk('  -> the index follows from where the record began: give a definition and --epochs');
    if (text !== undefined && file.receipt === given && !given.equals(Buffer.from(text)))
      terminal.talk(
        '  -> the file was saved in another form or has more text, which proves nothing; other verifiers may refuse it',
      );
    return EXIT.ok;
  } catch (error) {
    return refuse(terminal, error);
  }
}

async function refuseFolder(cwd: string, name: string): Promise<void> {
  const found = name === '-' ? undefined : await stat(pathFrom(cwd, name)).catch(() => undefined);
  if (found?.isDirectory() !== true) return;
  throw usage(
    `${name} is a folder`,
    '`quorumcast record audit` checks an export, and `quorumcast backup verify` a backup',
  );
}

function otherKind({ kind }: ProofFile): ProofError {
  const what = kind === 'message' ? 'a message' : 'a state machine';
  return new ProofError(
    kind === 'message' || kind === 'outcome' || kind === 'value' ? 'malformed' : 'other-record',
    `this command does not check this kind of receipt of ${what}`,
    '`quorumcast verify` checks all kinds',
  );
}

async function trustOf(cli: Cli, options: VerifyOptions): Promise<Trusted> {
  const { policy, epochs, digest, cluster } = options;
  if (policy !== undefined) {
    if ((cluster ?? digest ?? epochs) !== undefined)
      throw usage('--policy cannot be combined with --cluster, --digest or --epochs');
    return { policy: await readInput(pathFrom(cli.cwd, policy), PROOF_BYTES_MAX) };
  }
  const wanted = digest === undefined ? undefined : (await anchorOf(cli, { digest }))?.digest;
  // This signal never fires: nothing is written, so Ctrl-C may end the process at once.
  const { signal } = new AbortController();
  const fetch = epochs === undefined ? undefined : await openSource(cli, epochs, options, signal);
  if (fetch !== undefined && wanted !== undefined && cluster === undefined)
    return { fetch, epochs: await allEpochs(nativeCrypto, { fetch, digest: wanted }) };
  const anchor = await anchorOf(cli, cluster === undefined ? {} : { cluster });
  if (anchor?.cluster === undefined) throw noDefinition(wanted !== undefined);
  if (anchor.digest !== (wanted ?? anchor.digest))
    throw new ProofError(
      'other-record',
      `${cluster ?? 'cluster.json'} has the digest ${anchor.digest}, not ${wanted}`,
      'name that definition with --cluster, or a member or an export that has it with --epochs',
    );
  if (fetch !== undefined)
    return { fetch, epochs: await allEpochs(nativeCrypto, { fetch, cluster: anchor.cluster }) };
  const definition = parseClusterDefinition(anchor.cluster, cluster ?? 'cluster.json');
  await remarkIfSuperseded(cli, definition);
  return { epochs: new EpochChain(nativeCrypto, definition) };
}

function noDefinition(hasDigest: boolean): CommandError {
  return new CommandError(
    'ERR_CLUSTER_INVALID',
    'there is no cluster.json here, so the trusted keys are unknown',
    {
      hint: hasDigest
        ? 'a digest alone does not contain the public keys: add --epochs with the URL of any member or export, or --cluster with the file'
        : '`quorumcast cluster fetch --out cluster.json` gets it from your own member; or name it with --cluster, or give --digest and --epochs URL',
    },
  );
}

interface Confirming {
  readonly file: ProofFile;
  readonly verified: VerifiedFile;
  readonly epochs: VerifiedEpochs;
  readonly fetch: FetchPath;
}

/**
 * Looks up a machine's receipt in the folder's signed outcome log. Returns undefined for the receipt of a message.
 * @throws ProofError
 */
async function compareWithLog({ file, verified, epochs, fetch }: Confirming): Promise<Logged | undefined> {
  if (verified.kind === 'message') return undefined;
  const { machine, beginning, index } = verified.facts;
  return findInLog(fetch, epochs, { machine, base: beginning, index }, parseReceipt(file.receipt));
}

/**
 * For a receipt signed by keys that are no longer in force: whether its entry is also in a log that the current keys
 * have signed.
 * @throws ProofError if the current keys contradict it, or if confirmation is required and missing
 */
async function confirm(
  cli: Cli,
  options: VerifyOptions,
  { file, verified, epochs, fetch }: Confirming,
): Promise<boolean> {
  if (verified.kind === 'message') {
    try {
      await requireInRecord(nativeCrypto, file.receipt, epochs, fetch);
      return true;
    } catch (error) {
      const isLacking = error instanceof ProofError && ['missing', 'rolled-back'].includes(error.reason);
      if (isLacking && options.trustRetired === true) return false;
      throw error;
    }
  }
  // Only a backup can confirm a machine's receipt: it has the outcome logs, which the log of messages does not cover.
  const { machine, beginning, epoch, index } = verified.facts;
  const { entry, leaf } = parseReceipt(file.receipt);
  const { epochs: source = '' } = options;
  const newest = newestEpoch(epochs);
  // Require a backup of the newest epoch. An older one, such as that of a recovery, has no logs that current keys
  // signed.
  const isBackup =
    !isUrl(source) &&
    (await fetch(MANIFEST_PATH)) !== undefined &&
    (await fetch(epochPath(newest.number, 'cluster.json'))) !== undefined;
  const backup = isBackup
    ? await openBackup(pathFrom(cli.cwd, source), { digest: newest.digest })
    : undefined;
  const found = backup && (await certifiedOutcome(backup, { machine, beginning, leaf }));
  if (found !== undefined && bytesEqual(found, entry)) return true;
  if (found === undefined && options.trustRetired === true) return false;
  const signed = `the keys of epoch ${epoch} that signed this are retired in epoch ${newest.number}`;
  if (found !== undefined)
    throw new ProofError(
      'retired',
      `${signed}, and the outcome log that the keys in force have signed has another entry in its place`,
      'the proof is forged: somebody has a quorum of the old keys',
    );
  throw new ProofError(
    'retired',
    `${signed}, and ${source} has no outcome log that confirms it`,
    `name a backup of epoch ${newest.number} that has the outcomes of "${machine}" at index ${index} with --epochs, or ask a member for a new proof; --trust-retired accepts the signatures of the old keys`,
  );
}
