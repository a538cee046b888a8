// The limits of the record, of machines and of clusters.
import { runOf } from '../run-of.mjs';

/** Each change follows a skip, so that logs are trimmed. */
const CHANGES = [
  { skips: true, kind: 'limit' },
  { skips: true, kind: 'key' },
];

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  'signed heads': {
    in: 'node/record/cosigning.js',
    constant: 'KEPT',
    small: 4,
    at: 'statements.delete(oldest)',
  },
  'unsigned heads': {
    in: 'node/record/signing-pace.js',
    constant: 'KEPT',
    small: 2,
    at: 'this.#unsigned.shift()',
  },
  'ends of epochs': {
    in: 'node/record/',
    constant: 'ENDS_MAX',
    small: 1,
    at: '[...this.#note.ends, { epoch, ordered }]',
    when: 'this.#note.ends.length >= ENDS_MAX',
  },
  'keys of commands': {
    in: 'clusters/machine/executor/',
    constant: 'KEYS_MAX',
    small: 3,
    at: 'this.#oldest.next()',
    atIn: 'clusters/machine/executor/state/key-memory.js',
  },
  // A store on disk allows a sixteenth of a segment, which is as much in a campaign. Larger keys make that three of them.
  'keys of broadcasts': {
    in: 'node/log/',
    constant: 'KEYS_BYTES_MAX',
    small: 4_096,
    beside: { KEY_BYTES: 1_300 },
    at: 'message.seq >= seq || this.#bytes <= this.#bytesMax',
    when: 'message.seq < seq && this.#bytes > this.#bytesMax',
  },
};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {
  commands: {
    crosses: ['keys of commands', 'signed heads', 'unsigned heads'],
    runs: 10,
    run: runOf('limits/command-keys-run.js', 'runCommandKeys'),
  },
  epochs: {
    crosses: ['keys of broadcasts', 'keys of commands', 'signed heads', 'ends of epochs'],
    runs: 10,
    run: runOf('epochs/quorum/run.js', 'runQuorum', () => ({
      n: 4,
      hasShortLogs: true,
      repeatsOldCalls: true,
      changes: CHANGES,
    })),
  },
};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'a cache: what is dropped is computed or read again': [
    ['clusters/member/sync/earlier-topics.js', 'FRESH_MAX'],
    ['clusters/member/sync/topic-exchange.js', 'HELD_MAX'],
    ['clusters/member/epochs/', 'SHORT_LOGS_MAX'],
    ['clusters/machine/api/', 'VERIFIED_MAX'],
    ['clusters/machine/api/watch-cache.js', 'IDLE_MAX'],
    ['clusters/machine/apply/', 'RELAYED_MAX'],
    ['clusters/machine/executor/state/', 'LONG_VALUES_MAX'],
  ],
  'it only shortens the places in messages of errors': [
    ['clusters/machine/sandbox/', 'SOURCES_MAX'],
    ['clusters/machine/sandbox/', 'SOURCE_LENGTH_MAX'],
  ],
  'it paces or refuses work, and forgets nothing': [
    ['clusters/machine/users/', 'DUE_MAX'],
    ['clusters/machine/executor/', 'LONG_CLIENT_QUERIES_MAX'],
  ],
  'only clusters have it, and it has no campaign': [
    ['clusters/member/change/', 'DROPPED_MAX'],
    ['clusters/member/epochs/', 'PAST_EVIDENCE_MAX'],
    ['clusters/member/epochs/', 'ADDRESSES_MAX'],
    ['clusters/member/epochs/', 'PROOF_EPOCHS_MAX'],
    ['clusters/member/sync/', 'ATTEMPTS_MAX'],
    ['clusters/member/sync/', 'CLAIMS_MAX'],
    ['clusters/member/sync/', 'FALSE_CLAIMS_MAX'],
    ['clusters/member/votes/', 'CLAIMS_MAX'],
    ['clusters/machine/transfer/', 'LONG_PATHS_MAX'],
    ['clusters/machine/transfer/', 'QUESTIONS_MAX'],
  ],
};
