import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild-wasm';
import { ROOT } from '../../kit/checkout.mjs';

/** Returns a script that defines `player`: the module `entry` with a built checkout's bundles for browsers, and its dice rules. */
export async function bundlePlayer(checkout = ROOT, entry = new URL('player.mjs', import.meta.url)) {
  const screens = join(checkout, 'dist/bundled/screens.mjs');
  const runner = existsSync(screens) ? 'run-dice.mjs' : 'run-earlier-dice.mjs';
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(entry)],
    alias: {
      'quorumcast/group': join(checkout, 'dist/bundled/group.mjs'),
      'quorumcast/lobby': join(checkout, 'dist/bundled/lobby.mjs'),
      'quorumcast/screens': screens,
      'run-dice': fileURLToPath(new URL(runner, import.meta.url)),
      'dice-rules': join(checkout, 'template-group/game.ts'),
    },
    tsconfigRaw: '{}',
    bundle: true,
    globalName: 'player',
    write: false,
  });
  return outputFiles[0].text;
}
