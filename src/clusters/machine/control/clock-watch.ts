import { CLOCK_HINT, type MachineWait } from '../../../node/calls/machines.ts';
import type { NodeEvents } from '../../../node/calls/node.ts';
import type { NodeClock } from '../../../node/clock.ts';
import { durationText } from '../../../protocol/member/explain.ts';
import type { Machine } from '../executor/machine.ts';
import type { EpochMembers } from '../executor/model/steps.ts';

/** Clocks that differ by more than this are reported. */
const TOLERANCE_MS = 30_000;
/** The agreed time counts as stalled if it has not advanced for two ticks plus this long. */
const STANDSTILL_MS = 10_000;
/** A finding is logged again after this time at the earliest, so that a faulty member cannot fill the log. */
const REPEAT_MS = 600_000;

/** The last clock report (tick) of a member. */
interface Reading {
  readonly toldMs: number;
  /** When the tick was applied here, on the monotonic clock. */
  readonly seenMs: number;
  /** True if the tick was already in the state at the first call of `observe`. Its age is then unknown. */
  readonly isStored: boolean;
  /**
   * True if the previous tick was behind too, and the two arrived about as far apart as their times. This rules out two
   * harmless cases: a single tick that was delayed in the order, and old ticks in quick succession while this member
   * catches up.
   */
  readonly wasBehind: boolean;
}

/**
 * Compares the clocks that members report, and the agreed time, with this member's clock. Call `observe` regularly,
 * then read `findings` or `warnings`.
 *
 * Findings are only reported. They never affect the state or readiness, because a faulty member can report any time.
 */
export class ClockWatch {
  readonly #self: string;
  readonly #clock: Pick<NodeClock, 'nowMs' | 'wallMs'>;
  readonly #readings = new Map<string, Reading>();
  readonly #loggedMs = new Map<string, number>();
  #agreed: { readonly ms: number; readonly sinceMs: number; readonly tickMs: number } | undefined;

  constructor(self: string, clock: Pick<NodeClock, 'nowMs' | 'wallMs'>) {
    this.#self = self;
    this.#clock = clock;
  }

  /** Call it regularly. Pass undefined while the machine is not current, since old ticks say nothing about clocks. */
  observe(machine: Pick<Machine, 'clocks' | 'now' | 'tickMs'> | undefined): void {
    if (machine?.tickMs === undefined) {
      this.#readings.clear();
      this.#agreed = undefined;
      return;
    }
    const { clocks, now, tickMs } = machine;
    const nowMs = this.#clock.nowMs();
    const isStored = this.#agreed === undefined;
    if (this.#agreed?.ms !== now) this.#agreed = { ms: now, sinceMs: nowMs, tickMs };
    for (const name of this.#readings.keys()) if (!clocks.has(name)) this.#readings.delete(name);
    for (const [name, toldMs] of clocks) {
      const last = this.#readings.get(name);
      if (name === this.#self || last?.toldMs === toldMs) continue;
      const wasBehind =
        last?.isStored === false &&
        this.#offsetMs(last) < -TOLERANCE_MS &&
        toldMs - last.toldMs <= 2 * (nowMs - last.seenMs);
      this.#readings.set(name, { toldMs, seenMs: nowMs, isStored, wasBehind });
    }
  }

  /** Reports wrong clocks, and an agreed time that has stalled. */
  findings({ names }: EpochMembers): MachineWait[] {
    const differing = [...this.#readings].flatMap(([name, reading]) => {
      const offsetMs = this.#offsetMs(reading);
      const isOff = offsetMs > TOLERANCE_MS || (offsetMs < -TOLERANCE_MS && reading.wasBehind);
      return isOff && names.includes(name) ? [{ name, offsetMs }] : [];
    });
    // This member's own clock is blamed only if a majority disagrees with it, which faulty members alone cannot bring
    // about.
    const majority = [1, -1]
      .map((sign) => differing.filter(({ offsetMs }) => Math.sign(offsetMs) === sign))
      .find((side) => 2 * side.length > names.length);
    if (majority === undefined) {
      const wrong = differing.map(({ name, offsetMs }) => wrongClock(name, offsetMs, "this member's"));
      return [...this.#standstill(true), ...wrong];
    }
    const offsets = majority.map(({ offsetMs }) => offsetMs).sort((a, b) => a - b);
    const middleMs = offsets[Math.floor(offsets.length / 2)] ?? 0;
    return [...this.#standstill(false), wrongClock(this.#self, -middleMs, 'those of most members')];
  }

  /** The findings that are due for the log. */
  warnings(epoch: EpochMembers): NodeEvents['warning'][] {
    const nowMs = this.#clock.nowMs();
    return this.findings(epoch).flatMap(({ code, members, text }) => {
      const key = [code, ...members].join();
      if (nowMs - (this.#loggedMs.get(key) ?? Number.NEGATIVE_INFINITY) < REPEAT_MS) return [];
      this.#loggedMs.set(key, nowMs);
      return [{ code: `machine-${code}`, message: text, hint: CLOCK_HINT }];
    });
  }

  #standstill(trustsOwnClock: boolean): MachineWait[] {
    // Report no stall before the first agreed time exists: the machine itself reports that it is waiting for one.
    if (this.#agreed === undefined || this.#agreed.ms === 0) return [];
    const { ms, sinceMs, tickMs } = this.#agreed;
    const aheadMs = ms - this.#clock.wallMs();
    const stoodMs = this.#clock.nowMs() - sinceMs;
    const text =
      trustsOwnClock && aheadMs > TOLERANCE_MS
        ? `the agreed time is ${durationText(aheadMs)} ahead of this member's clock, and is stalled until the clocks have caught up`
        : stoodMs > 2 * tickMs + STANDSTILL_MS
          ? `the agreed time has been stalled for ${durationText(stoodMs)}: too few members report a later time`
          : undefined;
    return text === undefined ? [] : [{ code: 'standstill', members: [], text }];
  }

  /** How far that member's clock is ahead of this member's, assuming that it has run normally since its tick. */
  #offsetMs({ toldMs, seenMs }: Reading): number {
    return toldMs + (this.#clock.nowMs() - seenMs) - this.#clock.wallMs();
  }
}

function wrongClock(name: string, offsetMs: number, reference: string): MachineWait {
  const how = `${durationText(Math.abs(offsetMs))} ${offsetMs > 0 ? 'ahead of' : 'behind'}`;
  return { code: 'clock', members: [name], text: `the clock of ${name} is ${how} ${reference}` };
}
