import { nextTick } from 'node:process';
import { assert, fromHex, Prng, QuorumcastError, reasonOf, toHex } from '../base/index.ts';
import {
  FRAME_KIND,
  FrameCursor,
  FramePacker,
  type MemberMessage,
  markOf,
  WIRE_VERSION_MAX,
} from '../codec/index.ts';
import type { Committee, NodeId } from '../committee/index.ts';
import { framesIn, type Packet, type PacketFrame, VirtualLinks, type Wire } from '../engine/index.ts';
import { equivocationProof, type Member, type MemberEffect, type Participant } from '../member/index.ts';
import { nativeSha256 } from '../node/index.ts';
import {
  type Attacker,
  type AttackerFactory,
  type CrashPoint,
  committeeOf,
  cryptographyOf,
  durableEvent,
  type FaultyWorld,
  HighWaterMarks,
  labelOf,
  MessageIds,
  orderEvent,
  type RunDecision,
  type Scenario,
  type Schedule,
  SilentMember,
  type Strike,
  Submissions,
  scheduleOf,
  settingsOf,
  type TraceEvent,
} from '../simulator/index.ts';
import type { CrashWay } from './disk.ts';
import { EPOCH, Machine, type MachineContext, type Process, STRIKES } from './machine.ts';
import { Witness } from './witness.ts';

/** What each virtual cluster is called. */
const CLUSTER = new Uint8Array(32).fill(0x51);
/** Virtual milliseconds between two ticks. */
export const TICK_MS = 50;
/** How fast links, processors and disks may be, compared with each other. */
const PACES = [1, 4, 16] as const;

/** How to make a world. */
export interface WorldOptions {
  readonly scenario: Scenario;
  /** What befalls the first process of member 0, its second one, and so on: each in one call to its disk, counted from 1. */
  readonly strikes: readonly { readonly call: number; readonly how: Strike }[];
  /** Disks say of a sync that it is done, and lose what it was about with the power. */
  readonly lyingDisks: boolean;
  /** Controls the liars; without it their machines are silent. */
  readonly attacker: AttackerFactory | undefined;
  /** Whether every message is told too. */
  readonly recorded: boolean;
  readonly observe: (event: TraceEvent) => void;
}

/** Whole nodes on virtual machines and links. Nothing happens but by its methods; the same steps give the same events. */
export class World implements FaultyWorld {
  readonly scenario: Scenario;
  readonly prng: Prng;
  readonly committee: Committee;
  readonly faulty: readonly NodeId[];
  readonly correct: readonly NodeId[];
  readonly pairs: readonly (readonly [NodeId, NodeId])[];
  readonly submissions: Submissions;
  readonly machines: readonly Machine[];
  readonly links: VirtualLinks;
  /** What nobody asked for since the last step, as steps: what liars said, and what gets lost. */
  unasked: RunDecision[] = [];
  isHealed = false;
  /** Nothing that liars say leaves their machines any more. */
  areLiarsMuted = false;
  nowMs = 0;
  /** Processes that ended early. */
  ends = 0;
  readonly #options: WorldOptions;
  readonly #cryptography = cryptographyOf(nativeSha256);
  readonly #isFaulty: readonly boolean[];
  readonly #schedule: Schedule;
  readonly #pace: { readonly turns: number; readonly disks: number; readonly links: number };
  readonly #attacker: Attacker | undefined;
  readonly #heights: HighWaterMarks;
  readonly #witness: Witness;
  readonly #cursor: FrameCursor;
  readonly #messageIds = new MessageIds();
  /** Whether anybody wants to know what frames say. */
  readonly #isRead: boolean;
  /** What was read last: mostly it goes to the other peers too. */
  #read: { readonly bytes: Uint8Array; readonly frames: readonly PacketFrame[] } | undefined;
  /** By member and sender: the next instance whose delivery is to be told. */
  readonly #next: number[][];
  /** By member and sender: the lowest instance that its log had when this was last told. */
  readonly #kept: number[][];
  /** Processes that ended by themselves, and were not cleared away. */
  readonly #failed: Process[] = [];
  #sent = 0;
  #isSettled = false;
  /** Functions that are made once: runs wait often. */
  readonly #settle = (resolve: () => void): void => {
    this.#isSettled = this.#failed.length === 0;
    if (!this.#isSettled) for (const life of this.#failed.splice(0)) this.#clearAway(life);
    resolve();
  };
  readonly #afterAll = (resolve: () => void): void => nextTick(this.#settle, resolve);

