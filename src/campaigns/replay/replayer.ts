import { bytesEqual, toHex } from '../../base/bytes.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Sign } from '../../base/crypto/digest.ts';
import { type Envelope, type Epoch, envelopesIn, frameOf, routeOf, signedAs } from './envelopes.ts';
import { exchange, relabel } from './fields.ts';
import type { Shelf } from './memory.ts';
import type { Plot } from './plot.ts';

/** What the liar can do at present. Each call returns false if the message has not left. */
export interface Outlets {
  readonly epoch: Epoch;
  readonly self: NodeId;
  readonly send: (peer: NodeId, frame: Uint8Array) => boolean;
  /** Broadcasts a message or a mark in the liar's own stream, or gives a peer a packet or the question of a visit. */
  readonly post: (peer: NodeId, envelope: Envelope) => boolean;
}

/**
 * How the liar behaves for a while. A liar that always did everything would be shut out by rate limits, and its true
 * messages would replace its false ones at once.
 */
interface Mood {
  /** The routes on which it lies. Undefined: all. */
  readonly routes: ReadonlySet<string> | undefined;
  /** The peers to which it lies, as a set of bits. */
  readonly victims: number;
  /** Of 100 steps, in how many it sends an old message. */
  readonly replays: number;
  /** Of 100 true messages, how many it replaces with false ones, and how many it withholds. */
  readonly replaces: number;
  readonly withholds: number;
}

const HONEST: Mood = { routes: undefined, victims: 0, replays: 0, replaces: 0, withholds: 0 };
const EVERYBODY = 0xffff_ffff;
/** How many donors are tried for one exchange. */
const DONORS_MAX = 4;

/**
 * The lies of a faulty member that knows no protocol. It sends what is in its `Memory` again: later, to other peers, in
 * other epochs, under other topics, and with single fields exchanged. Call `step` in every step of the simulation, and pass
 * what the member's honest node sends through `bend`.
 */
export class Replayer {
  readonly #plot: Plot;
  readonly #sign: Sign;
  #mood = HONEST;

  constructor(plot: Plot, sign: Sign) {
    this.#plot = plot;
    this.#sign = sign;
  }

  /** Stops lying until the next `changeMood`. */
  rest(): void {
    this.#mood = HONEST;
  }

