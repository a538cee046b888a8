import type { NodeId } from '../committee/index.ts';
import {
  type AttackerFactory,
  type CrashPoint,
  checkContext,
  FaultInjector,
  Judge,
  type RunDecision,
  type RunResult,
  type Scenario,
  STRATEGIES,
  type Strike,
  type TraceEvent,
} from '../simulator/index.ts';
import { World } from './world.ts';

/** Steps of the first phase at most, for each message and pair of members: enough for every broadcast several times over. */
const STEPS_PER_MESSAGE = 60;
/** Times that an attacker may act in a run. */
const ACTS_MAX = 60;
/** Faults are as frequent in a run as where a step hands over one message. */
const FAULTS_PER_STEP = 2;
/** Ticks in which what is missing has to come once nothing fails any more: ten minutes. */
const PATIENCE_TICKS = 12_000;
/** How many steps there are to a message, and to a tick. */
const BRISK = { submit: 6, tick: 64 };
/** Where logs drop what is old: so that something new is said meanwhile. */
const SLOW = { submit: 24, tick: 12 };
/** Ticks that pass now and then while links are as they are: longer than members wait before they skip anything. */
const PAUSE_TICKS = 70;
/** Steps between two of them at most, for each member. */
const PAUSE_STEPS = 40;
/** A pause comes once in so many steps, where members drop anything. */
const STEPS_PER_PAUSE = 400;
/** Ticks after which operators look whether a member waits for them: it has skipped by then what it may skip by itself. */
const OPERATOR_TICKS = 520;
/** Steps between two ticks at most: more is a storm that never ends. */
const STEPS_PER_TICK = 100_000;

/** How to run whole nodes. */
export interface NodesOptions {
  readonly scenario: Scenario;
  /** What befalls the first process of member 0, its second one, and so on: each in one call to its disk, counted from 1. */
  readonly strikes?: readonly { readonly call: number; readonly how: Strike }[];
  /** Disks say of a sync that it is done, and lose what it was about with the power. What no member can survive. */
  readonly lyingDisks?: boolean;
  /** Controls the liars; default: the strategy that the scenario names. */
  readonly attacker?: AttackerFactory;
  /** Called for every event; with it the run is recorded in full. */
  readonly observe?: (event: TraceEvent) => void;
  /** Ticks in which what is missing has to come once nothing fails any more; default 12,000, which is ten minutes. */
  readonly patienceTicks?: number;
  /** Instead of chance, and of the attacker: these steps, and then a fair completion. */
  readonly replay?: readonly RunDecision[];
}

/** What a run came to. */
export interface NodesResult extends RunResult {
  /** Calls to its disk in the first life of member 0. */
  readonly diskCalls: number;
  /** Processes that ended early. */
  readonly ends: number;
}

/**
 * Runs whole nodes on virtual machines: the engine and the log of a real one, with disks, links and time in memory. First
 * everything may go wrong that the scenario names, then nothing does, and all that was promised must come true. The same options
 * give the same run.
 */
export function runNodes(options: NodesOptions): Promise<NodesResult> {
  return new Run(options).run();
}

class Run {
  readonly #options: NodesOptions;
  readonly #world: World;
  readonly #judge: Judge;
  readonly #faults: FaultInjector;
  readonly #isRecorded: boolean;
  readonly #decisions: RunDecision[] = [];
  #steps = 0;
  #acts = 0;

