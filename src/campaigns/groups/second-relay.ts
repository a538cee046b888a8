/** A second relay in a world, which may be dishonest. The world's own relay stays as it is. */

import { PACKET_KIND } from '../../group/links/packet.ts';
import type { GroupTransport } from '../../group/member/transport.ts';
import type { GroupProcess, GroupWorld, ProcessOptions, SentPacket } from '../../lab/virtual/group-world.ts';

/** How many packets the relay keeps, to send them again. */
const KEPT_MAX = 2_000;
/** Where a handshake has the second byte of its stamp. */
const STAMP_AT = 99;

/** What the relay does with one packet. */
export type Trick = (sent: SentPacket, relay: SecondRelay) => unknown;

export const PASSES: Trick = (sent, relay) => relay.pass(sent);

/** A relay that *rushes* passes only some packets. These overtake the others, and distort the estimates of delay and loss. */
export const TRICKS = {
  'is silent': () => undefined,
  censors: (sent, relay) => relay.hitsVictim(sent) || relay.pass(sent),
  delays: (sent, relay) => relay.pass(sent, relay.hitsVictim(sent) ? 9_000 : 0),
  repeats: (sent, relay) => [0, 300, 3_000, 12_000].map((ms) => relay.pass(sent, ms)),
  replays: (_, relay) => relay.pass(relay.world.prng.pick(relay.kept)),
  misdirects: (sent, relay) => relay.pass({ ...sent, to: relay.world.prng.pick(relay.world.names) }),
  forges: (sent, relay) => relay.pass({ ...sent, packet: forged(sent.packet) }),
  shuffles: (sent, relay) => relay.pass(sent, relay.world.prng.below(300)),
  'rushes one in five': (sent, relay) => relay.world.prng.chance(1, 5) && relay.pass(sent),
  'rushes short ones': (sent, relay) => sent.packet.length < 60 && relay.pass(sent),
  'rushes now and then': (sent, relay) => relay.world.nowMs % 2_000 < 200 && relay.pass(sent),
} satisfies Record<string, Trick>;

/** Returns a packet that only its signature or its tag shows to be false. A request looks newer than all true ones. */
export function forged(packet: Uint8Array): Uint8Array {
  return packet[1] === PACKET_KIND.request
    ? packet.with(STAMP_AT, 255)
    : packet.with(-1, ~(packet.at(-1) ?? 0));
}

export class SecondRelay {
  readonly world: GroupWorld;
  readonly kept: SentPacket[] = [];
  trick: Trick = PASSES;
  /** The member that it censors or delays. */
  victim: string | undefined;
  readonly #delayMs: number;
  readonly #listeners = new Map<string, (packet: Uint8Array) => void>();
  /** Its packets take the world's path, so a later `throttle` gives each member one line for both relays. */
  readonly #own = new WeakSet<Uint8Array>();

  constructor(world: GroupWorld, delayMs: number) {
    this.world = world;
    this.#delayMs = delayMs;
    const { relay, arrive } = world;
    world.relay = (sent) => (this.#own.has(sent.packet) ? this.#handle(sent) : relay(sent));
    world.arrive = (to, packet) =>
      this.#own.has(packet) ? this.#listeners.get(to)?.(packet) : arrive(to, packet);
  }

  hitsVictim({ from, to }: SentPacket): boolean {
    return from === this.victim || to === this.victim;
  }

  pass({ to, packet }: Omit<SentPacket, 'from'>, extraMs = 0): void {
    this.#own.add(packet);
    this.world.deliver(to, packet, this.#delayMs + extraMs);
  }

  /** Returns a transport for one process. */
  transport(): GroupTransport {
    let from = '';
    return {
      send: (to, packet) => {
        this.#own.add(packet);
        this.world.relay({ from, to, packet });
      },
      listen: (onPacket, self) => {
        from = self;
        this.#listeners.set(self, onPacket);
        return () => void this.#listeners.delete(self);
      },
    };
  }

  /** Starts a process that uses both relays. */
  async start(id: number, options: ProcessOptions = {}): Promise<GroupProcess> {
    const life = await this.world.start(id, { ...options, moreTransports: [this.transport()] });
    const { kill } = life;
    life.kill = () => {
      this.#listeners.delete(life.name);
      kill();
    };
    return life;
  }

  #handle(sent: SentPacket): void {
    const { kept, world } = this;
    kept[kept.length < KEPT_MAX ? kept.length : world.prng.below(KEPT_MAX)] = sent;
    this.trick(sent, this);
  }
}
