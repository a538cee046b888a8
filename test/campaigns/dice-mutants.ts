/** Bugs in the draws of questions. Each has the scenario that exposes it, and the violation. */
export const DICE_MUTANTS = [
  {
    name: 'the quota keeps no room for the draw',
    file: 'group/ask/asks.js',
    find: '...rounds.reservedBytes(notes.drawsMax)',
    replace: '',
    scenario: { n: 2, ending: 'chat' },
    checker: /^quota: /,
  },
  {
    name: 'points do not wait for the close',
    file: 'protocol/rounds/draw.js',
    find: 'this.isHeld ? [] : ',
    replace: '',
    scenario: { n: 4, lie: 'withholds its points' },
    checker: /^secrecy: /,
  },
];
