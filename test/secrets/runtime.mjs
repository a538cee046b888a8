// A duel with secrets in whichever runtime runs this file: `npm run check -- runtimes`. It throws unless both get the cards.
import { createMemoryRelay, generateKey, joinGroup } from 'quorumcast/group';
import { runGame } from 'quorumcast/screens';
import { withSecrets } from 'quorumcast/secrets';

const keys = { anna: generateKey(), ben: generateKey() };
const members = { anna: keys.anna.publicKey, ben: keys.ben.publicKey };
const options = {
  name: 'duel',
  members,
  unanimous: true,
  quotaBytes: 2 ** 24,
  transport: createMemoryRelay(),
};
const seen = [];
const play = withSecrets(async (_group, _game, secrets) => {
  seen.push(await secrets.reveal(await secrets.shuffle([1, 2, 3])));
  return {};
});

await Promise.all(
  Object.values(keys).map(async (key) => {
    const group = await joinGroup({ ...options, key });
    await runGame(group, { number: 1, players: group.members }, play, () => undefined);
    await group.close();
  }),
);
if (`${seen[0]}` !== `${seen[1]}` || `${seen[0].toSorted()}` !== '1,2,3')
  throw new Error(`the cards are ${seen}`);
