// A duel on one page, in which ben tells one lie. It runs in a browser.
import { createMemoryRelay, generateKey, joinGroup } from '../../../dist/group.js';
import { withInner } from '../../../dist/lab/rehearse/copies.js';
import { startGame } from '../../../dist/screens/game/run-game.js';
import * as box from '../../../dist/secrets/crypto/box.js';
import * as curve from '../../../dist/secrets/crypto/curve.js';
import * as hash from '../../../dist/secrets/crypto/hash.js';
import * as relation from '../../../dist/secrets/crypto/relation.js';
import * as ring from '../../../dist/secrets/crypto/ring.js';
import * as shuffle from '../../../dist/secrets/crypto/shuffle.js';
import { load } from '../../../dist/secrets/crypto/sodium.js';
import * as words from '../../../dist/secrets/crypto/words.js';
import { Steps } from '../../../dist/secrets/steps/steps.js';
import { playWithSecrets } from '../../../dist/secrets/with-secrets.js';
import { LIES } from '../../secrets/lies.ts';
import { saboteur, tour, tourOfTests, withoutPauses } from '../../secrets/tour.ts';

const code = { ...box, ...curve, ...hash, ...relation, ...ring, ...shuffle, ...words };

/** Resolves to what anna has made of the lie with this name, or without one to the results of `revealOnly` and the true ones. */
export async function duel(name) {
  await load();
  const { kind, forge, passes, isSpy } = LIES[name] ?? {};
  const verdict = Promise.withResolvers();
  const [annas, forged] = [new Map(), new Set()];
  const annasAt = (topic) => annas.get(topic) ?? annas.set(topic, Promise.withResolvers()).get(topic);
  class Anna extends Steps {
    async make(step, choice) {
      const bytes = await super.make(step, choice);
      annasAt(step.topic).resolve(bytes);
      return bytes;
    }
    async isValid(step, sender, bytes) {
      const isValid = await super.isValid(step, sender, bytes);
      if (isValid && sender === 'ben' && forged.has(`${bytes}`)) verdict.resolve('accepted');
      return isValid;
    }
  }
  class Ben extends Steps {
    async make(step, choice = 0) {
      const honest = await super.make(step, choice);
      const { message, topic } = step;
      if (message.kind !== kind) return honest;
      const given = { message, maker: this.maker(step, 99), sender: 'ben', honest, victim: 'anna' };
      const bytes = await forge(code, { ...given, heard: () => annasAt(topic).promise });
      if (bytes !== undefined && !passes) forged.add(`${bytes}`);
      return bytes ?? honest;
    }
  }

  const keys = { anna: generateKey(), ben: generateKey() };
  const members = { anna: keys.anna.publicKey, ben: keys.ben.publicKey };
  const options = {
    name: 'duel',
    members,
    unanimous: true,
    quotaBytes: 2 ** 24,
    transport: createMemoryRelay(),
  };
  const groups = await Promise.all(Object.values(keys).map((key) => joinGroup({ ...options, key })));
  const rehearsal = withoutPauses(
    () => crypto.getRandomValues(new Uint8Array(32)),
    (_, nth) => (nth === 1 ? (isSpy ? [1, 0] : [0, 1]) : undefined),
  );
  for (const real of groups) {
    // A false move depends on ben's role, which only a rehearsal can choose.
    const group = kind === 'move' ? withInner(real, { rehearsal }) : real;
    let tested;
    async function rules(_, game, secrets) {
      await tour(secrets, game);
      tested = await tourOfTests(secrets);
      return {};
    }
    const isAnna = group.name === 'anna';
    const play = (own, game) => playWithSecrets(own, game, rules, isAnna ? Anna : Ben);
    const { result } = startGame(group, { number: 1, players: group.members }, play, (progress) => {
      const { cheats = [] } = progress.secrets ?? {};
      if (cheats.includes(isAnna ? 'ben' : 'anna')) verdict.resolve(`${cheats} is named`);
      return saboteur(progress);
    });
    void result.then(() => tested, String).then((end) => isAnna && verdict.resolve(end));
  }
  return verdict.promise;
}
