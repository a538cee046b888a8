import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ask } from 'quorumcast/group';
import { joinLobby } from 'quorumcast/lobby';
import { startRelay } from 'quorumcast/relay';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { type Game, TURNS } from './game.ts';
import { invite, LIMITS, openTable, type Settings, type Table } from './table.ts';

const relay = await startRelay();
afterAll(relay.close);
/** Unless a test shortens the turns, no time runs out. */
const SETTINGS: Settings = { relay: relay.url, storage: 'memory', turnMs: 600_000 };

/** Seats a player. `act` is called after each change, as a page is drawn. */
async function sit(
  name: string,
  invitation: string,
  settings: Partial<Settings> = {},
  act = (_: Table) => {},
) {
  let table: Table | undefined;
  table = await openTable({ ...SETTINGS, ...settings }, invitation, () => table && act(table));
  onTestFinished(table.lobby.close);
  if (table.lobby.status().state === 'unnamed') await table.lobby.setName(name);
  return table;
}

/** Seats these players at a new table. The first is the host. */
async function seatAll(names: string[], settings: Partial<Settings> = {}, act?: (table: Table) => void) {
  const invitation = await invite(SETTINGS);
  const tables: Table[] = [];
  for (const name of names) tables.push(await sit(name, invitation, settings, act));
  return { invitation, tables };
}

/** The host starts, and these players accept the list. */
async function begin(host: Table, accepting: Table[], data?: string): Promise<void> {
  await expect.poll(() => host.lobby.status().seats.length).toBe(4);
  await host.lobby.start({ data });
  await expect.poll(() => accepting.every(({ state }) => state.accept)).toBe(true);
  for (const { state } of accepting) state.accept?.();
}

const hold = ({ state }: Table) => void state.move?.answer?.('hold');
const rollOnce = ({ state }: Table) =>
  void state.move?.answer?.(state.game?.turn?.pot === 0 ? 'roll' : 'hold');
const untilOffered = (tables: Table[]) =>
  expect.poll(() => tables.every(({ state }) => state.offer?.answer)).toBe(true);

test('players keep what they hold, lose it by a one, and play again if they want', async () => {
  const steps = new Set<Game['last']>();
  const { tables } = await seatAll(['Anna', 'Ben', 'Zoë', 'Dan'], {}, (table) => {
    if (table.lobby.isHost) steps.add(table.state.game?.last);
    rollOnce(table);
  });
  const [anna, ben, zoe, dan] = tables;
  await begin(anna, tables);
  await untilOffered(tables);
  for (const { lobby, state } of tables) {
    const dice = [...steps].flatMap((step) => (step?.player === lobby.member && step.die) || []);
    expect(dice).toHaveLength(TURNS);
    expect(state.game?.scores.get(lobby.member)).toBe(
      dice.reduce((sum, die) => (die === 1 ? sum : sum + die), 0),
    );
    expect(state.game).toEqual(anna.state.game);
  }

  // Zoë only watches the second game. Dan opens a new table.
  const next = await invite(SETTINGS);
  await zoe.state.offer?.answer?.(false);
  await dan.leave(next);
  await expect.poll(() => anna.state.newTables?.get(dan.lobby.member)).toBe(next);
  for (const { state } of [anna, ben]) await state.offer?.answer?.(true);
  await expect.poll(() => zoe.state.game?.match).toBe(2);
  expect([...(zoe.state.game?.scores.keys() ?? [])].map(zoe.lobby.nameOf).sort()).toEqual(['Anna', 'Ben']);
});

test('nobody loses a turn while checking the list', async () => {
  const turnMs = 3_000;
  const { tables } = await seatAll(['Anna', 'Ben', 'Zoë', 'Dan'], { turnMs });
  const [anna, ben] = tables;
  await begin(anna, tables.slice(1));
  await expect.poll(() => ben.state.rollCall?.awaited).toEqual([anna.lobby.member]);
  expect(ben.state.game).toBeUndefined();
  expect(ben.state.rollCall?.dueAt).toBeGreaterThan(Date.now() + 4 * turnMs);
  anna.state.accept?.();
  await expect.poll(() => ben.state.game?.scores.has(anna.lobby.member)).toBe(true);
});

