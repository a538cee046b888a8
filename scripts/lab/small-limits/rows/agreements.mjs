// The limits of a member's memory of agreements.

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  decisions: {
    in: 'protocol/member/agreements/',
    constant: 'SETTLED_TOPICS_MAX',
    small: 8,
    at: 'this.#settled.delete(oldest)',
  },
  // It follows `decisions`.
  'cached decisions': { in: 'node/calls/', constant: 'DECIDED_MAX', at: 'this.#durable.delete(oldest)' },
  // The log must keep four files' worth of topics, so this shrinks with `decisions`.
  'used names': { in: 'group/policy/', constant: 'NAMES_PER_FILE', small: 2, at: 'this.#runs.push(run)' },
  announcements: {
    in: 'protocol/member/agreements/',
    constant: 'ANNOUNCEMENTS_MAX',
    small: 4,
    at: '[...others, { from, topic, form, body, value }]',
    when: 'others.length >= ANNOUNCEMENTS_MAX',
  },
};

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {
  'no campaign makes enough decisions': Object.values(LIMITS).map((limit) => [limit.in, limit.constant]),
};
