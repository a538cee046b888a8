// The limits of groups.

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'no campaign crosses it': [
    ['group/books/repeated-topics.js', 'TOPICS_MAX'],
    ['group/lobby/channel.js', 'SEEN_MAX'],
    ['group/lobby/guest.js', 'NAMES_MAX'],
    ['group/lobby/messages.js', 'REMOVED_MAX'],
    ['group/lobby/table/joining.js', 'DECLINED_MAX'],
    ['group/lobby/table/messages.js', 'VOTES_MAX'],
    ['group/lobby/table/switching.js', 'CHANGES_MAX'],
    ['group/lobby/table/voting.js', 'SEAT_NAMES_MAX'],
    ['protocol/rounds/round-book.js', 'EARLY_MAX'],
  ],
};
