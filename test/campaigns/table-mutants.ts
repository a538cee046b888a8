/** Bugs that stop or split a table. Each has the seed of an evening of four at which the search begins, and the violation. */
export const TABLE_MUTANTS = [
  {
    name: 'a farewell frees its seat while another member is away',
    file: 'group/lobby/table/seating.js',
    find: '[staying, kept].find(canGoOn) ?? last.seats',
    replace: 'staying',
    firstSeed: 5,
    checker: /^(stranded|progress): /,
  },
  {
    name: 'whoever was there before a game counts as having answered a farewell',
    file: 'group/lobby/table/tally.js',
    find: '}\n    get isBreak()',
    replace:
      'if (this.leavers.size > 0) for (const { name } of sitting.seats) this.answered.add(name); }\n get isBreak()',
    firstSeed: 5,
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
  {
    name: 'a knocker deletes its key at once, and its approvals stand',
    file: 'group/lobby/table/running-table.js',
    find: 'isWithdrawing: isAsking ? true : undefined',
    replace: 'isWithdrawing: joining.inLobby || joining.unaccepted ? true : undefined',
    firstSeed: 2,
    checker: /^left: Guest/,
  },
  {
    name: 'whoever leaves a list that it has not confirmed gives up after ten seconds',
    file: 'group/lobby/table/running-table.js',
    find: 'await joining.withdraw();',
    replace:
      'await joining.withdraw(), this.#context.clock.after(10_000, () => void this.#end(undefined, true));',
    firstSeed: 4,
    checker: /^left: /,
  },
  {
    name: 'a guest who leaves as the host starts ignores the final list',
    file: 'group/lobby/table/running-table.js',
    find: 'const isAsking = !isOpenHost &&',
    replace: 'const isAsking = joining.inLobby === undefined &&',
    firstSeed: 9,
    checker: /^left: /,
  },
];
