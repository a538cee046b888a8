/** A member that has promised also waits for the answer that it has processed, which would hide a broken promise. */
const NO_WAIT = { file: 'group/ask/under-way.js', find: 'unordered.length > 0', replace: 'false' };

/** Bugs in the results that come before the order. Each has the scenario that exposes it, and the violation. */
export const MOVE_MUTANTS = [
  {
    name: '2f promises fix the answers',
    file: 'protocol/ask/ask-round.js',
    find: 'size < this.#thresholds.promisesToFix',
    replace: 'size < this.#thresholds.promisesToFix - 1',
    scenario: { n: 4, lie: 'moves at the deadline', powerLoss: 'none', stallMs: 400 },
    checker: /^(agreement|secrecy): /,
  },
  {
    name: 'members promise an answer behind a blocked mark',
    file: 'group/ask/unordered-answers.js',
    find: 'this.#processed?.has(sender, one.instance) === true',
    replace: 'true',
    scenario: { n: 4, lie: 'moves behind a blocked mark' },
    checker: /^(progress|promise|agreement): /,
  },
  {
    name: 'a member votes after a promise',
    file: 'protocol/ask/ask-round.js',
    find: ' && !this.#promised.has(this.#context.self)',
    replace: '',
    beside: [NO_WAIT],
    scenario: { n: 4, lie: 'moves at the deadline', powerLoss: 'none', stallMs: 6_000 },
    checker: /^promise: /,
  },
  {
    name: 'a restart forgets a promise',
    file: 'group/ask/deadlines.js',
    find: 'runner.mayVote()',
    replace: 'true',
    beside: [NO_WAIT],
    scenario: { n: 4, lie: 'moves at the deadline', powerLoss: 'promise', stallMs: 6_000 },
    checker: /^promise: /,
  },
  {
    name: "a liar's last answer is taken for its first",
    file: 'protocol/ask/ask-round.js',
    find: 'coming(member).find(fits)',
    replace: 'coming(member).findLast(fits)',
    scenario: { n: 4, lie: 'moves twice', powerLoss: 'none', stallMs: 400 },
    checker: /^agreement: /,
  },
  {
    name: 'the answer of a member with other terms is fixed',
    file: 'protocol/ask/ask-round.js',
    find: 'this.#agrees(asked, terms)',
    replace: 'true',
    scenario: { n: 4, lie: 'enters with other terms', powerLoss: 'none' },
    checker: /^(progress|agreement): /,
  },
  {
    name: 'a game ends before its last move is ordered',
    file: 'group/ask/asks.js',
    find: 'while (book.hasUnorderedResult)',
    replace: 'while (false)',
    scenario: { n: 4, lie: 'moves in time' },
    checker: /^ending: /,
  },
];
