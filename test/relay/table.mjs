// A table of real members, for the tests of relays.
import { deepStrictEqual } from 'node:assert';
import { ask } from '../../dist/group.js';
import { createInvitation, joinLobby } from '../../dist/lobby.js';

/**
 * Seats the players in a lobby, and starts their group.
 * @param {number} size @param {(seat: number) => object} relaysOf Returns a player's option `relay` or `relays`.
 */
export async function openTable(size, relaysOf) {
  const storage = 'memory';
  const invitation = await createInvitation({ storage });
  const lobbies = [];
  for (let seat = 0; seat < size; seat += 1)
    lobbies.push(
      await joinLobby({
        invitation,
        storage,
        unanimousUpTo: 3,
        confirm: () => true,
        group: { payloadBytes: 2 ** 20 },
        name: `player ${seat}`,
        ...relaysOf(seat),
      }),
    );
  await new Promise((resolve) => lobbies[0].subscribe(({ seats }) => seats.length === size && resolve()));
  await lobbies[0].start();
  const groups = await Promise.all(lobbies.map((lobby) => lobby.group));
  let turns = 0;
  return {
    groups,
    /** Plays a sealed question and a draw. Rejects unless every player gets every answer, and the same draw. */
    async playTurn() {
      const turn = turns++;
      const results = await Promise.all(groups.map((group) => play(group, turn)));
      const answers = new Map(groups.map(({ name }) => [name, `${name} ${turn}`]));
      for (const result of results) deepStrictEqual(result, { answers, draw: results[0].draw });
    },
    close: () => Promise.all(lobbies.map((lobby) => lobby.close())),
  };
}

async function play(group, turn) {
  const { answers } = await ask(group, `bid ${turn}`, {
    sealed: true,
    timeoutMs: 600_000,
    onChange: (question) => void question.answer?.(`${group.name} ${turn}`),
  });
  return { answers: new Map(answers), draw: await group.random(`die ${turn}`) };
}
