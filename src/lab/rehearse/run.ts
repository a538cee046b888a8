/** One run of the rules with one seed: advances virtual time until they have ended, and judges them. */

import { stripVTControlCharacters } from 'node:util';
import { visible } from '../../base/visible.ts';
import { abortError } from '../../node/calls/wait.ts';
import { differentResults, firstParting, recentSteps, standings } from './compare.ts';
import type { Finding, Life } from './life.ts';
import { MISTAKES, type Setup } from './options.ts';
import { Outside } from './outside.ts';
import { realPause } from './real-time.ts';
import { PATIENCE_MS } from './spread.ts';
import { Stage, type StageContext } from './stage.ts';
import type { Rehearsal, RehearsalWarning } from './types.ts';

/** Rules are stuck if no call begins or ends for this long, beyond the time-outs and pauses that are running. */
const STUCK_MS = 60_000;
const CHECK_MS = 1_000;
/** After an exception the others go on for this long, to show whether they have it too. */
const AFTERMATH_MS = 2_000;
/** With `seeds`, the time-outs of this many questions are added to `withinMs`, since the run itself may cause them. */
const GRANTED_TIME_OUTS = 100;
/** After this many events the process's event loop gets a turn. */
const EVENTS_IN_A_TASK = 5_000;
const EVENTS_SHOWN = 10;
const BACKGROUND_HINT =
  'It ran beside other calls, as in a race. Before the rules return, let it finish or abort its `signal`';
const READER_HINT =
  '. A reader has no time-out, and a rehearsal does not advance `AbortSignal.timeout`. If it runs in the background, the rules may await something outside the group, such as a real timer';

export interface Played {
  readonly seed: number;
  readonly steps: number;
  readonly rehearsal: Rehearsal<unknown>;
}

export class Run implements StageContext {
  isHeld = false;
  /** Whether it got stuck after more members had stopped than the group, or a question without a real timeout, can do without. */
  lackedMembers = false;
  readonly #setup: Setup;
  readonly #seed: number;
  readonly #stage: Stage;
  readonly #outside: Outside;
  /** By message. */
  readonly #warnings = new Map<string, RehearsalWarning>();
  #failure: (Finding & { readonly life?: Life }) | undefined;
  #aborted: { readonly error: unknown } | undefined;
  #isStopped = false;
  #hasToldOfWait = false;
  /** When the game or the final reload began. */
  #startMs = 0;

  constructor(setup: Setup, seed: number, isGentle: boolean) {
    this.#setup = setup;
    this.#seed = seed;
    this.#stage = new Stage(setup, seed, isGentle, this);
    this.#outside = new Outside(this.#stage.lives, (life, message) => this.warn(life, 'outside', message));
  }

