/**
 * The undelivered instances of one sender. Each runs `Bracha`, or `Coded` where shards exist. This class adds the limits on their
 * memory, and requests for payloads over links that lose packets.
 *
 * Limits: one window of instances. Twice `flightBytes` of payloads and shards, plus those of the lowest instance, which is always
 * admitted. From each peer, one longest shard that the sender has not named yet.
 */

import { bytesEqual } from '../../base/bytes.ts';
import type { CodedMessage, ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import type { Digest } from '../../base/crypto/digest.ts';
import { Bracha, type BrachaOutput } from '../broadcast/bracha.ts';
import { codingOf } from '../broadcast/code-word.ts';
import { Coded } from '../broadcast/coded.ts';
import type { Effects } from '../protocol.ts';
import { ByteBudget } from '../stream/byte-budget.ts';
import { EarlyShards, shardBytesMax } from '../stream/early-shards.ts';
import type { InstanceMachine } from '../stream/instance.ts';
import { RingBuffer } from '../stream/ring-buffer.ts';
import type { InstanceBody } from './messages.ts';
import type { Settings } from './settings.ts';
import type { Turn } from './turn.ts';

/** The ticks before a further peer is asked for a payload. They double for each, up to the maximum. */
const PULL_TICKS = 12;
const PULL_TICKS_MAX = 48;

/** This member's part in one instance. */
export interface Slot {
  readonly machine: InstanceMachine;
  echoed: Digest | undefined;
  /** What the sender gave this member for its ECHO. */
  held: Uint8Array | ShardMessage | undefined;
  /** The result, which waits for those of earlier instances. */
  output: BrachaOutput | undefined;
  /** What is charged to the budget. */
  bytes: number;
}

/** The requests for one instance's payload. */
interface Pulls {
  /** By peer, the tick of the last request. */
  readonly ticks: Map<NodeId, number>;
  /** The peer that was asked last, and since when the next one waits. */
  last: NodeId | undefined;
  sinceTick: number;
  readonly firstTick: number;
}

/** The stream to which the instances belong. */
export interface Owner {
  readonly sender: NodeId;
  /** The lowest undelivered instance. */
  readonly base: number;
  /** Sends a message to one peer, or to all, as far as they take it. */
  say(instance: number, body: InstanceBody, to?: NodeId): void;
  /** Whether the instance's payload comes in another way. */
  isFetching(instance: number): boolean;
}

export class OpenInstances {
  readonly #turn: Turn;
  readonly #owner: Owner;
  readonly #slots = new RingBuffer<Slot>();
  readonly #budget: ByteBudget;
  readonly #early: EarlyShards;
  /** The instances that are decided, and lack their payload. */
  readonly #pulls = new Map<number, Pulls>();
  /** The highest instance in which this member has voted. */
  spoken = 0;

  constructor(turn: Turn, owner: Owner) {
    const { committee, flightBytes, payloadBytes } = turn.settings;
    this.#turn = turn;
    this.#owner = owner;
    this.#budget = new ByteBudget(2 * flightBytes, payloadBytes);
    this.#early = new EarlyShards(shardBytesMax(committee, payloadBytes));
  }

  get(instance: number): Slot | undefined {
    return this.#slots.get(instance);
  }

  /** Whether the instance has its result, or has lately asked for the payload, which may still come. */
  isAtHand(instance: number): boolean {
    const pulls = this.#pulls.get(instance);
    if (pulls === undefined) return this.#slots.get(instance)?.output !== undefined;
    const isOpen = ([peer, tick]: [NodeId, number]): boolean => this.#turn.linkTo(peer).echoedTick <= tick;
    return this.#turn.now - pulls.firstTick < PULL_TICKS_MAX && [...pulls.ticks].some(isOpen);
  }

  propose(instance: number, payload: Uint8Array): void {
    const slot = this.#slot(instance);
    slot.held = payload;
    this.#run(instance, slot, slot.machine.propose(payload));
  }

  /** Handles a message other than PULL, about an instance within the window. */
  handle(from: NodeId, instance: number, body: InstanceBody): void {
    const slot = this.#slot(instance);
    const { machine, echoed } = slot;
    if (slot.output !== undefined) return;
    if ('digest' in body && body.kind !== 'shard') {
      const effects = machine.handle(from, body);
      if (effects.length > 0 || machine.pulling) this.#run(instance, slot, effects);
      return;
    }
    const isOfSender = from === this.#owner.sender;
    if (body.kind === 'shard' && !isOfSender && machine.isNamed?.(body.digest) !== true) {
      this.#early.add(from, instance, body);
      return;
    }
    const bytes = body.kind === 'shard' ? body.shard.length + body.proof.length : body.payload.length;
    if (!this.#budget.admits(instance, bytes, instance === this.#owner.base)) return;
    this.#run(instance, slot, machine.handle(from, body));
    if (isOfSender && body.kind !== 'payload' && slot.echoed !== echoed)
      slot.held = body.kind === 'shard' ? body : body.payload;
  }

  /** What the peer may lack of this member's part in the instance. It requests forwarded shards if it needs them. */
  owedTo(peer: NodeId, instance: number): readonly InstanceBody[] {
    const owed = this.#slots.get(instance)?.machine.owedTo(peer) ?? [];
    const isOwn = this.#owner.sender === this.#turn.settings.self;
    return owed.filter((body) => body.kind !== 'dispersal').filter((body) => isOwn || body.kind !== 'shard');
  }

  /** The answer to a PULL; undefined unless something of this digest is here. */
  answer(instance: number, digest: Digest): InstanceBody | undefined {
    const slot = this.#slots.get(instance);
    const output = slot?.output;
    if (output !== undefined && output.evidence === undefined && bytesEqual(output.digest, digest))
      return { kind: 'payload', payload: output.payload };
    if (slot?.held === undefined || !slot.echoed || !bytesEqual(slot.echoed, digest)) return undefined;
    return 'kind' in slot.held ? slot.held : { kind: 'payload', payload: slot.held };
  }

  close(instance: number): void {
    const slot = this.#slots.get(instance);
    if (slot === undefined) return;
    this.#slots.delete(instance);
    this.#budget.drop(instance, slot.bytes);
    if (this.#early.has(instance)) this.#early.drop(instance);
    if (this.#pulls.size > 0) this.#pulls.delete(instance);
  }

  closeBelow(instance: number): void {
    for (const [open] of this.#slots) if (open < instance) this.close(open);
  }

  /** Asks a further peer for each payload whose last request is lost or late. */
  tick(): void {
    const { now } = this.#turn;
    for (const [instance, pulls] of this.#pulls) {
      const { ticks, last, sinceTick } = pulls;
      const isLost = last !== undefined && this.#turn.linkTo(last).echoedTick > sinceTick;
      const pauseTicks = Math.min(PULL_TICKS * 2 ** Math.max(0, ticks.size - 1), PULL_TICKS_MAX);
      if (!isLost && now - sinceTick < pauseTicks) continue;
      pulls.last = undefined;
      pulls.sinceTick = now;
      const slot = this.#slot(instance);
      this.#run(instance, slot, slot.machine.retry());
    }
  }

  #run(instance: number, slot: Slot, effects: Effects<CodedMessage, BrachaOutput>): void {
    const { machine } = slot;
    this.#carryOut(instance, slot, effects);
    while (slot.output === undefined && this.#early.has(instance)) {
      const [from, shard] =
        this.#early.take(instance, ({ digest }) => machine.isNamed?.(digest) === true) ?? [];
      if (from === undefined || shard === undefined) break;
      this.handle(from, instance, shard);
    }
    this.#budget.hold(instance, slot, machine.bytesHeld);
    if (machine.pulling) this.#pullsOf(instance);
    else if (this.#pulls.size > 0 && this.#pulls.delete(instance)) this.#budget.release(instance);
  }

  #carryOut(instance: number, slot: Slot, effects: Effects<CodedMessage, BrachaOutput>): void {
    for (const effect of effects) {
      if (effect.kind === 'output') slot.output = effect.output;
      else if (effect.kind === 'fault') this.#turn.accuse(effect.accused, effect.code);
      else if (effect.kind === 'keep' || effect.message.kind === 'dispersal') continue;
      else if (effect.kind === 'broadcast') {
        if (effect.message.kind === 'echo') slot.echoed = effect.message.digest;
        this.spoken = Math.max(this.spoken, instance);
        this.#owner.say(instance, effect.message);
      } else if (effect.message.kind === 'pull') this.#pull(instance, slot, effect.to, effect.message);
      else this.#owner.say(instance, effect.message, effect.to);
    }
    for (const effect of effects)
      if (effect.kind === 'broadcast')
        this.#carryOut(instance, slot, slot.machine.handle(this.#turn.settings.self, effect.message));
  }

  /** Sends a request, unless the answer to the last one may still come, or there is no room for it. `tick` then tries again. */
  #pull(instance: number, { machine }: Slot, to: NodeId, body: InstanceBody): void {
    const { sender, base } = this.#owner;
    const [link, pulls] = [this.#turn.linkTo(to), this.#pullsOf(instance)];
    const askedTick = pulls.ticks.get(to);
    if (askedTick !== undefined && link.echoedTick <= askedTick) return;
    if (this.#owner.isFetching(instance) || !this.#budget.reserve(instance, instance === base)) {
      if (askedTick === undefined) machine.withdraw(to);
      return;
    }
    pulls.ticks.set(to, this.#turn.now);
    pulls.last = to;
    pulls.sinceTick = this.#turn.now;
    this.#turn.uplink.post(link, { sender, instance, body });
  }

  #pullsOf(instance: number): Pulls {
    const known = this.#pulls.get(instance);
    if (known !== undefined) return known;
    const { now } = this.#turn;
    const pulls = { ticks: new Map(), last: undefined, sinceTick: now, firstTick: now };
    this.#pulls.set(instance, pulls);
    return pulls;
  }

  #slot(instance: number): Slot {
    const known = this.#slots.get(instance);
    if (known !== undefined) return known;
    const machine = machineOf(this.#turn.settings, this.#owner.sender, instance);
    const slot = { machine, echoed: undefined, held: undefined, output: undefined, bytes: 0 };
    this.#slots.set(instance, slot);
    return slot;
  }
}

const isValid = (): boolean => true;

function machineOf(settings: Settings, sender: NodeId, instance: number): InstanceMachine {
  const { committee, self, rules, payloadBytes, hasher, code } = settings;
  const digestOf = (payload: Uint8Array): Digest => hasher.digest(sender, instance, payload);
  const options = { committee, self, sender, rules, digestOf, valid: isValid, payloadBytesMax: payloadBytes };
  if (code === undefined) return new Bracha(options);
  const coding = codingOf(hasher, code, sender, instance);
  const codes = ({ length }: Uint8Array): boolean => length >= settings.shardedBytesMin;
  return new Coded({ ...options, coding, codes, judges: false });
}
