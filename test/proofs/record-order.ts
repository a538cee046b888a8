import type { Committee, NodeId } from '../../src/base/committee/committee.ts';
import { UnanimousCommittee } from '../../src/base/committee/thresholds.ts';
import { type NodesOptions, runNodes } from '../../src/clusters/lab/virtual/run.ts';
import type { Mark, OrderOptions, TotalOrder } from '../../src/protocol/order/total-order.ts';
import type { OrderVersion } from '../../src/protocol/order/versions.ts';
import { playOrder } from '../protocol/order/ideal-streams.ts';
import { PLOTS } from '../protocol/order/plots.ts';
import type { Recording } from './checker.ts';
import type { Code, UnanimousMembers } from './code.ts';

/** The versions that the specification describes. */
export const PROVED_VERSIONS: readonly OrderVersion[] = [1, 2, 5, 6, 7, 8, 9];

/** A mark in the form of the specification. */
interface PlacedMark {
  readonly round: number;
  readonly author: number;
  readonly place: number;
  readonly seen: readonly number[];
  readonly expected: readonly number[];
  readonly names: string | undefined;
}

/** A correct member signs a handover, or switches to its successor. */
export interface HandoverAct {
  readonly member: number;
  readonly isSwitch: boolean;
  readonly successor: string;
  /** All that the handover states, without signatures. */
  readonly content: string;
}

/** A step of the specification, or the moment at which the member has made a mark. */
type Event =
  | { readonly step: unknown; readonly at?: number; readonly cutRound?: number; readonly derived?: object }
  | { readonly made: Mark; readonly at?: number };

/** The assumptions about time under which a run is checked: the fields of `History` in `proofs/Spec/Timing.lean`. */
export type Timing = Readonly<
  Record<'horizon' | 'stable' | 'delay' | 'pause' | 'shortest' | 'ceiling', number>
>;

/** One `TotalOrder`. A member gets a new one when it restarts or skips. */
interface Life {
  readonly self: NodeId;
  /** The round of the checkpoint from which it continues; 0 for none. */
  readonly fromRound: number;
  readonly events: Event[];
  /** What it derives before its first cut. */
  derived?: object;
  /** The marks that it was given. */
  readonly marks: { readonly mark: PlacedMark; readonly isDelivered: boolean }[];
}

/** Records all orders of a run, which must come from `make`. */
export class OrderRecorder {
  readonly #lives: Life[] = [];
  readonly #code: Pick<Code, 'TotalOrder'>;
  /** By member: its newest order. */
  readonly #orders = new Map<number, TotalOrder>();
  readonly #acts: object[] = [];
  /** By the content of a handover: the last cut of the member that was the first to act on that handover. */
  readonly #lastCuts = new Map<string, object>();
  /** The sender and the instance of each delivered message. */
  readonly #messages = new Map<string, readonly [number, number]>();
  readonly #clock: (() => number) | undefined;
  #committee: Committee | undefined;

  /** With a `clock`, which must return a later time at each call, it records each step as it happens, with its time. */
  constructor(code: Pick<Code, 'TotalOrder'>, clock?: () => number) {
    this.#code = code;
    this.#clock = clock;
  }

