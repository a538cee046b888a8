import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { Node } from '../../../node/node.ts';
import { textOf } from '../executor/model/refusal.ts';
import type { LoggedLines, Outcome, QueryOutput, RefusedCommand } from '../executor/model/steps.ts';

const LINES_PER_SECOND = 25;
/** The most characters that are logged of a refused command, and of the message of its refusal. */
const TEXT_LENGTH_MAX = 1_000;

/**
 * Passes to the member's log the lines of `context.log`, the refusals of commands that came through this member, and what
 * queries log and throw. Each kind has its own bounded rate, because others decide how often the rules run.
 */
export class RulesLog {
  readonly #node: Node;
  readonly #machine: string;
  readonly #lines = new LineBudget();
  readonly #refusals = new LineBudget();
  readonly #queryBudgets = { text: new LineBudget(), exception: new LineBudget() };

  constructor(node: Node, machine: string) {
    this.#node = node;
    this.#machine = machine;
  }

  write({ lines, dropped }: LoggedLines, index: number): void {
    const nowMs = this.#nowMs();
    for (const text of lines) {
      const before = this.#lines.admit(nowMs);
      if (before) this.#node.reporter.rulesLogged({ machine: this.#machine, index, text, ...before });
    }
    this.#lines.dropped += dropped;
  }

  refused({ from, command }: RefusedCommand, outcome: Outcome, index: number): void {
    if (outcome.accepted) return;
    const before = this.#refusals.admit(this.#nowMs());
    if (before === undefined) return;
    const { code, error } = outcome;
    this.#node.reporter.rulesRefused({
      machine: this.#machine,
      index,
      from,
      command: command.slice(0, TEXT_LENGTH_MAX),
      code,
      message: String(textOf(error)).slice(0, TEXT_LENGTH_MAX),
      ...before,
    });
  }

  queried({ query, client, logged, exception }: QueryOutput): void {
    const write = (kind: 'text' | 'exception', text: string): void => {
      const before = this.#queryBudgets[kind].admit(this.#nowMs());
      if (before === undefined) return;
      const fields = { machine: this.#machine, query, ...(client !== undefined && { client }) };
      this.#node.reporter.rulesQueried({ ...fields, [kind]: text, ...before });
    };
    for (const text of logged?.lines ?? []) write('text', text);
    this.#queryBudgets.text.dropped += logged?.dropped ?? 0;
    if (exception === undefined) return;
    // The place in the source is at the end.
    const half = TEXT_LENGTH_MAX / 2;
    const isLong = exception.length > TEXT_LENGTH_MAX;
    write('exception', isLong ? `${exception.slice(0, half - 3)}...${exception.slice(-half)}` : exception);
  }

  #nowMs(): number {
    const { clock } = this.#node.ports;
    return (clock.rateMs ?? clock.nowMs)();
  }
}

class LineBudget {
  readonly #bucket = new TokenBucket(LINES_PER_SECOND);
  /** The number of lines dropped since the last one that was written. */
  dropped = 0;

  /**
   * Applies the rate limit to one line. Returns undefined if the line must be dropped, and otherwise the number of
   * lines that were dropped before it, if any.
   */
  admit(nowMs: number): { readonly dropped?: number } | undefined {
    if (this.#bucket.isOver(nowMs)) {
      this.dropped += 1;
      return undefined;
    }
    this.#bucket.spend(1, nowMs);
    const { dropped } = this;
    this.dropped = 0;
    return dropped > 0 ? { dropped } : {};
  }
}