test('a liar can neither end the turn of another, nor choose a die', async () => {
  const steps = new Set<Game['last']>();
  const { invitation, tables } = await seatAll(['Anna', 'Ben', 'Zoë'], {}, (table) => {
    if (table.lobby.isHost) steps.add(table.state.game?.last);
  });
  const liar = await joinLobby({
    invitation,
    name: '<b>Dan</b>',
    relay: relay.url,
    storage: 'memory',
    group: LIMITS,
  });
  onTestFinished(liar.close);
  await begin(tables[0], tables);
  const group = await liar.group;
  for (const lie of [Uint8Array.of(0xff, 0), `leave ${invitation}`, 'leave javascript:alert(1)'])
    await group.broadcast(lie);
  await ask(group, 'ready', { timeoutMs: 600_000, onChange: ({ answer }) => answer?.(true) });
  for (let lap = 1; lap <= TURNS; lap += 1)
    for (const player of group.members) {
      // The liar says at once that the time is up, and makes up a move of its own.
      const topic = `1 ${lap} ${player} 1`;
      const lying = ask(group, topic, {
        from: [player],
        timeoutMs: 0,
        onChange: ({ answer }) => answer?.({ die: 6 }),
      });
      const table = tables.find(({ lobby }) => lobby.member === player);
      if (table !== undefined) {
        await expect.poll(() => table.state.move?.topic === topic && table.state.move.dueAt).toBeTruthy();
        await group.broadcast('hurry', { waitFor: 'ordered' });
        await table.state.move?.answer?.('hold');
      }
      await lying;
    }
  await expect.poll(() => tables.every(({ state }) => state.game?.turn === undefined)).toBe(true);
  const turns = group.members.map((player) => ({
    player,
    pot: 0,
    move: player === liar.member ? undefined : 'hold',
  }));
  expect([...steps].filter(Boolean)).toEqual(Array.from({ length: TURNS }, () => turns).flat());
  expect([...(tables[0].state.newTables ?? [])]).toEqual([[liar.member, invitation]]);
});

test('the game goes on without a player who has lost a device', async () => {
  const turnMs = 3_000;
  const { invitation, tables } = await seatAll(['Anna', 'Ben', 'Zoë'], { turnMs }, hold);
  const dan = await sit('Dan', invitation, { turnMs });
  await begin(tables[0], [...tables, dan]);
  await expect.poll(() => dan.state.game).toBeDefined();
  await dan.lobby.close();
  await expect.poll(() => tables.every(({ state }) => state.offer ?? state.isClosed)).toBe(true);
  for (const { state } of tables) {
    expect(state.game).toEqual(tables[0].state.game);
    expect(state.game?.scores.get(dan.lobby.member)).toBe(0);
    expect(state.offer?.awaited ?? []).not.toContain(dan.lobby.member);
  }
});

test('after a reload a player is back at the same step, and sees no old question', async () => {
  const storage = mkdtempSync(join(tmpdir(), 'dice-'));
  onTestFinished(() => rmSync(storage, { recursive: true }));
  const { invitation, tables } = await seatAll(['Anna', 'Ben', 'Zoë'], {}, rollOnce);
  const dan = await sit('Dan', invitation, { storage }, (table) => {
    if (table.state.game?.turn?.lap === 1) rollOnce(table);
  });
  await begin(tables[0], [...tables, dan]);
  await expect.poll(() => dan.state.game?.turn?.lap === 2 && dan.state.move?.answer).toBeTruthy();
  const { game, move } = dan.state;
  await dan.lobby.close();

  const topics = new Set<string>();
  const back = await sit(
    'Dan',
    invitation,
    { storage },
    ({ state }) => state.move && topics.add(state.move.topic),
  );
  await expect.poll(() => back.state.move?.answer).toBeDefined();
  expect(back.state.game).toEqual(game);
  expect([...topics]).toEqual([move?.topic]);
});

test('a player whose quota is nearly used up declines another game', async () => {
  const group = { quotaBytes: 2 ** 21, payloadBytes: 800_000 };
  const { tables } = await seatAll(['Anna', 'Ben', 'Zoë', 'Dan'], { group }, hold);
  const [anna, ben] = tables;
  await begin(anna, [anna]);
  const chatty = await anna.lobby.group;
  for (let count = 0; count < 2; count += 1) await chatty.broadcast(new Uint8Array(800_000));
  await begin(anna, tables.slice(1));
  await expect.poll(() => anna.state.offer?.own).toBe(false);
  await expect.poll(() => ben.state.offer?.answer).toBeDefined();
});

test('players refuse a table with other rules', async () => {
  const { tables } = await seatAll(['Anna', 'Ben', 'Zoë', 'Dan']);
  await begin(tables[0], tables, 'dice 0');
  expect(tables[1].objection()).toContain('other rules');
});
