import { toHex } from '../../../base/bytes.ts';
import { reasonOf } from '../../../base/reason.ts';
import type { NodeInternals } from '../../../cluster/epochs/internals.ts';
import type { ClusterDefinition } from '../../../host/membership/definition/definition.ts';
import { initCluster } from '../../../host/membership/definition/init.ts';
import { signCluster } from '../../../host/membership/definition/signatures.ts';
import { signRecordKey } from '../../../host/membership/identity/record-key.ts';
import { type EpochEnd, parseHandover, sameEnd } from '../../../proof/handover.ts';
import { CODED_BYTES_MIN } from '../../../protocol/member/coding.ts';
import { cardOf, VirtualCluster } from '../cluster.ts';
import type { World } from '../epochs/member.ts';
import { Motion, type MotionOptions } from '../epochs/motion.ts';
import { Traffic } from '../epochs/quorum/traffic.ts';
import { sharedLoader } from '../ledger/agreed/loader.ts';
import { Auditor } from '../ledger/auditor.ts';
import { Forger } from './forger.ts';
import { ReplayingMember } from './liar.ts';
import { BOOKS, booksRules, CorrectMember } from './member.ts';
import { Memory } from './memory.ts';
import { type Act, type ReplayPlan, replayPlan } from './plan.ts';
import type { Plot } from './replayer.ts';

const STEP_MS = 10;
/** How often members dial their peers and operators check their servers. */
const LOOK_MS = 100;
const STEPS_PER_MESSAGE = 50;
const PATIENCE_MS = 120_000;
/** The average time for which a liar keeps its mood. */
const MOOD_MS = 700;
/** After this long in one wait the liars keep their moods, so that a lie that stops the others is not ended by chance. */
const STUBBORN_MS = 4_000;
/** How long the liars go on between two acts. */
const INTERLUDE_MS = 2_000;
/** The longest absence of a correct member. The liars may stop the others meanwhile, since f+1 members fail. */
const ABSENCE_MS = 6_000;
/** Loaded rules have no state, so all runs share them. */
const loadRules = sharedLoader(false);

/** Options of `runReplay`. Whatever they leave open is drawn from the seed. */
export interface ReplayOptions extends Partial<ReplayPlan> {
  readonly seed: number;
  /** The timeout, in virtual time, after which an expected event counts as missing. Default: two minutes. */
  readonly patienceMs?: number;
  /** Receives every line that a correct member logs. */
  readonly log?: (line: string) => void;
}

/** The result of `runReplay`. */
export interface ReplayResult {
  /** The violated properties, as sentences that begin with the name of their checker. */
  readonly violations: readonly string[];
  /** The duration of the run, in virtual time. */
  readonly ms: number;
  /** How often each log event, act and way of lying occurred. */
  readonly seen: Readonly<Record<string, number>>;
  /** By each kind of message that occurred: how often the liars sent it again. */
  readonly replays: Readonly<Record<string, number>>;
}

/**
 * Runs a cluster under load through changes, deployments and state transfers, while f members replay what they have seen.
 * The simulated operators only propose, vote and restart processes that have exited. The same options give the same run.
 */
export function runReplay(options: ReplayOptions): Promise<ReplayResult> {
  return new ReplayRun(options).run();
}

class ReplayRun {
  readonly #plan: ReplayPlan;
  readonly #patienceMs: number;
  readonly #world: World;
  readonly #plot: Plot;
  readonly #traffic: Traffic;
  readonly #liars: readonly ReplayingMember[];
  /** All correct members, including those that will join and those that have left. */
  readonly #everybody: CorrectMember[] = [];
  /** By epoch: the definition with which the first correct member has begun it. */
  readonly #definitions = new Map<number, ClusterDefinition>();
  #present: ClusterDefinition;
  #motion: Motion | undefined;
  /** The member that is down, and when it returns. */
  #absent: { readonly member: CorrectMember; readonly untilMs: number } | undefined;
  #isLying = false;
  #version = 1;
  #names = 0;
  #calls = 0;

