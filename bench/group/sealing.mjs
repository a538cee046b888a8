// Runs in a page. What one member computes in a sealed round in which all answer: its key, its box, the check of the published keys,
// and the opening of all boxes.
import { Committee } from '../../dist/base/committee/committee.js';
import { portableSha256 as sha256 } from '../../dist/base/crypto/digest.js';
import { compute } from '../../dist/group/books/key-exchange.js';
import { webExchange } from '../../dist/group/platforms/x25519.js';
import { keysNeeded, publicKeysOf, seal, unseal } from '../../dist/protocol/ask/sealing.js';
import { spread } from '../kit/numbers.mjs';

const REPEATS = 5;
const EXCHANGES = { native: webExchange, portable: () => Promise.reject(new Error('no native X25519')) };
const TEXT = new TextEncoder().encode('"rock"');

const random = () => crypto.getRandomValues(new Uint8Array(32));
const run = (computation, exchange = webExchange) =>
  compute(computation, { exchange, clock: { soon: (next) => next() } });

/** Returns the median milliseconds with each kind of key exchange, which take turns, and their ratio. */
export async function timeSealing({ n }) {
  const committee = new Committee(n, Math.floor((n - 1) / 3));
  const secrets = Array.from({ length: committee.quorums.correct }, random);
  const holders = [...(await run(publicKeysOf(secrets))).entries()];
  const scope = { committee, sha256, id: random(), holders };
  const answers = [];
  for (const dealer of committee.ids) answers.push([dealer, await run(seal(scope, dealer, random(), TEXT))]);
  const published = secrets.slice(0, keysNeeded(committee));

  function* round() {
    yield* publicKeysOf(published.slice(0, 1));
    yield* seal(scope, 0, random(), TEXT);
    yield* publicKeysOf(published.slice(1));
    const texts = yield* unseal(scope, answers, [...published.entries()]);
    if (texts.length !== n) throw new Error(`only ${texts.length} of ${n} answers have opened`);
  }

  const times = { native: [], portable: [] };
  for (let repeat = 0; repeat < REPEATS; repeat += 1)
    for (const [name, exchange] of Object.entries(EXCHANGES)) {
      const startMs = performance.now();
      await run(round(), exchange);
      times[name].push(performance.now() - startMs);
    }
  const [native, portable] = Object.values(times).map((all) => spread(all).median);
  return { 'native, ms': native, 'portable, ms': portable, ratio: native / portable };
}
