import { AssertionError, assert } from '../../../base/assert.ts';
import { bytesEqual } from '../../../base/bytes.ts';
import type { CodedMessage } from '../../../base/codec/message.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import type { Digest } from '../../../base/crypto/digest.ts';
import { Bracha, type BrachaOutput } from '../../../protocol/broadcast/bracha.ts';
import { Coded } from '../../../protocol/broadcast/coded.ts';
import type { Effects } from '../../../protocol/protocol.ts';
import { type Durable, SimulatedDisk } from '../disk.ts';
import {
  type ExplorationSetup,
  type ExploredKind,
  type ExploredMessage,
  KINDS,
  messageOf,
  payloadOf,
} from './setup.ts';

/**
 * One correct member in the exhaustive search. It runs the real broadcast protocol (`Bracha` or `Coded`) for one
 * instance, and receives its own messages immediately, as in a real node. `label` is its visible state.
 */
export class MemberReplay {
  readonly #setting: ExplorationSetup;
  readonly #self: NodeId;
  readonly #machine: Bracha | Coded;
  readonly #log: Durable[] = [];
  #seen = 0;

  /**
   * Without `log`, a correct sender proposes at once. With `log`, the member restarts from those records, in an
   * instance that it has not delivered.
   */
  constructor(setting: ExplorationSetup, self: NodeId, log?: readonly Durable[]) {
    this.#setting = setting;
    this.#self = self;
    const { committee, sender, rules, values, coded } = setting;
    const options = {
      committee,
      self,
      sender,
      rules,
      digestOf: (payload: Uint8Array): Digest =>
        coded?.plainDigest(payload) ?? digestOf(setting, payload[0] ?? values),
      // Shards that are not a valid code word can decode to any payload, which must not be rejected as invalid by
      // accident.
      valid: (payload: Uint8Array): boolean => coded !== undefined || (payload[0] ?? 0) < values,
      payloadBytesMax: coded?.coding.dataShards ?? 1,
    };
    this.#machine =
      coded === undefined
        ? new Bracha(options)
        : new Coded({ ...options, coding: coded.coding, codes: () => true, judges: false });
    if (log !== undefined) this.#restore(log);
    else if (self === sender) this.#run(this.#machine.propose(payloadOf(0)));
  }

  /** The records that would survive a crash, as long as the member has not delivered. */
  get log(): readonly Durable[] {
    return this.#log;
  }

  /** Whether this member is waiting for a payload, or for shards. */
  get pulling(): boolean {
    return this.#machine.pulling;
  }

  /** Tells this member that `value` is the only one that can be delivered, as the eviction of the sender may decide. */
  adoptCertified(value: number): void {
    this.#run(this.#machine.adoptCertified(digestOf(this.#setting, value)));
  }

