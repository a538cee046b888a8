// The correct and faulty members of the ledger campaign, a randomised fault test of a replicated ledger. Each member is
// a simulated server with a simulated operator.

import { channelFrame } from '../../base/codec/channel-frame.ts';
import { PayloadHasher } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { reasonOf } from '../../base/reason.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../clusters/host/membership/definition/definition.ts';
import type { Logger } from '../../clusters/host/options/api.ts';
import { falseRoots } from '../../clusters/lab/virtual/false-roots.ts';
import { RecordChecker } from '../../clusters/lab/virtual/record-checker.ts';
import { checkRules } from '../../clusters/machine/executor/rules/check-rules.ts';
import { Replica } from '../../clusters/machine/replica/replica.ts';
import type { ClusterNode, NodeInternals } from '../../clusters/member/epochs/internals.ts';
import { type AnyMachine, openMachine, replicate } from '../../clusters/member/replicate.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { ADVERSARIES, type AdversaryName } from '../../lab/simulator/adversary/adversaries.ts';
import { CRASH_WAYS } from '../../lab/virtual/disk.ts';
import type { MachineWait } from '../../node/calls/machines.ts';
import { pause } from '../../node/clock.ts';
import { Node } from '../../node/node.ts';
import { agreedRulesOf } from '../../proof/agreed-rules.ts';
import { DISK_ERRORS, FAULTS, type Fault, type ServerProcess, type VirtualServer } from '../server.ts';
import type { Agenda } from './agreed/agenda.ts';
import { RULES_TOPIC, RulesLiar } from './agreed/liar.ts';
import { BACKUP_DIR } from './agreed/recovery.ts';
import type { Role } from './cast.ts';
import { booksOf, Customer, MEMO, type Session } from './customer.ts';
import { MachineLiar, PEER_TOPIC, PIECE_TOPIC } from './liar.ts';
import type { Operator } from './operator.ts';
import type { LedgerPlan, Strike } from './plan.ts';
import { ledgerRules, type Observer, TICK_MS } from './rules.ts';
import type { Stage } from './stage.ts';

const ALL = Number.POSITIVE_INFINITY;
const SEGMENT_BYTES = 65_536;
const WAIT_MS = 200;
/** How often a liar offers its seals to a member that is fetching a state. */
const RUSH_MS = 10;
/** Faults are this many times more likely during a state transfer or a migration, because those make few writes. */
const RARE_WRITES_FACTOR = 8;
/**
 * By channel topic: the most bytes that a correct member's process may send to one liar, as a burst and per
 * millisecond.
 */
const ALLOWED: Readonly<Record<string, { readonly bytes: number; readonly perMs: number }>> = {
  [PEER_TOPIC]: { bytes: 65_536, perMs: 64 },
  [PIECE_TOPIC]: { bytes: 20 * 2 ** 20, perMs: 256 },
};
/** The size limit of a machine's files: a base size, plus an allowance for each byte that liars have broadcast. */
const SAVED = { bytes: 2 * 2 ** 20, perLiarByte: 8 };
/** How far the machine's agreed time may lag behind the virtual clock at the end of a run. */
const CLOCK_LAG_MS = 5 * TICK_MS;

/** The stage, with those who direct its members. */
export interface DirectedStage extends Stage {
  readonly correct: () => readonly CorrectMember[];
  readonly operator: Operator;
  /** Present only in runs with agreed rules. */
  readonly agenda: Agenda | undefined;
}

/**
 * Returns the log retention of a run: normally eight messages. If a single member may have to prove a seal,
 * the logs must reach back to that seal until its state has been fetched.
 */
function retentionOf({ change, awayInTurn }: LedgerPlan) {
  const unlimited = { bytes: ALL, messages: ALL, ageMs: ALL, laggardBytes: ALL };
  if (awayInTurn) return { ...unlimited, bytes: 8 * SEGMENT_BYTES };
  return change === 'half' || change === 'grow' ? unlimited : { ...unlimited, messages: 8 };
}

