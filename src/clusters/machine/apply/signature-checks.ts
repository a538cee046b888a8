import { aborter } from '../../../base/abort.ts';
import { concatBytes, toByteString } from '../../../base/bytes.ts';
import { KEY_BYTES, type ProofCrypto } from '../../../base/crypto/ed25519.ts';
import type { Signal } from '../../../base/signal.ts';
import type { DeliveryBatch } from '../../../node/calls/node.ts';
import { Condition } from '../../../node/calls/wait.ts';
import type { Node } from '../../../node/node.ts';
import { commandPrefix } from '../../../proof/signed-command.ts';
import type { CountSigned } from '../executor/clients/client-commands.ts';
import type { SignedPart } from '../executor/model/signed-list.ts';
import type { EpochMembers, OrderedMessage } from '../executor/model/steps.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import type { OrderAccess, OrderedRun } from '../messaging/order-access.ts';
import { outcomeOrigin } from '../outcomes/outcome-log.ts';

/** Verification runs at most this many reads of the order, or `AHEAD_BYTES`, ahead of applying. */
const AHEAD_READS = 64;
const AHEAD_BYTES = 1_048_576;
/** The number of messages that are verified concurrently. */
const LANES = 8;
/**
 * The number of signatures of one message that are verified concurrently. Verification stops at an invalid one: that
 * command and all later commands of the message are rejected.
 */
const SIGNATURES_AT_ONCE = 16;
/**
 * The most signatures that are remembered between relaying and ordering. Beyond that, signatures are verified twice.
 */
const RELAYED_MAX = 65_536;

/** The first `count` commands of the message at `index` have valid signatures for this log. */
interface Verdict {
  readonly index: number;
  readonly log: string;
  readonly count: number;
}

export interface SignatureChecksOptions {
  readonly node: Node;
  readonly order: OrderAccess;
  readonly messages: MachineMessages;
  readonly machine: string;
  /** Returns the index after which the current outcome log starts. It is part of the log name that clients sign. */
  readonly base: () => number | undefined;
}

/**
 * Verifies clients' signatures in batches, ahead of the machine. The `Applier` reads the order through `read`,
 * and the machine gets each verdict from `countSigned`.
 *
 * This affects only speed, never results: a verdict depends only on the message and the name of the outcome log, and
 * one that is not ready is computed synchronously.
 */
export class SignatureChecks {
  readonly #options: SignatureChecksOptions;
  /** The results of signature verification that the machine has not used yet, by the index of the message. */
  readonly #verdicts = new Map<number, Verdict>();
  /** The last verdict that was computed synchronously. A message that is applied in several parts needs it again. */
  #computed: Verdict | undefined;
  readonly #lanes = Array.from({ length: LANES }, () => Promise.resolve());
  #nextLane = 0;
  /**
   * Digests of the client commands that this member verified before relaying them, so that they need no second
   * verification once they are ordered.
   */
  readonly #relayed = new Set<string>();
  #prefix: { readonly log: string; readonly bytes: Uint8Array } | undefined;
  readonly #forgers = new Set<string>();

  constructor(options: SignatureChecksOptions) {
    this.#options = options;
  }

