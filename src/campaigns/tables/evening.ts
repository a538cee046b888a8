/** An evening at one table in virtual time, with relays that a test controls. */

import { ask } from '../../group/ask/ask.ts';
import { invite } from '../../group/lobby/open.ts';
import type { LobbyOptions } from '../../group/lobby/types.ts';
import type { GroupTransport } from '../../group/member/transport.ts';
import { GroupWorld } from '../../lab/virtual/group-world.ts';
import { Device, type Rules, type Surroundings } from './device.ts';

export const NAMES: readonly string[] = 'Anna Ben Cleo Dan Eva Finn Gus Hana Ivo Jade Kurt Mia'.split(' ');

const WALL_MS = 1_800_000_000_000;
const DELAY_MS = 50;
/** What WebSocket, TLS and TCP add to a packet. */
const HEADER_BYTES = 100;

export interface Scores {
  readonly games: number;
  /** By member. */
  readonly scores: Readonly<Record<string, number>>;
}

/** A game of one question. Everybody who answers in time gains a point. */
export const onePoint: Rules = async (group, last, _game, think): Promise<Scores> => {
  const before = (last ?? { games: 0, scores: {} }) as Scores;
  const { answers } = await ask(group, 'move', {
    timeoutMs: 5_000,
    onChange: ({ answer }) => answer && think(() => answer(true).catch(() => undefined)),
  });
  const scores = { ...before.scores };
  for (const member of answers.keys()) scores[member] = (scores[member] ?? 0) + 1;
  return { games: before.games + 1, scores };
};

export interface EveningOptions {
  readonly seed?: number;
  readonly rules?: Rules;
  /** How long people think about a move. Default one second. */
  readonly thinkMs?: number;
  /** The uplink of each device. Default unlimited. */
  readonly kbits?: number;
  /** The names of several relays. Default: one relay. */
  readonly relays?: readonly string[];
  /** Whether nobody taps "Play again" by itself. By default everybody does, in each break. */
  readonly isIdle?: boolean;
  /** Further options of all pages. */
  readonly options?: Partial<LobbyOptions>;
}

export interface Packet {
  readonly from: Device;
  readonly relay: string;
  readonly room: string;
  readonly to: string;
  readonly bytes: Uint8Array;
}

interface Listener {
  readonly device: Device;
  readonly self: string;
  readonly onPacket: (packet: Uint8Array) => void;
}

export class Evening implements Surroundings {
  readonly world: GroupWorld;
  readonly devices: Device[] = [];
  readonly rules: Rules;
  readonly thinkMs: number;
  invitation = '';
  isIdle: boolean;
  /** Added to all wall clocks. */
  skippedMs = 0;
  /** What the relays do with each packet. Default: they pass it on. */
  relay: (packet: Packet) => void = (packet) => this.deliver(packet);
  /** Whether a relay passes a packet to this device. */
  passes: (packet: Packet, to: Device) => boolean = () => true;
  readonly #given: EveningOptions;
  /** By relay and room. */
  readonly #listeners = new Map<string, Set<Listener>>();

  constructor(given: EveningOptions = {}) {
    this.#given = given;
    this.world = new GroupWorld(0, given.seed ?? 1);
    this.rules = given.rules ?? onePoint;
    this.thinkMs = given.thinkMs ?? 1_000;
    this.isIdle = given.isIdle ?? false;
  }

  wallMs(): number {
    return WALL_MS + this.skippedMs + this.world.nowMs;
  }

