/** One person's device in virtual time: a real table, with real groups and logs, over a simulated disk and simulated relays. */

import { assert } from '../../base/assert.ts';
import { fromHex } from '../../base/bytes.ts';
import type { SeatRecord } from '../../group/lobby/seat-store.ts';
import { decodeCertificate } from '../../group/lobby/table/certificate.ts';
import { openTable } from '../../group/lobby/table/open.ts';
import type { Sitting } from '../../group/lobby/table/sitting.ts';
import type { SittingGroup } from '../../group/lobby/table/sitting-group.ts';
import type { TableRecord } from '../../group/lobby/table/table-store.ts';
import type { Table, TableGame, TableOptions, TableStatus } from '../../group/lobby/table/types.ts';
import type { LobbyOptions, Roster } from '../../group/lobby/types.ts';
import type { GroupTransport } from '../../group/member/transport.ts';
import type { JoinedGroup } from '../../group/member/types.ts';
import { logStorage } from '../../group/platforms/log-storage.ts';
import { PLATFORM } from '../../group/platforms/node.ts';
import type { GroupPlatform } from '../../group/platforms/platform.ts';
import { CRASH_WAYS, type DiskCalls, VirtualDisk } from '../../lab/virtual/disk.ts';
import type { GroupWorld } from '../../lab/virtual/group-world.ts';

const WRITE_MS = 1;

/** As `play`. `think` runs a function once the person has thought. */
export type Rules = (
  group: JoinedGroup,
  last: unknown,
  game: TableGame,
  think: (then: () => unknown) => void,
) => Promise<unknown>;

/** What a device needs from its evening. */
export interface Surroundings {
  readonly world: GroupWorld;
  readonly invitation: string;
  readonly rules: Rules;
  readonly thinkMs: number;
  /** Whether nobody taps "Play again" by itself. */
  readonly isIdle: boolean;
  wallMs(): number;
  /** The options of a page on this device. `guard` wraps whatever must stop when the power fails. */
  optionsFor(
    device: Device,
    guard: (transport: GroupTransport) => GroupTransport,
  ): Omit<LobbyOptions, 'invitation'>;
}

/** One call of `play`. */
export interface PlayedGame extends TableGame {
  readonly sitting: Sitting;
  readonly digest: string;
  readonly last: unknown;
  readonly beganMs: number;
  returnedMs?: number;
}

/** One run of the page, until the power fails. */
export interface Life {
  isAlive: boolean;
  readonly calls: DiskCalls;
  readonly platform: GroupPlatform;
  readonly options: LobbyOptions;
}

export class Device {
  readonly name: string;
  readonly disk: VirtualDisk;
  readonly played: PlayedGame[] = [];
  /** The lists that `confirm` has shown. */
  readonly confirms: Roster[] = [];
  readonly logged: string[] = [];
  /** The errors behind `logged`. */
  readonly errors: unknown[] = [];
  /** The sittings whose groups it has opened, also before a reload. */
  readonly sittings: Sitting[] = [];
  /** The group that it has opened last. */
  group: SittingGroup | undefined;
  rules: Rules;
  /** The person's answer to `confirm`. */
  accepts: (roster: Roster) => boolean | Promise<boolean> = () => true;
  /** Called before each step of its disk, with the path of the file. */
  beforeWrite: ((path: string) => void) | undefined;
  onGroup: ((group: SittingGroup) => void) | undefined;
  isOffline = false;
  /** Added to the delay of the packets that it receives, and of those that it sends. */
  lateMs: { in: number; out: number } = { in: 0, out: 0 };
  /** When its uplink is free. */
  sentUntilMs = 0;
  readonly #around: Surroundings;
  #life: Life | undefined;
  #table: Table | undefined;

  constructor(name: string, around: Surroundings) {
    this.name = name;
    this.#around = around;
    this.disk = new VirtualDisk(around.world.prng);
    this.rules = around.rules;
  }

