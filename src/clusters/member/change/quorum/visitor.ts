import { bytesEqual, toHex } from '../../../../base/bytes.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { verifyBytes } from '../../../../host/signatures/signature.ts';
import type { NodeClock } from '../../../../node/clock.ts';
import { handoverCounts } from '../../../../proof/handover.ts';
import { parseSuccessor } from '../../../host/membership/definition/approvals.ts';
import type { ClusterDefinition, ClusterMember } from '../../../host/membership/definition/definition.ts';
import type { Identity } from '../../../host/membership/identity/identity.ts';
import type { VisitPort } from '../../epochs/internals.ts';
import { handoverIn, withValidSignatures } from '../../sync/chain-download.ts';
import { definitionIn } from '../../sync/history-messages.ts';
import {
  encodeChangeVisit,
  type Link,
  type RecordRequest,
  VISIT_PART_BYTES,
  type VisitAnswer,
  type VisitQuestion,
  visitAnswerIn,
} from './visit-messages.ts';

/** The longest wait for one answer. */
const VISIT_MS = 5_000;

/** An answer, and whether the responder has authenticated with the key that this node knows for that member. */
type Reply = VisitAnswer & { readonly isProven: boolean };

/**
 * Asks members of any epoch for what this member has missed, and verifies the links that they send. No member is trusted.
 *
 * What can be verified is taken from any responder, since a member may have a new key by now. What it only says, that it has
 * begun an epoch or lacks a part of the record, counts only with the key that this member knows.
 */
export class Visitor {
  readonly #port: VisitPort | undefined;
  readonly #clock: NodeClock;
  /** Ends each visit that is under way. */
  readonly #open = new Set<() => void>();
  #isStopped = false;

  constructor(port: VisitPort | undefined, clock: NodeClock) {
    this.#port = port;
    this.#clock = clock;
  }

  /** Closes all visits, and opens no further ones. */
  stop(): void {
    this.#isStopped = true;
    for (const end of [...this.#open]) end();
  }

  /**
   * Asks a member for its newest epoch, and for the links (steps in the chain of cluster definitions) after `last`.
   * Returns the links up to the first invalid one; undefined if the member does not answer.
   */
  async linksAfter(
    last: ClusterDefinition,
    member: ClusterMember,
    identity: Identity,
  ): Promise<{ readonly epoch: number | undefined; readonly links: readonly Link[] } | undefined> {
    const answer = await this.#ask(member, identity, { after: toHex(last.digest) });
    return (
      answer && {
        epoch: answer.isProven ? answer.epoch : undefined,
        links: verifiedLinks(last, answer.links ?? []),
      }
    );
  }

  /** For a new member: returns the definition with this digest and the links after it; undefined if the member does not send it. */
  async linksFrom(
    digest: Uint8Array,
    member: ClusterMember,
    identity: Identity,
  ): Promise<{ readonly before: ClusterDefinition; readonly links: readonly Link[] } | undefined> {
    const answer = await this.#ask(member, identity, { after: toHex(digest), isNew: true });
    const before = definitionIn(Buffer.from(answer?.before ?? ''), digest);
    return before && { before, links: verifiedLinks(before, answer?.links ?? []) };
  }

  /** Returns the unverified answer to a request about the record, without `bytes` if the member lacks it. Undefined if the member is silent, or once `isOver`. */
  async record(
    request: RecordRequest,
    bytesMax: number,
    member: ClusterMember,
    identity: Identity,
    isOver: () => boolean,
  ): Promise<{ readonly bytes?: Uint8Array; readonly isProven: boolean } | undefined> {
    const parts: Uint8Array[] = [];
    let isProven = true;
    for (let at = 0; ; at += VISIT_PART_BYTES) {
      const answer = await this.#ask(member, identity, { record: request, at });
      if (answer === undefined || isOver()) return undefined;
      isProven &&= answer.isProven;
      if (answer.part === undefined || answer.part.total > bytesMax) return { isProven };
      parts.push(Buffer.from(answer.part.bytes, 'base64').subarray(0, VISIT_PART_BYTES));
      if (at + VISIT_PART_BYTES >= answer.part.total)
        return { bytes: new Uint8Array(Buffer.concat(parts)), isProven };
    }
  }

  #ask(member: ClusterMember, identity: Identity, question: VisitQuestion): Promise<Reply | undefined> {
    const port = this.#port;
    if (port === undefined || this.#isStopped) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const aborting = new AbortController();
      const end = (sent?: Awaited<ReturnType<VisitPort['ask']>>): void => {
        cancel();
        this.#open.delete(end);
        aborting.abort();
        const answer = sent && visitAnswerIn('unproven' in sent ? sent.unproven : sent);
        resolve(sent && answer && { ...answer, isProven: !('unproven' in sent) });
      };
      const cancel = this.#clock.after(VISIT_MS, () => end());
      this.#open.add(end);
      port.ask(member, identity, encodeChangeVisit(question), aborting.signal).then(end, () => end());
    });
  }
}

/** Verifies each link with the keys of the epoch before it, and stops at the first invalid one. */
function verifiedLinks(last: ClusterDefinition, texts: NonNullable<VisitAnswer['links']>): readonly Link[] {
  const links: Link[] = [];
  for (const text of texts) {
    const before = links.at(-1)?.definition ?? last;
    const parsed = handoverIn(text.handover);
    const definition = successorIn(text.definition, before);
    if (
      parsed?.streams === undefined ||
      definition === undefined ||
      !bytesEqual(parsed.next, definition.digest)
    )
      break;
    const handover = withValidSignatures(parsed, before);
    if (!handoverCounts(verifyBytes, handover, before, definition)) break;
    links.push({ definition, handover });
  }
  return links;
}

function successorIn(text: string, before: ClusterDefinition): ClusterDefinition | undefined {
  try {
    return parseSuccessor(before, text, 'the answer of a peer');
  } catch (error) {
    if (error instanceof QuorumcastError) return undefined;
    throw error;
  }
}
