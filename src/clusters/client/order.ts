import { toHex } from '../../base/bytes.ts';
import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import { requireExtends } from '../../proof/audit.ts';
import { parseCheckpoint, type SignedCheckpoint } from '../../proof/checkpoint.ts';
import { decodeEntry, type Entry } from '../../proof/entry.ts';
import { type EpochChain, verifyInEpochs } from '../../proof/epochs.ts';
import { ProofError } from '../../proof/error.ts';
import { ForkError } from '../../proof/fork.ts';
import { type BundledPayload, CHECKPOINT_PATH } from '../../proof/layout.ts';
import { RecordReader } from '../../proof/reader.ts';
import { TILE_WIDTH } from '../../proof/tile.ts';
import type { Members } from './members.ts';
import { pause } from './requests/pause.ts';
import { Miss, type Source } from './source.ts';
import type { Trust } from './trust.ts';
import type { OrderedMessage, OrderedOptions } from './types.ts';

/** A verified checkpoint, and when it was signed, in seconds. */
interface Head {
  readonly checkpoint: SignedCheckpoint;
  readonly time: number;
}

/** One member's entries from a given leaf to the end of that leaf's bundle. */
interface Page {
  readonly head: Head | undefined;
  readonly leaves: readonly (Entry & { readonly payload: BundledPayload | undefined })[];
}

/** A member is reported as stale if its newest checkpoint was signed this many seconds before another member's. */
const BEHIND_S = 10;

/**
 * Reads the ordered messages from the record, through members that may lie or hide its end. Each reader serves one call
 * of `messages`.
 *
 * For each page the reader fetches a member's checkpoint, verifies its signatures and that it extends the previous one,
 * and then verifies the entries against it. Messages are yielded in order and without gaps.
 */
export class OrderReader {
  readonly #members: Members;
  readonly #trust: Trust;
  readonly #options: OrderedOptions;
  readonly #signal: Signal;
  #head: Head | undefined;

  constructor(members: Members, trust: Trust, options: OrderedOptions, signal: Signal) {
    this.#members = members;
    this.#trust = trust;
    this.#options = options;
    this.#signal = signal;
  }

  async *messages(): AsyncGenerator<OrderedMessage, void> {
    try {
      yield* this.#follow();
    } catch (error) {
      if (!this.#signal.aborted) throw error;
    }
  }

  async *#follow(): AsyncGenerator<OrderedMessage, void> {
    const signal = this.#signal;
    const firstIndex = await this.#trust.firstIndex(signal);
    if (firstIndex === undefined)
      throw new QuorumcastError(
        'ERR_USAGE',
        'this definition does not say at which index the record begins',
        {
          hint: 'give the digest of an epoch before the present one',
        },
      );
    const { from = firstIndex, pollMs = 500 } = this.#options;
    let leaf = from === 'now' ? await this.#end() : from - firstIndex;
    if (leaf < 0)
      throw new QuorumcastError('ERR_GAP', `the record begins at index ${firstIndex}`, {
        hint: 'begin there',
      });
    for (let isIdle = false; !signal.aborted; ) {
      const chain = await this.#trust.current(signal);
      const at = leaf;
      const what = `the messages from index ${firstIndex + at} on`;
      const attempt = (source: Source): Promise<Page | ForkError> => this.#page(source, chain, at);
      // A member can hide the newest messages by claiming that nothing is new, so idle polls rotate among the members.
      const { value: page }: { value: Page | ForkError } = await this.#members.ask(
        { what, signal, attempt },
        isIdle ? 'in-turn' : undefined,
      );
      if (page instanceof ForkError) throw page;
      this.#head = page.head ?? this.#head;
      for (const { from, seq, digest, payload } of page.leaves) {
        const bytes =
          typeof payload === 'string' ? await this.#longPayload(leaf, firstIndex, digest) : payload;
        if (signal.aborted) return;
        yield { index: firstIndex + leaf, from, seq, digest: toHex(digest), payload: bytes };
        leaf += 1;
      }
      isIdle = leaf >= (this.#head?.checkpoint.size ?? 0);
      if (isIdle) await pause(pollMs, signal);
    }
  }

