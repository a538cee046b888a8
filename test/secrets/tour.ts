// Games that make every call. They also run in a browser.

/** What a group needs as its `rehearsal` for repeatable secrets, outside `rehearse`. */
export const withoutPauses = (randomBytes, orderOf = () => undefined) => ({
  randomBytes,
  orderOf,
  onState: () => undefined,
  compare: () => undefined,
  watch: ({ start }) => start(),
  onCalledOff: () => undefined,
});

export const rolesFor = (players) => players.map((_, at) => ['spy', 'merlin', 'spy'][at] ?? 'loyal');

/** Makes each call but `revealOnly` once. It returns what this page `saw`, and what was `opened` at the end. */
export async function tour(secrets, game) {
  const { players } = game;
  const roles = await secrets.dealRoles(players, rolesFor(players), {
    knows: { spy: ['spy'], merlin: ['spy'] },
  });
  const roleCards = await roles.cards();
  const deck = await secrets.shuffle(Array(2 * players.length).keys());
  await secrets.showTo(players.map((player, at) => [player, deck.slice(2 * at, 2 * at + 2)]));
  const saw = { ...roles.peek(), deck: deck.map((card) => card.peek()) };
  const { moves, missed, gaveUp } = await secrets.askSecretly('mission', players, {
    choices: ['pass', 'fail'],
    otherwise: 'pass',
    countsFor: roles.anyOf('spy'),
    timeoutMs: 100_000,
  });
  const fails = (await secrets.count(moves.values())).get('fail') ?? 0;
  const values = await secrets.reveal([...roleCards.values(), ...deck]);
  return { saw, opened: { missed, gaveUp, fails, roles: values.splice(0, players.length), deck: values } };
}

/** Takes each path of `revealOnly`. It returns what that has `opened`, and what is `true` of the cards. */
export async function tourOfTests(secrets) {
  const deck = await secrets.shuffle([1, '1', null]);
  const [a, b] = deck;
  const calls = [
    [[a, b, a], (value) => value],
    [[[a, b]], (one, other) => one === 1 && other === null],
    [
      [
        [a, b],
        [b, b],
      ],
      (one, other) => one === other,
    ],
  ];
  const found = [];
  for (const [items, rule] of calls) found.push(await secrets.revealOnly(items, rule));
  await secrets.reveal(deck);
  const valuesOf = (item) => [item].flat().map((secret) => secret.peek());
  return { opened: found, true: calls.map(([items, rule]) => items.map((item) => rule(...valuesOf(item)))) };
}

/** A person who tries to let each mission fail. */
export const saboteur = ({ move }) => move?.answer?.('fail');
