/**
 * One seeded lobby in which guests come, rename themselves, leave and are turned away more often than the host remembers, if those
 * limits are small. The relays repeat old packets, and hold a request back until its stamp has expired.
 */

import { at } from '../../base/assert.ts';
import { reasonOf } from '../../base/reason.ts';
import { REMOVED_MAX } from '../../group/lobby/messages.ts';
import type { Device } from '../tables/device.ts';
import { Evening, NAMES, type Packet } from '../tables/evening.ts';

const VISITS = 5;
const RENAMES = 5;
/** A stamp expires after two minutes at the latest. */
const HELD_MS = 125_000;

export async function runLobby({ seed }: { readonly seed: number }): Promise<{ violations: string[] }> {
  const evening = new Evening({ seed, isIdle: true, ...(seed % 2 === 1 && { relays: ['one', 'other'] }) });
  const lobby = new BusyLobby(evening, await evening.meet(3));
  await lobby.run().catch((error: unknown) => lobby.violations.push(`progress: ${reasonOf(error)}`));
  for (const device of evening.devices) device.kill();
  return { violations: [...new Set(lobby.violations)] };
}

class BusyLobby {
  readonly violations: string[] = [];
  readonly #evening: Evening;
  /** The host, and the guests who stay. */
  readonly #people: readonly Device[];
  readonly #host: Device;
  readonly #packets: Packet[] = [];
  /** The names of those who must not get a seat any more. */
  readonly #gone = new Set<string>();
  readonly #removed: Device[] = [];
  /** The relays record this device's packets, and do not pass them on. */
  #heldBack: Device | undefined;

  constructor(evening: Evening, people: readonly Device[]) {
    const { prng } = evening.world;
    this.#evening = evening;
    this.#people = people;
    this.#host = at(people, 0);
    evening.relay = (packet) => {
      this.#packets.push(packet);
      if (packet.from !== this.#heldBack) evening.deliver(packet, prng.below(prng.pick([1, 1, 1_500])));
      const old = prng.pick(this.#packets);
      if (old.from !== this.#heldBack && prng.chance(1, 2)) evening.deliver(old);
    };
    this.#host.table.subscribe(({ seats }) => {
      for (const { name } of seats) if (this.#gone.has(name)) this.violations.push(`seats: ${name} is back`);
    });
  }

  async run(): Promise<void> {
    const evening = this.#evening;
    const names = this.#people.map(({ name }) => name);
    for (const [visit, name] of NAMES.slice(3, 3 + VISITS).entries()) {
      await this.#visit(evening.device(name), visit % 3 === 2);
      const id = 1 + evening.world.prng.below(2);
      names[id] = await this.#rename(at(this.#people, id), visit);
    }
    await this.#holdBack(evening.device('Zoe'));
    await evening.until(() => this.#people.every((one) => `${one.names}` === `${names}`));
    await evening.world.wait(this.#host.table.start());
    await evening.until(() => this.#people.every(({ status }) => status.state === 'break'));
    if (this.#people.some((one) => `${one.names}` !== `${names}`))
      this.violations.push(`seats: not all have begun with ${names}`);
  }

  /** A guest takes a seat, and loses it. Then one of those whom the host still remembers opens the link again. */
  async #visit(guest: Device, leaves: boolean): Promise<void> {
    const { world } = this.#evening;
    const { name } = guest;
    await guest.open({ name });
    await this.#evening.until(() => this.#host.names.includes(name) && guest.names.includes(name));
    // A page that is closed never learns that it was turned away, and so asks again when it is opened.
    if (!leaves) guest.kill();
    await world.wait(leaves ? guest.table.leave() : this.#host.table.remove(this.#host.memberOf(name)));
    await this.#evening.until(() => !this.#host.names.includes(name));
    this.#gone.add(name);
    if (!leaves) this.#removed.push(guest);
    const returning = world.prng.pick(this.#removed.slice(-REMOVED_MAX));
    await returning.open().catch(() => undefined);
    await world.pass(3_000);
    returning.kill();
  }

  /** Returns the last of several names, which follow each other faster than the host's lists. */
  async #rename(guest: Device, visit: number): Promise<string> {
    const { world } = this.#evening;
    const names = Array.from(
      { length: RENAMES },
      (_, count) => `${guest.name} ${'ABCDE'[visit]}${count + 2}`,
    );
    for (const name of names) {
      guest.table.setName(name).catch(() => undefined);
      await world.pass(world.prng.pick([20, 120, 600]));
    }
    if (world.prng.chance(1, 2)) await guest.reload();
    return at(names, RENAMES - 1);
  }

  async #holdBack(guest: Device): Promise<void> {
    const { world } = this.#evening;
    this.#heldBack = guest;
    this.#gone.add(guest.name);
    await guest.open({ name: guest.name });
    // It needs a list and a stamp for its request, and gets those that the host sends to the others.
    for (const packet of this.#packets.filter(({ from }) => from === this.#host))
      this.#evening.deliver(packet);
    await world.pass(5_000);
    guest.kill();
    await world.pass(HELD_MS);
    for (const packet of this.#packets.filter(({ from }) => from === guest)) this.#evening.deliver(packet);
    await world.pass(1_000);
  }
}