  constructor(options: NodesOptions) {
    const { scenario, strikes = [], lyingDisks = false, observe, replay } = options;
    this.#options = options;
    this.#isRecorded = observe !== undefined && replay === undefined;
    this.#judge = new Judge({ ...checkContext(scenario), tellsDrops: true });
    this.#world = new World({
      scenario,
      strikes,
      lyingDisks,
      attacker: replay === undefined ? (options.attacker ?? strategyOf(scenario)) : undefined,
      recorded: observe !== undefined,
      observe: (event) => {
        this.#judge.see(event);
        observe?.(event);
      },
    });
    this.#faults = new FaultInjector(this.#world, (decision) => this.#befall(decision));
  }

  async run(): Promise<NodesResult> {
    const world = this.#world;
    for (const machine of world.machines) machine.start();
    const first = world.machines[0]?.process;
    await world.settled();
    // Nobody can be linked before its log is open.
    for (let step = world.pick(); step !== undefined; step = world.pick()) {
      world.apply(step);
      this.#steps += 1;
      if (!world.isSettled) await world.settled();
    }
    if (this.#options.replay === undefined) await this.#unfold();
    else
      for (const step of this.#options.replay) {
        this.#apply(step);
        if (!world.isSettled) await world.settled();
      }
    const quiescent = !this.#judge.violated && (await this.#complete());
    const end: TraceEvent = { e: 'end', t: world.nowMs, quiescent };
    this.#judge.see(end);
    this.#options.observe?.(end);
    const verdicts = this.#judge.verdicts();
    return {
      verdicts,
      quiescent,
      steps: this.#steps,
      decisions: this.#decisions,
      violated: verdicts.find(({ finding }) => finding === 'violated'),
      events: this.#judge.events,
      ends: world.ends,
      diskCalls: first?.disk.done ?? 0,
    };
  }

  /** False if its moment is not there: nothing has happened then. */
  #apply(step: RunDecision): boolean {
    const isDone = this.#world.apply(step);
    if (isDone) this.#steps += 1;
    if (isDone && this.#isRecorded && !this.#world.isHealed) this.#decisions.push(step);
    this.#noteUnasked();
    return isDone;
  }

  #noteUnasked(): void {
    const { unasked, isHealed } = this.#world;
    if (unasked.length === 0) return;
    if (this.#isRecorded && !isHealed) this.#decisions.push(...unasked);
    this.#world.unasked = [];
  }

  /** A fault, as it befalls a whole node. */
  #befall(decision: RunDecision): boolean {
    const { prng } = this.#world;
    switch (decision[0]) {
      case 'up':
      case 'down':
      case 'restart':
      case 'room':
        return this.#apply(decision);
      case 'crash': {
        const [, node, point] = decision;
        return this.#apply(
          point === 'full' ? ['full', node] : ['strike', node, prng.pick(STRIKES_AT[point])],
        );
      }
      default:
        return false;
    }
  }

  /** Everything may go wrong that the scenario names, until nothing is left to happen. */
  async #unfold(): Promise<void> {
    const world = this.#world;
    this.#faults.begin();
    await world.settled();
    const { n, broadcasts, keeps } = world.scenario;
    let left = STEPS_PER_MESSAGE * n * n * Math.max(1, broadcasts);
    for (let idle = 0; left > 0 && idle < IDLE_MAX && !this.#judge.violated; left -= 1) {
      const hasMoved = this.#fail() || this.#goOn();
      idle = hasMoved ? 0 : idle + 1;
      if (!world.isSettled) await world.settled();
      if (keeps !== undefined && world.prng.chance(1, STEPS_PER_PAUSE)) await this.#pause();
    }
  }

  /** Time passes for long enough that members skip what others have dropped, and nothing new goes wrong meanwhile. */
  async #pause(): Promise<void> {
    const world = this.#world;
    for (let tick = 0; tick < PAUSE_TICKS && !this.#judge.violated; tick += 1) {
      for (let left = PAUSE_STEPS * world.scenario.n; left > 0 && !world.isTickNext; left -= 1) {
        const step = world.pick();
        if (step === undefined) break;
        this.#apply(step);
        if (!world.isSettled) await world.settled();
      }
      this.#apply(PASS);
      await world.settled();
    }
  }

  #fail(): boolean {
    for (let tries = 0; tries < FAULTS_PER_STEP; tries += 1) if (this.#faults.next()) return true;
    return false;
  }

  /** One more thing happens. False if nothing can. */
  #goOn(): boolean {
    const world = this.#world;
    const { prng, submissions, faulty } = world;
    const { due } = submissions;
    const rhythm = world.scenario.keeps === undefined ? BRISK : SLOW;
    if (due.length > 0 && prng.chance(1, rhythm.submit)) return this.#apply(['submit', prng.pick(due)]);
    if (this.#acts < ACTS_MAX && faulty.length > 0 && prng.chance(1, 5)) return this.#act();
    const step = world.isTickNext || prng.chance(1, rhythm.tick) ? PASS : world.pick();
    if (step !== undefined) return this.#apply(step);
    if (due.length > 0) return this.#apply(['submit', prng.pick(due)]);
    if (this.#faults.arrive()) return true;
    return this.#acts < ACTS_MAX && faulty.length > 0 && this.#act();
  }

  #act(): boolean {
    this.#acts += 1;
    this.#world.act();
    this.#noteUnasked();
    return true;
  }

  /** Nothing goes wrong any more. True once all that was promised has come; also when there was time enough for it. */
  async #complete(): Promise<boolean> {
    const world = this.#world;
    const {
      correct,
      committee: { ids },
      scenario: { keeps },
    } = world;
    this.#apply(['heal']);
    await world.settled();
    const { patienceTicks = PATIENCE_TICKS } = this.#options;
    for (let tick = 0; tick < patienceTicks; tick += 1) {
      for (const id of ids) while (this.#apply(['submit', id]));
      for (let left = STEPS_PER_TICK; ; left -= 1) {
        const step = world.isTickNext ? PASS : world.pick();
        if (step === undefined) break;
        this.#apply(step);
        if (!world.isSettled) await world.settled();
        if (this.#judge.violated || left === 0) return false;
        // A liar that turns its marks into messages keeps the order busy for good. A storm without liars still counts.
        if (left === STEPS_PER_TICK / 2) world.areLiarsMuted = true;
      }
      if (this.#isDone()) break;
      // Without operators nothing more happens.
      if (keeps !== undefined && (tick + 1) % OPERATOR_TICKS === 0)
        for (const id of correct) this.#apply(['skip', id]);
      this.#apply(PASS);
      await world.settled();
    }
    this.#requireAccepted();
    const unordered = this.#unordered();
    if (unordered !== undefined) world.broken(unordered, 'what it delivered has no place in the order');
    return true;
  }

  #isDone(): boolean {
    const { correct, submissions } = this.#world;
    return (
      correct.every((id) => {
        const member = this.#world.machine(id).process?.running?.member;
        return member?.pending.messages === 0 && !submissions.has(id);
      }) &&
      !this.#judge.lacking &&
      this.#unordered() === undefined
    );
  }

  /** A member that lacks places of messages, although it may have skipped others. */
  #unordered(): NodeId | undefined {
    const { correct, scenario } = this.#world;
    if (scenario.limits.ordered !== true) return undefined;
    return correct.find((id) => {
      const { process, ordering } = this.#world.machine(id);
      return correct.some(
        (sender) => !ordering.has(sender, process?.running?.store.messageCount(sender) ?? 0),
      );
    });
  }

  /** What a member called accepted is delivered, whatever befell it since. */
  #requireAccepted(): void {
    for (const id of this.#world.correct) {
      const { accepted, process } = this.#world.machine(id);
      for (const seq of [...accepted, ...(process?.accepted ?? [])])
        if (process?.running?.store.find(id, seq) === undefined)
          this.#world.broken(id, `message ${seq}, which it accepted, is lost`);
    }
  }
}

const PASS: RunDecision = ['pass'];
/** Steps in a row in which nothing could happen: then nothing will. */
const IDLE_MAX = 32;

/** What a crash of the simulator's members is to a process with a disk. */
const STRIKES_AT: Readonly<Record<Exclude<CrashPoint, 'full'>, readonly Strike[]>> = {
  'before-sync': ['before', 'before', 'power'],
  torn: ['torn', 'power'],
  'after-sync': ['after'],
  disk: ['EIO', 'ENOSPC', 'failed'],
};

function strategyOf({ adversary }: Scenario): AttackerFactory | undefined {
  if (adversary === '') return undefined;
  const strategy = STRATEGIES[adversary];
  if (strategy === undefined) throw new RangeError(`there is no strategy called "${adversary}"`);
  return strategy.make;
}