abstract class Member {
  readonly name: string;
  readonly server: VirtualServer;
  protected readonly stage: DirectedStage;
  readonly role: Role;
  protected readonly accounts: readonly string[];

  constructor(stage: DirectedStage, role: Role) {
    this.name = role.identity.name;
    this.server = stage.cluster.addServer(this.name);
    this.stage = stage;
    this.role = role;
    this.accounts = stage.cast.roles.map(({ identity }) => identity.name);
  }

  /** The running node; undefined until that node has begun an epoch. */
  get node(): Node | undefined {
    const { node } = this.server;
    return node instanceof Node && node.hasBegun ? node : undefined;
  }

  get replica(): Replica | undefined {
    const replica = this.node?.machines.all[0];
    return replica instanceof Replica ? replica : undefined;
  }

  protected get isStormy(): boolean {
    const { plan, planMs } = this.stage;
    return planMs() >= 0 && planMs() < plan.faultsMs;
  }

  protected get isStartDue(): boolean {
    const { plan, prng, planMs, operator, agenda } = this.stage;
    const { joins, lies } = this.role;
    if (!joins && agenda?.isRecovered) return false;
    const dueMs = joins ? (operator.changeMs ?? ALL) + (lies ? 0 : plan.joinDelayMs) : -ALL;
    return !this.server.isRunning && planMs() >= dueMs && prng.chance(1, 2);
  }

  protected createNode(
    process: ServerProcess,
    internals: NodeInternals,
    logger?: Logger,
  ): Promise<ClusterNode> {
    const { plan, loadRules } = this.stage;
    const { identity } = this.role;
    const backup = this.server.disk.names.has(`${BACKUP_DIR}/backup.json`) && { fromBackup: BACKUP_DIR };
    return process.createNode(
      { cluster: this.clusterFile, identity, dataDir: `/${this.name}`, ...backup, ...(logger && { logger }) },
      { sizes: { segmentBytes: SEGMENT_BYTES, retention: retentionOf(plan) }, loadRules, ...internals },
    );
  }

  /** The cluster definition with which this member's application starts its node. */
  protected get clusterFile(): ClusterDefinition {
    return this.role.joins ? (this.stage.operator.next as ClusterDefinition) : this.stage.cast.first;
  }
}

/** A faulty member. Its process and its disk never fail. */
export class LyingMember extends Member {
  readonly liar: MachineLiar;
  /** Present if the members agree on the rules. */
  readonly rulesLiar: RulesLiar | undefined;
  readonly #ending = new AbortController();

  constructor(stage: DirectedStage, role: Role) {
    super(stage, role);
    const { plan, prng, cluster, auditor, agenda } = stage;
    this.liar = new MachineLiar({
      lies: plan.lies,
      hides: plan.hides,
      prng,
      rules: checkRules(this.#rules(true)),
      inject: (frame, to) => cluster.network.inject(frame, this.name, to),
      onLie: (lie) => auditor.note(lie),
    });
    this.rulesLiar =
      agenda &&
      new RulesLiar({
        agenda,
        prng,
        send: (body, to) =>
          cluster.network.inject(channelFrame({ topic: RULES_TOPIC, body }, nativeSha256), this.name, to),
        onLie: (lie) => auditor.note(lie),
      });
  }

  look(): void {
    // Errors of a liar's own application are ignored.
    if (this.isStartDue) this.#run(this.server.start()).catch(() => undefined);
    const { node } = this.server;
    if (node !== undefined && this.node !== undefined && this.isStormy)
      this.liar.act(node, this.stage.nowMs());
    if (this.node !== undefined) this.rulesLiar?.act(this.node);
  }

  step(): void {
    const { replica } = this;
    this.rulesLiar?.step();
    if (replica !== undefined && this.stage.nowMs() % RUSH_MS === 0)
      for (const { name, isFetching } of this.stage.correct())
        if (isFetching) this.liar.offer(replica.sources?.sealStore.offers ?? [], name);
    this.server.step();
  }

  endMachine(): void {
    this.#ending.abort();
  }

  #rules(isUpgraded: boolean): ReturnType<typeof ledgerRules> {
    const blind: Observer = { paid: () => 'none', time: () => undefined, migrates: () => undefined };
    return ledgerRules(this.stage.plan, this.accounts, isUpgraded, blind);
  }

