// Finds the machines of a cluster in its ordered messages, where no running member can be asked.
import { agreedItems } from '../../../base/committee/agreed-answers.ts';
import type { Committee } from '../../../base/committee/committee.ts';
import { machineNamedIn } from '../../machine/executor/describe.ts';

/**
 * The most machines that are counted for one sender. This bounds memory, because a faulty sender can name any number of
 * machines.
 */
const MACHINES_PER_SENDER_MAX = 256;

/** Which senders have sent messages for which machines. */
export class MachineUse {
  readonly #bySender = new Map<string, Set<string>>();

  add(sender: string, payload: Uint8Array): void {
    const machine = machineNamedIn(payload);
    if (machine === undefined) return;
    const names = this.#bySender.get(sender) ?? new Set();
    if (names.size < MACHINES_PER_SENDER_MAX) this.#bySender.set(sender, names.add(machine));
  }

  /** The machines that f+1 senders have used. */
  confirmed(committee: Committee): readonly string[] {
    return agreedItems(committee, this.#bySender.values());
  }
}
