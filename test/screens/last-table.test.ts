// The way back to a table, in the tab's storage.
// biome-ignore lint/correctness/noUnresolvedImports: Biome does not find this package's entry
import { JSDOM } from 'jsdom';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { invitationOf } from '../../src/group/lobby/invitation.ts';
import { lastTable, rememberTable } from '../../src/screens/page/last-table.ts';

const [CHESS, DICE] = [1, 2].map(
  (byte) => invitationOf(new Uint8Array(16), new Uint8Array(32).fill(byte)).text,
);

beforeEach(() => {
  const { window } = new JSDOM('', { url: 'http://localhost/play?player=2' });
  for (const name of ['location', 'sessionStorage']) vi.stubGlobal(name, window[name]);
});
afterEach(() => void vi.unstubAllGlobals());

test('games at one path have an item each', () => {
  rememberTable('chess 1', CHESS);
  expect(lastTable('dice 1')).toBeUndefined();
  rememberTable('dice 1', DICE);
  expect([lastTable('chess 1'), lastTable('dice 1')]).toEqual([CHESS, DICE]);
  rememberTable('dice 1', undefined);
  expect({ ...sessionStorage }).toEqual({ 'quorumcast/table/2 /play chess 1 2': CHESS });
});

test('an item of version 1 leads to its table, whatever another game does, until it is forgotten', () => {
  sessionStorage.setItem('quorumcast/table/1 /play 2', CHESS);
  rememberTable('dice 1', DICE);
  expect([lastTable('chess 1'), lastTable('dice 1')]).toEqual([CHESS, DICE]);
  rememberTable('dice 1', undefined);
  expect([lastTable('chess 1'), lastTable('dice 1')]).toEqual([CHESS, undefined]);
  rememberTable('chess 1', undefined);
  expect(lastTable('chess 1')).toBeUndefined();
});

test('a damaged item is ignored', () => {
  rememberTable('chess 1', CHESS.slice(0, -1));
  expect(lastTable('chess 1')).toBeUndefined();
});
