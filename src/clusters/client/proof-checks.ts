import { HASHING } from '#runtime-crypto';
import { toByteString } from '../../base/bytes.ts';
import { SIGNATURE_BYTES } from '../../base/crypto/digest.ts';
import { type KeyPair, type ProofCrypto, portableCrypto } from '../../base/crypto/ed25519.ts';
import { verifySignature } from '../../keys/platform-crypto.ts';
import {
  formatCheckpoint,
  type Policy,
  type SignedCheckpoint,
  type Signer,
  verifyCheckpoint,
  withVerifiedLines,
} from '../../proof/checkpoint.ts';
import { formatReceipt, parseReceipt, type ReceiptParts } from '../../proof/receipt.ts';
import type { CachingCrypto } from '../../proof/verify-outcome.ts';

const REMEMBERED_MAX = 64;

/** A checkpoint that a quorum of `members` has signed, and that has no further signature lines. */
interface Verified extends SignedCheckpoint {
  readonly members: Policy['members'];
  readonly signers: Signer[];
  readonly text: string;
}

/**
 * Runs the synchronous verifiers of proofs with the platform's asynchronous Ed25519. Many responses share one checkpoint,
 * whose signatures are verified only once.
 */
export class ProofChecks {
  readonly #verdicts = new Map<string, boolean>();
  readonly #pairs = new Map<string, KeyPair>();
  /** The verified checkpoints, by their text. */
  readonly #checkpoints = new Map<string, Verified>();
  #last: Promise<unknown> = Promise.resolve();

  /** Its `verify` is the portable one, for work that verifies signatures too seldom for speed to matter. */
  readonly crypto: ProofCrypto = {
    ...portableCrypto,
    sha256: HASHING.sha256,
    keyPair: (seed) => {
      const name = toByteString(seed);
      const pair = this.#pairs.get(name) ?? portableCrypto.keyPair(seed);
      withRoom(this.#pairs).set(name, pair);
      return pair;
    },
  };

  /**
   * Returns or throws what `check` does. Checks take turns, so that each can use the verdicts of those before it.
   *
   * `check` must have no side effects, because it first runs on the assumption that all new signatures are valid. That
   * run counts only once the platform has confirmed each of them. Otherwise `check` runs again with the verdicts.
   */
  run<Proven>(check: (crypto: CachingCrypto) => Proven): Promise<Proven> {
    const run = async (): Promise<Proven> => {
      withRoom(this.#verdicts);
      for (;;) {
        const assumed: Promise<boolean>[] = [];
        const accepted: Verified[] = [];
        const outcome = (async () => check(this.#assuming(assumed, accepted)))();
        await outcome.catch(() => undefined);
        if (assumed.length > 0 && (await Promise.all(assumed)).includes(false)) continue;
        for (const checkpoint of accepted) withRoom(this.#checkpoints).set(checkpoint.text, checkpoint);
        return outcome;
      }
    };
    const outcome = this.#last.then(run, run);
    this.#last = outcome;
    return outcome;
  }

  /**
   * Rebuilds a receipt that was verified with this policy, without surrounding text and without signature lines of
   * unknown keys. Verification ignores both, so a member could put anything there.
   */
  clean(receipt: string, policy: Policy): string {
    const parts = this.#parse(receipt);
    const { checkpoint } = parts;
    if (isVerified(checkpoint, policy)) return formatReceipt(parts, checkpoint.text);
    return formatReceipt({ ...parts, checkpoint: withVerifiedLines(this.crypto, checkpoint, policy) });
  }

  /**
   * Returns functions that take each new signature for valid, and add the promise of its verdict to `assumed`. New
   * checkpoints that pass on this assumption are added to `accepted`.
   */
  #assuming(assumed: Promise<boolean>[], accepted: Verified[]): CachingCrypto {
    const verdicts = this.#verdicts;
    const crypto: CachingCrypto = {
      sha256: HASHING.sha256,
      keyPair: this.crypto.keyPair,
      verify: (...signed) => {
        if (signed[2].length !== SIGNATURE_BYTES) return false;
        const name = signed.map(toByteString).join('');
        if (!verdicts.has(name))
          assumed.push(verifySignature(...signed).then((isValid) => verdicts.set(name, isValid) && isValid));
        return verdicts.get(name) ?? true;
      },
      parseReceipt: (text) => (typeof text === 'string' ? this.#parse(text) : parseReceipt(text)),
      signersOf: (checkpoint, policy) => {
        if (isVerified(checkpoint, policy)) return checkpoint.signers;
        const signers = verifyCheckpoint(crypto, checkpoint, policy);
        // Besides one line for each signer, a checkpoint needs that of the log.
        if (checkpoint.signatures.length === signers.length + 1)
          accepted.push({
            ...checkpoint,
            members: policy.members,
            signers,
            text: formatCheckpoint(checkpoint),
          });
        return signers;
      },
    };
    return crypto;
  }

  /** In a receipt as members write it, the checkpoint follows the first empty line. */
  #parse(text: string): ReceiptParts {
    const at = text.indexOf('\n\n');
    const known = this.#checkpoints.get(text.slice(at + 2));
    return parseReceipt(known ? text.slice(0, at) : text, known);
  }
}

function isVerified(checkpoint: SignedCheckpoint, { members }: Policy): checkpoint is Verified {
  return (checkpoint as Partial<Verified>).members === members;
}

function withRoom<Value>(cache: Map<string, Value>): Map<string, Value> {
  if (cache.size >= REMEMBERED_MAX) cache.clear();
  return cache;
}
