/** Bugs that only a true message in a wrong place exposes. Each has the acts of a run, and the checker that must report it. */
export const REPLAY_MUTANTS = [
  {
    name: 'the handover of an earlier epoch counts',
    file: 'clusters/member/change/quorum/epoch-ending.js',
    find: 'this.#carried.has(toHex(next))',
    replace: 'true',
    acts: ['limit'],
    checker: /^progress: .* the handover of epoch 2 needs/,
  },
  {
    name: "the ids of clients' commands are forgotten",
    file: 'clusters/machine/executor/clients/client-commands.js',
    find: 'const known = this.#ids.commandOf(slot);',
    replace: 'const known = undefined;',
    acts: [],
    checker: /^once:/,
  },
  {
    name: 'the key of a private message does not depend on its sender',
    file: 'group/member/private-messages.js',
    find: 'Uint8Array.of(sender)',
    replace: 'Uint8Array.of(0)',
    // This liar announces a key of its own, so the stored key alone would refuse its copies.
    also: [
      { file: 'group/member/private-messages.js', find: 'senderKeyOf?.(sender, key) ?? key', replace: 'key' },
    ],
    isOfGroups: true,
    checker: /^origin:/,
  },
];
