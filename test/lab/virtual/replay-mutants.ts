/** Bugs that only a true message in a wrong place exposes. Each has the acts of a run, and the checker that must report it. */
export const REPLAY_MUTANTS = [
  {
    name: 'the handover of an earlier epoch counts',
    file: 'cluster/change/quorum/epoch-ending.js',
    find: 'this.#carried.has(toHex(next))',
    replace: 'true',
    acts: ['limit'],
    checker: /^progress: .* the handover of epoch 2 needs/,
  },
];
