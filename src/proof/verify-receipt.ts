import { bytesEqual, toHex } from '../base/bytes.ts';
import type { ProofCrypto } from '../base/crypto/ed25519.ts';
import { UsageError } from '../base/quorumcast-error.ts';
import { isBytes } from '../base/realm.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import {
  type Policy,
  type SignedCheckpoint,
  type Signer,
  verifyCheckpoint,
  withVerifiedLines,
} from './checkpoint.ts';
import { decodeEntry } from './entry.ts';
import { breaksIn, EpochChain, parseDefinition, type VerifiedEpochs, verifyInEpochs } from './epochs.ts';
import { ProofError, unknownEntry } from './error.ts';
import type { TextInput } from './lines.ts';
import type { NoteSignature } from './note.ts';
import { parsePolicy } from './policy.ts';
import { formatReceipt, parseReceipt, type ReceiptParts, requireIncluded } from './receipt.ts';
import { type ChainBreak, pathToEdge } from './recovery.ts';
import { retiredMark } from './retired.ts';

/** What the verifier trusts: exactly one of these. */
export interface Trust {
  /**
   * The contents of a cluster file. Its keys are trusted indefinitely, because the file cannot show that its epoch has
   * ended.
   */
  readonly cluster?: TextInput;
  /** The result of `followEpochs` or `audit`. */
  readonly epochs?: VerifiedEpochs;
  /**
   * The contents of a policy file, which lists the keys whose signatures count (c2sp.org/tlog-policy). A policy does
   * not reveal the epoch or the index.
   */
  readonly policy?: TextInput;
  /**
   * Whether to reject a proof that relies on keys which `epochs` shows to be retired. Default: true. With false the
   * result has `isRetired` instead, and only another source can tell whether it is forged.
   */
  readonly refuseRetired?: boolean;
}

/** Options of `verifyReceipt`. */
export interface VerifyReceiptOptions extends Trust {
  /** The message that the receipt should be for; a string stands for its UTF-8. */
  readonly payload?: string | Uint8Array;
}

/** What a receipt proves. Hashes are hexadecimal. */
export interface VerifiedReceipt {
  /** The name of the record. */
  readonly origin: string;
  /** The epoch whose members signed; undefined with a policy. */
  readonly epoch: number | undefined;
  /** The message's index in the order; undefined if the trusted data does not say where the record started. */
  readonly index: number | undefined;
  /** The number of its entry in the record, from 0. */
  readonly leaf: number;
  /** The sender's name. */
  readonly from: string;
  readonly seq: number;
  /** The SHA-256 of the payload. */
  readonly digest: string;
  /** The size of the Merkle log, in entries, at the checkpoint that the members signed. */
  readonly size: number;
  /** The hashes from the entry's leaf up to the signed root. */
  readonly path: readonly string[];
  readonly signers: readonly Signer[];
  /**
   * Present after disaster recoveries: the epochs that no earlier member approved, which break the chain of signatures.
   */
  readonly breaks?: readonly ChainBreak[];
  /**
   * Present if the receipt's signatures are not valid for the trusted epochs, but the recovered definition of `epoch`
   * covers its entry. `signers` is then empty, and `path` ends at a subtree root listed in that definition.
   */
  readonly isByRecovery?: true;
  /**
   * Present if the signers' keys are no longer in force. Whoever has those keys now could have forged the receipt,
   * unless this result comes from `auditReceipt`.
   */
  readonly isRetired?: true;
  /** The number of signers required. `members` is the number of members. */
  readonly quorum: number;
  readonly members: number;
  /** The receipt in the canonical form that third-party verifiers require, without signature lines of unknown keys. */
  readonly text: string;
}

/** Verifies a receipt offline. @throws ProofError */
export function verifyReceiptWith(
  crypto: ProofCrypto,
  receipt: TextInput,
  options: VerifyReceiptOptions,
): VerifiedReceipt {
  const trusted = readTrust(crypto, options);
  const parts = parseReceipt(receipt);
  const { checkpoint, leaf } = parts;
  const { policy, epoch, path, ...vouched } = whoVouches(crypto, parts, trusted, options);
  const known = 'quorum' in trusted ? undefined : trusted;
  const firstIndex = known?.firstIndex;
  const entry = decodeEntry(parts.entry);
  if (!entry.ok) throw unknownEntry();
  const { from, seq, digest } = entry.value;
  // Test for the property, not its value: a payload that is undefined by mistake must not skip the comparison.
  if ('payload' in options) requirePayload(crypto, options.payload, digest);
  return {
    origin: checkpoint.origin,
    epoch,
    index: firstIndex === undefined ? undefined : firstIndex + leaf,
    leaf,
    from,
    seq,
    digest: toHex(digest),
    path: path.map(toHex),
    ...vouched,
    ...(known && breaksIn(known)),
    quorum: policy.quorum,
    members: policy.members.length,
    text: formatReceipt({
      ...parts,
      checkpoint: vouched.isByRecovery
        ? withPlainLines(checkpoint)
        : withVerifiedLines(crypto, checkpoint, policy),
    }),
  };
}

