import { bytesEqual, toHex } from '../../../base/bytes.ts';
import type { FrameCursor } from '../../../base/codec/frame-cursor.ts';
import { markOf } from '../../../base/codec/mark.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { PayloadHasher } from '../../../base/crypto/digest.ts';
import type { TraceEvent } from '../../../lab/simulator/event.ts';
import type { Statement } from '../../../protocol/member/effect.ts';

const STATEMENTS: readonly Statement[] = ['initial', 'echo', 'ready'];
const DIGEST_BYTES = 32;

/** Remembers the votes that correct members sent. A member must never contradict them, even after a restart. */
export class Witness {
  readonly #committee: Committee;
  readonly #hasher: PayloadHasher;
  readonly #tell: (event: TraceEvent) => void;
  /** By member, kind of vote and instance: the digest that the member last voted for. */
  readonly #said = new Map<number, Uint8Array>();
  /** By member and ordering round: the instance in which the member sent its mark for that round. */
  readonly #marked = new Map<number, number>();

  constructor(committee: Committee, hasher: PayloadHasher, tell: (event: TraceEvent) => void) {
    this.#committee = committee;
    this.#hasher = hasher;
    this.#tell = tell;
  }

  /** Records the current message of `cursor`, which `from` is sending. */
  hear(from: NodeId, cursor: FrameCursor, t: number): void {
    const { vote } = cursor;
    if (vote !== undefined) {
      const { kind, sender, instance, bytes, at } = vote;
      if (kind !== 'done') this.#say(t, from, kind, sender, instance, bytes.subarray(at, at + DIGEST_BYTES));
      return;
    }
    const message = cursor.message();
    if (message?.kind !== 'instance') return;
    const { sender, instance, body } = message;
    // From another member than the sender, this message only states a length.
    if (body.kind === 'dispersal' && sender === from)
      this.#say(t, from, 'initial', sender, instance, body.digest);
    if (body.kind !== 'initial') return;
    this.#say(t, from, 'initial', sender, instance, this.#hasher.digest(sender, instance, body.payload));
    if (sender === from) this.#mark(t, from, instance, body.payload);
  }

  #say(
    t: number,
    node: NodeId,
    statement: Statement,
    sender: NodeId,
    instance: number,
    digest: Uint8Array,
  ): void {
    const { n } = this.#committee;
    const key = ((instance * STATEMENTS.length + STATEMENTS.indexOf(statement)) * n + node) * n + sender;
    const before = this.#said.get(key);
    if (before !== undefined && bytesEqual(before, digest)) return;
    this.#said.set(key, digest);
    this.#tell({ e: 'say', t, node, statement, sender, instance, digest: toHex(digest) });
  }

  /** Checks that a member sends only one mark for each round of the total order. */
  #mark(t: number, node: NodeId, instance: number, payload: Uint8Array): void {
    const round = markOf(payload, this.#committee.n)?.round;
    if (round === undefined) return;
    const key = round * this.#committee.n + node;
    const before = this.#marked.get(key) ?? instance;
    this.#marked.set(key, before);
    if (before === instance) return;
    const note = `it marks round ${round} in its instances ${before} and ${instance}`;
    this.#tell({ e: 'broken', t, node, note });
  }
}
