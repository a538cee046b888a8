import type { ClosingMessage } from '../../base/codec/message.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';

/**
 * Decides when a member may send its END, the last message of its stream in an epoch. After an END a member
 * sends no marks and cannot trim its log, so it first waits until no correct member has messages left.
 *
 * A member sends CLOSED when its own messages are delivered, and ALL-CLOSED when every member has closed.
 * ALL-CLOSED is amplified like Bracha's READY, so if one correct member ends, all do. See "Bounded logs" in
 * `src/clusters/member/epochs/README.md`.
 */
export class Closing {
  readonly #committee: Committee;
  readonly #self: NodeId;
  readonly #hasEnded: (member: NodeId) => boolean;
  /**
   * The members that have announced that they have no more messages in this epoch (CLOSED), and those that have
   * announced that no member has any (ALL-CLOSED). Both sets can include this member.
   */
  readonly #closed = new Set<NodeId>();
  readonly #allClosed = new Set<NodeId>();

  /**
   * `hasEnded` tells whether a member's END is decided here. An END counts as both
   * CLOSED and ALL-CLOSED, because it follows them.
   */
  constructor(committee: Committee, self: NodeId, hasEnded: (member: NodeId) => boolean) {
    this.#committee = committee;
    this.#self = self;
    this.#hasEnded = hasEnded;
  }

  /** Records a peer's CLOSED (it has no more messages in this epoch) or ALL-CLOSED (no member has any). */
  heard(from: NodeId, kind: 'closed' | 'all-closed'): void {
    (kind === 'closed' ? this.#closed : this.#allClosed).add(from);
  }

  /** Whether the given member has declared, by CLOSED or END, that it has no more messages in this epoch. */
  isClosed(member: NodeId): boolean {
    return this.#closed.has(member) || this.#hasEnded(member);
  }

  /** The CLOSED and ALL-CLOSED messages that this member has sent so far, to be repeated on a new link. */
  get said(): readonly ClosingMessage[] {
    const said: ClosingMessage[] = [];
    if (this.#closed.has(this.#self)) said.push({ kind: 'closed' });
    if (this.#allClosed.has(this.#self)) said.push({ kind: 'all-closed' });
    return said;
  }

  /**
   * Returns the CLOSED and ALL-CLOSED messages that this member must now send. Call it only once all of this member's
   * own messages are delivered here.
   */
  advance(givenUp: readonly NodeId[]): readonly ClosingMessage[] {
    const { ids, quorums } = this.#committee;
    const before = this.said.length;
    this.#closed.add(this.#self);
    const isComplete = ids.every((id) => givenUp.includes(id) || this.isClosed(id));
    if (isComplete || this.#allClosed.size >= quorums.amplify) this.#allClosed.add(this.#self);
    return this.said.slice(before);
  }

  /** Whether this member may send its END. */
  get mayEnd(): boolean {
    const { ids, quorums } = this.#committee;
    const ready = ids.filter((id) => this.#allClosed.has(id) || this.#hasEnded(id));
    return this.#allClosed.has(this.#self) && ready.length >= quorums.deliver;
  }
}
