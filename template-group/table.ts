// One player's place at one table: it joins the lobby, runs the rules, and keeps what the page shows. The page and the tests use it.
import type { JoinedGroup, Question } from 'quorumcast/group';
import { createInvitation, joinLobby, type LobbyOptions } from 'quorumcast/lobby';
import { type Game, type Move, PLAYERS_MAX, PLAYERS_MIN, playTable, RULES } from './game.ts';

export interface Settings extends Pick<LobbyOptions, 'relay' | 'storage' | 'profile' | 'group'> {
  /** How long this player lets another think. */
  readonly turnMs: number;
}

interface State {
  /** Set while the player is asked to check the final list. */
  accept?: () => void;
  group?: JoinedGroup;
  game?: Game;
  /** Who has not said yet that they are there. */
  rollCall?: Question<true>;
  /** The move for which the game waits. */
  move?: Question<Move>;
  /** Whether to play another game. */
  offer?: Question<boolean>;
  /** Whether this player has declined another game, because its quota of messages might not last for one. */
  isQuotaLow?: boolean;
  /** Whether no further game follows at this table. */
  isClosed?: boolean;
  /** The invitations of players who have left for a new table, by their members. */
  newTables?: ReadonlyMap<string, string>;
  error?: Error;
}

export type Table = Awaited<ReturnType<typeof openTable>>;

/** How long a player who leaves tries to tell the others. */
const FAREWELL_MS = 3_000;
/** With longer messages, a liar could delay a player beyond its turn by sending them slowly. */
export const LIMITS = { payloadBytes: 3_000 };

export function invite({ storage, profile }: Settings): Promise<string> {
  return createInvitation({ storage, profile, seatsMax: PLAYERS_MAX, data: RULES });
}

/** `onChange` is called when `state` or the lobby changes. */
export async function openTable({ turnMs, ...where }: Settings, invitation: string, onChange: () => void) {
  const state: State = {};
  function update(fields: State): void {
    Object.assign(state, fields);
    onChange();
  }
  const fail = (error: Error): void =>
    update({ error: lobby.status().state === 'ended' ? lobby.status().error : error });

  const confirm = () =>
    new Promise<boolean>((resolve) => update({ accept: () => objection() === undefined && resolve(true) }));
  const limits = { ...LIMITS, ...where.group };
  const lobby = await joinLobby({ ...where, group: limits, invitation, seatsMin: PLAYERS_MIN, confirm });
  lobby.subscribe(onChange);

  /** Why this page cannot play with the final list. The host chooses the list, and may lie. */
  function objection(): string | undefined {
    const { data, seats } = lobby.status();
    if (data !== RULES) return 'This table has other rules than this page. Reload it, or open a new table.';
    return seats.length > PLAYERS_MAX ? `This table has more than ${PLAYERS_MAX} players.` : undefined;
  }

  async function play(group: JoinedGroup): Promise<void> {
    // A reload may have brought other rules since this player accepted.
    if (objection() !== undefined) throw new Error(objection());
    update({ group, accept: undefined });
    collectNewTables(group).catch(fail);
    await playTable(group, {
      turnMs,
      show: (game) => update({ game, rollCall: undefined, move: undefined, offer: undefined }),
      onMove: (move) => update({ move }),
      onOffer(offer) {
        const { leftBytes = 0, totalBytes = 0 } = group.status().quota ?? {};
        update({ offer, isQuotaLow: leftBytes < totalBytes / 4 });
        if (state.isQuotaLow) offer.answer?.(false).catch(fail);
      },
      onRollCall(rollCall) {
        update({ rollCall });
        rollCall.answer?.(true).catch(fail);
      },
    });
    update({ isClosed: true });
  }

  /** Like a chat, these messages are only for the page. The rules never read them. A liar can send any text. */
  async function collectNewTables(group: JoinedGroup): Promise<void> {
    for await (const { senderName, text } of group.deliveries()) {
      const [, next] = /^leave ([0-9a-z]{88})$/.exec(text()) ?? [];
      if (next !== undefined) update({ newTables: new Map(state.newTables).set(senderName, next) });
    }
  }

  /** Leaves for good. `next` is the invitation of a new table, to which the others may follow. */
  async function leave(next = ''): Promise<void> {
    // This fails if too few players are left to hear it.
    const farewell = { waitFor: 'delivered', signal: AbortSignal.timeout(FAREWELL_MS) } as const;
    await Promise.allSettled([state.offer?.answer?.(false)]);
    await Promise.allSettled([state.group?.broadcast(`leave ${next}`, farewell)]);
    await lobby.leave();
  }

  lobby.group.then(play).catch(fail);
  return { lobby, state, objection, leave };
}
