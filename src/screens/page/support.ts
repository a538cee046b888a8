/**
 * Whether this browser can run the screens. Of all that they need, it tests the features that browsers gained last, and those that
 * they withhold from some pages. `test/house/browsers.long.test.ts` derives the oldest browsers.
 */
import { isFramed, isLocal } from './place.ts';

/** Each is the name of a text. A tab of its own overcomes `insecurePortal`. */
export type Obstacle = 'tooOld' | 'insecure' | 'insecurePortal';

function canWatch(): boolean {
  return globalThis.crypto?.subtle !== undefined && 'WebSocket' in globalThis;
}

function canPlay(): boolean {
  const hasStorage = 'indexedDB' in globalThis && globalThis.navigator?.locks !== undefined;
  return canWatch() && hasStorage && ['at', 'findLast', 'findLastIndex'].every((name) => name in []);
}

/** Undefined if nothing is missing. Watching needs less, and televisions have old browsers. */
export function obstacleTo(purpose: 'play' | 'watch'): Obstacle | undefined {
  if (purpose === 'watch' ? canWatch() : canPlay()) return undefined;
  if (globalThis.isSecureContext !== false) return 'tooOld';
  return isFramed() && (location.protocol === 'https:' || isLocal()) ? 'insecurePortal' : 'insecure';
}