  changeMood(): void {
    const { prng, memory } = this.#plot;
    const routes = [...new Set(memory.shelves.map(({ route }) => route))];
    const some = new Set(routes.filter(() => prng.chance(1, 4)));
    this.#mood = {
      routes: prng.chance(1, 3) ? undefined : some,
      victims: prng.chance(1, 2) ? EVERYBODY : prng.uint32(),
      replays: prng.pick([10, 30, 100, 100]),
      replaces: prng.pick([0, 0, 5, 50, 100]),
      withholds: prng.pick([0, 0, 0, 0, 100]),
    };
  }

  /** Sends nothing but kinds that it has never sent again, to all peers. Returns false once there are none. */
  catchUp(outlets: Outlets | undefined): boolean {
    if (outlets === undefined) return false;
    const shelves = this.#plot.memory.shelves.filter(({ replays }) => replays === 0);
    for (const shelf of shelves) this.#replay(shelf, this.#peers(outlets, EVERYBODY), outlets);
    return shelves.length > 0;
  }

  step(outlets: Outlets): void {
    const { prng, memory } = this.#plot;
    const { routes, victims, replays } = this.#mood;
    if (replays === 0 || !prng.chance(replays, 100)) return;
    const shelves = memory.shelves.filter(({ route }) => routes?.has(route) ?? true);
    const peers = this.#peers(outlets, victims);
    if (shelves.length === 0 || peers.length === 0) return;
    const [one, other] = [prng.pick(shelves), prng.pick(shelves)];
    const shelf = one.replays <= other.replays ? one : other;
    this.#replay(shelf, prng.chance(1, 2) ? peers : [prng.pick(peers)], outlets);
  }

  /** Returns the frames to send to a peer in place of these true ones. */
  bend(frames: Uint8Array, peer: NodeId, { epoch, self }: Pick<Outlets, 'epoch' | 'self'>): Uint8Array[] {
    const { replaces, withholds, victims } = this.#mood;
    if (replaces + withholds === 0 || !has(victims, peer)) return [frames];
    return envelopesIn(frames, epoch).flatMap((envelope) => {
      const sent = this.instead(envelope);
      return (sent && frameOf(sent === envelope ? sent : signedAs(sent, self, this.#sign))) ?? [];
    });
  }

  /**
   * Returns what the liar says in place of a true message: that message, a variation, or an old one with a field of the true
   * one, such as the id of a request. Undefined means nothing.
   */
  instead(envelope: Envelope): Envelope | undefined {
    const { prng, memory, note } = this.#plot;
    const { routes, replaces, withholds } = this.#mood;
    if (replaces + withholds === 0 || routes?.has(routeOf(envelope)) === false) return envelope;
    if (!prng.chance(replaces, 100)) return prng.chance(withholds, 100) ? undefined : envelope;
    note('lie: in place of a true message');
    const old = memory.donorFor(envelope, envelope.epoch);
    if (old.carrier !== envelope.carrier || prng.chance(1, 2)) return this.#exchanged(envelope);
    const moved = { ...this.#relabelled(old, envelope.epoch), topic: envelope.topic };
    return prng.chance(1, 3) ? moved : this.#exchanged(moved, envelope);
  }

  /** Returns an old answer or a variation of one, for a visitor; undefined if the liar has none or does not lie. */
  oldAnswer(epoch: Epoch): Uint8Array | undefined {
    const { prng, memory } = this.#plot;
    const shelves = memory.shelves.filter(({ route }) => route === 'answer');
    if (shelves.length === 0 || !prng.chance(this.#mood.replays, 200)) return undefined;
    const shelf = prng.pick(shelves);
    shelf.replays += 1;
    return this.#varied(memory.pick(shelf, epoch), epoch).message as Uint8Array;
  }

  #peers({ epoch, self }: Outlets, victims: number): NodeId[] {
    return epoch.committee.ids.filter((id) => id !== self && has(victims, id));
  }

  #replay(shelf: Shelf, peers: readonly NodeId[], outlets: Outlets): void {
    const { prng, memory } = this.#plot;
    const { epoch, self, send, post } = outlets;
    const varied = this.#varied(memory.pick(shelf, epoch), epoch);
    // An answer cannot be sent unasked, except as another kind of message.
    const moved = varied.carrier === 'answer' || prng.chance(1, 6) ? this.#moved(varied) : varied;
    const envelope = prng.chance(1, 2) ? signedAs(moved, self, this.#sign) : moved;
    const isFramed = ['stream', 'agreement', 'channel', 'frame'].includes(envelope.carrier);
    const frame = isFramed ? frameOf(envelope) : undefined;
    const told = (['ordered', 'mark'].includes(envelope.carrier) ? peers.slice(0, 1) : peers).filter(
      (peer) => (isFramed ? frame !== undefined && send(peer, frame) : post(peer, envelope)),
    );
    if (told.length > 0 && (routeOf(envelope) === shelf.route || shelf.route === 'answer'))
      shelf.replays += 1;
  }

  /** Returns an old message for the present epoch: as it was or with that epoch's label, and with up to two other fields. */
  #varied(old: Envelope, epoch: Epoch): Envelope {
    const { prng, note } = this.#plot;
    if (!bytesEqual(old.epoch.digest, epoch.digest)) note('lie: from another epoch');
    let envelope = prng.chance(3, 4) ? this.#relabelled(old, epoch) : { ...old, epoch };
    for (let count = prng.pick([0, 0, 1, 1, 2]); count > 0; count -= 1) envelope = this.#exchanged(envelope);
    return envelope;
  }

  #relabelled(old: Envelope, epoch: Epoch): Envelope {
    if (bytesEqual(old.epoch.digest, epoch.digest)) return { ...old, epoch };
    const digest = toHex(old.epoch.digest);
    const message = relabel(old.message, (name, value) => {
      if (value === digest) return toHex(epoch.digest);
      return name === 'epoch' && value === old.epoch.epoch ? epoch.epoch : undefined;
    });
    return { ...old, message, epoch };
  }

  #exchanged(envelope: Envelope, donor?: Envelope): Envelope {
    const { prng, memory, forger, note } = this.#plot;
    for (let tries = 0; tries < DONORS_MAX; tries += 1) {
      const { message } = donor ?? memory.donorFor(envelope, envelope.epoch);
      const exchanged = exchange(envelope.message, message, prng);
      if (exchanged === undefined) continue;
      note('lie: with an exchanged field');
      return { ...envelope, message: forger.renew(exchanged) };
    }
    return envelope;
  }

  /** Puts bytes under another topic: mostly the same topic of another machine, and otherwise any that carries bytes. */
  #moved(envelope: Envelope): Envelope {
    const { prng, memory, note } = this.#plot;
    if (!(envelope.message instanceof Uint8Array)) return envelope;
    const others = memory.shelves
      .map(({ envelopes }) => prng.pick(envelopes))
      .filter(({ message, carrier }) => message instanceof Uint8Array && carrier !== 'answer')
      .filter(({ carrier, topic }) => carrier !== envelope.carrier || topic !== envelope.topic);
    const siblings = others.filter((other) => routeOf(other) === routeOf(envelope));
    if (others.length === 0) return envelope;
    const { carrier, topic } = prng.pick(siblings.length > 0 && prng.chance(3, 4) ? siblings : others);
    note('lie: under another topic');
    return { ...envelope, carrier, topic };
  }
}

function has(bits: number, id: number): boolean {
  return ((bits >>> id) & 1) === 1;
}
