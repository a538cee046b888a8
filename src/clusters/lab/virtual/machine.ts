import { assert } from '../../../base/assert.ts';
import type { Committee, NodeId } from '../../../base/committee/committee.ts';
import type { Limits } from '../../../base/committee/limits.ts';
import type { PayloadHasher } from '../../../base/crypto/digest.ts';
import type { KeyPair } from '../../../base/crypto/ed25519.ts';
import { Prng } from '../../../base/prng.ts';
import type { FileStoreOptions } from '../../../host/storage/file-store.ts';
import type { Strike } from '../../../lab/simulator/event.ts';
import { CRASH_WAYS, type CrashWay, type DiskCalls, VirtualDisk } from '../../../lab/virtual/disk.ts';
import type { NodeClock } from '../../../node/clock.ts';
import type { EngineObserver, EpochDefinition } from '../../../node/engine/assemble.ts';
import type { OrdererOptions } from '../../../node/engine/ordering/orderer.ts';
import { Node } from '../../../node/node.ts';
import type { Ports } from '../../../node/ports.ts';
import { RECORD_SUPPORT } from '../../../node/record/support.ts';
import type { RunningEpoch } from '../../../node/running-epoch.ts';
import type { MemberEffect } from '../../../protocol/member/effect.ts';
import type { Member, Participant } from '../../../protocol/member/member.ts';
import type { MemberOptions } from '../../../protocol/member/options.ts';
import type { OrderCut } from '../../../protocol/order/total-order.ts';
import { ORDER_VERSION } from '../../../protocol/order/versions.ts';
import type { Logger } from '../../host/options/api.ts';
import { NODE_LIMITS_DEFAULT } from '../../host/options/defaults.ts';
import { retentionOf } from '../../host/options/store-notices.ts';
import { NODE_PLATFORM } from '../../host/ports/platform.ts';
import { diskStorage } from '../../host/ports/storage.ts';
import { loadRulesNow } from '../../machine/sandbox/load.ts';
import { VirtualEndpoint } from '../virtual-ports/endpoint.ts';
import { VirtualTimers } from '../virtual-ports/timers.ts';
import { falseMarks, markingBy } from './false-marks.ts';
import { falseRoots } from './false-roots.ts';
import type { RecordChecker } from './record-checker.ts';

/** The epoch of every virtual cluster. */
export const EPOCH = 1;
const ORIGIN = `quorumcast/virtual/${'0'.repeat(32)}`;
/** The size of a log segment. It is small, so that a run fills several. */
const SEGMENT_BYTES = 65_536;
/** The retention age of logs that are trimmed. They start a new file after a tenth of this time. */
const KEPT_MS = 400;

/** The settings and callbacks that all virtual computers of one simulation share. */
export interface MachineContext {
  readonly committee: Committee;
  readonly limits: Limits;
  readonly hasher: PayloadHasher;
  readonly cluster: Uint8Array;
  readonly seed: number;
  readonly nowMs: () => number;
  readonly lyingDisks: boolean;
  readonly makeOrder?: OrdererOptions['makeOrder'];
  readonly record: RecordChecker;
  /** How many delivered messages a log retains, besides those that other members may still need; all if undefined. */
  readonly keeps: number | undefined;
  readonly memberOptions: (id: NodeId) => MemberOptions;
  /** Returns the function that replaces a member with a liar; undefined for a correct member. */
  readonly corruptOf: (id: NodeId) => ((honest: Member) => Participant) | undefined;
  /** How long a liar delays its truthful marks; undefined if it sends false ones. */
  readonly markDelayMs: (leads: boolean) => number | undefined;
  /** Called when a member sends bytes to a peer. */
  readonly send: (from: NodeId, to: NodeId, frames: Uint8Array) => boolean;
  readonly queuedBytes: (from: NodeId, to: NodeId) => number;
  /** A member ends the link to a peer. */
  readonly drop: (from: NodeId, to: NodeId, detail: string) => void;
  /** Called when a member pauses or resumes reading from a peer. */
  readonly pause: (from: NodeId, to: NodeId, isPaused: boolean) => void;
  readonly delivered: (node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'deliver' }>) => void;
  /** Called when a member skips messages of a sender, which it will never deliver. */
  readonly skipped: (node: NodeId, effect: Extract<MemberEffect, { readonly kind: 'skip' }>) => void;
  /** Called when a member's log has dropped delivered messages. */
  readonly dropped: (life: Process) => void;
  /** Called when a member orders a cut, next after that of round `after`. */
  readonly cut: (node: NodeId, after: number, cut: OrderCut) => void;
  readonly fault: (node: NodeId, fault: Extract<MemberEffect, { readonly kind: 'fault' }>) => void;
  /**
   * Called when a member accuses a peer of misbehaviour with a free-text reason. `fault` gets those that have a code.
   */
  readonly accused: (node: NodeId, accused: NodeId, reason: string) => void;
  /** Called when a member does something that no correct member does. */
  readonly broken: (node: NodeId, note: string) => void;
  /** Called when the log is open and the member is running, so that its links may come up. */
  readonly started: (life: Process) => Promise<void>;
  /** Called when a process stops by itself. */
  readonly failed: (life: Process) => void;
}

