/** Bugs that stop or split a table. Each has the seed of an evening of four at which the search begins, and the violation. */
export const TABLE_MUTANTS = [
  {
    name: 'a farewell frees its seat while another member is away',
    file: 'group/lobby/table/seating.js',
    find: '[staying, kept].find(canGoOn) ?? last.seats',
    replace: 'staying',
    firstSeed: 18,
    checker: /^(stranded|progress): /,
  },
  {
    name: 'whoever was there before a game counts as having answered a farewell',
    file: 'group/lobby/table/tally.js',
    find: '}\n    get isBreak()',
    replace:
      'if (this.leavers.size > 0) for (const { name } of sitting.seats) this.answered.add(name); }\n get isBreak()',
    firstSeed: 19,
    checker: /^(stranded|progress): /,
  },
  {
    name: 'an updated page runs a sitting with its own `payloadBytes`',
    file: 'group/lobby/table/sitting-group.js',
    find: 'payloadBytes: sitting.payloadBytes',
    replace: '',
    firstSeed: 2,
    checker: /^(fork|progress): /,
  },
  {
    name: 'the last members wait for ever',
    file: 'group/lobby/table/leaving.js',
    find: 'return this.awaited.length === 0',
    replace: 'return false',
    firstSeed: 1,
    checker: /^progress: /,
  },
];
