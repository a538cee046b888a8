import { toHex } from '../../../base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../../base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../base/codec/frame.ts';
import { reasonOf } from '../../../base/reason.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../../clusters/host/membership/definition/definition.ts';
import { initCluster } from '../../../clusters/host/membership/definition/init.ts';
import { signCluster } from '../../../clusters/host/membership/definition/signatures.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { VirtualDisk } from '../../../lab/virtual/disk.ts';
import { type EpochEnd, parseHandover, sameEnd } from '../../../proof/handover.ts';
import { followEpochs, verifyReceipt } from '../../../proof/portable.ts';
import { cardOf, VirtualCluster } from '../../cluster.ts';
import { Auditor } from '../../ledger/auditor.ts';
import type { World } from '../member.ts';
import { Motion } from '../motion.ts';
import { type ChangeMessage, Liars } from './liars.ts';
import { QuorumMember } from './member.ts';
import {
  ABSENCES,
  type ChangePlan,
  type GivenPlan,
  KINDS,
  LIES,
  type QuorumPlan,
  quorumPlan,
  STEPS,
} from './plan.ts';
import { type Draft, draftOf, Filing } from './proposals.ts';
import { PAYLOAD_BYTES, Traffic } from './traffic.ts';

const STEP_MS = 10;
/** How often members dial their peers and operators check their servers. */
const LOOK_MS = 100;
/**
 * The average number of steps between two broadcasts: `ending` while `#elder` ends its epoch, and otherwise `usual`.
 */
const STEPS_PER_MESSAGE = { ending: 3, usual: 40 };
/** How long a late joiner waits before commands are tried without it. */
const LATE_MS = 2_000;
/** How long no piece of a state arrives after a change that another follows at once. */
const SLOW_COPY_MS = 3_000;
/** A member that returns may wait twenty seconds for each epoch whose messages nobody has. */
const PATIENCE_MS = 120_000;

/** A long campaign fails unless each of these events is `seen` in at least one run. */
export const QUORUM_PATHS: readonly string[] = [
  ...STEPS.flatMap((step) => [`away at ${step}`, `restart at ${step}`]),
  ...ABSENCES,
  ...KINDS.map((kind) => `won: ${kind}`),
  ...LIES.filter((lie) => lie !== 'silence'),
  'silence at signed',
  'rival has won',
  'skipped',
  'gap',
  'dropped',
  'receipts verified',
  'hasty',
  'name admitted again',
  'returned together',
  'empty directory',
  'old directory',
];

/** Options of `runQuorum`. Whatever they leave open is drawn from the seed. */
export interface QuorumOptions extends GivenPlan {
  readonly seed: number;
  /** The timeout, in virtual time, after which an expected event counts as missing. Default: two minutes. */
  readonly patienceMs?: number;
  /** See `Traffic.repeatsOldCalls`. */
  readonly repeatsOldCalls?: boolean;
  /** Receives every line that a member logs. */
  readonly log?: (line: string) => void;
}

/** The result of `runQuorum`. */
export interface QuorumResult {
  /** The violated properties, as sentences that begin with the name of their checker. */
  readonly violations: readonly string[];
  /** The duration of the run, in virtual time. */
  readonly ms: number;
  /** How often each log event, fault and lie occurred. */
  readonly seen: Readonly<Record<string, number>>;
}

/**
 * Runs a simulated cluster under load through epoch changes with `changes: 'quorum'`, while f members lie or fail at a
 * chosen step of the change. The simulated operators only propose, vote, restart processes that have exited, and skip
 * where the status advises it. The same options give the same run.
 */
export function runQuorum(options: QuorumOptions): Promise<QuorumResult> {
  return new QuorumRun(options).run();
}

