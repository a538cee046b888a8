/**
 * One seeded game of a unanimous group, with loss, reloads and sleep. Without liars it must finish. With them it may stop at any
 * point, and must keep its other promises.
 *
 * A member that reloads hears nobody until it has returned all its earlier results again, since no peer need supply them twice.
 */

import { at } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { type Thresholds, thresholdsOf, UnanimousCommittee } from '../../base/committee/thresholds.ts';
import type { QuorumcastError } from '../../base/quorumcast-error.ts';
import { ask } from '../../group/ask/ask.ts';
import type { Question } from '../../group/ask/types.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import { assertSame } from '../../group/rounds/assert-same.ts';
import { type GroupCode, type GroupProcess, GroupWorld } from '../../lab/virtual/group-world.ts';
import type { Delivery } from '../../node/calls/node.ts';
import { pause } from '../../node/clock.ts';
import { deferred } from '../../node/promises/deferred.ts';
import { AskJudge, type Findings } from './ask-judge.ts';
import { demand, drawTurns, NUMBER } from './ask-run.ts';
import { fillLogs, HARDSHIPS, type Hardship, spendQuota, withHardship } from './hardships.ts';
import { turnHostile } from './relay.ts';
import { type Subjects, UnanimousJudge } from './unanimous-judge.ts';
import { PLOTS, type Plot, UnanimousLiars } from './unanimous-liars.ts';

/** With liars, a game without a new result for this long has stopped. */
const STOPPED_MS = 6_000;
/** The time limit of the empty round that ends a game. */
const END_MS = 10_000;
/** The longer sleep ends all links. */
const SLEEPS_MS = [2_000, 15_000];
/** The messages with which hardships fill logs and quotas are no texts, and do not match this. */
const CHAT = /^[\w ]{1,40}$/;

/** What decides a run. The seed draws what is not given. */
export interface UnanimousScenario {
  readonly seed: number;
  readonly n: number;
  /** From 0 to n−1. Half of the seeds draw 0, and at least a quarter n−1. */
  readonly liars?: number | undefined;
  readonly plot?: Plot;
  /** Logs and quotas are filled only without liars. */
  readonly hardship?: Hardship;
  /** Wrong entries for the table of correct members, which the campaign should notice. */
  readonly thresholds?: Partial<Thresholds>;
  /** What correct members run. Default: the modules for Node, which liars always run. */
  readonly code?: GroupCode | undefined;
}

/** What a run has drawn, found and reached. */
export interface UnanimousRun {
  readonly liars: number;
  readonly plot: Plot | undefined;
  readonly hardship: Hardship;
  readonly results: number;
  readonly reloads: number;
  readonly violations: readonly string[];
  readonly reached: readonly string[];
  /** `GroupWorld.checksums` at the end. */
  readonly checksums: Readonly<Record<string, number>>;
}

export function runUnanimous(scenario: UnanimousScenario): Promise<UnanimousRun> {
  return new UnanimousGame(scenario).run();
}

/** A process of a member, with the place that its rules have reached. */
interface Page extends GroupProcess {
  readonly subjects: Subjects;
  /** The number of turns that it has finished. */
  turns: number;
  question?: Question<number> | undefined;
  hasEnded?: boolean;
}

class UnanimousGame {
  readonly #scenario: UnanimousScenario;
  readonly #world: GroupWorld;
  readonly #drawn: Pick<UnanimousRun, 'liars' | 'plot' | 'hardship'>;
  readonly #correct: readonly NodeId[];
  readonly #liars: UnanimousLiars | undefined;
  readonly #findings: Findings = { violations: [], reached: new Set() };
  readonly #judge: UnanimousJudge;
  readonly #askJudges: readonly AskJudge[];
  readonly #pages: Page[] = [];
  /** The members that hear nobody. */
  readonly #deaf = new Set<string>();
  /** The rules wait for the first before the last question, and players for the second before they answer it. */
  readonly #last = { asking: deferred<void>(), answering: deferred<void>() };
  /** Makes each answer and message unique. */
  #serial = 0;
  #reloads = 0;

