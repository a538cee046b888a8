// A whole ceremony in one process. The participants share nothing but the invitation, and meet at a relay on loopback.
import { createPublicKey, verify } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKey, joinGroup, webSocketTransport } from 'quorumcast/group';
import { startRelay } from '../relay/relay.mjs';
import { groupOptions, runCeremony } from './ceremony.mjs';
import { lyingGroup } from './liar.mjs';
import { enterLobby, fingerprintOf, invite, roomOf, rosterOf } from './lobby.mjs';
import { FAULTS } from './participant.mjs';
import { list, ROUNDS, SILENCE, visible } from './words.mjs';

const NAMES = ['anna', 'ben', 'cleo', 'dan', 'eva', 'finn', 'gita'];
/** How long the others wait for a participant who was told to fall silent. */
const PATIENCE_MS = 2_000;

/** Checks an ordinary Ed25519 signature with OpenSSL, which knows nothing of FROST. */
export function isSignature(publicKey, text, signature) {
  const jwk = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey, 'hex').toString('base64url') };
  return verify(
    null,
    Buffer.from(text),
    createPublicKey({ key: jwk, format: 'jwk' }),
    Buffer.from(signature, 'hex'),
  );
}

/** The last participant tells the `lie`, if there is one. `say` gets a line for each step. */
export async function runInTerminal({ size, threshold, text, lie, say }) {
  const hostKey = generateKey();
  const invitation = invite(hostKey, size, threshold);
  const people = NAMES.slice(0, size).map((name, i) => ({ name, key: i === 0 ? hostKey : generateKey() }));
  const liar = lie && people.at(-1);
  const correct = people.filter((person) => person !== liar);
  const changes = new EventEmitter();
  async function until(condition) {
    while (!correct.every(({ view }) => view && condition(view))) await once(changes, 'view');
  }

  const relay = await startRelay();
  const room = `${relay.url}/${roomOf(invitation)}`;
  try {
    say(`${list(NAMES.slice(0, size))} meet at ${relay.url}. Any ${threshold} of them will be able to sign.`);
    const rosters = await meet(people, invitation, `${room}/lobby`);
    if (rosters.some(({ id }) => id !== rosters[0].id)) throw new Error('the fingerprints differ');
    say(
      `All see the fingerprint ${fingerprintOf(rosters[0])}.${liar ? ` ${liar.name} will lie: ${lie}.` : ''}\n`,
    );

    for (const [i, person] of people.entries()) {
      const seat = { roster: rosters[i], name: person.name, key: person.key };
      const transport = webSocketTransport(room);
      person.group = await joinGroup({
        ...groupOptions(seat.roster),
        key: seat.key,
        transport,
        storage: 'memory',
      });
      person.ceremony = await runCeremony({
        ...seat,
        group: person === liar ? lyingGroup(person.group, lie, seat) : person.group,
        // The keys end with this process, so there is nothing to resume.
        store: { load: async () => undefined, save: async () => {} },
        onView(view) {
          person.view = view;
          changes.emit('view');
        },
      });
      person.ceremony.finished.catch((error) => changes.emit('error', error));
    }

    const rounds = Object.keys(ROUNDS);
    const isLeftWaiting = ({ round, waitingFor }) =>
      lie === 'silent' && round === 'share' && `${waitingFor}` === liar.name;
    for (const [i, round] of rounds.slice(0, -1).entries()) {
      say(`${i + 1}. ${ROUNDS[round]}`);
      await until((view) => rounds.indexOf(view.round) > i || view.isStopped || isLeftWaiting(view));
      if (correct.some(({ view }) => view.isStopped)) await until((view) => view.isStopped);
      else if (isLeftWaiting(correct[0].view)) await sleep(PATIENCE_MS);
      else continue;
      return report(correct, text, say);
    }

    say(`4. ${ROUNDS.sign}: "${visible(text)}"`);
    // The liar volunteers first, so that it is among the first signers.
    if (liar) {
      while (liar.view.publicKey === undefined) await once(changes, 'view');
      await liar.ceremony.sign(text);
      await until(({ signings }) => signings.length > 0);
    }
    await Promise.all(correct.map(({ ceremony }) => ceremony.sign(text)));
    const canSign = correct.length >= threshold;
    await until(
      ({ signings, faults }) => (signings[0].signature || !canSign) && (!liar || faults.length > 0),
    );
    return report(correct, text, say);
  } finally {
    await Promise.all(people.map(({ group }) => group?.close()));
    await relay.close();
  }
}

/** Resolves to the roster that each participant has learned. */
async function meet(people, invitation, url) {
  const leaving = [];
  const enter = (person, resolve) => {
    const onSeats = (seats) => seats.length === invitation.size && resolve(rosterOf(invitation, seats));
    leaving.push(enterLobby({ ...person, invitation, transport: webSocketTransport(url), onSeats }));
  };
  const rosters = await Promise.all(people.map((person) => new Promise((resolve) => enter(person, resolve))));
  for (const leave of await Promise.all(leaving)) leave();
  return rosters;
}

function report(correct, text, say) {
  say('');
  const participants = correct.map(({ name, view: { publicKey, faults, waitingFor, signings } }) => {
    for (const fault of faults) say(`${name}: ${fault.name} is at fault, and ${FAULTS[fault.code]}.`);
    if (waitingFor.length > 0) say(`${name}: still waiting for ${list(waitingFor)}.`);
    if (publicKey !== undefined) say(`${name}: accepted the key ${publicKey}`);
    const blames = Object.fromEntries(faults.map((fault) => [fault.name, fault.code]));
    return { name, publicKey, blames, waitingFor, signature: signings[0]?.signature };
  });
  const [{ publicKey, signature, waitingFor }] = participants;
  const isVerified = participants.every(
    (one) => one.signature && isSignature(publicKey, text, one.signature),
  );
  if (waitingFor.length > 0) say(SILENCE);
  if (publicKey === undefined) say('\nThere is no key: no correct participant has accepted one.');
  else if (signature === undefined) say('\nThere is no signature: too few correct participants are left.');
  else {
    say(`\n${list(correct[0].view.signings[0].signers)} have signed: ${signature}`);
    say(`node:crypto ${isVerified ? 'verifies' : 'REFUSES'} it as an Ed25519 signature.`);
  }
  return { isVerified, text, participants };
}
