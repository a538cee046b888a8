// The dice template's check of a list, through a real relay.
import { expect, onTestFinished, test } from 'vitest';
import { createInvitation, joinLobby } from '../../../dist/lobby.js';
import { startRelay } from '../../../dist/relay.js';
import { TERMS } from '../../../template-group/game.ts';
import { objectionTo } from '../../../template-group/seat.ts';
import { openTable } from '../../../template-group/table.ts';
import { sitDown, start } from '../../kit/seats.ts';
import { until } from '../../kit/until.ts';

test("a player can decline the list of an older page's lobby, but not accept it", async () => {
  const relay = await startRelay();
  onTestFinished(relay.close);
  const place = { relay: relay.url, storage: 'memory' };
  const invitation = await createInvitation({
    storage: 'memory',
    profile: 'old',
    seatsMax: 12,
    data: 'dice 3',
  });
  const host = await joinLobby({ ...place, profile: 'old', invitation, name: 'Anna', unanimousUpTo: 3 });
  onTestFinished(host.close);
  const guest = await sitDown({ openTable }, place, invitation, 'Ben', () => {});
  await start(host, 2);
  await until(() => guest.state.check !== undefined);
  expect(objectionTo(guest.status(), TERMS)).toContain('other rules');
  guest.state.check.answer(true);
  expect(guest.state.check).toBeDefined();
  guest.state.check.answer(false);
  expect(guest.state.check).toBeUndefined();
});
