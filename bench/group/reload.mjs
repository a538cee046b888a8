// Reloads of a page in Chromium whose member has a long history of single moves in IndexedDB.
import { fileURLToPath } from 'node:url';

const [FEW, MANY] = [1_000, 10_000];

/** In the page: four members take turns, and each move waits until the one before is ordered. Returns the options of the first. */
async function play(moves) {
  const { createMemoryRelay, generateKey, joinGroup } = await import('/script.js');
  const keys = Array.from({ length: 4 }, generateKey);
  const members = Object.fromEntries(keys.map(({ publicKey }, id) => [`p${id}`, publicKey]));
  const transport = createMemoryRelay();
  const groups = await Promise.all(
    keys.map((key, id) =>
      joinGroup({ name: 'bench', members, key, transport, storage: id === 0 ? 'indexeddb' : 'memory' }),
    ),
  );
  const reader = groups[0].ordered();
  for (let move = 1; move <= moves; move += 1) {
    await groups[move % 4].broadcast(`move ${move}`);
    await reader.next();
    if (move % 500 === 0) console.log(`${move} of ${moves} moves`);
  }
  await Promise.all(groups.map((group) => group.close()));
  return { members, key: keys[0].save() };
}

/** In the page: joins, and reads all moves. Counts the bytes that IndexedDB has and returns. */
async function readAgain({ members, key, moves }) {
  const { createMemoryRelay, joinGroup, loadKey } = await import('/script.js');
  const bytesOf = (rows) => rows.reduce((sum, { bytes }) => sum + (bytes?.buffer.byteLength ?? 0), 0);
  const resultOf = (request) =>
    new Promise((resolve) => request.addEventListener('success', () => resolve(request.result)));
  const database = await resultOf(indexedDB.open((await indexedDB.databases())[0].name));
  const stored = bytesOf(await resultOf(database.transaction('extents').objectStore('extents').getAll()));
  database.close();

  let read = 0;
  const { getAll } = IDBObjectStore.prototype;
  IDBObjectStore.prototype.getAll = function (...call) {
    const request = getAll.apply(this, call);
    request.addEventListener('success', () => {
      read += bytesOf(request.result);
    });
    return request;
  };
  const startedMs = performance.now();
  const options = { name: 'bench', members, key: loadKey(key), storage: 'indexeddb' };
  const group = await joinGroup({ ...options, transport: createMemoryRelay() });
  for await (const { text } of group.ordered()) if (text() === `move ${moves}`) break;
  return { ms: performance.now() - startedMs, read, stored };
}

/** Plays in a new profile, and returns the figures of `rounds` reloads. */
async function reloadsAfter(moves, rounds) {
  const [{ build }, { withPages }] = await Promise.all([import('esbuild-wasm'), import('./browser.mjs')]);
  const resolveDir = fileURLToPath(new URL('.', import.meta.url));
  const stdin = { contents: "export * from 'quorumcast/group'", resolveDir };
  const [{ text }] = (await build({ stdin, bundle: true, format: 'esm', write: false })).outputFiles;
  return withPages(1, text, async ([page]) => {
    page.on('console', (message) => console.error(message.text()));
    const member = await page.evaluate(play, moves);
    const samples = [];
    while (samples.length < rounds) {
      await page.reload();
      samples.push(await page.evaluate(readAgain, { ...member, moves }));
    }
    return samples;
  });
}

/** The rows of `main.mjs`. Each history is played once, because that takes minutes. */
export function reloadRows(rounds) {
  const samples = new Map();
  function trial(moves, figureOf) {
    let round = 0;
    return async () => {
      if (!samples.has(moves)) samples.set(moves, await reloadsAfter(moves, rounds));
      round += 1;
      return figureOf(samples.get(moves)[round - 1]);
    };
  }
  const timeOf = (moves) => [`${moves} moves`, trial(moves, ({ ms }) => ms)];
  return [
    ...[FEW, MANY].map((moves) => [
      `a reload after ${moves} single moves, kB`,
      {
        read: trial(moves, ({ read }) => read / 1_000),
        stored: trial(moves, ({ stored }) => stored / 1_000),
      },
    ]),
    ['a reload until the last move is read, ms', Object.fromEntries([MANY, FEW].map(timeOf))],
  ];
}
