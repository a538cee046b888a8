// The members of a group in virtual time, correct and faulty.
import { LOG_ID_BYTES } from '../../base/codec/handshake.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Sign } from '../../base/crypto/digest.ts';
import { reasonOf } from '../../base/reason.ts';
import { VirtualTimers } from '../../clusters/lab/virtual-ports/timers.ts';
import type { PacketLinks } from '../../group/links/links.ts';
import type { GroupOptions, JoinedGroup } from '../../group/member/types.ts';
import type { GroupParts } from '../../group/parts.ts';
import { logStorage } from '../../group/platforms/log-storage.ts';
import { PLATFORM } from '../../group/platforms/node.ts';
import type { GroupPlatform } from '../../group/platforms/platform.ts';
import { type GroupInternals, startGroup } from '../../group/start.ts';
import { type DiskCalls, VirtualDisk } from '../../lab/virtual/disk.ts';
import { allowReserved } from '../../node/calls/reserved.ts';
import type { World } from '../epochs/member.ts';
import type { Envelope, Epoch } from './envelopes.ts';
import { MarkReplayer } from './marks.ts';
import type { Plot } from './plot.ts';
import { type Outlets, Replayer } from './replayer.ts';
import type { Liar } from './waits.ts';

/** The most broadcasts that the liar has open. */
const CALLS_MAX = 8;
/** The liar always shows this log, so that peers notice neither a second copy nor a restored disk. */
const CLAIM = { logId: new Uint8Array(LOG_ID_BYTES).fill(1), position: 1 };

/** The settings of one member. `send` gives a packet to the relay. */
export type Settings = Pick<GroupOptions, 'name' | 'members' | 'key'> & {
  readonly send: (to: string, packet: Uint8Array) => void;
};

interface Process {
  readonly calls: DiskCalls;
  readonly timers: VirtualTimers;
  receive?: (packet: Uint8Array) => void;
  group?: JoinedGroup;
  parts?: GroupParts;
}

/** A computer that runs one member of a group, with its storage on a virtual disk. */
export class GroupServer {
  readonly disk: VirtualDisk;
  readonly #world: World;
  #process: Process | undefined;

