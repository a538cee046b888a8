/**
 * `group.secret`. A secret is a private message of a member to itself, whose idempotency key is its label. So it is stored before
 * anything that depends on it, and only once. `docs/reference/formats/group.md` has the format.
 */

import { bytesEqualAt, toHex } from '../../base/bytes.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { codeOf } from '../../base/realm.ts';
import { encodeUtf8 } from '../../base/utf8.ts';

/** The label of the secret that is the seed of `withSecrets`. */
export const SEED_LABEL = 'secrets/1 seed ';
export const SECRET_BYTES = 32;
const PREFIX = '\0secret/1 ';
const HIDDEN = [PREFIX, SEED_LABEL].map(encodeUtf8);

/** Whether a member's message to itself is one that no inbox shows. Copies of earlier recipes still read theirs from the inbox. */
export const isHidden = (payload: Uint8Array): boolean =>
  HIDDEN.some((head) => bytesEqualAt(head, payload, 0));

export interface OwnSecretsOptions {
  /** Sends a private message to this member. */
  send(payload: Uint8Array | string, idempotencyKey: string): Promise<unknown>;
  /** Yields the private messages that this member has sent to itself so far. */
  sent(): AsyncIterable<Uint8Array>;
}

export class OwnSecrets {
  readonly #options: OwnSecretsOptions;
  /** By label. Reading a stored secret can wait for peers, so that is done once. */
  readonly #known = new Map<string, Promise<string>>();

  constructor(options: OwnSecretsOptions) {
    this.#options = options;
  }

  /** `fresh` becomes the secret unless one is stored. */
  get(label: string, fresh: Uint8Array): Promise<string> {
    const known = this.#known.get(label);
    if (known !== undefined) return known;
    const secret = this.#storeOrFind(label, toHex(fresh));
    this.#known.set(label, secret);
    secret.catch(() => this.#known.delete(label));
    return secret;
  }

  async #storeOrFind(label: string, fresh: string): Promise<string> {
    if (await this.#isStored((label === SEED_LABEL ? '' : PREFIX) + label + fresh, label)) return fresh;
    for await (const payload of this.#options.sent()) {
      const secret = secretIn(payload, label);
      // Another message can look like it. Only the very one passes as a repetition under this key.
      if (secret !== undefined && (await this.#isStored(payload, label))) return secret;
    }
    throw new QuorumcastError(
      'ERR_IDEMPOTENCY_CONFLICT',
      'this label is the idempotency key of another message',
      {
        hint: 'give the secret a label of its own',
      },
    );
  }

  async #isStored(payload: Uint8Array | string, label: string): Promise<boolean> {
    try {
      await this.#options.send(payload, label);
      return true;
    } catch (error) {
      if (codeOf(error) === 'ERR_IDEMPOTENCY_CONFLICT') return false;
      throw error;
    }
  }
}

/** Earlier recipes have stored their secrets without the prefix, and one of them as raw bytes. */
function secretIn(payload: Uint8Array, label: string): string | undefined {
  const head = [PREFIX + label, label].map(encodeUtf8).find((one) => bytesEqualAt(one, payload, 0));
  const body = head && payload.subarray(head.length);
  if (body?.length === SECRET_BYTES) return toHex(body);
  return body?.length === 2 * SECRET_BYTES
    ? /^[0-9a-f]+$/.exec(String.fromCharCode(...body))?.[0]
    : undefined;
}
