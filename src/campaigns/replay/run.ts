import { toHex } from '../../base/bytes.ts';
import { faultyMax } from '../../base/committee/quorum.ts';
import type { ClusterDefinition } from '../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../clusters/host/membership/definition/init.ts';
import { signCluster } from '../../clusters/host/membership/definition/signatures.ts';
import { signRecordKey } from '../../clusters/host/membership/identity/record-key.ts';
import type { NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { type EpochEnd, parseHandover, sameEnd } from '../../proof/handover.ts';
import { CODED_BYTES_MIN } from '../../protocol/member/coding.ts';
import { cardOf, VirtualCluster } from '../cluster.ts';
import type { World } from '../epochs/member.ts';
import { Motion, type MotionOptions } from '../epochs/motion.ts';
import { Traffic } from '../epochs/quorum/traffic.ts';
import { sharedLoader } from '../ledger/agreed/loader.ts';
import { Auditor } from '../ledger/auditor.ts';
import { agreeOnce } from './agreements.ts';
import { ReplayingMember } from './liar.ts';
import { BOOKS, booksRules, CorrectMember } from './member.ts';
import { type Act, type ReplayPlan, replayPlan } from './plan.ts';
import { type Plot, plotOf, type ReplayResult, resultOf } from './plot.ts';
import { LOOK_MS, STEP_MS, Waits } from './waits.ts';

const STEPS_PER_MESSAGE = 50;
/** How long the liars go on between two acts. */
const INTERLUDE_MS = 1_500;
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

/**
 * Runs a cluster under load through changes, deployments and state transfers, while f members replay what they have seen.
 * The simulated operators only propose, vote and restart processes that have exited. The same options give the same run.
 */
export function runReplay(options: ReplayOptions): Promise<ReplayResult> {
  return new ReplayRun(options).run();
}

class ReplayRun {
  readonly #plan: ReplayPlan;
  readonly #waits: Waits;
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
  #version = 1;
  #names = 0;
  #calls = 0;

  constructor({ seed, log, patienceMs, ...given }: ReplayOptions) {
    const plan = replayPlan(seed, given);
    log?.(JSON.stringify(plan));
    // The liars hear what correct members tell each other too, which is more than a faulty member receives.
    const cluster = new VirtualCluster({
      seed,
      stepMs: STEP_MS,
      dialMs: LOOK_MS,
      bend: (frames, from, _, epoch) => {
        if (!this.#lies(from)) this.#plot.memory.hear(frames, epoch, true);
        return [frames];
      },
    });
    const { prng, network } = cluster;
    network.bendVisit = (answer, from, to, question) => {
      if (!this.#lies(from) && !this.#lies(to)) this.#overhear(question, answer);
      return answer;
    };
    this.#plan = plan;
    this.#world = { prng, cluster, auditor: new Auditor(), log };
    this.#plot = plotOf(this.#world);
    this.#traffic = new Traffic(this.#world, plan.hasShortLogs);
    this.#traffic.deliversInOrder = plan.changes === 'quorum';
    const f = faultyMax(plan.n);
    const internals: NodeInternals = { loadRules };
    this.#liars = Array.from(
      { length: f },
      () => new ReplayingMember(this.#world, this.#plot, this.#newName(), internals, plan.hasCopies),
    );
    this.#waits = new Waits({
      world: this.#world,
      liars: this.#liars,
      patienceMs,
      look: () => this.#look(),
      step: () => this.#step(),
      describe: () => this.#members.map((member) => member.describe()).join(' | '),
    });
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

  async run(): Promise<ReplayResult> {
    const { cluster, log } = this.#world;
    const { acts } = this.#plan;
    for (const [at, act] of [...acts, undefined].entries()) {
      if (!this.#waits.isWell) break;
      // With `changes: 'all'` one member can hold up a change by design, unless the change gives it up.
      this.#waits.setLying(this.#present.changes === 'quorum' || act === undefined || act === 'expel');
      await this.#waits.until('all members', () => this.#members.every((member) => this.#isHere(member)));
      if (at === 0 || act === undefined || !this.#plan.isHurried) {
        await this.#interlude();
        await this.#serve(`commands in epoch ${this.#present.epoch}`);
      }
      log?.(`${cluster.nowMs} act ${at + 1}: ${act ?? 'the end'}`);
      if (act !== undefined && this.#waits.isWell) await this.#play(act);
    }
    if (this.#waits.isWell) await this.#finish();
    for (const one of [...this.#everybody, ...this.#liars]) one.stop();
    return resultOf(this.#world, this.#plot);
  }

  /** Lets the liars work on an epoch in which an agreement is made and one message is long enough for shards. */
  async #interlude(): Promise<void> {
    const waits = this.#waits;
    if (!waits.isWell) return;
    const nodes = this.#members.flatMap(({ node }) => node ?? []);
    const long = new Uint8Array(CODED_BYTES_MIN + 1);
    this.#world.prng
      .pick(nodes)
      .broadcast(long)
      .catch(() => undefined);
    await agreeOnce(
      this.#world,
      waits,
      nodes,
      this.#liars.flatMap((liar) => liar.nodes),
    );
    await waits.pass(INTERLUDE_MS);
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
    else if (act === 'expel') {
      const isGivenUp = this.#present.changes === 'all' || prng.chance(1, 2);
      await this.#change({ without: liars, givenUp: isGivenUp ? liars : [] }, liars.length);
    } else if (act === 'key' && elder.keyIn(this.#present) === elder.identity)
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

  /** Keeps a member down for `ABSENCE_MS`. */
  #takeDown(member: CorrectMember): void {
    member.isOff = true;
    member.stop();
    this.#absent = { member, untilMs: this.#world.cluster.nowMs + ABSENCE_MS };
  }

  /** Keeps a member down while the others order messages. If their logs are short, it returns once they have dropped some. */
  async #keepAway(member: CorrectMember): Promise<void> {
    const { n, hasShortLogs } = this.#plan;
    const others = this.#members.filter((one) => one !== member);
    const { ordered = 0 } = member.node?.status().order ?? {};
    const hasDropped = (): boolean => {
      this.#order(others);
      for (const one of others) this.#traffic.send(one, true);
      for (const { node } of others) void node?.current.trim();
      return others.every(({ node }) => (node?.status().order?.first ?? 0) > ordered + 2 * n);
    };
    member.isOff = true;
    member.stop();
    await this.#waits.pass(ABSENCE_MS / 2, hasDropped);
    if (hasShortLogs) {
      // The others cannot order enough without the liars' help.
      this.#waits.setLying(false);
      await this.#waits.pass(2 * ABSENCE_MS, hasDropped);
      this.#waits.setLying(this.#present.changes === 'quorum');
    }
    member.isOff = false;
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
    await this.#waits.until('a change', () => this.#definitions.has(present.epoch + 1));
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
    await this.#waits.until(what, () =>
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
    const liars = this.#liars.filter(({ name }) => this.#present.memberNamed(name) !== undefined);
    await this.#waits.pass(
      INTERLUDE_MS,
      () => !liars.some(({ replayer, outlets }) => replayer.catchUp(outlets)),
    );
    this.#waits.setLying(false);
    for (const { name } of this.#liars) cluster.network.partitioned.add(name);
    traffic.isOn = false;
    const members = this.#members;
    await this.#waits.until('accepted messages', () =>
      members.every((member) => traffic.openCalls(member) + traffic.missing(member).length === 0),
    );
    await this.#serve('the last commands');
    for (const { node, name } of members) {
      if (this.#waits.isWell && node?.epochs().next !== undefined)
        auditor.report(`consent: ${name} reports a change that nobody wants`);
      await this.#waits.result(`a receipt of ${name}`, node?.receipt(node.status().order?.ordered ?? 1));
    }
    await this.#waits.until('equal states', () => {
      const counts = members.map(
        ({ machine, books }) => `${machine?.get(['count'])} ${books?.get(['count'])}`,
      );
      return new Set(counts).size === 1;
    });
    if (!this.#waits.isWell) return;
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

  #step(): Promise<void> {
    const { cluster, prng } = this.#world;
    if (prng.chance(1, STEPS_PER_MESSAGE)) this.#traffic.send(prng.pick(this.#members));
    // The liars go first, so that their answers arrive before the correct ones.
    return cluster.step([...this.#liars, ...this.#everybody]);
  }

  /** Checks the correct members, and does what the operators and applications do. */
  #look(): void {
    this.#judgeMembers();
    for (const member of this.#everybody) this.#traffic.look(member);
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
      // A rival gives the liars other digests and signatures to exchange.
      if (open !== undefined && this.#present.changes === 'quorum' && this.#world.prng.chance(1, 5))
        node.propose({ limits: { window: 50 } }).catch(() => undefined);
    }
  }
}
