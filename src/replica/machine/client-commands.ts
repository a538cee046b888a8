// Decides what comes of a command that a client has signed. One rule holds throughout: a command gets an entry in the outcome log
// only if that is final. Otherwise a relay could show the client a refusal, and have the command applied later.
import { QuorumcastError, type QuorumcastErrorCode } from '../../base/index.ts';
import { COMMAND_GRACE_MS, COMMAND_LIFE_MS_MAX, type CommandSigner } from '../../proof/index.ts';
import { type Applied, type Parts, refused, repetitionOf } from './applied.ts';
import { DIGEST_DIGITS, IdMemory, SLOT_DIGITS } from './id-memory.ts';
import type { Call } from './leaves.ts';
import type { ListedCommand } from './messages.ts';
import { REFUSED, Refusal } from './refusal.ts';
import { FIRST_REVISION } from './revision.ts';
import type { Signed } from './signed-list.ts';
import type { OrderedMessage } from './steps.ts';
import { otherVersion, type Transactor } from './transactor.ts';

/**
 * Members open a machine for clients by a forced `ready` with this fingerprint. So all begin at one index, and a member whose
 * rules lack `clients` stops at the very index from which on its state would differ.
 */
export const OPENING = 'c11e0751c11e0751c11e0751c11e0751';

/** The memory for ids, of which each member has an equal share for the commands that it relays. Members must not differ in this. */
const IDS_BYTES = 134_217_728;
/** Clients learn the agreed time from seals, so there is one at each multiple of this. */
const SEAL_MS = 5_000;

/** Returns how many commands of a message, from the first on, have valid signatures. It must be the same at all members. */
export type CountSigned = (message: OrderedMessage) => number;

/** Where a machine stands when a signed command reaches it. */
export interface Standing {
  readonly transactor: Transactor;
  readonly version: number;
  readonly now: number;
  /** The last version that has reset the time; 0 if none has. */
  readonly timeResetIn: number;
}

/** Why a signed command is turned away, without an entry. */
const OBSTACLES = {
  closed: [
    'ERR_NOT_READY',
    'the machine takes no commands of clients at present',
    'its rules need `clients: true` at a quorum of members',
  ],
  forged: [
    'ERR_USAGE',
    'the signature is not that of this client for this command',
    'sign the bytes that docs/public.md gives under "Signing a command"',
  ],
  timeless: ['ERR_NOT_READY', 'the members have not agreed on a time yet', 'send it again'],
  forgotten: [
    'ERR_RETENTION',
    'the command expired too long ago, and what came of it is forgotten',
    'it can take effect no more; read the state to learn whether it did',
  ],
  early: [
    'ERR_USAGE',
    `the command expires more than ${COMMAND_LIFE_MS_MAX / 60_000} minutes after the agreed time`,
    'count milliseconds from the time of a seal, not from your own clock',
  ],
  ahead: [
    'ERR_NOT_READY',
    'the command is for a later version of the rules than the one in force here',
    'a seal tells the version',
  ],
  reused: [
    'ERR_IDEMPOTENCY_CONFLICT',
    'the client has used this id for another command, expiry or version',
    'sign a command once, and repeat it unchanged',
  ],
  full: [
    'ERR_BACKLOG_FULL',
    'the commands that came through this member fill its share of the memory for ids',
    'send it through another member, or later; shorter expiries free the memory sooner',
  ],
} as const satisfies Record<string, readonly [QuorumcastErrorCode, string, string]>;

export type Obstacle = keyof typeof OBSTACLES;

/** The error of a command that was turned away. It is not definite: another copy of the command may have been applied. */
export function obstacleError(obstacle: Obstacle): QuorumcastError {
  const [code, message, hint] = OBSTACLES[obstacle];
  const retryable = code === 'ERR_NOT_READY' || code === 'ERR_BACKLOG_FULL';
  return new QuorumcastError(code, message, { hint, retryable, definite: false });
}

/** A command without an effect, an entry or work. */
export function turnedAway(obstacle: Obstacle, isOwn: boolean): Applied {
  const outcome = isOwn
    ? { accepted: false as const, code: obstacle, error: obstacleError(obstacle) }
    : undefined;
  return { input: '', accepted: false, output: '', writes: '', work: 0, hasNoEntry: true, outcome };
}

/** The part of a machine that is open for clients. */
export class ClientCommands {
  readonly #parts: Parts;
  readonly #ids: IdMemory;
  readonly #idsBytes: number;

  constructor(parts: Parts, idsBytes = IDS_BYTES) {
    this.#parts = parts;
    this.#ids = new IdMemory(parts.state);
    this.#idsBytes = idsBytes;
  }

  /** The part of its share of the memory for ids that one of n members uses, from 0 to a little above 1. */
  usedBy(relay: string, n: number): number {
    return (this.#ids.bytesOf(relay) * n) / this.#idsBytes;
  }

  /** Applies a command whose signature is valid. `n`: the number of members. */
  apply(listed: ListedCommand, call: Call, standing: Standing, n: number, isOwn: boolean): Applied {
    const { json } = listed;
    const signed = call.signed as Signed;
    const { client, id, expires, version } = signed;
    const { transactor, now } = standing;
    const untimely = untimelyAt(signed, now);
    if (untimely !== undefined) return turnedAway(untimely, isOwn);
    // Its id is forgotten although it has not expired, so a refusal might contradict an earlier outcome.
    if (version < standing.timeResetIn) return turnedAway('forgotten', isOwn);
    // The version that it names may reset the time, so it has not expired for good.
    if (version > standing.version && now > expires && this.#parts.revision() !== FIRST_REVISION)
      return turnedAway('ahead', isOwn);
    const { hexDigest } = this.#parts.platform;
    const slot = hexDigest(client + id).slice(0, SLOT_DIGITS);
    const digest = hexDigest(`${expires} ${version} ${json}`).slice(0, DIGEST_DIGITS);
    const known = this.#ids.get(slot);
    if (known !== undefined && known.command !== digest) return turnedAway('reused', isOwn);
    if (known !== undefined) return repetitionOf({ ...known, length: 0 }, digest, json, isOwn);
    // The version never falls, nor does the time within one version, so these two are final without being remembered.
    if (now > expires) return refused(json, REFUSED.expired, isOwn && expired);
    if (version < standing.version) return refused(json, REFUSED.version, isOwn && otherVersion);
    if (version > standing.version) return turnedAway('ahead', isOwn);
    if (transactor.rules.clients !== true) return turnedAway('closed', isOwn);
    if (this.usedBy(call.from, n) >= 1) return turnedAway('full', isOwn);
    const applied = transactor.apply(listed, call, now, true, isOwn);
    const { accepted, output } = applied;
    const work =
      applied.work + this.#ids.add(slot, expires, call.from, { command: digest, accepted, output });
    return { ...applied, work };
  }

  /** The agreed time has moved. Returns whether a seal is due. */
  advance(before: number, now: number): boolean {
    if (Math.floor(now / SEAL_MS) <= Math.floor(before / SEAL_MS)) return false;
    this.#ids.forget(now);
    return true;
  }

  forgetAll(): void {
    this.#ids.forget(Number.POSITIVE_INFINITY);
  }

  /** Completes the pending writes. */
  save(): void {
    this.#ids.save();
  }
}

/** What keeps a command from being judged at this agreed time, if anything. */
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
