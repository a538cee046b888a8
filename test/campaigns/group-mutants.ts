import { partWith } from '../../scripts/lab/browser-code.mjs';
import { HONEST } from '../../src/campaigns/groups/tactics.ts';

/** Bugs that show only at a group's limits or at its end. Each has the scenario that exposes it, and the violation. */
export const GROUP_MUTANTS = [
  {
    name: 'a store in memory drops unordered messages',
    file: 'node/engine/ordering/orderer.js',
    find: 'store.holdUnordered?.(',
    replace: 'void (',
    scenario: { liar: 'withheld-marks', storage: 'memory', hasQuota: false },
    checker: /^progress: .* does not order a message/,
  },
  {
    name: 'a closing member serves nobody',
    file: 'group/policy/serve-peers.js',
    find: 'if (isDone ||',
    replace: 'if (true ||',
    scenario: { liar: 'none', storage: 'memory', hasQuota: false },
    checker: /^progress: .* does not finish/,
  },
];

/** Bugs that only the bundle for browsers could have, in its stand-ins. */
export const BROWSER_MUTANTS = [
  {
    name: 'the stand-in for Buffer writes numbers in the wrong byte order',
    find: 'value, !0);\n  }\n  writeUInt32BE',
    replace: 'value);\n  }\n  writeUInt32BE',
    checker: /other bytes in .*order\.qco/,
  },
  {
    name: "the stand-in for the log's checksum omits a byte",
    find: 'let crc = ~before,',
    replace: 'from += 1; let crc = ~before,',
    checker: /other bytes in |cannot restart/,
  },
].map((mutant) => ({
  ...mutant,
  get file() {
    return `bundled/${partWith(mutant.find)}`;
  },
}));

/** Liars make the only player doubted. After each of its moves they begin a round, before the move is delivered. */
export const ACCUSING = {
  seed: 38,
  n: 7,
  tactic: { ...HONEST, marks: 'accusing', votes: 'withheld', victims: 'all', senders: 'one', leadMs: -45 },
  players: 1,
  moves: 15,
  draws: 0,
  longBytes: 0,
  pauseMs: 400,
  isLobby: false,
};

/** Bugs that let a liar slow a group down. Each has the scenario that exposes it, and the violation. */
export const TIMED_MUTANTS = [
  {
    name: 'a member requests no payload while a peer seems to be sending it',
    file: 'protocol/stream/stream.js',
    find: 'this.#schedule?.due(instance, sources, this.tick)',
    replace: '[]',
    scenario: { tactic: 'trickle', moves: 3, longBytes: 0 },
    checker: /^the median move takes \d{5} ms/,
  },
  {
    name: 'a member keeps waiting for slow leaders',
    file: 'node/engine/ordering/slow-leaders.js',
    find: 'this.#slow.includes(leader)',
    replace: 'false',
    scenario: { n: 7, tactic: 'lead', moves: 14, longBytes: 0 },
    checker: /^the median move takes/,
  },
  {
    name: 'a sender stays doubted on the word of liars',
    file: 'node/engine/ordering/shared-doubts.js',
    find: 'credit >= 0',
    replace: 'true',
    scenario: ACCUSING,
    checker: /^the median move takes/,
  },
  {
    name: 'a member asks one holder at a time',
    file: 'protocol/stream/stream.js',
    find: 'this.#schedule?.due(instance, sources, this.tick)',
    replace: '[]',
    scenario: { tactic: 'withhold', pauseMs: 1_000, longBytes: 0 },
    checker: /^the median move takes/,
  },
  {
    name: 'a member waits twice as long as it should for a long payload',
    file: 'protocol/stream/pull-schedule.js',
    find: 'const TICKS_PER_BYTE = ',
    replace: 'const TICKS_PER_BYTE = 2 * ',
    scenario: { tactic: 'trickle' },
    checker: /^a move after 100000 bytes takes/,
  },
];

/** Bugs in `ask`. Each has the scenario that exposes it, and the violation. */
export const ASK_MUTANTS = [
  {
    name: 'one vote closes a round',
    file: 'protocol/ask/ask-round.js',
    find: 'late.length >= votesToClose',
    replace: 'late.length >= 1',
    scenario: { hardship: 'quota', fault: 'lies' },
    checker: /^time-out: /,
  },
  {
    name: 'the quota keeps no room for an open round',
    file: 'group/policy/policy.js',
    find: 'checkNew(messages, this.reservedBytes)',
    replace: 'checkNew(messages)',
    scenario: { hardship: 'quota', fault: 'none' },
    checker: /fails in turn .* quota/,
  },
  {
    name: 'the saved book lacks the open rounds',
    file: 'protocol/ask/ask-book.js',
    find: 'return { open, ',
    replace: 'return { open: [], ',
    scenario: { hardship: 'retention', fault: 'none' },
    checker: /^(progress|replay): /,
  },
  {
    name: 'keys are not checked against the entries',
    file: 'protocol/ask/ask-round.js',
    find: 'bytesEqual(publicKey, this.#keyOf(holder))',
    replace: 'true',
    scenario: { hardship: 'quota', fault: 'lies' },
    checker: /^(agreement|time-out): /,
  },
];
