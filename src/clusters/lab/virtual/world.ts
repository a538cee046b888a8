import { nextTick } from 'node:process';
import { assert } from '../../../base/assert.ts';
import { fromHex, toHex } from '../../../base/bytes.ts';
import { FRAME_KIND } from '../../../base/codec/frame.ts';
import { FrameCursor } from '../../../base/codec/frame-cursor.ts';
import { markOf } from '../../../base/codec/mark.ts';
import type { MemberMessage } from '../../../base/codec/message.ts';
import { FramePacker } from '../../../base/codec/message-codec.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { reasonOf } from '../../../base/reason.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import type { CrashPoint, RunDecision, Strike } from '../../../lab/simulator/event.ts';
import type { Attacker } from '../../../lab/simulator/world/attacker.ts';
import { BaseWorld, TICK_MS, type WorldOptions } from '../../../lab/simulator/world/base-world.ts';
import { durableEvent, orderEvent } from '../../../lab/simulator/world/frames.ts';
import { CLUSTER } from '../../../lab/simulator/world/hashing.ts';
import type { CrashWay } from '../../../lab/virtual/disk.ts';
import type { MemberEffect } from '../../../protocol/member/effect.ts';
import type { Member } from '../../../protocol/member/member.ts';
import { framesIn, type PacketFrame, VirtualLinks, type Wire } from '../virtual-ports/links.ts';
import { EPOCH, Machine, type MachineContext, type Process, STRIKES } from './machine.ts';
import { RecordChecker } from './record-checker.ts';
import { Witness } from './witness.ts';

/** The relative speeds from which each run draws one for its links, one for its processors and one for its disks. */
const PACES = [1, 4, 16] as const;

/** The failures of disks that are planned for a run, besides those that its scenario leaves to chance. */
export interface DiskPlan {
  /**
   * The disk faults of member 0: the first entry hits its first process, the second entry the process after the
   * restart, and so on. `call` is the number of the process's disk call that is hit, counted from 1.
   */
  readonly strikes?: readonly { readonly call: number; readonly how: Strike }[];
  /** Disks report a sync as done, and still lose its data with the power. No member can survive that. */
  readonly lyingDisks?: boolean;
}

/** What a run of whole nodes has besides its scenario. */
export type NodesPlan = DiskPlan & Pick<MachineContext, 'makeOrder'>;

/**
 * The simulated world in which complete nodes run on virtual computers and links. No other code of a run deals with
 * these computers and their processes.
 */
