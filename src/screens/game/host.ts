/** What `quorumcast/secrets` needs of a running game. The two are bundled apart, so they meet through a registered symbol. */

import { INNER_VERSION, otherRelease } from '../../group/ask/inner.ts';
import { usage } from './checks.ts';
import type { Game, OpenMove } from './types.ts';

/** The key under which a `Game` has its `Host`. */
export const HOST: unique symbol = Symbol.for('quorumcast.game');

export type Activity = 'preparing' | 'shuffling';

/** What the screens say about secrets. It differs between members, so the rules never get it. */
export interface SecretsProgress {
  readonly activity?: Activity | undefined;
  /** Whose messages are lacking, and whether the game cannot go on without some of them. `number` changes when the game advances. */
  readonly wait?:
    | {
        readonly number: number;
        readonly awaited: readonly string[];
        readonly isNeeded: boolean;
        /** As in a `Question`. */
        readonly dueAt?: number | undefined;
      }
    | undefined;
  /** How long a slow phone may compute for the largest message so far. */
  readonly computingMs?: number;
  /** Who has sent a false proof. */
  readonly cheats?: readonly string[];
  /** Whose silence or cheating has ended the game in its opening. */
  readonly calledOffBy?: readonly string[];
}

export interface Host {
  readonly version: typeof INNER_VERSION;
  /** Aborts when the game is over. */
  readonly signal: AbortSignal;
  /** Treats an error as that of a question. */
  onRefused(error: unknown): Promise<never>;
  /** Changes these fields. */
  show(fields: SecretsProgress): void;
  /** From now on, the board gets the open question as this function returns it. */
  translate(translation: ((move: OpenMove) => OpenMove) | undefined): void;
}

export interface WithHost {
  readonly [HOST]: Host;
}

/** @throws QuorumcastError ERR_USAGE */
export function hostOf(game: Game): Host {
  const host = (game as Partial<WithHost> | undefined)?.[HOST];
  if (host === undefined)
    throw usage('the result of withSecrets must be passed as `play` to mountTable or runGame');
  if (host.version !== INNER_VERSION) throw otherRelease('the game that withSecrets has got');
  return host;
}
