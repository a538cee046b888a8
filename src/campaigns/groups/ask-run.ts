/**
 * One seeded game on `ask` and `random`. Members reload and run its rules again, while f others lie, leave or use up their quotas.
 * Each member closes as soon as it has the last result.
 */

import { at } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { Committee } from '../../base/committee/committee.ts';
import type { Prng } from '../../base/prng.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import { ask } from '../../group/ask/ask.ts';
import type { AskOptions, Question } from '../../group/ask/types.ts';
import { type GroupCode, type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import { pause } from '../../node/clock.ts';
import { deferred } from '../../node/promises/deferred.ts';
import { OPEN_ASKS_MAX } from '../../protocol/ask/ask-book.ts';
import { AskJudge, type Findings, type Turn } from './ask-judge.ts';
import { AskLiar } from './ask-liar.ts';
import { fillLogs, HARDSHIPS, type Hardship, spendQuota, withHardship } from './hardships.ts';
import { turnHostile } from './relay.ts';

const TURNS = 6;
const RELOADS_MAX = 8;
const HOSTILE_MS = 40_000;
const PATIENCE_MS = 150_000;
/** It throws on `null`. */
export const NUMBER: NonNullable<AskOptions<number>['schema']> = {
  '~standard': {
    validate: (value: unknown) => ((value as object).constructor === Number ? { value } : { issues: [{}] }),
  },
};

/** What decides a run. The seed draws what is not given. */
export interface AskScenario {
  readonly seed: number;
  readonly n: number;
  readonly hardship?: Hardship;
  /** What f members do. Default: the seed draws it for each. `spends` needs the hardship `quota`. */
  readonly fault?: Fault;
  /** What members run that do not lie. Default: the modules for Node, which liars always run. */
  readonly code?: GroupCode | undefined;
}

type Fault = 'lies' | 'leaves' | 'spends' | 'none';

/** What a run has drawn, found and reached. */
export interface AskRun {
  readonly hardship: Hardship;
  /** By member. */
  readonly faults: readonly Fault[];
  readonly violations: readonly string[];
  readonly reached: readonly string[];
  /** `GroupWorld.checksums` at the end. */
  readonly checksums: Readonly<Record<string, number>>;
}

export function runAsks(scenario: AskScenario): Promise<AskRun> {
  return new AskGame(scenario).run();
}

/** The last question is sealed, asks everybody, and leaves time for a reload. */
export function drawTurns(prng: Prng, { ids }: Committee): Turn[] {
  const turns = Array.from({ length: TURNS }, (_, count) => ({
    topic: `turn ${count}`,
    terms: {
      from: prng.pick([ids, ids, [prng.pick(ids)], ids.filter(() => prng.chance(1, 2))]),
      sealed: prng.chance(2, 3),
    },
    timeoutMs: prng.pick([400, 1_500]),
    hasDraw: prng.chance(1, 4),
  }));
  return [...turns, { topic: 'last', terms: { from: ids, sealed: true }, timeoutMs: 15_000, hasDraw: false }];
}

/** A process of a member, with the place that its rules have reached. */
interface Page extends GroupProcess {
  /** The number of turns that it has finished. */
  turns: number;
  /** The question of the present turn, once it is shown. */
  question?: Question<number> | undefined;
  hasEnded?: boolean;
}

class AskGame {
  readonly #world: GroupWorld;
  readonly #code: GroupCode | undefined;
  readonly #hardship: AskRun['hardship'];
  readonly #faults: readonly Fault[];
  readonly #correct: readonly number[];
  readonly #findings: Findings = { violations: [], reached: new Set() };
  readonly #judges: readonly AskJudge[];
  /** The present process of each member. */
  readonly #pages: Page[] = [];
  /** The rules wait for the first before the last question, and players for the second before they answer it. */
  readonly #last = { asking: deferred<void>(), answering: deferred<void>() };
  /** Each answer is the next number, so it has only one author. */
  #answers = 0;

  constructor({ seed, n, hardship, fault, code }: AskScenario) {
    this.#world = new GroupWorld(n, seed);
    const { prng, names } = this.#world;
    const committee = new Committee(n, Math.floor((n - 1) / 3));
    this.#code = code;
    this.#hardship = hardship ?? prng.pick(HARDSHIPS);
    const kinds = ['lies', 'lies', 'lies', 'leaves', this.#hardship === 'quota' ? 'spends' : 'none'] as const;
    const first = prng.below(n);
    this.#faults = names.map((_, id) =>
      (id + first) % n < committee.f ? (fault ?? prng.pick(kinds)) : 'none',
    );
    this.#correct = committee.ids.filter((id) => this.#faults[id] === 'none');
    const honest = names.filter((_, id) => this.#faults[id] !== 'lies');
    this.#judges = drawTurns(prng, committee).map(
      (turn) => new AskJudge(turn, names, honest, this.#findings, committee.f),
    );
  }

  async run(): Promise<AskRun> {
    const world = this.#world;
    const { violations, reached } = this.#findings;
    if ((await this.#playTurns()) && (await this.#playLast())) this.#checkMemory();
    for (const page of this.#pages) page.kill();
    const drawn = { hardship: this.#hardship, faults: this.#faults };
    return { ...drawn, violations: [...violations], reached: [...reached], checksums: world.checksums() };
  }

  async #playTurns(): Promise<boolean> {
    const world = this.#world;
    const { prng } = world;
    const lossPercent = prng.pick([0, 3]);
    world.relay = ({ to, packet }) =>
      void (prng.chance(lossPercent, 100) || world.deliver(to, packet, 5 + prng.below(20)));
    const heal = this.#hardship === 'relay' ? turnHostile(world) : undefined;
    for (const id of world.names.keys()) await this.#start(id);
    const isDone = ({ turns }: Page): boolean => turns === TURNS;
    for (let left = prng.below(RELOADS_MAX + 1); left > 0; left -= 1) {
      const id = prng.pick(this.#correct);
      const page = at(this.#pages, id);
      await world.pass(prng.below(heal === undefined ? 1_000 : 4_000));
      // Most crashes should come just after an opening, an answer or a close.
      const { question } = page;
      await world.until(() => page.question !== question || isDone(page), 3_000);
      await world.pass(prng.below(prng.pick([1, 40, 400])));
      await this.#reload(id);
    }
    await world.until(() => this.#lacking(isDone).length === 0, Math.max(0, HOSTILE_MS - world.nowMs));
    heal?.();
    return this.#demand('finish its turns', isDone);
  }

  /** While the last round is open, members fill their logs or use up their quotas, and then one reloads. */
  async #playLast(): Promise<boolean> {
    const world = this.#world;
    this.#last.asking.resolve();
    const hasEntered = ({ question }: Page): boolean => question?.dueAt !== undefined;
    if (!(await this.#demand('see the last question', (page) => hasEntered(page) || page.turns > TURNS)))
      return false;
    if (this.#hardship === 'retention')
      await fillLogs(
        world,
        this.#correct.map((id) => at(this.#pages, id)),
      );
    if (this.#hardship === 'quota')
      await world.wait(Promise.all(this.#correct.map((id) => spendQuota(at(this.#pages, id)))));
    await this.#reload(world.prng.pick(this.#correct), this.#hardship === 'quota');
    // Members that close wait only for the peers that are connected.
    const isLinked = ({ parts }: Page): boolean =>
      parts.node.peers().every(({ id, connected }) => connected || !this.#correct.includes(id));
    await world.pass(1_000);
    if (!(await this.#demand('connect', isLinked))) return false;
    this.#last.answering.resolve();
    return this.#demand('get the last result', ({ hasEnded }) => hasEnded === true);
  }

  async #start(id: number, spendsAtOnce = false): Promise<void> {
    const world = this.#world;
    const { violations, reached } = this.#findings;
    const fault = at(this.#faults, id);
    const life = await world.start(
      id,
      fault === 'lies'
        ? { disk: 'memory' }
        : { code: this.#code, shrink: (plan) => withHardship(plan, this.#hardship) },
    );
    const page: Page = Object.assign(life, { turns: 0 });
    this.#pages[id] = page;
    if (fault === 'lies') {
      void new AskLiar(world, page.parts).play(this.#judges.map(({ turn }) => turn));
      return;
    }
    if (page.parts.node.store.firstNumber > 1) reached.add('trimmed log');
    void page.group.closed.then(
      ({ error }) => error && violations.push(`${page.name} has stopped: ${error}`),
    );
    if (spendsAtOnce) void spendQuota(page);
    const expected = { leaves: 'ERR_CLOSED', spends: 'ERR_PAYLOAD_TOO_LARGE', none: undefined }[fault];
    this.#rules(page, fault).catch((error: QuorumcastError) => {
      if (fault !== 'none' && error.code === expected) reached.add(`a member ${fault}`);
      else violations.push(`${page.name} fails in turn ${page.turns}: ${error}`);
    });
  }

  async #reload(id: number, spendsAtOnce = false): Promise<void> {
    const { kill, question } = at(this.#pages, id);
    if (question?.own !== undefined) this.#findings.reached.add('reload with an answer');
    kill();
    await this.#world.pass(this.#world.prng.pick([0, 0, 500]));
    await this.#start(id, spendsAtOnce);
  }

  /** The application, which each process runs from its start. */
  async #rules(page: Page, fault: Fault): Promise<void> {
    const { name, group, parts } = page;
    const { prng } = this.#world;
    const faultyTurn = fault === 'none' ? undefined : prng.below(TURNS - 1);
    for (const judge of this.#judges) {
      const { topic, terms, timeoutMs, hasDraw } = judge.turn;
      if (page.turns === TURNS) await this.#last.asking.promise;
      if (page.turns === faultyTurn)
        this.#world.after(
          prng.below(300),
          () => void (fault === 'leaves' ? group.close() : spendQuota(page)),
        );
      const onChange = (question: Question<number>): void => {
        if (page.question === undefined) void this.#answer(page, judge);
        page.question = question;
        judge.shown(name, question);
      };
      const options = { from: judge.from, sealed: terms.sealed, timeoutMs, schema: NUMBER, onChange };
      judge.result(name, await ask<number>(group, topic, options), parts.node.ports.clock.wallMs());
      page.question = undefined;
      if (hasDraw) judge.compare('draw', name, toHex(await group.random(topic)));
      page.turns += 1;
    }
    await this.#last.answering.promise;
    await group.close();
    page.hasEnded = true;
  }

  /** The player, who answers at once, a little later, or around the deadline. */
  async #answer(page: Page, judge: AskJudge): Promise<void> {
    const { prng } = this.#world;
    const { clock } = page.parts.node.ports;
    const { topic, timeoutMs } = judge.turn;
    const isOpen = (): boolean => page.question?.topic === topic && page.question.awaited.length > 0;
    if (page.turns === TURNS) await this.#last.answering.promise;
    else await pause(clock, prng.pick([0, 0, 100, timeoutMs - 100]) + prng.below(prng.pick([1, 300])));
    if (!isOpen() || page.question?.answer === undefined) return;
    this.#answers += 1;
    const onStored = judge.answered(page.name, this.#answers, clock.wallMs());
    // If the member fails, so do its rules.
    await page.question.answer(this.#answers).catch(() => undefined);
    if (isOpen()) onStored();
  }

  #checkMemory(): void {
    const roundsMax = this.#judges.length + OPEN_ASKS_MAX * (this.#pages.length - this.#correct.length);
    for (const { name } of this.#lacking(({ parts }) => parts.asks.runner.book.rounds.size <= roundsMax))
      this.#findings.violations.push(`memory: ${name} holds more than ${roundsMax} rounds`);
  }

  /** The correct members for which this does not hold. */
  #lacking(holds: (page: Page) => boolean): Page[] {
    return this.#correct.map((id) => at(this.#pages, id)).filter((page) => !holds(page));
  }

  #demand(what: string, holds: (page: Page) => boolean): Promise<boolean> {
    return demand(this.#world, this.#findings, what, () => this.#lacking(holds));
  }
}

/** Waits until no member is `lacking`. Returns whether the run can go on. */
export async function demand(
  world: GroupWorld,
  { violations }: Findings,
  what: string,
  lacking: () => readonly GroupProcess[],
): Promise<boolean> {
  await world.until(() => violations.length > 0 || lacking().length === 0, PATIENCE_MS);
  for (const { name, group } of violations.length > 0 ? [] : lacking())
    violations.push(`progress: ${name} does not ${what}: ${group.status().reasons.join('; ')}`);
  return violations.length === 0;
}
