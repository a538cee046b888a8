import { Committee, type NodeId } from '../../../src/base/committee/committee.ts';
import { Prng } from '../../../src/base/prng.ts';
import {
  type Mark,
  type OrderCheckpoint,
  type OrderCut,
  type OrderOptions,
  TotalOrder,
} from '../../../src/protocol/order/total-order.ts';
import { ORDER_VERSION, type OrderVersion, quirksOf } from '../../../src/protocol/order/versions.ts';
import { type Lie, PLANS } from './plans.ts';

/**
 * The order alone, over streams that are taken for granted: every instance reaches every member, in the order of its stream, after any
 * delay. f members lie in their marks, and say other things in INITIALs than in what is delivered: by chance, or by a plan that they share.
 * Correct members may lose everything and go on from a checkpoint, and the epoch may end at any moment. All of it follows from the seed.
 */
export function playOrder(
  seed: number,
  { sizes = SIZES, make = correctOrder, version = ORDER_VERSION, unanimous }: Play = {},
): Verdict {
  const world = new World(seed, sizes, make, version, unanimous);
  world.run();
  return { wrong: world.judge(), story: world.story, cuts: world.cuts, liars: world.liars };
}

export interface Play {
  /** Default: today's. */
  readonly version?: OrderVersion;
  /** Numbers of members to draw from. */
  readonly sizes?: readonly number[];
  /** A unanimous committee and its liars, in place of drawn ones. Its members go on only from their own checkpoints. */
  readonly unanimous?: { readonly committee: Committee; readonly faulty: readonly NodeId[] };
  /** Makes the order, which may have a bug in it. */
  readonly make?: (options: OrderOptions) => TotalOrder;
}

const SIZES = [4, 5, 6, 7, 10];
const correctOrder = (options: OrderOptions): TotalOrder => new TotalOrder(options);

export interface Verdict {
  /** What is violated; undefined if all is well. */
  readonly wrong: string | undefined;
  readonly story: string;
  readonly cuts: number;
  readonly liars: readonly NodeId[];
}

/** What one instance carries. */
interface Content {
  readonly message: string | undefined;
  readonly mark: Mark | undefined;
}

interface Member {
  readonly id: NodeId;
  readonly lies: boolean;
  order: TotalOrder;
  /** By stream: what was delivered here, as the log keeps it. */
  readonly log: Content[][];
  /** By stream: what arrived before an earlier instance. */
  readonly early: Map<number, Content>[];
  /** All that is ordered here. */
  ordered: string[];
  /** By round: the checkpoint of its cut, and what was ordered by then. */
  readonly checkpoints: Map<number, { readonly text: string; readonly ordered: readonly string[] }>;
  /** Instances of its own stream. */
  said: number;
  /** The last round that it marked. */
  marked: number;
  /** The round whose leader it waits for. */
  waitsIn: number;
}

const STEPS_MAX = 60_000;
const NO_MARK: Lie = { delivered: undefined, heard: undefined };

class World {
  readonly #make: (options: OrderOptions) => TotalOrder;
  readonly #prng: Prng;
  readonly #committee: Committee;
  readonly #members: readonly Member[];
  readonly #events: { readonly at: number; readonly act: () => void }[] = [];
  /** By link: how long a message takes there in the mean. */
  readonly #delays: readonly number[];
  readonly #patience: number;
  readonly #early: boolean;
  readonly #isUnanimous: boolean;
  readonly #silent: boolean;
  /** What the liars have agreed on; undefined: everybody lies by chance. */
  readonly #plan: keyof typeof PLANS | undefined;
  /** Whether leaders propose what is on its way. */
  readonly #expects: boolean;
  readonly #wanted: string[] = [];
  /** By member: all that its stream delivers. */
  readonly #streams: readonly Content[][];
  #now = 0;
  #ended = false;
  #steps = 0;