/** One process of a member: a node on virtual ports, which starts from the files that the previous process left. */
export class Process {
  readonly id: NodeId;
  readonly disk: DiskCalls;
  readonly timers: VirtualTimers;
  readonly #around: MachineContext;
  /** The callbacks that the node has scheduled with `clock.soon`. */
  readonly #due: (() => void)[] = [];
  /** The numbers of this member's own messages that it reported as durable. */
  readonly accepted: number[] = [];
  /** Undefined until the node has begun. */
  running: RunningEpoch | undefined;
  node: Node | undefined;
  endpoint: VirtualEndpoint | undefined;
  /**
   * By sender: the instance at which the stream resumed after this member's last skip, according to its log; 0 if it
   * never skipped.
   */
  skippedTo: readonly number[] = [];
  /** The error with which the process stopped by itself, if any. */
  failed: unknown;

  constructor(id: NodeId, disk: DiskCalls, around: MachineContext, chance: Prng) {
    this.id = id;
    this.disk = disk;
    this.timers = new VirtualTimers(around.nowMs);
    this.#around = around;
    this.#begin(chance).catch((error: unknown) => this.#fail(error));
  }

  /** The number of scheduled callbacks that have not run yet. */
  get due(): number {
    return this.#due.length;
  }

  /** Runs the oldest pending callback. */
  turn(): void {
    this.#due.shift()?.();
  }

  async #begin(chance: Prng): Promise<void> {
    const { id: self } = this;
    const { memberOptions, corruptOf, cut, seed, record } = this.#around;
    const { sign } = recordKeyOf(self);
    const member = memberOptions(self);
    const participant = corruptOf(self);
    const node = new Node({
      ports: this.#ports(chance),
      limits: NODE_LIMITS_DEFAULT,
      recordSupport: RECORD_SUPPORT,
      onFatal: (error) => this.#fail(error),
    });
    await node.begin({
      cluster: definitionOf(this.#around.cluster, member),
      self,
      member,
      cosign: sign,
      hooks: {
        cosigning: participant
          ? falseRoots(sign, new Prng(seed + self))
          : record.watch(`p${self}`, () => this.node),
        participant,
        marking: participant && ((honest) => this.#lyingMarks(honest)),
        makeOrder: this.#around.makeOrder,
        onCut: (after, next) => cut(self, after, next),
        observer: this.#observer(),
      },
    });
    this.running = node.current;
    this.node = node;
    await this.#around.started(this);
  }

  #lyingMarks(honest: OrdererOptions['member']): OrdererOptions['member'] {
    const { markDelayMs, seed } = this.#around;
    const lying = falseMarks(honest, new Prng(seed + this.id));
    return markingBy(honest, (mark) => {
      const delayMs = markDelayMs(this.running?.orderer?.view().leader === this.running?.name);
      if (delayMs === undefined) lying.mark(mark);
      else if (delayMs === 0) honest.mark(mark);
      else if (Number.isFinite(delayMs))
        this.timers.after(delayMs, () => {
          honest.mark(mark);
          this.running?.driver.wake();
        });
    });
  }

  #ports(chance: Prng): Ports {
    const { id: self, disk } = this;
    const { nowMs, keeps, send, queuedBytes, drop, pause, dropped } = this.#around;
    const { after, every } = this.timers;
    const clock: NodeClock = { nowMs, wallMs: nowMs, soon: (run) => void this.#due.push(run), after, every };
    const random = (length: number): Uint8Array => chance.bytes(length);
    const ignore = (): void => undefined;
    const info: Logger['info'] = (event) => {
      if (event === 'storage.dropped') dropped(this);
    };
    const storage = diskStorage({
      dir: `/p${self}`,
      disk,
      clock,
      random,
      retention: retentionOf(),
      sizes: { segmentBytes: SEGMENT_BYTES, ...shortRetention(keeps) },
      logger: { debug: ignore, info, warn: ignore, error: ignore },
    });
    return {
      clock,
      // `tolerateClosed` does nothing here: the world kills a failed process instead of closing its node, so no pending
      // call is rejected.
      platform: {
        ...NODE_PLATFORM,
        random,
        tolerateClosed: () => ignore,
        loadRules: async (bytes) => loadRulesNow(bytes),
      },
      storage: {
        ...storage,
        openLog: async (cluster, options) => {
          const store = await storage.openLog(cluster, options);
          this.skippedTo = store.restored().streams.map(({ skippedTo = 0 }) => skippedTo);
          return store;
        },
      },
      links: {
        open: (cluster, events) => {
          this.endpoint = new VirtualEndpoint(cluster, self, events, {
            nowMs,
            send: (peer, frames) => send(self, peer, frames),
            queuedBytes: (peer) => queuedBytes(self, peer),
            drop: (peer, detail) => drop(self, peer, detail),
            pause: (peer, isPaused) => pause(peer, self, isPaused),
            close: ignore,
          });
          return this.endpoint;
        },
      },
    };
  }