export class NodeWorld extends BaseWorld {
  /** While this is set, no message of a faulty member is sent. */
  areLiarsMuted = false;
  /** The number of processes that the simulation has killed or removed after a failure. */
  ends = 0;
  protected readonly attacker: Attacker | undefined;
  readonly #machines: readonly Machine[];
  readonly #links: VirtualLinks;
  readonly #plan: NodesPlan;
  readonly #pace: { readonly turns: number; readonly disks: number; readonly links: number };
  readonly #witness: Witness;
  readonly #record = new RecordChecker((name, violation) =>
    this.broken(this.committee.member(Number(name.slice(1))), violation),
  );
  readonly #cursor: FrameCursor;
  readonly #packer = new FramePacker(EPOCH);
  /** Whether frames must be fully decoded: the trace, the attacker or the schedule needs their messages. */
  readonly #isRead: boolean;
  /** The most recently decoded bytes, cached because they are usually sent to the other peers too. */
  #read: { readonly bytes: Uint8Array; readonly frames: readonly PacketFrame[] } | undefined;
  /** By member and sender: the next instance whose delivery is to be reported. */
  readonly #next: number[][];
  /** By member and sender: the lowest instance in its log, as last reported. */
  readonly #kept: number[][];
  /** Processes that stopped by themselves and have not been cleaned up yet. */
  readonly #failed: Process[] = [];
  readonly #first: Process | undefined;
  #isSettled = false;
  /** The callbacks of `settled`. They are created once, because a run waits for it after most steps. */
  readonly #settle = (resolve: () => void): void => {
    this.#isSettled = this.#failed.length === 0;
    if (!this.#isSettled) for (const life of this.#failed.splice(0)) this.#clearAway(life);
    resolve();
  };
  readonly #afterAll = (resolve: () => void): void => nextTick(this.#settle, resolve);

  /** Starts the virtual computer of each member. */
  constructor(options: Omit<WorldOptions, 'sha256'>, plan: NodesPlan) {
    super({ ...options, sha256: nativeSha256 });
    const { scenario, committee, prng } = this;
    const { ids } = committee;
    this.#plan = plan;
    this.#links = new VirtualLinks(scenario.n);
    this.#pace = { turns: prng.pick(PACES), disks: prng.pick(PACES), links: prng.pick(PACES) };
    this.#cursor = new FrameCursor({ committee, limits: scenario.limits, epoch: EPOCH });
    this.#witness = new Witness(committee, this.hasher, this.tell);
    this.#next = ids.map(() => ids.map(() => 1));
    this.#kept = ids.map(() => ids.map(() => 1));
    this.attacker = this.faulty.length === 0 ? undefined : options.attacker?.(this.attackerContext());
    this.#isRead =
      this.isRecorded || this.attacker?.observe !== undefined || scenario.schedule === 'starve-type';
    const around = this.#around();
    this.#machines = ids.map((id) => new Machine(id, around));
    for (const machine of this.#machines) machine.start();
    this.#first = this.#machines[0]?.process;
  }

  /** The number of calls that the first process of member 0 made to its disk. */
  get diskCalls(): number {
    return this.#first?.disk.done ?? 0;
  }

  /** Picks one of the steps that are possible without new input, or returns undefined if there is none. */
  pick(): RunDecision | undefined {
    const links = this.#links;
    const machines = this.#machines;
    const pace = this.#pace;
    let total = links.size * pace.links;
    for (const { process } of machines) {
      if (process === undefined) continue;
      if (process.due > 0) total += pace.turns;
      if (process.disk.waiting > 0) total += pace.disks;
    }
    if (total === 0) return undefined;
    let dice = this.prng.below(total) - links.size * pace.links;
    if (dice < 0) {
      const wire = links.at(this.schedule.pick(links));
      assert(wire !== undefined, 'the scheduler must pick an existing link');
      return ['arrive', wire.from, wire.to];
    }
    for (const { process, id } of machines) {
      if (process === undefined) continue;
      if (process.due > 0) dice -= pace.turns;
      if (dice < 0) return ['turn', id];
      if (process.disk.waiting > 0) dice -= pace.disks;
      if (dice < 0) return ['disk', id];
    }
    return undefined;
  }

  /** Under the `latency` schedule: the next step that takes no time, or undefined if time has to pass first. */
  pickDue(): RunDecision | undefined {
    for (const { process, id } of this.#machines) {
      if ((process?.due ?? 0) > 0) return ['turn', id];
      if ((process?.disk.waiting ?? 0) > 0) return ['disk', id];
    }
    const links = this.#links;
    const wire =
      links.size > 0 && links.rankAt(links.least()) <= this.clock ? links.at(links.least()) : undefined;
    return wire && ['arrive', wire.from, wire.to];
  }

  /** Advances time by less than a tick, for runs that measure latency. Such runs cannot be replayed. */
  elapse(ms: number): void {
    this.#isSettled = false;
    this.clock += ms;
    for (const { process } of this.#machines) process?.timers.fire();
  }

  /** Whether the sender has assigned this message of its own an index in the total order. */
  isOrdered(sender: NodeId, seq: number): boolean {
    return this.#running(sender)?.orderer?.isOrdered(sender, seq) === true;
  }

  /**
   * Under the `latency` schedule: whether packets are in flight, and none of them arrives before the next timer tick.
   */
  get isTickNext(): boolean {
    const links = this.#links;
    return (
      this.scenario.schedule === 'latency' &&
      links.size > 0 &&
      links.rankAt(links.least()) > this.clock + TICK_MS
    );
  }

  /** Whether all code waits for a disk, for time or for bytes. Bytes that arrive are only queued, so they leave the world settled. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Resolves when no code is left that could run. */
  settled(): Promise<void> {
    return new Promise(this.#afterAll);
  }

  override act(): void {
    this.#isSettled = false;
    super.act();
  }

  linked(a: NodeId, b: NodeId): boolean {
    return this.#links.wire(a, b) !== undefined;
  }

  lose(from: NodeId, to: NodeId): void {
    const wire = this.#links.wire(from, to);
    if (wire === undefined) return;
    wire.isLossy = true;
    if (this.isRecorded) this.injected.push(['lose', from, to]);
  }

  isLossy(a: NodeId, b: NodeId): boolean {
    return this.#links.wire(a, b)?.isLossy === true || this.#links.wire(b, a)?.isLossy === true;
  }

  deliveredBy(id: NodeId): number {
    return (this.#next[id] ?? []).reduce((sum, next) => sum + next, 0);
  }

  /** Whether a member runs and has no message of its own left to broadcast. */
  hasSentAll(id: NodeId): boolean {
    return this.running(id)?.pending.messages === 0 && !this.submissions.has(id);
  }

  /**
   * Finds a correct member whose latest delivered message of some correct sender has no index in the total order yet.
   */
  findUnordered(): NodeId | undefined {
    if (this.scenario.limits.ordered !== true) return undefined;
    return this.correct.find((id) => {
      const running = this.#running(id);
      return this.correct.some((sender) => {
        const count = running?.store.messageCount(sender) ?? 0;
        return count > 0 && running?.orderer?.isOrdered(sender, count) !== true;
      });
    });
  }

  /**
   * Finds a correct member whose record is not completely signed by a quorum. Finds none once a member has
   * skipped messages, because these nodes cannot fetch the tree hashes that would let it continue.
   */
  findUncertified(): NodeId | undefined {
    if (this.scenario.limits.ordered !== true) return undefined;
    const nodes = this.correct.map((id) => this.#machine(id).process?.node);
    if (nodes.some((node) => node?.record?.wantedEdge !== undefined)) return undefined;
    return nodes.find((node) => node !== undefined && !RecordChecker.isComplete(node))?.id;
  }

  /** Checks the checkpoint of each correct member. */
  judgeRecords(): void {
    const names = this.correct.map((id) => `p${id}`);
    for (const id of this.correct) {
      const node = this.#machine(id).process?.node;
      if (node?.record !== undefined) this.#record.judge(node, names);
    }
    const uncertified = this.findUncertified();
    if (uncertified !== undefined)
      this.broken(uncertified, 'record: the transparency log does not end in a signed checkpoint');
  }

  /** Reports every message that a correct member accepted and has not delivered. */
  requireAccepted(): void {
    for (const id of this.correct) {
      const { accepted, process } = this.#machine(id);
      for (const seq of [...accepted, ...(process?.accepted ?? [])])
        if (process?.running?.store.find(id, seq) === undefined)
          this.broken(id, `message ${seq}, which it accepted, is lost`);
    }
  }

  /** Carries out one decision of the scheduler. Await `settled` afterwards, because some effects are asynchronous. */
  override apply(step: RunDecision): boolean {
    if (step[0] !== 'arrive') this.#isSettled = false;
    switch (step[0]) {
      case 'turn':
        return this.#turn(this.#machine(step[1]));
      case 'disk':
        return this.#disk(this.#machine(step[1]));
      case 'arrive':
        return this.#arrive(this.#links.wire(step[1], step[2]));
      case 'pass':
        return this.#pass();
      case 'lose':
        this.lose(step[1], step[2]);
        return true;
      case 'strike':
        return this.#strikeNext(this.#machine(step[1]), step[2]);
      case 'full':
        return this.#setFull(step[1], true);
      case 'heal':
        return this.#heal();
      default:
        return super.apply(step);
    }
  }

  #machine(id: NodeId): Machine {
    const machine = this.#machines[id];
    assert(machine !== undefined, 'every member must have a simulated host');
    return machine;
  }

  #running(id: NodeId): Process['running'] {
    return this.#machine(id).process?.running;
  }

  protected running(id: NodeId): Member | undefined {
    return this.#running(id)?.member;
  }

  protected call(id: NodeId, call: () => readonly MemberEffect[]): void {
    this.#running(id)?.driver.call(call);
  }

  protected submit(id: NodeId, payload: Uint8Array, numbered: (seq: number) => void): void {
    const driver = this.#running(id)?.driver;
    if (driver !== undefined) numbered(driver.submit(payload));
  }

  /**
   * Opens the link between two members. As in a real handshake, each reports the length of its log, and the other
   * compares that with earlier reports, to detect a log that has lost data.
   */
  protected openLink(a: NodeId, b: NodeId): boolean {
    const [here, there] = [this.#machine(a).process, this.#machine(b).process];
    if (here === undefined || there === undefined) return false;
    if (here.failed !== undefined || there.failed !== undefined) return false;
    for (const [one, other] of [
      [here, there],
      [there, here],
    ] as const) {
      const verdict = other.endpoint && one.endpoint?.admit(other.endpoint);
      if (verdict !== 'ok') this.#accused(one.id, other.id, `${verdict}`);
      this.#links.open(one.id, other.id, other.endpoint?.paused.has(one.id) === true);
    }
    return true;
  }

  protected closeLink(a: NodeId, b: NodeId): void {
    this.#links.close(a, b);
    this.#links.close(b, a);
  }

  protected linkChanged(id: NodeId, peer: NodeId, isUp: boolean): void {
    const endpoint = this.#machine(id).process?.endpoint;
    if (isUp) endpoint?.up(peer);
    else endpoint?.down(peer, 'ended');
  }

  protected restart(node: NodeId): boolean {
    const machine = this.#machine(node);
    if (machine.process !== undefined) return false;
    machine.start();
    this.tell({ e: 'restart', t: this.clock, node });
    return true;
  }

  protected freeDisk(id: NodeId): boolean {
    return this.#setFull(id, false);
  }

  protected send(from: NodeId, to: NodeId, message: MemberMessage): void {
    this.#packer.add(message);
    this.#sendBytes(from, to, this.#packer.take());
  }

  protected inject(from: NodeId, to: NodeId, hex: string): boolean {
    const wire = this.#links.wire(from, to);
    const bytes = fromHex(hex);
    if (wire === undefined || bytes === undefined) return false;
    this.#post(wire, bytes);
    return true;
  }

  #turn({ process }: Machine): boolean {
    if (process === undefined || process.due === 0) return false;
    process.turn();
    const member = process.running?.member;
    if (member !== undefined)
      for (const sender of this.committee.ids) this.tellHeld(process.id, member, sender);
    return true;
  }

  #disk(machine: Machine): boolean {
    const { process, id, lives } = machine;
    if (process === undefined || process.disk.waiting === 0) return false;
    const planned = id === 0 ? this.#plan.strikes?.[lives - 1] : undefined;
    const strike = planned?.call === process.disk.done + 1 ? planned.how : machine.strike;
    machine.strike = undefined;
    if (strike !== undefined) this.#strike(machine, process, strike);
    else if (machine.isFull && process.disk.grows) process.disk.fail('ENOSPC');
    else process.disk.step();
    return true;
  }

  #strikeNext(machine: Machine, how: Strike): boolean {
    const { process } = machine;
    if (process === undefined || !STRIKES.includes(how)) return false;
    if (process.disk.waiting > 0 || how === 'power' || how === 'before') this.#strike(machine, process, how);
    else machine.strike = how;
    return true;
  }

  #strike(machine: Machine, process: Process, how: Strike): void {
    if (how === 'EIO' || how === 'ENOSPC') process.disk.fail(how);
    else if (how === 'power') this.#end(machine, this.prng.pick(ENDS), true);
    else this.#end(machine, how, false);
  }

  #arrive(wire: Wire | undefined): boolean {
    const packet = wire && this.#links.take(wire);
    if (wire === undefined || packet === undefined) return false;
    const { from, to } = wire;
    if (this.scenario.schedule === 'latency') this.clock = Math.max(this.clock, packet.rank);
    this.#machine(to).process?.endpoint?.receive(from, packet.frames);
    if (this.isRecorded)
      for (const [at, message] of messagesIn(packet.frames).entries())
        this.tellReceived(from, to, message, packet.ids[at] ?? '');
    if (wire.packets.length === 0) this.#machine(from).process?.endpoint?.drained(to);
    return true;
  }

  /**
   * Advances the virtual clock by one tick and fires the timers of all members. Once fault injection is over
   * (`isHealed`), also restarts dead processes and reconnects all links.
   */
  #pass(): boolean {
    this.clock += TICK_MS;
    for (const machine of this.#machines) {
      machine.process?.timers.fire();
      // Save the order and trim the log at random ticks. A node does both every ten seconds, but few runs last that
      // long.
      if (this.scenario.limits.ordered === true && this.prng.chance(1, 5))
        void machine.process?.running?.orderer?.save();
      if (this.scenario.keeps !== undefined && this.prng.chance(1, 5))
        void machine.process?.running?.store.trim();
      if (this.isHealed) this.restart(machine.id);
    }
    if (this.isHealed) this.connectAll();
    return true;
  }

  #setFull(id: NodeId, isFull: boolean): boolean {
    const machine = this.#machine(id);
    if (machine.isFull === isFull) return false;
    machine.isFull = isFull;
    return true;
  }

  #heal(): boolean {
    this.isHealed = true;
    this.tell({ e: 'heal', t: this.clock });
    for (const machine of this.#machines) {
      this.makeRoom(machine.id);
      machine.strike = undefined;
      this.restart(machine.id);
    }
    for (const [a, b] of this.pairs) {
      if (this.isLossy(a, b)) this.disconnect(a, b);
      this.connect(a, b);
    }
    return true;
  }

  /** Removes a process that ended by itself, and reports it unless its disk was the cause. */
  #clearAway(life: Process): void {
    const machine = this.#machine(life.id);
    if (machine.process !== life) return;
    const { failed, running } = life;
    const code = failed instanceof QuorumcastError ? failed.code : undefined;
    const isExpected = code === 'ERR_STORAGE_FAILED' || (running === undefined && code === 'ERR_DATA_DIR');
    if (!isExpected) this.broken(life.id, reasonOf(failed));
    this.#end(machine, 'before', false, machine.isFull ? 'full' : 'disk');
  }

  #end(machine: Machine, way: CrashWay, power: boolean, point: CrashPoint = POINTS[way]): void {
    const { id, process } = machine;
    if (process === undefined) return;
    this.ends += 1;
    machine.end(way, power);
    for (const peer of this.committee.ids) this.disconnect(id, peer);
    this.tell({ e: 'crash', t: this.clock, node: id, point });
  }

  /**
   * Reports whatever became durable in a member's previous process without being reported. Then the member dials its
   * peers.
   */
  async #started(life: Process): Promise<void> {
    const { id, running } = life;
    assert(running !== undefined, 'a started process must have a running node');
    if (this.#machine(id).lives === 1) return;
    const { store } = running;
    for (const sender of this.committee.ids) {
      for (let instance = this.#next[id]?.[sender] ?? 1; ; instance += 1) {
        const until = life.skippedTo[sender] ?? 0;
        if (instance < until && store.entry(sender, instance) === undefined) {
          const nextSeq = (store.messagesBefore(sender, until) ?? 0) + 1;
          this.#skipped(id, { sender, instance: until, nextSeq });
          instance = until;
        }
        const entry = store.entry(sender, instance);
        if (entry === undefined) break;
        const { firstSeq, count } = entry;
        // An instance with a mark has no messages, but must not be reported as one whose shards do not
        // decode.
        const isNothing = count === 0 && !this.#isMark(await store.payload(entry.digest));
        const digest = isNothing ? this.hasher.digest(sender, instance, NOTHING) : entry.digest;
        const about = { node: id, sender, instance, digest: toHex(digest), firstSeq, count };
        const nothing = isNothing ? ({ nothing: true } as const) : undefined;
        this.tell({ e: 'deliver', t: this.clock, ...about, ...nothing });
        this.#setNext(id, sender, instance + 1);
      }
    }
    this.#tellDropped(life);
    for (const peer of this.committee.ids) this.connect(id, peer);
  }

  #isMark(payload: Uint8Array | undefined): boolean {
    return payload !== undefined && markOf(payload, this.committee.n) !== undefined;
  }

  #sendBytes(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    const wire = this.#links.wire(from, to);
    if (wire === undefined) return false;
    if (this.isFaulty[from] === true && this.areLiarsMuted) return true;
    if (this.isFaulty[from] === true && this.isRecorded)
      this.injected.push(['inject', from, to, toHex(bytes)]);
    this.#post(wire, bytes);
    return true;
  }

  #post(wire: Wire, bytes: Uint8Array): void {
    const { from, to } = wire;
    const frames = this.#framesOf(from, bytes);
    const ids = this.isRecorded
      ? messagesIn(frames).map((message) => this.tellSent(from, to, message))
      : NO_IDS;
    const first = frames[0]?.messages[0];
    const kind = first?.kind === 'instance' ? first.body.kind : (first?.kind ?? '');
    const rank = this.rank(from, to, kind);
    if (!wire.isLossy) this.#links.send(wire, { frames, bytes: bytes.length, ids, rank });
    if (this.attacker?.observe !== undefined)
      for (const message of messagesIn(frames)) this.attacker.observe(from, to, message);
  }

  /** Splits a piece of a link's byte stream into frames, and records the votes that a correct member sends in them. */
  #framesOf(from: NodeId, bytes: Uint8Array): readonly PacketFrame[] {
    if (this.#read?.bytes === bytes) return this.#read.frames;
    const frames: PacketFrame[] = [];
    for (const { kind, body } of framesIn(bytes)) {
      const messages = kind === FRAME_KIND.messages ? this.#hear(from, body) : NO_MESSAGES;
      frames.push({ kind, body, messages });
    }
    this.#read = { bytes, frames };
    return frames;
  }

  #hear(from: NodeId, body: Uint8Array): readonly MemberMessage[] {
    const isCorrect = this.isFaulty[from] !== true;
    if (!isCorrect && !this.#isRead) return NO_MESSAGES;
    const cursor = this.#cursor;
    const error = cursor.open(body);
    if (error !== undefined) {
      if (isCorrect) this.broken(from, `it sent an invalid message: ${error}`);
      return NO_MESSAGES;
    }
    const messages: MemberMessage[] = [];
    while (cursor.next()) {
      if (isCorrect) this.#witness.hear(from, cursor, this.clock);
      const message = this.#isRead ? cursor.message() : undefined;
      if (message !== undefined) messages.push(message);
    }
    return messages;
  }

  #delivered(node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'deliver' }>): void {
    const event = durableEvent(this.clock, node, effect, this.hasher, this.committee);
    this.#setNext(node, effect.sender, effect.instance + 1);
    if (event !== undefined) this.tell(event);
  }

  #skipped(node: NodeId, { sender, instance, nextSeq }: Skip): void {
    this.#setNext(node, sender, instance);
    this.tell({ e: 'skip', t: this.clock, node, sender, instance, nextSeq });
  }

  /** Reports the instances that a log has dropped. */
  #tellDropped({ id: node, running }: Process): void {
    const kept = this.#kept[node];
    if (running === undefined || kept === undefined) return;
    for (const sender of this.committee.ids) {
      const instance = running.store.firstInstance(sender);
      if (instance <= (kept[sender] ?? 1)) continue;
      kept[sender] = instance;
      this.tell({ e: 'drop', t: this.clock, node, sender, instance });
    }
  }

  #setNext(node: NodeId, sender: NodeId, instance: number): void {
    const row = this.#next[node];
    if (row !== undefined) row[sender] = instance;
  }

  #accused(node: NodeId, accused: NodeId, reason: string): void {
    if (this.isFaulty[node] === true || this.isFaulty[accused] === true) return;
    this.broken(node, `it accuses p${accused} of ${reason}`);
  }

  #around(): MachineContext {
    const { keeps, limits, seed } = this.scenario;
    return {
      committee: this.committee,
      limits,
      hasher: this.hasher,
      cluster: CLUSTER,
      seed,
      lyingDisks: this.#plan.lyingDisks === true,
      makeOrder: this.#plan.makeOrder,
      record: this.#record,
      keeps,
      nowMs: () => this.clock,
      memberOptions: (self) => this.memberOptions(self),
      corruptOf: (id) => this.corruptOf(id),
      markDelayMs: (leads) => this.attacker?.markDelayMs?.(leads),
      send: (from, to, frames) => this.#sendBytes(from, to, frames),
      queuedBytes: (from, to) => this.#links.wire(from, to)?.bytes ?? 0,
      drop: (from, to) => void this.disconnect(from, to),
      pause: (from, to, isPaused) => this.#links.pause(from, to, isPaused),
      delivered: (node, effect) => this.#delivered(node, effect),
      skipped: (node, effect) => this.#skipped(node, effect),
      dropped: (life) => this.#tellDropped(life),
      cut: (node, after, cut) => this.tell(orderEvent(this.clock, node, after, cut)),
      fault: (node, fault) => this.tellFault(node, fault),
      accused: (node, accused, reason) => this.#accused(node, accused, reason),
      broken: (node, note) => this.broken(node, note),
      started: (life) => this.#started(life),
      failed: (life) => void this.#failed.push(life),
    };
  }
}

type Skip = Pick<Extract<MemberEffect, { readonly kind: 'skip' }>, 'sender' | 'instance' | 'nextSeq'>;

function messagesIn(frames: readonly PacketFrame[]): readonly MemberMessage[] {
  const [first] = frames;
  return frames.length === 1 && first !== undefined
    ? first.messages
    : frames.flatMap(({ messages }) => messages);
}

const NOTHING = new Uint8Array(0);
const NO_IDS: readonly string[] = [];
const NO_MESSAGES: readonly MemberMessage[] = [];
/** The ways in which a disk call in progress can end when the power fails. */
const ENDS: readonly CrashWay[] = ['before', 'torn', 'after', 'failed'];
/** Maps each way in which a process can die during a disk call to the crash point that traces record for it. */
const POINTS = { before: 'before-sync', torn: 'torn', after: 'after-sync', failed: 'disk' } as const;
