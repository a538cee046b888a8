// Decides the outcome of commands that clients have signed. Invariant: a command gets an entry in the outcome log only
// if that outcome is final. Otherwise a relaying member could show the client a refusal and have the command applied
// later.

import { QuorumcastError, type QuorumcastErrorCode } from '../../../../base/quorumcast-error.ts';
import type { CommandSigner } from '../../../../proof/outcome.ts';
import { COMMAND_GRACE_MS, COMMAND_LIFE_MS_MAX } from '../../../../proof/signed-command.ts';
import { quirksOf } from '../../../../protocol/order/versions.ts';
import type { Call } from '../model/leaves.ts';
import type { ListedCommand } from '../model/messages.ts';
import { REFUSED, Refusal } from '../model/refusal.ts';
import { FIRST_REVISION } from '../model/revision.ts';
import type { Signed } from '../model/signed-list.ts';
import type { EpochMembers, OrderedMessage } from '../model/steps.ts';
import { type Applied, type Parts, refused, repetitionOf } from '../transactions/applied.ts';
import { otherVersion, type Transactor } from '../transactions/transactor.ts';
import { DIGEST_DIGITS, IdMemory, type KnownId, SLOT_DIGITS } from './id-memory.ts';

/**
 * The reserved fingerprint with which a member's `ready` message votes to enable client commands, instead of a new
 * version of the rules. The message sets `force`, so a quorum suffices. All members start to accept clients at the same
 * index, and a member whose rules lack `clients` stops exactly where its state would begin to differ.
 */
export const OPENING = 'c11e0751c11e0751c11e0751c11e0751';

/**
 * Returns the budget for command ids in an epoch. Each member has an equal share for the commands that it relays. The
 * value decides outcomes, so it changes only with the order version, which all members take up at the same index.
 */
function idsBytesIn({ orderVersion = 1 }: EpochMembers): number {
  return quirksOf(orderVersion).hasLessMemoryForIds ? 134_217_728 : 536_870_912;
}

/**
 * Clients learn the agreed time from seals, so the machine makes one whenever that time
 * passes a multiple of this.
 */
export const SEAL_MS = 5_000;

/** Returns how many leading commands of a message have valid signatures. The count must be the same at all members. */
export type CountSigned = (message: OrderedMessage) => number;

/** The machine's rules, version and time at the moment when it applies a signed command. */
export interface SignedCommandContext {
  readonly transactor: Transactor;
  readonly version: number;
  readonly now: number;
  /** The last version of the rules that has reset the agreed time; 0 if none has. */
  readonly timeResetIn: number;
}

/**
 * The reasons for rejecting a signed command without a final outcome. Such a rejection has no entry in the outcome log.
 */
const OBSTACLES = {
  closed: [
    'ERR_NOT_READY',
    'the state machine does not currently accept client commands',
    'its rules need `clients: true` at a quorum of members',
  ],
  forged: [
    'ERR_USAGE',
    'the signature does not match this client and this command',
    'sign the bytes that docs/clusters/reference/http.md gives under "Signing a command"',
  ],
  timeless: ['ERR_NOT_READY', 'the members have not agreed on a time yet', 'send it again'],
  forgotten: [
    'ERR_RETENTION',
    'the command expired too long ago, and its outcome is forgotten',
    'it can no longer take effect; read the state to learn whether it did',
  ],
  early: [
    'ERR_USAGE',
    `the command expires more than ${COMMAND_LIFE_MS_MAX / 60_000} minutes after the agreed time`,
    'count milliseconds from the time of a seal, not from your own clock',
  ],
  ahead: [
    'ERR_NOT_READY',
    'the command is for a later version of the rules than this member runs',
    'read the current version from a seal',
  ],
  reused: [
    'ERR_IDEMPOTENCY_CONFLICT',
    'the client has used this id for another command, expiry or version',
    'sign a command once, and repeat it unchanged',
  ],
  full: [
    'ERR_BACKLOG_FULL',
    'this member has used up its share of the memory for the ids of relayed commands',
    'send it through another member, or later; shorter expiries free the memory sooner',
  ],
} as const satisfies Record<string, readonly [QuorumcastErrorCode, string, string]>;

export type Obstacle = keyof typeof OBSTACLES;

/**
 * Returns the error for a command that was rejected without a final outcome. The error is not `definite`, because
 * another copy of the command may have been applied.
 */
export function obstacleError(obstacle: Obstacle): QuorumcastError {
  const [code, message, hint] = OBSTACLES[obstacle];
  const retryable = code === 'ERR_NOT_READY' || code === 'ERR_BACKLOG_FULL';
  return new QuorumcastError(code, message, { hint, retryable, definite: false });
}

