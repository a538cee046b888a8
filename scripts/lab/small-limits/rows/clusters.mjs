// The limits of clusters.

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'no campaign crosses it': [
    ['cluster/change/quorum/quorum-change.js', 'DROPPED_MAX'],
    ['cluster/epochs/epoch-evidence.js', 'PAST_EVIDENCE_MAX'],
    ['cluster/epochs/past-log-store.js', 'ADDRESSES_MAX'],
    ['cluster/epochs/past-log-store.js', 'PROOF_EPOCHS_MAX'],
    ['cluster/epochs/past-log-store.js', 'SHORT_LOGS_MAX'],
    ['cluster/sync/record-download.js', 'ATTEMPTS_MAX'],
    ['cluster/sync/record-download.js', 'CLAIMS_MAX'],
    ['cluster/sync/record-download.js', 'FALSE_CLAIMS_MAX'],
    ['cluster/votes/claims.js', 'CLAIMS_MAX'],
    ['machine/api/query-service.js', 'VERIFIED_MAX'],
    ['machine/api/watch-cache.js', 'IDLE_MAX'],
    ['machine/apply/signature-checks.js', 'RELAYED_MAX'],
    ['machine/executor/kinds/sandbox-executor.js', 'LONG_CLIENT_QUERIES_MAX'],
    ['machine/executor/state/key-memory.js', 'KEYS_MAX'],
    ['machine/executor/state/store-scanner.js', 'LONG_VALUES_MAX'],
    ['machine/sandbox/source-map.js', 'SOURCES_MAX'],
    ['machine/sandbox/source-map.js', 'SOURCE_LENGTH_MAX'],
    ['machine/transfer/messages.js', 'QUESTIONS_MAX'],
    ['machine/transfer/server.js', 'LONG_PATHS_MAX'],
    ['machine/users/sessions.js', 'DUE_MAX'],
  ],
};