  async play(): Promise<Played> {
    const stage = this.#stage;
    try {
      stage.start();
      this.#watchProgress();
      const stayed = await this.#finish();
      const elapsedMs = this.nowMs();
      const steps = stage.steps.size;
      stage.isReplaying = true;
      // If the test lets the chosen member leave after a reload, the next one takes its place.
      for (const at of stayed.keys()) {
        const chosen = stayed.at((this.#seed - 1 + at) % stayed.length) as Life;
        this.#startMs = this.nowMs();
        stage.end(chosen, 'reloaded');
        if ((await this.#finish()).some(({ name }) => name === chosen.name)) break;
      }
      const warnings = [...this.#warnings.values()];
      return {
        seed: this.#seed,
        steps,
        rehearsal: { result: stayed[0]?.returned?.value, elapsedMs, warnings },
      };
    } finally {
      stage.close();
    }
  }

  nowMs(): number {
    return this.#stage.world.nowMs;
  }

  report(life: Life, finding: Finding): void {
    const { allow, liars } = this.#setup;
    const { code, message } = finding;
    if (life.isLiar) {
      if (liars !== undefined && code !== 'topic-repeated') this.warn(life, 'liar-failed', message);
    } else if (allow.includes(code)) this.warn(life, code, message);
    else this.#fail({ ...finding, life });
  }

  warn({ name }: Life, code: string, message: string): void {
    if (!this.#warnings.has(message)) this.#warnings.set(message, { member: name, code, message });
  }

  abort(error: unknown): void {
    this.#aborted ??= { error };
    this.#isStopped = true;
  }

  #fail(failure: Finding & { readonly life?: Life }): void {
    const stop = (): void => {
      this.#isStopped = true;
    };
    this.#failure ??= failure;
    if (failure.code === 'threw') this.#stage.world.after(AFTERMATH_MS, stop);
    else stop();
  }

  /** Runs until the rules have returned at all correct members, and resolves to those that have stayed. */
  async #finish(): Promise<Life[]> {
    const { world, lives, history } = this.#stage;
    const { signal } = this.#setup;
    const isStopped = (): boolean => this.#isStopped || signal?.aborted === true;
    while (!this.#isOver()) {
      let events = 0;
      await world.until(() => {
        events += 1;
        return this.#isOver() || this.#outside.isAwaited || events > EVENTS_IN_A_TASK;
      }, Number.POSITIVE_INFINITY);
      this.isHeld = true;
      await (this.#isOver() ? realPause() : this.#outside.wait(isStopped));
      this.isHeld = false;
      if (signal?.aborted === true) throw abortError(signal, `the rehearsal with the seed ${this.#seed}`);
      for (const life of lives) life.startPostponed();
    }
    if (this.#aborted !== undefined) throw this.#aborted.error;
    const stayed = lives.filter(({ isLiar, end }) => !isLiar && end === undefined);
    if (stayed.length === 0 && !this.#stage.isReplaying) {
      this.lackedMembers = this.#failure === undefined;
      this.#fail({ code: 'stuck', message: 'the rules have no result, since every correct member has left' });
    }
    this.#checkTime();
    const failure = this.#failure ?? firstParting(history, true) ?? differentResults(history);
    if (failure !== undefined) throw this.#errorOf(failure);
    return stayed;
  }

  /** Called between any two events, when no promise callback is pending. */
  #isOver(): boolean {
    this.#stage.killEnded();
    let isRunning = false;
    for (const life of this.#stage.lives) {
      if (life.isLiar) continue;
      isRunning ||= life.isRunning;
      if (life.returned === undefined) continue;
      const { freshRound } = life.returned;
      const rounds = [...life.waits.keys()].filter(({ kind }) => kind === 'round');
      const open = rounds.find((round) => round === freshRound) ?? rounds[0];
      if (open === undefined) continue;
      const advice = open === freshRound ? 'Is an `await` missing?' : BACKGROUND_HINT;
      life.report(
        'open-call',
        `the rules returned at ${life.label} while ${open.what} was open. ${advice}`,
        life.steps.get(open.what)?.site,
      );
    }
    return this.#isStopped || !isRunning;
  }

  #watchProgress(): void {
    const { world, lives, onlineAtMs } = this.#stage;
    const expectedMs = lives.flatMap(({ activeMs, waits, end }) =>
      end === undefined ? [activeMs, ...waits.values()] : [],
    );
    if (world.nowMs > Math.max(...expectedMs, ...onlineAtMs.values()) + STUCK_MS) this.#failAsStuck();
    this.#checkTime();
    this.#stage.paceTimers();
    world.after(CHECK_MS, () => this.#watchProgress());
  }

  #failAsStuck(): void {
    const { lives, spare } = this.#stage;
    const { members } = this.#setup;
    const takesPart = ({ end, isLiar, isRunning, process }: Life): boolean =>
      end === undefined && (isRunning || !isLiar) && process?.parts.node.state !== 'closed';
    const gone = members.filter((name) => !lives.some((life) => life.name === name && takesPart(life)));
    this.lackedMembers = this.#failure === undefined && gone.length > spare;
    const open = lives.flatMap(({ waits }) => [...waits.keys()]);
    // Secrets have a reader of their own.
    const isReading =
      open.some(({ kind }) => kind === 'reader') &&
      !open.some(({ what }) => /^(?:secrets|roles)\./.test(what));
    const reason = this.lackedMembers
      ? `this group can do without ${spare} of its members, and lacks ${gone.join(', ')}`
      : `no call has ended for ${STUCK_MS / 1_000} s after all time-outs${isReading ? READER_HINT : ''}`;
    this.#fail({ code: 'stuck', message: `the rules are stuck: ${reason}` });
  }

  #checkTime(): void {
    const { withinMs, seeds, spread } = this.#setup;
    const elapsedMs = this.nowMs() - this.#startMs;
    if (elapsedMs <= withinMs) return;
    const isGranted = (ms: number): boolean => ms > 0 && Number.isFinite(ms) && !(spread && ms > PATIENCE_MS);
    const timeouts = seeds === undefined ? [] : [...this.#stage.steps.values()].filter(isGranted);
    const limitMs = timeouts.slice(0, GRANTED_TIME_OUTS).reduce((sum, ms) => sum + ms, withinMs);
    if (elapsedMs > limitMs) {
      this.lackedMembers ||= spread && this.#failure === undefined && this.#waitsForLeftLiar();
      this.#fail({
        code: 'endless',
        message: `the rules do not end within ${limitMs} ms of virtual time. If the game is that long, raise \`withinMs\``,
      });
    } else if (limitMs - elapsedMs > PATIENCE_MS) this.#tellOfLongWait();
  }

  /** Whether a liar has left, and the only open questions are those that `spread` lets nobody miss. */
  #waitsForLeftLiar(): boolean {
    const { lives } = this.#stage;
    const waits = lives.flatMap((life) => (life.isRunning ? [...life.waits.keys()] : []));
    const timeouts = waits.flatMap(({ kind, ms = 0 }) => (kind === 'round' && ms > 0 ? ms : []));
    const hasLiarLeft = lives.some(({ isLiar, end }) => isLiar && end === 'left');
    return hasLiarLeft && timeouts.length > 0 && timeouts.every((ms) => ms > PATIENCE_MS);
  }

  /** The result's warnings would come too late for a run that looks as if it hung. */
  #tellOfLongWait(): void {
    if (this.#hasToldOfWait) return;
    const waits = this.#stage.lives.flatMap((life) => (life.isRunning ? [...life.waits.keys()] : []));
    const long = waits.findLast(({ ms = 0 }) => ms > PATIENCE_MS && Number.isFinite(ms));
    if (long === undefined) return;
    this.#hasToldOfWait = true;
    process.emitWarning(
      `the rehearsal with the seed ${this.#seed} waits up to ${long.ms} virtual ms for ${visible(long.what)}, which can take many real minutes. Pass a shorter \`timeoutMs\` in tests`,
    );
  }

  #errorOf({ code, message, cause, life }: Finding & { readonly life?: Life }): Error {
    const { lives, history, events, isReplaying } = this.#stage;
    const seed = this.#seed;
    const { seeds, spread } = this.#setup;
    const correct = lives.filter(({ isLiar }) => !isLiar);
    const parting =
      code === 'parted' ? undefined : firstParting(history, ['stuck', 'threw', 'endless'].includes(code));
    const witness = life ?? correct.find(({ isRunning }) => isRunning) ?? (correct[0] as Life);
    const warnings = Array.from(this.#warnings.values(), (warning) => `${warning.code}: ${warning.message}`);
    const liars = lives.flatMap(({ isLiar, name }) => (isLiar ? name : []));
    const lines = [
      isReplaying ? `after the final reload, ${message}` : message,
      MISTAKES.includes(code) ? `If that is intended, pass { allow: ['${code}'] }.` : '',
      isReplaying
        ? 'A reload runs the rules again from their start, and calls no `onChange` of a closed question.'
        : '',
      parting === undefined ? '' : `Before that, ${parting.message}`,
      code === 'parted' || parting !== undefined ? '' : recentSteps(witness),
      standings(correct, code === 'stuck'),
      liars.length === 0 ? '' : `Liars: ${liars.join(', ')}`,
      section('What happened', events),
      section('Warnings', warnings),
      `Repeat this run with { seed: ${seed}${seeds === undefined ? '' : ', seeds: 1'}${seeds === undefined || spread ? '' : ', spread: false'} }.`,
    ];
    const origin = cause ?? parting?.cause;
    const error = new Error(
      lines
        .filter((line) => line !== '')
        .join('\n')
        .split('\n')
        .map((line) => visible(stripVTControlCharacters(line)))
        .join('\n'),
      origin === undefined ? {} : { cause: origin },
    );
    return Object.assign(error, { code, seed });
  }
}

function section(title: string, lines: readonly string[]): string {
  const omitted = lines.length > EVENTS_SHOWN ? ` (the last ${EVENTS_SHOWN} of ${lines.length})` : '';
  return lines.length === 0 ? '' : [`${title}${omitted}:`, ...lines.slice(-EVENTS_SHOWN)].join('\n  ');
}
