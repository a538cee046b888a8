/**
 * Shares the relay's work. While there is little, each envelope is handled as it arrives. Beyond that, connections wait for their turn.
 *
 * Invariants:
 * - One turn of the event loop does `TURN_STEPS_MAX` steps for all connections together, and one envelope more.
 * - Addresses that wait get equal shares of the steps. So do the rooms of an address, and its connections in a room.
 */

/** A step is one copy of a short packet, which takes about 10 µs. */
const TURN_STEPS_MAX = 2_048;
/** How many steps each of those who wait gets before the next. Smaller shares and turns make each step cost more. */
const SHARE_STEPS = 64;

export interface Task {
  /** Whether it has something to do now. */
  readonly isReady: boolean;
  /** Does the next thing, and returns how many steps that has taken. */
  step(): number;
}

/** Tasks that take turns. One that overdraws its share sits out until it has paid for that. */
class Ring<Key, Member extends Task> implements Task {
  readonly #entries = new Map<Key, { readonly task: Member; credit: number }>();

  get isReady(): boolean {
    return this.#entries.size > 0;
  }

  /** Returns the task with this key, which it adds at the end if there is none. */
  join(key: Key, make: () => Member): Member {
    const entry = this.#entries.get(key) ?? { task: make(), credit: SHARE_STEPS };
    this.#entries.set(key, entry);
    return entry.task;
  }

  step(): number {
    // The loop comes again to each entry that it moves to the end.
    for (const [key, entry] of this.#entries) {
      if (entry.credit > 0) {
        const steps = entry.task.isReady ? entry.task.step() : 0;
        entry.credit -= steps;
        if (!entry.task.isReady) this.#entries.delete(key);
        return steps;
      }
      entry.credit += SHARE_STEPS;
      this.#entries.delete(key);
      this.#entries.set(key, entry);
    }
    return 0;
  }
}

/** One connection's access to the turns. */
export interface Lane {
  /** Runs a task while it is ready: now as far as this turn allows, and the rest in its later turns. */
  run(task: Task): void;
}

export class Turns {
  readonly #addresses = new Ring<string, Ring<string, Ring<Task, Task>>>();
  /** Nobody waits while this is below `TURN_STEPS_MAX`. */
  #steps = 0;

  laneOf(address: string, room: string): Lane {
    return {
      run: (task) => {
        this.#work(task);
        if (!task.isReady) return;
        const rooms = this.#addresses.join(address, () => new Ring());
        rooms.join(room, () => new Ring()).join(task, () => task);
      },
    };
  }

  #work(task: Task): void {
    while (this.#steps < TURN_STEPS_MAX && task.isReady) {
      if (this.#steps === 0) setImmediate(this.#beginTurn);
      this.#steps += Math.max(1, task.step());
    }
  }

  readonly #beginTurn = (): void => {
    this.#steps = 0;
    this.#work(this.#addresses);
  };
}
