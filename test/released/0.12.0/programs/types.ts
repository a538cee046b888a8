// The new types, as a program uses them. Compiled, never run.
import type { JoinedGroup } from 'quorumcast/group';
import type { TableStatus } from 'quorumcast/lobby';
import type { Relay } from 'quorumcast/relay';
import { type Board, type Game, type GameResult, mountTable, runGame, type ScreensOptions } from 'quorumcast/screens';

export const confirming = ({ seats }: TableStatus): string[] => seats.filter(({ isConfirming }) => isConfirming === true).map(({ name }) => name);

export const figures = (relay: Relay): number[] => Object.values(relay.stats()).flatMap((figure) => (typeof figure === 'number' ? figure : Object.values(figure)));
export const packets = (relay: Relay): number => relay.stats().receivedPackets;

type Move = 'roll' | 'hold';
type View = { readonly pot: number };
type Scene = { readonly names: string[] };
type Schema<Value> = { readonly '~standard': { readonly validate: (value: unknown) => { value: Value }; readonly types?: { input: Value; output: Value } } };
declare const MOVE: Schema<Move>;
declare const ROLL: Schema<'roll'>;
declare const SCENE: Schema<Scene>;

async function play(group: JoinedGroup, game: Game<View, Move>): Promise<GameResult> {
  game.show({ pot: game.number });
  const turn = await game.askMove('turn', group.name, { schema: MOVE, timeoutMs: 1, random: true, whenLeaving: 'hold' });
  if (turn.gaveUp !== undefined) return { winners: game.players.filter((player) => player !== turn.gaveUp) };
  const drawn: [Move | undefined, Uint8Array] = [turn.move, turn.random];
  const narrower: 'roll' | undefined = (await game.askMove('first', group.name, { schema: ROLL, timeoutMs: 1 })).move;
  const hands: { moves: Map<string, Move>; random: Uint8Array; gaveUp: readonly string[] } = await game.askMoves('hands', game.players, { schema: MOVE, timeoutMs: 1, random: true, sealed: false });
  const { moves } = await game.askMoves('more', game.players, { schema: MOVE, timeoutMs: 1 });
  await game.compare('state', { drawn, narrower, hands });
  return { scores: new Map([[group.name, moves.size]]) };
}

function draw({ view, move, member, isPlaying, isStopped, standings, nameOf }: Board<View, Move>): void {
  const shown: [number | undefined, string | undefined, boolean, boolean] = [view?.pot, member && nameOf(member), isPlaying, isStopped];
  const open: [string, readonly string[], Move | undefined, number | undefined] | undefined = move && [move.topic, move.awaited, move.own, move.dueAt];
  const rows: [string, string | undefined, boolean, number, boolean | undefined, number | undefined][] = standings.map((row) => [row.name, row.member, row.isAway, row.wins, row.last?.hasWon, row.last?.score]);
  console.log(shown, open, rows, move?.answer?.('roll').then(() => {}));
}

const options: ScreensOptions<View, Move, Scene> = {
  version: 'dice 1',
  play,
  onChange: draw,
  seatsMin: 2,
  seatsMax: 6,
  relay: 'wss://a.example/',
  relays: ['wss://b.example/'],
  unanimousUpTo: 6,
  group: { payloadBytes: 3_000 },
  watchers: { schema: SCENE, sceneOf: ({ standings }) => ({ names: standings.map(({ name }) => name) }), onChange: ({ names }, isLive: boolean) => console.log(names, isLive) },
};
export const unmount: () => void = mountTable(document.body, options);
export const inferred = mountTable(document.body, { version: 'dice 1', play, onChange: ({ view }) => view?.pot.toFixed() });
export const run = (group: JoinedGroup): Promise<GameResult> => runGame(group, { number: 1, players: group.members }, play, ({ view, move, giveUp }) => (view?.pot === 0 ? giveUp?.() : move?.answer?.('hold')));
