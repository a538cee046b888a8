// Draws the page. Whatever others have written becomes text, never markup.
import { groupOptions } from '../ceremony.mjs';
import { LIES } from '../liar.mjs';
import { fingerprintOf } from '../lobby.mjs';
import { FAULTS } from '../participant.mjs';
import { list, ROUNDS, SILENCE, visible } from '../words.mjs';

export const $ = (id) => document.getElementById(id);

function element(tag, properties, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children.filter(Boolean));
  return made;
}

const drawn = new Map();

/** Fills an element, unless `data` is as before: drawing again would lose the user's focus and selection. */
function fill(id, data, draw = (text) => [text]) {
  const json = JSON.stringify(data);
  if (drawn.get(id) !== json) $(id).replaceChildren(...draw(data));
  drawn.set(id, json);
}

export function showError(error) {
  $('error').textContent = [error.message, error.hint].filter(Boolean).join(' Hint: ');
}

export function onSubmit(id, action) {
  $(id).onsubmit = (event) => {
    event.preventDefault();
    $('error').textContent = '';
    action(Object.fromEntries(new FormData($(id))), $(id)).catch(showError);
  };
}

export function showEntrance(invitation) {
  $('ceremony').hidden = true;
  $('enter').hidden = false;
  if (invitation === undefined) return;
  $('sizes').hidden = true;
  $('enter-title').textContent =
    `Join a key that ${invitation.threshold} of ${invitation.size} can sign with`;
  $('enter-button').textContent = 'Join';
}

export function show({ invitation, link, name, seat, roster, view, status, sign }) {
  const { size, threshold } = invitation;
  const round = view?.round ?? (seat.isConfirmed ? 'commit' : 'meet');
  document.title = `${name} · Key ceremony`;
  $('ceremony').hidden = false;
  $('invite').hidden = roster !== undefined;
  $('confirm').hidden = roster === undefined || seat.isConfirmed === true;
  $('signing').hidden = view?.publicKey === undefined;
  $('link').value = link;
  $('another').href = link;

  fill('lie', LIES, (lies) =>
    Object.entries({ '': 'Follow the protocol', ...lies }).map(([value, text]) =>
      element('option', { value }, text),
    ),
  );
  fill('terms', `Any ${threshold} of ${size} can sign`);
  fill('fingerprint', roster ? fingerprintOf(roster) : '');
  fill('steps', [round, view?.isStopped], drawSteps);
  fill('progress', progressOf(size - seat.seats.length, name, round, view));
  fill('faults', view?.faults ?? [], (faults) => faults.map(drawFault));
  fill(
    'people',
    seat.seats.map(([other]) => personOf(other, name, seat, view, status.group)),
    (people) => people.map(drawPerson),
  );
  fill('network', networkOf(status, roster));
  if (view?.publicKey === undefined) return;
  fill('key', view.publicKey);
  fill('texts', view.signings, (signings) =>
    signings.map((signing) => drawSigning(signing, view.publicKey, threshold, sign)).reverse(),
  );
}

function drawSteps([round, isStopped]) {
  const steps = Object.entries({ meet: 'Meet, and compare keys', ...ROUNDS });
  const current = steps.findIndex(([id]) => id === round);
  return steps.map(([, text], i) => {
    const className = i < current ? 'good' : i > current ? '' : isStopped ? 'bad' : 'busy';
    return element('li', { className, ariaCurrent: i === current ? 'step' : null }, text);
  });
}

function progressOf(freeSeats, name, round, view) {
  if (freeSeats > 0) return `${freeSeats} ${freeSeats === 1 ? 'seat is' : 'seats are'} free.`;
  if (round === 'meet') return 'Everybody is here.';
  if (view?.isStopped)
    return 'The ceremony has stopped without a key. Start a new one without the participant at fault.';
  if (round === 'sign') return 'All participants have signed the same transcript. The key is ready.';
  const others = view?.waitingFor.filter((other) => other !== name) ?? [];
  return others.length === 0 ? 'Waiting for the group.' : `Waiting for ${list(others)}. ${SILENCE}`;
}

function networkOf({ relay, group }, roster) {
  if (!relay.connected) return `No connection to the relay: ${relay.reason}.`;
  if (group === undefined) return 'Connected to the relay.';
  const { f } = groupOptions(roster);
  return `Connected to the relay. The broadcast ${f === 0 ? 'needs everybody to be present and correct' : `withstands ${f} faulty or absent`}.`;
}

function personOf(other, name, seat, view, group) {
  if (other === name) return [other, 'good', seat.lie ? `you, lying: ${seat.lie}` : 'you'];
  if (view?.faults.some((fault) => fault.name === other)) return [other, 'bad', 'at fault'];
  if (group === undefined) return [other, 'good', 'has joined'];
  const isConnected = group.peers.some((peer) => peer.name === other && peer.state === 'connected');
  if (!isConnected) return [other, '', 'not connected'];
  return view?.waitingFor.includes(other) ? [other, 'busy', 'awaited'] : [other, 'good', 'connected'];
}

const drawPerson = ([name, className, note]) =>
  element('li', { className }, element('b', {}, name), ' ', element('span', {}, note));

const details = (summary, text) =>
  element('details', {}, element('summary', {}, summary), element('pre', {}, text));

const drawFault = ({ name, code, proof }) =>
  element(
    'li',
    { className: 'card bad' },
    element('p', {}, element('b', {}, `${name} is at fault`), `, and ${FAULTS[code]}.`),
    details(
      `The proof, signed by ${name}`,
      proof.map(({ body, signature }) => `${visible(body)}\nsignature ${signature}`).join('\n\n'),
    ),
  );

function drawSigning(
  { text, isApproved, volunteers, waitingFor, signature, signers },
  publicKey,
  threshold,
  sign,
) {
  const quote = element('blockquote', {}, element('bdi', {}, visible(text)));
  if (signature !== undefined) {
    return element(
      'li',
      { className: 'good' },
      quote,
      element('p', {}, `Signed by ${list(signers)}.`),
      element('code', { className: 'signature' }, signature),
      details('Verify it with node:crypto', commandOf(publicKey, text, signature)),
    );
  }
  const agreed = `${volunteers.length} of the ${threshold} needed have agreed${volunteers.length > 0 ? `: ${list(volunteers)}` : ''}.`;
  return element(
    'li',
    { className: 'busy' },
    quote,
    element('p', {}, agreed, waitingFor.length > 0 && ` Waiting for ${list(waitingFor)}.`),
    !isApproved &&
      element('button', { type: 'button', onclick: () => sign(text).catch(showError) }, 'Agree to sign'),
  );
}

/** All values are in hexadecimal, so no text can reach the shell. */
function commandOf(publicKey, text, signature) {
  const textHex = Array.from(new TextEncoder().encode(text), (byte) =>
    byte.toString(16).padStart(2, '0'),
  ).join('');
  const bytes = (hex) => `Buffer.from('${hex}', 'hex')`;
  const key = `{ key: ${bytes(`302a300506032b6570032100${publicKey}`)}, format: 'der', type: 'spki' }`;
  return `node -p "require('node:crypto').verify(null, ${bytes(textHex)}, ${key}, ${bytes(signature)})"`;
}
