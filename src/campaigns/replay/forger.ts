import { concatBytes } from '../../base/bytes.ts';
import type { Sign } from '../../base/crypto/digest.ts';
import { SIGNATURE_BYTES } from '../../base/crypto/digest.ts';
import { Identity } from '../../clusters/host/membership/identity/identity.ts';
import type { Exchange } from './fields.ts';

/** The ways in which messages hold signatures and digests. `latin1` stands for the bytes themselves. */
const ENCODINGS = ['hex', 'base64', 'latin1'] as const;
const SIGNATURES = { hex: /[0-9a-f]{128}/g, base64: /[\w+/]{86}==/g } as const;
/** The longest binary field that is also tried as a decimal number. */
const NUMBER_BYTES_MAX = 6;

/**
 * Signs changed messages again without knowing their formats. It remembers each statement that the liars' keys have
 * signed. If a message with such a signature changes in one field, it makes the same change in the statement.
 */
export class Forger {
  readonly #onRenewed: () => void;
  /** By signature in hex. */
  readonly #signed = new Map<string, { readonly statement: string; readonly sign: Sign }>();

  constructor(onRenewed: () => void) {
    this.#onRenewed = onRenewed;
  }

  /** Returns a key whose statements are remembered. */
  identity(name: string, seed: Uint8Array): Identity {
    const identity = new Identity(name, seed);
    identity.sign = this.watch(identity.sign.bind(identity));
    identity.cosign = this.watch(identity.cosign.bind(identity));
    return identity;
  }

  /** Returns a function that signs like `sign`, and remembers the statements. */
  watch(sign: Sign): Sign {
    return (bytes) => {
      const signature = sign(bytes);
      this.#signed.set(textOf(signature, 'hex'), { statement: textOf(bytes, 'latin1'), sign });
      return signature;
    };
  }

  /** Returns the changed message, in which the liars' signatures cover the new value where that is possible. */
  renew({ message, before, after }: Exchange): unknown {
    if (!(message instanceof Uint8Array)) return message;
    const whole = textOf(message, 'latin1');
    const signedWhole = this.#signWhole(message);
    if (signedWhole !== undefined) return signedWhole;
    let text = whole;
    for (const encoding of ENCODINGS) {
      const found =
        encoding === 'latin1' ? [whole.slice(-SIGNATURE_BYTES)] : whole.match(SIGNATURES[encoding]);
      for (const old of found ?? []) {
        const signature = this.#signAgain(Buffer.from(old, encoding), before, after);
        if (signature !== undefined) text = text.replace(old, () => textOf(signature, encoding));
      }
    }
    return Uint8Array.from(Buffer.from(text, 'latin1'));
  }

  /** Renews a signature at the end of a message, if the statement was a tag followed by the rest of that message. */
  #signWhole(message: Uint8Array): Uint8Array | undefined {
    const unsigned = message.subarray(0, -SIGNATURE_BYTES);
    const signed = this.#signed.get(textOf(message.subarray(-SIGNATURE_BYTES), 'hex'));
    const tag = signed?.statement.slice(0, signed.statement.indexOf('\0') + 1) ?? '';
    if (signed?.statement.length !== tag.length + unsigned.length) return undefined;
    this.#onRenewed();
    return concatBytes(unsigned, signed.sign(concatBytes(Buffer.from(tag, 'latin1'), unsigned)));
  }

  #signAgain(signature: Uint8Array, before: unknown, after: unknown): Uint8Array | undefined {
    const signed = this.#signed.get(textOf(signature, 'hex'));
    if (signed === undefined) return undefined;
    const { statement, sign } = signed;
    const spellings = spellingsOf(after);
    for (const [way, old] of spellingsOf(before).entries()) {
      // The search begins at the end, because a statement begins with its tag.
      const [at, other] = [statement.lastIndexOf(old), spellings[way]];
      if (at < 0 || old === '' || other === undefined) continue;
      this.#onRenewed();
      return sign(Buffer.from(statement.slice(0, at) + other + statement.slice(at + old.length), 'latin1'));
    }
    return undefined;
  }
}

function textOf(bytes: Uint8Array, encoding: (typeof ENCODINGS)[number]): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString(encoding);
}

/** The ways in which a statement may hold this value, the least ambiguous first. */
function spellingsOf(value: unknown): string[] {
  if (value instanceof Uint8Array) {
    const isNumber = value.length > 0 && value.length <= NUMBER_BYTES_MAX;
    const number = isNumber ? [String(Buffer.from(value).readUIntBE(0, value.length))] : [];
    return [...number, ...ENCODINGS.map((encoding) => textOf(value, encoding))];
  }
  if (typeof value === 'number')
    return [textOf(Buffer.from(value.toString(16).padStart(16, '0'), 'hex'), 'latin1'), String(value)];
  if (typeof value !== 'string') return value === undefined ? [] : [JSON.stringify(value)];
  return [value, /^([0-9a-f]{2})+$/.test(value) ? textOf(Buffer.from(value, 'hex'), 'latin1') : value];
}
