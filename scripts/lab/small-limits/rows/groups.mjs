// The limits of groups, their links, lobbies and tables.
import { runOf } from '../run-of.mjs';

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  results: {
    in: 'protocol/rounds/',
    constant: 'LIMITS',
    small: '{ count: 3, bytes: 500 }',
    at: 'this.#results.delete(oldest)',
  },
  'open rounds': {
    in: 'protocol/rounds/',
    constant: 'OPEN_ROUNDS_MAX',
    small: 2,
    at: 'at(this.#entered, sender) >= OPEN_ROUNDS_MAX',
    when: 'at(this.#entered, sender) >= OPEN_ROUNDS_MAX',
  },
  'open questions': {
    in: 'protocol/ask/',
    constant: 'OPEN_ASKS_MAX',
    small: 4,
    at: 'at(this.#entered, sender) >= OPEN_ASKS_MAX',
    when: 'at(this.#entered, sender) >= OPEN_ASKS_MAX',
  },
  'early points': { in: 'protocol/rounds/', constant: 'EARLY_MAX', small: 2, at: 'early.shift()' },
  notes: { in: 'group/ask/', constant: 'NOTES_BYTES_MAX', small: 256, at: 'this.#recent.clear()' },
  serials: {
    in: 'group/ask/',
    constant: 'SERIALS',
    small: 2,
    at: 'this.#serials.set(peer, serial)',
    when: 'serial === 0',
  },
  'unread runs': { in: 'group/policy/', constant: 'RUNS_MAX', small: 1, at: 'b[2] - a[2]' },
  'skips without a holder': {
    in: 'group/policy/',
    constant: 'SKIP_AFTER_MS',
    small: 1_000,
    at: 'node.skip({ sender, seq: canSkipTo })',
  },
  'stamps of handshakes': {
    in: 'group/links/handshakes.js',
    at: 'this.#peerStamp = stamp',
    when: 'this.#peerStamp === -1 && stamp < this.#context.wallMs() - 5_000',
  },
  'queue of a link': {
    in: 'group/links/peer-link.js',
    constant: 'QUEUED_BYTES_MAX',
    small: 20_000,
    beside: { DRAIN_BYTES: 1_000 },
    at: 'Math.max(QUEUED_BYTES_MAX, 4 * this.#context.frameBytesMax)',
    instead: 'QUEUED_BYTES_MAX',
    when: 'queued > QUEUED_BYTES_MAX',
  },
  'waiting handshakes': {
    in: 'group/links/signature-queue.js',
    constant: 'WAITING_MAX',
    small: 1,
    at: 'this.#chance.pop()',
    instead: 'this.#chance.pop() % WAITING_MAX',
  },
  'seen packets': {
    in: 'group/lobby/',
    constant: 'SEEN_MAX',
    small: 2,
    at: 'this.#seen.values().next().value',
  },
  'stamps of a lobby': {
    in: 'group/lobby/host.js',
    at: 'stamp < this.#floor',
    when: 'stamp < this.#floor && stamp > 0',
  },
  'removed guests': {
    in: 'group/lobby/',
    constant: 'REMOVED_MAX',
    small: 2,
    at: 'seat.publicKey.slice(0, REMOVED_DIGITS)',
    when: 'this.list.removed.length >= REMOVED_MAX',
  },
  'former names': {
    in: 'group/lobby/guest.js',
    constant: 'NAMES_MAX',
    small: 2,
    at: 'new Set([name, ...store.record.names])',
    when: 'store.record.names.length >= NAMES_MAX',
  },
  'changes of seats': {
    in: 'group/lobby/table/',
    constant: 'CHANGES_MAX',
    small: 2,
    at: '[...kept, next]',
    when: 'next.sitting.isChange && kept.filter(({ sitting }) => sitting.isChange).length >= CHANGES_MAX',
  },
  'votes at a table': {
    in: 'group/lobby/table/',
    constant: 'VOTES_MAX',
    small: 1,
    at: '[...others, vote]',
    when: 'others.length >= VOTES_MAX',
  },
  'age of votes': {
    in: 'group/lobby/table/',
    constant: 'VOTE_MS',
    small: 5_000,
    at: 'Math.abs(nowMs - vote.atMs) < VOTE_MS',
    when: 'Math.abs(nowMs - vote.atMs) >= VOTE_MS',
  },
  knocks: {
    in: 'group/lobby/table/knocks.js',
    constant: 'PLACES',
    small: 1,
    at: 'hasPlace || isWanted',
    when: '!hasPlace',
  },
  'packets at the door': {
    in: 'group/lobby/table/door.js',
    constant: 'WAITING_MAX',
    small: 1,
    at: 'waiting >= WAITING_MAX',
    when: 'waiting >= WAITING_MAX',
  },
};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {
  'old-topics': {
    crosses: ['results', 'open rounds', 'open questions', 'early points', 'unread runs', 'retention'],
    runs: 10,
    run: runOf('groups/old-topics-run.js', 'runOldTopics'),
  },
  questions: {
    crosses: ['notes', 'serials'],
    runs: 10,
    run: runOf('groups/ask-run.js', 'runAsks', () => ({ n: 4 })),
  },
  links: {
    crosses: ['stamps of handshakes', 'waiting handshakes'],
    runs: 10,
    run: runOf('groups/run.js', 'runGroup', () => ({ n: 4, f: 1 })),
  },
  lobby: {
    crosses: ['seen packets', 'stamps of a lobby', 'removed guests', 'former names'],
    runs: 10,
    run: runOf('limits/lobby-run.js', 'runLobby'),
  },
  tables: {
    crosses: ['changes of seats', 'votes at a table', 'age of votes', 'knocks', 'packets at the door'],
    runs: 10,
    run: runOf('tables/run.js', 'runEvening', () => ({ n: 4 })),
  },
};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'a cache: what is dropped is computed again': [['group/lobby/table/', 'SEAT_NAMES_MAX']],
  'it only delays a warning': [['group/books/', 'TOPICS_MAX']],
  'the person is asked again, and nothing is accepted unasked': [['group/lobby/table/', 'DECLINED_MAX']],
  'a forgotten key can be listed again, but has no votes': [['group/lobby/table/', 'DEPARTED_MAX']],
  'a forgotten refusal shows its knock again, and casts no vote': [
    ['group/lobby/table/', 'REMEMBERED_MAX'],
    ['group/lobby/table/', 'REFUSED_MAX'],
  ],
  'without digits people compare the long code, and the attempts under the current list are all kept': [
    ['group/lobby/table/short-codes/attempts.js', 'KEPT_MAX'],
    ['group/lobby/table/short-codes/own-knock.js', 'LISTS_MAX'],
  ],
  'a transport may lose any packet, as the relays of all campaigns do': [
    ['group/transports/', 'BACKLOG_BYTES_MAX'],
    ['group/transports/', 'EARLY_PACKETS_MAX'],
  ],
  'no session sends 2^48 packets': [['group/links/packet.js', 'NUMBER_BYTES']],
};