  constructor(scenario: UnanimousScenario) {
    const { n, seed } = scenario;
    this.#scenario = scenario;
    this.#world = new GroupWorld(n, seed);
    const { prng, names } = this.#world;
    const {
      liars = prng.pick([0, 0, n - 1, 1 + prng.below(n - 1)]),
      plot = liars === 0 ? undefined : prng.pick(PLOTS),
      hardship = prng.pick(HARDSHIPS),
    } = scenario;
    this.#drawn = { liars, plot, hardship };
    const committee = new UnanimousCommittee(n);
    const first = prng.below(n);
    const lying = committee.ids.filter((id) => (id + first) % n < liars);
    this.#correct = committee.ids.filter((id) => !lying.includes(id));
    this.#liars =
      plot && new UnanimousLiars(this.#world, plot, { liars: lying, correct: this.#correct }, this.#pages);
    const correct = this.#correct.map((id) => at(names, id));
    this.#judge = new UnanimousJudge(correct, this.#findings);
    // The cost of a turn grows with n³.
    const turns = drawTurns(prng, committee).slice(n > 4 ? -3 : -5);
    this.#askJudges = turns.map((turn) => new AskJudge(turn, names, correct, this.#findings, 0));
  }

  async run(): Promise<UnanimousRun> {
    await this.#play().catch((error: unknown) => this.#findings.violations.push(`the run ends: ${error}`));
    for (const page of this.#pages) page.kill();
    const { violations, reached } = this.#findings;
    const counts = { results: this.#judge.size, reloads: this.#reloads };
    const checksums = this.#world.checksums();
    return { ...this.#drawn, ...counts, violations: [...violations], reached: [...reached], checksums };
  }

  async #play(): Promise<void> {
    const world = this.#world;
    const { prng, arrive } = world;
    const lossPercent = prng.pick([0, 3, 10]);
    const delays = world.names.map(() => prng.pick([5, 20, 60]));
    world.arrive = (to, packet) => void (this.#deaf.has(to) || arrive(to, packet));
    world.relay = ({ to, packet }) => {
      if (!prng.chance(lossPercent, 100)) world.deliver(to, packet, at(delays, world.names.indexOf(to)));
    };
    const heal = this.#drawn.hardship === 'relay' ? turnHostile(world) : undefined;
    for (const id of world.names.keys()) await this.#start(id);
    await this.#disturb(prng.below(3));
    heal?.();
    await (this.#liars === undefined ? this.#playHonestly() : this.#playAgainst(this.#liars));
  }

  async #playHonestly(): Promise<void> {
    const world = this.#world;
    const { prng } = world;
    const { hardship } = this.#drawn;
    await this.#disturb(2);
    await this.#sleep(prng.pick(this.#pages));
    await this.#disturb(2);
    if (!(await this.#demand('finish its turns', ({ turns }) => turns === this.#askJudges.length - 1)))
      return;
    this.#last.asking.resolve();
    if (!(await this.#demand('see the last question', ({ question }) => question?.dueAt !== undefined)))
      return;
    // Loss would make long messages take minutes.
    world.relay = ({ to, packet }) => world.deliver(to, packet, 5);
    if (hardship === 'retention') await fillLogs(world, this.#pages);
    if (hardship === 'quota') await world.wait(Promise.all(this.#pages.slice(0, 3).map(spendQuota)));
    await this.#reload(prng.pick(this.#correct));
    this.#last.answering.resolve();
    await world.pass(prng.below(60));
    const id = prng.pick(this.#correct);
    // A member without quota closes with no last round, and so cannot know that a peer will be back.
    if (hardship !== 'quota' && at(this.#pages, id).turns < this.#askJudges.length) await this.#reload(id);
    await this.#demand('get the last result, and close', ({ hasEnded }) => hasEnded === true);
  }

  async #playAgainst(liars: UnanimousLiars): Promise<void> {
    const world = this.#world;
    if (!(await this.#demand('finish a turn before the first lie', ({ turns }) => turns > 0))) return;
    await world.pass(world.prng.below(400));
    const begun = 1 + Math.max(...this.#pages.map(({ turns }) => turns));
    liars.begin(this.#askJudges.slice(Math.min(begun, this.#askJudges.length - 1)).map(({ turn }) => turn));
    this.#last.asking.resolve();
    this.#last.answering.resolve();
    await this.#disturb(3);
    for (let size = 0; size < this.#judge.size; await world.pass(STOPPED_MS)) size = this.#judge.size;
    const hasFinished = this.#lacking(({ turns }) => turns === this.#askJudges.length).length === 0;
    this.#findings.reached.add(hasFinished ? 'the end, despite lies' : 'a standstill');
    for (const id of this.#correct) await this.#reload(id);
  }

  /** Correct members lose power, mostly in the very step in which they return a result or show a question. */
  async #disturb(times: number): Promise<void> {
    const world = this.#world;
    const { prng } = world;
    for (let left = times; left > 0; left -= 1) {
      const id = prng.pick(this.#correct);
      const page = at(this.#pages, id);
      await world.pass(prng.below(500));
      const progress = prng.pick<() => unknown>([
        () => page.subjects.size,
        () => page.question,
        () => page.question === undefined,
      ]);
      const before = progress();
      await world.until(() => progress() !== before, 3_000);
      if (prng.chance(1, 4)) await world.pass(prng.below(40));
      await this.#reload(id);
    }
  }

  async #reload(id: NodeId): Promise<void> {
    const { name, kill, question } = at(this.#pages, id);
    const { violations, reached } = this.#findings;
    if (question?.own !== undefined) reached.add('a reload with an answer');
    kill();
    this.#reloads += 1;
    this.#deaf.add(name);
    const { subjects, parts } = await this.#start(id);
    const isTrimmed = parts.node.store.firstNumber > 1;
    if (isTrimmed) reached.add('a trimmed log');
    const lost = (): string[] =>
      this.#judge.takenBack(name, subjects).filter((subject) => !isTrimmed || !subject.startsWith('message'));
    if (!(await this.#world.until(() => lost().length === 0, 2_000)))
      violations.push(`replay: a reload of ${name} takes back "${lost().join('", "')}"`);
    this.#deaf.delete(name);
  }

  async #sleep(page: Page): Promise<void> {
    const ms = this.#world.prng.pick(SLEEPS_MS);
    page.timerStepMs = this.#world.nowMs + ms;
    this.#deaf.add(page.name);
    await this.#world.pass(ms - 1);
    page.timerStepMs = 0;
    this.#deaf.delete(page.name);
  }

  async #start(id: number): Promise<Page> {
    const { code, thresholds } = this.#scenario;
    const { violations, reached } = this.#findings;
    const shrink = (plan: GroupPlan): GroupPlan => {
      Object.assign(thresholdsOf(plan.cluster.committee), thresholds);
      return withHardship(plan, this.#drawn.hardship);
    };
    const isCorrect = this.#correct.some((correct) => correct === id);
    const options = { unanimous: true, ...(isCorrect ? { code, shrink } : this.#liars?.options) };
    const page: Page = Object.assign(await this.#world.start(id, options), {
      subjects: new Set<string>(),
      turns: 0,
    });
    this.#pages[id] = page;
    if (!isCorrect) {
      this.#rules(page, false).catch(() => undefined);
      return page;
    }
    const fail = (error: QuorumcastError | undefined): void => {
      if (error?.code === 'ERR_IDEMPOTENCY_CONFLICT' && this.#liars?.hasBegun) reached.add('a failed round');
      else if (error !== undefined) violations.push(`${page.name} fails in turn ${page.turns}: ${error}`);
    };
    const { group } = page;
    const from = 'start';
    void group.closed.then(({ error }) => fail(error));
    const bySeq = ({ senderName, seq }: Read): string => `message ${senderName}#${seq}`;
    this.#read(page, group.ordered({ from }), ({ index }) => `message at ${index}`).catch(fail);
    this.#read(page, group.deliveries({ from }), bySeq).catch(fail);
    this.#read(page, group.privateMessages({ from }), bySeq, page.name).catch(fail);
    this.#rules(page, true).catch(fail);
    return page;
  }

  async #read<Message extends Read>(
    page: Page,
    reader: AsyncIterable<Message>,
    subjectOf: (message: Message) => string,
    to?: string,
  ): Promise<void> {
    for await (const message of reader) {
      const { senderName, payload } = message;
      const text = String.fromCharCode(...payload.subarray(0, 41));
      if (!CHAT.test(text)) continue;
      this.#judge.received(senderName, text, to);
      this.#record(page, subjectOf(message), `"${text}" of ${senderName}`);
    }
  }

  #record({ name, subjects }: Page, subject: string, text: string): void {
    subjects.add(subject);
    this.#judge.result(name, subject, text);
  }

  /** The application, which each process runs from its start. Liars run it too, unjudged. */
  async #rules(page: Page, isCorrect: boolean): Promise<void> {
    const { name, group } = page;
    const state: string[] = [];
    const record = (subject: string, text: string): void => {
      state.push(text);
      if (isCorrect) this.#record(page, subject, text);
    };
    for (const judge of this.#askJudges) {
      const { topic, hasDraw } = judge.turn;
      if (judge === this.#askJudges.at(-1)) await this.#last.asking.promise;
      else if (!this.#judge.hasResult(name, `ask ${topic}`)) this.#chat(page);
      record(`ask ${topic}`, await (isCorrect ? this.#ask(page, judge) : this.#askHastily(page, judge)));
      if (hasDraw || page.turns === 1) record(`draw ${topic}`, toHex(await group.random(topic)));
      if (page.turns === 1) {
        await assertSame(group, topic, state);
        record(`state ${topic}`, `${state}`);
      }
      page.turns += 1;
    }
    if (this.#liars === undefined) await this.#end(page);
  }

  /** Ends as the guide says. */
  async #end(page: Page): Promise<void> {
    const { group, parts } = page;
    const { reached } = this.#findings;
    await this.#last.answering.promise;
    // The last question has not needed all the room that it had reserved.
    if (this.#drawn.hardship === 'quota' && parts.plan.self === 0) await spendQuota(page);
    const ended = group.gather('end', '').then(
      () => reached.add('the empty round'),
      ({ code }: QuorumcastError) => code === 'ERR_PAYLOAD_TOO_LARGE' && reached.add('the end of a quota'),
    );
    await Promise.race([ended, pause(parts.node.ports.clock, END_MS)]);
    await group.close();
    page.hasEnded = true;
  }

  #chat({ name, group }: Page): void {
    const { prng, names } = this.#world;
    this.#serial += 1;
    const text = `text ${this.#serial}`;
    const to = prng.chance(1, 3) ? prng.pick(names) : undefined;
    this.#judge.sent(name, text, to);
    // If the member fails, so do its rules.
    (to === undefined ? group.broadcast(text) : group.sendPrivate(to, text)).catch(() => undefined);
  }

  async #ask(page: Page, judge: AskJudge): Promise<string> {
    const { topic, terms, timeoutMs } = judge.turn;
    const onChange = (question: Question<number>): void => {
      if (page.question === undefined) void this.#answer(page, judge);
      page.question = question;
      judge.shown(page.name, question);
    };
    const options = { from: judge.from, sealed: terms.sealed, timeoutMs, schema: NUMBER, onChange };
    const result = await ask<number>(page.group, topic, options);
    judge.result(page.name, result, page.parts.node.ports.clock.wallMs());
    page.question = undefined;
    return `${[...result.answers]}`;
  }

  /** A liar answers at once, and then votes to close the question. */
  async #askHastily({ group }: Page, { turn, from }: AskJudge): Promise<string> {
    const onChange = ({ answer }: Question): void => void answer?.(-1).catch(() => undefined);
    const options = { from, sealed: turn.terms.sealed, timeoutMs: 0, schema: NUMBER, onChange };
    return `${[...(await ask(group, turn.topic, options)).answers]}`;
  }

  /** The player, who answers at once or around the deadline. */
  async #answer(page: Page, judge: AskJudge): Promise<void> {
    const { prng } = this.#world;
    const { topic, timeoutMs } = judge.turn;
    if (judge === this.#askJudges.at(-1)) await this.#last.answering.promise;
    else await pause(page.parts.node.ports.clock, prng.pick([0, 0, timeoutMs + prng.below(300)]));
    if (page.question?.topic !== topic || page.question.answer === undefined) return;
    this.#serial += 1;
    // Whenever a member offers to answer, the answer is in time.
    const onStored = judge.answered(page.name, this.#serial, Number.NEGATIVE_INFINITY);
    await page.question.answer(this.#serial).then(onStored, () => undefined);
  }

  #lacking(holds: (page: Page) => boolean): Page[] {
    return this.#correct.map((id) => at(this.#pages, id)).filter((page) => !holds(page));
  }

  #demand(what: string, holds: (page: Page) => boolean): Promise<boolean> {
    return demand(this.#world, this.#findings, what, () => this.#lacking(holds));
  }
}

/** A message from any of the three readers. */
type Read = Pick<Delivery, 'senderName' | 'seq' | 'payload'>;
