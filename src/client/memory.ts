import { encodeUtf8, QuorumcastError, toHex } from '../base/index.ts';
import { portableSha256 } from '../crypto/index.ts';
import { parseObject, sortedJson } from '../proof/index.ts';

/** An epoch that the client has reached from the digest that it was given. */
export interface KnownEpoch {
  readonly number: number;
  readonly digest: string;
  readonly firstIndex: number | undefined;
  /** The digests of the epochs on the way there, the oldest first. Earlier versions did not note them. */
  readonly before?: readonly string[];
}

/** What a client must not forget, lest a member takes it back to old keys or an old state. */
export interface Memory {
  /** The options of the client that it belongs to. */
  readonly digest: string;
  readonly machine: string;
  readonly epoch: KnownEpoch | undefined;
  /** The highest index of a verified outcome or state. */
  readonly index: number;
  /** The beginning of the machine that has this index. Earlier versions did not note it. */
  readonly beginning?: number | undefined;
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
