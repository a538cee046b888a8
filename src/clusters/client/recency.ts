import type { ProofCrypto } from '../../base/crypto/ed25519.ts';
import type { Signal } from '../../base/signal.ts';
import { COMMAND_GRACE_MS } from '../../proof/signed-command.ts';
import { type VerifiedSeal, verifySealWith } from '../../proof/verify-outcome.ts';
import { ClientError } from './errors.ts';
import type { Members } from './members.ts';
import type { Memory } from './memory.ts';
import type { Settings } from './options.ts';
import { SharedTask } from './shared-task.ts';
import { Miss, type Source } from './source.ts';
import { ANY_EPOCH, type Trust } from './trust.ts';

/**
 * How long the latest seal is cached, so that most calls need only one request.
 */
const SEAL_KEPT_MS = 30_000;

/** A verified seal, and the time on the device's clock when it arrived. */
export interface SeenSeal {
  readonly seal: VerifiedSeal;
  readonly at: number;
}

/** A position in a machine's history: the index after which the machine started, and the index that it has reached. */
type Place = Pick<VerifiedSeal, 'beginning' | 'index'>;

/**
 * Decides whether a proven state of the machine is recent enough. A proof alone cannot show that, because the proofs of
 * old states stay valid for ever. A state is compared with what the client has returned before, with the latest seal
 * that any member has shown, and with the device's clock.
 *
 * A read calls `latest` first, `requireRecent` on each member's answer, and `accept` before it returns. `index` never
 * decreases, so a read includes everything that the client had returned when the read began.
 */
export class Recency {
  /** The highest index of an outcome or a state that the client has returned. */
  index: number;
  /**
   * The index in the order after which the machine started from its initial state. Undefined before the first result,
   * and with a memory from a release that did not store it.
   */
  beginning: number | undefined;
  readonly #settings: Settings;
  readonly #members: Members;
  readonly #trust: Trust;
  readonly #fetch = new SharedTask((signal) => this.#askAll(signal));
  #latest: SeenSeal | undefined;
  /** How far the device's clock is known to be ahead of the agreed time; negative if the clock is behind. */
  #aheadMs = 0;
  /**
   * Whether a command has failed since all members were last asked for their latest seal. If so, the
   * next command does not rely on the cached agreed time.
   */
  #isDoubted = false;
  /** The latest version of the rules under which the client has returned a state. */
  #version = 0;

  constructor(settings: Settings, members: Members, trust: Trust, memory: Memory | undefined) {
    this.#settings = settings;
    this.#members = members;
    this.#trust = trust;
    this.index = memory?.index ?? 0;
    this.beginning = memory?.beginning;
  }

  get isMachineKnown(): boolean {
    return this.index > 0 || this.#latest !== undefined;
  }

