/** What a page gives to the screens, and gets from them. */

import type { TableOptions } from '../../lobby.ts';
import type { GameBoard, Play, Schema } from '../game/types.ts';
import type { Language } from '../texts/language.ts';

/** All that a game's board draws. Players are named as in `group.members`. */
export interface Board<View = unknown, Move = unknown> {
  /** What the rules have last passed to `show`. In a break it is the last game's, if this page has run that game to its end. */
  readonly view: View | undefined;
  /** The question for which the game waits. */
  readonly move: GameBoard<View, Move>['move'];
  /** This person. Undefined without a seat, and in the board for watchers. */
  readonly member: string | undefined;
  /** False while the screens show a result, or the way to a seat. */
  readonly isPlaying: boolean;
  /** Whether the screens say that the table has stopped. Keep the buttons all the same: it may go on, and a liar can fake the stop. */
  readonly isStopped: boolean;
  /** Each seat, and some former players, who have no `member`. The most wins come first. Empty until this person has accepted an unknown list. */
  readonly standings: readonly {
    /** What the person has typed. Show it as text. */
    readonly name: string;
    readonly member: string | undefined;
    /** Whether this page has had no connection to that seat for some seconds. */
    readonly isAway: boolean;
    readonly wins: number;
    /** How the last counted game has ended, if this person has played it. */
    readonly last: { readonly hasWon: boolean; readonly score?: number } | undefined;
  }[];
  /** Returns the typed name of a member, also of a player of `view` who has left since; otherwise the argument. It needs no `this`. */
  nameOf(member: string): string;
}

/** What people without a seat see. A scene is JSON of up to 16,000 bytes. */
export interface Watchers<View = unknown, Move = unknown, Scene = unknown> {
  /** Checks each scene at the watcher, since the player who made the link may lie. */
  readonly schema: Schema<Scene>;
  /** Runs at that player. Only what it returns is sent, so keep the secrets of `view` out of it. The board has no `own` move. */
  sceneOf(board: Board<View, Move>): Scene;
  /** Runs at the watcher, and updates the element's children. `isLive` is false once nothing has come for ten seconds. */
  onChange(scene: Scene, isLive: boolean): void;
}

/** Options of `mountTable`. */
export interface ScreensOptions<View = unknown, Move = unknown, Scene = unknown> {
  /** The game's name and version in up to 32 characters, such as `'dice 1'`. Change it with the rules: pages that differ refuse to play together. */
  readonly version: string;
  readonly play: Play<View, Move>;
  /** Updates the element's children, whenever the board may have changed. For a countdown, use `move.dueAt` and a timer. */
  onChange(board: Board<View, Move>): void;
  /** The screens' texts, such as `de` of `quorumcast/screens/de`; there are `es`, `fr` and `ja` too. Default: English. Players of one table may differ. */
  readonly language?: Language | undefined;
  /** What to call the values of the carry's `members`, such as `'Chips'`. The standings then show those in place of `scores`, also for whoever has sat out. */
  readonly carryLabel?: string | undefined;
  /** The fewest players of a game. Default 2. */
  readonly seatsMin?: number | undefined;
  /** Up to 12, which is the default. */
  readonly seatsMax?: number | undefined;
  /** The `wss:` or `ws:` URL of a relay. Default: `relay/` in the page's folder. */
  readonly relay?: string | undefined;
  /** Up to seven further relays, each of which carries every packet too. Their rooms differ from those of `relay`. */
  readonly relays?: readonly string[] | undefined;
  /** A table of up to this many seats is unanimous: no liars can rig it, and any one can stop it. 3 to 64, default 3. */
  readonly unanimousUpTo?: number | undefined;
  /** As in `joinTable`, but `payloadBytes` is 3,000 by default: with longer messages a liar can delay a player beyond its turn. */
  readonly group?: TableOptions['group'];
  /** Lets players make links for people without a seat. */
  readonly watchers?: Watchers<View, Move, Scene> | undefined;
}