  /**
   * Handles one message. A `payload` message stands for a whole exchange: this member requests the payload from peers
   * until it has asked `message.from`, which then responds.
   */
  take(message: ExploredMessage): void {
    if (this.#stopped) return;
    try {
      if (message.kind === 'payload') this.#ask(message.from);
      this.#run(this.#handle(message.from, messageOf(message, this.#setting, this.#self)));
    } catch (error) {
      if (!(error instanceof AssertionError)) throw error;
      // A member whose assertion fails stops. That is a violation, and its final state.
      this.#seen |= broken(this.#setting, 'no-assertion-fails');
    }
  }

  #restore(log: readonly Durable[]): void {
    const disk = new SimulatedDisk(this.#setting.committee, this.#self);
    for (const effect of log) {
      disk.write(effect);
      this.#log.push(effect);
      if (effect.kind === 'said')
        this.#seen |= labelBit(this.#setting, effect.statement, this.#valueOf(effect.digest));
    }
    const said = disk.memory().open[0]?.said ?? [];
    if (said.length === 0) return;
    this.#run(this.#machine instanceof Coded ? this.#machine.restore(said) : this.#machine.restore(said));
  }

  #handle(from: NodeId, message: CodedMessage): Effects<CodedMessage, BrachaOutput> {
    if (this.#machine instanceof Coded) return this.#machine.handle(from, message);
    assert(
      message.kind !== 'dispersal' && message.kind !== 'shard',
      'shards must only be sent to the erasure-coded form of the broadcast',
    );
    return this.#machine.handle(from, message);
  }

  get #stopped(): boolean {
    return (this.#seen & broken(this.#setting, 'no-assertion-fails')) !== 0;
  }

  /**
   * Returns this member's visible state as bits of `labelBit`: what it has sent and delivered, and serves on request.
   */
  label(): number {
    let label = this.#seen;
    for (let value = 0; value < this.#setting.values; value += 1) {
      const vouched = has(label, this.#setting, 'echo', value);
      const delivered = has(label, this.#setting, 'done', value);
      const gives = this.#setting.coded === undefined && vouched && this.#answers(value);
      if (delivered || gives) label |= labelBit(this.#setting, 'payload', value);
      if (vouched && this.#setting.coded !== undefined) label |= labelBit(this.#setting, 'shard', value);
    }
    return label;
  }

  /** Returns a key for the protocol state. Two states of one member with equal keys behave identically from here on. */
  key(): string {
    if (this.#machine.terminated || this.#stopped)
      return String.fromCharCode(this.#seen & 0xffff, this.#seen >>> 16);
    const whole = this.#machine.snapshot();
    const state = 'votes' in whole ? whole.votes : whole;
    const names = state.candidates.map(({ digest }) => this.#valueOf(digest));
    const codes = [this.#seen & 0xffff, this.#seen >>> 16];
    const add = (index: number): number => codes.push(index < 0 ? NONE : (names[index] ?? NONE));
    for (const votes of [state.echoes, state.readies, state.dones]) for (const vote of votes) add(vote);
    add(state.first);
    add(state.echoed);
    add(state.readied);
    add(state.decided);
    add(state.kept);
    add(state.wanted);
    let flags = Number(state.initialClosed) + 2 * Number(state.proposed) + 4 * Number(state.delivered);
    for (const [index, { held }] of state.candidates.entries()) if (held) flags |= 8 << (names[index] ?? 0);
    codes.push(flags);
    if ('votes' in whole) {
      const named = (digest: Digest | undefined): number =>
        digest === undefined ? NONE : this.#valueOf(digest);
      codes.push(...whole.shards.map(named), named(whole.announced), Number(whole.closed));
    }
    return String.fromCharCode(...codes);
  }

  /** Whether this member serves the payload of `value`. It answers only once per link, so the link is reset first. */
  #answers(value: number): boolean {
    const digest = digestOf(this.#setting, value);
    this.#machine.linkReset(this.#self);
    const [answer] = this.#handle(this.#self, { kind: 'pull', digest });
    return (
      answer?.kind === 'send' &&
      answer.message.kind === 'payload' &&
      bytesEqual(answer.message.payload, payloadOf(value))
    );
  }

  #ask(holder: NodeId): void {
    const { ids, n } = this.#setting.committee;
    for (const id of ids) this.#machine.linkReset(id);
    for (let turn = 0; turn < n && this.#machine.pulling; turn += 1) {
      const effects = this.#machine.retry();
      this.#run(effects);
      if (effects.some((effect) => effect.kind === 'send' && effect.to === holder)) return;
    }
  }

  #run(effects: Effects<CodedMessage, BrachaOutput>): void {
    const batches = [effects];
    for (let batch = batches.shift(); batch !== undefined; batch = batches.shift()) {
      for (const effect of batch) {
        if (effect.kind === 'broadcast') {
          this.#saw(effect.message);
          batches.push(this.#handle(this.#self, effect.message));
        } else if (effect.kind === 'output') this.#delivered(effect.output);
        else if (effect.kind === 'keep') this.#log.push(effect);
      }
    }
  }

  #saw(message: CodedMessage): void {
    assert(
      message.kind !== 'pull' &&
        message.kind !== 'done' &&
        message.kind !== 'shard' &&
        message.kind !== 'payload',
      'a member must not send this kind of message to all members',
    );
    const kind = message.kind === 'dispersal' ? 'initial' : message.kind;
    const value = 'digest' in message ? this.#valueOf(message.digest) : (message.payload[0] ?? 0);
    const bit = labelBit(this.#setting, kind, value);
    if ((this.#seen & bitsOf(this.#setting, kind)) !== 0) this.#seen |= broken(this.#setting, 'say-once');
    this.#seen |= bit;
    const digest = digestOf(this.#setting, value);
    const { sender } = this.#setting;
    this.#log.push({ kind: 'said', sender, instance: 1, statement: kind, digest, firstSeq: 0, count: 0 });
  }

  #delivered({ digest, payload }: BrachaOutput): void {
    const value = this.#valueOf(digest);
    const expected = this.#setting.coded?.words[value]?.stands ?? payloadOf(value);
    const faithful = bytesEqual(payload, expected);
    const again = (this.#seen & bitsOf(this.#setting, 'done')) !== 0;
    if (again || !faithful) this.#seen |= broken(this.#setting, 'integrity');
    this.#seen |= labelBit(this.#setting, 'done', value);
  }

  #valueOf(digest: Digest): number {
    return this.#setting.digests.findIndex((known) => bytesEqual(known, digest));
  }
}

/** Stands for "no value" in a state key. */
const NONE = 0xff;

/**
 * The bit that records one kind of message for one value in a label. `done` means that the
 * member has delivered the value, `payload` that it serves the payload.
 */
export function labelBit({ values }: ExplorationSetup, kind: ExploredKind, value: number): number {
  return 1 << (KINDS.indexOf(kind) * values + value);
}

/** The mask of the bits that record one kind of message, for any value, in a label. */
export function bitsOf(setting: ExplorationSetup, kind: ExploredKind): number {
  return ((1 << setting.values) - 1) << (KINDS.indexOf(kind) * setting.values);
}

/** Returns the label bit for a property that a single member has violated on its own. */
export function broken({ values }: ExplorationSetup, promise: OwnPromise): number {
  return 1 << (KINDS.length * values + PROMISES.indexOf(promise));
}

/** Properties that a single member can violate. */
export const PROMISES = ['say-once', 'integrity', 'no-assertion-fails'] as const;
type OwnPromise = (typeof PROMISES)[number];

function has(label: number, setting: ExplorationSetup, kind: ExploredKind, value: number): boolean {
  return (label & labelBit(setting, kind, value)) !== 0;
}

function digestOf({ digests }: ExplorationSetup, value: number): Digest {
  const digest = digests[value];
  assert(digest !== undefined, 'every explored payload must have a digest');
  return digest;
}
