// The types of secrets and the new ones, as a program uses them. Compiled, never run.
import { createNode, type HttpServer } from 'quorumcast';
import { ask, deleteGroup, type Group, generateKey, type JoinedGroup, joinGroup, webSocketTransport } from 'quorumcast/group';
import { joinLobby, type Table } from 'quorumcast/lobby';
import { Committee, createBroadcaster } from 'quorumcast/protocols';
import { type RehearseOptions, rehearse } from 'quorumcast/rehearse';
import { type Carry, type Game, type GameBoard, type GameResult, type Language, mountTable, runGame } from 'quorumcast/screens';
import { de } from 'quorumcast/screens/de';
import { es } from 'quorumcast/screens/es';
import { fr } from 'quorumcast/screens/fr';
import { ja } from 'quorumcast/screens/ja';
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
  const guesses: boolean[] = await secrets.revealOnly(deck, (value) => value === 2);
  const signs: number[] = await secrets.revealOnly([[deck[0], deck[1]]], (a, b) => Math.sign(a - b));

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
  const mixed: boolean[] = await secrets.revealOnly<string | number, boolean>([[deck[0], ...cards.values()]], (...all) => all.join() === '');
  console.log(values, counts, guesses, signs, mixed, inferred, names, look, absent);
  const carry: Carry = { table: game.carried?.table ?? 1, members: new Map([[group.name, game.carried?.members?.get(group.name) ?? 100]]) };
  return { winners: game.players, carry };
}

const play: (group: JoinedGroup, game: Game<View, Move>) => Promise<GameResult> = withSecrets(rules);
export const inline = withSecrets<View, Move>(async (_, game, secrets) => ({ winners: await secrets.reveal(await secrets.shuffle(game.players)) }));
const languages: (Language | undefined)[] = [de, es, fr, ja, undefined];
export const unmount: () => void = mountTable(document.body, { version: 'wolves 1', language: languages[0], play, onChange: ({ view, move }) => view?.role === 'wolf' && move?.answer?.('bite') });

const options: RehearseOptions = { shuffle: (nth: number) => (nth === 1 ? [2, 0] : undefined) };
export const result: Promise<GameResult> = rehearse((group) => runGame(group, { number: 1, players: group.members }, play, ({ move }) => move?.answer?.(0)), options).then(({ result }) => result);

const person = ({ move }: GameBoard<View, Move>) => move?.answer?.('sleep');
export const next = (group: Group, last: GameResult): Promise<GameResult> => runGame(group, { number: 2, players: group.members, carried: last.carry }, play, person);

export async function choices(relay: string): Promise<unknown[]> {
  const key = generateKey();
  const chosen = { name: 'types', members: { anna: key.publicKey }, key, storage: 'indexeddb', quotaBytes: 2 ** 24, payloadBytes: 3_000 };
  const group: Group = await joinGroup({ ...chosen, transport: webSocketTransport(relay) });
  const draws: Uint8Array[] = [await group.random('order'), (await ask(group, 'roll', { timeoutMs: Infinity, random: true })).random];
  const payloadBytes: number = group.payloadBytes;
  const { clean }: { readonly clean: boolean } = await group.close();
  await deleteGroup(chosen);
  const lobby = await joinLobby({ invitation: '', relay, storage: 'indexeddb', confirm: () => true, group: { payloadBytes } });
  return [draws, clean, lobby];
}

export async function door(table: Table<unknown>): Promise<unknown[]> {
  const { knocks, isRefused, seats } = table.status();
  const refusedBy: readonly string[] = knocks[0].refusedBy;
  const isApproved: boolean = await table.approve(knocks[0].code);
  await table.refuse(knocks[0].code);
  return [refusedBy, isApproved, isRefused === true, seats[0].hasDeclined === true];
}

export const broadcaster = createBroadcaster({ name: 'types', committee: new Committee(4, 1), self: 0, send() {}, onDeliver() {}, onGap: console.warn });
export const tokenOf = (server: HttpServer): string => server.token;
export const readmit = async () => (await createNode({ cluster: 'cluster.json', identity: 'anna.key' })).propose({ cards: [], restartNumbers: true });
