// One test with real tables, storage and a real relay. game.test.ts tests the rules.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startRelay } from 'quorumcast/relay';
import { expect, onTestFinished, test } from 'vitest';
import { TERMS } from './game.ts';
import { invite } from './seat.ts';
import { openTable, type Table } from './table.ts';

test('two players meet by a link, play through a reload, let a third in, and one leaves', async () => {
  const storage = mkdtempSync(join(tmpdir(), 'dice-'));
  onTestFinished(() => rmSync(storage, { recursive: true }));
  const relay = await startRelay();
  onTestFinished(relay.close);
  const settingsOf = (profile: string) => ({ relay: relay.url, storage, profile, turnMs: 600_000 });
  const invitation = await invite(settingsOf('Anna'), TERMS);

  /** Seats a player who accepts each list, and rolls once a turn until `lastLap`. */
  async function sit(name: string, lastLap = Infinity): Promise<Table> {
    let table: Table | undefined;
    table = await openTable(settingsOf(name), invitation, () => {
      const { check, game, move } = table?.state ?? {};
      check?.answer(true);
      if (game?.turn && game.turn.lap <= lastLap) void move?.answer?.(game.turn.pot === 0 ? 'roll' : 'hold');
    });
    onTestFinished(table.close);
    if (table.status().state === 'unnamed') await table.setName(name);
    return table;
  }
  const namesAt = (table: Table) => table.status().seats.map(({ name }) => name);

  const anna = await sit('Anna');
  let ben = await sit('Ben', 1);
  await expect.poll(() => namesAt(anna)).toEqual(['Anna', 'Ben']);
  await anna.start();
  await expect.poll(() => ben.state.game?.turn?.lap === 2 && ben.state.move?.answer).toBeTruthy();
  await ben.close();
  ben = await sit('Ben');
  await expect.poll(() => [anna.status().games, ben.status().games]).toEqual([1, 1]);
  expect(ben.state.game).toEqual(anna.state.game);
  expect(ben.state.isDisputed).toBeUndefined();

  const cleo = await sit('Cleo');
  await expect.poll(() => cleo.status().code).toBeDefined();
  for (const table of [anna, ben]) await table.approve(cleo.status().code ?? '');
  await expect.poll(() => cleo.status().state).toBe('break');
  await ben.leave();
  await expect.poll(() => namesAt(cleo)).toEqual(['Anna', 'Cleo']);
  expect(cleo.status().result).toEqual(anna.status().result);
});
