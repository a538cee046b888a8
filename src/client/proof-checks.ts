import { SIGNATURE_BYTES } from '../base/crypto/digest.ts';
import { type KeyPair, type ProofCrypto, portableCrypto } from '../base/crypto/ed25519.ts';
import { verifySignature } from './web-crypto.ts';

const REMEMBERED_MAX = 256;

/** A signature's verdict, or the promise of it while the platform is at work. */
type Verdict = boolean | Promise<boolean>;

/**
 * Runs the synchronous verifiers of proofs with the platform's asynchronous Ed25519. Many responses share one checkpoint,
 * so each signature is verified only once, even if those responses arrive together.
 */
export class ProofChecks {
  readonly #verdicts = new Map<string, Verdict>();
  readonly #pairs = new Map<string, KeyPair>();

  /** For work that verifies no signature, or too seldom for speed to matter. */
  readonly crypto: ProofCrypto = {
    ...portableCrypto,
    keyPair: (seed) => recall(this.#pairs, nameOf(seed), () => portableCrypto.keyPair(seed)),
  };

  /**
   * Returns or throws what `check` does. It must have no side effects, because it first runs on the assumption that all
   * new signatures are valid. That run counts only once the platform has confirmed each of them. Otherwise `check` runs
   * again with the verdicts.
   */
  async run<Proven>(check: (crypto: ProofCrypto) => Proven): Promise<Proven> {
    const invalid = new Set<string>();
    for (;;) {
      const assumed: Promise<unknown>[] = [];
      const before = invalid.size;
      const verify: ProofCrypto['verify'] = (...signed) => {
        if (signed[2].length !== SIGNATURE_BYTES) return false;
        const name = signed.map(nameOf).join('\u0100');
        const verdict = !invalid.has(name) && this.#verdict(name, signed);
        if (typeof verdict === 'boolean') return verdict;
        assumed.push(verdict.then((isValid) => isValid || invalid.add(name)));
        return true;
      };
      const outcome = (async () => check({ ...this.crypto, verify }))();
      await Promise.all([...assumed, outcome.catch(() => undefined)]);
      if (invalid.size === before) return outcome;
    }
  }

  #verdict(name: string, signed: Parameters<ProofCrypto['verify']>): Verdict {
    return recall(this.#verdicts, name, async () => {
      const isValid = await verifySignature(...signed);
      if (this.#verdicts.has(name)) this.#verdicts.set(name, isValid);
      return isValid;
    });
  }
}

function recall<Value>(known: Map<string, Value>, name: string, compute: () => NoInfer<Value>): Value {
  if (!known.has(name)) {
    if (known.size >= REMEMBERED_MAX) known.clear();
    known.set(name, compute());
  }
  return known.get(name) as Value;
}

/** Returns a text with one character for each byte. */
function nameOf(bytes: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, bytes);
}
