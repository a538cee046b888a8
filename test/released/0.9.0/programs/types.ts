// The new types, as a program uses them. Compiled, never run.
import { assertSame, type Group, type GroupOptions, type GroupStatus, joinGroup, seededRandom } from 'quorumcast/group';
import { joinLobby, type LobbyOptions } from 'quorumcast/lobby';
import { type Player, type Rehearsal, type RehearseOptions, rehearse } from 'quorumcast/rehearse';

declare function never(): Promise<never>;

// Written by hand, as in a user's tests, so these interfaces can gain no required member.
export const mode: Pick<GroupStatus, 'tolerates' | 'unanimous'> = { tolerates: { absent: 0, liars: 1 }, unanimous: true };
export const idle: Player = { reloads: 0, now: () => 0, after: async () => {}, offline: async () => {}, reload: never, leave: never };
export const outcome: Rehearsal<number> = { result: 1, elapsedMs: 1, warnings: [{ member: 'anna', code: 'any', message: '' }] };
export const least: RehearseOptions = {};

export async function duel(options: GroupOptions, plain: Group, signal: AbortSignal): Promise<[number, string[], number | undefined]> {
  const group = await joinGroup({ ...options, unanimous: true });
  const { integer, shuffled } = seededRandom(await group.random('first'));
  await assertSame(group, 'state', new Map([[1, 2n]]), { signal });
  await assertSame(plain, 'state', undefined);
  return [integer(1, 6), shuffled(new Set(group.members)), group.status().tolerates?.liars];
}

export async function meet(options: LobbyOptions, unanimousUpTo: number | undefined): Promise<true | undefined> {
  const lobby = await joinLobby({ ...options, unanimousUpTo, confirm: ({ unanimous }) => unanimous === true });
  return lobby.status().unanimous;
}

export async function test(signal: AbortSignal): Promise<[Uint8Array, number, string[], string]> {
  const chosen = new Map<string, number | readonly number[] | Uint8Array>();
  const { result, elapsedMs, warnings } = await rehearse(async (group, player) => {
    await Promise.all([player.after(player.now()), player.offline(1)]);
    return player.reloads === 0 ? player.reload() : group.random('die');
  }, {
    members: ['anna', 'ben'] as const, absent: [], liars: { ben: (group, player) => group.gather('topic', '').then(player.leave) }, random: (topic) => chosen.get(topic),
    seed: 1, seeds: 2, withinMs: 1_000, withinSteps: 10, allow: ['topic-repeated'], group: { unanimous: true, payloadBytes: 3_000 }, signal,
  });
  return [result, elapsedMs, warnings.map(({ member, code, message }) => member + code + message), (await rehearse((group) => group.digest)).result];
}