  constructor(
    seed: number,
    sizes: readonly number[],
    make: (options: OrderOptions) => TotalOrder,
    version: OrderVersion,
    unanimous: Play['unanimous'],
  ) {
    this.#isUnanimous = unanimous !== undefined;
    this.#make = (options) => make({ ...options, version });
    this.#expects = !quirksOf(version).expectsNothing;
    this.#prng = new Prng(seed);
    const n = unanimous?.committee.n ?? this.#prng.pick(sizes);
    this.#committee = unanimous?.committee ?? new Committee(n, Math.floor((n - 1) / 3));
    const liars = new Set<NodeId>(unanimous?.faulty);
    while (liars.size < this.#committee.f) liars.add(this.#prng.pick(this.#committee.ids));
    const slow = this.#prng.below(5);
    this.#delays = Array.from({ length: n * n }, () => (this.#prng.chance(slow, 12) ? 10 : 1));
    this.#patience = this.#prng.chance(1, 2) ? 0 : 8 * this.#real();
    this.#early = this.#prng.chance(2, 3);
    this.#silent = this.#prng.chance(1, 5);
    this.#plan = this.#prng.chance(1, 2) ? this.#prng.pick(Object.keys(PLANS)) : undefined;
    this.#members = this.#committee.ids.map((id) => ({
      id,
      lies: liars.has(id),
      order: this.#orderOf(id),
      log: this.#committee.ids.map(() => []),
      early: this.#committee.ids.map(() => new Map<number, Content>()),
      ordered: [],
      checkpoints: new Map(),
      said: 0,
      marked: 0,
      waitsIn: 0,
    }));
    this.#streams = this.#committee.ids.map(() => []);
    this.#schedule();
  }

  get story(): string {
    const { n, f } = this.#committee;
    const liars = this.liars.map((id) => `p${id}`);
    const how = `${this.#silent ? 'silent' : (this.#plan ?? 'lying')} ${liars.join(', ')}`;
    return `n=${n}, f=${f}, ${how}${this.#ended ? ', the epoch ended' : ''}, ${this.#steps} steps`;
  }

  get liars(): readonly NodeId[] {
    return this.#members.filter(({ lies }) => lies).map(({ id }) => id);
  }

  get cuts(): number {
    return this.#correct[0]?.checkpoints.size ?? 0;
  }

  get #correct(): readonly Member[] {
    return this.#members.filter(({ lies }) => !lies);
  }

  run(): void {
    for (
      let event = this.#events.pop();
      event !== undefined && this.#steps < STEPS_MAX;
      event = this.#events.pop()
    ) {
      this.#now = event.at;
      this.#steps += 1;
      event.act();
    }
    if (!this.#ended) return;
    for (const member of this.#correct)
      this.#note(member, member.order.finish(member.log.map((stream) => stream.length)));
  }

  /** What is wrong: one order, nothing twice, nothing of a correct member lost, equal checkpoints. */
  judge(): string | undefined {
    const [first, ...others] = this.#correct;
    if (first === undefined) return 'nobody is correct';
    for (const member of this.#correct) {
      if (new Set(member.ordered).size !== member.ordered.length)
        return `p${member.id} ordered something twice`;
      const lost = this.#wanted.find((message) => !member.ordered.includes(message));
      if (lost !== undefined) return `p${member.id} never ordered ${lost} (round ${member.order.round})`;
    }
    for (const other of others) {
      const at = other.ordered.findIndex((message, i) => message !== first.ordered[i]);
      if (at >= 0 || other.ordered.length !== first.ordered.length)
        return `place ${at} is ${first.ordered[at]} at p${first.id} and ${other.ordered[at]} at p${other.id}`;
      for (const [round, { text }] of other.checkpoints) {
        const here = first.checkpoints.get(round);
        if (here !== undefined && here.text !== text) return `different checkpoints of round ${round}`;
      }
    }
    return undefined;
  }

  #schedule(): void {
    const span = this.#prng.chance(1, 2) ? 20 : 120;
    for (const member of this.#members) {
      if (member.lies && this.#silent) continue;
      const messages = 1 + this.#prng.below(8);
      for (let i = 0; i < messages; i += 1) {
        this.#later(this.#real() * span, () => {
          if (this.#ended) return;
          const message = `p${member.id}.${i}`;
          if (!member.lies) this.#wanted.push(message);
          if (member.lies && this.#expects && this.#prng.chance(1, 3)) this.#pretend(member);
          const joins = member.order.awaits(true) === member.id;
          this.#say(member, message, joins ? this.#lieOf(member) : NO_MARK);
        });
      }
    }
    const losses = this.#prng.chance(2, 5) ? 2 : 0;
    for (let i = 0; i < losses; i += 1) this.#later(this.#real() * span * 1.5, () => this.#lose());
    if (this.#prng.chance(3, 10)) this.#later(this.#real() * span * 1.5, () => (this.#ended = true));
  }

  #orderOf(self: NodeId, from?: OrderCheckpoint): TotalOrder {
    const options = { committee: this.#committee, self, early: this.#early, checkpointRounds: 1 };
    return this.#make(from === undefined ? options : { ...options, from });
  }

  /** Latest first, so that the next one is at the end. */
  #later(delay: number, act: () => void): void {
    const at = this.#now + delay;
    let place = this.#events.length;
    while (place > 0 && (this.#events[place - 1]?.at ?? 0) <= at) place -= 1;
    this.#events.splice(place, 0, { at, act });
  }

  #real(): number {
    return this.#prng.below(1_000_000) / 1_000_000;
  }

  #delay(from: NodeId, to: NodeId): number {
    const mean = this.#delays[from * this.#committee.n + to] ?? 1;
    return mean * (0.3 + this.#real()) + (this.#prng.chance(1, 10) ? 12 * this.#real() : 0);
  }

  /** Opens the next instance of this member's stream. */
  #say(speaker: Member, message: string | undefined, { delivered: mark, heard: told }: Lie): void {
    const content = { message, mark };
    speaker.said += 1;
    const instance = speaker.said;
    this.#streams[speaker.id]?.push(content);
    for (const member of this.#members) {
      const bends = speaker.lies && this.#plan === undefined && this.#prng.chance(1, 3);
      const heard = bends && told !== undefined ? this.#bend(told) : told;
      const hears = member === speaker ? 0 : this.#delay(speaker.id, member.id);
      const delivered = hears + this.#delay(member.id, speaker.id);
      if (heard !== undefined || this.#expects)
        this.#later(hears, () => {
          this.#note(member, member.order.hear(speaker.id, instance, heard, message !== undefined));
          this.#feed(member);
          this.#step(member);
        });
      this.#later(delivered, () => {
        if (instance > (member.log[speaker.id]?.length ?? 0))
          member.early[speaker.id]?.set(instance, content);
        this.#deliver(member, speaker.id);
        this.#step(member);
      });
    }
  }

  /** A liar sends the INITIAL of an instance to some members, and another one, or none, to the rest. */
  #pretend(liar: Member): void {
    for (const member of this.#members)
      if (member !== liar && this.#prng.chance(1, 2))
        this.#later(this.#delay(liar.id, member.id), () => {
          const next = member.order.next(liar.id);
          this.#note(member, member.order.hear(liar.id, next, undefined, true));
          this.#step(member);
        });
  }

  /** Delivers what has come of a stream in order, and lets the order have what it takes. */
  #deliver(member: Member, sender: NodeId): void {
    const [log, early] = [member.log[sender] ?? [], member.early[sender]];
    for (let next = early?.get(log.length + 1); next !== undefined; next = early?.get(log.length + 1)) {
      early?.delete(log.length + 1);
      log.push(next);
    }
    this.#feed(member);
  }

  /** Streams that were blocked go on from the log. */
  #feed(member: Member): void {
    const { order } = member;
    for (let moved = true; moved; ) {
      moved = false;
      for (const sender of this.#committee.ids) {
        const instance = order.next(sender);
        const content = order.isBlocked(sender) ? undefined : member.log[sender]?.[instance - 1];
        if (content === undefined) continue;
        this.#note(member, order.deliver(sender, instance, content.mark, content.message !== undefined));
        moved = true;
      }
    }
  }

  #note(member: Member, cuts: readonly OrderCut[]): void {
    for (const { round, segments, checkpoint } of cuts) {
      for (const { sender, from, until } of segments)
        for (const { message } of member.log[sender]?.slice(from - 1, until - 1) ?? [])
          if (message !== undefined) member.ordered.push(message);
      if (checkpoint !== undefined)
        member.checkpoints.set(round, { text: JSON.stringify(checkpoint), ordered: [...member.ordered] });
    }
  }

  /** Marks the round when it is time to. */
  #step(member: Member): void {
    const awaited = member.order.awaits();
    if (this.#ended || awaited === undefined || (this.#silent && member.lies)) return;
    if (awaited === member.id) {
      this.#say(member, undefined, this.#lieOf(member));
      return;
    }
    const { round } = member.order;
    if (member.waitsIn === round) return;
    member.waitsIn = round;
    const failed = round - member.order.decided.round - 1 - 2 * this.#committee.f;
    this.#later(this.#real() * this.#patience + (failed > 0 ? 2 ** Math.min(failed, 8) : 0), () => {
      if (member.waitsIn === round) member.waitsIn = 0;
      if (this.#ended || member.order.round !== round || member.order.awaits() === undefined) return;
      this.#say(member, undefined, this.#lieOf(member));
    });
  }

  /** The mark of a round: the truth, if this member is correct. */
  #lieOf(member: Member): Lie {
    const mark = member.order.mark();
    member.marked = mark.round;
    if (!member.lies) return { delivered: mark, heard: mark };
    const plan = this.#plan === undefined ? undefined : PLANS[this.#plan];
    if (plan === undefined) {
      const delivered = this.#anyMark(member, mark);
      return { delivered, heard: delivered };
    }
    return plan({
      committee: this.#committee,
      prng: this.#prng,
      self: member.id,
      mark,
      liars: new Set(this.liars),
      leader: (round) => member.order.leader(round),
      marksOf: (round) =>
        member.log.map((stream) => {
          const at = stream.findIndex((content) => content.mark?.round === round);
          const found = stream[at]?.mark;
          return found === undefined ? undefined : { at: at + 1, mark: found };
        }),
    });
  }

  /** It expects what nobody has sent, or hides what it does expect. */
  #expectAnything(mark: Mark): Mark {
    const expected = mark.seen.map((instance) => instance + this.#prng.pick([0, 0, 1, 2, 999]));
    return this.#prng.chance(1, 2) ? { ...mark, expected } : { round: mark.round, seen: mark.seen };
  }

  #anyMark(member: Member, mark: Mark): Mark | undefined {
    if (this.#expects && this.#prng.chance(1, 4)) return this.#expectAnything(mark);
    if (this.#prng.chance(1, 7)) return undefined;
    if (this.#prng.chance(1, 100)) return { ...mark, seen: mark.seen.map((instance) => instance + 999) };
    if (member.order.leader(mark.round) === member.id && this.#prng.chance(1, 2)) return this.#forget(mark);
    return this.#prng.chance(2, 3) ? this.#bend(mark) : mark;
  }

  /** Another round, or less seen than it was. */
  #bend({ round, seen }: Mark): Mark {
    const less = seen.map((instance) =>
      Math.max(0, instance - (this.#prng.chance(1, 2) ? this.#prng.below(6) : 0)),
    );
    return { round: Math.max(1, round + this.#prng.below(4) - 1), seen: less };
  }

  /** A leader that leaves out some streams from where they were a while ago. */
  #forget({ round, seen }: Mark): Mark {
    return {
      round,
      seen: seen.map((instance) => (this.#prng.chance(1, 3) ? Math.max(0, instance - 2) : instance)),
    };
  }

  /** A correct member loses its log and goes on from a checkpoint that f+1 others have alike: the newest one, or any. */
  #lose(): void {
    const member = this.#prng.pick(this.#correct);
    const others = this.#isUnanimous ? [member] : this.#members.filter((other) => other !== member);
    const rounds = [...new Set(others.flatMap(({ checkpoints }) => [...checkpoints.keys()]))].sort(
      (a, b) => b - a,
    );
    if (this.#prng.chance(1, 2)) rounds.splice(0, this.#prng.below(rounds.length + 1));
    for (const round of rounds) {
      const texts = others.flatMap(({ checkpoints }) => checkpoints.get(round)?.text ?? []);
      const agreed = texts.find((text) => texts.filter((one) => one === text).length > this.#committee.f);
      const giver = others.find((one) => !one.lies && one.checkpoints.get(round)?.text === agreed);
      const ordered = giver?.checkpoints.get(round)?.ordered;
      if (agreed === undefined || ordered === undefined) continue;
      const checkpoint: OrderCheckpoint = JSON.parse(agreed);
      // What is behind the cut comes by the streams; what is before it is known to be ordered.
      for (const [sender, last] of checkpoint.cut.entries()) {
        const log = member.log[sender] ?? [];
        for (let at = log.length; at < last; at += 1) {
          log.push(this.#streams[sender]?.[at] ?? { message: undefined, mark: undefined });
          member.early[sender]?.delete(at + 1);
        }
        for (const [at, content] of log.splice(last).entries()) {
          member.early[sender]?.set(last + at + 1, content);
          this.#later(this.#real() * 10, () => {
            this.#deliver(member, this.#committee.member(sender));
            this.#step(member);
          });
        }
      }
      member.order = this.#orderOf(member.id, checkpoint);
      // Its own marks stand in its own stream: it says none twice.
      member.order.marked(member.marked);
      member.ordered = [...ordered];
      member.waitsIn = 0;
      this.#feed(member);
      this.#step(member);
      return;
    }
  }
}
