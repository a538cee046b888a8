// The dice project that 0.9.0 made, unchanged, with a game that 0.9.0 stored while a player was being asked.
import { execFile } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild-wasm';
import { expect, onTestFinished, test } from 'vitest';
import { startRelay } from '../../../src/relay.ts';
import { sitDown } from '../../kit/seats.ts';
import { ROOT } from '../../kit/tree.ts';
import { until } from '../../kit/until.ts';
import { folderForTest, write } from '../../kit/workshop.ts';
import { unpackArchives } from '../../released/archives.mjs';
import { buildOf } from '../../released/checkout.mjs';
import { RELEASES } from '../../released/releases.mjs';

const RELEASED = await buildOf(RELEASES.find(({ version }) => version === '0.9.0').commit);

function releasedProject(): string {
  const folder = folderForTest();
  cpSync(join(ROOT, 'test/released/0.9.0/data/project.tar.br'), join(folder, 'project.tar.br'));
  unpackArchives(folder);
  return join(folder, 'project/dice');
}

/** Returns the URL of a module with the project's table, for which `quorumcast` is that checkout. */
async function install(project: string, checkout: string): Promise<string> {
  const folder = folderForTest();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(checkout, join(folder, 'node_modules/quorumcast'));
  const contents = ['game', 'seat', 'table'].map((name) => `export * from './${name}.ts';`).join('\n');
  const outfile = join(folder, 'table.js');
  await build({
    stdin: { contents, resolveDir: project },
    outfile,
    bundle: true,
    format: 'esm',
    external: ['quorumcast'],
    nodePaths: [join(ROOT, 'node_modules')],
  });
  write(folder, { 'package.json': { type: 'module' } });
  return pathToFileURL(outfile).href;
}

async function interruptedGame(project: string, players: number) {
  const relay = await startRelay({ port: 0, limits: { joinMs: 300_000 } });
  onTestFinished(() => relay.close());
  const place = { relay: relay.url, storage: folderForTest(), turnMs: 600_000 };
  const seats = Array.from({ length: players }, (_, i) => ({ ...place, profile: `player ${i}` }));
  const args = [
    join(import.meta.dirname, 'dice-player.mjs'),
    await install(project, RELEASED),
    JSON.stringify(seats),
  ];
  const playing = promisify(execFile)(process.execPath, args);
  onTestFinished(() => void playing.child.kill());
  const { signal, stdout, stderr } = await playing.catch((error) => error);
  expect(signal, stderr).toBe('SIGKILL');
  const { invitation, game } = JSON.parse(stdout);

  async function reopen(module: string) {
    const { openTable } = await import(module);
    const tables = await Promise.all(seats.map((seat) => openTable(seat, invitation, () => {})));
    onTestFinished(() => Promise.all(tables.map(({ lobby }) => lobby.close())));
    return tables.map(({ state }) => state);
  }
  return { game: { ...game, scores: new Map(game.scores) }, seats, invitation, reopen };
}

test.each([2, 4])(
  'the screens refuse a stored table of %i, and its own project plays it to the end',
  async (players) => {
    const project = releasedProject();
    const { game, seats, invitation, reopen } = await interruptedGame(project, players);

    for (const { turnMs, ...place } of seats)
      await expect(sitDown({}, place, invitation, '', () => {})).rejects.toThrow(/lobby/i);

    const states = await reopen(await install(project, ROOT));
    const asked = () => states.find(({ move }) => move?.answer);
    await expect.poll(() => states.map((state) => state.error ?? state.game)).toEqual(states.map(() => game));
    await until('the question is open again', () => asked() !== undefined);
    expect(asked().group.name).toBe(game.turn.player);

    await until('the game is over', async () => {
      const state = asked();
      await state?.move.answer(state.game.turn.pot === 0 ? 'roll' : 'hold');
      return states.every((each) => each.game.isCompared || each.error);
    });
    for (const { error, isDisputed, game: last } of states)
      expect({ error, isDisputed, scores: last.scores }).toEqual({ scores: states[0].game.scores });
  },
);