  readonly make = (options: OrderOptions): TotalOrder => {
    const { committee, self, from } = options;
    const life: Life = { self, fromRound: from?.round ?? 0, events: [], marks: [] };
    this.#committee = committee;
    this.#lives.push(life);
    let move = from === undefined ? 'take' : 'resume';
    let round = Math.max(1, life.fromRound);

    const record = (event: Event): void => void life.events.push({ ...event, at: this.#clock?.() });
    const recordProgress = (): void => {
      record({ step: { [move]: { taken: committee.ids.map((id) => order.next(id) - 1) } } });
      move = 'take';
      for (; round < order.round; round += 1) record({ step: 'advance' });
    };
    const recordDelivery = (sender: NodeId, instance: number, messages: boolean): void => {
      if (this.#clock === undefined) return;
      if (messages) this.#messages.set(`${sender} ${instance}`, [sender, instance]);
      // A member has resumed only once it has all that the marks of its checkpoint have seen.
      const isHere = (last: number, of: number): boolean => last < order.next(committee.member(of));
      if (from === undefined || from.marks.every(({ vote }) => vote.seen.every(isHere))) recordProgress();
    };
    const recordMark = (
      author: NodeId,
      place: number,
      mark: Mark | undefined,
      isDelivered: boolean,
    ): void => {
      if (mark !== undefined) life.marks.push({ mark: placed(mark, author, place), isDelivered });
    };
    const derive = (): object => {
      const period = committee.n * (committee.n - order.resting.length);
      const leaders = Array.from({ length: period }, (_, at) => order.leader(at));
      const resting = order.resting.map(({ member }) => member);
      return { leaders, resting, checkpoint: JSON.stringify(order.checkpoint()), successor: order.successor };
    };
    const onCut = (): void => {
      const { round: cutRound, cut: upTo } = order.decided;
      recordProgress();
      record({ step: { decide: { cut: { round: cutRound, upTo } } }, cutRound, derived: derive() });
    };

    const order: TotalOrder = new (class extends this.#code.TotalOrder {
      override deliver(sender: NodeId, instance: number, mark: Mark | undefined, messages: boolean) {
        recordMark(sender, instance, mark, true);
        const cuts = super.deliver(sender, instance, mark, messages);
        recordDelivery(sender, instance, messages);
        return cuts;
      }
      override hear(sender: NodeId, instance: number, mark: Mark | undefined, messages: boolean) {
        recordMark(sender, instance, mark, false);
        const cuts = super.hear(sender, instance, mark, messages);
        if (cuts.length > 0) recordDelivery(sender, instance, false);
        return cuts;
      }
      override mark(next?: string): Mark {
        recordProgress();
        const made = super.mark(next);
        record({ made });
        return made;
      }
    })({ ...options, onCut });
    life.derived = derive();
    this.#orders.set(self, order);
    return order;
  };

  /** The successor at which this member's newest order has ended, if it has ended. */
  successorAt(member: number): string | undefined {
    return this.#orders.get(member)?.successor;
  }

  /** Call this at the moment of the act. A real handover counts messages, so the cut is taken from the member's order. */
  recordAct({ member, isSwitch, successor, content }: HandoverAct): void {
    const { round = 0, cut: upTo = [] } = this.#orders.get(member)?.decided ?? {};
    const last = this.#lastCuts.get(content) ?? { round, upTo };
    this.#lastCuts.set(content, last);
    this.#acts.push({ member, isSwitch, handover: { last, successor }, content });
  }

  /** `isScripted`: a test has made up the marks, so the recorded members need not explain them. `timing` needs a clock. */
  recording(label: string, faulty: readonly number[], isScripted = false, timing?: Timing): Recording {
    const lives = this.#lives.filter(({ self }) => !faulty.includes(self));
    const marks = marksOf(lives, faulty);
    /** By round: the steps of the first member that made this cut, and the number of its cuts. */
    const histories = new Map([[0, { steps: [] as unknown[], cuts: 0 }]]);
    const derived = new Set<string>();
    const sent = marks.map(() => 0);
    const timedLives: { member: number; times: unknown[] }[] = [];
    const members = lives.map((life) => {
      const times = [];
      timedLives.push({ member: life.self, times });
      const indexOf = (made: Mark): number =>
        marks.findIndex((mark) => isSame(mark, placed(made, life.self, mark.place)));
      const history = histories.get(life.fromRound);
      if (history === undefined) throw new Error(`${label}: no correct member cut round ${life.fromRound}`);
      const steps = [...history.steps];
      let { cuts } = history;
      derived.add(JSON.stringify({ cuts, ...life.derived }));
      for (const [position, event] of life.events.entries()) {
        if ('made' in event) {
          // A node acts on its own mark at once, but sends it only when that turn is durable. If the mark never left, a
          // crash has undone that turn and all later ones, unless a later mark has taken its place.
          const index = indexOf(event.made);
          if (index >= 0) sent[index] = event.at;
          else if (!life.events.slice(position).some((later) => 'made' in later && indexOf(later.made) >= 0))
            break;
          continue;
        }
        steps.push(event.step);
        times.push(event.at);
        if (event.cutRound === undefined) continue;
        cuts += 1;
        derived.add(JSON.stringify({ cuts, ...event.derived }));
        if (!histories.has(event.cutRound)) histories.set(event.cutRound, { steps: [...steps], cuts });
      }
      return steps;
    });
    const unanimous = this.#committee instanceof UnanimousCommittee;
    const committee = { n: this.#committee?.n, f: this.#committee?.f, faulty, unanimous };
    const order = {
      committee,
      marks,
      derived: [...derived].map((text) => JSON.parse(text)),
      members,
      isScripted,
      acts: this.#acts,
      times:
        timing === undefined
          ? null
          : { ...timing, lives: timedLives, sent, messages: [...this.#messages.values()] },
    };
    return { label, run: { order: withNumberedDigests(order) } };
  }
}

/** The specification takes digests for numbers. Replaces each digest by its rank among the digests of the run. */
function withNumberedDigests(run: object): object {
  const isDigest = (key: string): boolean => key === 'names' || key === 'successor';
  const digests = new Set<string>();
  const text = JSON.stringify(run, (key, value) => {
    if (isDigest(key) && value !== undefined) digests.add(value);
    return value;
  });
  if (digests.size === 0) return run;
  const ranked = [...digests].sort();
  return JSON.parse(text, (key, value) => (isDigest(key) ? ranked.indexOf(value) : value));
}

function placed({ round, seen, expected = [], next }: Mark, author: number, place: number): PlacedMark {
  return { round, author, place, seen: seen.with(author, place), expected, names: next };
}

function isSame(a: PlacedMark, b: PlacedMark): boolean {
  return (
    a.round === b.round && a.author === b.author && a.seen.every((instance, at) => instance === b.seen[at])
  );
}

/**
 * `Run.marks` of the specification: all marks that a correct member has sent or has found in its log after a restart, and the
 * delivered marks of liars whose rounds rise. A logged mark is binding, but is never sent if the epoch ends first.
 */
function marksOf(lives: readonly Life[], faulty: readonly number[]): PlacedMark[] {
  const distinct = new Map<string, PlacedMark>();
  for (const { self, marks, events } of lives) {
    const isMadeInThisLife = ({ author, round }: PlacedMark): boolean =>
      author === self && events.some((event) => 'made' in event && event.made.round === round);
    for (const { mark, isDelivered } of marks)
      if (isDelivered || (!faulty.includes(mark.author) && !isMadeInThisLife(mark)))
        distinct.set(JSON.stringify(mark), mark);
  }
  const highest: number[] = [];
  return [...distinct.values()]
    .sort((a, b) => a.place - b.place)
    .filter(({ author, round }) => {
      if (!faulty.includes(author)) return true;
      if (round <= (highest[author] ?? 0)) return false;
      highest[author] = round;
      return true;
    });
}

/** Runs the order alone, with liars and with members that continue from checkpoints. */
export function recordOrder(
  code: Code,
  seed: number,
  version: OrderVersion,
  unanimous?: UnanimousMembers,
): Recording {
  const recorder = new OrderRecorder(code);
  const { liars } = playOrder(seed, { version, unanimous, make: recorder.make });
  return recorder.recording(`seed ${seed}, version ${version}`, liars);
}

/** Runs a script of marks that random runs do not produce. */
export function recordPlot(code: Code, plot: keyof typeof PLOTS, faulty: readonly number[]): Recording {
  const recorder = new OrderRecorder(code);
  PLOTS[plot](recorder.make);
  return recorder.recording(plot, faulty, true);
}

/** Runs whole nodes with their logs on virtual disks. `resumptions`: how often a correct node continued from a checkpoint. */
export async function recordNodes(code: Code, label: string, options: NodesOptions) {
  const { faulty } = options.scenario;
  const recorder = new OrderRecorder(code);
  let resumptions = 0;
  let skips = 0;
  const { ends: crashes } = await runNodes({
    ...options,
    observe: ({ e }) => {
      if (e === 'skip') skips += 1;
    },
    makeOrder: (given) => {
      if ((given.from?.round ?? 0) > 0 && !faulty.includes(given.self)) resumptions += 1;
      return recorder.make(given);
    },
  });
  return { ...recorder.recording(label, faulty), crashes, resumptions, skips };
}
