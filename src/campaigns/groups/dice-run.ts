/**
 * One seeded game of questions with `random`, which goes on until a quota ends. Liars try to open each die early, while correct
 * members start late, miss turns, go offline and lose power. Two or three members form a unanimous group.
 */

import { at } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { codeOf } from '../../base/realm.ts';
import { ask } from '../../group/ask/ask.ts';
import type { AskOptions } from '../../group/ask/types.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import { type GroupCode, type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { roundBytes } from '../../node/engine/backlog/vote-bytes.ts';
import type { AskBook } from '../../protocol/ask/ask-book.ts';
import type { Findings } from './ask-judge.ts';
import { demand } from './ask-run.ts';
import { DRAW_LIES, lieInDraws, peekAtDraw } from './dice-liar.ts';
import { fillLogs, spendQuota, withHardship } from './hardships.ts';

/** The quota is used up by the `moves`, or by `chat` in mid-question. With `trimming` there is none, and logs are short instead. */
export const ENDINGS = ['moves', 'chat', 'trimming'] as const;
/** The turn in which members chat, or fill their logs. */
const HARD_TURN = 2;

/** What decides a run. The seed draws what is not given. */
export interface DiceScenario {
  readonly seed: number;
  readonly n: number;
  readonly ending?: (typeof ENDINGS)[number];
  readonly lie?: keyof typeof DRAW_LIES;
  /** What correct members run. Default: the modules for Node. */
  readonly code?: GroupCode | undefined;
}

export interface DiceRun extends Required<Pick<DiceScenario, 'ending' | 'lie'>> {
  readonly dice: number;
  readonly violations: readonly string[];
  readonly reached: readonly string[];
  /** `GroupWorld.checksums` at the end. */
  readonly checksums: Readonly<Record<string, number>>;
}

interface Turn {
  readonly topic: string;
  readonly options: AskOptions;
  /** The different dice and answers that anybody has got. */
  readonly dice: Set<string>;
  readonly answers: Set<string>;
  /** The correct members that have had the result, in any process. */
  readonly informed: Set<string>;
}

/** A process of a correct member, with how its calls have ended. */
interface Page extends GroupProcess {
  readonly ends: Map<Turn, 'result' | 'refused'>;
}

export function runDice(scenario: DiceScenario): Promise<DiceRun> {
  return new DiceGame(scenario).run();
}

class DiceGame {
  readonly #world: GroupWorld;
  readonly #code: GroupCode | undefined;
  readonly #drawn: Pick<DiceRun, 'ending' | 'lie'>;
  readonly #isUnanimous: boolean;
  readonly #correct: readonly number[];
  readonly #quotaBytes: number;
  readonly #findings: Findings = { violations: [], reached: new Set() };
  readonly #pages: Page[] = [];
  readonly #liars: GroupProcess[] = [];
  readonly #turns: Turn[] = [];
  /** Those of all processes of correct members, past ones included. */
  readonly #books: AskBook[] = [];
  #offline: string | undefined;

  constructor({ seed, n, ending, lie, code }: DiceScenario) {
    this.#world = new GroupWorld(n, seed);
    const { prng } = this.#world;
    const lies = Object.keys(DRAW_LIES) as DiceRun['lie'][];
    this.#code = code;
    this.#isUnanimous = n < 4;
    this.#drawn = {
      ending: ending ?? prng.pick(ENDINGS),
      lie: lie ?? (this.#isUnanimous ? 'reveals early' : prng.pick(lies)),
    };
    const liars = this.#isUnanimous ? prng.below(n) : Math.floor((n - 1) / 3);
    this.#correct = Array.from({ length: n - liars }, (_, id) => id);
    this.#quotaBytes = (30 + n) * roundBytes(n) + prng.below(10 * roundBytes(n));
  }

