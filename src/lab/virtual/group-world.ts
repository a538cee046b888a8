/** Whole members of a group in virtual time: the real links and log, over a relay and disks that a test controls. */

import { nextTick } from 'node:process';
import { crc32 } from 'node:zlib';
import { assert } from '../../base/assert.ts';
import { toHex } from '../../base/bytes.ts';
import { Prng } from '../../base/prng.ts';
import type { GroupOptions, JoinedGroup } from '../../group/member/types.ts';
import type { GroupParts } from '../../group/parts.ts';
import { logStorage } from '../../group/platforms/log-storage.ts';
import { PLATFORM } from '../../group/platforms/node.ts';
import type { GroupPlatform } from '../../group/platforms/platform.ts';
import { type GroupInternals, startGroup } from '../../group/start.ts';
import { nativeCrypto } from '../../host/signatures/signature.ts';
import type { ClientKey } from '../../keys/key.ts';
import { CRASH_WAYS, type DiskCalls, VirtualDisk } from './disk.ts';

/** The wall clock at the start of a run. */
const WALL_MS = 1_800_000_000_000;

/** The parts of one build that a process starts with. All other code of a member is reached through them. */
export interface GroupCode {
  readonly startGroup: typeof startGroup;
  readonly logStorage: typeof logStorage;
  readonly PLATFORM: GroupPlatform;
}

export const NODE_CODE: GroupCode = { startGroup, logStorage, PLATFORM };

/** A packet on its way to the relay. */
export interface SentPacket {
  readonly from: string;
  readonly to: string;
  readonly packet: Uint8Array;
}

/** One run of a member's program, from `start` to `kill`. */
export interface GroupProcess {
  readonly name: string;
  readonly group: JoinedGroup;
  readonly parts: GroupParts;
  /** While this is above 0, the platform runs timers only at its multiples, as in a hidden tab. */
  timerStepMs: number;
  /** Ends it without notice, possibly within a write. The disk loses some of what is not synced. */
  kill(): void;
}

/** What a test may change for one process. */
export interface ProcessOptions extends Partial<Omit<GroupOptions, 'transport' | 'storage'>>, GroupInternals {
  /** Default: the member's own disk. With `'memory'` it has none. */
  readonly disk?: VirtualDisk | 'memory';
  /** Added to its wall clock. */
  readonly clockOffsetMs?: number;
  /** Default: the modules for Node. */
  readonly code?: GroupCode | undefined;
}

interface Scheduled {
  readonly atMs: number;
  run: (() => void) | undefined;
}