  /**
   * Returns the current size of the record. All members are asked, because one could pass off an old checkpoint as
   * current.
   */
  async #end(): Promise<number> {
    const chain = await this.#trust.current(this.#signal);
    const attempt = async (source: Source): Promise<void> => {
      const head = await this.#headOf(source, chain);
      if ((head?.checkpoint.size ?? 0) > (this.#head?.checkpoint.size ?? 0)) this.#head = head;
    };
    await this.#members.askAll({ what: 'the end of the order', signal: this.#signal, attempt });
    return this.#head?.checkpoint.size ?? 0;
  }

  async #page(source: Source, chain: EpochChain, leaf: number): Promise<Page | ForkError> {
    const last = this.#head;
    const head = await this.#headOf(source, chain);
    const [size, known] = [head?.checkpoint.size ?? 0, last?.checkpoint.size ?? 0];
    if (last !== undefined && size < known) {
      const isBehind = leaf < known || (head?.time ?? 0) < last.time - BEHIND_S;
      if (isBehind)
        throw new Miss('stale', `its record has ${size} entries, and another member's had ${known}`);
    }
    if (head === undefined || size < known) return { head: undefined, leaves: [] };
    const { crypto } = this.#trust;
    const reader = new RecordReader({ sha256: crypto.sha256, fetch: source.file, tree: head.checkpoint });
    try {
      if (last !== undefined) await requireExtends(crypto, reader, [last.checkpoint, head.checkpoint], chain);
    } catch (error) {
      // A quorum has signed both checkpoints, so asking another member would not help.
      if (error instanceof ForkError) return error;
      throw error;
    }
    return { head, leaves: leaf >= size ? [] : await this.#leaves(reader, leaf) };
  }

  async #headOf(source: Source, chain: EpochChain): Promise<Head | undefined> {
    const text = await source.file(CHECKPOINT_PATH);
    if (text === undefined) return undefined;
    const checkpoint = parseCheckpoint(text);
    const check = (crypto: ProofCrypto): ReturnType<typeof verifyInEpochs> =>
      verifyInEpochs(crypto, checkpoint, chain);
    // The final checkpoint of an earlier epoch counts as current. The signed handover to the next epoch confirms it,
    // and the new epoch signs no checkpoint before its first message.
    const epochOf = ({ epoch }: ReturnType<typeof check>): number =>
      epoch.end?.size === checkpoint.size ? chain.newest.epoch : epoch.number;
    const { signers } = await this.#trust.verify(source, check, epochOf);
    const times = signers.map(({ time }) => time).sort((a, b) => a - b);
    return { checkpoint, time: times[times.length >> 1] ?? 0 };
  }

  async #leaves(reader: RecordReader, leaf: number): Promise<Page['leaves']> {
    const bundle = Math.floor(leaf / TILE_WIDTH);
    const entries = (await reader.entries(bundle)).map((bytes) => {
      const entry = decodeEntry(bytes);
      if (entry.ok) return entry.value;
      throw new ProofError('unknown-version', 'an entry is of a kind that this version does not know');
    });
    const digests = entries.map(({ digest }) => digest);
    const payloads = this.#options.payloads === false ? [] : await reader.payloads(bundle, digests);
    const leaves = entries.map((entry, i) => ({ ...entry, payload: payloads[i] })).slice(leaf % TILE_WIDTH);
    const absent = leaves.findIndex(({ payload }) => payload === 'absent');
    if (absent === 0) throw lacksPayload();
    return absent < 0 ? leaves : leaves.slice(0, absent);
  }

  async #longPayload(leaf: number, firstIndex: number, digest: Uint8Array): Promise<Uint8Array> {
    const { sha256 } = this.#trust.crypto;
    const tree = (this.#head as Head).checkpoint;
    const attempt = async ({ file }: Source): Promise<Uint8Array> => {
      const payload = await new RecordReader({ sha256, fetch: file, tree }).longPayload(leaf, digest);
      if (payload === undefined) throw lacksPayload();
      return payload;
    };
    const what = `the payload at index ${firstIndex + leaf}`;
    return (await this.#members.ask({ what, signal: this.#signal, attempt })).value;
  }
}

function lacksPayload(): Miss {
  return new Miss('withheld', 'it does not show the payload, or has deleted it', true);
}