class QuorumRun {
  readonly #plan: QuorumPlan;
  readonly #patienceMs: number;
  readonly #world: World;
  readonly #liars: Liars;
  readonly #traffic: Traffic;
  /**
   * All simulated members, including joiners and removed members that are offline. Members that have left, and joiners
   * whose proposal lost the vote, are taken out.
   */
  #everybody: QuorumMember[] = [];
  /** A member that is never removed and never stays away, so that each absent member still knows one address. */
  readonly #elder: QuorumMember;
  /** By epoch: the definition with which the first correct member has begun it. */
  readonly #definitions = new Map<number, ClusterDefinition>();
  /** By epoch: the first end point of that epoch that a correct member signed, relayed or stored in a handover. */
  readonly #ends = new Map<number, EpochEnd>();
  /** By member that is away or about to go: the epoch in which it returns. */
  readonly #returns = new Map<QuorumMember, number>();
  #present: ClusterDefinition;
  #proposals: readonly (Motion | Filing)[] = [];
  /** The proposals of earlier changes, whose new members may still ask for their admission. */
  #earlier: readonly (Motion | Filing)[] = [];
  /** The members that have run with a wrong data directory, and so may have contradicted themselves. */
  readonly #strays = new Set<string>();
  /** The member that was last kept down until the others had dropped messages that it lacks. */
  #skipper: QuorumMember | undefined;
  #piecesFromMs = 0;
  #names = 0;
  #commands = 0;

  constructor({ seed, log, patienceMs = PATIENCE_MS, repeatsOldCalls = false, ...given }: QuorumOptions) {
    const cluster = new VirtualCluster({ seed, stepMs: STEP_MS, dialMs: LOOK_MS, bend: this.#bend });
    const plan = quorumPlan(seed, given);
    this.#plan = plan;
    log?.(JSON.stringify({ ...plan, changes: plan.changes.length }));
    this.#patienceMs = patienceMs;
    this.#world = { prng: cluster.prng, cluster, auditor: new Auditor(), log };
    this.#liars = new Liars(this.#world);
    this.#traffic = new Traffic(this.#world, plan.hasShortLogs);
    this.#traffic.repeatsOldCalls = repeatsOldCalls;
    cluster.network.bendVisit = (answer, from) =>
      this.#liars.has(from) ? this.#liars.bendVisit(answer) : answer;
    const founders = Array.from({ length: plan.n }, (_, at) => this.#newMember(at >= plan.n - plan.liars));
    this.#elder = founders[0] as QuorumMember;
    const unsigned = initCluster(
      founders.map(({ identity }) => cardOf(identity)),
      { name: 'cuts', ordered: true, changes: 'quorum', limits: { payloadBytes: PAYLOAD_BYTES.high } },
    );
    this.#present = founders.reduce((all, { identity }) => signCluster(all, identity), unsigned);
    this.#definitions.set(1, this.#present);
    for (const member of founders) member.file = this.#present;
  }

  /** Creates a member. Its name starts with a random letter, which varies its place in the rotation of leaders. */
  #newMember(lies = false, name = `${this.#world.prng.pick([...'abcdefgh'])}${this.#names++}`): QuorumMember {
    const member = new QuorumMember(this.#world, name, lies, this.#plan.hasShortLogs);
    if (lies) this.#liars.enlist(member);
    // Members run in list order. Liars go first, so that their answers to a request arrive before the correct ones.
    this.#everybody = lies ? [member, ...this.#everybody] : [...this.#everybody, member];
    return member;
  }

  get #members(): readonly QuorumMember[] {
    return this.#everybody.filter(({ name }) => this.#present.memberNamed(name) !== undefined);
  }

  /** The correct members of the present epoch that are not away. */
  get #active(): readonly QuorumMember[] {
    return this.#members.filter(({ lies, absence, isOff }) => !lies && absence === undefined && !isOff);
  }

  get #isWell(): boolean {
    return this.#world.auditor.violations.size === 0;
  }

