import type { OrderView } from '../../api/index.ts';
import { type CodedMessage, type EncodedMark, markOf, markPayloadBytesMax } from '../../codec/index.ts';
import type { NodeId } from '../../committee/index.ts';
import type { Sha256 } from '../../crypto/index.ts';
import type { Member, MemberEffect } from '../../member/index.ts';
import { type Mark, type OrderCheckpoint, type OrderCut, TotalOrder } from '../../order/index.ts';
import type { Store, StoreMemory } from '../../store/index.ts';
import { type Coroutine, parked, resultOf, run, wait } from '../coroutine.ts';
import { Checkpoints, type OrderedCheckpoint, type OrderedCluster } from './checkpoints.ts';
import { type DeferredMark, DeferredMarks } from './deferred-marks.ts';
import type { OrderedInstance, OrderLog } from './order-log.ts';

type Delivered = Extract<MemberEffect, { readonly kind: 'deliver' }>;

/** How long a connected leader may take, in ticks of 50 ms. Doubles while rounds pass without a decision. */
const PATIENCE_TICKS = 10;
const PATIENCE_DOUBLINGS_MAX = 8;
/** How long an instance may take that a leader expects: usually it is here before the leader's mark. */
const EXPECTED_TICKS = 2;
/** Instances of one stream that wait in memory for what their marks name; more are read again from the log. */
const WAITING_MAX = 4_096;
const WHILE_RESTORING = 512;
/** Windows of own instances that may wait for a place: if the order is stalled, so does `broadcast`. */
const UNORDERED_WINDOWS = 16;
/** A store in memory holds its index for the order: this many windows a member, far more than may wait for a place. */
const HELD_WINDOWS = 16 * UNORDERED_WINDOWS;
/** A member votes for no mark that is further ahead of its own round: so none blocks its stream for longer. */
const AHEAD_ROUNDS = 8;
/** So many unordered instances of a stream start a round, even without messages: logs keep all that is unordered. */
const IDLE_INSTANCES_MAX = 32;
/** So do this many turns in which agreements wrote to the log, behind the marks that follow the last cut. */
const IDLE_WRITES_MAX = 256;

/** An instance as the order takes it. */
interface OrderInput {
  readonly instance: number;
  readonly mark: EncodedMark | undefined;
  readonly messages: boolean;
}

/** A cut as the store has it: its instances with messages, and by sender of any the number after its last message. */
interface StoredCut {
  readonly cut: OrderCut;
  readonly placed: readonly OrderedInstance[];
  readonly nextSeqs: ReadonlyMap<NodeId, number>;
}

interface JoinState {
  /** Cuts that cannot be placed yet, and how many messages there are up to each, by its round. */
  readonly cuts: { readonly placed: readonly OrderedInstance[]; readonly floor: number }[];
  readonly counts: Map<number, number>;
  /** By member: how many messages it says were ordered before this epoch's first one. */
  readonly claims: Map<NodeId, number>;
}

/** What follows from a turn for the places of messages. It happens once the turn is durable. */
interface Step {
  /** In which turn it was computed. */
  readonly turn: number;
  readonly cuts: readonly OrderCut[];
  /** Where the order continues behind these cuts. */
  readonly checkpoint?: OrderCheckpoint;
  /** Of a member that says how many messages were ordered by then. */
  readonly claim?: { readonly sender: NodeId; readonly mark: EncodedMark };
}

