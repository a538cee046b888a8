// Opens a ceremony that the page of quorumcast 0.6.0 has stored. That page had a lobby of its own, so this file stands in for the library's.
import { deleteGroup, joinGroup, loadKey, webSocketTransport } from 'quorumcast/group';
import { hashOf } from '../statements.mjs';
import { storeOf } from './storage.js';

const INVITATION = /^join=(1\.(\d)\.(\d)\.[0-9a-f]{64}\.[0-9a-f]{32})$/;

export const isEarlier = (invitation) => INVITATION.test(invitation);

/** Returns what `enterLobby` of `page.js` does. `options` are further options of the group. */
export async function reopen({ invitation, name, relay, confirm, options }) {
  const [, text, threshold, size] = INVITATION.exec(invitation);
  const room = hashOf(['room', text]).slice(0, 32);
  const place = `${room} ${name}`;
  const store = storeOf(`${place} seat`);
  const seat = JSON.parse((await store.load()) ?? '{}');
  if (seat.version !== 1)
    throw new Error(
      `This link is from an earlier page, and this browser has no seat of ${name}. If you have one, enter the name that you used, in the same browser. Otherwise ask the host for a new link.`,
    );
  if (seat.seats.length < Number(size)) {
    history.replaceState(null, '', location.pathname);
    throw new Error(
      'This ceremony still had free seats when its page was updated, and cannot go on. No key was made, so nothing is lost. The host starts a new one here, and sends its link to all.',
    );
  }
  const sorted = seat.seats.toSorted(([a], [b]) => (a < b ? -1 : 1));
  const [id, members] = [hashOf(['roster', text, sorted]), Object.fromEntries(sorted)];
  const key = loadKey(seat.key);
  const settings = {
    ...options,
    name: `ceremony-${id.slice(0, 23)}`,
    members,
    f: Math.floor((sorted.length - 1) / 3),
    key,
    storage: 'indexeddb',
    quotaBytes: Number.POSITIVE_INFINITY,
  };
  const group = (async () => {
    if (!seat.isConfirmed && (await confirm()))
      await store.save(JSON.stringify({ ...seat, isConfirmed: true }));
    return joinGroup({ ...settings, transport: webSocketTransport(`${relay}/${room}`) });
  })();
  let joined;
  group.then((one) => (joined = one)).catch(() => {});
  const status = {
    seats: seat.seats.map(([member]) => ({ member, name: member, isPresent: true })),
    seatsMax: sorted.length,
    data: JSON.stringify({ threshold: Number(threshold) }),
    fingerprint: id.slice(0, 40).match(/.{5}/g).join(' '),
    reason: '',
  };
  const lobby = {
    member: name,
    key,
    group,
    status: () => status,
    nameOf: (member) => member,
    async leave() {
      await joined?.close();
      // A person who has never confirmed has stored no group.
      await deleteGroup(settings).catch((error) => error.code === 'ERR_NOT_FOUND' || Promise.reject(error));
      await store.erase();
    },
  };
  return { lobby, place, lie: seat.lie, roster: () => ({ id, threshold: Number(threshold), members }) };
}
