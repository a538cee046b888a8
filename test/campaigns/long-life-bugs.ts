const AGREEMENTS = 'protocol/member/agreements/agreements.js';

/** Faults of a member's memory of agreements, and the promises that they break. `kind` is a cluster unless stated. */
export const LONG_LIFE_BUGS = [
  {
    name: 'a member votes again in a topic whose decision has left its memory',
    patches: [{ file: AGREEMENTS, find: '|| this.isArchived(subject);', replace: ';' }],
    breaks: /\b(agreement|no contradiction|one decision): /,
  },
  {
    name: 'a member does not repeat its decision to those who have missed it',
    patches: [
      {
        file: AGREEMENTS,
        find: 'function announceAgain(entry, peers, effects) {',
        replace: 'function announceAgain(entry, peers, effects) { return;',
      },
    ],
    breaks: /\b(termination|room): /,
  },
  {
    name: 'a member does not respond from its archive',
    patches: [
      {
        file: 'node/engine/assemble.js',
        find: 'responder.respond(peer, { topic, form });',
        replace: ';',
      },
    ],
    breaks: /\b(termination|room): /,
  },
  ...['cluster', 'group'].map((kind) => ({
    name: `decisions fill every file of a ${kind}'s log`,
    kind,
    patches: [
      {
        file: 'host/storage/trimmer.js',
        find: '(this.#segments.at(-1)?.agreementBytes ?? 0)',
        replace: '0',
      },
      { file: 'host/storage/retention.js', find: 'at < segments.length - exempt', replace: 'true' },
    ],
    breaks: /\bretention: /,
  })),
  {
    name: 'a topic that a peer has dropped keeps its place until f+1 members have made many decisions',
    kind: 'group',
    patches: [
      {
        file: 'group/policy/decisions.js',
        find: 'if (forgetting === undefined)',
        replace: 'if (!this.#isPartlyForgotten(topic) || !this.#mayBeForgotten(topic))',
      },
    ],
    breaks: /\btermination: "after two absences/,
  },
];