  async #run(process: ServerProcess): Promise<void> {
    const { plan, prng } = this.stage;
    const { signal } = this.#ending;
    const cosigning = falseRoots((message) => this.role.identity.cosign(message), prng);
    const node = await this.createNode(process, {
      cosigning,
      ...(plan.attacksBroadcast && this.#adversary()),
    });
    while (this.stage.planMs() < 0) await pause(process.clock, WAIT_MS);
    if (this.stage.agenda?.needsFunctions ?? true)
      replicate(node, this.#rules(plan.upgrade !== 'none'), { signal }).catch(() => undefined);
    for await (const { payload, index } of node.ordered({ from: 'now', signal }))
      this.liar.hear(payload, index);
  }

  #adversary(): NodeInternals {
    const { prng, auditor } = this.stage;
    const { make } = ADVERSARIES[prng.pick(Object.keys(ADVERSARIES) as AdversaryName[])];
    const { committee, digest } = this.clusterFile;
    const hasher = new PayloadHasher(nativeSha256, digest);
    const report = (): void => auditor.note('lie in the broadcast');
    return { participant: (honest) => make({ committee, self: honest.self, hasher, honest, report }) };
  }
}

/** What is known of one process of a correct member. */
interface Life {
  readonly process: ServerProcess;
  readonly sinceMs: number;
  readonly isUpgraded: boolean;
  /** The bytes that this process has sent to liars, by liar and topic. */
  readonly sentBytes: Map<string, number>;
  session?: Session;
  isClosing?: true;
  /** The last status that this process's state machine reported, such as `fetching` or `diverged`. */
  state?: string;
  /** The last migration step that this process has run. */
  step?: number;
}

/**
 * A correct member. Its process and its disk fail, its operator upgrades it, and everything that it does is checked.
 */
export class CorrectMember extends Member {
  readonly #customer: Customer;
  /** The time from which this member's application has the second version of the rules. */
  readonly #upgradeMs: number;
  #life: Life | undefined;
  #hasGlitched = false;
  #isMachineOver = false;
  #machineWrites = 0;
  #agreedMs = 0;
  #acknowledged = 0;
  /** The deployment phases in which a fault was injected outside the main fault period. */
  readonly #struck = new Set<string>();
  /** Whether any process of this member has started with version 2 of the rules. */
  hasUpgraded = false;
  /** Whether the beginning of this member's log was trimmed, or was never there. */
  isTrimmed: boolean;

