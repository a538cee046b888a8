import { fromBase64, toBase64 } from '../../../../base/base64.ts';
import type { AgreedRules } from '../../../../proof/agreed-rules.ts';
import type { ByteString } from '../../../../proof/trie/byte-string.ts';
import { RULES_BYTES_MAX } from '../model/engine-version.ts';
import type { RulesPart } from '../model/messages.ts';
import type { MachinePlatform } from '../model/platform.ts';
import { ownKey } from '../state/own-keys.ts';

/** The progress of one member's upload of a rules file. `agreement` is the epoch that agreed on the file. */
interface Upload {
  readonly from: string;
  readonly agreement: number;
  readonly parts: number;
  readonly bytes: number;
}

/** The key-value store for the parts. A `Map` is sufficient. */
interface Keys {
  get(key: ByteString): string | undefined;
  set(key: ByteString, value: string | undefined): unknown;
}

const UPLOADS = ownKey('uploads');

/**
 * Reassembles a rules file from the parts that members send through the order. Call `addPart` with each part, in order.
 *
 * The parts of different senders are never mixed, so a faulty member can corrupt only its own upload. Each sender
 * occupies at most the size of one file, and all parts are deleted once any upload succeeds.
 */
export class Uploads {
  readonly #keys: Keys;
  readonly #platform: Pick<MachinePlatform, 'textOf' | 'hexDigest'>;

  constructor(keys: Keys, platform: Pick<MachinePlatform, 'textOf' | 'hexDigest'>) {
    this.#keys = keys;
    this.#platform = platform;
  }

  /**
   * Returns the text of the file if this part completes it. Part 0 begins an upload anew. Any other part that does not
   * continue the sender's upload is ignored.
   */
  addPart(part: RulesPart, from: string, { digest }: Pick<AgreedRules, 'digest'>): string | undefined {
    const all: readonly Upload[] = JSON.parse(this.#keys.get(UPLOADS) ?? '[]');
    const others = all.filter((one) => one.from !== from);
    const before = all.find((one) => one.from === from);
    const { agreement, number } = part;
    const bytes = part.bytes.length + (number === 0 ? 0 : (before?.bytes ?? 0));
    const continues = before?.agreement === agreement && before.parts === number;
    if ((number > 0 && !continues) || bytes > RULES_BYTES_MAX) return undefined;
    if (number === 0 && before !== undefined) this.#delete(before);
    const upload: Upload = { from, agreement, parts: number + 1, bytes };
    this.#keys.set(partKey(from, number), JSON.stringify(toBase64(part.bytes)));
    if (!part.isLast) {
      this.#list([...others, upload]);
      return undefined;
    }
    const text = this.#platform.textOf(this.#join(upload));
    const isRight = text !== undefined && this.#platform.hexDigest(text) === digest;
    for (const ended of isRight ? [...others, upload] : [upload]) this.#delete(ended);
    this.#list(isRight ? [] : others);
    return isRight ? text : undefined;
  }

  #join({ from, parts, bytes }: Upload): Uint8Array {
    const joined = new Uint8Array(bytes);
    for (let number = 0, at = 0; number < parts; number += 1) {
      const part = fromBase64(JSON.parse(this.#keys.get(partKey(from, number)) ?? '""')) as Uint8Array;
      joined.set(part, at);
      at += part.length;
    }
    return joined;
  }

  #delete({ from, parts }: Upload): void {
    for (let number = 0; number < parts; number += 1) this.#keys.set(partKey(from, number), undefined);
  }

  #list(uploads: readonly Upload[]): void {
    this.#keys.set(UPLOADS, uploads.length === 0 ? undefined : JSON.stringify(uploads));
  }
}

function partKey(from: string, number: number): ByteString {
  return ownKey('uploads', from, number);
}
