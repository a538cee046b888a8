// The example of hidden cards, and a short game with it.
import { createRequire } from 'node:module';
import { fileURLToPath, pathToFileURL } from 'node:url';

/** Bundles what users copy of it, from the checkout of this release, and imports that. Later ones have no `lib/`. */
export async function bundleCards(outfile) {
  const manifest = import.meta.resolve('quorumcast/package.json');
  const absWorkingDir = fileURLToPath(new URL('.', manifest));
  await createRequire(manifest)('esbuild-wasm').build({ absWorkingDir, entryPoints: ['examples/cards/lib/cards.ts'], outfile, bundle: true, format: 'esm', minifyWhitespace: true, external: ['quorumcast/group'] });
  return import(pathToFileURL(outfile));
}

/** Shows one card to each of three members, opens a fourth, and holds a ballot. */
export async function deal(cards, { name, members }) {
  const backs = await cards.deck('deck ä🌿', [0, 1, 51, 255]);
  const seen = await Promise.all(members.map((member, i) => cards.show([backs[i]], member)));
  const open = await cards.reveal(backs.slice(3));
  let vote;
  const { voters, counts, spoilt } = await cards.ballot('again?', { choices: ['yes', 'no'], timeoutMs: 600_000, onChange: ({ answer }) => void (vote ??= answer?.(name === 'ben' ? 'no' : 'yes')) });
  return { backs, hand: seen.flatMap((values) => values ?? []), open, ballot: [voters, [...counts], spoilt] };
}
