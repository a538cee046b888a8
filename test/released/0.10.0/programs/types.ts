// The new types, as a program uses them. Compiled, never run.
import { type AskOptions, type AskResult, ask, type Group, type GroupOptions, type GroupStatus, type GroupTransport, joinGroup } from 'quorumcast/group';
import { joinLobby, type LobbyOptions, type LobbyStatus } from 'quorumcast/lobby';
import { type Rehearsal, rehearse } from 'quorumcast/rehearse';

// Written by hand, as in a user's tests, so these interfaces can gain no required member.
export const ofGroup: GroupStatus['transports'] = [{ connected: true, reason: '' }];
export const ofLobby: LobbyStatus['transports'] = [{ connected: false, reason: 'down' }];
export const reach: Rehearsal<string>['reach'] = { undisturbedSteps: 1, runs: [{ seed: 1, steps: 1, result: '' }] };

export async function roll(group: Group, options: AskOptions<string, number>, random: boolean | undefined): Promise<[Uint8Array, number | undefined, Uint8Array, AskResult<number>]> {
  const drawn = await ask(group, 'inferred', { ...options, random: true });
  const explicit = await ask<string>(group, 'explicit', { timeoutMs: 1, random: true });
  return [drawn.random, drawn.answers.get('anna'), explicit.random, await ask(group, 'either', { ...options, random })];
}

export async function meet(group: GroupOptions, lobby: LobbyOptions, transport: GroupTransport, urls: readonly string[] | undefined): Promise<[boolean | undefined, string | undefined]> {
  await joinLobby({ ...lobby, relays: urls });
  const waiting = await joinLobby({ ...lobby, relays: ['wss://example.org', { name: 'own', transport: (_room: string) => transport }] as const });
  const joined = await joinGroup({ ...group, moreTransports: [transport] as const });
  return [waiting.status().transports?.[0].connected, joined.status().transports?.[0].reason];
}

export async function test(spread: boolean | undefined): Promise<[number, number, string][] | undefined> {
  return (await rehearse((group) => group.digest, { seeds: 2, spread })).reach?.runs.map(({ seed, steps, result }) => [seed, steps, result]);
}
