// The page's way through a ceremony: invite or join, compare the fingerprint, run the rounds. The address holds the invitation and this
// tab's name, so a reload goes on where it was, and one browser can play all participants.
import { createMemoryRelay, webSocketTransport } from 'quorumcast/group';
import { createInvitation, joinLobby, LobbyError } from 'quorumcast/lobby';
import { runCeremony } from '../ceremony.mjs';
import { channelOver } from '../channel.mjs';
import { lying } from '../liar.mjs';
import { LOBBY_OPTIONS, rosterOf, startWhenFull, termsOf } from '../roster.mjs';
import { isEarlier, reopen } from './earlier.js';
import { storeOf } from './storage.js';
import { $, onSubmit, show, showEntrance, showError } from './view.js';

const storage = 'indexeddb';
const relay = RELAY_URL.replace(/\/$/, '') || location.origin.replace('http', 'ws');
const linkTo = (invitation) => `${location.origin}${location.pathname}#${invitation}`;
const isInvited = () => location.href.includes('#');
const profileOf = (name) => name.trim().toLowerCase();

async function enterLobby({ invitation, name, confirm }) {
  const options = { ...LOBBY_OPTIONS, invitation, name, relay, storage, profile: profileOf(name) };
  const lobby = await joinLobby({ ...options, confirm: (list) => confirm(rosterOf(list)) });
  startWhenFull(lobby, showError);
  return { lobby, place: lobby.member, roster: () => rosterOf(lobby.status()) };
}

async function participate(invitation, name) {
  let onConfirmed;
  const confirm = () => new Promise((resolve) => (onConfirmed = resolve));
  const { lobby, place, ...seat } = isEarlier(invitation)
    ? await reopen({ invitation, name: profileOf(name), relay, confirm, options: LOBBY_OPTIONS.group })
    : await enterLobby({ invitation, name, confirm });
  const [lieStore, store] = [storeOf(`${place} lie`), storeOf(`${place} state`)];
  let lie = (await lieStore.load()) ?? seat.lie;
  let [group, ceremony, view] = [];
  const link = linkTo(lobby.invitation ?? invitation);
  const sign = (text) => ceremony.sign(text);
  const refresh = () =>
    show({ lobby, link, lie, isAsking: onConfirmed !== undefined, view, group: group?.status(), sign });

  onSubmit('confirm', async (fields) => {
    const resolve = onConfirmed;
    if (resolve === undefined) return;
    [lie, onConfirmed] = [fields.lie, undefined];
    await lieStore.save(lie);
    resolve(true);
    scrollTo(0, 0);
  });
  onSubmit('propose', async ({ text }, form) => {
    await sign(text);
    form.reset();
  });
  onSubmit('erase', async () => {
    if (
      !window.confirm('Erase this participant from this browser? Its share of the key is then lost for ever.')
    )
      return;
    await lobby.leave({ force: true });
    await ceremony?.finished.catch(() => {});
    await Promise.all([lieStore.erase(), store.erase()]);
    location.replace(location.pathname);
  });
  $('copy').onclick = () => navigator.clipboard.writeText(link).catch(() => $('link').select());

  const timer = setInterval(refresh, 500);
  refresh();
  try {
    group = await lobby.group;
  } catch (error) {
    if (error.code === 'ERR_CLOSED') return;
    clearInterval(timer);
    // Without a seat there is nothing to keep.
    if (error instanceof LobbyError) await lobby.leave();
    throw error;
  }
  const self = { roster: seat.roster(), name: lobby.member, key: lobby.key };
  const links = { group, openChannel: channelOver((room) => webSocketTransport(`${relay}/${room}`)) };
  function onView(next) {
    view = next;
    refresh();
  }
  ceremony = await runCeremony({ ...self, ...(lie ? lying(links, lie, self) : links), store, onView });
  ceremony.finished.catch(showError);
}

async function main() {
  if (!isSecureContext) throw new Error('This page needs HTTPS, or an address on this machine.');
  const [invitation, as] = location.hash.slice(1).split('&as=');
  // This finds a damaged link before a name is typed.
  if (isInvited() && as === undefined && !isEarlier(invitation))
    await (
      await joinLobby({ invitation, storage: 'memory', transport: createMemoryRelay, confirm: () => false })
    ).close();
  onSubmit('enter', async ({ name, size, threshold }) => {
    const own = () =>
      createInvitation({ ...termsOf(Number(size), Number(threshold)), storage, profile: profileOf(name) });
    const target = linkTo(isInvited() ? invitation : await own());
    history.replaceState(null, '', `${target}&as=${encodeURIComponent(name)}`);
    location.reload();
  });
  if (as === undefined) return showEntrance(isInvited());
  await participate(invitation, decodeURIComponent(as)).catch((error) => {
    if (error instanceof LobbyError || isEarlier(invitation)) showEntrance(isInvited());
    throw error;
  });
}

addEventListener('hashchange', () => location.reload());
// A page that the Back button restores may have old memory. Its storage would refuse it, so it starts anew.
addEventListener('pageshow', ({ persisted }) => persisted && location.reload());
addEventListener('unhandledrejection', ({ reason }) => showError(reason));
main().catch(showError);
