/** Faulty members of a group that follow a `Tactic`. Each runs the real engine, and changes what that sends. */

import { at } from '../../base/assert.ts';
import { batchBytesMax } from '../../base/codec/batch.ts';
import { FRAME_KIND } from '../../base/codec/frame.ts';
import { decodeMessages } from '../../base/codec/frame-cursor.ts';
import { markOf } from '../../base/codec/mark.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import { beginFrame, encodeFrame } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { falseMarks, markingBy } from '../../clusters/lab/virtual/false-marks.ts';
import { framesIn } from '../../clusters/lab/virtual-ports/links.ts';
import type { GroupPlan } from '../../group/member/definition.ts';
import type { GroupInternals } from '../../group/start.ts';
import type { GroupProcess, GroupWorld, ProcessOptions } from '../../lab/virtual/group-world.ts';
import type { OrderView } from '../../node/calls/node.ts';
import type { EpochHooks } from '../../node/running-epoch.ts';
import { SlowLine } from './slow-line.ts';
import { HONEST, type Tactic, type Treatment } from './tactics.ts';

/** How long a former victim still waits for an unfinished frame, so that the next one is held up before it is free. */
const OVERLAP_MS = 100;
/** How many instances more than it has delivered a false status or proposal claims. */
const AHEAD_INSTANCES = 5_000;
/** The same for a blocking mark. */
const BLOCKING_INSTANCES = 3;
/** How long liars wait for the end of a round that they use up. */
const ROUND_MS = 300;
/** A stalling leader checks this often, and at most this many times, whether the move is delivered. */
const POLL_MS = 5;
const POLLS_MAX = 20;

/** One faulty member. */
interface Liar {
  readonly id: NodeId;
  /** By peer. */
  readonly lines: SlowLine[];
}

/** All liars of a run. They act together, know when a move comes, and are correct until `begin`. */
export class SlowLiars {
  /** The processes of the liars. */
  readonly running: GroupProcess[] = [];
  readonly #world: GroupWorld;
  readonly #cluster: GroupPlan['cluster'];
  readonly #correct: readonly NodeId[];
  readonly #liars: Liar[] = [];
  #tactic = HONEST;
  /** How often the liars have turned to the next victims. */
  #turn = 0;
  /** Whether the liars are using up rounds. They propose in time meanwhile. */
  #isSteering = false;

  /** `correct` lists the correct members in the order in which they become victims. */
  constructor(world: GroupWorld, cluster: GroupPlan['cluster'], correct: readonly NodeId[]) {
    this.#world = world;
    this.#cluster = cluster;
    this.#correct = correct;
  }

