import { createClient, generateKey, loadKey, RefusedError } from 'quorumcast/client';
import cluster from './cluster.js';

const FAULTS = {
  lied: 'Caught lying',
  flooded: 'Flooded the page',
  stale: 'Showed an old state',
  withheld: 'Withheld the answer',
  silent: 'Did not answer',
  busy: 'Was busy',
  unreachable: 'Is unreachable',
};

const PENDING = `payment ${cluster.digest}`;

const $ = (selector) => document.querySelector(selector);
const form = $('#pay');

// The key never leaves this browser.
if (localStorage.getItem('key') === null) localStorage.setItem('key', generateKey().save());
const key = loadKey(localStorage.getItem('key'));
const name = `guest-${key.publicKey.slice(0, 6)}`;

/** An application keeps one client, which passes over a liar for good. This page makes new ones, so that umbrella gets its turn. */
function connect(lie) {
  return createClient({
    digest: cluster.digest,
    urls: { ...cluster.urls, umbrella: `${cluster.urls.umbrella}/${lie}` },
    machine: 'ledger',
    key,
    memory: localStorage.getItem('memory'),
    onFault: ({ member, kind, detail }) => showMember(member, 'bad', FAULTS[kind], detail),
  });
}

async function open(client) {
  const { value } = await client.get(['account', key.publicKey]);
  if (value === undefined) await client.submit({ type: 'open', name });
  $('#account').textContent = `Account ${name}`;
}

async function pay(client) {
  const command = { type: 'pay', to: form.elements.to.value, amount: form.elements.amount.valueAsNumber };
  // It is stored before it is sent, so that a reload or a second click asks for its outcome, and does not pay again.
  if (localStorage.getItem(PENDING) === null)
    localStorage.setItem(PENDING, JSON.stringify(await client.sign(command)));
  await settle(client);
}

async function settle(client) {
  const signed = JSON.parse(localStorage.getItem(PENDING));
  if (signed === null) return;
  const outcome = await client.send(signed).catch((error) => {
    if (error instanceof RefusedError) return error.outcome;
    // Members forget a command soon after it has expired. Then only the balance tells.
    if (!error.retryable) localStorage.removeItem(PENDING);
    throw error;
  });
  localStorage.removeItem(PENDING);
  showReceipt(outcome);
}

/** Runs some steps with a new client, and then shows the proven balance. */
async function act(lie, ...steps) {
  const button = $('button');
  button.disabled = true;
  $('#problem').hidden = true;
  for (const member of Object.keys(cluster.urls))
    showMember(member, 'idle', 'Stands by', 'it is asked if those before it fail');
  try {
    const client = connect(lie);
    for (const step of steps) await step(client);
    const { value, index, signers, member } = await client.get(['balance', name]);
    localStorage.setItem('memory', client.memory());
    $('#balance').textContent = value;
    $('#proven').textContent = `Proven at place ${index} by ${namesOf(signers)}.`;
    showHelper(member, 'balance');
  } catch (error) {
    const effect =
      error.definite === false ? 'It is not known whether you have paid. Reload the page to find out.\n' : '';
    Object.assign($('#problem'), { hidden: false, textContent: effect + error.message });
  }
  button.disabled = false;
}

// What members say is shown only as text, never as HTML.
function showReceipt(outcome) {
  const { command, result, refused, index, signers, member } = outcome;
  const ticket = $('#ticket').content.cloneNode(true);
  const fields = {
    outcome: refused === undefined ? `paid, ${result.balance} left` : `${refused}, nothing was paid`,
    signers: namesOf(signers),
    index,
    member,
  };
  for (const field of ticket.querySelectorAll('dd')) field.textContent = fields[field.dataset.field];
  ticket.querySelector('.verdict').textContent =
    refused === undefined ? 'Verified payment' : 'Verified refusal';
  ticket.querySelector('h2').textContent = `${command.amount} to ${command.to}`;
  ticket.querySelector('a').href = `data:application/json,${encodeURIComponent(JSON.stringify(outcome))}`;
  ticket.querySelector('a').download = `receipt-${index}.json`;
  $('#receipt').dataset.state = refused === undefined ? 'good' : 'bad';
  $('#receipt').replaceChildren(ticket);
  showHelper(member, 'receipt');
}

function showHelper(member, what) {
  const { dataset } = $(`#members [data-member="${member}"]`);
  if (dataset.state === 'bad') return;
  const brought = dataset.state === 'good' ? 'receipt and the balance' : what;
  showMember(member, 'good', 'Proved its answer', `it brought the ${brought}`);
}

function showMember(member, state, title, detail) {
  const item = $(`#members [data-member="${member}"]`);
  item.dataset.state = state;
  item.querySelector('.state').textContent = title;
  item.querySelector('.detail').textContent = detail;
}

function namesOf(signers) {
  return new Intl.ListFormat('en-GB').format(signers.map((signer) => signer.name));
}

for (const member of Object.keys(cluster.urls)) {
  const item = $('#member').content.firstElementChild.cloneNode(true);
  item.dataset.member = member;
  item.querySelector('b').textContent = member;
  $('#members').append(item);
}
$('#digest').textContent = cluster.digest;
form.addEventListener('submit', (event) => {
  event.preventDefault();
  void act($('#lies :checked').value, pay);
});
await act('honest', open, settle);