  get table(): Table {
    assert(this.#table !== undefined, 'the device must have opened the link');
    return this.#table;
  }

  get isOpen(): boolean {
    return this.#life?.isAlive === true && this.#table !== undefined && this.status.state !== 'ended';
  }

  get status(): TableStatus {
    return this.table.status();
  }

  /** The names on the seats. */
  get names(): string[] {
    return this.status.seats.map(({ name }) => name);
  }

  /** The number of the game that it has begun last; zero before the first. */
  get game(): number {
    return this.played.at(-1)?.number ?? 0;
  }

  /** One for the seat, and one for each group. */
  get folders(): ReadonlySet<string | undefined> {
    return new Set([...this.disk.names.keys()].map((path) => path.split('/')[1]));
  }

  /** Without the zeros that a log writes ahead. */
  get storedBytes(): number {
    const files = [...this.disk.names.values()].map(({ content }) => content.whole());
    return files.reduce((sum, bytes) => sum + bytes.findLastIndex((byte) => byte !== 0) + 1, 0);
  }

  /** The file `seat`; undefined if there is none. */
  get record(): (SeatRecord & { readonly table?: TableRecord }) | undefined {
    const file = [...this.disk.names].find(([path]) => path.endsWith('/seat'))?.[1];
    const line = file?.content.whole().toString().split('\n')[1];
    return line === undefined ? undefined : JSON.parse(line);
  }

  get storedSitting(): Sitting | undefined {
    return decodeCertificate(fromHex(this.record?.table?.kept.at(-1) ?? '') as Uint8Array)?.sitting;
  }

  memberOf(name: string): string {
    const seat = this.status.seats.find((one) => one.name === name);
    assert(seat !== undefined, 'a seat must have this name');
    return seat.member;
  }

  /** Opens the link, and advances time until `joinTable` has returned. */
  async open(given: Partial<TableOptions> = {}): Promise<this> {
    await this.#around.world.wait(this.launch(given));
    return this;
  }

  /** Like `open`, for a caller that advances time itself. */
  async launch(given: Partial<TableOptions> = {}): Promise<void> {
    const { platform, options } = this.boot();
    const confirm = (roster: Roster): boolean | Promise<boolean> => {
      this.confirms.push(roster);
      return this.accepts(roster);
    };
    const onGroup = (group: SittingGroup): void => {
      this.group = group;
      this.sittings.push(group.sitting);
      this.onGroup?.(group);
    };
    const play: TableOptions['play'] = (group, last, game) => this.#play(group, last, game, platform);
    const table = await openTable({ ...options, confirm, play, ...given }, platform, { onGroup });
    this.#table = table;
    let tappedAfter: number | undefined;
    table.subscribe(({ state, games }) => {
      if (state !== 'break' || this.#around.isIdle || tappedAfter === games) return;
      tappedAfter = games;
      table.ready().catch(() => undefined);
    });
  }

  /** Cuts the power, perhaps within a write. */
  kill(): void {
    if (this.#life?.isAlive !== true) return;
    this.#life.isAlive = false;
    this.#life.calls.end(this.#around.world.prng.pick(CRASH_WAYS));
    this.disk.losePower();
  }

  reload(given: Partial<TableOptions> = {}): Promise<this> {
    this.kill();
    return this.open(given);
  }

  /** Starts a new run of a program on this device. */
  boot(): Life {
    const around = this.#around;
    const state = { isAlive: true, calls: this.disk.open() };
    const guard = (transport: GroupTransport): GroupTransport => ({
      send: (to, packet) => void (state.isAlive && transport.send(to, packet)),
      listen: (onPacket, self) =>
        transport.listen((packet) => void (state.isAlive && onPacket(packet)), self),
    });
    const options = { ...around.optionsFor(this, guard), invitation: around.invitation };
    this.#life = Object.assign(state, { platform: this.#platformOf(state), options });
    return this.#life;
  }

  async #play(
    group: JoinedGroup,
    last: unknown,
    game: TableGame,
    { clock }: GroupPlatform,
  ): Promise<unknown> {
    const { world, thinkMs } = this.#around;
    const played: PlayedGame = {
      ...game,
      sitting: this.sittings.at(-1) as Sitting,
      digest: group.digest,
      last: structuredClone(last),
      beganMs: world.nowMs,
    };
    this.played.push(played);
    const result = await this.rules(group, last, game, (then) => void clock.after(thinkMs, then));
    played.returnedMs = world.nowMs;
    return result;
  }

  #platformOf(life: Pick<Life, 'isAlive' | 'calls'>): GroupPlatform {
    const { world } = this.#around;
    const whileAlive = (run: () => void) => (): void => void (life.isAlive && run());
    const clock: GroupPlatform['clock'] = {
      nowMs: () => world.nowMs,
      wallMs: () => this.#around.wallMs(),
      soon: (run) => void world.after(0, whileAlive(run)),
      after: (ms, run) => world.after(ms, whileAlive(run)),
    };
    const random = (length: number): Uint8Array => world.prng.bytes(length);
    const disk = this.#steppedDisk(life);
    const locks = new Set<string>();
    const lock = (id: string): void => {
      assert(!locks.has(id), 'a table must not open storage that it holds');
      locks.add(id);
    };
    return {
      ...PLATFORM,
      clock,
      random,
      listenerThrew: (text, error) => {
        this.logged.push(text);
        this.errors.push(error);
      },
      hasStorage: async ({ id }) => [...this.disk.names.keys()].some((path) => path.startsWith(`/${id}/`)),
      async openStorage({ id }, retentionBytes) {
        lock(id);
        await disk.makeDirectory(`/${id}`);
        const durable = logStorage({ dir: `/${id}`, disk, retentionBytes, clock, random });
        return { durable, release: async () => void locks.delete(id) };
      },
      deleteStorage: async ({ id }) => {
        lock(id);
        for (const path of [...this.disk.names.keys()])
          if (path.startsWith(`/${id}/`)) await disk.remove(path);
        locks.delete(id);
      },
    };
  }

  /** A disk on which each call that has to wait is carried out after `WRITE_MS`. */
  #steppedDisk(life: Pick<Life, 'isAlive' | 'calls'>): DiskCalls {
    const step = (): void => {
      if (life.isAlive) this.beforeWrite?.(life.calls.path ?? '');
      if (life.isAlive) life.calls.step();
    };
    return new Proxy(life.calls, {
      get: (calls, name) => {
        const value: unknown = Reflect.get(calls, name);
        if (typeof value !== 'function') return value;
        return (...given: unknown[]): unknown => {
          const before = calls.waiting;
          const result: unknown = value.apply(calls, given);
          if (calls.waiting > before) this.#around.world.after(WRITE_MS, step);
          return result;
        };
      },
    });
  }
}