  async run(): Promise<DiceRun> {
    const world = this.#world;
    const lossPercent = world.prng.pick([0, 2]);
    world.relay = ({ from, to, packet }) => {
      if (from === this.#offline || to === this.#offline || world.prng.chance(lossPercent, 100)) return;
      world.deliver(to, packet, 5 + world.prng.below(30));
    };
    for (let id = this.#correct.length; id < world.names.length; id += 1) {
      const liar = await world.start(id, { disk: 'memory', unanimous: this.#isUnanimous });
      lieInDraws(liar.parts, DRAW_LIES[this.#drawn.lie]);
      this.#liars.push(liar);
    }
    const turnsMax = this.#drawn.ending === 'trimming' ? HARD_TURN + 2 : Number.POSITIVE_INFINITY;
    for (let goesOn = true; goesOn && this.#turns.length < turnsMax; ) goesOn = await this.#playTurn();
    for (const liar of this.#liars) liar.kill();
    for (const id of this.#correct) await this.#reload(id);
    for (const page of this.#pages) page.kill();
    const { violations, reached } = this.#findings;
    const dice = this.#turns.filter(({ informed }) => informed.size > 0).length;
    return { ...this.#drawn, dice, violations, reached: [...reached], checksums: world.checksums() };
  }

  /** Returns whether the game can go on. */
  async #playTurn(): Promise<boolean> {
    const world = this.#world;
    const isHard = this.#turns.length === HARD_TURN && this.#drawn.ending !== 'moves';
    const turn = this.#newTurn(isHard);
    for (const liar of this.#liars) this.#peek(liar, turn);
    for (const id of this.#correct) {
      // The first deals lack the keys of members that start later.
      this.#call(this.#pages[id] ?? (await this.#start(id)), turn);
      await world.pass(world.prng.pick([0, 0, 0, 200]));
    }
    await (isHard ? this.#reachLimit() : this.#disturb(turn));
    // A member without quota counts as faulty, so the others may then wait. A unanimous group needs the liars' quotas too.
    const needed = this.#isUnanimous ? this.#liars.map(({ parts }) => parts.plan.self) : [];
    const isOver = (): boolean =>
      this.#pages.some(
        ({ ends, parts }) =>
          ends.get(turn) === 'refused' || needed.some((liar) => parts.quota.isExceededBy(liar)),
      );
    const lacking = (): Page[] => (isOver() ? [] : this.#pages.filter(({ ends }) => !ends.has(turn)));
    if (!(await demand(world, this.#findings, `finish "${turn.topic}"`, lacking))) return false;
    if (!isOver()) return true;
    this.#findings.reached.add('the end of the quota');
    await world.pass(5_000);
    return false;
  }

  /** Players answer at once, after some thought, or never. In the hard turn they leave time for the hardship. */
  #newTurn(isHard: boolean): Turn {
    const world = this.#world;
    const { prng, names } = world;
    const answerAtMs = world.nowMs + (isHard ? 20_000 : prng.pick([0, 300, 1_000, 1_000, 1e9]));
    const options: AskOptions = {
      from: prng.pick([names, [prng.pick(names)]]),
      sealed: prng.chance(1, 3),
      timeoutMs: isHard ? prng.pick([18_000, 30_000]) : 2_000,
      onChange: ({ answer }) =>
        void world.after(answerAtMs - world.nowMs, () => void answer?.('x'.repeat(isHard ? 1_022 : 1))),
    };
    const topic = `turn ${this.#turns.length}`;
    const turn: Turn = { topic, options, dice: new Set(), answers: new Set(), informed: new Set() };
    this.#turns.push(turn);
    return turn;
  }

  /** One member goes offline or loses power, at the moment of its result at the latest. */
  async #disturb(turn: Turn): Promise<void> {
    const world = this.#world;
    const id = world.prng.pick(this.#correct);
    const { name, ends } = at(this.#pages, id);
    await world.until(() => ends.has(turn), world.prng.below(world.prng.pick([30, 300, 10_000])));
    if (world.prng.chance(3, 4)) return this.#reload(id);
    this.#offline = name;
    await world.pass(world.prng.below(4_000));
    this.#offline = undefined;
  }

  async #reachLimit(): Promise<void> {
    const world = this.#world;
    const isChat = this.#drawn.ending === 'chat';
    const id = world.prng.pick(this.#correct);
    await world.pass(world.prng.below(world.prng.pick([50, 1_000])));
    if (!isChat) await fillLogs(world, this.#pages);
    for (const other of this.#correct) if (isChat && other !== id) void spendQuota(at(this.#pages, other));
    await this.#reload(id, isChat);
    await world.pass(world.prng.below(300));
    await this.#reload(world.prng.pick(this.#correct), isChat);
  }

  async #start(id: number): Promise<Page> {
    const shrink = (plan: GroupPlan): GroupPlan =>
      this.#drawn.ending === 'trimming'
        ? withHardship(plan, 'retention')
        : { ...plan, quotaBytes: this.#quotaBytes };
    const life = await this.#world.start(id, { code: this.#code, unanimous: this.#isUnanimous, shrink });
    if (life.parts.node.store.firstNumber > 1) this.#findings.reached.add('trimmed log');
    this.#books.push(life.parts.asks.runner.book);
    this.#pages[id] = Object.assign(life, { ends: new Map() });
    return at(this.#pages, id);
  }

  /** The member asks all questions again, and must get every result that it had. In a unanimous group it hears nobody until then. */
  async #reload(id: number, spendsAtOnce = false): Promise<void> {
    const { name, kill } = at(this.#pages, id);
    const known = this.#turns.filter(({ informed }) => informed.has(name));
    kill();
    if (this.#isUnanimous) this.#offline = name;
    const page = await this.#start(id);
    if (spendsAtOnce) void spendQuota(page);
    for (const turn of this.#turns) this.#call(page, turn);
    await demand(this.#world, this.#findings, 'repeat its results', () =>
      known.every((turn) => page.ends.get(turn) === 'result') ? [] : [page],
    );
    this.#offline = undefined;
  }

  #call({ name, group, parts, ends }: Page, turn: Turn): void {
    const { book } = parts.asks.runner;
    let hasEntered = false;
    const onChange: AskOptions['onChange'] = (question) => {
      hasEntered ||= book.rounds.get(book.idOf(turn.topic))?.hasEntered(parts.plan.self) === true;
      turn.options.onChange?.(question);
    };
    ask(group, turn.topic, { ...turn.options, onChange, random: true }).then(
      ({ answers, index, random }) => {
        ends.set(turn, 'result');
        turn.informed.add(name);
        turn.answers.add(`${index} ${[...answers]}`);
        this.#compare(turn, random);
      },
      (error: unknown) => {
        ends.set(turn, 'refused');
        if (hasEntered || codeOf(error) !== 'ERR_PAYLOAD_TOO_LARGE')
          this.#findings.violations.push(`quota: ${name} fails within "${turn.topic}": ${error}`);
      },
    );
  }

  #peek({ name, group, parts }: GroupProcess, turn: Turn): void {
    const id = parts.asks.runner.book.idOf(turn.topic);
    const dissents = !this.#isUnanimous && this.#world.prng.chance(1, 8);
    ask(group, turn.topic, { ...turn.options, ...(dissents && { from: [] }) }).catch(() => undefined);
    const onDie = (die: Uint8Array): void => {
      this.#findings.reached.add('a liar opens a die');
      this.#compare(turn, die);
      if (!this.#books.some((book) => book.hasClosed(id)))
        this.#findings.violations.push(`secrecy: ${name} knows the die of the open "${turn.topic}"`);
    };
    peekAtDraw(parts, turn.topic).then(onDie, () => undefined);
  }

  #compare({ topic, dice, answers }: Turn, die: Uint8Array): void {
    if (dice.add(toHex(die)).size > 1 || answers.size > 1)
      this.#findings.violations.push(`agreement: "${topic}" has several results`);
  }
}