/**
 * Filters signature lines that could not be verified: keeps only those whose key name has the form of the log's or a
 * member's. Other names could carry arbitrary untrusted text.
 */
function withPlainLines(checkpoint: SignedCheckpoint): SignedCheckpoint {
  const { origin, signatures } = checkpoint;
  const isPlain = ({ name }: NoteSignature): boolean =>
    name.startsWith(origin) && /^(?:\/[a-z0-9-]{1,32})?$/.test(name.slice(origin.length));
  return { ...checkpoint, signatures: signatures.filter(isPlain) };
}

/** @throws UsageError, ProofError */
export function readTrust(crypto: ProofCrypto, trust: Trust | undefined): VerifiedEpochs | Policy {
  const { cluster, epochs, policy } = trust ?? {};
  if ([cluster, epochs, policy].filter((given) => given !== undefined).length !== 1)
    throw new UsageError('specify what you trust with exactly one of the options cluster, epochs and policy');
  if (!['undefined', 'boolean'].includes(typeof trust?.refuseRetired))
    throw new UsageError('the option refuseRetired must be true or false');
  if (cluster !== undefined) return new EpochChain(crypto, parseDefinition(crypto, cluster));
  return epochs ?? parsePolicy(crypto, policy as TextInput);
}

interface Vouching extends Pick<VerifiedReceipt, 'signers' | 'size' | 'isByRecovery' | 'isRetired'> {
  readonly policy: Policy;
  readonly epoch?: number;
  readonly path: readonly Uint8Array[];
}

function whoVouches(
  crypto: ProofCrypto,
  parts: ReceiptParts,
  trusted: VerifiedEpochs | Policy,
  options: Trust,
): Vouching {
  const { checkpoint } = parts;
  const { size } = checkpoint;
  if ('quorum' in trusted) {
    const signers = verifyCheckpoint(crypto, checkpoint, trusted);
    return { policy: trusted, signers, size, path: requireIncluded(crypto.sha256, parts) };
  }
  try {
    const { epoch, signers } = verifyInEpochs(crypto, checkpoint, trusted);
    return {
      policy: epoch.policy,
      epoch: epoch.number,
      signers,
      size,
      path: requireIncluded(crypto.sha256, parts),
      ...retiredMark({ epoch, signers }, trusted, options),
    };
  } catch (error) {
    const isOfOtherKeys =
      error instanceof ProofError && ['too-few-signatures', 'beyond-epoch', 'retired'].includes(error.reason);
    for (const { recovered, policy, number } of isOfOtherKeys ? trusted.epochs : []) {
      const path = recovered && pathToEdge(crypto.sha256, recovered, parts);
      if (recovered !== undefined && path !== undefined)
        return { policy, epoch: number, signers: [], size: recovered.size, path, isByRecovery: true };
    }
    throw error;
  }
}

function requirePayload({ sha256 }: ProofCrypto, payload: unknown, digest: Uint8Array): void {
  const bytes = typeof payload === 'string' ? encodeUtf8(payload) : payload;
  if (!isBytes(bytes)) throw new UsageError('the payload must be a string or a Uint8Array, or be left out');
  const found = sha256(bytes);
  if (bytesEqual(found, digest)) return;
  const withoutLineEnd = bytes.subarray(0, bytes.at(-2) === 0x0d ? -2 : -1);
  const isLineEnd = bytes.at(-1) === 0x0a && bytesEqual(sha256(withoutLineEnd), digest);
  throw new ProofError(
    'other-payload',
    `the receipt is for another payload: one with the SHA-256 ${toHex(digest)}, not ${toHex(found)}`,
    isLineEnd
      ? 'the message is this payload without its last line end'
      : 'every byte counts, also line ends and a byte order mark',
  );
}
