// Bugs in the sealing, which the adversary of rock-paper-scissors.long.test.ts must be able to use.
const file = 'protocol/ask/sealing.js';

/** These let liars read an answer before they give theirs. */
export const LEAKS = [
  {
    name: 'keys are also published with the vote',
    file: 'protocol/ask/ask-round.js',
    find: 'const { terms, text, sealed, isLate } = call;',
    replace: `
      const { terms, text, sealed, isLate } = call;
      delete this.#sent.key;
      if (isLate && this.isHolder && !this.isOut) {
        this.isOut = true;
        return { type: 'key', key: this.#ownKey };
      }`,
  },
  {
    name: 'the degree is f-1',
    file,
    find: 'const needed = keysNeeded(committee);',
    replace: 'const needed = committee.f;',
  },
  {
    name: 'the salt lacks the id',
    file,
    find: 'sha256(TAGS.salt, id, stored, text)',
    replace: 'sha256(TAGS.salt, stored, text)',
  },
];

export const UNCOMPARED_BOXES = {
  name: 'boxes are not compared',
  file,
  find: 'return isWhole ?',
  replace: 'return true ?',
};
