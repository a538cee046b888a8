// The limits of a member's memory of agreements.

const AGREEMENTS = 'protocol/member/agreements/';

/** @type {Record<string, import('../table.mjs').Limit>} */
export const LIMITS = {
  decisions: { in: AGREEMENTS, constant: 'SETTLED_TOPICS_MAX', small: 8, at: 'this.#settled.delete(oldest)' },
  // These two follow `decisions`.
  'cached decisions': { in: 'node/calls/', constant: 'DECIDED_MAX', at: 'this.#durable.delete(key)' },
  'files of decisions': { in: 'host/storage/', at: 'headerOf(this.count)' },
  // The log must keep four files' worth of topics, so this shrinks with `decisions`.
  'used names': { in: 'group/policy/', constant: 'NAMES_PER_FILE', small: 2, at: 'this.#runs.push(run)' },
  // The decisions in a summary must be able to outgrow a segment.
  'decisions beyond a segment': {
    in: 'host/storage/file-store.js',
    constant: 'SHORTEST_SEGMENT_BYTES',
    small: 8_192,
    at: 'full.close()',
    when: 'agreementBytes > this.#segmentBytes',
  },
  announcements: {
    in: AGREEMENTS,
    constant: 'ANNOUNCEMENTS_MAX',
    small: 4,
    at: '[...others, announcement]',
    when: 'others.length >= ANNOUNCEMENTS_MAX',
  },
  'own proposals': { in: 'node/calls/agreement-client.js', at: 'agreements.ownMax(subject.form)' },
  'topics of a peer': { in: AGREEMENTS, at: 'this.#announcements.add(from, message)' },
  'closed topics': { in: AGREEMENTS, at: 'closed.push({ topic, form })' },
};

const BOTH = [
  'decisions',
  'cached decisions',
  'files of decisions',
  'decisions beyond a segment',
  'announcements',
  'topics of a peer',
];

/** @param {'cluster' | 'group'} kind @returns {import('../table.mjs').Campaign['run']} */
const longLife = (kind) => async (load, seed) =>
  (await load('campaigns/long-life/run.js')).runLongLife({ kind, seed });

/** @type {Record<string, import('../table.mjs').Campaign>} */
export const CAMPAIGNS = {
  'long-life-cluster': { crosses: [...BOTH, 'own proposals'], runs: 17, run: longLife('cluster') },
  'long-life-group': { crosses: [...BOTH, 'used names', 'closed topics'], runs: 17, run: longLife('group') },
};

/** @type {import('../table.mjs').Reasons} */
export const REASONS = {};
