import type { Signal } from '../base/index.ts';
import { type VerifiedSeal, verifySealWith } from '../proof/index.ts';
import { ClientError } from './errors.ts';
import type { Members } from './members.ts';
import type { Memory } from './memory.ts';
import type { Settings } from './options.ts';
import { Shared } from './shared.ts';
import { Miss, type Source } from './source.ts';
import type { Trust } from './trust.ts';

/** For this long a seal serves further calls, so that most of them take one request. */
const SEAL_KEPT_MS = 30_000;

/** A verified seal, and the device's clock when it came. */
export interface SeenSeal {
  readonly seal: VerifiedSeal;
  readonly at: number;
}

/** A place in the history of a machine. */
type Place = Pick<VerifiedSeal, 'beginning' | 'index'>;

/**
 * Decides which states of the machine are recent enough, since every old state has true proofs for ever. It measures them against
 * what the client has returned before, against the latest seal that any member shows, and against the device's clock.
 */
export class Recency {
  /** The highest index of an outcome or a state that the client has returned. */
  index: number;
  /** The beginning of the machine that these belong to. It is also undefined for the memory of a version that did not note it. */
  beginning: number | undefined;
  readonly #settings: Settings;
  readonly #members: Members;
  readonly #trust: Trust;
  readonly #fetch = new Shared((signal) => this.#askAll(signal));
  #latest: SeenSeal | undefined;
  /** By how much the device's clock is known to be ahead of the agreed time. It is negative if the clock is behind. */
  #aheadMs = 0;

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

  /** The latest seal. All members are asked again unless the one at hand is young and `fits`. @throws ClientError */
  async latest(signal: Signal | undefined, fits = (_: VerifiedSeal): boolean => true): Promise<SeenSeal> {
    const kept = this.#latest;
    const isYoung = kept !== undefined && Math.abs(this.#settings.clock() - kept.at) < SEAL_KEPT_MS;
    const latest =
      isYoung && !this.#isOld(kept.seal) && fits(kept.seal) ? kept : await this.#fetch.join(signal);
    this.requireSameMachine(latest.seal.beginning);
    return latest;
  }

  /** The latest seal, which includes an index that was passed to `accept`. @throws ClientError */
  async including(index: number, signal: Signal | undefined): Promise<VerifiedSeal> {
    for (;;) {
      // A request that began before `accept` may bring an earlier seal.
      const { seal } = await this.latest(signal, (kept) => kept.index >= index);
      if (seal.index >= index) return seal;
    }
  }

  /** Checks a member's verified state. `least`: the value of `index` when the call began. @throws Miss */
  requireRecent(seal: VerifiedSeal, least: number): void {
    this.requireNotBefore(seal, least);
    const latest = this.#note(seal, false);
    if (seal.version < latest.version)
      throw new Miss(
        'stale',
        `its state is of version ${seal.version}, and version ${latest.version} is in force`,
      );
    // The latest seal stands in for a clock that was set back since it came.
    const ageMs = Math.max(this.#now(), latest.now) - seal.now;
    if (ageMs <= this.#settings.maxAgeMs) return;
    throw new Miss(
      'stale',
      `its state ${seal.now === 0 ? 'has no agreed time' : `is ${Math.round(ageMs / 1_000)} s old`}`,
    );
  }

  /** @throws Miss if a member has proven something before index `least`, or of a machine that has been replaced */
  requireNotBefore({ beginning, index }: Place, least: number): void {
    const newest = Math.max(this.beginning ?? 0, this.#latest?.seal.beginning ?? 0);
    if (beginning < newest)
      throw new Miss('stale', `its answer is from before the machine began anew after index ${newest}`);
    if (index < least)
      throw new Miss('stale', `its state ends at index ${index}, and this client has seen ${least}`);
  }

  /** @throws ClientError if a machine with this beginning has replaced the one whose outcomes or values the client has returned */
  requireSameMachine(beginning: number): void {
    // A memory without a beginning still shows that the machine had begun by its index.
    const latest = this.beginning ?? (this.index === 0 ? beginning : this.index);
    if (beginning <= latest) return;
    throw new ClientError(
      'ERR_DIVERGED',
      `the machine "${this.#settings.machine}" was begun anew after index ${beginning}, so what this client has seen of it may be gone`,
      { hint: 'ask the members whether they meant that. If so, make a new client without the option memory' },
    );
  }

  /** Notes what the client is about to return. @throws ClientError */
  accept({ beginning, index }: Place): void {
    this.requireSameMachine(beginning);
    this.beginning ??= beginning;
    this.index = Math.max(this.index, index);
  }

  /** One member could give any old seal, so all are asked. */
  async #askAll(signal: Signal): Promise<SeenSeal> {
    const { clock, machine } = this.#settings;
    const [members, trust] = [this.#members, this.#trust];
    const epochs = await trust.current(signal);
    const { index, isMachineKnown } = this;
    const sealOf = async (source: Source, time = 0): Promise<VerifiedSeal> => {
      const { receipt } = await source.proven(`/v1/machines/${machine}/seal`, { index, time });
      const check = (): VerifiedSeal => verifySealWith(trust.crypto, receipt, { epochs, machine });
      const seal = await trust.verify(source, check, ({ epoch }) => epoch);
      this.requireNotBefore(seal, index);
      if (seal.now < time) throw new Miss('stale', 'its agreed time stands still');
      this.#note(seal, true);
      return seal;
    };
    await members.askAll({ what: 'the agreed time', attempt: sealOf, signal, isMachineKnown });
    const latest = (): SeenSeal => this.#latest as SeenSeal;
    if (!this.#isOld(latest().seal)) return latest();
    // Either the clock is ahead, or the cluster stands still, or only liars have answered. A correct member that shows a seal
    // and then a later one rules out the last two, and one of f+1 is correct.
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

  /** Returns the latest seal after this one. Only `isOfAll`, an answer to a question to all members, restarts the time for which it is kept. */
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