  optionsFor(
    device: Device,
    guard: (transport: GroupTransport) => GroupTransport,
  ): Omit<LobbyOptions, 'invitation'> {
    const { relays, options } = this.#given;
    const at = (relay: string) => (room: string) => guard(this.#transportOf(device, relay, room));
    const network = relays
      ? { relays: relays.map((name) => ({ name, transport: at(name) })) }
      : { transport: at('') };
    return { storage: 'disk', seatsMin: 1, group: { payloadBytes: 3_000 }, ...network, ...options };
  }

  /** Passes a packet to all that listen under its recipient's name. */
  deliver(packet: Packet, afterMs = 0): void {
    const { from, relay, room, to, bytes } = packet;
    this.world.after(afterMs + DELAY_MS + from.lateMs.out, () => {
      for (const { device, self, onPacket } of [...(this.#listeners.get(`${relay} ${room}`) ?? [])]) {
        if (self !== to) continue;
        const arrive = (): void => void (!device.isOffline && this.passes(packet, device) && onPacket(bytes));
        if (device.lateMs.in === 0) arrive();
        else this.world.after(device.lateMs.in, arrive);
      }
    });
  }

  /** A device that has not opened the link yet. */
  device(name: string): Device {
    const device = new Device(name, this);
    this.devices.push(device);
    return device;
  }

  async invite(
    host: Device,
    options: { readonly data?: string; readonly seatsMax?: number } = {},
  ): Promise<void> {
    this.invitation = await this.world.wait(invite({ storage: 'disk', ...options }, host.boot().platform));
  }

  /** Anna invites, and `n` people take their seats in the lobby. */
  async meet(n: number, options: Parameters<Evening['invite']>[1] = {}): Promise<Device[]> {
    const people = NAMES.slice(0, n).map((name) => this.device(name));
    const host = people[0] as Device;
    await this.invite(host, options);
    for (const one of people) {
      await one.open({ name: one.name });
      await this.until(() => host.names.includes(one.name));
    }
    return people;
  }

  /** As `meet`, and Anna starts. Resolves once all have begun the first game or, if they are idle, are connected in the first break. */
  async begin(n: number, options: Parameters<Evening['invite']>[1] = {}): Promise<Device[]> {
    const people = await this.meet(n, options);
    await this.world.wait((people[0] as Device).table.start());
    await this.until(() =>
      people.every((one) => (this.isIdle ? one.group?.tally.speakers.size === n : one.game > 0)),
    );
    return people;
  }

  /** Advances time until `isDone`. @throws Error with everybody's status, if that takes more than `withinMs` */
  async until(isDone: () => boolean, withinMs = 120_000): Promise<void> {
    if (await this.world.until(isDone, withinMs)) return;
    throw new Error(`not within ${withinMs} ms: ${isDone}\n${this.describe()}`);
  }

  /** Advances time until all these people have begun `count` more games than the foremost of them has now. */
  play(people: readonly Device[], count = 1): Promise<void> {
    const goal = Math.max(...people.map(({ game }) => game)) + count;
    return this.until(() => people.every(({ game }) => game >= goal), 60_000 + 40_000 * count);
  }

  /** The numbers of the games that people have begun in different groups, or from different results. */
  forks(): number[] {
    const versions = new Map<number, Set<string>>();
    for (const { number, digest, last, players } of this.devices.flatMap(({ played }) => played))
      versions.set(
        number,
        (versions.get(number) ?? new Set<string>()).add(JSON.stringify([digest, last, players])),
      );
    return [...versions].flatMap(([number, { size }]) => (size > 1 ? number : []));
  }

  describe(): string {
    const lineOf = ({ name, status, names, isOpen, logged }: Device): string =>
      `${name}: ${isOpen ? status.state : 'closed'} after ${status.games} games, [${names}] ${status.reason} ${logged}`;
    return this.devices.map(lineOf).join('\n');
  }

  #transportOf(device: Device, relay: string, room: string): GroupTransport {
    const { world } = this;
    const key = `${relay} ${room}`;
    return {
      send: (to, bytes) => {
        if (device.isOffline) return;
        const packet = { from: device, relay, room, to, bytes: bytes.slice() };
        const { kbits } = this.#given;
        if (kbits === undefined) return this.relay(packet);
        device.sentUntilMs =
          Math.max(device.sentUntilMs, world.nowMs) + (8 * (bytes.length + HEADER_BYTES)) / kbits;
        world.after(device.sentUntilMs - world.nowMs, () => this.relay(packet));
      },
      listen: (onPacket, self) => {
        const listener = { device, self, onPacket };
        const listeners = this.#listeners.get(key) ?? new Set();
        this.#listeners.set(key, listeners.add(listener));
        return () => void listeners.delete(listener);
      },
    };
  }
}