  /**
   * Returns the latest seal. All members are asked again unless the cached seal is recent and `fits`.
   * @throws ClientError
   */
  async latest(signal: Signal | undefined, fits = (_: VerifiedSeal): boolean => true): Promise<SeenSeal> {
    const kept = this.#latest;
    const isYoung = kept !== undefined && Math.abs(this.#settings.clock() - kept.at) < SEAL_KEPT_MS;
    const latest =
      isYoung && !this.#isOld(kept.seal) && fits(kept.seal) ? kept : await this.#fetch.join(signal);
    this.requireSameMachine(latest.seal.beginning);
    return latest;
  }

  /**
   * Whether a command can take its version and expiry from a cached seal. An agreed time that lags far behind the
   * device's clock may catch up at any moment, as it does a minute after the members' computers wake from sleep.
   */
  fitsCommand({ version }: VerifiedSeal): boolean {
    return version >= this.#version && !this.#isDoubted && this.#aheadMs < COMMAND_GRACE_MS / 2;
  }

  /** Makes the next command ask for the agreed time again, because a jump of that time may be why a command failed. */
  doubtTime(): void {
    this.#isDoubted = true;
  }

  /**
   * Returns the latest seal, which is at or after `index`. That index must have been passed to `accept`.
   * @throws ClientError
   */
  async including(index: number, signal: Signal | undefined): Promise<VerifiedSeal> {
    for (;;) {
      // Loop, because this call may join a shared request that began before `index` was accepted, and so returns an
      // earlier seal.
      const { seal } = await this.latest(signal, (kept) => kept.index >= index);
      if (seal.index >= index) return seal;
    }
  }

  /**
   * Checks that a member's verified state is recent. `least` is the value that `index` had when the call began.
   * @throws Miss
   */
  requireRecent(seal: VerifiedSeal, least: number): void {
    this.requireNotBefore(seal, least);
    const latest = this.#note(seal, false);
    if (seal.version < latest.version)
      throw new Miss(
        'stale',
        `its state is of version ${seal.version}, and version ${latest.version} is in force`,
      );
    // The latest seal's time is a lower bound, in case the device's clock was set back since that seal arrived.
    const ageMs = Math.max(this.#now(), latest.now) - seal.now;
    if (ageMs <= this.#settings.maxAgeMs) return;
    throw new Miss(
      'stale',
      `its state ${seal.now === 0 ? 'has no agreed time' : `is ${Math.round(ageMs / 1_000)} s old`}`,
    );
  }

  /**
   * Rejects a member's response that is stale.
   * @throws Miss if the response is from before index `least`, or from before the machine was last reset to its initial
   * state
   */
  requireNotBefore({ beginning, index }: Place, least: number): void {
    const newest = Math.max(this.beginning ?? 0, this.#latest?.seal.beginning ?? 0);
    if (beginning < newest)
      throw new Miss('stale', `its response is from before the machine began anew after index ${newest}`);
    if (index < least)
      throw new Miss('stale', `its state ends at index ${index}, and this client has seen ${least}`);
  }

  /**
   * Checks that the state machine was not reset to its initial state since the client last returned a result.
   * `beginning` is the index after which the machine started.
   * @throws ClientError ERR_DIVERGED if it was reset
   */
  requireSameMachine(beginning: number): void {
    // A memory saved by an earlier release has no `beginning`. Its `index` is then an upper bound, because the machine
    // must have started by then.
    const latest = this.beginning ?? (this.index === 0 ? beginning : this.index);
    if (beginning <= latest) return;
    throw new ClientError(
      'ERR_DIVERGED',
      `the machine "${this.#settings.machine}" was begun anew after index ${beginning}, so what this client has seen of it may be gone`,
      { hint: 'ask the members whether they meant that. If so, make a new client without the option memory' },
    );
  }

  /** Records the position of a result that the client is about to return. @throws ClientError */
  accept({ beginning, index, version = 0 }: Place & { readonly version?: number }): void {
    this.requireSameMachine(beginning);
    this.beginning ??= beginning;
    this.index = Math.max(this.index, index);
    this.#version = Math.max(this.#version, version);
  }

  /** Fetches the latest seal. All members are asked, because one could answer with any old seal. */
  async #askAll(signal: Signal): Promise<SeenSeal> {
    const { clock, machine } = this.#settings;
    const [members, trust] = [this.#members, this.#trust];
    const epochs = await trust.current(signal);
    const { index, isMachineKnown } = this;
    const sealOf = async (source: Source, time = 0): Promise<VerifiedSeal> => {
      const { receipt } = await source.proven(`/v1/machines/${machine}/seal`, { index, time });
      const check = (crypto: ProofCrypto): VerifiedSeal =>
        verifySealWith(crypto, receipt, { epochs, machine, ...ANY_EPOCH });
      const seal = await trust.verify(source, check, ({ epoch }) => epoch);
      this.requireNotBefore(seal, index);
      if (seal.now < time) throw new Miss('stale', 'its agreed time is not advancing');
      this.#note(seal, true);
      return seal;
    };
    await members.askAll({ what: 'the agreed time', attempt: sealOf, signal, isMachineKnown });
    this.#isDoubted = false;
    const latest = (): SeenSeal => this.#latest as SeenSeal;
    if (!this.#isOld(latest().seal)) return latest();
    // The seal looks old: either the device's clock is ahead, or the cluster is stalled, or only faulty members have
    // answered. A correct member that shows a seal and then a later one rules out the last two, and one of f+1 members
    // is correct.
    const attempt = async (source: Source): Promise<unknown> =>
      sealOf(source, (await sealOf(source)).now + 1);
    const question = {
      what: 'that the agreed time advances',
      attempt,
      signal,
      isMachineKnown: true,
      isAboutTime: true,
    };
    if ((await members.askAll(question, () => members.f + 1)) > members.f && this.#isOld(latest().seal))
      this.#aheadMs = clock() - latest().seal.now;
    return latest();
  }

  /**
   * Records a seal, and returns the latest known one. The cached seal is replaced, and its lifetime
   * renewed, only if all members were asked (`isOfAll`) or if the machine was restarted from its initial state.
   */
  #note(seal: VerifiedSeal, isOfAll: boolean): VerifiedSeal {
    const at = this.#settings.clock();
    const known = this.#latest?.seal ?? seal;
    const isLatest = seal.beginning > known.beginning || (isOfAll && seal.index >= known.index);
    if (!isLatest) return known;
    this.#latest = { seal, at };
    this.#aheadMs = Math.min(this.#aheadMs, at - seal.now);
    return seal;
  }

  #isOld({ now }: VerifiedSeal): boolean {
    return this.#now() - now > this.#settings.maxAgeMs;
  }

  #now(): number {
    return this.#settings.clock() - this.#aheadMs;
  }
}
