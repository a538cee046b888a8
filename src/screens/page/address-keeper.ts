/**
 * Keeps the screens and the page's address at the same table, so that a reload finds it. It writes no fragment but that table's.
 * It never counts on a reload, which a person can refuse and a router can take over.
 *
 * | the fragment becomes | the keeper |
 * |---|---|
 * | another table, or a link for watching | has the screens show that |
 * | empty, by a link or the Back button | has them show the first screen |
 * | an anchor, or empty as a side effect, as of a new query or a dialog's entry in the history | puts the table back |
 * | another program's parameters | leaves them alone, and puts the table back once they are gone |
 */
import { hasParameters, type Target } from './fragment.ts';
import { isNavigating, type Method, navigationApi, write } from './history.ts';
import { rememberTable } from './last-table.ts';
import { isFramed, partsOf } from './place.ts';

/** The page's own listeners get this long to read a new address. */
const GRACE_MS = 100;

export class AddressKeeper {
  #target = partsOf(location.href).target;
  #path = location.pathname;
  /** The address after the last `check`. */
  #seen = '';
  /** Whether another program's parameters stand in the place of the table. */
  #isCovered = false;
  /** Whether the person has followed a plain link, or gone back, since the last `check`. */
  #hasMoved = false;
  /** Whether the last click was on a link to this page without a fragment, and no router has followed it yet. */
  #isHomeward = false;
  /** How the target is to be written once the router has finished. A new address cancels that. */
  #postponed: Method | undefined;
  #grace: ReturnType<typeof setTimeout> | undefined;
  readonly #version: string;
  readonly #onTarget: () => void;
  readonly #signal: AbortSignal;

  /** It follows the address until `signal` aborts. `version` is the game's. `onTarget` must start the screens anew. */
  constructor(version: string, onTarget: () => void, signal: AbortSignal) {
    this.#version = version;
    this.#onTarget = onTarget;
    this.#signal = signal;
    const onChange = ({ type }: Event): void => {
      this.#hasMoved ||= type === 'popstate' || type === 'hashchange';
      this.#grace ??= setTimeout(() => {
        this.#grace = undefined;
        this.check();
      }, GRACE_MS);
    };
    for (const type of ['popstate', 'hashchange']) addEventListener(type, onChange, { signal });
    for (const type of ['currententrychange', 'navigatesuccess', 'navigateerror'])
      navigationApi()?.addEventListener?.(type, onChange, { signal });
    const onClick = (event: Event): void => {
      const { home } = partsOf(document.URL);
      this.#isHomeward = event.composedPath().some((node) => (node as HTMLAnchorElement).href === home);
    };
    addEventListener('click', onClick, { capture: true, signal });
  }

  /** What the screens show. */
  get target(): Target | undefined {
    return this.#target;
  }

  /** Adds a table to the history, and shows it. Undefined leads to the first screen, which then offers no way back. */
  enter(invitation: string | undefined): void {
    this.#write('pushState', invitation);
    this.#target = invitation === undefined ? undefined : { kind: 'table', fragment: invitation };
    this.#path = location.pathname;
    this.#isCovered = false;
    this.#remember();
    this.#note();
    this.#onTarget();
  }

  /** Takes the table out of the address. The screens stay as they are. */
  leave(): void {
    if (this.#target === undefined) return;
    if (this.#isNamed()) {
      this.#write('replaceState', undefined);
      this.#note();
    }
    this.#target = undefined;
    this.#remember();
  }

  /** Call it regularly: without the Navigation API, no event follows a router's `pushState`. */
  check(): void {
    if (this.#signal.aborted || this.#grace !== undefined) return;
    const before = this.#target;
    if (location.href !== this.#seen) this.#follow();
    else if (this.#postponed !== undefined && !isNavigating()) {
      this.#write(this.#postponed, this.#target?.fragment);
      this.#remember();
    }
    this.#note();
    if (this.#target !== before) this.#onTarget();
  }

  #note(): void {
    this.#seen = location.href;
    this.#hasMoved = false;
  }

  #write(method: Method, fragment: string | undefined): void {
    this.#postponed = isNavigating() ? method : undefined;
    if (this.#postponed === undefined) write(method, fragment);
  }

  #follow(): void {
    this.#postponed = undefined;
    if (this.#namesAnother() || this.#isAbandoned()) this.#target = partsOf(location.href).target;
    if (this.#isNamed()) this.#path = location.pathname;
    // Under another path, the address belongs to the page that a router is about to show.
    if (location.pathname === this.#path) this.#restore();
    this.#isHomeward = false;
  }

  #isNamed(): boolean {
    return this.#target !== undefined && partsOf(location.href).target?.fragment === this.#target.fragment;
  }

  #namesAnother(): boolean {
    return partsOf(location.href).target !== undefined && !this.#isNamed();
  }

  #isAbandoned(): boolean {
    if (this.#target === undefined || this.#isCovered) return false;
    const isHome = location.pathname === this.#path && !location.href.includes('#');
    return isHome && (this.#hasMoved || this.#isHomeward);
  }

  #restore(): void {
    const isShared = hasParameters(location.hash);
    this.#isCovered = isShared && !this.#isNamed();
    if (this.#target === undefined || this.#target.kind === 'damaged') return;
    const { fragment } = this.#target;
    if (!isShared && location.hash !== `#${fragment}`) this.#write('replaceState', fragment);
    this.#remember();
  }

  /** Stores a way back for as long as a reload would not find the table. */
  #remember(): void {
    if (this.#target !== undefined && this.#target.kind !== 'table') return;
    rememberTable(this.#version, isFramed() || !this.#isNamed() ? this.#target?.fragment : undefined);
  }
}
