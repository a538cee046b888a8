import { fromHex, toHex } from '../../base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../base/codec/frame.ts';
import type { Prng } from '../../base/prng.ts';
import { reasonOf } from '../../base/reason.ts';
import { decodeUtf8, encodeUtf8 } from '../../base/utf8.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../clusters/host/membership/definition/init.ts';
import { signCluster } from '../../clusters/host/membership/definition/signatures.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { allowReserved, decisionMessage } from '../../node/calls/reserved.ts';
import { followEpochs, verifyReceipt } from '../../proof/portable.ts';
import { cardOf, VirtualCluster } from '../cluster.ts';
import { Auditor } from '../ledger/auditor.ts';
import { FAULTS } from '../server.ts';
import { EpochMember, type World } from './member.ts';
import { Motion, type MotionOptions } from './motion.ts';

const STEP_MS = 10;
/** How often members dial their peers and operators check their servers. */
const LOOK_MS = 200;
/** Operators evict the lying member if an epoch change has not taken effect after this time. */
const GIVE_UP_MS = 12_000;
/** The timeout, in virtual time, after which an expected event counts as missing. */
const PATIENCE_MS = 180_000;
/** The number of epochs that an absent member, or its machine, misses. */
const AWAY_EPOCHS = 3;
/**
 * The kinds of epoch change, used in rotation. Their number is coprime to the number of faults, so that all
 * combinations occur.
 */
const KINDS = ['limit', 'join', 'away', 'lies', 'machine away', 'lost disk', 'leave', 'liar blocks'] as const;

/** Options of `runEpochs`. */
export interface EpochsOptions {
  readonly seed: number;
  readonly changes: number;
  /** The number of faulty members that every epoch tolerates. Default: 1. */
  readonly f?: number;
  /** Each change injects its fault this many writes later than the previous change did. Default: 1. */
  readonly stride?: number;
  /** Receives every line that a member logs. */
  readonly log?: (line: string) => void;
  readonly onChange?: (cost: EpochCost) => void;
}

/** The resources that a founding member uses in one epoch. */
export interface EpochCost {
  readonly epoch: number;
  readonly openFiles: number;
  /** The number of files that the member reads during startup. */
  readonly startReads: number;
}

/** The result of `runEpochs`. */
export interface EpochsResult {
  /** The violated properties, as sentences that begin with the name of their checker. */
  readonly violations: readonly string[];
  readonly costs: readonly EpochCost[];
  /** The duration of the run, in virtual time. */
  readonly ms: number;
  /** How often each log event, kind of change and fault occurred. */
  readonly seen: Readonly<Record<string, number>>;
}

/**
 * Takes complete nodes with a state machine through many epochs in virtual time, by votes alone. Each epoch change has
 * rival proposals, one of them from a liar, and injects a fault into a different disk write. The same options give the
 * same run.
 */
export function runEpochs(options: EpochsOptions): Promise<EpochsResult> {
  return new EpochsRun(options).run();
}

class EpochsRun {
  readonly #options: EpochsOptions;
  readonly #world: World;
  readonly #first: ClusterDefinition;
  /** A member that is never removed, and therefore has all epochs on its disk. */
  readonly #elder: EpochMember;
  /** By epoch: the definition digest with which the first correct member started that epoch. */
  readonly #digests = new Map<number, string>();
  readonly #costs: EpochCost[] = [];
  #present: ClusterDefinition;
  #members: EpochMember[];
  /**
   * The members that were evicted while switched off, each with the epoch in which its operator switches it on again.
   */
  #ghosts: { readonly member: EpochMember; readonly epoch: number }[] = [];
  #motions: Motion[] = [];
  #isLying = false;
  #names = 0;
  #commands = 0;
  #write = 1;

