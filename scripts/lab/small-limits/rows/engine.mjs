// The limits of broadcast, order, log and record.

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  'waiting instances': {
    in: 'node/engine/ordering/',
    constant: 'WAITING_MAX',
    small: 2,
    at: 'stream.waiting.length < WAITING_MAX',
    when: 'stream.waiting.length >= WAITING_MAX',
  },
};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {
  order: {
    crosses: ['waiting instances'],
    runs: 10,
    run: async (load, seed) => (await load('lab/campaigns/groups/limits-run.js')).runAtLimits({ seed, n: 4 }),
  },
};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'no campaign crosses it': [
    ['node/engine/deferred-pulls.js', 'DEFERRAL_TICKS_MAX'],
    ['node/engine/ordering/checkpoints.js', 'REMEMBERED'],
    ['node/log/memory-payloads.js', 'SHORT_BYTES_MAX'],
    ['node/record/cosigning.js', 'KEPT'],
    ['node/record/recorder.js', 'ENDS_MAX'],
    ['node/record/signing-pace.js', 'KEPT'],
    ['node/record/tile-files.js', 'CACHED_MAX'],
  ],
};