export interface OrdererOptions {
  readonly cluster: OrderedCluster;
  readonly self: NodeId;
  readonly member: Pick<Member, 'mark' | 'pending' | 'closeFrom' | 'isEnding'>;
  /** Of this epoch. */
  readonly store: Pick<
    Store,
    | 'entry'
    | 'payload'
    | 'find'
    | 'messagesBefore'
    | 'messageCount'
    | 'deliveredCount'
    | 'firstInstance'
    | 'holdIndex'
  >;
  /** Of the previous incarnation. */
  readonly memory: Pick<StoreMemory, 'streams' | 'open'>;
  readonly log: OrderLog;
  readonly sha256: Sha256;
  /** Runs it after the present turn of the member. Default: when the microtask queue comes to it. */
  readonly soon?: (run: () => void) => void;
  /** Called for each cut that comes behind that of round `after`; after a restart of some once more. */
  readonly onCut?: ((after: number, cut: OrderCut) => void) | undefined;
  /** Sends a frame about checkpoints to a peer. */
  readonly send: (peer: NodeId, frame: Uint8Array) => void;
  /** The messages of `sender` from `fromSeq` up to before `nextSeq` are ordered. `open` calls it for those that it orders again. */
  readonly onOrdered: (sender: NodeId, fromSeq: number, nextSeq: number) => void;
  /** The orderer has found work outside a turn, and needs one: call `Driver.wake`. `open` never calls it. */
  readonly onWork: () => void;
  /** Reading the log or saving the order has failed. */
  readonly onError: (error: unknown) => void;
}

/**
 * Puts what one epoch delivers into the order: takes it in, in the order of the streams, sends this member's marks, and notes
 * which place each message gets. `TotalOrder` decides; this class feeds it.
 *
 * It is part of the node's turns: what a turn delivers can be in the mark that leaves with the same sync. Messages get their
 * places once the turn is durable.
 */
export class Orderer {
  readonly #options: OrdererOptions;
  readonly #checkpoints: Checkpoints;
  readonly #deferred: DeferredMarks;
  #order: TotalOrder;
  readonly #streams: { waiting: OrderInput[]; fed: number; last: number; nextSeq: number }[];
  /** By sender: the round of the last mark that was handed to the order. */
  readonly #marked = new Map<NodeId, number>();
  readonly #up = new Set<NodeId>();
  #ticks = 0;
  /** Since when something is not ordered, and since when the leader of which round is waited for. */
  #pendingSince: number | undefined;
  #awaited: { readonly round: number; readonly member: NodeId; readonly tick: number } | undefined;
  #isReading = false;
  readonly #afterReading: (() => void)[] = [];
  /** Of a member that joined, until it knows how many messages were ordered before it. */
  #joining: JoinState | undefined;
  /** By sender with skipped messages: the instance after them. The order resumes at a cut beyond it. */
  readonly #skipped = new Map<NodeId, number>();
  /** Where the others say that it resumes, and the turn that has to be durable first. */
  #agreed: { readonly turn: number; readonly at: OrderedCheckpoint } | undefined;
  #over = false;
  /** The last own instance with messages. */
  #sent = 0;
  /** The last round that this member is known to have marked. */
  #said = 0;
  /** The last own instance that was delivered before the start: until it is taken in, `#said` may be too low. */
  readonly #restoredUntil: number;
  /** Turns since the last cut in which agreements wrote to the log. */
  #idleWrites = 0;
  /** Turns so far, and those of them that are durable. */
  #turns = 0;
  #durableTurns = 0;
  /** What is decided and not durable. */
  #steps: Step[] = [];
  /** Right after the last cut whose messages have their places. */
  #placed: OrderCheckpoint;

