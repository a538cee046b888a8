// The page's way through a ceremony: invite or join, compare the fingerprint, run the rounds. The address holds the invitation and this
// tab's name, so a reload goes on where it was, and one browser can play all participants.
import { deleteGroup, generateKey, joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';
import { groupOptions, runCeremony } from '../ceremony.mjs';
import { lyingGroup } from '../liar.mjs';
import {
  checkName,
  decodeInvitation,
  encodeInvitation,
  enterLobby,
  invite,
  roomOf,
  rosterOf,
} from '../lobby.mjs';
import { lock, storeOf } from './storage.js';
import { $, onSubmit, show, showEntrance, showError } from './view.js';

const SEAT_VERSION = 1;
const relay = RELAY_URL.replace(/\/$/, '') || location.origin.replace('http', 'ws');
const linkTo = (fields) => `${location.origin}${location.pathname}#${new URLSearchParams(fields)}`;
const placeOf = (invitation, name) => `${roomOf(invitation)} ${name}`;

/** Stores a new key for this name, unless this browser has one, and goes to the participant's address. */
async function takeSeat(invitation, name, key) {
  const store = storeOf(`${placeOf(invitation, checkName(name))} seat`);
  if ((await store.load()) === undefined)
    await store.save(JSON.stringify({ version: SEAT_VERSION, key: key.save(), seats: [] }));
  history.replaceState(null, '', linkTo({ join: encodeInvitation(invitation), as: name }));
  location.reload();
}

async function participate(invitation, name) {
  const place = placeOf(invitation, name);
  const [seatStore, stateStore] = [storeOf(`${place} seat`), storeOf(`${place} state`)];
  await lock(place);
  const seat = JSON.parse(await seatStore.load());
  if (seat.version !== SEAT_VERSION) throw new Error('Another version of this page has begun this ceremony.');
  const saveSeat = () => seatStore.save(JSON.stringify(seat));
  const key = loadKey(seat.key);
  const room = `${relay}/${roomOf(invitation)}`;
  const link = linkTo({ join: encodeInvitation(invitation) });
  const isComplete = () => seat.seats.length === invitation.size;
  const isSeated = () =>
    seat.seats.some(([other, publicKey]) => other === name && publicKey === key.publicKey);

  let transport = webSocketTransport(`${room}/lobby`);
  let group;
  let ceremony;
  let view;
  let leaveLobby;
  function refresh() {
    const roster = isComplete() ? rosterOf(invitation, seat.seats) : undefined;
    const status = { relay: transport.status(), group: group?.status() };
    show({ invitation, link, name, seat, roster, view, status, sign: (text) => ceremony.sign(text) });
  }

  async function onSeats(seats) {
    seat.seats = seats;
    if (isSeated() || !(isComplete() || seats.some(([other]) => other === name))) {
      await saveSeat();
      refresh();
      return;
    }
    leaveLobby();
    clearInterval(timer);
    await seatStore.erase();
    showEntrance(invitation);
    showError(
      new Error(
        isComplete()
          ? 'All seats of this ceremony are taken.'
          : `Somebody else has joined as ${name}. Choose another name.`,
      ),
    );
  }

  async function start() {
    const self = { roster: rosterOf(invitation, seat.seats), name, key };
    transport = webSocketTransport(room);
    group = await joinGroup({ ...groupOptions(self.roster), key, transport, storage: 'indexeddb' });
    ceremony = await runCeremony({
      ...self,
      group: seat.lie ? lyingGroup(group, seat.lie, self) : group,
      store: stateStore,
      onView(next) {
        view = next;
        refresh();
      },
    });
    ceremony.finished.catch(showError);
  }

  onSubmit('confirm', async ({ lie }) => {
    if (seat.isConfirmed) return;
    Object.assign(seat, { isConfirmed: true, lie });
    await saveSeat();
    await start();
  });
  onSubmit('propose', async ({ text }, form) => {
    await ceremony.sign(text);
    form.reset();
  });
  onSubmit('erase', async () => {
    if (!confirm('Erase this participant from this browser? Its share of the key is then lost for ever.'))
      return;
    leaveLobby?.();
    await group?.close();
    await ceremony?.finished.catch(() => {});
    if (seat.isConfirmed) {
      await deleteGroup({ ...groupOptions(rosterOf(invitation, seat.seats)), key, storage: 'indexeddb' });
    }
    await Promise.all([seatStore.erase(), stateStore.erase()]);
    location.replace(location.pathname);
  });
  $('copy').onclick = () => navigator.clipboard.writeText(link).catch(() => $('link').select());

  const timer = setInterval(refresh, 1_000);
  refresh();
  if (key.publicKey === invitation.host || !seat.isConfirmed) {
    leaveLobby = await enterLobby({ invitation, name, key, transport, seats: seat.seats, onSeats });
  }
  if (seat.isConfirmed) await start();
}

async function main() {
  if (!isSecureContext) throw new Error('This page needs HTTPS, or an address on this machine.');
  const fields = new URLSearchParams(location.hash.slice(1));
  const invitation = fields.has('join') ? decodeInvitation(fields.get('join')) : undefined;
  onSubmit('enter', async ({ name, size, threshold }) => {
    const key = generateKey();
    await takeSeat(
      invitation ?? invite(key, Number(size), Number(threshold)),
      name.trim().toLowerCase(),
      key,
    );
  });
  const name = fields.get('as');
  const hasSeat =
    invitation && name && (await storeOf(`${placeOf(invitation, name)} seat`).load()) !== undefined;
  if (hasSeat) await participate(invitation, name);
  else showEntrance(invitation);
}

addEventListener('hashchange', () => location.reload());
addEventListener('unhandledrejection', ({ reason }) => showError(reason));
main().catch(showError);
