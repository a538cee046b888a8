// The new types, as a program uses them. Compiled, never run.
import type { JoinedGroup } from 'quorumcast/group';
import { type RehearseOptions, rehearse } from 'quorumcast/rehearse';
import type { Relay } from 'quorumcast/relay';
import { type Game, type GameResult, mountTable, runGame } from 'quorumcast/screens';
import { type Plain, type RoleSet, type Roles, type RolesOptions, type Secret, type SecretMovesOptions, type SecretMovesResult, type Secrets, withSecrets } from 'quorumcast/secrets';

type Role = 'wolf' | 'seer' | 'sheep';
type Move = 'bite' | 'sleep' | number;
type View = { readonly hand: (number | undefined)[]; readonly role?: Role | undefined };

export const plain: Plain[] = ['ace', 1, true, null];
const KNOWS: RolesOptions<Role> = { knows: { wolf: ['wolf'] } };

async function rules(group: JoinedGroup, game: Game<View, Move>, secrets: Secrets): Promise<GameResult> {
  const deck: Secret<number>[] = await secrets.shuffle([1, 2, 3]);
  const again: Secret<number>[] = await secrets.shuffle(new Set([...deck, 4]));
  await secrets.showTo(new Map([[group.name, again]]));
  await secrets.showTo([[group.name, deck[0]]]);
  const values: number[] = await secrets.reveal(deck);
  const counts: Map<number, number> = await secrets.count(again.values());

  const roles: Roles<Role> = await secrets.dealRoles(game.players, ['wolf', 'seer', 'sheep'], KNOWS);
  const own: { readonly role: Role; readonly knows: readonly string[] } | undefined = roles.peek();
  const inferred: 'a' | 'b' | undefined = (await secrets.dealRoles(game.players, ['a', 'b'], { knows: { a: ['b'] } })).peek()?.role;
  const cards: Map<string, Secret<Role>> = await roles.cards();
  const faces: Map<string, Secret<boolean>> = await roles.cards((role) => role === 'wolf');
  const wolves: RoleSet = roles.anyOf('wolf', 'seer');
  const names: readonly string[] = wolves.roles;

  const options: SecretMovesOptions<readonly ('bite' | 'sleep')[], null> = { choices: ['bite', 'sleep'], otherwise: null, countsFor: wolves, timeoutMs: 1 };
  const night: SecretMovesResult<'bite' | 'sleep' | null> = await secrets.askSecretly('night', game.players, options);
  const look: Map<string, Secret<boolean | 'nothing'>> = (await secrets.askSecretly('look', game.players, { choices: faces, otherwise: 'nothing', timeoutMs: 1 })).moves;
  const absent: (readonly string[])[] = [night.missed, night.gaveUp];
  game.show({ hand: again.map((card) => card.peek()), role: own?.role });
  console.log(values, counts, inferred, cards, names, look, absent);
  return { winners: game.players };
}

const play: (group: JoinedGroup, game: Game<View, Move>) => Promise<GameResult> = withSecrets(rules);
export const inline = withSecrets<View, Move>(async (_, game, secrets) => ({ winners: await secrets.reveal(await secrets.shuffle(game.players)) }));
export const unmount: () => void = mountTable(document.body, { version: 'wolves 1', play, onChange: ({ view, move }) => view?.role === 'wolf' && move?.answer?.('bite') });

const options: RehearseOptions = { shuffle: (nth: number) => (nth === 1 ? [2, 0] : undefined) };
export const result: Promise<GameResult> = rehearse((group) => runGame(group, { number: 1, players: group.members }, play, ({ move }) => move?.answer?.(0)), options).then(({ result }) => result);

type Figures = ReturnType<Relay['stats']> & { readonly receivedMessages: number; readonly receivedPackets: number };
export const figures = (relay: Relay): Figures => relay.stats();
