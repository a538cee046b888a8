// Faults that stall the order or slow its recovery, each with the period in which the campaign `periods` must find it.

const ORDERER = 'node/engine/ordering/orderer.js';

export const LEADERS_PAUSE = {
  name: 'a leader keeps every pause',
  file: ORDERER,
  find: 'this.#mayProposeEarly = !this.#isInPause;',
  replace: '',
};

export const PERIOD_MUTANTS = [
  {
    ...LEADERS_PAUSE,
    firstSeed: 4,
    checker: 'recovery',
    period: { hostility: 'failing links', lengthMs: 420_000, conduct: 'absent leader' },
  },
  {
    name: 'a message behind a blocked mark starts no round',
    file: ORDERER,
    find: '|| this.#hasBlocked ',
    replace: '',
    checker: 'blocked',
    period: { hostility: 'slow members', lengthMs: 500, conduct: 'honest' },
  },
  {
    name: 'the timeout grows in rounds without a wait',
    file: 'node/engine/ordering/backoff.js',
    find: 'Math.min(doubledMs, earnedMs,',
    replace: 'Math.min(doubledMs,',
    checker: 'recovery',
    period: { hostility: 'failing links', lengthMs: 500, conduct: 'silent' },
  },
];
