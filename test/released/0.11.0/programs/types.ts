// The new types, as a program uses them. Compiled, never run.
import type { JoinedGroup } from 'quorumcast/group';
import { joinTable, type LobbyOptions, type Roster, type Table, type TableGame, type TableOptions, type TableStatus } from 'quorumcast/lobby';
import type { Relay } from 'quorumcast/relay';
import type { AgreementLiar } from 'quorumcast/simulator';

// Written by hand, as in a user's tests, so these interfaces can gain no required member.
export const game: TableGame = { number: 1, players: ['anna'], seats: [], data: '' };
export const knocks: TableStatus['knocks'] = [{ name: 'Ben', code: '', replaces: undefined, approvedBy: ['anna'] }];
export const stats: ReturnType<Relay['stats']> = { rooms: 0, connections: 0, receivedMessages: 0, receivedPackets: 0, forwarded: 0, forwardedBytes: 0, backlogBytes: 0, refused: {} };

/** Fails to compile if the union gains a member. */
export const WORDS: Record<TableStatus['state'], string> = { unnamed: '', joining: '', seated: '', knocking: '', confirming: '', break: '', playing: '', leaving: '', ended: '' };

export async function evening(lobby: Omit<LobbyOptions, 'confirm'>, force: boolean | undefined): Promise<[number | undefined, string | undefined, boolean | undefined]> {
  const options: TableOptions<number> = { ...lobby, confirm: async ({ seats }: Roster) => seats.length > 1, play: async (_group, last = 0, { number, players }) => last + number + players.length };
  await using table: Table<number> = await joinTable(options);
  const { ready, approve, remove, leave, subscribe } = table;
  const stop: () => void = subscribe(({ result }) => result?.toFixed());
  const { result, member, code = '', seats: [seat] } = table.status();
  await Promise.all([ready(), ready(false), approve(code), remove(seat.against[0]), leave({ force })]);
  stop();
  return [result, member, seat.isPresent && !seat.isLeaving && seat.plays];
}

export async function inferred(lobby: Omit<LobbyOptions, 'confirm'>): Promise<string[] | undefined> {
  return (await joinTable({ ...lobby, confirm: () => true, play: async (group) => [group.name] })).status().result;
}

export const outdated = (view: ReturnType<Parameters<AgreementLiar['make']>[0]['inspect']>): readonly number[] | undefined => view?.outdated;

export async function end(group: JoinedGroup): Promise<readonly string[]> {
  return (await group.close({ waitForAbsent: true, timeoutMs: 60_000 })).leftBehind;
}