export class GroupWorld {
  readonly prng: Prng;
  /** By default the members are p00, p01 and so on, so that their order by name is that of their numbers. */
  readonly names: readonly string[];
  readonly keys: readonly ClientKey[];
  readonly members: Readonly<Record<string, string>>;
  readonly disks: VirtualDisk[];
  nowMs = 0;
  /** What the relay does with each packet. Default: it passes it on after 5 ms. */
  relay: (sent: SentPacket) => void = ({ to, packet }) => this.deliver(to, packet, 5);
  /** What happens at the end of a packet's way. Default: the processes of the member `to` get it. */
  arrive: (to: string, packet: Uint8Array) => void = (to, packet) => {
    for (const { self, onPacket } of this.#listeners) if (self === to) onPacket(packet);
  };
  readonly #listeners = new Set<{ readonly self: string; readonly onPacket: (packet: Uint8Array) => void }>();
  /** Sorted, the earliest last. */
  readonly #agenda: Scheduled[] = [];
  readonly #openDisks = new Set<DiskCalls>();
  /** The running checksum of all packets that members have sent. */
  #packetsChecksum = 0;

  constructor(n: number, seed: number, names?: readonly string[]) {
    this.prng = new Prng(seed);
    this.names = names ?? Array.from({ length: n }, (_, id) => `p${String(id).padStart(2, '0')}`);
    this.keys = this.names.map(() => {
      const { publicKey, sign } = nativeCrypto.keyPair(this.prng.bytes(32));
      return { publicKey: toHex(publicKey), sign };
    });
    this.members = Object.fromEntries(this.keys.map(({ publicKey }, id) => [this.names[id], publicKey]));
    this.disks = this.names.map(() => new VirtualDisk(this.prng));
  }

  /** Runs `run` after `ms`, and returns a function that cancels it. */
  after(ms: number, run: () => void): () => void {
    const scheduled: Scheduled = { atMs: this.nowMs + Math.max(0, ms), run };
    let [low, high] = [0, this.#agenda.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((this.#agenda[middle]?.atMs ?? 0) > scheduled.atMs) low = middle + 1;
      else high = middle;
    }
    this.#agenda.splice(low, 0, scheduled);
    return () => {
      scheduled.run = undefined;
    };
  }

  /** Shows a packet to the processes of the member `to`, after `ms`. */
  deliver(to: string, packet: Uint8Array, ms = 0): void {
    this.after(ms, () => this.arrive(to, packet));
  }

  /** Advances time until `isDone`. Resolves to false if that takes more than `withinMs`. */
  async until(isDone: () => boolean, withinMs = 60_000): Promise<boolean> {
    const endMs = this.nowMs + withinMs;
    for (;;) {
      // This runs after all pending promise callbacks, and after those that they add.
      await Promise.resolve();
      await new Promise(nextTick);
      if (isDone()) return true;
      const disk = [...this.#openDisks].find(({ waiting }) => waiting > 0);
      const next = this.#agenda.at(-1);
      if (disk !== undefined && (next === undefined || next.atMs > this.nowMs || this.prng.chance(1, 2)))
        disk.step();
      else if (next === undefined || next.atMs > endMs) break;
      else {
        this.#agenda.pop();
        this.nowMs = next.atMs;
        next.run?.();
      }
    }
    this.nowMs = endMs;
    return false;
  }

  async pass(ms: number): Promise<void> {
    await this.until(() => false, ms);
  }

  /** Advances time until `work` settles. */
  async wait<Value>(work: Promise<Value>, withinMs = 60_000): Promise<Value> {
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
    };
    work.then(settle, settle);
    if (await this.until(() => isSettled, withinMs)) return work;
    throw new Error(`a call did not settle within ${withinMs} ms of virtual time`);
  }

  /** Checksums of all packets so far, under `packets`, and of each member's files, under its name and their paths. */
  checksums(): Record<string, number> {
    const checksums: Record<string, number> = { packets: this.#packetsChecksum };
    for (const [id, disk] of this.disks.entries())
      for (const [path, { content }] of disk.names)
        checksums[`${this.names[id]}:${path}`] = crc32(content.whole());
    return checksums;
  }

  /** Opens a member's disk for a process that is no group's. `kill` ends it, possibly within a write, and cuts the power. */
  openDisk(id: number): { readonly calls: DiskCalls; readonly kill: () => void } {
    const disk = this.disks[id];
    assert(disk !== undefined, 'there must be such a member');
    const calls = disk.open();
    this.#openDisks.add(calls);
    return { calls, kill: () => this.#crash(disk, calls) };
  }

  #crash(disk: VirtualDisk, calls: DiskCalls): void {
    calls.end(this.prng.pick(CRASH_WAYS));
    this.#openDisks.delete(calls);
    disk.losePower();
  }

  /** Whether a process waits for a write to a file with this text in its path. */
  isWriting(id: number, text: string): boolean {
    return this.writeOf(id, text) !== undefined;
  }

  /** The calls of a process whose next one is such a write. */
  writeOf(id: number, text: string): DiskCalls | undefined {
    return [...this.#openDisks].find((calls) => calls.isOf(this.disks[id]) && calls.path.includes(text));
  }

  /** Starts a process of the member with this number. */
  start(id: number, given: ProcessOptions = {}): Promise<GroupProcess> {
    return this.wait(this.launch(id, given));
  }

  /** Like `start`, for a caller that advances time itself. */
  async launch(id: number, given: ProcessOptions = {}): Promise<GroupProcess> {
    const { disk: wanted = this.disks[id], clockOffsetMs = 0, code = NODE_CODE, ...rest } = given;
    // `keepMs` needs files, so such a process gets a disk that ends with it.
    const disk = wanted === 'memory' && given.keepMs !== undefined ? new VirtualDisk(this.prng) : wanted;
    const { shrink, hooks, links, onStarted, ...options } = rest;
    const [name, key] = [this.names[id], this.keys[id]];
    assert(name !== undefined && key !== undefined && disk !== undefined, 'there must be such a member');
    const calls = disk === 'memory' ? undefined : disk.open();
    const life = { isAlive: true, timerStepMs: 0 };
    const whileAlive = (run: () => void) => (): void => void (life.isAlive && run());
    const clock: GroupPlatform['clock'] = {
      nowMs: () => this.nowMs,
      wallMs: () => WALL_MS + clockOffsetMs + this.nowMs,
      soon: (run) => void this.after(0, whileAlive(run)),
      after: (ms, run) => {
        const step = life.timerStepMs;
        return this.after(
          step === 0 ? ms : Math.ceil((this.nowMs + ms) / step) * step - this.nowMs,
          whileAlive(run),
        );
      },
    };
    const random = (length: number): Uint8Array => this.prng.bytes(length);
    const platform: GroupPlatform = {
      ...code.PLATFORM,
      // WebCrypto answers in real time.
      exchange: PLATFORM.exchange,
      clock,
      random,
      openStorage: async (_, retentionBytes) => {
        const release = async (): Promise<void> => void (calls && this.#openDisks.delete(calls));
        if (calls === undefined) return { durable: undefined, release };
        this.#openDisks.add(calls);
        await calls.makeDirectory('/group');
        return {
          durable: code.logStorage({ dir: '/group', disk: calls, retentionBytes, clock, random }),
          release,
        };
      },
    };
    const transport: GroupOptions['transport'] = {
      send: (to, packet) => {
        this.#packetsChecksum = crc32(packet, this.#packetsChecksum);
        this.relay({ from: name, to, packet });
      },
      listen: (onPacket, self) => {
        const listener = { self, onPacket: (packet: Uint8Array) => void (life.isAlive && onPacket(packet)) };
        this.#listeners.add(listener);
        return () => void this.#listeners.delete(listener);
      },
    };
    let parts: GroupParts | undefined;
    const internals: GroupInternals = {
      ...(shrink && { shrink }),
      ...(hooks && { hooks }),
      ...(links && { links }),
      onStarted: (started) => {
        parts = started;
        onStarted?.(started);
      },
    };
    const group = await code.startGroup(
      {
        name: 'virtual',
        members: this.members,
        key,
        ...options,
        ...(options.keepMs !== undefined && { storage: '/group' }),
        transport,
      },
      platform,
      internals,
    );
    assert(parts !== undefined, 'a group must report its parts');
    const kill = (): void => {
      life.isAlive = false;
      if (calls !== undefined && disk !== 'memory') this.#crash(disk, calls);
    };
    return Object.assign(life, { name, group, parts, kill });
  }

  /** Starts all members, and waits until each is connected to all others. */
  async startAll(options: ProcessOptions = {}): Promise<GroupProcess[]> {
    const all: GroupProcess[] = [];
    for (const id of this.names.keys()) all.push(await this.start(id, options));
    const isConnected = await this.until(() => all.every(({ parts }) => parts.node.state === 'ready'));
    assert(isConnected, 'all members must connect');
    return all;
  }
}
