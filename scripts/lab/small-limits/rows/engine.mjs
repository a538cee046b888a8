// The limits of broadcast, binary agreement, order and log.
import { runOf } from '../run-of.mjs';

const GREEDY = { n: 4, storage: 'memory', hasQuota: false };

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  'phases ahead': {
    in: 'protocol/agreement/bracha87/',
    constant: 'PHASES_AHEAD',
    at: 'this.#missed.miss(from, phase)',
  },
  'phases behind': {
    in: 'protocol/agreement/bracha87/',
    constant: 'PHASES_BEHIND',
    at: 'this.#phases.forgetBefore(this.#floor)',
  },
  'votes in late phases': { in: 'node/log/', at: 'this.#byPhase.delete(earlier)' },
  'rounds ahead': {
    in: 'protocol/agreement/mmr/',
    constant: 'AHEAD_ROUNDS',
    small: 1,
    at: 'this.#missed.drop(from, message.round)',
  },
  window: { in: 'protocol/stream/stream.js', at: 'this.dropped.outsideWindow += 1' },
  'bytes of a sender': {
    in: 'protocol/stream/',
    at: 'this.#bytes + this.#bookedBytes + more <= this.#budget * share',
    when: 'this.#bytes + this.#bookedBytes + more > this.#budget * share',
  },
  retention: { in: 'node/log/log-index.js', at: 'this.payloads.dropBelow(known.firstRow)' },
  'proven digests': {
    in: 'protocol/member/proven-digests.js',
    constant: 'ANCHORS_MAX',
    small: 2,
    beside: { PIECE_INSTANCES: 'HASH_BLOCK_INSTANCES' },
    at: 'attempt.anchors.filter((_, index) => index % 2 === 0)',
  },
  'wait for a holder': {
    in: 'protocol/member/skip-ahead.js',
    constant: 'HOLDER_TICKS',
    small: 10,
    // Holders then send slowly.
    beside: { LINK_BYTES_BUSY: 0 },
    besideIn: 'node/engine/',
    at: 'triesHolder && !isOverdue',
    when: 'triesHolder && isOverdue',
  },
  'short skips': {
    in: 'protocol/member/skip-ahead.js',
    constant: 'LOWER_MAX',
    small: 1,
    at: 'lower >= LOWER_MAX',
    when: 'lower >= LOWER_MAX',
  },
  'spans ahead': {
    in: 'protocol/broadcaster/lookahead.js',
    constant: 'SPANS_MAX',
    small: 1,
    at: 'following === undefined || !hasRoom()',
    when: '!hasRoom()',
  },
  'waiting instances': {
    in: 'node/engine/ordering/',
    constant: 'WAITING_MAX',
    small: 2,
    at: 'stream.waiting.length < WAITING_MAX',
    when: 'stream.waiting.length >= WAITING_MAX',
  },
  'marks ahead': {
    in: 'node/engine/ordering/',
    constant: 'AHEAD_ROUNDS',
    small: 2,
    beside: { REPORT_ROUNDS: 1 },
    at: 'this.#deferred.add({ sender, instance, round, payload: body.payload })',
  },
  'marks heard early': {
    in: 'protocol/order/',
    constant: 'HEARD_ROUNDS',
    small: 0,
    at: 'round > highest',
    when: 'round > highest',
  },
  checkpoints: {
    in: 'node/engine/ordering/',
    constant: 'REMEMBERED',
    small: 1,
    at: 'this.#remembered.shift()',
  },
  accusations: {
    in: 'node/engine/ordering/',
    constant: 'EXPIRY_MS',
    small: 3_000,
    at: 'this.#suspects.delete(sender)',
  },
  'pinned bytes': {
    in: 'node/log/',
    constant: 'PINNED_BYTES_MAX',
    small: 4_096,
    at: 'Math.max(PINNED_BYTES_MAX, held?.bytesMax ?? 0)',
    instead: 'PINNED_BYTES_MAX',
    when: 'excess > PINNED_BYTES_MAX',
  },
};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {
  phases: {
    crosses: ['phases ahead', 'phases behind', 'votes in late phases', 'rounds ahead'],
    runs: 20,
    run: runOf('stalls/run.js', 'runStall', (seed) =>
      seed % 2 === 1 ? { n: 4, form: 'bit', phases: 40, isLucky: true } : { n: 4, form: 'common-bit' },
    ),
  },
  order: {
    crosses: [
      'proven digests',
      'wait for a holder',
      'waiting instances',
      'marks ahead',
      'marks heard early',
      'checkpoints',
      'queue of a link',
    ],
    runs: 10,
    run: runOf('groups/limits-run.js', 'runAtLimits', (seed) =>
      seed % 3 === 0 ? { n: 4 } : { ...GREEDY, liar: 'long-messages' },
    ),
  },
  floods: {
    crosses: ['window', 'bytes of a sender', 'pinned bytes', 'accusations'],
    runs: 10,
    run: runOf('groups/limits-run.js', 'runAtLimits', (seed) => ({
      ...GREEDY,
      liar: seed % 2 === 1 ? 'withheld-marks' : 'invalid-batches',
    })),
  },
  skips: {
    crosses: ['short skips', 'skips without a holder'],
    runs: 5,
    run: runOf('groups/limits-run.js', 'runAtLimits', () => ({
      ...GREEDY,
      n: 5,
      liar: 'long-messages',
      outageMs: 25_000,
    })),
  },
  broadcasters: {
    crosses: ['spans ahead'],
    runs: 10,
    run: runOf('limits/lookahead-run.js', 'runLookahead'),
  },
};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'a cache or a layout: nothing is lost': [
    ['node/record/', 'CACHED_MAX'],
    ['node/log/memory-payloads.js', 'SHORT_BYTES_MAX'],
  ],
  'it sets a pace, and nothing is dropped at it': [
    ['protocol/broadcaster/bursts.js', 'GROWTH_MAX'],
    ['protocol/broadcaster/bursts.js', 'JUDGING_TICKS_MAX'],
    ['protocol/broadcaster/uplink.js', 'FLUSH_PAUSE_TICKS_MAX'],
  ],
  'a deferred request is sent, not dropped': [['node/engine/', 'DEFERRAL_TICKS_MAX']],
  'one proof of a fault is enough, and the first ones stay': [['node/engine/', 'PROOFS_PER_MEMBER']],
};
