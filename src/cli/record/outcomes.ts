// Fetches the signed outcome log of a machine from an export, a backup or a member. None of these sources is trusted.

import { pause } from '../../clusters/client/requests/pause.ts';
import { BLOCK_ENTRIES } from '../../clusters/machine/outcomes/outcome-block.ts';
import { checkState } from '../../clusters/member/backup/backup.ts';
import {
  blockPath,
  type LogName,
  listState,
  MANIFEST_PATH,
  parseManifest,
  receiptPath,
} from '../../clusters/member/backup/layout.ts';
import type { Pass } from '../../clusters/member/export/export.ts';
import { copyOutcomes } from '../../clusters/member/export/states.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import type { OpenRecord } from '../../proof/audit.ts';
import { newestEpoch, parseDefinition, type VerifiedEpochs } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { epochPath } from '../../proof/layout.ts';
import { type FetchPath, missing } from '../../proof/reader.ts';
import { parseReceipt } from '../../proof/receipt.ts';
import { isCount } from '../../proof/tree.ts';
import { verifyOutcomeEntry } from '../../proof/verify-outcome.ts';
import { describeError } from '../shell/command-error.ts';
import { MACHINES_PATH } from './web-source.ts';

/** How long to wait for a member to apply the messages that its record contains. */
const CATCH_UP_MS = 5_000;
const POLL_MS = 50;

/** An outcome log that a source claims the members have signed. Nothing in it is verified yet. */
export interface ClaimedLog {
  /** The receipt of a seal in this log. Its signed root covers all entries before that seal. */
  readonly receipt: string;
  /** Returns the block of entries that ends before this leaf. */
  block(until: number): Promise<Uint8Array | undefined>;
}

function pathOfBlock({ machine, base }: LogName, until: number): string {
  return blockPath({ machine, log: { base } }, until);
}

/**
 * Finds an outcome log in an export or a backup. If the folder is both, uses the later of their two receipts, unless
 * only the earlier one is valid: a recovery may have cut off the later one.
 * @throws ProofError
 */
export async function logInFolder(
  fetch: FetchPath,
  name: LogName,
  epochs: VerifiedEpochs,
): Promise<ClaimedLog | undefined> {
  const [exported, manifest] = [await fetch(receiptPath(name)), await fetch(MANIFEST_PATH)];
  const state = manifest && parseManifest(manifest).states.find(({ machine }) => machine === name.machine);
  const receipts = [exported && Buffer.from(exported).toString(), state?.receipt]
    .filter((text) => text !== undefined)
    .sort((a, b) => parseReceipt(b).leaf - parseReceipt(a).leaf);
  const receipt = receipts.find((text) => sealIn(text, name, epochs) !== undefined) ?? receipts[0];
  return receipt === undefined ? undefined : { receipt, block: (until) => fetch(pathOfBlock(name, until)) };
}

/**
 * Asks a member for a machine's signed log of command results, up to a seal that covers the messages
 * up to `index`. Undefined if it has none.
 * @throws ProofError, CommandError
 */
export async function logAtMember(
  fetch: FetchPath,
  machine: string,
  index: number,
  signal: AbortSignal,
): Promise<ClaimedLog | undefined> {
  if ((await outcomesAfter(fetch, machine, index, signal)) === undefined) return undefined;
  const { receipt } = listState(machine, await memberJson(fetch, `${machine}/snapshot`));
  return receipt === undefined
    ? undefined
    : { receipt, block: (until) => memberBlock(fetch, machine, until) };
}

function memberBlock(fetch: FetchPath, machine: string, until: number): Promise<Uint8Array | undefined> {
  return fetch(`${MACHINES_PATH}${machine}/outcomes/${until}`);
}

async function memberJson(fetch: FetchPath, path: string): Promise<Record<string, unknown> | undefined> {
  const bytes = await fetch(MACHINES_PATH + path);
  try {
    return bytes && Object(JSON.parse(Buffer.from(bytes).toString()));
  } catch {
    throw new ProofError('malformed', `the member's response for machines/${path} is not valid JSON`);
  }
}

