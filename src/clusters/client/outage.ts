import { onAbort, Trigger } from '../../base/signal.ts';
import type { Inquiry } from './inquiry.ts';
import { pause } from './requests/pause.ts';

type Command = Inquiry<unknown>;

/**
 * Keeps commands in the order of their calls while members are busy or cannot be reached. With a growing pause of its own, the oldest
 * command would wait longest, and overwrite the newer ones.
 *
 * A command is *stalled* from a round in which it has reached no member, or a busy one, until a round ends otherwise. Stalled commands,
 * and new ones behind them, wait together. They all leave when the shortest of their pauses ends, and so share a list.
 * No command waits for the success of another, which a proxy may refuse for ever.
 */
export class Outage {
  readonly #patienceMs: number;
  /** The running commands in the order of their calls. Those that wait have the function that lets them go. */
  readonly #commands = new Map<Command, (() => void) | undefined>();
  readonly #stalled = new Set<Command>();
  /** Present while commands wait. Fires when they leave. */
  #departure: Trigger | undefined;
  #isDue = false;

  /** `patienceMs` is the longest time for which waiting commands are held up by the round of another. */
  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** Adds a new command. Returns whether it must `wait` before its first round. */
  enter(command: Command): boolean {
    this.#commands.set(command, undefined);
    return this.#stalled.size > 0;
  }

  /** Notes whether a command's round has reached no member, or a busy one. */
  note(command: Command, isStalled: boolean): void {
    if (isStalled) this.#stalled.add(command);
    else if (this.#stalled.delete(command)) this.#departIfReady();
  }

  /** Waits for the next departure, which is due after `ms` at the latest, or until the command is over. */
  wait(command: Command, ms: number): Promise<void> {
    if (command.isOver) return Promise.resolve();
    return new Promise((resolve) => {
      const forget = onAbort(command.signal, () => resolve());
      this.#commands.set(command, () => {
        forget();
        resolve();
      });
      this.#departure ??= new Trigger();
      void this.#departAfter(ms, this.#departure);
      // Not at once: the caller does not await this promise yet, and so would resume after the later commands.
      void Promise.resolve().then(() => this.#departIfReady());
    });
  }

  leave(command: Command): void {
    this.#commands.delete(command);
    this.#stalled.delete(command);
    if (this.#departure === undefined) return;
    if ([...this.#commands.values()].some(Boolean)) this.#departIfReady();
    else this.#depart();
  }

  async #departAfter(ms: number, departure: Trigger): Promise<void> {
    await pause(ms, departure);
    if (this.#departure !== departure) return;
    this.#isDue = true;
    this.#departIfReady();
    await pause(this.#patienceMs, departure);
    if (this.#departure === departure) this.#depart();
  }

  /** A stalled command in the middle of a round could be overtaken, so the others wait for the end of that round. */
  #departIfReady(): void {
    if (this.#isDue && [...this.#stalled].every((command) => this.#commands.get(command))) this.#depart();
  }

  #depart(): void {
    this.#departure?.fire(undefined);
    this.#departure = undefined;
    this.#isDue = false;
    for (const [command, go] of this.#commands) {
      this.#commands.set(command, undefined);
      go?.();
    }
  }
}