  /**
   * The name of the outcome log, which clients must include in what they sign; undefined if the machine has no log that
   * can issue receipts.
   */
  logIn({ record }: Pick<EpochMembers, 'record'>): string | undefined {
    const base = this.#options.base();
    return record === undefined || base === undefined
      ? undefined
      : outcomeOrigin(record, this.#options.machine, base);
  }

  /** Verifies a command that this member is about to relay. */
  async verifyOwn(log: string, part: SignedPart): Promise<boolean> {
    const message = this.#messageOf(log, part);
    if (!(await this.#verify(part, message))) return false;
    if (this.#relayed.size >= RELAYED_MAX) this.#relayed.clear();
    this.#relayed.add(this.#digestOf(part, message));
    return true;
  }

  readonly countSigned: CountSigned = (message) => {
    const log = this.logIn(message.epoch);
    if (log === undefined) return 0;
    const known = this.#verdicts.get(message.index) ?? this.#computed;
    return known?.log === log && known.index === message.index ? known.count : this.#countNow(log, message);
  };

  /**
   * Reads the messages after `index` like `OrderAccess.read`, but yields each item only once its client signatures are
   * verified. The commands of a member that `isPaused` for exceeding its work limit do not run, so their signatures are
   * verified only if the pause has ended when they are next to be yielded.
   */
  async *read(
    index: number,
    signal: Signal,
    isPaused: (member: string) => boolean,
  ): AsyncGenerator<DeliveryBatch> {
    const { order } = this.#options;
    const reading = aborter(signal);
    const changed = new Condition();
    const queue: {
      read: DeliveryBatch;
      run: OrderedRun;
      bytes: number;
      verified: Promise<unknown> | undefined;
    }[] = [];
    const verify = (run: OrderedRun): Promise<unknown> | undefined =>
      isPaused(run.from) ? undefined : this.#verifyRun(run, reading.signal);
    let queuedBytes = 0;
    let isOver = false;
    const filling = (async () => {
      try {
        for await (const read of order.read(index, reading.signal)) {
          const run = order.runOf(read);
          const bytes = run.payloads.reduce((sum, { length }) => sum + length, 0);
          queue.push({ read, run, bytes, verified: verify(run) });
          queuedBytes += bytes;
          changed.notify();
          while ((queue.length >= AHEAD_READS || queuedBytes >= AHEAD_BYTES) && !reading.signal.aborted)
            await changed.wait();
        }
      } finally {
        isOver = true;
        changed.notify();
      }
    })();
    // A failure of the reader is thrown below, after all that was read before it.
    const filled = filling.catch(() => undefined);
    try {
      while (queue.length > 0 || !isOver) {
        const next = queue.shift();
        if (next === undefined) await changed.wait();
        else {
          queuedBytes -= next.bytes;
          changed.notify();
          await (next.verified ?? verify(next.run));
          if (signal.aborted) return;
          yield next.read;
          for (let at = 0; at < next.run.payloads.length; at += 1)
            this.#verdicts.delete(next.run.firstIndex + at);
        }
      }
      await filling;
    } finally {
      reading.abort();
      changed.notify();
      await Promise.all([filled, ...this.#lanes]);
      this.#verdicts.clear();
    }
  }

  #verifyRun({ from, firstIndex, payloads, epoch }: OrderedRun, signal: Signal): Promise<unknown> {
    const log = this.logIn(epoch);
    const lanes = new Map<number, Promise<void>>();
    for (const [at, payload] of payloads.entries()) {
      const parts = this.#options.messages.binary.signedPartsIn(payload);
      if (log === undefined || parts === undefined) continue;
      const lane = this.#nextLane;
      const verify = async (): Promise<void> => {
        const count = await this.#count(log, from, parts, signal);
        const index = firstIndex + at;
        if (signal.aborted) return;
        this.#verdicts.set(index, { index, log, count });
        if (count < parts.length) this.#report(from, index);
      };
      // Ignore an error of the background verification, which then leaves no result. `countSigned` verifies the message
      // again, and stops the machine if that fails too.
      const verified = (this.#lanes[lane] as Promise<void>).then(verify).catch(() => undefined);
      this.#lanes[lane] = verified;
      lanes.set(lane, verified);
      this.#nextLane = (lane + 1) % LANES;
    }
    return Promise.all(lanes.values());
  }

  async #count(log: string, from: string, parts: readonly SignedPart[], signal: Signal): Promise<number> {
    const isOwn = from === this.#options.node.name;
    for (let at = 0; at < parts.length && !signal.aborted; at += SIGNATURES_AT_ONCE) {
      const verdicts = parts.slice(at, at + SIGNATURES_AT_ONCE).map((part) => {
        const message = this.#messageOf(log, part);
        return (isOwn && this.#relayed.delete(this.#digestOf(part, message))) || this.#verify(part, message);
      });
      const bad = (await Promise.all(verdicts)).indexOf(false);
      if (bad >= 0) return at + bad;
    }
    return parts.length;
  }

  #countNow(log: string, { payload, index, from }: OrderedMessage): number {
    const { node, messages } = this.#options;
    const parts = messages.binary.signedPartsIn(payload) ?? [];
    const count = countValidParts(node.ports.platform.crypto, log, parts);
    this.#computed = { index, log, count };
    if (count < parts.length) this.#report(from, index);
    return count;
  }

  /** Warns of a forged signature, once for each member. */
  #report(from: string, index: number): void {
    if (this.#forgers.has(from)) return;
    this.#forgers.add(from);
    this.#options.node.reporter.warn({
      code: 'machine-forgery',
      message: `${from} has relayed a command with an invalid signature to "${this.#options.machine}", at index ${index}`,
      hint: 'it had no effect. Correct members verify before they relay: tell its operator, or remove the member',
    });
  }

  #verify(part: SignedPart, message: Uint8Array): boolean | Promise<boolean> {
    const { crypto, verifyInPool = crypto.verify } = this.#options.node.ports.platform;
    return verifyInPool(keyOf(part), message, part.signature);
  }

  #messageOf(log: string, { bytes }: SignedPart): Uint8Array {
    if (this.#prefix?.log !== log)
      this.#prefix = { log, bytes: commandPrefix(this.#options.node.ports.platform.sha256, log) };
    return concatBytes(this.#prefix.bytes, bytes);
  }

  #digestOf({ signature }: SignedPart, message: Uint8Array): string {
    return toByteString(this.#options.node.ports.platform.sha256(signature, message));
  }
}

/** Returns how many commands at the start of a message their clients have signed for the outcome log of this name. */
export function countValidParts(
  { sha256, verify }: Pick<ProofCrypto, 'sha256' | 'verify'>,
  log: string,
  parts: readonly SignedPart[],
): number {
  const prefix = commandPrefix(sha256, log);
  const bad = parts.findIndex(
    (part) => !verify(keyOf(part), concatBytes(prefix, part.bytes), part.signature),
  );
  return bad < 0 ? parts.length : bad;
}

function keyOf({ bytes }: SignedPart): Uint8Array {
  return bytes.subarray(0, KEY_BYTES);
}