  /** Starts the member with this number as a liar. */
  async start(id: NodeId, options: ProcessOptions): Promise<void> {
    const liar: Liar = { id, lines: [] };
    this.#liars.push(liar);
    const internals = { hooks: () => this.#hooks(liar), links: this.#linksOf(liar) };
    this.running.push(await this.#world.start(id, { ...options, ...internals }));
  }

  begin(tactic: Tactic): void {
    this.#tactic = tactic;
    if (tactic.packets !== 'sent') this.#disturbPackets();
    const { rotation, dripMs } = tactic;
    if (dripMs !== undefined) this.#drip(dripMs);
    if (typeof rotation !== 'number') return;
    const rotate = (): void => {
      this.#rotate();
      this.#broadcastBytes();
      this.#world.after(rotation, rotate);
    };
    this.#world.after(rotation, rotate);
  }

  /** Uses up rounds until one of the liars leads. Call it before `beforeMove`. */
  async steer(): Promise<void> {
    const { steeringMax } = this.#tactic;
    if (steeringMax === 0) return;
    this.#isSteering = true;
    await this.#world.pass(ROUND_MS);
    // A move that has just ended can leave the turn with the last of several liars in a row.
    const isInPlace = (sent: number): boolean => sent > 0 && this.#liars.some((liar) => this.#leads(liar));
    for (let sent = 0; sent < steeringMax && !isInPlace(sent); sent += 1) {
      at(this.running, 0)
        .group.broadcast('x')
        .catch(() => undefined);
      await this.#world.pass(ROUND_MS);
    }
    this.#isSteering = false;
  }

  /** Call it `leadMs` before each move and each draw, or as they begin if that is negative. */
  beforeMove(): void {
    if (this.#tactic.rotation === 'each-move') this.#rotate();
    if (this.#tactic.dropsLinks)
      for (const [index, liar] of this.#liars.entries())
        for (const victim of this.#victimsOf(liar)) at(this.running, index).parts.links.drop(victim, '');
    this.#broadcastBytes();
  }

  /** The links of correct members measure delays and losses, and share what they learn about the uplink. */
  #disturbPackets(): void {
    const world = this.#world;
    const { relay, prng } = world;
    const { packets, lateMs } = this.#tactic;
    world.relay = (sent) => {
      if (!this.running.some(({ name }) => name === sent.from || name === sent.to)) relay(sent);
      else if (packets === 'late') world.after(prng.below(lateMs + 1), () => relay(sent));
      else if (prng.chance(4, 5)) relay(sent);
    };
  }

  #drip(intervalMs: number): void {
    this.#broadcastBytes();
    this.#world.after(intervalMs, () => this.#drip(intervalMs));
  }

  #broadcastBytes(): void {
    const { senders, burst, leadMs } = this.#tactic;
    const count = { none: 0, one: 1, all: this.running.length }[senders];
    for (const { group } of this.running.slice(0, count))
      for (let ms = 0; ms < burst; ms += 1)
        this.#world.after(ms + Math.max(0, -leadMs), () => void group.broadcast('x').catch(() => undefined));
  }

  #rotate(): void {
    const former = this.#liars.map((liar) => this.#victimsOf(liar));
    this.#turn += 1;
    for (const [index, liar] of this.#liars.entries())
      for (const peer of at(former, index))
        this.#world.after(OVERLAP_MS, () => {
          if (!this.#victimsOf(liar).includes(peer)) at(liar.lines, peer).finish();
        });
  }

  #victimsOf(liar: Liar): readonly NodeId[] {
    const { victims, sharesVictims } = this.#tactic;
    const { length } = this.#correct;
    const count = { one: 1, f: this.#liars.length, 'all-but-one': length - 1, all: length }[victims];
    const first = count * (this.#turn + (sharesVictims ? 0 : this.#liars.indexOf(liar)));
    return Array.from({ length: count }, (_, index) => at(this.#correct, (first + index) % length));
  }

  /** The order as this liar sees it. */
  #orderAt(liar: Liar): OrderView | undefined {
    return at(this.running, this.#liars.indexOf(liar)).parts.node.status().order;
  }

  #leads(liar: Liar): boolean {
    return this.#orderAt(liar)?.leader === this.#cluster.member(liar.id).name;
  }

  #hooks(liar: Liar): EpochHooks {
    const accused = Math.min(...this.#correct);
    let hasAccused = false;
    return {
      marking: (honest) => {
        const falsifying = falseMarks(honest, this.#world.prng);
        return markingBy(honest, (mark) => {
          const { marks } = this.#tactic;
          if (marks === 'stalling') {
            if (this.#leads(liar)) honest.mark(this.#isSteering ? mark : { ...mark, expected: [] });
          } else if (marks === 'accusing') {
            if (!this.#leads(liar)) return;
            const expected = mark.seen.map((instance, id) =>
              id === accused ? instance + AHEAD_INSTANCES : 0,
            );
            honest.mark(hasAccused ? mark : { ...mark, expected });
            hasAccused = true;
          } else if (marks === 'blocking') {
            const seen = mark.seen.map(
              (instance, id) => instance + (id === liar.id ? 0 : BLOCKING_INSTANCES),
            );
            honest.mark({ ...mark, seen });
          } else if (marks !== 'withheld') (marks === 'false' ? falsifying : honest).mark(mark);
        });
      },
    };
  }

  #linksOf(liar: Liar): NonNullable<GroupInternals['links']> {
    return (open, events) => {
      const links = open({
        ...events,
        onUp: (peer, wireVersion) => {
          at(liar.lines, peer).clear();
          events.onUp(peer, wireVersion);
        },
      });
      const send = links.send.bind(links);
      for (const peer of this.#cluster.committee.ids)
        liar.lines.push(new SlowLine(this.#world, (bytes) => void send(peer, bytes)));
      links.send = (peer, frames) => {
        if (this.#tactic === HONEST) return send(peer, frames);
        for (const { kind, body } of framesIn(frames)) {
          const decoded = kind === FRAME_KIND.messages ? decodeMessages(body, this.#cluster) : undefined;
          if (decoded?.ok === true) for (const message of decoded.value) this.#send(liar, peer, message);
          else at(liar.lines, peer).send(beginFrame(kind, body.length).raw(body).take());
        }
        return true;
      };
      return links;
    };
  }

  #send(liar: Liar, peer: NodeId, message: MemberMessage): void {
    const { lateMs, bytesPerSecond, marks } = this.#tactic;
    if (marks === 'blocking' && message.kind === 'instance' && message.sender !== liar.id) return;
    const part = partOf(message, liar.id);
    const isVictim = this.#victimsOf(liar).includes(peer);
    const treatment: Treatment = isVictim && part !== undefined ? this.#tactic[part] : 'sent';
    const frames = (isVictim ? this.#falsified(liar, message) : [message]).map((each) =>
      encodeFrame(this.#cluster.epoch, each),
    );
    const send = (): void => {
      for (const frame of frames)
        at(liar.lines, peer).send(frame, treatment === 'trickled' ? bytesPerSecond : undefined);
    };
    const isLate = treatment === 'late' || (marks === 'late' && this.#isMark(message));
    const isStalled = marks === 'stalling' && !this.#isSteering && this.#isMark(message);
    if (treatment !== 'withheld' && isStalled) this.#stall(liar, send);
    else if (treatment !== 'withheld') isLate ? this.#world.after(lateMs, send) : send();
    if (isVictim && part === 'payloads' && message.kind === 'instance')
      this.#sendDecoys(peer, message.sender, message.instance);
  }

  /** The others begin to wait for a leader when they have delivered a message that is not ordered. */
  #stall(liar: Liar, send: () => void, pollsLeft = POLLS_MAX): void {
    if (pollsLeft === 0 || this.#orderAt(liar)?.waiting !== 0) this.#world.after(this.#tactic.lateMs, send);
    else this.#world.after(POLL_MS, () => this.#stall(liar, send, pollsLeft - 1));
  }

  /** What a victim gets in the place of this message. */
  #falsified(liar: Liar, message: MemberMessage): readonly MemberMessage[] {
    const { lengths, statuses } = this.#tactic;
    if (message.kind === 'status' && statuses !== 'sent') {
      const isLiar = (sender: number): boolean => this.#liars.some(({ id }) => id === sender);
      const bases = message.bases.map((base, sender) => (isLiar(sender) ? base + AHEAD_INSTANCES : base));
      return statuses === 'ahead' ? [{ ...message, bases }] : [];
    }
    if (message.kind !== 'instance' || message.sender === liar.id || lengths === 'true') return [message];
    const { body } = message;
    if (body.kind === 'dispersal') return [];
    if (body.kind !== 'echo' || lengths === 'none') return [message];
    const length = batchBytesMax(this.#cluster.limits);
    return [{ ...message, body: { kind: 'dispersal', digest: body.digest, length } }, message];
  }

  #isMark(message: MemberMessage): boolean {
    if (message.kind !== 'instance' || message.body.kind !== 'initial') return false;
    return markOf(message.body.payload, this.#cluster.committee.n) !== undefined;
  }

  /** Decoys follow the frames of the present turn, so that the sender's own vote does not wait behind one. */
  #sendDecoys(victim: NodeId, sender: NodeId, instance: number): void {
    const { decoyBytes, bytesPerSecond } = this.#tactic;
    if (decoyBytes === 0) return;
    const body = { kind: 'payload', payload: new Uint8Array(decoyBytes) } as const;
    const decoy = encodeFrame(this.#cluster.epoch, { kind: 'instance', sender, instance, body });
    this.#world.after(0, () => {
      for (const { lines } of this.#liars)
        if (!at(lines, victim).isBusy) at(lines, victim).send(decoy, bytesPerSecond);
    });
  }
}

/** The field of a tactic that applies to a message of the member `self`. Undefined for a status. */
function partOf(message: MemberMessage, self: NodeId): 'payloads' | 'responses' | 'votes' | undefined {
  if (message.kind === 'status') return undefined;
  if (message.kind !== 'instance') return 'responses';
  const { kind } = message.body;
  if (kind === 'echo' || kind === 'ready' || kind === 'done') return 'votes';
  if (message.sender !== self) return kind === 'dispersal' ? 'votes' : 'responses';
  return kind === 'initial' || kind === 'dispersal' || kind === 'shard' ? 'payloads' : 'responses';
}
