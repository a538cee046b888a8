// Plays the tour between two members with fixed keys and seeds, and writes down what they send.

import { nativeCrypto } from '../../src/host/signatures/signature.ts';
import { withInner } from '../../src/lab/rehearse/copies.ts';
import { GroupWorld } from '../../src/lab/virtual/group-world.ts';
import { startGame } from '../../src/screens/game/run-game.ts';
import { Steps } from '../../src/secrets/steps/steps.ts';
import { playWithSecrets } from '../../src/secrets/with-secrets.ts';
import { saboteur, table, tour, withoutPauses } from './kit.ts';

const hex = (bytes) => Buffer.from(bytes).toString('hex');

/**
 * The secret of anna's key is 32 bytes of 1, and ben's of 2. Their seeds have 3 and 4. With `spoils`, ben deals anna a wrong share.
 * `game` can replace the tour.
 */
export async function transcriptOf({ spoils, game: played = tour }) {
  const { members: names, group: options } = table(2);
  const world = new GroupWorld(2, 1, names);
  const keys = [1, 2].map((byte) => nativeCrypto.keyPair(new Uint8Array(32).fill(byte)));
  const members = Object.fromEntries(names.map((name, id) => [name, hex(keys[id].publicKey)]));
  const transcript = { digest: '', messages: {}, pieceHeaders: {}, opened: null };

  class Recording extends Steps {
    async make(step, choice) {
      const { name } = this.session.group;
      const bytes = await super.make(step, choice);
      if (spoils && name === 'ben' && step.message.kind === 'deal') bytes[32 * 3] ^= 1;
      transcript.messages[`${step.topic} ${name}`] = Buffer.from(bytes).toString('base64');
      return bytes;
    }
  }
  async function rules(_, game, secrets) {
    transcript.opened = (await played(secrets, game)).opened;
    return {};
  }
  async function run(name, id) {
    const key = { publicKey: members[name], sign: keys[id].sign };
    const { group } = await world.launch(id, {
      ...options,
      name: 'vectors',
      members,
      key,
      quotaBytes: 2 ** 24,
    });
    transcript.digest = group.digest;
    function broadcast(payload, sending) {
      if (/ \d+$/.test(sending.idempotencyKey))
        transcript.pieceHeaders[sending.idempotencyKey] = hex(payload.subarray(0, 35));
      return group.broadcast(payload, sending);
    }
    const rehearsed = withInner(
      { ...group, broadcast },
      { rehearsal: withoutPauses(() => new Uint8Array(32).fill(3 + id)) },
    );
    const play = (...given) => playWithSecrets(...given, rules, Recording);
    await startGame(rehearsed, { number: 7, players: names }, play, saboteur).result;
  }
  await world.wait(Promise.all(names.map(run)));
  return transcript;
}
