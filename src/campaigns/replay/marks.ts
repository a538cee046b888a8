import type { EncodedMark } from '../../base/codec/mark.ts';
import { markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import type { EngineHooks } from '../../node/engine/assemble.ts';
import type { Envelope, Epoch } from './envelopes.ts';
import type { Replayer } from './replayer.ts';

/** Lets a `Replayer` put marks into the stream of the liar's node, beside the true ones or in their place. */
export class MarkReplayer {
  readonly #replayer: Replayer;
  #broadcast: ((mark: EncodedMark) => void) | undefined;

  constructor(replayer: Replayer) {
    this.#replayer = replayer;
  }

  /** Returns the hook for the liar's node. */
  marking(epoch: () => Epoch): NonNullable<EngineHooks['marking']> {
    return (honest) => {
      this.#broadcast = (mark) => honest.mark(mark);
      return markingBy(honest, (mark) => {
        const truth: Envelope = { carrier: 'mark', topic: '', message: mark, epoch: epoch() };
        const sent = this.#replayer.instead(truth);
        if (sent === truth) honest.mark(mark);
        else if (sent !== undefined) this.send(sent);
      });
    };
  }

  /** Broadcasts a mark if it can be encoded for its epoch. Any other would only stop the liar's own node. */
  send({ message, epoch }: Envelope): boolean {
    const mark = message as EncodedMark;
    const { round, decided, ordered = 0, seen, expected = seen, next } = mark;
    const isVector = (list: unknown): boolean => Array.isArray(list) && list.length === epoch.committee.n;
    if (this.#broadcast === undefined || !isVector(seen) || !isVector(expected)) return false;
    const areCounts = [round - 1, decided, ordered, ...seen, ...expected].every(
      (count) => Number.isSafeInteger(count) && count >= 0,
    );
    if (!areCounts || (next !== undefined && (!/^[0-9a-f]{64}$/.test(next) || mark.expected))) return false;
    this.#broadcast(mark);
    return true;
  }
}
