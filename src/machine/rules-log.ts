import { TokenBucket } from '../node/engine/token-bucket.ts';
import type { Node } from '../node/node.ts';
import type { LoggedLines } from './executor/steps.ts';

const LINES_PER_SECOND = 25;

/** Passes the lines of `context.log` to the member's log, at a bounded rate: other members decide how often the rules run. */
export class RulesLog {
  readonly #node: Node;
  readonly #machine: string;
  readonly #budget = new TokenBucket(LINES_PER_SECOND);
  /** The number of lines dropped since the last one that was written. */
  #dropped = 0;

  constructor(node: Node, machine: string) {
    this.#node = node;
    this.#machine = machine;
  }

  write({ lines, dropped }: LoggedLines, index: number): void {
    const { ports, reporter } = this.#node;
    const nowMs = (ports.clock.rateMs ?? ports.clock.nowMs)();
    for (const text of lines) {
      if (this.#budget.isOver(nowMs)) {
        this.#dropped += 1;
        continue;
      }
      this.#budget.spend(1, nowMs);
      const before = this.#dropped > 0 && { dropped: this.#dropped };
      this.#dropped = 0;
      reporter.rulesLogged({ machine: this.#machine, index, text, ...before });
    }
    this.#dropped += dropped;
  }
}
