import { SITUATIONS } from '../../src/campaigns/ledger/plan.ts';

/** A correct member joins after a liar, which has the state by then. */
const FETCHING = { changeMs: 400, lyingJoiners: 1, joinDelayMs: 4_000 };
const HALF = { ...SITUATIONS.half, form: 'object', changeMs: 400, patienceMs: 20_000 };
/** Agreed rules come with the founding, and change once. */
const agreed = (plan) => ({
  recordFrom: 1,
  patienceMs: 30_000,
  agreed: {
    beginning: 'founding',
    lastVersion: 2,
    flaw: 'none',
    isLong: false,
    lies: [],
    change: 'after',
    changeVersion: 2,
    changes: 'all',
    ...plan,
  },
});

/** Bugs of the state machine, each with a plan that exposes the bug and the checker that must report it. */
export const LEDGER_MUTANTS = [
  {
    name: 'pieces are not checked',
    file: 'proof/trie/piece.js',
    find: 'subtreeHash(hash, entries) === wanted.hash',
    replace: 'true',
    plan: { ...FETCHING, lies: ['false piece'] },
    checker: /^errors: .* after a complete state transfer, the root hash must equal the certified one/,
  },
  {
    name: 'f offers are believed',
    file: 'clusters/machine/seals/seal-search.js',
    find: 'first - 1), epoch.f + 1)',
    replace: 'first - 1), epoch.f)',
    plan: { ...FETCHING, lies: ['false seal', 'false edge'] },
    // A joiner that believes a false root may wait for its pieces for ever.
    checker: /^(divergence|outcomes|confirmed|progress):/,
  },
  {
    name: 'proofs of seals are not checked',
    file: 'clusters/machine/seals/seal-search.js',
    find: 'if (isTrue)',
    replace: 'if (true)',
    plan: { ...HALF, lies: ['false seal'] },
    checker: /^(divergence|outcomes|confirmed|once|progress):/,
  },
  {
    name: 'members do not state their seals before an epoch ends',
    file: 'clusters/machine/replica/replica.js',
    find: 'this.#applying?.keeper?.broadcastSealDigests();',
    replace: ';',
    plan: HALF,
    checker: /^progress: .* p4 .*"state":"fetching"/,
  },
  {
    name: 'members do not keep the signatures of a seal',
    file: 'clusters/machine/seals/seal-keeper.js',
    find: 'signatures.length === 0',
    replace: 'true',
    plan: { ...SITUATIONS.away, form: 'object', patienceMs: 30_000 },
    checker: /^progress: .* p1 .*"state":"fetching".* p2 has no node/,
  },
  {
    name: 'the time is that of the highest clock',
    file: 'clusters/machine/executor/time/statements.js',
    find: '.sort((a, b) => b - a)[f]',
    replace: '.sort((a, b) => b - a)[0]',
    plan: { lies: ['false clock'] },
    checker: /^time:/,
  },
  {
    name: 'the rules change once f+1 members are ready',
    file: 'clusters/machine/executor/time/statements.js',
    find: 'alike.length === n',
    replace: 'alike.length > epoch.f',
    plan: { faultsMs: 8_000, changeMs: 6_000, upgrade: 'short', lies: ['false ready'] },
    checker: /^(version|errors):/,
  },
  {
    name: 'the revision is not stored',
    file: 'clusters/machine/executor/machine.js',
    find: 'this.#head.format = revision.number;',
    replace: '',
    plan: FETCHING,
    checker: /^(divergence|outcomes|errors):/,
  },
  {
    name: 'the order is acknowledged before the commit',
    file: 'clusters/machine/apply/applier.js',
    find: 'this.#markSaving(index);',
    replace: 'this.#markSaving(index); void this.#options.order.acknowledge(index);',
    plan: {},
    checker: /^commit:/,
  },
  {
    name: 'the applier skips a message',
    file: 'clusters/machine/messaging/order-access.js',
    find: 'cursorAt(index)',
    replace: 'cursorAt(index + 1)',
    plan: {},
    checker: /messages must be applied in order and without gaps/,
  },
  {
    name: 'a commit is reported before it is durable',
    file: 'clusters/machine/outcomes/committer.js',
    find: 'const meta = encodeSaved(',
    replace: 'onCommitted(commit, undefined); const meta = encodeSaved(',
    plan: {},
    checker: /an index must be acknowledged only after its commit is durable/,
  },
  {
    name: 'voters take rules that do not load',
    file: 'clusters/member/votes/proposed-rules.js',
    find: 'throw failure;',
    replace: 'return;',
    plan: agreed({ lies: ['broken rules'] }),
    checker: /^votes:/,
  },
  {
    name: 'the parts of rules are not held against their digest',
    file: 'clusters/machine/executor/agreed/uploads.js',
    find: 'this.#platform.hexDigest(text) === digest',
    replace: 'true',
    plan: agreed({ lies: ['false parts'] }),
    checker: /^rules: the file in force/,
  },
  {
    name: 'a failed migration leaves the keys that it has added',
    file: 'clusters/machine/executor/agreed/undo-log.js',
    find: 'value ?? undefined',
    replace: 'value ?? this.#state.get(key)',
    plan: agreed({ flaw: 'throws' }),
    checker: /^sum:/,
  },
  {
    name: 'a restart forgets the deployment that is under way',
    file: 'clusters/machine/executor/agreed/deployment.js',
    find: 'JSON.parse(saved)',
    replace: '{ ...JSON.parse(saved), attempt: null }',
    plan: { ...agreed({ isLong: true }), faultsMs: 200, writesPerFault: 100 },
    checker: /^(seals|rules|divergence|outcomes|confirmed|errors|calls):/,
  },
];