  async run(): Promise<QuorumResult> {
    const { auditor, cluster } = this.#world;
    await this.#serve('the first epoch');
    const first = await this.#await('the first receipt', this.#elder.node?.receipt(1));
    for (const change of this.#plan.changes) if (this.#isWell) await this.#change(change);
    const everybody = [...this.#everybody];
    for (const member of everybody) member.spare();
    this.#bringBack(Number.POSITIVE_INFINITY, this.#plan.changes.at(-1)?.restart);
    await this.#serve('the return of all members');
    for (const member of everybody) member.spare();
    await this.#drain();
    if (this.#isWell) await this.#judgeState();
    for (const member of this.#active) if (this.#isWell) await this.#judgeChain(member);
    if (this.#isWell) await this.#judgeRecord(cluster.prng.pick(this.#active), first?.text ?? '');
    if (this.#isWell) this.#traffic.judge(this.#ends);
    for (const member of everybody) member.stop();
    return { violations: [...auditor.violations], ms: cluster.nowMs, seen: auditor.seen };
  }

  async #change(plan: ChangePlan): Promise<void> {
    const { auditor, cluster, log } = this.#world;
    const present = this.#present;
    const { epoch } = present;
    log?.(`${cluster.nowMs} epoch ${epoch}: ${JSON.stringify(plan)}`);
    for (const member of this.#everybody) member.spare();
    this.#bringBack(epoch, plan.restart);
    if (plan.skips) await this.#skip();
    const lastSeqs = plan.readmits ? await this.#freeName() : undefined;
    const copies = new Map(
      plan.wrongDirectory === 'old' ? this.#active.map((one) => [one, one.copyDisk()]) : [],
    );
    for (const member of this.#members) if (!this.#isSettled(member)) member.excused.add(epoch);
    const { drafts, voters } = this.#cast(plan, lastSeqs);
    this.#earlier = [...this.#earlier, ...this.#proposals];
    this.#proposals = drafts.map((draft, at) => {
      // Competing proposals need different proposers, since each member has one proposal at a time.
      const all = [...voters.slice(at), ...voters.slice(0, at)].filter(
        ({ name }) => !draft.changes.givenUp?.includes(name),
      );
      return plan.by === 'files'
        ? new Filing(present, draft, all)
        : new Motion({ ...draft, world: this.#world, present, voters: all, members: this.#members });
    });
    const digests = this.#proposals.map(({ digest }) => digest);
    this.#liars.plot(plan.lies, present, digests);
    this.#pay();
    if (plan.kind === 'late joiner') await this.#delay(drafts.flatMap(({ newcomers }) => newcomers));
    await this.#until('a change', () => this.#definitions.has(epoch + 1));
    const next = this.#definitions.get(epoch + 1);
    if (next === undefined) return;
    const won = digests.indexOf(toHex(next.digest));
    if (won < 0) auditor.report(`consent: epoch ${epoch + 1} is none that correct members have voted for`);
    auditor.note(won === 0 ? `won: ${plan.kind}` : 'rival has won');
    this.#traffic.mayHaveGaps ||= (drafts[won]?.leavers.length ?? 0) > 0;
    for (const loser of drafts.flatMap(({ newcomers }, at) => (at === won ? [] : newcomers)))
      this.#dismiss(loser);
    this.#present = next;
    if (next.lastSeqs.size > 0) auditor.note('name admitted again');
    if (plan.isHasty) {
      auditor.note('hasty');
      this.#piecesFromMs = cluster.nowMs + SLOW_COPY_MS;
      return;
    }
    await this.#serve(`commands in epoch ${epoch + 1}`);
    if (plan.swaps) await this.#swap();
    if (plan.wrongDirectory !== 'none') await this.#misplace(plan.wrongDirectory, copies);
  }

  /** Takes a removed member out of the run once it has left. Returns its name with the number of its last message. */
  async #freeName(): Promise<ReadonlyMap<string, number> | undefined> {
    const traffic = this.#traffic;
    const former = this.#everybody.find(
      (one) => !one.lies && one.node !== undefined && !this.#returns.has(one) && !this.#members.includes(one),
    );
    if (former === undefined) return undefined;
    await this.#until(
      `${former.name} to leave`,
      () =>
        former.node?.epochs().left === true &&
        traffic.openCalls(former) === 0 &&
        traffic.missing(former).length === 0,
    );
    this.#dismiss(former);
    const last = [...this.#ends.values()].map(({ streams }) => streams?.get(former.name) ?? 0);
    return new Map([[former.name, Math.max(...last)]]);
  }

  /** Brings back all correct members that are away, while as many others go down. Short logs first drop what they lack. */
  async #swap(): Promise<void> {
    for (const member of this.#everybody) member.spare();
    const absent = this.#members.filter(({ lies, absence }) => !lies && absence !== undefined);
    if (absent.length === 0) return;
    if (this.#plan.hasShortLogs) await this.#trimBeyond(this.#elder.node?.status().order?.ordered ?? 0);
    await this.#serve('commands before members return');
    const others = this.#shuffled(this.#active.filter((member) => member !== this.#elder));
    const down = others.slice(0, absent.length);
    for (const member of down) {
      member.isOff = true;
      member.stop();
    }
    for (const member of absent) {
      member.comeBack();
      this.#returns.delete(member);
    }
    if (absent.length > 1) this.#world.auditor.note('returned together');
    this.#pay();
    await this.#until('members that return while others are down', () => {
      for (const member of absent) member.skipAsAdvised();
      return this.#active.every((member) => this.#isSettled(member));
    });
    for (const member of down) member.isOff = false;
    await this.#serve('the members that were down');
  }

  /** Starts a member with a wrong data directory. It must stop before it confirms a message, and then returns with the right one. */
  async #misplace(kind: 'empty' | 'old', copies: ReadonlyMap<QuorumMember, VirtualDisk>): Promise<void> {
    const { auditor } = this.#world;
    for (const member of this.#everybody) member.spare();
    const member = this.#shuffled(this.#active).find(
      (one) => one !== this.#elder && (kind === 'empty' || copies.has(one)),
    );
    if (member === undefined || this.#active.length <= this.#present.committee.quorums.correct) return;
    // Only peers that have met a member in this epoch know its log.
    await this.#until(`the links of ${member.name}`, () =>
      this.#active.every(
        ({ node }) =>
          node === member.node ||
          node?.peers().some(({ name, connected }) => connected && name === member.name),
      ),
    );
    member.stop();
    const right = member.copyDisk();
    member.swapDisk(copies.get(member));
    member.misplaced = 'running';
    this.#strays.add(member.name);
    const isStopped = (): boolean => member.misplaced === 'stopped';
    await this.#until(`${member.name} to start`, () => member.node !== undefined || isStopped());
    member.node?.broadcast('misplaced', { waitFor: 'ordered' }).then(
      ({ seq }) => auditor.report(`order: ${member.name} confirms message ${seq} with its ${kind} directory`),
      () => undefined,
    );
    await this.#until(`${member.name} to stop with its ${kind} directory`, isStopped);
    auditor.note(`${kind} directory`);
    member.swapDisk(right);
    member.misplaced = undefined;
    member.isOff = false;
    await this.#serve(`${member.name} with the right directory`);
  }

  /**
   * Drafts the proposals of an epoch change, and chooses which members fail during it. The returned voters begin with
   * the members that stay available.
   */
  #cast(
    plan: ChangePlan,
    lastSeqs: ReadonlyMap<string, number> | undefined,
  ): { readonly drafts: readonly Draft[]; readonly voters: readonly QuorumMember[] } {
    const { epoch, committee } = this.#present;
    const { step, absence, restart, hitsMovers, kind } = plan;
    const others = this.#shuffled(this.#members.filter((member) => member !== this.#elder));
    const gone = others.filter((member) => member.lies || this.#returns.has(member));
    const free = others.filter((member) => !gone.includes(member));
    const victims = free.slice(0, committee.f - gone.length);
    const available = [...free.slice(victims.length), this.#elder];
    const faulty = [...victims, ...gone];
    const staying = available.slice(0, -1);
    const removable = hitsMovers ? [...faulty, ...staying] : [...staying, ...faulty];
    const freed = [...(lastSeqs?.keys() ?? [])];
    const candidates = { removable, faulty, available, newMember: () => this.#newMember(false, freed.pop()) };
    const kinds = plan.hasRival
      ? [kind, this.#world.prng.pick(['limit', 'payload', 'replace'] as const)]
      : [kind];
    const drafts = kinds
      .map((one, at) => draftOf(one, this.#present, candidates, 32 + at))
      .map((draft) => ({ ...draft, changes: { ...draft.changes, ...(lastSeqs && { lastSeqs }) } }));
    // A joiner is made to fail only if it replaces a failing member and no other proposal competes, so neither epoch
    // has more than f faults.
    const { newcomers = [], leavers = [] } = drafts.length === 1 ? (drafts[0] ?? {}) : {};
    const replaced = victims.filter((victim) => leavers.includes(victim)).length;
    const joiners = STEPS.indexOf(step) >= STEPS.indexOf('next log') ? newcomers.slice(0, replaced) : [];
    for (const member of [...victims, ...joiners]) {
      member.failAt(step, absence);
      member.excused.add(epoch);
      this.#returns.set(member, epoch + plan.span);
    }
    for (const liar of gone.filter(({ lies }) => lies && plan.lies.includes('silence'))) {
      liar.failAt(step, 'hang');
      this.#returns.set(liar, epoch + 1);
    }
    if (restart !== 'none') {
      const member = this.#world.prng.pick(available);
      member.failAt(restart.step, restart.fault);
      member.excused.add(epoch);
    }
    return { drafts, voters: [...available, ...victims] };
  }

  #shuffled(members: readonly QuorumMember[]): readonly QuorumMember[] {
    const drawn = members.map((member) => ({ member, rank: this.#world.prng.uint32() }));
    return drawn.sort((a, b) => a.rank - b.rank).map(({ member }) => member);
  }

  /** Ends the absences that are over in this epoch. Nobody waits for those members to catch up. */
  #bringBack(epoch: number, restart: ChangePlan['restart'] = 'none'): void {
    for (const [member, returnsIn] of this.#returns) {
      if (returnsIn > epoch && member.absence !== undefined) continue;
      if (member.absence !== undefined && restart !== 'none') member.failAt(restart.step, restart.fault);
      member.comeBack();
      this.#returns.delete(member);
    }
  }

  /** Keeps one member down until the others have dropped messages that it lacks. */
  async #skip(): Promise<void> {
    const member = this.#active.findLast((one) => one !== this.#elder);
    if (member === undefined || this.#active.length <= this.#present.committee.quorums.correct) return;
    await this.#serve('commands before a skip');
    const { ordered = 0 } = member.node?.status().order ?? {};
    member.isOff = true;
    member.stop();
    await this.#trimBeyond(ordered);
    member.isOff = false;
    this.#skipper = member;
    this.#world.auditor.note('skipped');
  }

  /** Sends long messages until the running members have dropped some after this index. */
  async #trimBeyond(ordered: number): Promise<void> {
    await this.#until('trimmed logs', () => {
      for (const one of this.#active) this.#traffic.send(one, true);
      for (const { node } of this.#members) void node?.current.trim();
      return this.#active.every(
        ({ node }) => (node?.status().order?.first ?? 0) > ordered + 2 * this.#plan.n,
      );
    });
  }

  /** Keeps these joiners off until the others have answered commands without them. */
  async #delay(joiners: readonly QuorumMember[]): Promise<void> {
    const { cluster } = this.#world;
    const untilMs = cluster.nowMs + LATE_MS;
    for (const member of joiners) member.isOff = true;
    await this.#until('time to pass', () => cluster.nowMs >= untilMs);
    this.#pay();
    await this.#until('commands without the joiner', () => this.#elder.owes === undefined);
    for (const member of joiners) member.isOff = false;
  }

  #dismiss(member: QuorumMember): void {
    member.isOut = true;
    member.stop();
    this.#returns.delete(member);
    this.#everybody = this.#everybody.filter((one) => one !== member);
  }

  #pay(): void {
    for (const member of this.#active) member.owes ??= `command ${++this.#commands}`;
  }

  /** Waits until each correct member that is not away is in the present epoch, and has had a new command answered. */
  async #serve(what: string): Promise<void> {
    this.#pay();
    await this.#until(what, () => this.#active.every((member) => this.#isSettled(member)));
  }

  #isSettled({ node, machine, owes, absence }: QuorumMember): boolean {
    const isHere = absence === undefined && node?.cluster.epoch === this.#present.epoch;
    return isHere && owes === undefined && machine?.status().ready === true;
  }

  /** Stops the load, and waits until no broadcast is unresolved and every removed member has left the cluster. */
  async #drain(): Promise<void> {
    const traffic = this.#traffic;
    const correct = this.#everybody.filter(({ lies }) => !lies);
    // A member without a definition was removed again before it had heard of its admission.
    const removed = correct.filter((member) => !this.#members.includes(member) && member.file !== undefined);
    traffic.isOn = false;
    await this.#until('removed members to stop', () =>
      removed.every(({ node }) => node?.epochs().left === true),
    );
    // Restart the removed members, to check that they still report having left.
    for (const member of removed) member.stop();
    await this.#until('removed members to stop again', () =>
      removed.every(({ node }) => node?.epochs().left === true),
    );
    await this.#until('open broadcasts', () => correct.every((member) => traffic.openCalls(member) === 0));
    await this.#until('accepted messages', () =>
      correct.every((member) => traffic.missing(member).length === 0),
    );
    await this.#serve('the last commands');
  }

  async #judgeState(): Promise<void> {
    const counts = new Set<unknown>();
    for (const { machine } of this.#active) {
      await this.#await('a sync', machine?.sync());
      if (this.#isWell) counts.add(machine?.get(['count']));
    }
    if (counts.size > 1)
      this.#world.auditor.report(`once: members have applied ${[...counts].join(' or ')} commands`);
  }

  async #judgeChain({ node, name }: QuorumMember): Promise<void> {
    await this.#until(`all definitions at ${name}`, () => {
      const chain = node?.chain() ?? [];
      return chain.length === this.#present.epoch && chain.slice(0, -1).every(({ handover }) => handover);
    });
    for (const { definition, handover } of node?.chain() ?? [])
      if (handover !== undefined) this.#judgeEnd(name, definition.epoch, parseHandover(handover));
  }

  /**
   * Checks that a verifier that trusts only the digest of epoch 1 accepts the receipt `first` and a new receipt, given
   * the definitions and handovers that this member holds.
   */
  async #judgeRecord({ node, name }: QuorumMember, first: string): Promise<void> {
    const { auditor } = this.#world;
    const last = await this.#await(`a receipt of ${name}`, node?.receipt(node.status().order?.ordered ?? 1));
    if (node === undefined || last === undefined) return;
    const chain = node.chain();
    try {
      const epochs = followEpochs({
        digest: (this.#definitions.get(1) as ClusterDefinition).digest,
        definitions: chain.map(({ definition }) => serializeClusterDefinition(definition)),
        handovers: chain.flatMap(({ handover }) => handover ?? []),
      });
      for (const text of [first, last.text]) verifyReceipt(text, { epochs, refuseRetired: false });
      auditor.note('receipts verified');
    } catch (error) {
      auditor.report(`proofs: a receipt is refused by the chain of ${name}: ${reasonOf(error)}`);
    }
  }

  #judgeEnd(name: string, epoch: number, end: EpochEnd): void {
    const first = this.#ends.get(epoch) ?? end;
    this.#ends.set(epoch, first);
    if (!sameEnd(first, end))
      this.#world.auditor.report(`handover: ${name} has another end of epoch ${epoch}`);
  }

  #judgeMembers(): void {
    const { auditor } = this.#world;
    const proposed = this.#proposals.map(({ digest }) => digest);
    for (const { name, node, lies } of this.#everybody) {
      if (node === undefined || lies) continue;
      const { definition, orderer } = node.current;
      const first = this.#definitions.get(definition.epoch) ?? definition;
      this.#definitions.set(definition.epoch, first);
      if (toHex(first.digest) !== toHex(definition.digest))
        auditor.report(`agreement: ${name} has begun epoch ${definition.epoch} with another definition`);
      const end = definition.epoch === this.#present.epoch ? orderer?.ending.end : undefined;
      if (end !== undefined && !proposed.includes(end.next))
        auditor.report(`consent: the order of ${name} ends with a definition that nobody has proposed`);
      for (const { name: accused, code } of node.evidence())
        if (!this.#liars.has(accused) && !this.#strays.has(accused))
          auditor.report(`evidence: ${name} accuses ${accused} of ${code}`);
      if (node.machines.all[0]?.status().state === 'diverged')
        auditor.report(`divergence: ${name} has diverged`);
    }
  }

  /**
   * Intercepts frames on the channel `change`. Notes which step of the epoch change each sender has reached, checks the
   * handovers of correct members, and lets liars falsify their messages.
   */
  readonly #bend = (frame: Uint8Array, from: string): readonly Uint8Array[] => {
    const isChannel = frame[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const sent = isChannel ? channelMessageIn(frame.subarray(FRAME_HEADER_BYTES), nativeSha256) : undefined;
    if (sent?.topic.startsWith('pieces/') && this.#world.cluster.nowMs < this.#piecesFromMs) return [];
    if (sent?.topic !== 'change' || sent.body.length === 0) return [frame];
    const message: ChangeMessage = JSON.parse(decodeUtf8(sent.body));
    const member = this.#everybody.find(({ name }) => name === from);
    if (message.statement?.ready.length) member?.reach('ready');
    if (message.handover !== undefined) member?.reach('signed');
    if (this.#liars.has(from)) {
      const body = encodeUtf8(JSON.stringify(this.#liars.bendChange(message)));
      return [channelFrame({ topic: 'change', body }, nativeSha256)];
    }
    const ending = [...this.#definitions.values()].find(({ digest }) => toHex(digest) === message.epoch);
    if (ending && message.handover) this.#judgeEnd(from, ending.epoch, parseHandover(message.handover));
    return [frame];
  };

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
    for (const untilMs = cluster.nowMs + this.#patienceMs; this.#isWell; ) {
      if (cluster.nowMs % LOOK_MS === 0) {
        this.#judgeMembers();
        for (const member of this.#everybody) this.#traffic.look(member);
        if (isDone()) return;
        // Beside a silent member, the others may agree only on a place to which a skip needs the operator.
        if (this.#active.length < this.#members.length) this.#skipper?.skipAsAdvised();
        if (cluster.nowMs >= untilMs) auditor.report(`progress: in vain for ${what}: ${this.#describe()}`);
        for (const one of [...this.#everybody, ...this.#earlier, ...this.#proposals]) one.look();
      }
      const isEnding = this.#elder.node?.current.orderer?.ending.hasBegun === true;
      if (prng.chance(1, STEPS_PER_MESSAGE[isEnding ? 'ending' : 'usual']))
        this.#traffic.send(prng.pick(this.#everybody));
      await cluster.step(this.#everybody);
    }
  }

  #describe(): string {
    const lines = this.#everybody.map((member) => {
      const [calls, missing] = [this.#traffic.openCalls(member), this.#traffic.missing(member).slice(0, 4)];
      const facts = JSON.stringify({
        lies: member.lies || undefined,
        absence: member.absence,
        calls,
        missing,
      });
      return `${member.describe()} ${facts}`;
    });
    return lines.join(' | ');
  }
}
