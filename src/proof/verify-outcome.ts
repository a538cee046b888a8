import type { ProofCrypto } from '../base/crypto/ed25519.ts';
import { UsageError } from '../base/quorumcast-error.ts';
import { type Policy, type SignedCheckpoint, type Signer, verifyCheckpoint } from './checkpoint.ts';
import {
  breaksIn,
  CUT_OFF_HINT,
  firstSigning,
  isCutOff,
  newestEpoch,
  type RecordEpoch,
  type VerifiedEpochs,
} from './epochs.ts';
import { ProofError, unknownEntry } from './error.ts';
import { type OutcomeEvents, verifyDisclosed } from './events.ts';
import { excerpt, type TextInput } from './lines.ts';
import {
  type ClaimedOutcome,
  type CommandSigner,
  decodeOutcomeEntry,
  entrySays,
  type OutcomeEntry,
  parseOutcomeOrigin,
} from './outcome.ts';
import { parseReceipt, type ReceiptParts, requireIncluded } from './receipt.ts';
import type { ChainBreak } from './recovery.ts';
import { retiredMark } from './retired.ts';
import { isCount } from './tree.ts';
import { readTrust, type Trust } from './verify-receipt.ts';

/** Lets a caller that verifies many receipts parse and verify each checkpoint only once. */
export interface CachingCrypto extends ProofCrypto {
  readonly parseReceipt?: (receipt: TextInput) => ReceiptParts;
  /** Stands in for `verifyCheckpoint`. */
  readonly signersOf?: (checkpoint: SignedCheckpoint, policy: Policy) => Signer[];
}

/** What the verifier trusts, and the name of the state machine that it asks about. */
export interface MachineTrust extends Omit<Trust, 'policy'> {
  readonly machine: string;
  /** Requires that the machine started from its initial state after this index in the order. Default: any index. */
  readonly beginning?: number | undefined;
}

/**
 * Options of `verifyOutcome`: the command, and its result or refusal code. A client should add the other fields that it
 * signed. Without them, the receipt may be for an identical command from somebody else.
 */
export interface VerifyOutcomeOptions
  extends MachineTrust,
    ClaimedOutcome,
    OutcomeEvents,
    Partial<CommandSigner> {
  /** The origin of the outcome log. */
  readonly log?: string;
}

/** What a verified receipt says about any entry of an outcome log: where the entry is, and who signed the log. */
export interface Vouched {
  /** The origin (name) of the outcome log. It ends with `@` and the value of `beginning`, unless that is 0. */
  readonly log: string;
  /**
   * The index in the order after which the machine started from its initial state. A machine that was restarted from
   * its initial state has the same name but another `beginning`, and its state is unrelated to the earlier one.
   */
  readonly beginning: number;
  /** The index in the order of the message that produced the entry. */
  readonly index: number;
  readonly epoch: number;
  readonly signers: readonly Signer[];
  /**
   * Present after disaster recoveries: the epochs that no earlier member approved, which break the chain of signatures.
   */
  readonly breaks?: readonly ChainBreak[];
  /** Present if the signers' keys are no longer in force, so that whoever has them now could have invented this. */
  readonly isRetired?: true;
}

/** What the receipt of a command proves besides its outcome. */
export interface VerifiedOutcome extends Vouched {
  /** The member that submitted the command, or the key of the client that signed it. */
  readonly from: string;
  /** Present if a client signed the command. `via` is the member that relayed this copy. */
  readonly signed?: CommandSigner & { readonly via: string };
  /** The command's position within its message, from 0. */
  readonly position: number;
  /**
   * Whether an earlier command had the same idempotency key. If so, this is that command's outcome, and nothing was
   * changed.
   */
  readonly repeated: boolean;
  /**
   * Present if `events` were verified: the number of further events that the command emitted and that were not
   * disclosed.
   */
  readonly hiddenEvents?: number;
}

