// Checks that a receipt's entry is in the same outcome log (Merkle log of command results) that an audit replays. A
// colluding quorum could otherwise sign one log for auditors, and another for a victim.
import { bytesEqual } from '../../base/bytes.ts';
import type { LogName } from '../../clusters/member/backup/layout.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import { openRecord, ownDefinition } from '../../proof/audit.ts';
import type { VerifiedEpochs } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import type { FetchPath } from '../../proof/reader.ts';
import type { ReceiptParts } from '../../proof/receipt.ts';
import { type ClaimedLog, logInFolder } from './outcomes.ts';
import { History } from './replay/history.ts';
import { type Plan, plansOf } from './replay/plan.ts';
import { SignedLog } from './replay/signed-log.ts';

/** What an export or a backup shows about a receipt. */
export interface Logged {
  /**
   * Whether the folder's signed outcome log has the receipt's entry. For a machine that can be replayed, only the
   * replayed part counts.
   */
  readonly isInLog: boolean;
  /** Why a successful replay of the folder would say nothing about this entry; undefined if it would have checked it. */
  readonly outsideReplay: string | undefined;
}

type FindLog = () => Promise<ClaimedLog | undefined>;

/** Locates an outcome entry: the log that it belongs to, and the index of its message in the total order. */
interface Place extends LogName {
  readonly index: number;
}

/** @throws ProofError if the signed outcome log of the folder has another entry in the place of this receipt's */
export async function findInLog(
  fetch: FetchPath,
  epochs: VerifiedEpochs,
  place: Place,
  receipt: ReceiptParts,
): Promise<Logged> {
  const history = await historyIn(fetch);
  // The folder may have two signed logs, an export's and a backup's. Choose as a replay does, by the folder's own
  // epochs, so that the receipt is compared with the log that is replayed.
  const choosing = history instanceof History ? history.epochs : epochs;
  const hasEntry = await hasSameEntry(() => logInFolder(fetch, place, choosing), epochs, place, receipt);
  if (history instanceof ProofError)
    return { isInLog: false, outsideReplay: `its record cannot be verified: ${history.message}` };
  const plans = plansOf(history);
  const own = plans.filter((plan): plan is Plan => plan.machine === place.machine && !('gap' in plan));
  if (own.length === 0)
    return {
      isInLog: hasEntry,
      outsideReplay: `it does not show that "${place.machine}" began with agreed rules`,
    };
  const outsideReplay =
    beyondPlans(own, place) ??
    (hasEntry ? undefined : 'no outcome log in it that keys in force have signed shows this entry');
  return { isInLog: outsideReplay === undefined, outsideReplay };
}

/**
 * Opens the folder's record by the folder's own definitions, which may end before the trusted
 * one. They need not be trusted here, because the replay checks them.
 */
async function historyIn(fetch: FetchPath): Promise<History | ProofError> {
  try {
    const { digest } = await ownDefinition(nativeCrypto, fetch);
    return await History.of(await openRecord(nativeCrypto, { fetch, digest }), fetch);
  } catch (error) {
    if (error instanceof ProofError) return error;
    throw error;
  }
}

/** Returns why an audit's replay of the state machine would not reach this outcome entry; undefined if it would. */
function beyondPlans(plans: readonly Plan[], { machine, base, index }: Place): string | undefined {
  const plan = plans.findLast((one) => one.base === base);
  if (plan === undefined) return `no definition in it lets "${machine}" begin after index ${base}`;
  if (index <= plan.last) return undefined;
  return plan.isDropped
    ? `the members dropped "${machine}" after index ${plan.last}`
    : `its record ends at index ${plan.last}`;
}

async function hasSameEntry(
  findLog: FindLog,
  epochs: VerifiedEpochs,
  name: LogName,
  { entry, leaf }: ReceiptParts,
): Promise<boolean> {
  const found = await signedEntry(findLog, epochs, name, leaf).catch((error: unknown) => {
    // Treat a damaged log as absent, because it is no evidence against the receipt.
    if (!(error instanceof ProofError)) throw error;
  });
  if (found === undefined) return false;
  if (bytesEqual(found, entry)) return true;
  throw new ProofError(
    'fork',
    `a quorum has signed this receipt, and also an outcome log of "${name.machine}" that has another entry in its place`,
    'more than f members have lied: keep this file and that folder, which prove it together',
  );
}

async function signedEntry(
  findLog: FindLog,
  epochs: VerifiedEpochs,
  name: LogName,
  leaf: number,
): Promise<Uint8Array | undefined> {
  const claimed = await findLog();
  const signed = claimed && (await SignedLog.open(claimed, name.machine, epochs));
  if (signed?.vouched.beginning !== name.base || signed.vouched.isRetired) return undefined;
  return (await signed.receiptAt(leaf))?.entry;
}
