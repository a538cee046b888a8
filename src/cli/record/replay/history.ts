import { assert } from '../../../base/assert.ts';
import { bytesEqual, toHex } from '../../../base/bytes.ts';
import type { EpochMembers, OrderedMessage } from '../../../clusters/machine/executor/model/steps.ts';
import { nativeCrypto } from '../../../host/signatures/signature.ts';
import { checkedBundles, fetchEpochs, type OpenRecord } from '../../../proof/audit.ts';
import type { SignedDefinition } from '../../../proof/definition.ts';
import { decodeEntry } from '../../../proof/entry.ts';
import {
  newestEpoch,
  parseDefinition,
  type RecordEpoch,
  type VerifiedEpochs,
} from '../../../proof/epochs.ts';
import { ProofError } from '../../../proof/error.ts';
import { epochPath } from '../../../proof/layout.ts';
import { type FetchPath, missing } from '../../../proof/reader.ts';
import { TILE_WIDTH } from '../../../proof/tile.ts';

/** One epoch's part of the record, the signed Merkle log of all ordered messages. */
export interface Period {
  readonly definition: SignedDefinition;
  /** The last index before this epoch; undefined if the source does not show where the epoch began. */
  readonly before: number | undefined;
  /** The last index of this epoch that the record contains. */
  readonly last: number;
  readonly members: EpochMembers;
}

/** A message of the record, whose payload the source may lack. */
export interface HeldMessage extends Omit<OrderedMessage, 'payload'> {
  readonly payload: Uint8Array | undefined;
}

/**
 * The verified messages of an audited record, as a state machine reads them: each with its index,
 * its sender and the members of its epoch.
 */
export class History {
  readonly epochs: VerifiedEpochs;
  /** The epochs, oldest first, as far back as the source has them. */
  readonly periods: readonly Period[];
  readonly #record: OpenRecord;

  private constructor(record: OpenRecord, epochs: VerifiedEpochs, periods: readonly Period[]) {
    this.#record = record;
    this.epochs = epochs;
    this.periods = periods;
  }

  /** Opens the history. An audit may begin at the trusted definition, so this also verifies the earlier epochs. @throws ProofError */
  static async of(record: OpenRecord, fetch: FetchPath): Promise<History> {
    const { reader, checkpoint, report } = record;
    const newest = await definitionOf(fetch, newestEpoch(report.epochs));
    const epochs = await fetchEpochs(nativeCrypto, fetch, newest, 'all');
    const { firstIndex } = epochs;
    const periods: Period[] = [];
    for (const epoch of epochs.epochs) {
      const { number, start, end } = epoch;
      const isWithin = end !== undefined && end.size <= checkpoint.size;
      if (isWithin && !bytesEqual(await reader.rootAt(end.size), end.root))
        throw new ProofError(
          'fork',
          `the record has forked: its first ${end.size} entries are not those that epoch ${number} handed over to the next epoch`,
        );
      const definition = await definitionOf(fetch, epoch);
      const { members, committee, agreedRules, record: own } = definition;
      const size = start?.size ?? (own?.since === number ? 0 : undefined);
      periods.push({
        definition,
        before: size === undefined || firstIndex === undefined ? undefined : firstIndex + size - 1,
        last: (firstIndex ?? 1) + (isWithin ? end.size : checkpoint.size) - 1,
        members: {
          number,
          names: members.map(({ name }) => name),
          f: committee.f,
          orderVersion: definition.orderVersion,
          record: own?.origin,
          agreedRules,
        },
      });
    }
    return new History(record, epochs, periods);
  }

  /** The name of the record. */
  get origin(): string {
    return this.#record.checkpoint.origin;
  }

  get #firstIndex(): number {
    return this.epochs.firstIndex ?? 1;
  }

  /**
   * Returns a fingerprint of the history up to this index: the epoch's digest and the Merkle root. It differs for any
   * other history, such as one that a recovery has truncated.
   */
  async markAt(index: number): Promise<string | undefined> {
    const period = this.periods.find(({ last }) => index <= last);
    if (period === undefined || index < this.#firstIndex) return undefined;
    const root = await this.#record.reader.rootAt(index - this.#firstIndex + 1);
    return `${toHex(period.definition.digest)}/${toHex(root)}`;
  }

  /** Yields the messages after `index` up to `last`, in runs of at most a bundle or one long payload. @throws ProofError */
  async *messages(index: number, last: number): AsyncGenerator<readonly HeldMessage[]> {
    const { reader } = this.#record;
    let next = index + 1;
    if (next > last) return;
    let at = 0;
    for await (const bundle of checkedBundles(this.#record, next - this.#firstIndex, true)) {
      const { tile, entries, digests, payloads } = bundle;
      const start = this.#firstIndex + tile.index * TILE_WIDTH;
      let run: HeldMessage[] = [];
      for (; next < start + tile.width && next <= last; next += 1) {
        while ((this.periods[at] as Period).last < next) at += 1;
        const [entry, bundled] = [decodeEntry(entries[next - start] as Uint8Array), payloads[next - start]];
        assert(entry.ok, 'a verified bundle of log entries must contain only message entries');
        const found =
          bundled === 'long'
            ? await reader.longPayload(next - this.#firstIndex, digests[next - start] as Uint8Array)
            : bundled;
        const payload = typeof found === 'string' ? undefined : found;
        run.push({
          payload,
          from: entry.value.from,
          index: next,
          epoch: (this.periods[at] as Period).members,
        });
        if (bundled !== 'long') continue;
        yield run;
        run = [];
      }
      yield run;
      if (next > last) return;
    }
  }
}

/** The source may return different bytes for a second request, so the digest is checked again. */
async function definitionOf(fetch: FetchPath, { number, digest }: RecordEpoch): Promise<SignedDefinition> {
  const path = epochPath(number, 'cluster.json');
  const definition = parseDefinition(nativeCrypto, (await fetch(path)) ?? missing(path));
  if (toHex(definition.digest) === digest) return definition;
  throw new ProofError('broken-chain', `${path} has changed since it was verified`, 'run the audit again');
}
