// The ways by which a button leads away from the present screens.
import { type Context, createContext } from 'preact';
import { useContext } from 'preact/hooks';

export interface Ways {
  /** Opens a table in place. Undefined leads to the first screen, which then offers no way back. */
  enter(invitation: string | undefined): void;
  /** Loads the page again. If a router takes that over, the screens start anew in place. */
  reload(): void;
}

/** `App` provides it. */
export const WAYS: Context<Ways> = createContext({} as Ways);

export const useWays = (): Ways => useContext(WAYS);
