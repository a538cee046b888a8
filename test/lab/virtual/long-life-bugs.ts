const AGREEMENTS = 'protocol/member/agreements/agreements.js';

/** Faults of a member's memory of agreements, and the promises that they break. */
export const LONG_LIFE_BUGS = [
  {
    name: 'a member votes again in a topic whose decision has left its memory',
    patch: { file: AGREEMENTS, find: '|| this.isArchived(subject);', replace: ';' },
    breaks: /\b(agreement|no contradiction|one decision): /,
  },
  {
    name: 'a member does not repeat its decision to those who have missed it',
    patch: {
      file: AGREEMENTS,
      find: 'function announceAgain(entry, peers, effects) {',
      replace: 'function announceAgain(entry, peers, effects) { return;',
    },
    breaks: /\b(termination|room): /,
  },
  {
    name: 'a member does not respond from its archive',
    patch: {
      file: 'node/engine/assemble.js',
      find: 'responder.respond(peer, { topic, form });',
      replace: ';',
    },
    breaks: /\b(termination|room): /,
  },
];
