import { copyBytes } from '../../../base/bytes.ts';
import type { NodeId } from '../../../base/committee/committee.ts';

/** The INITIAL of a mark. */
export interface DeferredMark {
  readonly sender: NodeId;
  readonly instance: number;
  readonly round: number;
  readonly payload: Uint8Array;
}

const NONE: readonly DeferredMark[] = [];

/** INITIALs of marks that wait until their round is near. For the protocol they are still on a slow link. */
export class DeferredMarks {
  readonly #window: number;
  /** By sender, and by the instance's place in the window. */
  readonly #held = new Map<NodeId, Map<number, DeferredMark>>();
  /** No mark here is of an earlier round. */
  #lowest: number | undefined;

  constructor(window: number) {
    this.#window = window;
  }

  /**
   * Keeps a copy, and at most a window of each sender: a correct one sends an instance only after this member has delivered the
   * one a window before it.
   */
  add(mark: DeferredMark): void {
    const held = this.#held.get(mark.sender) ?? new Map<number, DeferredMark>();
    this.#held.set(mark.sender, held);
    const place = mark.instance % this.#window;
    if ((held.get(place)?.instance ?? 0) >= mark.instance) return;
    held.set(place, { ...mark, payload: copyBytes(mark.payload) });
    this.#lowest = Math.min(mark.round, this.#lowest ?? mark.round);
  }

  /** Whether `take` may return any. */
  isDue(round: number): boolean {
    return this.#lowest !== undefined && this.#lowest <= round;
  }

  /** Removes and returns the marks up to this round. */
  take(round: number): readonly DeferredMark[] {
    if (!this.isDue(round)) return NONE;
    const due: DeferredMark[] = [];
    this.#lowest = undefined;
    for (const held of this.#held.values())
      for (const [place, mark] of held) {
        if (mark.round > round) this.#lowest = Math.min(mark.round, this.#lowest ?? mark.round);
        else {
          held.delete(place);
          due.push(mark);
        }
      }
    return due;
  }
}
