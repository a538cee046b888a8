import { assert, Prng } from '../base/index.ts';
import type { Committee, Limits, NodeId } from '../committee/index.ts';
import type { PayloadHasher } from '../crypto/index.ts';
import {
  Member,
  type MemberEffect,
  type MemberOptions,
  type Participant,
  storedOf,
} from '../member/index.ts';
import {
  type Clock,
  Driver,
  type DriverObserver,
  FileStore,
  type FileStoreOptions,
  type Orderer,
  type OrdererOptions,
  OwnStream,
  PeerLogs,
  type Transport,
} from '../node/index.ts';
import type { OrderCut } from '../order/index.ts';
import type { Strike } from '../simulator/index.ts';
import { CRASH_WAYS, type CrashWay, type DiskCalls, VirtualDisk } from './disk.ts';
import { falseMarks } from './false-marks.ts';
import { VirtualOrdering } from './ordering.ts';

/** The epoch of every virtual cluster. */
export const EPOCH = 1;
/** Small files: a run fills several. */
const SEGMENT_BYTES = 65_536;
/** Where logs drop anything, they drop what is older, and begin a new file ten times as often. */
const KEPT_MS = 400;
const LOG_ID_BYTES = 16;
/** Begins every record of the log of member 0. No payload contains it. */
const SENTINEL = 0x9e37_79b9;

/** What all machines of a world share. */
export interface MachineContext {
  readonly committee: Committee;
  readonly limits: Limits;
  readonly hasher: PayloadHasher;
  readonly cluster: Uint8Array;
  readonly seed: number;
  readonly nowMs: () => number;
  readonly lyingDisks: boolean;
  /** Delivered messages that logs keep, and those that others may still need; all if undefined. */
  readonly keeps: number | undefined;
  readonly memberOptions: (id: NodeId) => MemberOptions;
  /** Puts a liar in the member's place; undefined for who is correct. */
  readonly corruptOf: (id: NodeId) => ((honest: Member) => Participant) | undefined;
  /** Bytes leave a machine. */
  readonly send: (from: NodeId, to: NodeId, frames: Uint8Array) => boolean;
  readonly queuedBytes: (from: NodeId, to: NodeId) => number;
  /** A member ends the link to a peer. */
  readonly drop: (from: NodeId, to: NodeId, detail: string) => void;
  /** A member reads nothing of a peer for now, or does so again. */
  readonly pause: (from: NodeId, to: NodeId, isPaused: boolean) => void;
  readonly delivered: (node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'deliver' }>) => void;
  /** Messages of a sender will never be delivered there. */
  readonly skipped: (node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'skip' }>) => void;
  /** The log of a member has dropped some of what was delivered. */
  readonly dropped: (life: Process) => void;
  /** Behind the cut of round `after` this one comes next in a member's order. */
  readonly cut: (node: NodeId, after: number, cut: OrderCut) => void;
  readonly fault: (node: NodeId, fault: Extract<MemberEffect, { readonly kind: 'fault' }>) => void;
  /** A member takes a peer for faulty, for a reason that has no code. */
  readonly accused: (node: NodeId, accused: NodeId, reason: string) => void;
  /** A member did what no correct one does. */
  readonly broken: (node: NodeId, note: string) => void;
  /** The log is open and the member at work: its links may come up. */
  readonly started: (life: Process) => Promise<void>;
  /** It ended by itself. */
  readonly failed: (life: Process) => void;
}

/** One life of a member: the engine that a node runs, on the log that the life before left. */
export class Process {
  readonly id: NodeId;
  readonly disk: DiskCalls;
  readonly #around: MachineContext;
  /** What is to run soon. */
  readonly #due: (() => void)[] = [];
  /** Numbers of own messages that it called durable. */
  readonly accepted: number[] = [];
  /** Peers of which it reads nothing for now. */
  readonly paused = new Set<NodeId>();
  /** Undefined until its log is open. */
  running:
    | {
        readonly driver: Driver;
        readonly store: FileStore;
        readonly member: Member;
        readonly logs: PeerLogs;
        /** By sender: where its stream went on after what this member skipped last, as its log had it; 0 if there was nothing. */
        readonly skippedTo: readonly number[];
      }
    | undefined;
  /** It ended by itself, for this reason. */
  failed: unknown;

  constructor(id: NodeId, disk: DiskCalls, around: MachineContext, ordering: VirtualOrdering) {
    this.id = id;
    this.disk = disk;
    this.#around = around;
    this.#open(ordering).catch((error: unknown) => this.#fail(error));
  }

  /** Things that wait to run. */
  get due(): number {
    return this.#due.length;
  }

  /** Runs the one that waits longest. */
  turn(): void {
    this.#due.shift()?.();
  }

