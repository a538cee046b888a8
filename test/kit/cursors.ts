// A cursor's tag depends on the random keys of its cluster, so most tests compare only its position.
import { expect } from 'vitest';

/** Matches the tagged cursor at a position such as `d17` or `o17`. */
export const cursorAt = (position: string) =>
  expect.stringMatching(`^${position}g[0-9a-f]{8}${position.startsWith('d') ? '-[a-z0-9-]+' : ''}$`);

export const positionIn = (cursor: string): string => cursor.replace(/g.*/, '');
