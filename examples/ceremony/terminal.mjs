// A whole ceremony in one process. The participants share nothing but the invitation, and meet at a relay on loopback.
import { createPublicKey, verify } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { webSocketTransport } from 'quorumcast/group';
import { createInvitation, joinLobby } from 'quorumcast/lobby';
import { startRelay } from 'quorumcast/relay';
import { runCeremony } from './ceremony.mjs';
import { channelOver } from './channel.mjs';
import { lying } from './liar.mjs';
import { FAULTS } from './participant.mjs';
import { LOBBY_OPTIONS, rosterOf, startWhenFull, termsOf } from './roster.mjs';
import { list, ROUNDS, SILENCE, visible, withNames } from './words.mjs';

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
  const invitation = await createInvitation({ ...termsOf(size, threshold), storage: 'memory' });
  const people = NAMES.slice(0, size).map((name) => ({ name }));
  const liar = lie && people.at(-1);
  const correct = people.filter((person) => person !== liar);
  const changes = new EventEmitter();
  async function until(condition) {
    while (!correct.every(({ view }) => view && condition(view))) await once(changes, 'view');
  }

  const relay = await startRelay();
  try {
    say(`${list(NAMES.slice(0, size))} meet at ${relay.url}. Any ${threshold} of them will be able to sign.`);
    for (const person of people) {
      const { name } = person;
      person.lobby = await joinLobby({
        ...LOBBY_OPTIONS,
        invitation,
        name,
        relay: relay.url,
        storage: 'memory',
        confirm: () => true, // This program plays all parts, and compares their fingerprints below.
      });
      startWhenFull(person.lobby, (error) => changes.emit('error', error));
    }
    const groups = await Promise.all(people.map(({ lobby }) => lobby.group));
    const [fingerprint, other] = new Set(people.map(({ lobby }) => lobby.status().fingerprint));
    if (other !== undefined) throw new Error('the fingerprints differ');
    say(`All see the fingerprint ${fingerprint}.${liar ? ` ${liar.name} will lie: ${lie}.` : ''}\n`);

    const openChannel = channelOver((room) => webSocketTransport(`${relay.url}/${room}`));
    for (const [i, person] of people.entries()) {
      const { status, member, key, nameOf } = person.lobby;
      const self = { roster: rosterOf(status()), name: member, key };
      const links = { group: groups[i], openChannel };
      person.ceremony = await runCeremony({
        ...self,
        ...(person === liar ? lying(links, lie, self) : links),
        // The keys end with this process, so there is nothing to resume.
        store: { load: async () => undefined, save: async () => {} },
        onView(view) {
          person.view = withNames(view, nameOf);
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
    await Promise.all(correct.slice(0, threshold).map(({ ceremony }) => ceremony.sign(text)));
    const canSign = correct.length >= threshold;
    await until(
      ({ signings, faults }) => (signings[0]?.signature || !canSign) && (!liar || faults.length > 0),
    );
    return report(correct, text, say);
  } finally {
    await Promise.all(people.map(({ lobby }) => lobby?.close()));
    await relay.close();
  }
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
