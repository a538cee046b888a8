// Bugs that let liars bias a draw. `correctDealers` is how many must be chosen with the bug; it takes `liarsMin` liars to use it.
const file = 'protocol/rounds/draw.js';

/** Makes a member also publish its points of `dealers`, once, before all f+1 are chosen. */
const publishEarly = (dealers) => ({
  file,
  find: 'return messages;',
  replace: `
    const { deals, chosen } = this.state;
    const points = this.isOut || this.#isChosen ? [] : ${dealers}.map((dealer) => [dealer, this.#open(dealer, deals[dealer])]);
    this.isOut ||= points.length > 0;
    return [...messages, ...(points.length > 0 ? [{ type: 'reveal', points }] : [])];`,
  correctDealers: 1,
});

export const DRAW_MUTANTS = [
  {
    name: 'points are published with the confirmation',
    ...publishEarly('Object.keys(deals).map(Number)'),
    liarsMin: 1,
  },
  {
    name: 'points are published once their dealer is chosen',
    ...publishEarly('chosen.slice(0, 1)'),
    liarsMin: 2,
  },
  {
    name: 'only f dealers are chosen',
    file,
    find: 'this.state.chosen.length >= this.#thresholds.dealers',
    replace: 'this.state.chosen.length >= this.#context.committee.f',
    correctDealers: 0,
    liarsMin: 1,
  },
];