  private constructor(options: OrdererOptions) {
    const { cluster, self, store, log, memory } = options;
    this.#options = options;
    this.#checkpoints = new Checkpoints(cluster, options.sha256, options.send);
    this.#deferred = new DeferredMarks(cluster.limits.window);
    const state = log.state?.epoch === cluster.epoch ? log.state : undefined;
    this.#over = state?.over === true;
    if (!log.begun) this.#joining = { cuts: [], counts: new Map([[0, 0]]), claims: new Map() };
    const from = state?.checkpoint;
    this.#order = orderOf(cluster, self, from);
    this.#placed = from ?? this.#order.checkpoint();
    this.#streams = memory.streams.map(({ base }, sender) => {
      const fed = from?.cut[sender] ?? 0;
      const before = store.messagesBefore(cluster.committee.member(sender), fed + 1) ?? 0;
      return { waiting: [], fed, last: base - 1, nextSeq: before + 1 };
    });
    this.#restoredUntil = this.#streams[self]?.last ?? 0;
    const heldMax = HELD_WINDOWS * cluster.limits.window * cluster.committee.n;
    store.holdIndex?.((sender) => (this.#placed.cut[sender] ?? 0) + 1, heldMax);
  }

  /** Goes on where the log says: takes in again what was delivered since. */
  static open(options: OrdererOptions): Orderer | Promise<Orderer> {
    return resultOf(Orderer.#open(options));
  }

  static *#open(options: OrdererOptions): Coroutine<Orderer> {
    const orderer = new Orderer(options);
    const { self, cluster, memory } = options;
    for (const { sender, said } of memory.open)
      for (const message of sender === self ? said : [])
        if (message.kind === 'initial') orderer.#remember(markFor(cluster, message.payload));
    yield* orderer.#catchUp();
    orderer.#placeAll();
    orderer.#bound();
    return orderer;
  }

  /** The next instance of a stream is delivered in this turn. */
  take({ sender, instance, payload, count }: Delivered): void {
    const stream = this.#streams[sender];
    if (stream === undefined || this.#over) return;
    const isNext = instance === stream.fed + stream.waiting.length + 1;
    stream.last = instance;
    // Else it is read from the log when its turn comes.
    if (isNext && stream.waiting.length < WAITING_MAX) {
      const mark = count === 0 ? markFor(this.#options.cluster, payload) : undefined;
      stream.waiting.push({ instance, mark, messages: count > 0 });
    }
    this.#feed();
  }

  /**
   * Whether the member may handle what a sender says in its own instance. A mark of a far round would block that stream, and keep
   * all logs from dropping anything: it is held back, and `admitted` returns it in time.
   */
  admits(sender: NodeId, instance: number, body: CodedMessage): boolean {
    const { cluster } = this.#options;
    // Shards would hide a mark until it is decided. No correct member makes them of so short a payload.
    if (body.kind === 'shard') return body.length > markPayloadBytesMax(cluster.committee.n);
    if (body.kind !== 'initial') return true;
    const round = markFor(cluster, body.payload)?.round;
    if (round === undefined || round <= this.#roundMax) return true;
    this.#deferred.add({ sender, instance, round, payload: body.payload });
    return false;
  }

  /** The marks that were held back, and which the member has to handle now. */
  admitted(): readonly DeferredMark[] {
    return this.#deferred.take(this.#roundMax);
  }

  /** Whether to call `admitted`. */
  get hasAdmitted(): boolean {
    return this.#deferred.isDue(this.#roundMax);
  }

  /** After a skip, or with streams given up, this member may never reach the round of the others, who still need its votes. */
  get #roundMax(): number {
    const mayStall = this.#over || this.#skipped.size > 0 || this.#options.member.isEnding;
    return mayStall ? Number.POSITIVE_INFINITY : this.#order.round + AHEAD_ROUNDS;
  }

  /** The INITIAL of an instance came from its sender, or is this member's own. */
  hear(sender: NodeId, instance: number, payload: Uint8Array): void {
    if (this.#over) return;
    const mark = markFor(this.#options.cluster, payload);
    if (mark === undefined && sender === this.#options.self) this.#sent = instance;
    const cuts = this.#order.hear(sender, instance, mark, mark === undefined);
    this.#decided(cuts);
    // Streams may have waited for this.
    if (cuts.length > 0) this.#feed();
  }

  /** Agreements wrote to the log in this turn. */
  logGrew(): void {
    this.#idleWrites += 1;
  }

  /** A turn is computed, and will be written to the log. */
  computed(): void {
    this.#turns += 1;
  }

  /** The oldest turn that was not durable is: messages get the places that follow from it. */
  durable(): void {
    this.#durableTurns += 1;
    while (this.#steps[0] !== undefined && this.#steps[0].turn <= this.#durableTurns) this.#step();
    this.#continueIfDurable();
  }

  /** Messages of this sender before `instance` are missing here for good: their places, and all after them, the others have to tell. */
  skip(sender: NodeId, instance: number): void {
    this.#skipped.set(sender, Math.max(instance, this.#skipped.get(sender) ?? 0));
  }

  /** A frame about checkpoints came from a peer. */
  frame(from: NodeId, body: Uint8Array): void {
    const agreed = this.#checkpoints.take(from, body, this.#ticks, () => this.#now());
    if (this.#skipped.size === 0) return;
    const [first] = agreed.filter((one) => this.#isUsable(one)).sort((a, b) => a.ordered - b.ordered);
    if (first !== undefined) this.#agreed ??= { turn: this.#turns, at: first };
    this.#continueIfDurable();
  }

  #isUsable({ checkpoint: { round, cut } }: OrderedCheckpoint): boolean {
    const isBeyond = [...this.#skipped].every(([sender, instance]) => (cut[sender] ?? 0) >= instance - 1);
    // Else messages would arrive later that are ordered already.
    const isHere = this.#streams.every(({ last }, sender) => {
      const skipped = this.#skipped.get(this.#options.cluster.committee.member(sender)) ?? 1;
      return (cut[sender] ?? 0) <= Math.max(last, skipped - 1);
    });
    return isBeyond && isHere && round >= this.#order.decided.round;
  }

  /** The order has a file of its own: after a crash it must not be ahead of the skips and deliveries in the log. */
  #continueIfDurable(): void {
    if (this.#agreed === undefined || this.#agreed.turn > this.#durableTurns) return;
    const { at } = this.#agreed;
    this.#agreed = undefined;
    // More may have been skipped meanwhile.
    if (this.#isUsable(at)) this.#continueAt(at);
  }

  /** Continues right after a cut of the others: what they ordered before it has no place here. */
  #continueAt({ ordered, checkpoint }: OrderedCheckpoint): void {
    const { cluster, self, log, store } = this.#options;
    this.#order = orderOf(cluster, self, checkpoint);
    // It marked earlier rounds, and says nothing about them again.
    this.#order.marked(this.#said);
    for (const [sender, stream] of this.#streams.entries()) {
      const fed = checkpoint.cut[sender] ?? 0;
      const before = store.messagesBefore(cluster.committee.member(sender), fed + 1);
      const nextSeq = before === undefined ? stream.nextSeq : before + 1;
      this.#streams[sender] = { waiting: [], fed, last: stream.last, nextSeq };
    }
    this.#skipped.clear();
    this.#steps = [];
    this.#placed = checkpoint;
    this.#joining = undefined;
    log.begin(ordered);
    for (const [sender, { nextSeq }] of this.#streams.entries())
      this.#options.onOrdered(cluster.committee.member(sender), 0, nextSeq);
    this.#feed();
    void this.save();
  }

  /** Undefined while this member does not know how many messages were ordered before it joined. */
  #now(): OrderedCheckpoint | undefined {
    const { log } = this.#options;
    return log.begun ? { ordered: log.length, checkpoint: this.#placed } : undefined;
  }

  linkUp(peer: NodeId): void {
    this.#up.add(peer);
  }

  linkDown(peer: NodeId): void {
    this.#up.delete(peer);
  }

  /** Fifty milliseconds have passed. */
  tick(): void {
    this.#ticks += 1;
    if (this.#skipped.size > 0) this.#checkpoints.ask(this.#up, this.#ticks);
  }

  /** Whether `speak` has something to say. */
  get isDue(): boolean {
    // What it has seen of the others would be wrong.
    if (this.#over || this.#skipped.size > 0) return false;
    const { member, self } = this.#options;
    if ((this.#streams[self]?.fed ?? 0) < this.#restoredUntil) return false;
    // A mark covers all that this member has sent, whether it is delivered yet or not.
    const isSpeaking = member.pending.messages > 0 || this.#sent >= this.#order.next(self);
    const awaited = this.#order.awaits(isSpeaking || this.#hasBacklog);
    if (awaited === undefined || awaited === self || !this.#up.has(awaited)) return awaited !== undefined;
    const patience = awaited === this.#order.leader(this.#order.round) ? this.#patience : EXPECTED_TICKS;
    return this.#ticks - this.#waitsSince(awaited) >= patience;
  }

  /** Whether unordered instances hold back much of the log, and a few rounds would order them. */
  get #hasBacklog(): boolean {
    const { round, decided } = this.#order;
    const enough = this.#idleWrites < IDLE_WRITES_MAX ? IDLE_INSTANCES_MAX : 1;
    return this.#options.cluster.committee.ids.some((sender) => {
      if ((this.#streams[sender]?.last ?? 0) - (decided.cut[sender] ?? 0) < enough) return false;
      return !this.#order.isBlocked(sender) || (this.#marked.get(sender) ?? 0) <= round + AHEAD_ROUNDS;
    });
  }

  /** Says this member's mark, if one is due: it leaves with the turn that ends now. */
  speak(): void {
    if (!this.isDue) return;
    const { member, log } = this.#options;
    const ordered = log.begun ? log.length : undefined;
    const mark = this.#order.mark();
    this.#remember(mark);
    member.mark({ ...mark, decided: this.#placed.round, ordered });
  }

  /** How far the log may let go of this stream: what is ordered after the last durable state is needed to continue from there. */
  settled(sender: NodeId): number {
    const { log, cluster } = this.#options;
    if (this.#over) return Number.POSITIVE_INFINITY;
    return log.state?.epoch === cluster.epoch ? (log.state.checkpoint.cut[sender] ?? 0) + 1 : 1;
  }

  /** Makes durable how far the order is. Never rejects. */
  async save(): Promise<void> {
    const { cluster, log } = this.#options;
    if (this.#over || !log.begun) return;
    const round = log.state?.epoch === cluster.epoch ? log.state.checkpoint.round : 0;
    if (log.state?.ordered === log.length && round === this.#placed.round) return;
    await this.#write(false).catch(this.#options.onError);
  }

  /** The epoch is over: all that its streams delivered is ordered, and the next one continues from there. */
  async finish(): Promise<void> {
    if (this.#over) return;
    await resultOf(this.#catchUp());
    this.#placeAll();
    const { log } = this.#options;
    // In the next epoch it learns how far the order is, as one that joins.
    if (this.#skipped.size > 0) log.begin(undefined);
    else {
      const total = log.begun ? log.length + this.#waiting() : undefined;
      this.#decided(this.#order.finish(this.#streams.map(({ last }) => last)));
      this.#placeAll();
      // The others may have forgotten the same. The last cut takes all that waits, so its end is known without them.
      if (this.#skipped.size > 0) log.begin(total);
    }
    await this.#write(true);
    this.#over = true;
  }

  view(): OrderView {
    const { cluster, log, self } = this.#options;
    const { round, decided } = this.#order;
    const waiting = this.#over ? 0 : this.#waiting();
    const nameOf = (id: NodeId): string => cluster.member(id).name;
    const reasons: string[] = [];
    if (this.#skipped.size > 0) {
      const names = [...this.#skipped.keys()].map(nameOf).join(', ');
      reasons.push(
        `messages of ${names} were skipped here: waiting for f+1 members to report where the order continues`,
      );
    }
    if (this.#joining !== undefined)
      reasons.push(
        'waits to learn from f+1 members how many messages were ordered before this member joined',
      );
    const awaited = waiting === 0 ? undefined : this.#order.awaits();
    if (awaited !== undefined && awaited !== self)
      reasons.push(
        awaited === this.#order.leader(round)
          ? `waiting for ${nameOf(awaited)}, the leader of round ${round}`
          : `waiting for a message of ${nameOf(awaited)} that the leader of round ${round} expects`,
      );
    else if (waiting > 0) {
      const missing = this.#order.unmarked().map(nameOf);
      if (missing.length > 0) reasons.push(`round ${round} lacks the marks of ${missing.join(', ')}`);
    }
    for (const sender of cluster.committee.ids) {
      if (!this.#order.isBlocked(sender)) continue;
      const by = this.#order.blockedBy(sender);
      reasons.push(
        by === undefined
          ? `${nameOf(sender)} is blocked by its mark of a round that has not begun here`
          : `${nameOf(sender)} names instance ${by.instance} of ${nameOf(by.sender)}, which is not here`,
      );
    }
    const sinceMs = this.#pendingSince === undefined ? 0 : (this.#ticks - this.#pendingSince) * 50;
    return {
      round,
      decided: decided.round,
      ordered: log.length,
      waiting,
      reasons,
      waitingMs: waiting === 0 ? 0 : sinceMs,
      first: log.begun ? log.first : undefined,
    };
  }

  /** Whether sender#seq has a place. */
  isOrdered(sender: NodeId, seq: number): boolean {
    return this.#joining === undefined && seq < (this.#streams[sender]?.nextSeq ?? 0);
  }

  #waiting(): number {
    const { store, cluster } = this.#options;
    let waiting = 0;
    for (const sender of cluster.committee.ids) {
      waiting += Math.max(0, store.messageCount(sender) + 1 - (this.#streams[sender]?.nextSeq ?? 1));
    }
    return waiting;
  }

  /** Since which tick this member is waited for. */
  #waitsSince(member: NodeId): number {
    const { round } = this.#order;
    if (this.#awaited?.round !== round || this.#awaited.member !== member)
      this.#awaited = { round, member, tick: this.#ticks };
    return this.#awaited.tick;
  }

  /** Counts completed rounds only: an outage completes none, so the wait is not long after it. */
  get #patience(): number {
    const passed = this.#order.round - this.#order.decided.round - 1;
    const doublings = Math.floor(passed / this.#options.cluster.committee.quorums.deliver);
    return PATIENCE_TICKS * 2 ** Math.min(doublings, PATIENCE_DOUBLINGS_MAX);
  }

  /** Hands over what waits, as far as no stream is blocked: each that moves may unblock others. */
  #feed(): void {
    if (this.#skipped.size > 0) return;
    for (let moved = true; moved; ) {
      moved = false;
      for (const sender of this.#options.cluster.committee.ids) {
        const stream = this.#streams[sender];
        if (stream === undefined) continue;
        while (stream.waiting.length > 0 && !this.#order.isBlocked(sender)) {
          const next = stream.waiting.shift();
          if (next === undefined) break;
          stream.fed = next.instance;
          if (next.mark !== undefined) this.#note(sender, next.mark);
          this.#decided(this.#order.deliver(sender, next.instance, next.mark, next.messages));
          moved = true;
        }
        if (this.#lacks(sender)) this.#readSoon();
      }
    }
    this.#pendingSince = this.#order.pending ? (this.#pendingSince ?? this.#ticks) : undefined;
  }

  /** A mark is about to be handed to the order. */
  #note(sender: NodeId, mark: EncodedMark): void {
    this.#marked.set(sender, mark.round);
    if (sender === this.#options.self) this.#remember(mark);
    if (this.#joining !== undefined && mark.ordered !== undefined)
      this.#steps.push({ turn: this.#turns + 1, cuts: [], claim: { sender, mark } });
  }

  /** Whether something of this stream has to be read again from the log now. */
  #lacks(sender: NodeId): boolean {
    const stream = this.#streams[sender];
    if (stream === undefined || stream.waiting.length > 0) return false;
    return stream.fed < stream.last && !this.#order.isBlocked(sender);
  }

  /** Takes in all that is delivered and not taken in, as far as that can be. */
  *#catchUp(): Coroutine<void> {
    while (this.#isReading) yield* parked((go) => void this.#afterReading.push(go));
    this.#isReading = true;
    try {
      for (let before = -1, fed = this.#fed; fed !== before; before = fed, fed = this.#fed) {
        yield* this.#readSome();
        this.#feed();
      }
    } finally {
      this.#isReading = false;
    }
  }

  /** Not before what this turn delivers is in the index. */
  #readSoon(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    const { soon = inMicrotask } = this.#options;
    const ended = (): void => {
      this.#isReading = false;
      for (const go of this.#afterReading.splice(0)) go();
    };
    soon(() =>
      run(
        this.#readSome(),
        () => {
          ended();
          this.#feed();
          if (this.#steps.length > 0 || this.isDue || this.hasAdmitted) this.#options.onWork();
        },
        (error) => {
          ended();
          this.#options.onError(error);
        },
      ),
    );
  }

  get #fed(): number {
    return this.#streams.reduce((sum, { fed }) => sum + fed, 0);
  }

  *#readSome(): Coroutine<void> {
    const { store, cluster } = this.#options;
    for (const sender of cluster.committee.ids) {
      const stream = this.#streams[sender];
      if (stream === undefined || !this.#lacks(sender)) continue;
      const until = Math.min(stream.last, stream.fed + WHILE_RESTORING);
      for (let instance = stream.fed + 1; instance <= until; instance += 1) {
        const entry = store.entry(sender, instance);
        if (entry === undefined) {
          this.skip(sender, this.#nextKept(sender, instance, stream.last));
          break;
        }
        const payload = entry.count === 0 ? yield* wait(store.payload(entry.digest)) : undefined;
        // Meanwhile the order may have continued at another place.
        if (this.#streams[sender] !== stream) break;
        if (entry.count === 0 && payload === undefined) {
          // It may have been a mark, which the others count.
          this.skip(sender, Math.max(instance + 1, store.firstInstance(sender)));
          break;
        }
        const mark = payload && markFor(cluster, payload);
        stream.waiting.push({ instance, mark, messages: entry.count > 0 });
      }
    }
  }

  /** After a restart the log alone knows what was skipped. */
  #nextKept(sender: NodeId, from: number, last: number): number {
    let instance = from;
    while (instance <= last && this.#options.store.entry(sender, instance) === undefined) instance += 1;
    return instance;
  }

  #remember(mark: Mark | undefined): void {
    this.#said = Math.max(this.#said, mark?.round ?? 0);
    this.#order.marked(this.#said);
  }

  /** A member that joined learns from f+1 others, a correct one among them, how many messages were ordered before it. */
  #learn(sender: NodeId, mark: EncodedMark): void {
    const before = this.#joining?.counts.get(mark.decided);
    if (this.#joining === undefined || mark.ordered === undefined || before === undefined) return;
    const { claims, cuts } = this.#joining;
    const claim = mark.ordered - before;
    claims.set(sender, claim);
    const { cluster, log } = this.#options;
    const alike = [...claims.values()].filter((other) => other === claim).length;
    if (claim < 0 || alike < cluster.committee.quorums.adopt) return;
    log.begin(claim);
    this.#joining = undefined;
    for (const { placed, floor } of cuts) log.place(placed, floor);
    for (const [id, { nextSeq }] of this.#streams.entries())
      this.#options.onOrdered(cluster.committee.member(id), 0, nextSeq);
  }

  #decided(cuts: readonly OrderCut[]): void {
    if (cuts.length === 0) return;
    this.#idleWrites = 0;
    this.#steps.push({ turn: this.#turns + 1, cuts, checkpoint: this.#order.checkpoint() });
  }

  /** All that was delivered is durable. */
  #placeAll(): void {
    while (this.#steps.length > 0) this.#step();
  }

  #step(): void {
    const step = this.#steps.shift();
    if (step?.claim !== undefined) this.#learn(step.claim.sender, step.claim.mark);
    // With a skip the store forgets the earlier instances of that stream: without them, all later places would be too low.
    if (step?.checkpoint === undefined || this.#skipped.size > 0) return;
    // All or none: the number of places has to fit the checkpoint.
    const cuts = step.cuts.map((cut) => this.#lookUp(cut));
    if (!cuts.every((cut) => cut !== undefined)) return;
    this.#place(cuts);
    this.#placed = step.checkpoint;
  }

  /** Undefined if the store has forgotten one of its instances: that counts as a skip. */
  #lookUp(cut: OrderCut): StoredCut | undefined {
    const { store } = this.#options;
    const placed: OrderedInstance[] = [];
    const nextSeqs = new Map<NodeId, number>();
    for (const { sender, from, until } of cut.segments) {
      for (let instance = from; instance < until; instance += 1) {
        const entry = store.entry(sender, instance);
        if (entry === undefined) {
          this.skip(sender, until);
          return undefined;
        }
        const { firstSeq, count } = entry;
        if (count === 0) continue;
        placed.push({ number: store.find(sender, firstSeq)?.number ?? 0, count });
        nextSeqs.set(sender, firstSeq + count);
      }
    }
    return { cut, placed, nextSeqs };
  }

  #place(cuts: readonly StoredCut[]): void {
    const { log, onCut } = this.#options;
    let after = this.#placed.round;
    for (const { cut, placed, nextSeqs } of cuts) {
      const { segments, round, checkpoint } = cut;
      onCut?.(after, cut);
      after = round;
      for (const [sender, nextSeq] of nextSeqs) {
        const stream = this.#streams[sender];
        if (stream !== undefined) stream.nextSeq = nextSeq;
      }
      this.#bound();
      if (this.#joining !== undefined) {
        this.#joining.cuts.push({ placed, floor: this.#floor() });
        const before = Math.max(...this.#joining.counts.values());
        this.#joining.counts.set(round, before + placed.reduce((sum, { count }) => sum + count, 0));
        continue;
      }
      log.place(placed, this.#floor());
      if (checkpoint !== undefined) this.#checkpoints.remember({ ordered: log.length, checkpoint });
      for (const { sender } of segments)
        this.#options.onOrdered(sender, 0, this.#streams[sender]?.nextSeq ?? 1);
    }
  }

  #bound(): void {
    const { cluster, self, member } = this.#options;
    const ordered = this.#order.decided.cut[self] ?? 0;
    member.closeFrom(ordered + UNORDERED_WINDOWS * cluster.limits.window);
  }

  /** The lowest local delivery number that is not ordered. */
  #floor(): number {
    const { store, cluster } = this.#options;
    let floor = store.deliveredCount + 1;
    for (const sender of cluster.committee.ids) {
      const next = store.find(sender, this.#streams[sender]?.nextSeq ?? 1)?.number;
      if (next !== undefined && next > 0 && next < floor) floor = next;
    }
    return floor;
  }

  async #write(over: boolean): Promise<void> {
    const { cluster, log } = this.#options;
    await log.save({ epoch: cluster.epoch, over, ordered: log.length, checkpoint: this.#placed });
  }
}

function inMicrotask(run: () => void): void {
  void Promise.resolve().then(run);
}

function orderOf(cluster: OrderedCluster, self: NodeId, from: OrderCheckpoint | undefined): TotalOrder {
  const order = new TotalOrder({
    committee: cluster.committee,
    self,
    ...(from === undefined ? {} : { from }),
  });
  order.expects = cluster.orderVersion === 2;
  return order;
}

/** By the first rules there are no marks that expect anything: all members must count the same ones. */
function markFor({ committee, orderVersion }: OrderedCluster, payload: Uint8Array): EncodedMark | undefined {
  const mark = markOf(payload, committee.n);
  return mark?.expected === undefined || orderVersion === 2 ? mark : undefined;
}
