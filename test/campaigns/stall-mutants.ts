// Faults that leave an agreement undecided for good, each with the kind of run in which the campaign `stalls` must find it.

const AGREEMENTS = 'protocol/member/agreements/';
const MMR = 'protocol/agreement/mmr/binary-agreement.js';
const TOLD = { n: 7, splits: true, told: 'calls', restarts: 'none' };

export const STALL_MUTANTS = [
  {
    name: 'an agreement stops after 32 phases',
    file: 'protocol/agreement/bracha87/consensus.js',
    find: 'this.#lastPhase = phasesMax;',
    replace: 'this.#lastPhase = 32;',
    scenario: { form: 'bit', n: 4, splits: false, restarts: 'none' },
  },
  {
    name: 'a member that adopts a bit before its call takes no steps',
    file: `${AGREEMENTS}agreements.js`,
    find: 'this.#helpInTime(entry, effects);',
    replace: ';',
    scenario: { ...TOLD, form: 'bit', phases: 1 },
  },
  {
    name: 'a member that adopts a result inside a common subset gives no input there',
    file: 'protocol/subset/common-subset.js',
    find: 'if (seat.asked)',
    replace: 'if (seat.asked || seat.decided !== undefined)',
    scenario: { ...TOLD, form: 'value', phases: 1 },
  },
  {
    name: 'peers retransmit nothing to a member that has decided on bytes',
    file: 'protocol/subset/value-agreement.js',
    find: 'this.#choice?.owedTo(peer) ?? []',
    replace: 'this.#decides.has(peer) ? [] : this.#choice?.owedTo(peer) ?? []',
    scenario: { form: 'value', n: 4, splits: true, phases: 1, restarts: 'the decider' },
  },
  {
    name: 'with a common coin, a member that adopts a bit relays nothing',
    file: MMR,
    find: 'this.#decision === undefined || this.#halted || this.#hasEntered(round)',
    replace: 'true',
    scenario: { ...TOLD, form: 'common-bit' },
  },
  {
    name: 'with a common coin, a member that adopts a result on bytes relays nothing in later rounds',
    file: MMR,
    find: 'this.#decision === undefined || this.#halted || this.#hasEntered(round)',
    replace: 'true',
    scenario: { ...TOLD, form: 'common-value' },
  },
  {
    name: 'with a common coin, peers retransmit nothing to a member that has decided',
    file: MMR,
    find: 'if (this.#halted)\n            return decide;',
    replace: 'if (this.#halted || this.#deciders[arguments[0]] !== undefined)\n            return decide;',
    scenario: { ...TOLD, form: 'common-bit', told: 'crashes with its answer' },
  },
];