  async #open(ordering: VirtualOrdering): Promise<void> {
    const { committee, limits, hasher, cluster, nowMs, memberOptions } = this.#around;
    const { id: self, disk } = this;
    const corrupt = this.#around.corruptOf(self);
    const clock: Clock = { nowMs, wallMs: nowMs, soon: (run) => void this.#due.push(run) };
    const identity = { logId: new Uint8Array(LOG_ID_BYTES).fill(self + 1), sentinel: SENTINEL + self };
    const store = await FileStore.open({
      dir: `/p${self}`,
      cluster,
      committee,
      self,
      hasher,
      disk,
      identity,
      nowMs,
      segmentBytes: SEGMENT_BYTES,
      ...retentionOf(this.#around.keeps),
      onNotice: ({ kind }) => {
        if (kind === 'dropped') this.#around.dropped(this);
      },
    });
    const memory = store.restored();
    const about = memberOptions(self);
    const member = new Member(
      { ...about, lacksHash: (sender) => store.runningHash(sender) === undefined },
      memory,
    );
    const participant = corrupt?.(member) ?? member;
    const order = await this.#orderOf(ordering, { member, store, memory });
    store.holdBack((sender) =>
      Math.min(member.settled(sender), order?.settled(sender) ?? Number.POSITIVE_INFINITY),
    );
    const logs = new PeerLogs(store, clock);
    const driver = new Driver(
      {
        self,
        store,
        hasher,
        clock,
        member: participant,
        peerLogs: logs,
        stored: storedOf(about),
        own: corrupt === undefined ? new OwnStream(self, memory) : undefined,
        bounds: { committee, limits, epoch: EPOCH },
        keyRecords: () => [],
        links: this.#transport(),
        order,
        observer: this.#observer(),
      },
      participant.restore(memory),
    );
    const skippedTo = memory.streams.map((stream) => stream.skippedTo ?? 0);
    this.running = { driver, store, member, logs, skippedTo };
    await this.#around.started(this);
  }

  async #orderOf(
    ordering: VirtualOrdering,
    parts: Pick<OrdererOptions, 'member' | 'store' | 'memory'>,
  ): Promise<Orderer | undefined> {
    const { committee, limits, corruptOf, cut, seed, send } = this.#around;
    if (limits.ordered !== true) return undefined;
    const onCut: OrdererOptions['onCut'] = (after, next) => cut(this.id, after, next);
    const lies = corruptOf(this.id) !== undefined;
    const member = lies ? falseMarks(parts.member, new Prng(seed + this.id)) : parts.member;
    const about = { committee, limits, epoch: EPOCH, self: this.id };
    return ordering.open({
      ...parts,
      ...about,
      member,
      onCut,
      send: (peer, frame) => void send(this.id, peer, frame),
      onOrdered: () => undefined,
      onWork: () => this.running?.driver.wake(),
      onError: (error) => this.#fail(error),
    });
  }

  #transport(): Transport {
    const { send, queuedBytes, drop, pause } = this.#around;
    return {
      send: (peer, frames) => send(this.id, peer, frames),
      queuedBytes: (peer) => queuedBytes(this.id, peer),
      isReceiving: () => false,
      drop: (peer, detail) => drop(this.id, peer, detail),
      pause: (peer, isPaused) => {
        if (isPaused) this.paused.add(peer);
        else this.paused.delete(peer);
        pause(peer, this.id, isPaused);
      },
    };
  }

  #observer(): DriverObserver {
    const { delivered, skipped, fault, accused, broken, keeps } = this.#around;
    return {
      accepted: (firstSeq, count) => {
        for (let seq = firstSeq; seq < firstSeq + count; seq += 1) this.accepted.push(seq);
      },
      delivered: (effect) => delivered(this.id, effect),
      skipped: (effect) => skipped(this.id, effect),
      fault: (found) => fault(this.id, found),
      exceeded: (peer, limit) => accused(this.id, peer, `too many ${limit}`),
      beyond: (peer) => {
        if (keeps === undefined) broken(this.id, `it cannot help p${peer}, and has dropped nothing`);
      },
      overwritten: () => broken(this.id, 'a payload is not what was delivered'),
      denied: (peer) => accused(this.id, peer, 'denying what this member said'),
      fatal: (error) => this.#fail(error),
    };
  }

  #fail(error: unknown): void {
    if (this.failed !== undefined) return;
    this.failed = error;
    this.#around.failed(this);
  }
}

/** Files get so old that most of them have a few turns in them, and go soon: runs are short. */
function retentionOf(messages: number | undefined): Pick<FileStoreOptions, 'retention'> {
  if (messages === undefined) return {};
  const { POSITIVE_INFINITY: ALL } = Number;
  return { retention: { bytes: ALL, messages, ageMs: KEPT_MS, laggardBytes: ALL } };
}

/** A machine with a disk, on which one process runs at a time. */
export class Machine {
  readonly id: NodeId;
  readonly #around: MachineContext;
  readonly #disk: VirtualDisk;
  readonly ordering = new VirtualOrdering();
  /** Processes that it started so far. */
  lives = 0;
  /** Undefined while nothing runs. */
  process: Process | undefined;
  /** What befalls the process in its next call to the disk. */
  strike: Strike | undefined;
  /** The disk has no room for more. */
  isFull = false;
  /** Messages that it called accepted, by number, in the lives that are over. */
  readonly accepted = new Set<number>();

  constructor(id: NodeId, around: MachineContext) {
    this.id = id;
    this.#around = around;
    this.#disk = new VirtualDisk(new Prng(around.seed + id), {
      lies: around.lyingDisks,
      writesDurably: around.seed % 2 === 0,
    });
  }

  start(): void {
    assert(this.process === undefined, 'one process runs on a machine');
    this.lives += 1;
    this.process = new Process(this.id, this.#disk.open(), this.#around, this.ordering);
  }

  /** The process ends at once, in its present call to the disk. `power`: the whole machine does. */
  end(way: CrashWay, power: boolean): void {
    for (const seq of this.process?.accepted ?? []) this.accepted.add(seq);
    this.process?.disk.end(way);
    this.process = undefined;
    this.strike = undefined;
    this.ordering.end();
    if (power) this.#disk.losePower();
  }
}

/** All that can befall a process in a call to its disk. */
export const STRIKES: readonly Strike[] = [...CRASH_WAYS, 'power', 'EIO', 'ENOSPC'];