  constructor(options: EpochsOptions) {
    const { seed, log, f = 1 } = options;
    const cluster = new VirtualCluster({ seed, stepMs: STEP_MS, dialMs: LOOK_MS, bend: this.#bend });
    this.#options = options;
    this.#world = { prng: cluster.prng, cluster, auditor: new Auditor(), log };
    this.#members = Array.from({ length: 3 * f + 1 }, (_, at) => this.#newMember(at === 1));
    this.#elder = this.#members[0] as EpochMember;
    const cards = this.#members.map(({ identity }) => cardOf(identity));
    const unsigned = initCluster(cards, { name: 'years', ordered: true });
    this.#first = this.#members.reduce((all, { identity }) => signCluster(all, identity), unsigned);
    this.#present = this.#first;
    for (const member of this.#members) member.file = this.#first;
  }

  /**
   * Creates a member whose name has a random first letter. That varies the alphabetically first member, which is the
   * one that announces the winning proposal.
   */
  #newMember(lies = false): EpochMember {
    const letter = this.#world.prng.pick([...(lies ? 'az' : 'bcdefgh')]);
    return new EpochMember(this.#world, `${letter}${this.#names++}`, lies);
  }

  readonly #bend = (frame: Uint8Array, from: string): readonly Uint8Array[] => {
    if (!this.#isLying || from !== this.#liar.name) return [frame];
    const proposals = this.#motions.map(({ digest }) => digest);
    return falseVotes(frame, toHex(this.#present.digest), proposals, this.#world.prng);
  };

  get #nowMs(): number {
    return this.#world.cluster.nowMs;
  }

  get #liar(): EpochMember {
    return this.#members.find(({ lies }) => lies) as EpochMember;
  }

  get #isWell(): boolean {
    return this.#world.auditor.violations.size === 0;
  }

  async run(): Promise<EpochsResult> {
    const { auditor } = this.#world;
    this.#pay([this.#elder]);
    await this.#until('the first epoch', () => this.#isSettled());
    const receipt = await this.#await('the first receipt', this.#elder.node?.receipt(1));
    for (let change = 0; change < this.#options.changes && this.#isWell; change += 1) {
      await this.#change(change);
      await this.#measure();
    }
    if (this.#isWell) await this.#judgeState();
    if (this.#isWell) await this.#judgeRecord(receipt?.text ?? '');
    this.#judgeCosts();
    for (const member of this.#everybody()) member.stop();
    return { violations: [...auditor.violations], costs: this.#costs, ms: this.#nowMs, seen: auditor.seen };
  }

  async #change(number: number): Promise<void> {
    const { prng, auditor } = this.#world;
    const kind = KINDS[number % KINDS.length] as (typeof KINDS)[number];
    const { epoch } = this.#present;
    const others = this.#members.filter(
      (one) => !one.lies && one !== this.#elder && one.machineFrom <= epoch,
    );
    const chosen = prng.pick(others);
    const isGone = kind === 'away' || kind === 'lost disk';
    auditor.note(kind);
    this.#world.log?.(`${this.#nowMs} epoch ${epoch}: ${kind}, ${chosen.name}`);
    if (isGone || kind === 'machine away') chosen.stop();
    if (isGone) [chosen.isOff, chosen.isOut] = [true, true];
    if (kind === 'away') this.#ghosts.push({ member: chosen, epoch: epoch + AWAY_EPOCHS });
    if (kind === 'machine away') chosen.machineFrom = epoch + AWAY_EPOCHS;
    this.#motions = this.#motionsFor(kind, chosen, number);
    const staying = this.#members.filter((one) => !one.lies && one !== chosen && one.machineFrom <= epoch);
    this.#pay(staying);
    const wanted = [...this.#motions];
    const own = this.#motion({ changes: this.#limit(0), voters: [this.#liar] });
    this.#motions.push(own);
    // With f = 1, a liar and an absent member together would exceed the fault tolerance.
    this.#isLying =
      kind === 'lies' || kind === 'liar blocks' || (this.#present.committee.f > 1 && prng.chance(1, 2));
    if (this.#isLying) {
      this.#liar.falseMarksIn = epoch;
      this.#call(prng.pick(this.#motions));
    }

    const victim = prng.pick([...staying, ...wanted.flatMap(({ options }) => options.newcomers ?? [])]);
    const fault = FAULTS[number % FAULTS.length] ?? 'before';
    let isStruck = false;
    victim.strike({ write: this.#write, fault }, () => {
      isStruck = true;
      auditor.note('struck');
    });

    if (kind === 'liar blocks') await this.#block(prng.chance(1, 2));
    const begunMs = this.#nowMs;
    const isOver = (): boolean => this.#digests.has(epoch + 1);
    await this.#until('a change', () => isOver() || (this.#isLying && this.#nowMs - begunMs > GIVE_UP_MS));
    if (!isOver()) wanted.push(this.#giveUpLiar(isGone ? [chosen.name] : []));
    await this.#until('a change', isOver);
    const winner = wanted.find(({ digest }) => digest === this.#digests.get(epoch + 1));
    if (winner === undefined && this.#isWell)
      auditor.report(`consent: epoch ${epoch + 1} is none that correct members have voted for`);
    if (winner === undefined) return;
    auditor.note(`proposal ${wanted.indexOf(winner) + 1} has won`);
    await this.#enter(winner);
    victim.server.onWrite = undefined;
    // Inject the next fault at a later write, or start over once a member has no later write. Newcomers do not count
    // for that: one whose proposal has lost writes little, and would end the sweep early.
    if (isStruck) this.#write += this.#options.stride ?? 1;
    else if (staying.includes(victim)) {
      auditor.note('all writes struck');
      this.#write = 1 + prng.below(this.#options.stride ?? 1);
    }
  }

  /** Returns two rival proposals for this kind of epoch change, each of which gets enough votes. */
  #motionsFor(kind: (typeof KINDS)[number], chosen: EpochMember, number: number): Motion[] {
    const { prng } = this.#world;
    const { n, f } = this.#present.committee;
    const [one, other] = [this.#limit(1 + (number % 2)), this.#limit(3 + (number % 2))];
    const gone = { givenUp: [chosen.name], without: [chosen.name] };
    const plans: Omit<MotionOptions, 'world' | 'present' | 'voters'>[] =
      kind === 'away'
        ? [gone, { ...gone, ...other }].map((changes) => ({ changes, newcomers: [this.#newMember()] }))
        : kind === 'lost disk'
          ? [
              {
                changes: { givenUp: [chosen.name] },
                newcomers: [new EpochMember(this.#world, chosen.name, false)],
                isLost: true,
              },
              { changes: gone, newcomers: [this.#newMember()] },
            ]
          : kind === 'join' && n < 3 * f + 3
            ? [{}, other].map((changes) => ({ changes, newcomers: [this.#newMember()] }))
            : kind === 'leave' && n > 3 * f + 1
              ? [
                  { changes: { without: [chosen.name] } },
                  { changes: { without: [chosen.name] }, newcomers: [this.#newMember()] },
                ]
              : [{ changes: one }, { changes: other }];
    const correct = this.#members.filter((member) => !member.lies && !member.isOut && member !== chosen);
    const first = prng.below(correct.length);
    return plans.map((plan, at) => {
      const proposer = correct[(first + at) % correct.length] as EpochMember;
      const rest = this.#members.filter((member) => !member.isOut && member !== proposer);
      return this.#motion({ ...plan, voters: [proposer, ...rest] });
    });
  }

  #limit(step: number): MotionOptions['changes'] {
    return { limits: { payloadBytes: 65_536 + 1_024 * step + (this.#present.epoch % 512) } };
  }

  #motion(options: Omit<MotionOptions, 'world' | 'present'>): Motion {
    return new Motion({ ...options, world: this.#world, present: this.#present });
  }

  /** Makes the liar broadcast that this proposal has won, however many votes the proposal has. */
  #call({ digest }: Motion): void {
    const message = allowReserved(decisionMessage(fromHex(digest) as Uint8Array));
    this.#liar.node?.broadcast(message).catch(() => undefined);
  }

  /**
   * Makes the liar fall silent. With `isLate`, first waits until a proposal has won, so that the later proposal to
   * evict the liar must supersede the winner.
   */
  async #block(isLate: boolean): Promise<void> {
    const [liar, { epoch }, untilMs] = [this.#liar, this.#present, this.#nowMs + GIVE_UP_MS];
    const hasWinner = ({ node }: EpochMember): boolean =>
      this.#digests.has(epoch + 1) ||
      node?.proposals().proposals.some(({ state }) => state !== 'open') === true;
    if (isLate) await this.#until('a winner', () => this.#members.some(hasWinner) || this.#nowMs > untilMs);
    liar.isOff = true;
    liar.stop();
  }

  #giveUpLiar(gone: readonly string[]): Motion {
    this.#world.auditor.note('liar given up');
    const names = [this.#liar.name, ...gone];
    const voters = this.#members.filter(({ lies, isOut }) => !lies && !isOut);
    // Two members may be evicted here but only one joins, so the cluster may tolerate fewer faults for a while.
    const motion = this.#motion({
      changes: { givenUp: names, without: names },
      voters,
      newcomers: [this.#newMember(true)],
    });
    for (const earlier of this.#motions) earlier.isDropped = true;
    this.#motions.push(motion);
    return motion;
  }

  #pay(members: readonly EpochMember[]): void {
    for (const member of members) member.owes = `command ${++this.#commands}`;
  }

  /** Waits until all members of the next epoch are in it, and switches the others off. */
  async #enter(winner: Motion): Promise<void> {
    const { changes, newcomers = [] } = winner.options;
    const isOut = ({ name }: EpochMember): boolean =>
      [...(changes.without ?? []), ...(changes.givenUp ?? [])].includes(name);
    const losers = this.#motions.flatMap((motion) =>
      motion === winner ? [] : (motion.options.newcomers ?? []),
    );
    for (const member of losers) member.stop();
    const leaving = this.#members.filter(isOut);
    for (const member of [...losers, ...leaving]) member.isOut = true;
    this.#motions = [winner];
    this.#liar.isOff &&= this.#liar.isOut;
    const next = [...this.#members.filter((member) => !isOut(member)), ...newcomers];
    await this.#until('the next epoch', () => this.#isSettled(next, this.#present.epoch + 1));
    for (const member of leaving) member.stop();
    this.#members = next;
    this.#motions = [];
    this.#isLying = false;
    this.#present = this.#elder.node?.current.definition ?? this.#present;
    for (const { member, epoch } of this.#ghosts) {
      member.isOff = epoch !== this.#present.epoch;
      if (member.isOff) member.stop();
      else this.#world.auditor.note('returned in vain');
    }
    this.#ghosts = this.#ghosts.filter(({ epoch }) => epoch >= this.#present.epoch);
  }

  #isSettled(members = this.#members, epoch = this.#present.epoch): boolean {
    return members.every(
      ({ node, machine, machineFrom, owes }) =>
        node?.cluster.epoch === epoch &&
        ['ready', 'degraded'].includes(node.state) &&
        owes === undefined &&
        (machineFrom > epoch || machine?.status().ready === true),
    );
  }

  /** Restarts the oldest member, and records how many files it had open and how many it reads during startup. */
  async #measure(): Promise<void> {
    if (!this.#isWell) return;
    const elder = this.#elder;
    const openFiles = elder.server.files.open;
    elder.stop();
    await this.#until('a restart', () => this.#isSettled());
    const cost = { epoch: this.#present.epoch, openFiles, startReads: elder.startReads };
    this.#costs.push(cost);
    this.#options.onChange?.(cost);
  }

  async #judgeState(): Promise<void> {
    for (const member of this.#members) member.machineFrom = 0;
    await this.#until('all machines', () => this.#isSettled());
    for (const { name, machine } of this.#members) {
      await this.#await('a sync', machine?.sync());
      const count = this.#isWell ? machine?.get(['count']) : this.#commands;
      if (count !== this.#commands)
        this.#world.auditor.report(`once: ${name} has applied ${count} of ${this.#commands} commands`);
    }
  }

  /**
   * Checks that an outside verifier, trusting only the first digest, accepts the first receipt and a new one, using the
   * definitions of the newest member.
   */
  async #judgeRecord(first: string): Promise<void> {
    const node = this.#members.findLast(({ lies }) => !lies)?.node;
    const isWhole = (): boolean => {
      const chain = node?.chain() ?? [];
      return chain.length === this.#present.epoch && chain.slice(0, -1).every(({ handover }) => handover);
    };
    await this.#until('all definitions', isWhole);
    const last = await this.#await('the last receipt', node?.receipt(node.status().order?.ordered ?? 1));
    if (node === undefined || last === undefined) return;
    try {
      const chain = node.chain();
      const epochs = followEpochs({
        digest: this.#first.digest,
        definitions: chain.map(({ definition }) => serializeClusterDefinition(definition)),
        handovers: chain.flatMap(({ handover }) => handover ?? []),
      });
      for (const text of [first, last.text]) verifyReceipt(text, { epochs, refuseRetired: false });
      this.#world.auditor.note('receipts verified');
    } catch (error) {
      this.#world.auditor.report(`proofs: a receipt is refused: ${reasonOf(error)}`);
    }
  }

  /**
   * Compares the costs in the last quarter of a long run with those in its second quarter, by which time all caches are
   * full.
   */
  #judgeCosts(): void {
    const quarter = Math.floor(this.#costs.length / 4);
    if (quarter < 2 * KINDS.length) return;
    for (const what of ['openFiles', 'startReads'] as const) {
      const [early = 0, late = 0] = [quarter, this.#costs.length - quarter].map((from) =>
        Math.min(...this.#costs.slice(from, from + quarter).map((cost) => cost[what])),
      );
      if (late > early + quarter / 2)
        this.#world.auditor.report(`growth: ${what} rise from ${early} to ${late}`);
    }
  }

  #everybody(): EpochMember[] {
    const newcomers = this.#motions.flatMap(({ options }) => options.newcomers ?? []);
    return [
      ...this.#members,
      ...newcomers,
      ...this.#ghosts.map(({ member }) => member).filter((ghost) => !this.#members.includes(ghost)),
    ];
  }

  async #await<Value>(what: string, work: Promise<Value> | undefined): Promise<Value | undefined> {
    let result: { readonly value: Value } | undefined;
    work?.then(
      (value) => {
        result = { value };
      },
      (error: unknown) => this.#world.auditor.report(`calls: ${what} fails: ${reasonOf(error)}`),
    );
    await this.#until(what, () => result !== undefined);
    return result?.value;
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const { auditor, cluster } = this.#world;
    let everybody = this.#everybody();
    for (const untilMs = this.#nowMs + PATIENCE_MS; this.#isWell; ) {
      if (this.#nowMs % LOOK_MS === 0) {
        this.#judgeMembers();
        if (isDone()) return;
        everybody = this.#everybody();
        if (this.#nowMs >= untilMs)
          auditor.report(
            `progress: in vain for ${what}: ${everybody.map((one) => one.describe()).join(' | ')}`,
          );
        for (const one of [...everybody, ...this.#motions]) one.look();
      }
      await cluster.step(everybody.map(({ server }) => server));
    }
  }

  #judgeMembers(): void {
    const { auditor } = this.#world;
    const correct = this.#members.filter(({ lies, isOut }) => !lies && !isOut);
    for (const { name, node } of correct) {
      if (node === undefined) continue;
      const { epoch, digest } = node.current.definition;
      if (!this.#digests.has(epoch)) this.#digests.set(epoch, toHex(digest));
      if (this.#digests.get(epoch) !== toHex(digest))
        auditor.report(`agreement: ${name} has begun epoch ${epoch} with another definition`);
      for (const { name: accused, code } of node.evidence())
        if (correct.some((member) => member.name === accused))
          auditor.report(`evidence: ${name} accuses ${accused} of ${code}`);
      if (node.machines.all[0]?.status().state === 'diverged')
        auditor.report(`divergence: ${name} has diverged`);
    }
  }
}

/**
 * Returns what a liar sends instead of a frame. In the epoch with the digest `epoch`, it reports different votes on
 * these proposals to each peer each time. Other frames are unchanged.
 */
function falseVotes(
  frame: Uint8Array,
  epoch: string,
  proposals: readonly string[],
  prng: Prng,
): readonly Uint8Array[] {
  const isChannel = frame[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
  const message = isChannel ? channelMessageIn(frame.subarray(FRAME_HEADER_BYTES), nativeSha256) : undefined;
  if (message?.topic !== 'votes' || message.body.length === 0) return [frame];
  const stance = JSON.parse(decodeUtf8(message.body));
  if (stance.epoch !== epoch) return [frame];
  const some = (): string[] => proposals.filter(() => prng.chance(2, 3));
  const winner = { ...stance.winner, digest: prng.pick(proposals), isOrdered: prng.chance(1, 2) };
  const text = prng.pick([
    JSON.stringify({ ...stance, votes: some(), ready: some() }),
    JSON.stringify({ ...stance, votes: proposals, ready: proposals, winner }),
    JSON.stringify({ ...stance, winner }),
    JSON.stringify({ ...stance, signatures: [] }),
    JSON.stringify(stance).slice(0, prng.below(message.body.length) + 1),
    '',
  ]);
  return text === '' ? [] : [channelFrame({ topic: 'votes', body: encodeUtf8(text) }, nativeSha256)];
}
