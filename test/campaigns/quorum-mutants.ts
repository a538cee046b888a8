const ORDER = 'protocol/order/total-order.js';
const ORDERER = 'node/engine/ordering/orderer.js';
const DRIVER = 'node/engine/driver.js';
const QUORUM = 'clusters/member/change/quorum';
/** The member accepts messages behind a partition, misses the change, and returns. */
const STRANDED = { step: 'start', absence: 'partition' };

/**
 * Bugs in changes with a quorum. Each replaces one expression of the built code, and has the plan of a change that exposes it, and the
 * checker that must report it. `mutes` is an assertion that would notice the bug before that checker.
 */
export const QUORUM_MUTANTS = [
  {
    name: 'f marks end the order',
    file: ORDER,
    find: 'i + this.#thresholds.liars',
    replace: 'i + this.#thresholds.liars - 1',
    liars: 1,
    change: { lies: ['other digest'] },
    checker: /^consent:/,
  },
  {
    name: 'the last checkpoint lacks the successor',
    file: ORDER,
    find: '{ next: this.#successor }',
    replace: '{}',
    checker: /^progress: in vain for a change/,
  },
  {
    name: 'a member signs an end that f members have signed',
    file: `${QUORUM}/epoch-ending.js`,
    find: 'signatures.signedBy(quorums.adopt)',
    replace: 'signatures.signedBy(quorums.adopt - 1)',
    liars: 1,
    change: { lies: ['false handover'] },
    checker: /^(handover|errors):/,
  },
  {
    name: 'f+1 signatures complete a handover',
    file: `${QUORUM}/epoch-ending.js`,
    find: 'signatures.signedBy(quorums.approve)',
    replace: 'signatures.signedBy(quorums.adopt)',
    mutes: 'a handover must have a quorum',
    checker: /^(proofs|progress|errors):/,
  },
  {
    name: 'a handover waits for all members',
    file: `${QUORUM}/handover-signatures.js`,
    find: 'signatures.size >= count',
    replace: 'signatures.size >= this.#cluster.committee.n',
    change: { step: 'last cut', absence: 'hang' },
    checker: /^progress: in vain for a change/,
  },
  {
    name: 'a change does not wait for enough running members',
    file: `${QUORUM}/readiness.js`,
    find: 'away.length > next.committee.f',
    replace: 'false',
    change: { kind: 'late joiner' },
    checker: /^progress: in vain for commands without the joiner/,
  },
  {
    name: 'a member that is removed does not hold back its broadcasts',
    file: `${QUORUM}/readiness.js`,
    find: 'isRemovedBy(next, name)',
    replace: 'false',
    change: { kind: 'half', step: 'begun' },
    checker: /^dropped: .* was correct and connected/,
  },
  {
    name: 'the last ordered message is resent',
    file: `${QUORUM}/quorum-change.js`,
    find: 'unorderedIn(epoch, lastOrdered, next.limits.payloadBytes, this.#resend)',
    replace: 'unorderedIn(epoch, Math.max(0, lastOrdered - 1), next.limits.payloadBytes, this.#resend)',
    checker: /^(once:|errors:|progress: in vain for accepted messages)/,
  },
  {
    name: 'the messages to resend are not stored',
    file: `${QUORUM}/quorum-change.js`,
    find: '{ firstSeq, messages: accepted, removedIn: 0 }',
    replace: '{ firstSeq, messages: [], removedIn: 0 }',
    change: { ...STRANDED, restart: { step: 'begun', fault: 'before' } },
    checker: /^(once:|progress: in vain for accepted messages)/,
  },
  {
    name: 'idempotency keys do not move with resent messages',
    file: `${QUORUM}/quorum-change.js`,
    find: 'seq < firstSeq + resent',
    replace: 'false',
    change: STRANDED,
    checker: /^(once|outcomes):/,
  },
  {
    name: 'dropped messages are not reported',
    file: `${QUORUM}/quorum-change.js`,
    find: 'from <= to',
    replace: 'false',
    change: { ...STRANDED, kind: 'replace', hitsMovers: true },
    checker: /^progress: in vain for accepted messages/,
  },
  {
    name: 'messages are delivered before they are ordered',
    file: 'node/readers.js',
    find: 'this.delivered !== this.store',
    replace: 'true',
    checker: /^(deliveries|readers):/,
  },
  {
    name: 'a visitor does not verify a handover',
    file: `${QUORUM}/visitor.js`,
    find: 'handoverCounts(verifyBytes, handover, before, definition)',
    replace: 'true',
    n: 7,
    liars: 1,
    change: { step: 'start', lies: ['false visit'] },
    checker: /^(handover|order|readers|errors|progress|proofs):/,
  },
];

/** Bugs that an assertion of the core must notice in a calm change. `after` is text that follows `find`, to make it unique. */
export const ASSERTED_MUTANTS = [
  {
    name: 'a turn leaves without a sync',
    file: DRIVER,
    find: 'group.binds && !group.isAwaited',
    replace: '(group.binds = false)',
    assertion: 'a turn must be durable before it is released',
  },
  {
    name: 'the turns of a sync leave backwards',
    file: DRIVER,
    find: 'group.turns.push(turn)',
    replace: 'group.turns.unshift(turn)',
    assertion: 'turns must be released in order',
  },
  {
    name: 'the orderer does not count turns',
    file: DRIVER,
    find: 'order.computed()',
    replace: 'undefined',
    assertion: 'a turn must be computed before it is durable',
  },
  {
    name: 'a cut does not wait for its turn',
    file: ORDERER,
    find: 'this.#steps[0].turn <= this.#durableTurns',
    replace: 'true',
    assertion: 'a cut must be durable before its messages get indexes',
  },
  {
    name: 'the log is trimmed to a state that is not saved',
    file: ORDERER,
    find: 'log.save(state)',
    replace: 'void log.save(state)',
    assertion: 'a checkpoint must be durable before the log is trimmed to it',
  },
  {
    name: 'the present definition is carried',
    file: `${QUORUM}/epoch-ending.js`,
    find: 'this.add(definition)',
    replace: 'this.add(this.#cluster)',
    assertion: 'a carried definition must follow this epoch',
  },
  {
    name: 'marks name a definition as soon as it is carried',
    file: `${QUORUM}/epoch-ending.js`,
    find: 'due.find((one) => this.unready(one).length === 0)',
    change: { kind: 'late joiner' },
    replace: 'carried[0]',
    assertion: 'marks must name only a supported definition',
  },
  {
    name: 'a member signs in every step',
    file: `${QUORUM}/epoch-ending.js`,
    find: 'signatures.own === undefined',
    after: ' ?',
    replace: 'true',
    assertion: 'a member must sign only one end of an epoch',
  },
  {
    name: 'one signature too few counts',
    file: `${QUORUM}/handover-signatures.js`,
    find: 'signatures.size >= count',
    replace: 'signatures.size >= count - 1',
    assertion: 'a handover must have a quorum',
  },
];
