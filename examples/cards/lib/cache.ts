// Keeps the results of finished steps, so that a reload repeats none of their proofs.
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js';
import { hash, VERSION } from './crypto/curve.ts';

/**
 * A store that outlives a reload. It gets only what all members know, so they can share one. A lost, damaged or refused entry
 * costs only time. But whoever can write to it can forge entries, and so read this member's cards.
 */
export interface Cache {
  get(key: string): string | null | undefined;
  set(key: string, text: string): unknown;
}

/** Resolves to the result of the step `id`, and calls `run` only if that is not known. */
export type Once = (id: Uint8Array, run: () => Promise<Uint8Array>) => Promise<Uint8Array>;

const checksumOf = (key: string, hex: string): string => bytesToHex(hash(key, hex).subarray(0, 8));

function attempt<Result>(work: () => Result): Result | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

export function onceWith(cache: Cache | undefined): Once {
  const started = new Map<string, Promise<Uint8Array>>();

  async function loadOrRun(key: string, run: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const [checksum, kept = ''] = attempt(() => cache?.get(key)?.split(' ')) ?? [];
    if (checksum === checksumOf(key, kept)) return hexToBytes(kept);
    const result = await run();
    const hex = bytesToHex(result);
    attempt(() => cache?.set(key, `${checksumOf(key, hex)} ${hex}`));
    return result;
  }

  return (id, run) => {
    const key = `${VERSION} ${bytesToHex(id.subarray(0, 32))}`;
    const result = started.get(key) ?? loadOrRun(key, run);
    started.set(key, result);
    result.catch(() => started.delete(key));
    return result;
  };
}
