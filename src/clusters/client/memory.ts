import { toHex } from '../../base/bytes.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { parseObject } from '../../proof/lines.ts';
import { sortedJson } from '../../proof/outcome.ts';
import type { NamedUrl } from './directory.ts';

/** An epoch that the client has verified, by following the signed epoch changes from the digest that it trusts. */
export interface KnownEpoch {
  readonly number: number;
  readonly digest: string;
  readonly firstIndex: number | undefined;
  /** The digests of the epochs that led to this one, oldest first. Earlier releases did not store them. */
  readonly before?: readonly string[];
}

/** What a client persists between runs, so that no member can roll it back to old keys or an old state. */
export interface Memory {
  /** `digest` and `machine` are the options of the client that this memory belongs to. */
  readonly digest: string;
  readonly machine: string;
  readonly epoch: KnownEpoch | undefined;
  /** The highest index of a verified outcome or state. */
  readonly index: number;
  /**
   * The index in the order after which the machine started from its initial state. It changes if the machine is
   * restarted that way. Earlier releases did not store it.
   */
  readonly beginning?: number | undefined;
  /** If the client learns URLs: those that it used last, the best first. */
  readonly urls?: readonly NamedUrl[];
}

export function formatMemory(memory: Memory): string {
  return JSON.stringify({ quorumcast: 'client-memory', version: 1, memory, checksum: checksumOf(memory) });
}

/** @throws QuorumcastError ERR_USAGE */
export function parseMemory(text: string): Memory {
  let cause: unknown;
  try {
    const { memory, checksum } = parseObject(text, 'client-memory');
    if (checksum === checksumOf(memory)) return memory as Memory;
  } catch (error) {
    cause = error;
  }
  throw new QuorumcastError('ERR_USAGE', 'the option memory is not what `client.memory()` has returned', {
    hint: 'leave it out: the client then begins at its digest, and knows nothing of earlier writes',
    cause,
  });
}

function checksumOf(memory: unknown): string {
  return toHex(portableSha256(encodeUtf8(sortedJson(memory)))).slice(0, 16);
}