/** Verifies that a command had this outcome. @throws ProofError */
export function verifyOutcomeWith(
  crypto: ProofCrypto,
  receipt: TextInput,
  options: VerifyOutcomeOptions,
): VerifiedOutcome {
  if (options?.command === undefined)
    throw new UsageError('name the command that the receipt should be for, in the option command');
  if (options.refused !== undefined && options.result !== undefined)
    throw new UsageError('a command has a result or was refused, not both');
  const { entry, ...vouched } = verifyOutcomeEntry(crypto, receipt, options);
  if (entry.kind !== 'seal' && entry.resultGone && options.resultGone !== true)
    throw new ProofError(
      'other-payload',
      'the receipt is for the retry of a command that was applied earlier, and whose result is gone',
      'pass `resultGone: true` in place of a result',
    );
  if (entry.kind === 'seal' || !entrySays(crypto.sha256, entry, options))
    throw new ProofError('other-payload', 'the receipt is for another command, or another outcome of it');
  const { from, position, repeated, signed } = entry;
  const proven: Partial<VerifyOutcomeOptions> = { log: vouched.log, ...signed };
  const other = SIGNED_FIELDS.find((name) => options[name] !== undefined && options[name] !== proven[name]);
  if (other !== undefined)
    throw new ProofError('other-payload', `the receipt is for a command with another "${other}"`);
  const hasEvents = options.events !== undefined || options.eventProof !== undefined;
  const hidden = hasEvents && { hiddenEvents: verifyDisclosed(crypto.sha256, entry, options) };
  if (signed === undefined) return { ...vouched, from, position, repeated, ...hidden };
  return { ...vouched, from: signed.client, signed: { ...signed, via: from }, position, repeated, ...hidden };
}

const SIGNED_FIELDS = ['log', 'client', 'id', 'expires', 'version'] as const;

/** What the receipt of a seal proves: all that a client must know to sign a command. */
export interface VerifiedSeal extends Vouched {
  /** The version of the rules. */
  readonly version: number;
  /** The machine's agreed time in milliseconds; 0 if it has none. */
  readonly now: number;
}

/** Verifies the receipt of a seal. @throws ProofError */
export function verifySealWith(crypto: ProofCrypto, receipt: TextInput, trust: MachineTrust): VerifiedSeal {
  const { entry, ...vouched } = verifyOutcomeEntry(crypto, receipt, trust);
  if (entry.kind !== 'seal')
    throw new ProofError('malformed', 'the receipt is for a command, not for a state');
  return { ...vouched, version: entry.version, now: entry.now };
}

/** Verifies the receipt of an entry of a machine's outcome log. @throws ProofError */
export function verifyOutcomeEntry(
  crypto: CachingCrypto,
  receipt: TextInput,
  trust: MachineTrust,
): Vouched & { readonly entry: OutcomeEntry } {
  const known = readTrust(crypto, trust);
  if ('quorum' in known || typeof trust.machine !== 'string')
    throw new UsageError('name the machine, and give one of the options cluster and epochs');
  if (trust.beginning !== undefined && !isCount(trust.beginning))
    throw new UsageError('the option beginning must be an index in the order, or 0');
  const parts = (crypto.parseReceipt ?? parseReceipt)(receipt);
  const { checkpoint } = parts;
  const { origin } = checkpoint;
  const expected = `${newestEpoch(known).policy.origin}/state/${trust.machine}`;
  const log = parseOutcomeOrigin(origin);
  if (log === undefined || `${log.record}/state/${log.machine}` !== expected)
    throw new ProofError(
      'other-record',
      `the receipt is of the log ${excerpt(origin)}, not of ${excerpt(expected)}`,
    );
  const { beginning } = log;
  if (beginning !== (trust.beginning ?? beginning))
    throw new ProofError(
      'other-record',
      `the receipt is of the machine "${trust.machine}" that began after index ${beginning}, not of the one that began after index ${trust.beginning}`,
      'the machine was restarted from its initial state, so the two have different states: ask the members which one is valid',
    );
  const { signersOf = verifyCheckpoint.bind(undefined, crypto) } = crypto;
  const { epoch, signers } = firstSigning(known.epochs.toReversed(), ({ policy }) =>
    signersOf(checkpoint, { ...policy, origin }),
  );
  requireIncluded(crypto.sha256, parts);
  const entry = decodeOutcomeEntry(parts.entry);
  if (entry === undefined) throw unknownEntry();
  requireBeforeEnd(entry.index, epoch, known);
  return {
    entry,
    log: origin,
    beginning,
    index: entry.index,
    epoch: epoch.number,
    signers,
    ...breaksIn(known),
    ...retiredMark({ epoch, signers }, known, trust),
  };
}

/**
 * Rejects an outcome beyond the end of the signing epoch. A replica may lag, so an epoch can sign outcomes of earlier
 * epochs, but never of later ones.
 */
function requireBeforeEnd(index: number, epoch: RecordEpoch, known: VerifiedEpochs): void {
  const { number, end } = epoch;
  const { firstIndex = 1 } = known;
  if (end === undefined || index < firstIndex + end.size) return;
  throw new ProofError(
    'beyond-epoch',
    `the keys of epoch ${number} signed an outcome at index ${index}, and that epoch ended at ${firstIndex + end.size - 1}`,
    isCutOff(epoch, known) ? CUT_OFF_HINT : '',
  );
}
