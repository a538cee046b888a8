/** The two calls of `quorumcast/lobby`, on a given platform. */

import { fromHex } from '../../base/bytes.ts';
import { forGroups } from '../member/errors.ts';
import type { GroupPlatform } from '../platforms/platform.ts';
import { unsignedList } from './host.ts';
import { invitationOf, parseInvitation, SECRET_BYTES } from './invitation.ts';
import { SEATS_MAX } from './messages.ts';
import { checkedName } from './names.ts';
import { checkInvitationOptions, checkLobbyOptions } from './options.ts';
import { type ClosingListener, RunningLobby } from './running-lobby.ts';
import { openSeatStore, seatPlace, storeHost } from './seat-store.ts';
import { makeKey } from './stored-key.ts';
import type { InvitationOptions, Lobby, LobbyOptions } from './types.ts';

export async function invite(options: InvitationOptions, platform: GroupPlatform): Promise<string> {
  checkInvitationOptions(options);
  const { storage, profile = '', seatsMax = SEATS_MAX, data = '' } = options;
  const key = await makeKey(storage, platform.random);
  const invitation = invitationOf(platform.random(SECRET_BYTES), fromHex(key.publicKey) as Uint8Array);
  const list = unsignedList({
    kind: 'list',
    number: 0,
    phase: 'open',
    seatsMax,
    seats: [],
    removed: [],
    data,
  });
  await storeHost(platform, seatPlace(invitation, storage, profile), { key, names: [], list }).catch(rethrow);
  return invitation.text;
}

export async function openLobby(
  options: LobbyOptions,
  platform: GroupPlatform,
  onClosing: ClosingListener = () => undefined,
): Promise<Lobby> {
  checkLobbyOptions(options);
  const invitation = parseInvitation(options.invitation);
  const name = options.name === undefined ? undefined : checkedName(options.name);
  const place = seatPlace(invitation, options.storage, options.profile ?? '');
  // A profile identifies a person, whatever name they give.
  const identifyingName = options.profile ? undefined : name;
  const store = await openSeatStore(platform, place, undefined, identifyingName).catch(rethrow);
  return new RunningLobby(options, invitation, store, platform, onClosing).open(name);
}

function rethrow(error: unknown): never {
  throw forGroups(error);
}
