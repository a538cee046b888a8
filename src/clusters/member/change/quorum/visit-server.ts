import { toHex } from '../../../../base/bytes.ts';
import { TokenBucket } from '../../../../node/engine/token-bucket.ts';
import { formatHandover } from '../../../../proof/handover.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { FairRate } from '../../epochs/fair-rate.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import type { ChainStore } from '../../sync/chain-store.ts';
import { BYTES_PER_SECOND, RECORD_QUESTION_BYTES } from '../../sync/history-server.ts';
import type { RecordServer } from '../../sync/record-server.ts';
import {
  type Link,
  type RecordRequest,
  VISIT_PART_BYTES,
  type VisitAnswer,
  type VisitQuestion,
} from './visit-messages.ts';

/**
 * The rate limit, in answers per second, that the keys of the newest epoch's members and of expected new members share.
 */
const MEMBERS_PER_SECOND = 100;
/** The answers a second for all other keys, divided among their networks. */
const OTHERS_PER_SECOND = 20;
/**
 * The most epoch changes (a definition and its handover each) in one answer. The limit is low because the requester
 * verifies them all without yielding.
 */
const LINKS_MAX = 8;

/** Options of `VisitServer`. */
export interface VisitServerOptions {
  readonly node: ClusterNode;
  readonly chain: ChainStore;
  readonly records: RecordServer;
  /** The next definition with the handover that leads to it, once this member has both. */
  readonly pending: () => Link | undefined;
  /** The definition with which the present epoch has ended. This member may still lack the handover. */
  readonly successor: () => ClusterDefinition | undefined;
  /** The newest definition that is known to have taken effect. */
  readonly newest: () => ClusterDefinition;
  /** Whether this key belongs to a member of a proposed definition that has a quorum's votes or approvals. */
  readonly isExpected: (key: Uint8Array) => boolean;
}

/** A member that fetches parts of the record. */
interface Fetcher {
  readonly rate: TokenBucket;
  /** An answer that is too long for one response, kept until the member asks for the next part, at offset `at`. */
  unfinished?: { readonly request: string; readonly at: number; readonly bytes: Uint8Array } | undefined;
}

/**
 * Answers visits: requests from members that are in another epoch, and so have no regular connection. A visitor gets
 * the definitions and handovers after an epoch if its key belongs to that epoch, the next or the newest. Only keys of
 * the newest epoch get record entries and messages, since retired keys may have leaked. An unknown key that names no
 * known definition gets no answer.
 */
export class VisitServer {
  readonly #options: VisitServerOptions;
  readonly #memberRate = new FairRate(MEMBERS_PER_SECOND);
  readonly #otherRate = new FairRate(OTHERS_PER_SECOND);
  readonly #fetchers = new Map<string, Fetcher>();

  constructor(options: VisitServerOptions) {
    this.#options = options;
  }

  /** Returns undefined if the visitor must try again later. @throws QuorumcastError if the disk fails */
  async answer(key: Uint8Array, question: VisitQuestion, network: string): Promise<VisitAnswer | undefined> {
    const { node, successor, newest, isExpected } = this.#options;
    const { definition } = node.current;
    // A member that is catching up knows that the keys of its own epoch may be retired.
    const member = node.current.isRetired
      ? newest().memberWithKey(key)
      : (successor()?.memberWithKey(key) ?? definition.memberWithKey(key));
    const isKnown = member !== undefined || isExpected(key);
    const nowMs = node.ports.clock.nowMs();
    if (!(isKnown ? this.#memberRate.admits(toHex(key), nowMs) : this.#otherRate.admits(network, nowMs)))
      return undefined;
    const { epoch } = definition;
    if ('record' in question) return member && this.#part(member.name, question.record, question.at);
    const before = this.#definition(question.after);
    if (before === undefined) return isKnown ? { epoch } : undefined;
    const links = this.#linksAfter(before);
    const mayRead = isKnown || [before, links[0]?.definition].some((one) => one?.memberWithKey(key));
    if (!mayRead) return { epoch };
    let bytes = 0;
    const texts = links
      .map((link) => ({
        definition: JSON.stringify(link.definition),
        handover: formatHandover(link.handover),
      }))
      .filter((text, at) => {
        bytes += text.definition.length + text.handover.length;
        return at === 0 || bytes <= VISIT_PART_BYTES;
      });
    return {
      epoch,
      before: question.isNew ? JSON.stringify(before) : undefined,
      links: texts,
    };
  }

  #definition(digest: string): ClusterDefinition | undefined {
    const { chain } = this.#options;
    if (chain.definition(digest) === undefined) chain.loadAll();
    return chain.definition(digest);
  }

  #linksAfter(before: ClusterDefinition): readonly Link[] {
    const { chain, pending } = this.#options;
    const later = chain.definitions.filter(({ epoch }) => epoch > before.epoch).toReversed();
    const links: Link[] = [];
    for (const definition of later.slice(0, LINKS_MAX)) {
      const handover = chain.handoverTo(definition.digest);
      if (handover?.streams === undefined) break;
      links.push({ definition, handover });
    }
    const last = pending();
    return last?.definition.epoch === before.epoch + links.length + 1 ? [...links, last] : links;
  }

  /**
   * Answers a request for record data, from byte offset `at` of the answer. Returns undefined if the member is over its
   * rate limit, which is as high as for the same requests over a regular connection.
   */
  async #part(name: string, request: RecordRequest, at: number): Promise<VisitAnswer | undefined> {
    const { node, records } = this.#options;
    const { clock } = node.ports;
    const { epoch, digest } = node.current.definition;
    const fetcher = this.#fetchers.get(name) ?? { rate: new TokenBucket(BYTES_PER_SECOND) };
    this.#fetchers.set(name, fetcher);
    const { rate, unfinished } = fetcher;
    const text = JSON.stringify(request);
    let bytes = unfinished?.request === text && unfinished.at === at ? unfinished.bytes : undefined;
    if (bytes === undefined) {
      if (rate.isOver(clock.nowMs())) return undefined;
      rate.spend(RECORD_QUESTION_BYTES, clock.nowMs());
      bytes = await records.answer(name, { id: 0, epoch: toHex(digest), request });
      if (bytes === undefined) return { epoch };
      rate.spend(Math.max(0, bytes.length - RECORD_QUESTION_BYTES), clock.nowMs());
    }
    const until = at + VISIT_PART_BYTES;
    fetcher.unfinished = until < bytes.length ? { request: text, at: until, bytes } : undefined;
    const part = Buffer.from(bytes.subarray(at, until)).toString('base64');
    return { epoch, part: { total: bytes.length, bytes: part } };
  }
}
