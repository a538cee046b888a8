// One player's seat at one table: it joins the lobby, knows who has left, and leaves. Nothing here depends on the game.
import type { JoinedGroup } from 'quorumcast/group';
import { createInvitation, joinLobby, type LobbyOptions } from 'quorumcast/lobby';

/** Where this player meets the others, and keeps its data. */
export type Place = Pick<
  LobbyOptions,
  'relay' | 'relays' | 'storage' | 'profile' | 'group' | 'unanimousUpTo'
>;

/** What a game demands of a table. */
export interface Terms {
  /** The name and version of the rules. */
  readonly rules: string;
  readonly playersMin: number;
  readonly playersMax: number;
}

interface State {
  /** Set while the player is asked to check the final list. */
  accept?: () => void;
  group?: JoinedGroup;
  /** The members who have said that they leave, each with the invitation of its new table if it has one. */
  farewells?: ReadonlyMap<string, string | undefined>;
  /** Whether a round has closed that players enter only once they have the result of the latest game. */
  isSettled?: boolean;
  /** Whether pages have reported different states. That does not tell who is right. */
  isDisputed?: boolean;
  /** Whether no further game follows at this table. */
  isClosed?: boolean;
  isLeaving?: boolean;
  error?: Error;
}

export type Seat = Omit<Awaited<ReturnType<typeof takeSeat<object>>>, 'update'>;

/** How long a player who leaves tries to tell the others. */
const FAREWELL_MS = 3_000;
/** With longer messages, a liar could delay a player beyond its turn by sending them slowly. */
export const LIMITS = { payloadBytes: 3_000 };

export function invite({ storage, profile }: Place, { rules, playersMax }: Terms): Promise<string> {
  return createInvitation({ storage, profile, seatsMax: playersMax, data: rules });
}

/** `Own` is what the game adds to `state`. `onChange` is called when `state` or the lobby changes. */
export async function takeSeat<Own>(place: Place, terms: Terms, invitation: string, onChange: () => void) {
  const state: State & Partial<Own> = {};
  function update(fields: State | Partial<Own>): void {
    Object.assign(state, fields);
    onChange();
  }

  const lobby = await joinLobby({
    // Two or three players cannot outvote a liar, so every step needs all of them.
    unanimousUpTo: 3,
    ...place,
    group: { ...LIMITS, ...place.group },
    invitation,
    seatsMin: terms.playersMin,
    confirm: () =>
      new Promise((resolve) => update({ accept: () => objection() === undefined && resolve(true) })),
  });
  lobby.subscribe(onChange);

  /** Why this page cannot play with the final list. The host chooses the list, and may lie. */
  function objection(): string | undefined {
    const { data, seats } = lobby.status();
    if (data !== terms.rules)
      return 'This table has other rules than this page. Reload it, or open a new table.';
    return seats.length > terms.playersMax
      ? `This table has more than ${terms.playersMax} players.`
      : undefined;
  }

  function dispute(error: Error): void {
    console.warn(error);
    update({ isDisputed: true });
  }

  function fail(error: Error & { code?: string }): void {
    if (state.isLeaving) return;
    // Others have asked a question in another way. The message names them, although they may be right.
    if (error.code === 'ERR_IDEMPOTENCY_CONFLICT') dispute(error);
    else update({ error: lobby.status().state === 'ended' ? lobby.status().error : error });
  }

  /** Runs the rules once this player has accepted the list. Never rejects: errors go into `state`. */
  async function run(play: (group: JoinedGroup) => Promise<unknown>): Promise<void> {
    try {
      const group = await lobby.group;
      // A reload may have brought other rules since this player accepted.
      if (objection() !== undefined) throw new Error(objection());
      // Warnings point to mistakes in the rules, and to liars. That players are away, the page says itself.
      group.addEventListener('warning', ({ detail: { code, message, hint } }) => {
        if (code !== 'quorum-lost') console.warn(`${code}: ${message}\n${hint}`);
        if (code === 'stream-conflict') update({ isDisputed: true });
      });
      update({ group, accept: undefined });
      collectFarewells(group).catch(fail);
      await play(group);
    } catch (error) {
      fail(error as Error);
    }
    update({ isClosed: true });
  }

  /** Like a chat, these messages are only for the page. The rules never read them. A liar can send any text. */
  async function collectFarewells(group: JoinedGroup): Promise<void> {
    for await (const { senderName, text } of group.deliveries()) {
      const farewell = /^leave ([0-9a-z]{88})?$/.exec(text());
      if (farewell !== null) update({ farewells: new Map(state.farewells).set(senderName, farewell[1]) });
    }
  }

  /** Who is `away`, and who of those has `left`. The table `isPaused` while too many are away, and `isDeserted` if too many have left. */
  function missing() {
    const { peers = [], tolerates } = state.group?.status() ?? {};
    const away = peers.filter((peer) => peer.state !== 'connected');
    const left = away.filter((peer) => peer.state === 'state-lost' || state.farewells?.has(peer.name));
    const spare = tolerates?.absent ?? 0;
    return {
      away: away.map(({ name }) => name),
      left: left.map(({ name }) => name),
      isPaused: away.length > spare,
      isDeserted: left.length > spare,
    };
  }

  /** Leaves the table. `next` is the invitation of a new one, to which the others may follow. */
  async function leave(next = ''): Promise<void> {
    update({ isLeaving: true });
    // This fails if too few players are left to hear it.
    const farewell = { waitFor: 'delivered', signal: AbortSignal.timeout(FAREWELL_MS) } as const;
    if (!missing().isDeserted) await Promise.allSettled([state.group?.broadcast(`leave ${next}`, farewell)]);
    // At a unanimous table, another player may need this one to return for the last result. `close` keeps the storage for that.
    const isNeeded = state.group?.status().unanimous && !state.isSettled;
    await (isNeeded ? lobby.close() : lobby.leave());
  }

  return { lobby, terms, state, update, dispute, fail, run, objection, missing, leave };
}
