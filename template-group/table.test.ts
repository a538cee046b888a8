// One test with real lobbies, storage and a real relay. game.test.ts tests the rules.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startRelay } from 'quorumcast/relay';
import { expect, onTestFinished, test } from 'vitest';
import { TERMS } from './game.ts';
import { invite } from './seat.ts';
import { openTable, type Table } from './table.ts';

test('two players meet by a link, play through a reload, and move to a new table', async () => {
  const storage = mkdtempSync(join(tmpdir(), 'dice-'));
  onTestFinished(() => rmSync(storage, { recursive: true }));
  const relay = await startRelay();
  onTestFinished(relay.close);
  const settingsOf = (profile: string) => ({ relay: relay.url, storage, profile, turnMs: 600_000 });
  const invitation = await invite(settingsOf('Anna'), TERMS);

  /** Seats a player who accepts the list, and rolls once a turn until `lastLap`. */
  async function sit(name: string, lastLap = Infinity): Promise<Table> {
    let table: Table | undefined;
    table = await openTable(settingsOf(name), invitation, () => {
      const { accept, game, move } = table?.state ?? {};
      accept?.();
      if (game?.turn && game.turn.lap <= lastLap) void move?.answer?.(game.turn.pot === 0 ? 'roll' : 'hold');
    });
    onTestFinished(table.lobby.close);
    if (table.lobby.status().state === 'unnamed') await table.lobby.setName(name);
    return table;
  }

  const anna = await sit('Anna');
  let ben = await sit('Ben', 1);
  await expect.poll(() => anna.lobby.status().seats.length).toBe(2);
  await anna.lobby.start();
  await expect.poll(() => ben.state.game?.turn?.lap === 2 && ben.state.move?.answer).toBeTruthy();
  await ben.lobby.close();
  ben = await sit('Ben');
  await expect.poll(() => anna.state.offer && ben.state.offer).toBeDefined();
  expect(ben.state.game).toEqual(anna.state.game);
  expect(ben.state.isDisputed).toBeUndefined();

  const next = await invite(settingsOf('Ben'), TERMS);
  await ben.leave(next);
  await expect.poll(() => anna.missing().isDeserted).toBe(true);
  expect(anna.state.farewells?.get(ben.lobby.member)).toBe(next);
});