  #observer(): Partial<EngineObserver> {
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
        if (keeps === undefined)
          broken(this.id, `it cannot help p${peer} catch up, although it has dropped no messages`);
      },
      denied: (peer) => accused(this.id, peer, 'denying what this member said'),
    };
  }

  #fail(error: unknown): void {
    if (this.failed !== undefined) return;
    this.failed = error;
    this.#around.failed(this);
  }
}

/** By member: the key pair that signs its Merkle log. All runs share them, since deriving a key is slow. */
const recordKeys: KeyPair[] = [];

function recordKeyOf(id: NodeId): KeyPair {
  const { crypto } = NODE_PLATFORM;
  recordKeys[id] ??= crypto.keyPair(crypto.sha256(Uint8Array.of(id)));
  return recordKeys[id];
}

/** The definition of a virtual cluster, whose members are named after their numbers. */
function definitionOf(digest: Uint8Array, { committee, form, limits }: MemberOptions): EpochDefinition {
  const members = committee.ids.map((id) => ({ id, name: `p${id}`, addresses: [] }));
  const keys = committee.ids.map((id) => recordKeyOf(id).publicKey);
  return {
    name: 'virtual',
    epoch: EPOCH,
    digest,
    shortDigest: '',
    committee,
    form,
    limits,
    ordered: limits.ordered === true,
    orderVersion: ORDER_VERSION,
    record: limits.ordered === true ? { origin: ORIGIN, keys, since: EPOCH, midway: false } : undefined,
    member: (id) => members[id] ?? { id, name: `p${id}`, addresses: [] },
    memberNamed: (name) => members.find((member) => member.name === name),
  };
}

/** Returns a short retention, so that even a brief run fills several log segments and drops the old ones. */
function shortRetention(messages: number | undefined): Pick<FileStoreOptions, 'retention'> {
  if (messages === undefined) return {};
  const { POSITIVE_INFINITY: ALL } = Number;
  return { retention: { bytes: ALL, messages, ageMs: KEPT_MS, laggardBytes: ALL } };
}

/** The virtual computer of one member: a disk, and at most one running process. */
export class Machine {
  readonly id: NodeId;
  readonly #around: MachineContext;
  readonly #disk: VirtualDisk;
  /** The source of the node's random bytes, such as the id of its log. */
  readonly #chance: Prng;
  /** The number of processes that this virtual computer has started so far. */
  lives = 0;
  /** The running process; undefined while the virtual computer is down. */
  process: Process | undefined;
  /** The fault to inject into the process's next disk call. */
  strike: Strike | undefined;
  /** The disk has no room for more. */
  isFull = false;
  /** The numbers of the messages that earlier processes reported as accepted. */
  readonly accepted = new Set<number>();

  constructor(id: NodeId, around: MachineContext) {
    this.id = id;
    this.#around = around;
    this.#chance = new Prng(around.seed + id);
    this.#disk = new VirtualDisk(new Prng(around.seed + id), {
      lies: around.lyingDisks,
      writesDurably: around.seed % 2 === 0,
    });
  }

  start(): void {
    assert(this.process === undefined, 'a simulated host must not run two processes at once');
    this.lives += 1;
    this.process = new Process(this.id, this.#disk.open(), this.#around, this.#chance);
  }

  /** Kills the process at once, during its current disk call. With `power`, the virtual computer also loses power. */
  end(way: CrashWay, power: boolean): void {
    for (const seq of this.process?.accepted ?? []) this.accepted.add(seq);
    this.process?.disk.end(way);
    this.process?.endpoint?.kill();
    this.process = undefined;
    this.strike = undefined;
    if (power) this.#disk.losePower();
  }
}

/** All faults that can hit a process during a disk call. */
export const STRIKES: readonly Strike[] = [...CRASH_WAYS, 'power', 'EIO', 'ENOSPC'];