  constructor(options: WorldOptions) {
    const { scenario } = options;
    this.#options = options;
    this.scenario = scenario;
    this.committee = committeeOf(scenario.n, scenario.f);
    const { ids } = this.committee;
    this.prng = new Prng(scenario.seed);
    this.#isFaulty = ids.map((id) => scenario.faulty.includes(id));
    this.faulty = ids.filter((id) => this.#isFaulty[id]);
    this.correct = ids.filter((id) => !this.#isFaulty[id]);
    this.pairs = ids.flatMap((a) => ids.slice(a + 1).map((b) => [a, b] as const));
    this.submissions = new Submissions(scenario, ids);
    this.links = new VirtualLinks(scenario.n);
    this.#schedule = scheduleOf(scenario, this.committee, this.prng);
    const [turns, disks, links] = [this.prng.pick(PACES), this.prng.pick(PACES), this.prng.pick(PACES)];
    this.#pace = { turns, disks, links };
    this.#heights = new HighWaterMarks(scenario.n);
    this.#cursor = new FrameCursor({ committee: this.committee, limits: this.scenario.limits, epoch: EPOCH });
    const tell = (event: TraceEvent): void => this.#tell(event);
    this.#witness = new Witness(this.committee, this.#cryptography.hasher, tell);
    this.#next = ids.map(() => ids.map(() => 1));
    this.#kept = ids.map(() => ids.map(() => 1));
    // It speaks through faulty members only.
    this.#attacker = this.faulty.length === 0 ? undefined : options.attacker?.(this.#attackerContext());
    this.#isRead =
      options.recorded || this.#attacker?.observe !== undefined || scenario.schedule === 'starve-type';
    const around = this.#around();
    this.machines = ids.map((id) => new Machine(id, around));
  }

  /** The next thing that is under way, by chance; undefined if nothing is. */
  pick(): RunDecision | undefined {
    const { links, machines, prng } = this;
    const pace = this.#pace;
    let total = links.size * pace.links;
    for (const { process } of machines) {
      if (process === undefined) continue;
      if (process.due > 0) total += pace.turns;
      if (process.disk.waiting > 0) total += pace.disks;
    }
    if (total === 0) return undefined;
    let dice = prng.below(total) - links.size * pace.links;
    if (dice < 0) {
      const wire = links.at(this.#schedule.pick(links));
      assert(wire !== undefined, 'a schedule picks what is there');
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

  /** Under the `latency` schedule: whether a tick comes before anything arrives. */
  get isTickNext(): boolean {
    const { links } = this;
    return (
      this.scenario.schedule === 'latency' &&
      links.size > 0 &&
      links.rankAt(links.least()) > this.nowMs + TICK_MS
    );
  }

  /** Whether all waits for a disk, for time or for bytes: nothing has happened since but that bytes arrived. */
  get isSettled(): boolean {
    return this.#isSettled;
  }

  /** Resolves when no code is left that could run. */
  settled(): Promise<void> {
    return new Promise(this.#afterAll);
  }

  /** Lets the attacker act once. */
  act(): void {
    this.#isSettled = false;
    if (!this.isHealed) this.#attacker?.act?.();
  }

  linked(a: NodeId, b: NodeId): boolean {
    return this.links.wire(a, b) !== undefined;
  }

  lose(from: NodeId, to: NodeId): void {
    const wire = this.links.wire(from, to);
    if (wire === undefined) return;
    wire.isLossy = true;
    if (this.#options.recorded) this.unasked.push(['lose', from, to]);
  }

  isLossy(a: NodeId, b: NodeId): boolean {
    return this.links.wire(a, b)?.isLossy === true || this.links.wire(b, a)?.isLossy === true;
  }

  deliveredBy(id: NodeId): number {
    return (this.#next[id] ?? []).reduce((sum, next) => sum + next, 0);
  }

  machine(id: NodeId): Machine {
    const machine = this.machines[id];
    assert(machine !== undefined, 'every member has a machine');
    return machine;
  }

  /** Carries it out. False if its moment is not there. What follows from it has happened once all is `settled`. */
  apply(step: RunDecision): boolean {
    if (step[0] !== 'arrive') this.#isSettled = false;
    switch (step[0]) {
      case 'turn':
        return this.#turn(this.machine(step[1]));
      case 'disk':
        return this.#disk(this.machine(step[1]));
      case 'arrive':
        return this.#arrive(this.links.wire(step[1], step[2]));
      case 'pass':
        return this.#pass();
      case 'submit':
        return this.#submit(step[1]);
      case 'up':
        return this.#connect(step[1], step[2]);
      case 'down':
        return this.#disconnect(step[1], step[2]);
      case 'lose':
        this.lose(step[1], step[2]);
        return true;
      case 'strike':
        return this.#strikeNext(this.machine(step[1]), step[2]);
      case 'full':
      case 'room':
        return this.#makeRoom(this.machine(step[1]), step[0] === 'full');
      case 'restart':
        return this.#restart(this.machine(step[1]));
      case 'skip':
        return this.#skip(step[1]);
      case 'inject':
        return this.#inject(step[1], step[2], step[3]);
      case 'open':
        for (const [a, b] of this.pairs) this.#connect(a, b);
        return true;
      case 'heal':
        return this.#heal();
      default:
        return false;
    }
  }

  #turn({ process }: Machine): boolean {
    if (process === undefined || process.due === 0) return false;
    process.turn();
    const { running, id } = process;
    if (running === undefined || this.#isFaulty[id] === true) return true;
    for (const sender of this.committee.ids) {
      const height = this.#heights.raise(id, sender, running.member.held(sender));
      if (height !== undefined) this.#tell({ e: 'hold', t: this.nowMs, node: id, sender, ...height });
    }
    return true;
  }

  #disk(machine: Machine): boolean {
    const { process, id, lives } = machine;
    if (process === undefined || process.disk.waiting === 0) return false;
    const planned = id === 0 ? this.#options.strikes[lives - 1] : undefined;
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
    const packet = wire && this.links.take(wire);
    if (wire === undefined || packet === undefined) return false;
    const { from, to } = wire;
    if (this.scenario.schedule === 'latency') this.nowMs = Math.max(this.nowMs, packet.rank);
    const driver = this.machine(to).process?.running?.driver;
    for (const { body, kind } of packet.frames) driver?.frame(from, body, kind);
    if (packet.ids.length > 0) this.#tellArrived(wire, packet);
    if (wire.packets.length === 0) this.machine(from).process?.running?.driver.linkDrained(to);
    return true;
  }

  /** Time passes for everybody. Once nothing fails any more, who ended is started again, and links come back. */
  #pass(): boolean {
    this.nowMs += TICK_MS;
    for (const machine of this.machines) {
      machine.process?.running?.driver.tick();
      // A node does so every few seconds.
      if (this.scenario.limits.ordered === true && this.prng.chance(1, 5)) void machine.ordering.save();
      if (this.scenario.keeps !== undefined && this.prng.chance(1, 5))
        void machine.process?.running?.store.trim();
      if (this.isHealed && machine.process === undefined) this.#restart(machine);
    }
    if (this.isHealed) for (const [a, b] of this.pairs) this.#connect(a, b);
    return true;
  }

  #submit(id: NodeId): boolean {
    const running = this.machine(id).process?.running;
    if (running === undefined || !this.submissions.has(id)) return false;
    const { text, payload } = this.submissions.next(id);
    const seq = running.driver.submit(payload);
    this.#tell({ e: 'submit', t: this.nowMs, node: id, seq, text });
    return true;
  }

  /** The operator of a member lets it go on wherever it waits for that. */
  #skip(id: NodeId): boolean {
    const running = this.machine(id).process?.running;
    if (running === undefined) return false;
    const { driver, member } = running;
    const waiting = member.streams().filter(({ canSkipTo }) => canSkipTo !== undefined);
    for (const { sender, canSkipTo = 0 } of waiting) {
      this.#tell({ e: 'word', t: this.nowMs, node: id, sender });
      driver.call(() => member.skip(sender, canSkipTo));
    }
    return waiting.length > 0;
  }

  #makeRoom(machine: Machine, isFull: boolean): boolean {
    if (machine.isFull === isFull) return false;
    machine.isFull = isFull;
    if (!isFull) this.#tell({ e: 'room', t: this.nowMs, node: machine.id });
    return true;
  }

  #heal(): boolean {
    this.isHealed = true;
    this.#tell({ e: 'heal', t: this.nowMs });
    for (const machine of this.machines) {
      this.#makeRoom(machine, false);
      machine.strike = undefined;
      if (machine.process === undefined) this.#restart(machine);
    }
    for (const [a, b] of this.pairs) {
      if (this.isLossy(a, b)) this.#disconnect(a, b);
      this.#connect(a, b);
    }
    return true;
  }

  /** A process that ended by itself is gone, and told why. */
  #clearAway(life: Process): void {
    const machine = this.machine(life.id);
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
    for (const peer of this.committee.ids) this.#disconnect(id, peer);
    this.#tell({ e: 'crash', t: this.nowMs, node: id, point });
  }

  #restart(machine: Machine): boolean {
    if (machine.process !== undefined) return false;
    machine.start();
    this.#tell({ e: 'restart', t: this.nowMs, node: machine.id });
    return true;
  }

