import { machineNamedIn } from '../../../clusters/machine/executor/describe.ts';

/** Bounds the names that are tracked, because a faulty member could invent any number of them. */
const NAMES_PER_SENDER_MAX = 64;

/**
 * Collects the names of the state machines that ordered messages address, because a definition need not list those
 * whose rules are local functions. A name counts once f+1 members have sent a message for it.
 */
export class MachineNames {
  /**
   * The state as plain JSON, from which the constructor can resume: the confirmed names, and by sender those it has
   * used.
   */
  readonly memory: { readonly known: string[]; readonly sent: [from: string, names: string[]][] };

  constructor(memory: MachineNames['memory'] = { known: [], sent: [] }) {
    this.memory = memory;
  }

  note(payload: Uint8Array, from: string, f: number): void {
    const { known, sent } = this.memory;
    const name = machineNamedIn(payload);
    if (name === undefined || known.includes(name)) return;
    if (!sent.some(([sender]) => sender === from)) sent.push([from, []]);
    const [, names = []] = sent.find(([sender]) => sender === from) ?? [];
    if (names.includes(name) || names.length === NAMES_PER_SENDER_MAX) return;
    names.push(name);
    if (sent.filter(([, others]) => others.includes(name)).length > f) known.push(name);
  }
}
