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
    in: 'machine/executor/',
    constant: 'KEYS_MAX',
    small: 3,
    at: 'this.#oldest.next()',
    atIn: 'machine/executor/state/key-memory.js',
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
    ['cluster/sync/earlier-topics.js', 'FRESH_MAX'],
    ['cluster/sync/topic-exchange.js', 'HELD_MAX'],
    ['cluster/epochs/', 'SHORT_LOGS_MAX'],
    ['machine/api/', 'VERIFIED_MAX'],
    ['machine/api/watch-cache.js', 'IDLE_MAX'],
    ['machine/apply/', 'RELAYED_MAX'],
    ['machine/executor/state/', 'LONG_VALUES_MAX'],
  ],
  'it only shortens the places in messages of errors': [
    ['machine/sandbox/', 'SOURCES_MAX'],
    ['machine/sandbox/', 'SOURCE_LENGTH_MAX'],
  ],
  'it paces or refuses work, and forgets nothing': [
    ['machine/users/', 'DUE_MAX'],
    ['machine/executor/', 'LONG_CLIENT_QUERIES_MAX'],
  ],
  'only clusters have it, and it has no campaign': [
    ['cluster/change/', 'DROPPED_MAX'],
    ['cluster/epochs/', 'PAST_EVIDENCE_MAX'],
    ['cluster/epochs/', 'ADDRESSES_MAX'],
    ['cluster/epochs/', 'PROOF_EPOCHS_MAX'],
    ['cluster/sync/', 'ATTEMPTS_MAX'],
    ['cluster/sync/', 'CLAIMS_MAX'],
    ['cluster/sync/', 'FALSE_CLAIMS_MAX'],
    ['cluster/votes/', 'CLAIMS_MAX'],
    ['machine/transfer/', 'LONG_PATHS_MAX'],
    ['machine/transfer/', 'QUESTIONS_MAX'],
  ],
};
