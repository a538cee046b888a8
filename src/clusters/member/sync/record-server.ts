import { deliveredMessages } from '../../../base/codec/batch.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import { formatHandover } from '../../../proof/handover.ts';
import { serializeClusterDefinition } from '../../host/membership/definition/definition.ts';
import type { ClusterNode } from '../epochs/internals.ts';
import type { ChainStore } from './chain-store.ts';
import { ANSWER_BYTES_MAX, type HistoryQuestion, PAYLOADS_MAX } from './history-messages.ts';
import { isLack } from './record-download.ts';
import type { Archive } from './record-pieces.ts';
import { checkMessages, encodeEdge, encodeMessages, encodeSkip, makePiece } from './record-pieces.ts';

/** The payloads of `count` entries from a leaf on. */
interface Wanted {
  readonly from: number;
  readonly count: number;
}

/** Answers the requests of peers about the record and the chain of epochs. `HistoryServer` queues and paces them. */
export class RecordServer {
  readonly #node: ClusterNode;
  readonly #chain: ChainStore;
  readonly #mayRead: (name: string) => boolean;
  readonly #archive: Archive | undefined;

  /** `mayRead`: whether the member of this name may read the epochs before it joined. */
  constructor(
    node: ClusterNode,
    chain: ChainStore,
    mayRead: (name: string) => boolean,
    archive: Archive | undefined,
  ) {
    this.#archive = archive;
    this.#node = node;
    this.#chain = chain;
    this.#mayRead = mayRead;
  }

  /** Returns undefined if this member lacks the answer, or withholds it. @throws QuorumcastError if its disk fails */
  async answer(asker: string, { epoch, request }: HistoryQuestion): Promise<Uint8Array | undefined> {
    const { record } = this.#node;
    const isAboutChain = request.ask === 'handover' || request.ask === 'definition';
    if (isAboutChain && this.#chain.definition(epoch) === undefined) this.#chain.loadAll();
    if (request.ask === 'handover') {
      const handover = this.#chain.handoverTo(epoch);
      return handover && encodeUtf8(formatHandover(handover));
    }
    if (record === undefined) return undefined;
    try {
      switch (request.ask) {
        case 'definition': {
          // Every member may read the definitions, because it needs them to verify a receipt back to the first epoch.
          const definition = this.#chain.definition(epoch);
          return definition && encodeUtf8(serializeClusterDefinition(definition));
        }
        case 'edge':
          if (request.size < this.#firstReadable(asker)) return undefined;
          return encodeEdge(await record.log.edgeAt(request.size));
        case 'entries': {
          const from = Math.max(request.from, this.#firstReadable(asker));
          return await makePiece(record.log, { from, until: request.until }, request.size);
        }
        case 'messages': {
          if (request.from < this.#firstReadable(asker) || record.firstIndex === undefined) return undefined;
          const index = record.firstIndex + request.from;
          const payloads = await keptPayloads(this.#node, index, request.count);
          if (payloads.length > 0) return encodeMessages(payloads);
          const archived = await this.#archived(request);
          if (archived !== undefined || request.skips !== true) return archived;
          const skip = Math.min(keptSkip(this.#node, index), await this.#archivedSkip(request));
          return skip < Math.min(request.count, PAYLOADS_MAX) ? encodeSkip(skip) : undefined;
        }
        default:
          return undefined;
      }
    } catch (error) {
      if (isLack(error)) return undefined;
      throw error;
    }
  }

  /** Reads payloads from the archive, and verifies them first: the peer would blame this member for a wrong one. */
  async #archived(wanted: Wanted): Promise<Uint8Array | undefined> {
    const entries = await this.#entriesForArchive(wanted);
    const answer = entries && (await this.#archive?.messages(wanted.from, entries));
    return entries && answer && checkMessages(answer, entries) && answer;
  }

  async #archivedSkip(wanted: Wanted): Promise<number> {
    const entries = await this.#entriesForArchive(wanted);
    return (entries && (await this.#archive?.skip(wanted.from, entries))) ?? Number.POSITIVE_INFINITY;
  }

  async #entriesForArchive({ from, count }: Wanted): Promise<readonly Uint8Array[] | undefined> {
    const log = this.#node.record?.log;
    if (this.#archive === undefined || log === undefined || from >= log.size || count < 1) return undefined;
    return log.entries(from, Math.min(count, PAYLOADS_MAX, log.size - from));
  }

  /**
   * Returns the first leaf of the record that the named member may read. A member may always read the epochs since it
   * joined.
   */
  #firstReadable(name: string): number {
    if (this.#mayRead(name)) return 0;
    this.#chain.loadAll();
    const { definitions } = this.#chain;
    let first = Number.POSITIVE_INFINITY;
    for (const definition of definitions) {
      if (definition.memberNamed(name) === undefined) break;
      if (definition.record?.since === definition.epoch) return 0;
      first = this.#chain.handoverTo(definition.digest)?.size ?? first;
      // The member rejoined in this epoch under its old name, and counts as new.
      if (definition.givenUp.includes(name)) break;
    }
    return first;
  }
}

/**
 * Reads at most `count` payloads from this member's log, starting at `index`. The total is limited to
 * `ANSWER_BYTES_MAX`, unless the first payload alone is longer.
 */
export async function keptPayloads(node: ClusterNode, index: number, count: number): Promise<Uint8Array[]> {
  const order = node.readers.order?.store;
  if (order === undefined || index < order.firstNumber) return [];
  const most = Math.min(count, PAYLOADS_MAX);
  const payloads: Uint8Array[] = [];
  let bytes = 0;
  for (const { payload: batch, firstNumber } of await order.deliveries(index, most, ANSWER_BYTES_MAX)) {
    const messages = deliveredMessages(batch);
    for (const payload of messages.slice(Math.max(0, index - firstNumber))) {
      bytes += payload.length;
      if (payloads.length >= most || (payloads.length > 0 && bytes > ANSWER_BYTES_MAX)) return payloads;
      payloads.push(payload);
    }
  }
  return payloads;
}

/** Returns how many messages from `index` on precede those in this member's log; infinity unless that begins later. */
function keptSkip(node: ClusterNode, index: number): number {
  const first = node.readers.order?.store.firstNumber ?? 0;
  return first > index ? first - index : Number.POSITIVE_INFINITY;
}