/** Waits a while for the member to apply this index, and returns where its outcome log ends; undefined if it has none. */
async function outcomesAfter(
  fetch: FetchPath,
  machine: string,
  index: number,
  signal: AbortSignal,
): Promise<{ readonly base: number; readonly size: number } | undefined> {
  for (const endMs = performance.now() + CATCH_UP_MS; ; await pause(POLL_MS, signal)) {
    const status = await memberJson(fetch, machine);
    if (Number(status?.['index']) < index && performance.now() < endMs && !signal.aborted) continue;
    const { base, size } = Object(status?.['outcomes']);
    return isCount(base) && isCount(size) ? { base, size } : undefined;
  }
}

/**
 * Copies into an export the data that a replay compares: the outcome log of each machine that began with agreed rules, as
 * far as the log covers this record. Returns a reason for each machine whose log the member did not provide.
 */
export async function exportOutcomes(pass: Pass, { report }: OpenRecord): Promise<string[]> {
  const { epochs, size } = report;
  const path = epochPath(newestEpoch(epochs).number, 'cluster.json');
  const { agreedRules = [] } = parseDefinition(nativeCrypto, (await pass.folder.read(path)) ?? missing(path));
  const failures: string[] = [];
  for (const { machine, since } of agreedRules) {
    if (since === undefined) continue;
    await exportLog(pass, machine, (epochs.firstIndex ?? 1) + size - 1, epochs).catch((error: unknown) => {
      const { code, message } =
        error instanceof ProofError ? { code: '', message: error.message } : describeError(error);
      if (['ERR_ABORTED', 'ERR_CONFIG', 'ERR_INTERNAL'].includes(code)) throw error;
      failures.push(`the outcomes of "${machine}" were not exported: ${message}`);
    });
  }
  return failures;
}

async function exportLog(pass: Pass, machine: string, index: number, epochs: VerifiedEpochs): Promise<void> {
  const { folder, node, isRepair, signal } = pass;
  const end = await outcomesAfter(node, machine, index, signal);
  if (end === undefined) throw new ProofError('missing', 'this member does not run that machine yet');
  const name = { machine, base: end.base };
  const earlier = await folder.readUnlessDamaged(receiptPath(name));
  const stored = earlier && sealIn(earlier, name, epochs);
  // Stop if the export is up to date, because requesting a snapshot makes all members produce a seal.
  if (stored?.isRetired === false && end.size <= stored.leaf + 1 && !isRepair) return;
  const state = checkState(listState(machine, await memberJson(node, `${machine}/snapshot`)), epochs);
  const { receipt, log } = state;
  if (receipt === undefined || log.base !== end.base)
    throw new ProofError('missing', 'no quorum has signed them');
  if (log.size < (stored?.leaf ?? 0)) return;
  const before = stored && { log: { base: log.base, size: stored.leaf }, firstOutcome: 0 };
  const source = { outcomes: (until: number) => memberBlock(node, machine, until) };
  const tally = { paths: new Set<string>(), bytes: 0 };
  const first = await copyOutcomes({ folder, source, state, before, isRepair, work: { signal } }, tally);
  await folder.commit(receiptPath(name), receipt);
  // The previous, partial last block can go only if a new block contains all its entries. A member that joined later
  // may not have provided them.
  const isSuperseded =
    stored !== undefined &&
    stored.leaf % BLOCK_ENTRIES !== 0 &&
    first < stored.leaf &&
    !tally.paths.has(pathOfBlock(name, stored.leaf));
  // Keep the superseded block if this folder also holds a backup, which may rely on it.
  if (isSuperseded && (await folder.readUnlessDamaged(MANIFEST_PATH)) === undefined)
    await folder.remove(pathOfBlock(name, stored.leaf));
}

/** Verifies the receipt of a seal. Returns undefined if it is damaged, or belongs to another log. */
function sealIn(
  receipt: string | Uint8Array,
  { machine, base }: LogName,
  epochs: VerifiedEpochs,
): { readonly leaf: number; readonly isRetired: boolean } | undefined {
  try {
    const { isRetired = false } = verifyOutcomeEntry(nativeCrypto, receipt, {
      epochs,
      machine,
      beginning: base,
      refuseRetired: false,
    });
    return { leaf: parseReceipt(receipt).leaf, isRetired };
  } catch (error) {
    if (error instanceof ProofError) return undefined;
    throw error;
  }
}