/** Builds the result for a command that is rejected without a final outcome: it has no effect, no entry and no cost. */
export function turnedAway(obstacle: Obstacle, isOwn: boolean): Applied {
  const outcome = isOwn
    ? { accepted: false as const, code: obstacle, error: obstacleError(obstacle) }
    : undefined;
  return { input: '', accepted: false, output: '', writes: '', work: 0, hasNoEntry: true, outcome };
}

/**
 * Applies signed commands, each at most once, after the machine has been opened for clients.
 *
 * `Machine` calls `apply` for each command with a valid signature, `advance` after each clock report, and `save` before
 * it freezes a batch. A command's id is remembered until its grace period ends, so a copy gets the first outcome.
 */
export class ClientCommands {
  readonly #parts: Parts;
  readonly #ids: IdMemory;
  readonly #idsBytes: number | undefined;

  constructor(parts: Parts, idsBytes?: number) {
    this.#parts = parts;
    this.#ids = new IdMemory(parts.state, parts.platform);
    this.#idsBytes = idsBytes;
  }

  /**
   * Returns the fraction of its share of the id memory that a member uses. It is at most slightly above 1, unless this
   * epoch has made the shares smaller.
   */
  usedBy(relay: string, epoch: EpochMembers): number {
    return (this.#ids.bytesOf(relay) * epoch.names.length) / (this.#idsBytes ?? idsBytesIn(epoch));
  }

  /** Applies a command whose signature is valid. `epoch` is the epoch in which the command was ordered. */
  apply(
    listed: ListedCommand,
    call: Call,
    context: SignedCommandContext,
    epoch: EpochMembers,
    isOwn: boolean,
  ): Applied {
    const { json } = listed;
    const signed = call.signed as Signed;
    const { client, id, expires, version } = signed;
    const { transactor, now } = context;
    const untimely = untimelyAt(signed, now);
    if (untimely !== undefined) return turnedAway(untimely, isOwn);
    // The command names a version of the rules from before the agreed time was reset. The reset erased the remembered
    // command ids, so the command may have run already, and a final refusal could contradict that outcome.
    if (version < context.timeResetIn) return turnedAway('forgotten', isOwn);
    // The command looks expired, but names a future version of the rules, which may reset the agreed time. Reject it
    // without a final outcome.
    if (version > context.version && now > expires && this.#parts.revision() !== FIRST_REVISION)
      return turnedAway('ahead', isOwn);
    const { hexDigest } = this.#parts.platform;
    const slot = this.#slotOf(client, id);
    const digest = hexDigest(`${expires} ${version} ${json}`).slice(0, DIGEST_DIGITS);
    const known = this.#ids.commandOf(slot);
    if (known === digest) return repetitionOf(this.#ids.get(slot) as KnownId, digest, json, isOwn);
    if (known !== undefined) return turnedAway('reused', isOwn);
    // The version never decreases, nor does the time within a version, so these two refusals are final without being
    // stored.
    if (now > expires) return refused(json, REFUSED.expired, isOwn && expired);
    if (version < context.version) return refused(json, REFUSED.version, isOwn && otherVersion);
    if (version > context.version) return turnedAway('ahead', isOwn);
    if (!transactor.executor.settings.clients) return turnedAway('closed', isOwn);
    if (this.usedBy(call.from, epoch) >= 1) return turnedAway('full', isOwn);
    const applied = transactor.apply(listed, call, now, true, isOwn);
    const { accepted, output } = applied;
    const work =
      applied.work + this.#ids.add(slot, expires, call.from, { command: digest, accepted, output });
    return { ...applied, work };
  }

  /** Whether the command with this id has been applied, and is not forgotten yet. */
  remembers(client: string, id: string): boolean {
    return this.#ids.commandOf(this.#slotOf(client, id)) !== undefined;
  }

  #slotOf(client: string, id: string): string {
    return this.#parts.platform.hexDigest(client + id).slice(0, SLOT_DIGITS);
  }

  /**
   * Forgets expired command ids when the agreed time passes a multiple of `SEAL_MS`. Returns true in that case, because
   * a seal is then due.
   */
  advance(before: number, now: number): boolean {
    if (Math.floor(now / SEAL_MS) <= Math.floor(before / SEAL_MS)) return false;
    this.#ids.forget(now);
    return true;
  }

  forgetAll(): void {
    this.#ids.forget(Number.POSITIVE_INFINITY);
  }

  /** Writes the buffered ids of applied client commands to the state that the next commit stores. */
  save(): void {
    this.#ids.save();
  }
}

/** Returns the reason why a command cannot be decided at this agreed time, if there is one. */
export function untimelyAt({ expires }: CommandSigner, now: number): Obstacle | undefined {
  if (now === 0) return 'timeless';
  if (now > expires + COMMAND_GRACE_MS) return 'forgotten';
  return expires > now + COMMAND_LIFE_MS_MAX ? 'early' : undefined;
}

function expired(): Refusal {
  return new Refusal(
    REFUSED.expired,
    'the command expired before it was ordered: it has had no effect, and will have none',
  );
}