  constructor({ seed, log, patienceMs = PATIENCE_MS, ...given }: ReplayOptions) {
    const plan = replayPlan(seed, given);
    log?.(JSON.stringify(plan));
    // The liars hear what correct members tell each other too, which is more than a faulty member receives.
    const cluster = new VirtualCluster({
      seed,
      stepMs: STEP_MS,
      dialMs: LOOK_MS,
      bend: (frames, from, _, epoch) => {
        if (!this.#lies(from)) memory.hear(frames, epoch, true);
        return [frames];
      },
    });
    const { prng, network } = cluster;
    const [auditor, memory] = [new Auditor(), new Memory(prng)];
    network.bendVisit = (answer, from, to, question) => {
      if (!this.#lies(from) && !this.#lies(to)) this.#overhear(question, answer);
      return answer;
    };
    this.#plan = plan;
    this.#patienceMs = patienceMs;
    this.#world = { prng, cluster, auditor, log };
    this.#plot = { prng, memory, forger: new Forger(), note: (event) => auditor.note(event) };
    this.#traffic = new Traffic(this.#world, plan.hasShortLogs);
    this.#traffic.deliversInOrder = plan.changes === 'quorum';
    const f = Math.floor((plan.n - 1) / 3);
    const internals: NodeInternals = { loadRules };
    this.#liars = Array.from(
      { length: f },
      () => new ReplayingMember(this.#world, this.#plot, this.#newName(), internals),
    );
    const founders = [...this.#liars, ...Array.from({ length: plan.n - f }, () => this.#newMember())];
    const hasRecord = !plan.acts.includes('record');
    const unsigned = initCluster(
      founders.map(({ identity }) => cardOf(identity, hasRecord)),
      {
        name: 'replay',
        ordered: true,
        changes: plan.changes,
        limits: { payloadBytes: 2 * CODED_BYTES_MIN },
        rules: { [BOOKS]: booksRules(1) },
      },
    );
    this.#present = founders.reduce((all, { identity }) => signCluster(all, identity), unsigned);
    this.#definitions.set(1, this.#present);
    for (const member of this.#everybody) member.file = this.#present;
    for (const liar of this.#liars) liar.follow(this.#present);
  }

  /** A name starts with a random letter, which varies the member's place in the rotation of leaders. */
  #newName(): string {
    return `${this.#world.prng.pick([...'abcdefgh'])}${this.#names++}`;
  }

  #newMember(): CorrectMember {
    const member = new CorrectMember(this.#world, this.#newName(), this.#plan, (name) => this.#lies(name));
    member.hooks = { loadRules };
    this.#everybody.push(member);
    return member;
  }

  #lies(name: string): boolean {
    return this.#liars.some((liar) => liar.name === name);
  }

  #overhear(question: Uint8Array, answer: Uint8Array | undefined): void {
    const place = { topic: '', epoch: this.#present };
    this.#plot.memory.keep({ ...place, carrier: 'question', message: question });
    if (answer !== undefined) this.#plot.memory.keep({ ...place, carrier: 'answer', message: answer });
  }

  /** The correct members of the present epoch. */
  get #members(): readonly CorrectMember[] {
    return this.#everybody.filter(({ name }) => this.#present.memberNamed(name) !== undefined);
  }

  get #isWell(): boolean {
    return this.#world.auditor.violations.size === 0;
  }

  async run(): Promise<ReplayResult> {
    const { auditor, cluster, log } = this.#world;
    const { acts } = this.#plan;
    for (const [at, act] of [...acts, undefined].entries()) {
      if (!this.#isWell) break;
      // With `changes: 'all'` one member can hold up a change by design, unless the change gives it up.
      this.#setLying(this.#present.changes === 'quorum' || act === undefined || act === 'expel');
      await this.#interlude();
      await this.#serve(`commands in epoch ${this.#present.epoch}`);
      log?.(`${cluster.nowMs} act ${at + 1}: ${act ?? 'the end'}`);
      if (act !== undefined && this.#isWell) await this.#play(act);
    }
    if (this.#isWell) await this.#finish();
    for (const one of [...this.#everybody, ...this.#liars]) one.stop();
    const { memory, forger } = this.#plot;
    return {
      violations: [...auditor.violations],
      ms: cluster.nowMs,
      seen: { ...auditor.seen, ...(forger.renewed > 0 && { 'lie: signed again': forger.renewed }) },
      replays: Object.fromEntries(memory.shelves.map(({ kind, replays }) => [kind, replays])),
    };
  }

  #setLying(isLying: boolean): void {
    this.#isLying = isLying;
    for (const liar of this.#liars)
      if (isLying) liar.replayer.changeMood();
      else {
        liar.replayer.rest();
        liar.unite();
      }
  }

  /** Lets the liars work on an epoch in which an agreement is made and one message is long enough for shards. */
  async #interlude(): Promise<void> {
    const { cluster, prng, auditor } = this.#world;
    const untilMs = cluster.nowMs + INTERLUDE_MS;
    await this.#until('all members', () => this.#members.every((member) => this.#isHere(member)));
    const topic = `topic ${++this.#calls}`;
    const nodes = this.#members.flatMap(({ node }) => node ?? []);
    if (!this.#isWell) return;
    prng
      .pick(nodes)
      .broadcast(new Uint8Array(CODED_BYTES_MIN + 1))
      .catch(() => undefined);
    // The local coins of an agreement are random, so all members propose the same bit.
    const bit = prng.pick([0, 1] as const);
    const decided = await this.#await(
      'an agreement',
      Promise.all(nodes.map((node) => node.agree(topic, bit))),
    );
    if (decided?.some(({ value }) => value !== bit)) auditor.report(`agreement: "${topic}" is not ${bit}`);
    await this.#until('time to pass', () => cluster.nowMs >= untilMs);
  }

  async #play(act: Act): Promise<void> {
    const { prng, auditor } = this.#world;
    const [elder, ...others] = this.#members as readonly [CorrectMember, ...CorrectMember[]];
    const chosen = prng.pick(others);
    const liars = this.#liars.map(({ name }) => name).filter((name) => this.#present.memberNamed(name));
    auditor.note(`act: ${act}`);
    if (act === 'absence') await this.#keepAway(chosen);
    else if (act === 'restart') for (const member of this.#members) member.stop();
    else if (act === 'replace') await this.#change({ without: [chosen.name] }, 1);
    else if (act === 'grow') await this.#change({ faulty: this.#present.committee.f }, 1);
    else if (act === 'adopt') await this.#change({ changes: 'quorum' });
    else if (act === 'expel') await this.#change({ without: liars, givenUp: liars }, liars.length);
    else if (act === 'key' && elder.keyIn(this.#present) === elder.identity)
      await this.#change({ cards: [cardOf(elder.nextIdentity)] });
    else if (act === 'record') {
      const recordKeys = [...this.#liars, ...this.#members].map(({ identity }) => signRecordKey(identity));
      await this.#change({ recordKeys });
    } else if (act === 'deploy') {
      const version = this.#version + 1;
      await this.#change({ rules: { [BOOKS]: { file: booksRules(version), version } } });
      this.#version = version;
    } else await this.#change({ limits: { window: 32 + (this.#present.epoch % 2) } });
  }

  #takeDown(member: CorrectMember): void {
    member.isOff = true;
    member.stop();
    this.#absent = { member, untilMs: this.#world.cluster.nowMs + ABSENCE_MS };
  }

  /** Keeps a member down while the others order messages, and drop them if their logs are short. */
  async #keepAway(member: CorrectMember): Promise<void> {
    this.#takeDown(member);
    await this.#until('an absence to end', () => {
      this.#order(this.#members.filter((one) => one !== member));
      for (const one of this.#members) this.#traffic.send(one, true);
      for (const { node } of this.#members) void node?.current.trim();
      return this.#absent === undefined;
    });
  }

  /** Makes a change by votes, with so many new members. */
  async #change(changes: MotionOptions['changes'], joiners = 0): Promise<void> {
    const { auditor, prng } = this.#world;
    const [present, voters] = [this.#present, this.#members];
    const newcomers = Array.from({ length: joiners }, () => this.#newMember());
    const motion = new Motion({
      world: this.#world,
      present,
      changes: { ...changes, machines: [BOOKS, 'state'] },
      voters,
      newcomers,
      bendVisit: (name, question, answer) => {
        const liar = this.#liars.find((one) => one.name === name);
        if (liar === undefined) this.#overhear(question, answer);
        return liar === undefined ? answer : liar.answer(undefined);
      },
    });
    this.#motion = motion;
    if (this.#plan.missesChanges && present.changes === 'quorum') this.#takeDown(prng.pick(voters.slice(1)));
    await this.#until('a change', () => this.#definitions.has(present.epoch + 1));
    const next = this.#definitions.get(present.epoch + 1);
    if (next === undefined) return;
    if (toHex(next.digest) !== motion.digest)
      auditor.report(`consent: epoch ${next.epoch} is none that correct members have voted for`);
    this.#traffic.mayHaveGaps ||= changes.without !== undefined;
    this.#present = next;
    for (const liar of this.#liars) liar.follow(next);
  }

  #order(members: readonly CorrectMember[]): void {
    for (const member of members) {
      member.owes ??= `command ${++this.#calls}`;
      member.clientWaits = this.#present.record !== undefined;
    }
  }

  #isHere({ node, isOff }: CorrectMember): boolean {
    return !isOff && node?.cluster.epoch === this.#present.epoch;
  }

  /** Waits until each correct member has had a new command of its own and one of its client answered. */
  async #serve(what: string): Promise<void> {
    this.#order(this.#members);
    await this.#until(what, () =>
      this.#members.every(
        (member) =>
          this.#isHere(member) &&
          member.owes === undefined &&
          !member.clientWaits &&
          member.books?.status().version === this.#version,
      ),
    );
  }

  /** Replays the kinds that chance has left out, silences the liars, and checks what the correct members end with. */
  async #finish(): Promise<void> {
    const { auditor, cluster } = this.#world;
    const traffic = this.#traffic;
    const untilMs = cluster.nowMs + INTERLUDE_MS;
    const liars = this.#liars.filter(({ name }) => this.#present.memberNamed(name) !== undefined);
    await this.#until(
      'the last replays',
      () =>
        cluster.nowMs >= untilMs ||
        !liars.some(({ replayer, outlets }) => outlets && replayer.catchUp(outlets)),
    );
    this.#setLying(false);
    for (const { name } of this.#liars) cluster.network.partitioned.add(name);
    traffic.isOn = false;
    const members = this.#members;
    await this.#until('accepted messages', () =>
      members.every((member) => traffic.openCalls(member) + traffic.missing(member).length === 0),
    );
    await this.#serve('the last commands');
    for (const { node, name } of members) {
      if (this.#isWell && node?.epochs().next !== undefined)
        auditor.report(`consent: ${name} reports a change that nobody wants`);
      await this.#await(`a receipt of ${name}`, node?.receipt(node.status().order?.ordered ?? 1));
    }
    await this.#until('equal states', () => {
      const counts = members.map(
        ({ machine, books }) => `${machine?.get(['count'])} ${books?.get(['count'])}`,
      );
      return new Set(counts).size === 1;
    });
    if (!this.#isWell) return;
    const twice = members[0]?.books?.get(['twice']);
    if (twice !== undefined) auditor.report(`once: the client's command ${twice} was applied again`);
    traffic.judge(this.#ends());
  }

  /** By epoch that has ended at a cut: that end, about which the correct members must agree. */
  #ends(): ReadonlyMap<number, EpochEnd> {
    const ends = new Map<number, EpochEnd>();
    for (const { node, name } of this.#members)
      for (const { definition, handover } of node?.chain() ?? []) {
        if (handover === undefined) continue;
        const end = parseHandover(handover);
        if (!sameEnd(ends.get(definition.epoch) ?? end, end))
          this.#world.auditor.report(`handover: ${name} has another end of epoch ${definition.epoch}`);
        ends.set(definition.epoch, end);
      }
    return ends;
  }

  #judgeMembers(): void {
    const { auditor } = this.#world;
    for (const member of this.#everybody) {
      const { name, node } = member;
      if (node === undefined) continue;
      const { definition } = node.current;
      const first = this.#definitions.get(definition.epoch) ?? definition;
      this.#definitions.set(definition.epoch, first);
      // A member beside f liars cannot tell that it is connected to enough correct ones.
      member.excused.add(definition.epoch);
      if (toHex(first.digest) !== toHex(definition.digest))
        auditor.report(`agreement: ${name} has begun epoch ${definition.epoch} with another definition`);
      for (const { name: accused, code } of node.evidence())
        if (!this.#lies(accused)) auditor.report(`evidence: ${name} accuses ${accused} of ${code}`);
      for (const machine of node.machines.all)
        if (machine.status().state === 'diverged') auditor.report(`divergence: ${name} has diverged`);
    }
  }

  /** What the operators and applications do, and the liars' own nodes. */
  #look(): void {
    const absent = this.#absent;
    if (absent !== undefined && this.#world.cluster.nowMs >= absent.untilMs) {
      absent.member.isOff = false;
      this.#absent = undefined;
    }
    const motion = this.#motion;
    for (const one of [...this.#everybody, ...this.#liars]) one.look();
    motion?.look();
    for (const node of this.#liars.flatMap(({ nodes }) => nodes)) {
      const open = node.proposals().proposals.find(({ digest }) => digest === motion?.digest);
      if (open?.votes.includes(node.name) === false) node.vote(open.digest).catch(() => undefined);
    }
  }

  #changeMoods(): void {
    const { prng } = this.#world;
    for (const liar of this.#liars) {
      if (!prng.chance(LOOK_MS, MOOD_MS)) continue;
      liar.replayer.changeMood();
      if (this.#plan.hasCopies && prng.chance(1, 4)) liar.split();
      else if (prng.chance(1, 2)) liar.unite();
    }
  }

  async #await<Value>(what: string, work: Promise<Value> | undefined): Promise<Value | undefined> {
    let result: { readonly value: Value } | undefined;
    work?.then(
      (value) => {
        result = { value };
      },
      (error: unknown) =>
        this.#isWell && this.#world.auditor.report(`calls: ${what} fails: ${reasonOf(error)}`),
    );
    await this.#until(what, () => result !== undefined);
    return result?.value;
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const { auditor, cluster, prng } = this.#world;
    for (const sinceMs = cluster.nowMs; this.#isWell; ) {
      if (cluster.nowMs % LOOK_MS === 0) {
        const waitedMs = cluster.nowMs - sinceMs;
        this.#judgeMembers();
        for (const member of this.#everybody) this.#traffic.look(member);
        if (isDone()) return;
        if (waitedMs >= this.#patienceMs)
          auditor.report(
            `progress: in vain for ${what}: ${this.#members.map((one) => one.describe()).join(' | ')}`,
          );
        if (this.#isLying && waitedMs < STUBBORN_MS) this.#changeMoods();
        this.#look();
      }
      if (prng.chance(1, STEPS_PER_MESSAGE)) this.#traffic.send(prng.pick(this.#members));
      // The liars go first, so that their answers arrive before the correct ones.
      await cluster.step([...this.#liars, ...this.#everybody]);
    }
  }
}