  constructor(world: World) {
    this.#world = world;
    this.disk = new VirtualDisk(world.prng);
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Undefined until the member has started, like `parts`. */
  get group(): JoinedGroup | undefined {
    return this.#process?.group;
  }

  get parts(): GroupParts | undefined {
    return this.#process?.parts;
  }

  /** `onEnd` is called if the member stops by itself. */
  start({ send, ...settings }: Settings, internals: GroupInternals, onEnd: (error: unknown) => void): void {
    const { cluster, prng } = this.#world;
    const { nowMs } = cluster.clock;
    const process: Process = { calls: this.disk.open(), timers: new VirtualTimers(nowMs) };
    this.#process = process;
    const { after } = process.timers;
    const clock = { nowMs, wallMs: nowMs, after, soon: (run: () => void) => void after(0, run) };
    const random = (length: number): Uint8Array => prng.bytes(length);
    const platform: GroupPlatform = {
      ...PLATFORM,
      clock,
      random,
      openStorage: async ({ id }, retentionBytes) => {
        await process.calls.makeDirectory(`/${id}`);
        const durable = logStorage({
          dir: `/${id}`,
          disk: process.calls,
          retentionBytes,
          clock,
          random,
        });
        return { durable, release: async () => undefined };
      },
    };
    const listen: GroupOptions['transport']['listen'] = (receive) => {
      process.receive = receive;
      return () => undefined;
    };
    const onStarted = (parts: GroupParts): void => {
      process.parts = parts;
    };
    const ended = (error: unknown): void => {
      if (this.#process !== process) return;
      this.kill();
      onEnd(error);
    };
    startGroup({ ...settings, storage: 'disk', transport: { send, listen } }, platform, {
      ...internals,
      onStarted,
    })
      .then(async (group) => {
        process.group = group;
        ended((await group.closed).error);
      })
      .catch(ended);
  }

  receive(packet: Uint8Array): void {
    this.#process?.receive?.(packet);
  }

  step(): void {
    const process = this.#process;
    process?.timers.fire();
    for (let calls = this.#world.prng.below(4); calls > 0 && (process?.calls.waiting ?? 0) > 0; calls -= 1)
      process?.calls.step();
  }

  /** Ends the process. Every second time the power fails too. */
  kill(): void {
    this.#process?.calls.end('before');
    this.#process = undefined;
    if (this.#world.prng.chance(1, 2)) this.disk.losePower();
  }
}

/** Returns internals with which every frame that a member sends passes through `bend`. */
export function bending(
  bend: (peer: NodeId, frames: Uint8Array, send: PacketLinks['send']) => boolean,
  claim?: typeof CLAIM,
): GroupInternals {
  return {
    links: (open, events) => {
      const links = open(claim === undefined ? events : { ...events, claim: () => claim, admit: () => 'ok' });
      const send = links.send.bind(links);
      links.send = (peer, frames) => bend(peer, frames, send);
      return links;
    },
  };
}

/** One of the two processes that run with the liar's key. */
interface Copy {
  readonly server: GroupServer;
  readonly marks: MarkReplayer;
  send?: PacketLinks['send'];
  calls: number;
}

/**
 * A faulty member of a group, like `ReplayingMember`. It also controls the relay, so it replays everybody's packets. It never
 * drops one between correct members, since nothing could make progress then.
 */
export class ReplayingGroupMember implements Liar {
  readonly name: string;
  readonly replayer: Replayer;
  readonly #world: World;
  readonly #plot: Plot;
  readonly #copies: readonly [Copy, Copy];
  readonly #hasCopies: boolean;
  /** The peers that talk to the second copy and not to the first. */
  #misled = new Set<string>();
  #joined:
    | { readonly settings: Settings; readonly epoch: Epoch; readonly names: readonly string[] }
    | undefined;

  constructor(world: World, plot: Plot, name: string, sign: Sign, hasCopies: boolean) {
    this.name = name;
    this.replayer = new Replayer(plot, sign);
    this.#world = world;
    this.#plot = plot;
    this.#hasCopies = hasCopies;
    const copy = (): Copy => ({
      server: new GroupServer(world),
      marks: new MarkReplayer(this.replayer),
      calls: 0,
    });
    this.#copies = [copy(), copy()];
  }

  get groups(): readonly JoinedGroup[] {
    return this.#copies.flatMap(({ server }) => server.group ?? []);
  }

  /** Leaves the present group for another. */
  join(settings: Settings, epoch: Epoch): void {
    this.stop();
    this.#joined = { settings, epoch, names: Object.keys(settings.members).sort() };
  }

  changeMood(): void {
    const { prng, auditor } = this.#world;
    const [first, second] = this.#copies;
    this.replayer.changeMood();
    if (!this.#hasCopies || prng.chance(3, 4)) return;
    this.#unite();
    if (prng.chance(1, 3)) return;
    second.server.disk.copyFrom(first.server.disk);
    this.#misled = new Set(this.#joined?.names.filter(() => prng.chance(2, 5)));
    this.#start(second);
    auditor.note('lie: two copies');
  }

  rest(): void {
    this.replayer.rest();
    this.#unite();
  }

  receive(from: string, packet: Uint8Array): void {
    this.#facing(from).server.receive(packet);
  }

  look(): void {
    if (!this.#copies[0].server.isRunning) this.#start(this.#copies[0]);
  }

  step(): void {
    const { outlets } = this;
    if (outlets !== undefined) this.replayer.step(outlets);
    for (const { server } of this.#copies) server.step();
  }

  /** Ends both copies. The next `look` starts the first again. */
  restart(): void {
    this.#unite();
    this.#copies[0].server.kill();
  }

  stop(): void {
    this.restart();
    this.#joined = undefined;
  }

  get outlets(): Outlets | undefined {
    if (this.#joined === undefined) return undefined;
    const { epoch, names, settings } = this.#joined;
    const nameOf = (peer: NodeId): string => names[peer] ?? '';
    return {
      epoch,
      self: epoch.committee.member(names.indexOf(this.name)),
      send: (peer, frame) => {
        const { server, send } = this.#facing(nameOf(peer));
        return server.group !== undefined && send?.(peer, frame) === true;
      },
      post: (peer, envelope) => {
        if (envelope.carrier !== 'packet') return this.#broadcast(this.#facing(nameOf(peer)), envelope);
        settings.send(nameOf(peer), envelope.message as Uint8Array);
        return true;
      },
    };
  }

  #facing(peer: string): Copy {
    return this.#copies[this.#misled.has(peer) ? 1 : 0];
  }

  #unite(): void {
    this.#misled.clear();
    this.#copies[1].server.kill();
  }

  #broadcast(copy: Copy, envelope: Envelope): boolean {
    const node = copy.server.parts?.node;
    if (node === undefined || copy.calls >= CALLS_MAX) return false;
    if (envelope.carrier === 'mark') return copy.marks.send(envelope);
    const done = (): void => {
      if (copy.server.parts?.node === node) copy.calls -= 1;
    };
    copy.calls += 1;
    node.broadcast(allowReserved((envelope.message as Uint8Array).slice())).then(done, done);
    return true;
  }

  #start(copy: Copy): void {
    const { outlets } = this;
    if (this.#joined === undefined || outlets === undefined) return;
    const { settings, epoch } = this.#joined;
    const internals = bending((peer, frames, send) => {
      copy.send = send;
      this.#plot.memory.hear(frames, epoch, false);
      return this.replayer.bend(frames, peer, outlets).every((frame) => send(peer, frame));
    }, CLAIM);
    const send: Settings['send'] = (to, packet) => {
      this.#plot.memory.keep({ carrier: 'packet', topic: '', message: packet.slice(), epoch });
      if (this.#facing(to) === copy) settings.send(to, packet);
    };
    // With `participant` a node goes on although its own stream is forked.
    const hooks: GroupInternals['hooks'] = () => ({
      marking: copy.marks.marking(() => epoch),
      participant: (member) => member,
    });
    copy.calls = 0;
    copy.server.start({ ...settings, send }, { ...internals, hooks }, (error) =>
      this.#world.log?.(`${this.#world.cluster.nowMs} ${this.name} (liar) ends: ${reasonOf(error)}`),
    );
  }
}