  constructor(stage: DirectedStage, role: Role) {
    super(stage, role);
    const { plan, prng, auditor, operator, agenda } = stage;
    this.#customer = new Customer({
      name: this.name,
      accounts: this.accounts,
      prng,
      auditor,
      trusted: () => operator.definitions.filter(({ record }) => record).map(serializeClusterDefinition),
      isOver: () => stage.planMs() >= plan.faultsMs && (agenda?.isOver ?? true),
    });
    this.#upgradeMs = plan.upgrade === 'none' ? ALL : role.joins ? 0 : prng.below((3 * plan.faultsMs) / 4);
    this.isTrimmed = role.joins;
    const { strike } = plan;
    if (strike?.member === this.name) this.server.onWrite = (path) => this.#strikeAt(strike, path);
  }

  get ledger(): AnyMachine | undefined {
    return this.#session?.ledger;
  }

  get #session(): Session | undefined {
    return this.server.isRunning ? this.#life?.session : undefined;
  }

  /** Whether this member has reached the final epoch and version of the rules, and all its calls have settled. */
  get isDone(): boolean {
    const session = this.#session;
    if (!this.#customer.isDone || session?.calls.size !== 0) return false;
    const { ready, version } = session.ledger.status();
    return ready && this.stage.operator.isLast(session.node.cluster.epoch, version);
  }

  get isFetching(): boolean {
    return this.server.isRunning && this.#life?.state === 'fetching';
  }

  /** Whether a wrong computation was injected into this member, so that it may legitimately diverge from the others. */
  get hasGlitched(): boolean {
    return this.#hasGlitched;
  }

  /**
   * Restarts the member if it is not running, and hands it the next definition and the next application version when
   * they are due.
   */
  look(): void {
    const { prng, auditor, operator } = this.stage;
    const planMs = this.stage.planMs();
    if (operator.isAway(this)) this.server.kill('before', false);
    else if (this.isStartDue) this.#start(planMs);
    const [{ node }, life] = [this.server, this.#life];
    if (node === undefined || life === undefined || this.node === undefined) return;
    this.isTrimmed ||= (this.node.readers.order?.store.log.first ?? 1) > 1;
    const { next, changeMs = ALL } = operator;
    if (planMs >= changeMs && node.cluster.epoch + 1 === next?.epoch && prng.chance(1, 5))
      node.changeEpoch(next).catch(() => auditor.note('change refused'));
    if (planMs >= this.#upgradeMs && !life.isUpgraded && !life.isClosing) void this.#close(life, node);
    this.#checkAccusations(node);
    const failed = life.session?.ledger.failed;
    if (failed !== undefined && life.session?.ledger.status().state === 'stopped') this.#ended(life, failed);
  }

  step(): void {
    if (this.server.isWriting) {
      this.#checkAcknowledged();
      if (this.isStormy && !this.stage.operator.isSpared(this)) this.#strike();
      else if (this.stage.agenda !== undefined) this.#strikeDeployment();
    }
    this.server.step();
  }

  sentToLiar(liar: string, topic: string, bytes: number): void {
    const [life, allowed] = [this.#life, ALLOWED[topic]];
    if (life === undefined || allowed === undefined) return;
    const sent = (life.sentBytes.get(`${liar} ${topic}`) ?? 0) + bytes;
    life.sentBytes.set(`${liar} ${topic}`, sent);
    if (sent > allowed.bytes + allowed.perMs * (this.stage.nowMs() - life.sinceMs))
      this.stage.auditor.report(`bytes: ${this.name} sends ${liar} more on ${topic} than its budget`);
  }

  /** Calls `sync` and `prove` until both succeed. They can fail, because a diverged member may notice that only now. */
  async lastCalls(): Promise<void> {
    const session = this.#session as Session;
    while (!(await this.#customer.sync(session)) || !(await this.#customer.prove(session)))
      await pause(session.process.clock, WAIT_MS);
  }

  /** Checks this member's final state, its agreed time, and the size of its machine's files. */
  judge(liarBytes: number): void {
    const { auditor, nowMs, agenda } = this.stage;
    const ledger = this.ledger as AnyMachine;
    auditor.judge(this.name, booksOf(ledger) ?? {}, this.accounts.length, ALL);
    if (agenda !== undefined) agenda.history.judge(this.name, this.replica as Replica);
    else if (ledger.status().form === 'keys' && this.#agreedMs < nowMs() - CLOCK_LAG_MS)
      auditor.report(`time: at ${nowMs()} ms it is ${this.#agreedMs} ms at ${this.name}`);
    const files = [...this.server.disk.names].filter(([path]) => path.startsWith(`/${this.name}/state.`));
    const saved = files.reduce((sum, [, file]) => sum + file.content.whole().length, 0);
    if (saved > SAVED.bytes + SAVED.perLiarByte * liarBytes)
      auditor.report(`bytes: the machine of ${this.name} takes ${saved} bytes, after ${liarBytes} of liars`);
  }

  endMachine(): void {
    this.#isMachineOver = true;
    this.ledger?.close().catch((error: unknown) => this.#ended(this.#life as Life, error));
  }

  /**
   * Waits until this member has the whole record, and checks its receipts for the first
   * message, the last, and a random one.
   */
  async judgeRecord(): Promise<void> {
    const { record, prng, correct } = this.stage;
    const node = this.node as Node;
    while (!RecordChecker.isComplete(node)) await pause(node.ports.clock, WAIT_MS);
    const { firstIndex = 1, size = 0 } = node.record?.view() ?? {};
    record.judge(
      node,
      correct().map(({ name }) => name),
    );
    if (size > 0)
      await record.judgeReceipts(
        node,
        [0, prng.below(size), size - 1].map((leaf) => firstIndex + leaf),
      );
  }

  describe(): string {
    const status = this.node?.status();
    if (status === undefined) return `${this.name} has no node`;
    const { state, index, version, outcomes, reasons = [] } = status.machines?.[0] ?? {};
    const calls = [...(this.#session?.calls ?? [])].map(({ what }) => what);
    const { first, ordered } = status.order ?? {};
    const facts = { epoch: this.node?.cluster.epoch, first, ordered, state, index, version, outcomes, calls };
    return `${this.name} ${JSON.stringify(facts)} ${[...status.reasons, ...reasons].join('; ')}`;
  }

  #start(planMs: number): void {
    const isUpgraded = planMs >= this.#upgradeMs;
    const life = {
      process: this.server.start(),
      sinceMs: this.stage.nowMs(),
      isUpgraded,
      sentBytes: new Map(),
    };
    this.#life = life;
    this.hasUpgraded ||= isUpgraded;
    this.#run(life).catch((error: unknown) => this.#ended(life, error));
  }

  async #run(life: Life): Promise<void> {
    const { plan, auditor, record } = this.stage;
    const { process } = life;
    const cosigning = record.watch(this.name, () => (process.isAlive() ? this.node : undefined));
    const node = await this.createNode(process, { cosigning }, this.#logger(life));
    void node.closed.then(({ error }) => life.isClosing || this.#ended(life, error));
    while (this.stage.planMs() < 0) {
      // Fill the logs until the machine may start. Errors are ignored: a member that has skipped past its own message
      // cannot learn that message's index.
      await node.broadcastMany([MEMO, MEMO, MEMO, MEMO], { waitFor: 'ordered' }).catch(() => undefined);
      await pause(process.clock, 4 * WAIT_MS);
    }
    if (this.#isMachineOver) return;
    node.addEventListener('machine:state', ({ detail }) => process.isAlive() && this.#changed(detail));
    const hasFunctions = this.stage.agenda?.needsFunctions ?? true;
    const ledger = await (hasFunctions ? this.#replicate(life, node) : this.#open(life, node));
    if (!process.isAlive()) return;
    if (plan.startsLate) auditor.note('begun late');
    life.session = { process, node, ledger, calls: new Set() };
    await this.#customer.run(life.session);
  }

  async #replicate(life: Life, node: ClusterNode): Promise<AnyMachine> {
    const { plan, auditor } = this.stage;
    const rules = ledgerRules(plan, this.accounts, life.isUpgraded, this.#observer(life));
    const onProgress = (): void => {
      auditor.note(this.role.joins ? 'joiner fetched' : 'founder fetched');
      const givers = node.status().machines?.[0]?.waitsFor.find(({ code }) => code === 'pieces')?.members;
      if (givers?.length === 1) auditor.note('fetched from one holder');
    };
    return (await replicate(node, rules, { onProgress })) as unknown as AnyMachine;
  }

  async #open({ process }: Life, node: ClusterNode): Promise<AnyMachine> {
    while (agreedRulesOf(node.current.definition, 'state') === undefined) await pause(process.clock, WAIT_MS);
    return openMachine(node);
  }

  #logger(life: Life): Logger {
    const note = (event: string, fields?: unknown): void => {
      const { auditor, log, nowMs } = this.stage;
      if (!life.process.isAlive()) return;
      auditor.note(event);
      // Agreed rules log the number of each step of a migration, and nothing else.
      if (event === 'machine.log') {
        const step = Number((fields as { readonly text: string }).text.split(' ')[1]);
        if (life.step === undefined && step > 0) auditor.note('deployment resumed');
        life.step = step;
      }
      if (event === 'channel.failed') auditor.report(`errors: a listener of ${this.name} throws`);
      log?.(`${nowMs()} ${this.name} ${event} ${JSON.stringify(fields)}`);
    };
    return { debug: note, info: note, warn: note, error: note };
  }

  #observer(life: Life): Observer {
    const { plan, auditor, nowMs, correct } = this.stage;
    return {
      paid: (payment, paid, from) => {
        if (correct().some(({ name }) => name === from)) auditor.computed(this.name, payment, paid);
        const isDue = this.name === 'p2' && from !== this.name && this.node?.cluster.epoch === 2;
        if (!isDue || this.#hasGlitched || plan.glitch === 'none') return 'none';
        this.#hasGlitched = true;
        return plan.glitch;
      },
      time: (now) => {
        this.#agreedMs = now;
        if (now > Math.max(1, nowMs()))
          auditor.report(`time: at ${nowMs()} ms it is ${now} ms at ${this.name}`);
      },
      migrates: (step) => {
        if (life.step !== step - 1) auditor.note(step === 0 ? 'migrated' : 'migration resumed');
        life.step = step;
        const unready = correct().filter(
          (member) => !member.hasUpgraded && !member.role.joins && !member.role.leaves,
        );
        if (unready.length > 0 && !plan.force)
          auditor.report(`version: the rules change before ${unready.map(({ name }) => name)} have them`);
      },
    };
  }

  #changed({ to, reason }: { readonly to: string; readonly reason: string }): void {
    const { auditor } = this.stage;
    const life = this.#life as Life;
    if (life.state === 'diverged' && to === 'fetching') auditor.note('repaired');
    if (life.state === 'fetching' && this.replica?.status().rules) auditor.note('rules fetched');
    // A machine may pass through `starting` between `diverged` and `fetching`. Ignore that, so that the repair is seen.
    if (to !== 'starting' || life.state !== 'diverged') life.state = to;
    if (to === 'diverged' && !this.#hasGlitched) auditor.report(`divergence: ${this.name}: ${reason}`);
    if (to === 'waiting' && this.#waitsFor('disk')) auditor.note('commit repeated');
  }

  #waitsFor(code: string): boolean {
    return this.node?.machines.all[0]?.status().waitsFor.some((wait) => wait.code === code) === true;
  }

  #strike(): void {
    const { plan, prng } = this.stage;
    const luck = prng.below(plan.writesPerFault);
    if (luck >= RARE_WRITES_FACTOR) return;
    const isFetching = this.#waitsFor('pieces');
    if (luck > 0 && !isFetching && !this.#waitsFor('migration')) return;
    const how = prng.pick([...CRASH_WAYS, 'torn', 'EIO', 'ENOSPC', 'full disk'] as const);
    this.#fail(how, () => Math.min(prng.below(2_000), plan.faultsMs - this.stage.planMs()));
  }

  /**
   * Injects at most one fault into each phase of deploying new rules. A vote needs every member, so many deployments
   * start only after the main fault period, and would otherwise see no fault.
   */
  #strikeDeployment(): void {
    const { plan, prng } = this.stage;
    if (prng.below(plan.writesPerFault) >= RARE_WRITES_FACTOR || this.#deployment === undefined) return;
    const phase = `${this.node?.cluster.epoch} ${this.#deployment.code}`;
    if (this.#struck.has(phase)) return;
    this.#struck.add(phase);
    this.#fail(prng.pick(FAULTS));
  }

  /**
   * What this member's machine waits for while it awaits a rules file or migrates to new rules; otherwise undefined.
   */
  get #deployment(): MachineWait | undefined {
    const { waitsFor = [] } = (this.stage.agenda && this.replica?.status()) ?? {};
    return waitsFor.find(
      ({ code, members }) => code === 'migration' || (code === 'rules' && members.length > 0),
    );
  }

  #strikeAt({ write, fault }: Strike, path: string): boolean {
    const { agenda, isEnding } = this.stage;
    const isCounted =
      agenda === undefined ? path.startsWith(`/${this.name}/state.`) : agenda.next === undefined;
    // Inject no fault once the run is ending, because its final calls assume that no process crashes.
    if (!isCounted || isEnding()) return false;
    this.stage.auditor.note('write of the struck machine');
    if (++this.#machineWrites !== write) return false;
    this.#fail(fault);
    return true;
  }

  #fail(how: Fault, fullMs?: () => number): void {
    const { auditor } = this.stage;
    auditor.note(how);
    if (this.#waitsFor('pieces')) auditor.note('fault in a fetch');
    if (this.#deployment !== undefined) auditor.note('fault in a deployment');
    this.stage.log?.(`${this.stage.nowMs()} ${this.name} fault: ${how}`);
    this.server.fail(how, fullMs);
  }

  /**
   * Checks that the machine acknowledges only indexes that it has saved, because the log may drop acknowledged
   * messages.
   */
  #checkAcknowledged(): void {
    const acknowledged = this.node?.readers.order?.store.consumers().get('state-state') ?? 0;
    if (acknowledged <= this.#acknowledged) return;
    this.#acknowledged = acknowledged;
    const { ready, saved } = this.ledger?.status() ?? {};
    if (ready && acknowledged > (saved ?? 0))
      this.stage.auditor.report(
        `commit: ${this.name} acknowledges index ${acknowledged}, and has saved ${saved}`,
      );
  }

  #checkAccusations(node: ClusterNode): void {
    const { auditor, correct } = this.stage;
    const named = (name: string): CorrectMember | undefined =>
      correct().find((member) => member.name === name);
    for (const { name, code } of node.evidence())
      if (named(name) !== undefined) auditor.report(`evidence: ${this.name} accuses ${name} of ${code}`);
    const differing = this.node?.machines.all[0]?.status().waitsFor.find(({ code }) => code === 'differing');
    for (const name of this.#hasGlitched ? [] : (differing?.members ?? []))
      if (named(name)?.hasGlitched === false)
        auditor.report(`divergence: ${this.name} says that ${name} differs`);
  }

  /** Shuts the member's process down cleanly, and checks that this settles every pending call. */
  async #close(life: Life, node: ClusterNode): Promise<void> {
    life.isClosing = true;
    await node.close().catch((error: unknown) => this.#ended(life, error));
    await pause(life.process.clock, WAIT_MS);
    for (const { what } of life.session?.calls ?? [])
      this.stage.auditor.report(`calls: ${what} at ${this.name} outlasts its node`);
    this.server.kill('before', false);
  }

  /** Ends the process: an application exits on its first error, and its operator restarts it. */
  #ended(life: Life, error: unknown): void {
    if (!life.process.isAlive()) return;
    const { plan, auditor } = this.stage;
    const code = error instanceof QuorumcastError ? error.code : undefined;
    // ERR_CLOSED is only a symptom here: the node was closed on purpose, or `node.closed` is about to report the cause.
    if (code === 'ERR_CLOSED' && (life.isClosing || this.server.node?.state === 'closed')) return;
    // Expected after a forced upgrade: the others switched to a version of the rules that this process does not have.
    const isLacking = code === 'ERR_USAGE' && plan.force && plan.upgrade !== 'none' && !life.isUpgraded;
    if (isLacking) auditor.note('version lacking');
    else if (!DISK_ERRORS.includes(code))
      auditor.report(`errors: ${this.name} ends with ${code ?? 'an error'}: ${reasonOf(error)}`);
    this.stage.log?.(`${this.stage.nowMs()} ${this.name} ends: ${reasonOf(error)}`);
    this.server.kill('before', false);
  }
}
