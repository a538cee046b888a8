// Planted bugs that show only beyond a limit, each with the campaign of `npm run lab -- small-limits` that must find it.
export const LIMIT_MUTANTS = [
  {
    campaign: 'lobby',
    name: 'a host accepts expired stamps',
    checker: /seats: Zoe is back/,
    file: 'group/lobby/host.js',
    find: 'Math.max(this.#floor, this.#period.stamp)',
    replace: 'this.#floor',
  },
  {
    campaign: 'old-topics',
    name: 'a book forgets that a round has finished',
    checker: /agreement:|progress:/,
    file: 'protocol/rounds/kept-results.js',
    find: "this.#forgotten.add([...oldest].join(''));",
    replace: '',
  },
  {
    campaign: 'commands',
    name: 'a machine forgets a key that has left its window',
    checker: /once:/,
    file: 'clusters/machine/executor/state/key-memory.js',
    find: ' ?? this.#kept.get(member, slot)',
    replace: '',
  },
  {
    campaign: 'epochs',
    name: 'the keys of dropped epochs are forgotten at once',
    checker: /once:/,
    file: 'clusters/member/epochs/past-log-store.js',
    find: 'let found = this.used.keyOf(key);',
    replace: 'let found;',
  },
];