  /** What became durable in its last life, and nobody was told of, is told now. A node that comes back calls its peers. */
  async #started(life: Process): Promise<void> {
    const { id, running } = life;
    assert(running !== undefined, 'a process that started runs');
    if (this.machine(id).lives === 1) return;
    const { store, skippedTo } = running;
    for (const sender of this.committee.ids) {
      for (let instance = this.#next[id]?.[sender] ?? 1; ; instance += 1) {
        const until = skippedTo[sender] ?? 0;
        if (instance < until && store.entry(sender, instance) === undefined) {
          const nextSeq = (store.messagesBefore(sender, until) ?? 0) + 1;
          this.#skipped(id, { sender, instance: until, nextSeq });
          instance = until;
        }
        const entry = store.entry(sender, instance);
        if (entry === undefined) break;
        const { firstSeq, count } = entry;
        // A mark is no message either, but it is there.
        const isNothing = count === 0 && !this.#isMark(await store.payload(entry.digest));
        const digest = isNothing ? this.#cryptography.hasher.digest(sender, instance, NOTHING) : entry.digest;
        const about = { node: id, sender, instance, digest: toHex(digest), firstSeq, count };
        const nothing = isNothing ? ({ nothing: true } as const) : undefined;
        this.#tell({ e: 'deliver', t: this.nowMs, ...about, ...nothing });
        this.#setNext(id, sender, instance + 1);
      }
    }
    this.#tellDropped(life);
    for (const peer of this.committee.ids) this.#connect(id, peer);
  }

  #isMark(payload: Uint8Array | undefined): boolean {
    return payload !== undefined && markOf(payload, this.committee.n) !== undefined;
  }

  /** As at a handshake: each tells how far its log is, and the other remembers what it was told before. */
  #connect(a: NodeId, b: NodeId): boolean {
    const [here, there] = [this.machine(a).process, this.machine(b).process];
    if (here?.running === undefined || there?.running === undefined || a === b || this.linked(a, b))
      return false;
    if (here.failed !== undefined || there.failed !== undefined) return false;
    for (const [one, other] of [
      [here, there],
      [there, here],
    ] as const) {
      const claimed = other.running?.store;
      const verdict = claimed && one.running?.logs.admit(other.id, claimed.logId, claimed.position);
      if (verdict !== 'ok') this.#accused(one.id, other.id, `${verdict}`);
      this.links.open(one.id, other.id, other.paused.has(one.id));
    }
    this.#tell({ e: 'up', t: this.nowMs, node: a, peer: b });
    here.running.driver.linkUp(b, WIRE_VERSION_MAX);
    there.running.driver.linkUp(a, WIRE_VERSION_MAX);
    return true;
  }

  #disconnect(a: NodeId, b: NodeId): boolean {
    if (!this.linked(a, b)) return false;
    this.links.close(a, b);
    this.links.close(b, a);
    this.#tell({ e: 'down', t: this.nowMs, node: a, peer: b });
    this.machine(a).process?.running?.driver.linkDown(b);
    this.machine(b).process?.running?.driver.linkDown(a);
    return true;
  }

  #inject(from: NodeId, to: NodeId, hex: string): boolean {
    const wire = this.links.wire(from, to);
    const bytes = fromHex(hex);
    if (wire === undefined || bytes === undefined || this.#isFaulty[from] !== true) return false;
    this.#post(wire, bytes);
    return true;
  }

  #send(from: NodeId, to: NodeId, bytes: Uint8Array): boolean {
    const wire = this.links.wire(from, to);
    if (wire === undefined) return false;
    if (this.#isFaulty[from] === true && this.areLiarsMuted) return true;
    if (this.#isFaulty[from] === true && this.#options.recorded)
      this.unasked.push(['inject', from, to, toHex(bytes)]);
    this.#post(wire, bytes);
    return true;
  }

  #post(wire: Wire, bytes: Uint8Array): void {
    const { from, to } = wire;
    const frames = this.#framesOf(from, bytes);
    const ids = this.#options.recorded ? this.#tellSent(wire, frames) : NO_IDS;
    const first = frames[0]?.messages[0];
    const kind = first?.kind === 'instance' ? first.body.kind : (first?.kind ?? '');
    this.#sent += 1;
    const rank = this.#schedule.rank({ from, to, order: this.#sent, kind }, this.nowMs);
    if (!wire.isLossy) this.links.send(wire, { frames, bytes: bytes.length, ids, rank });
    if (this.#attacker?.observe !== undefined)
      for (const { messages } of frames)
        for (const message of messages) this.#attacker.observe(from, to, message);
  }

  /** The frames of a piece of a link's stream. What a correct member says in them binds it. */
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
    const isCorrect = this.#isFaulty[from] !== true;
    if (!isCorrect && !this.#isRead) return NO_MESSAGES;
    const cursor = this.#cursor;
    const error = cursor.open(body);
    if (error !== undefined) {
      if (isCorrect) this.broken(from, `it says what is ${error}`);
      return NO_MESSAGES;
    }
    const messages: MemberMessage[] = [];
    while (cursor.next()) {
      if (isCorrect) this.#witness.hear(from, cursor, this.nowMs);
      const message = this.#isRead ? cursor.message() : undefined;
      if (message !== undefined) messages.push(message);
    }
    return messages;
  }

  #tellSent({ from, to }: Wire, frames: readonly PacketFrame[]): readonly string[] {
    return frames.flatMap(({ messages }) =>
      messages.map((message) => {
        const label = labelOf(message, this.#cryptography.hasher);
        const id = this.#messageIds.next(from, to, label);
        this.#tell({ e: 'send', t: this.nowMs, node: from, peer: to, id, ...label });
        return id;
      }),
    );
  }

  #tellArrived({ from, to }: Wire, { frames, ids }: Packet): void {
    const messages = frames.flatMap((frame) => frame.messages);
    for (const [at, message] of messages.entries()) {
      const label = labelOf(message, this.#cryptography.hasher);
      this.#tell({ e: 'recv', t: this.nowMs, node: to, peer: from, id: ids[at] ?? '', ...label });
    }
  }

  #delivered(node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'deliver' }>): void {
    const event = durableEvent(this.nowMs, node, effect, this.#cryptography.hasher, this.committee);
    this.#setNext(node, effect.sender, effect.instance + 1);
    if (event !== undefined) this.#tell(event);
  }

  #skipped(
    node: NodeId,
    {
      sender,
      instance,
      nextSeq,
    }: Pick<Extract<MemberEffect, { readonly kind: 'skip' }>, 'sender' | 'instance' | 'nextSeq'>,
  ): void {
    this.#setNext(node, sender, instance);
    this.#tell({ e: 'skip', t: this.nowMs, node, sender, instance, nextSeq });
  }

  /** Tells what a log keeps no more. */
  #tellDropped({ id: node, running }: Process): void {
    const kept = this.#kept[node];
    if (running === undefined || kept === undefined) return;
    for (const sender of this.committee.ids) {
      const instance = running.store.firstInstance(sender);
      if (instance <= (kept[sender] ?? 1)) continue;
      kept[sender] = instance;
      this.#tell({ e: 'drop', t: this.nowMs, node, sender, instance });
    }
  }

  #setNext(node: NodeId, sender: NodeId, instance: number): void {
    const row = this.#next[node];
    if (row !== undefined) row[sender] = instance;
  }

  #fault(node: NodeId, fault: Extract<MemberEffect, { readonly kind: 'fault' }>): void {
    const { accused, code, about, payloads } = fault;
    const { hasher, signatures } = this.#cryptography;
    const isProven =
      about !== undefined &&
      payloads !== undefined &&
      equivocationProof(hasher, signatures.verify, about, payloads) !== undefined;
    const proven = isProven ? ({ proven: true } as const) : undefined;
    this.#tell({ e: 'fault', t: this.nowMs, node, accused, code, ...proven });
  }

  #accused(node: NodeId, accused: NodeId, reason: string): void {
    if (this.#isFaulty[node] === true || this.#isFaulty[accused] === true) return;
    this.broken(node, `it accuses p${accused} of ${reason}`);
  }

  /** A member did what no correct one does. */
  broken(node: NodeId, note: string): void {
    this.#tell({ e: 'broken', t: this.nowMs, node, note });
  }

  #tell(event: TraceEvent): void {
    this.#options.observe(event);
  }

  #around(): MachineContext {
    const { form, coding } = settingsOf(this.scenario);
    const { hasher, signatures } = this.#cryptography;
    const { committee } = this;
    const { keeps, limits, seed } = this.scenario;
    const { lyingDisks } = this.#options;
    return {
      committee,
      limits,
      hasher,
      cluster: CLUSTER,
      seed,
      lyingDisks,
      keeps,
      nowMs: () => this.nowMs,
      memberOptions: (self) => {
        const options = { committee, limits, hasher, self, form, sign: signatures.sign(self) };
        return coding === undefined ? options : { ...options, coding };
      },
      corruptOf: (id) => (this.#isFaulty[id] === true ? (honest) => this.#corrupted(honest) : undefined),
      send: (from, to, frames) => this.#send(from, to, frames),
      queuedBytes: (from, to) => this.links.wire(from, to)?.bytes ?? 0,
      drop: (from, to) => void this.#disconnect(from, to),
      pause: (from, to, isPaused) => this.links.pause(from, to, isPaused),
      delivered: (node, effect) => this.#delivered(node, effect),
      skipped: (node, effect) => this.#skipped(node, effect),
      dropped: (life) => this.#tellDropped(life),
      cut: (node, after, cut) => this.#tell(orderEvent(this.nowMs, node, after, cut)),
      fault: (node, fault) => this.#fault(node, fault),
      accused: (node, accused, reason) => this.#accused(node, accused, reason),
      broken: (node, note) => this.broken(node, note),
      started: (life) => this.#started(life),
      failed: (life) => void this.#failed.push(life),
    };
  }

  #corrupted(honest: Member): Participant {
    return this.#attacker?.participant?.(honest) ?? new SilentMember(honest);
  }

  #attackerContext(): Parameters<AttackerFactory>[0] {
    const packer = new FramePacker(EPOCH);
    return {
      committee: this.committee,
      limits: this.scenario.limits,
      form: this.scenario.form,
      faulty: this.faulty,
      correct: this.correct,
      prng: this.prng,
      hasher: this.#cryptography.hasher,
      healed: () => this.isHealed,
      sign: (from, instance, batch) => {
        if (this.#isFaulty[from] === true)
          this.machine(this.committee.member(from)).process?.running?.member.signBatch(instance, batch);
      },
      send: (from, to, message) => {
        assert(this.#isFaulty[from] === true, 'an attacker speaks through its own members only');
        packer.add(message);
        this.#send(from, to, packer.take());
      },
    };
  }
}

const NOTHING = new Uint8Array(0);
const NO_IDS: readonly string[] = [];
const NO_MESSAGES: readonly MemberMessage[] = [];
/** How a process ends when the power fails. */
const ENDS: readonly CrashWay[] = ['before', 'torn', 'after', 'failed'];
/** As traces name it. */
const POINTS = { before: 'before-sync', torn: 'torn', after: 'after-sync', failed: 'disk' } as const;
