/**
 * The way back to a table that a reload would not find: the page around a frame gives it its first address again, and another program's
 * parameters can stand in the fragment. It lasts as long as the tab. See `docs/reference/formats/screens.md`.
 */
import { targetOf } from './fragment.ts';
import { profile } from './place.ts';

const itemOf = (version: string): string => `quorumcast/table/2 ${location.pathname} ${version} ${profile()}`;
/** Version 1 does not say whose table it has. So no game removes it, and each hides it behind an item of its own. */
const sharedTable = (): string | null =>
  sessionStorage.getItem(`quorumcast/table/1 ${location.pathname} ${profile()}`);

/** `version` is the game's. Undefined forgets the table. */
export function rememberTable(version: string, invitation: string | undefined): void {
  try {
    if (invitation === undefined && sharedTable() === null) sessionStorage.removeItem(itemOf(version));
    else sessionStorage.setItem(itemOf(version), invitation ?? '');
  } catch {
    // The table's link remains.
  }
}

/** The invitation, unless it is absent or damaged, or storage is blocked. */
export function lastTable(version: string): string | undefined {
  try {
    const target = targetOf(sessionStorage.getItem(itemOf(version)) ?? sharedTable() ?? '');
    return target?.kind === 'table' ? target.fragment : undefined;
  } catch {
    return undefined;
  }
}
