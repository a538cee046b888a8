// How a client finds f+1 equal answers among members that lie, hang or lag, while the state changes all the time.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Members } from '../../../src/clusters/client/members.ts';
import { Miss } from '../../../src/clusters/client/source.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const voteOf = (signer: string, index: number, claim = `value at ${index}`) => ({
  value: { index, claim },
  signer,
  index,
  state: String(index),
  claim,
});

type Behaviour = (name: string, index: number | undefined) => Promise<ReturnType<typeof voteOf>>;

/** A correct member that applies one message each millisecond, `lagMs` late, and keeps five seconds of states. */
const correct =
  (lagMs: number): Behaviour =>
  async (name, index) => {
    await sleep(5);
    const newest = Date.now() - lagMs;
    if (index === undefined) return voteOf(name, newest);
    if (index < newest - 5_000) throw new Miss('stale', 'too old');
    await sleep(Math.min(60_000, index - newest));
    return voteOf(name, index);
  };

const FAULTY: Record<string, Behaviour> = {
  hang: () => new Promise(() => undefined),
  'are down': () => Promise.reject(new Error('down')),
  'agree on a false result': async (name, index) => voteOf(name, index ?? Date.now(), 'false'),
  'name an index far ahead': async (name, index) => voteOf(name, index ?? Date.now() + 1e6, 'false'),
  'name an index that is too old': async (name, index) => voteOf(name, index ?? 1),
  'name an old index that members still have': async (name, index) => {
    if (index !== undefined) throw new Miss('stale', 'no');
    return voteOf(name, Date.now() - 4_000);
  },
  'answer once and then hang': async (name, index) =>
    index === undefined ? voteOf(name, Date.now()) : new Promise(() => 0),
  'lag by a minute': correct(60_000),
};

function clientOf(behaviours: Behaviour[]) {
  const urls = behaviours.map((_, i) => [`p${i}`, `http://p${i}`] as const);
  const members = new Members({
    urls,
    fetch: undefined,
    patienceMs: 2_000,
    timeoutMs: 30_000,
    onFault: undefined,
  });
  const asked: string[] = [];
  const ballot = ({ endpoint }, index) => {
    const name = new URL(endpoint.url).host;
    asked.push(name);
    return behaviours[Number(name.slice(1))](name, index);
  };
  const vote = async () => {
    const startMs = Date.now();
    const voted = members.vote({ what: 'the answer' }, ballot, undefined).then(
      (won) => ({ ...won, startMs, tookMs: Date.now() - startMs }),
      (error) => ({ error }),
    );
    await vi.advanceTimersByTimeAsync(31_000);
    return voted;
  };
  return { vote, asked };
}

describe.each([4, 5, 7])('among %i members', (n) => {
  const f = Math.floor((n - 1) / 3);
  const withFaulty = (faulty: Behaviour) =>
    Array.from({ length: n }, (_, i) => (i < f ? faulty : correct(7 * i)));

  test.each(Object.keys(FAULTY))(
    'the first f, which %s, delay only the first query, and briefly',
    async (how) => {
      const { vote } = clientOf(withFaulty(FAULTY[how]));
      const [first, second] = [await vote(), await vote()];
      for (const { value, signers, startMs } of [first, second]) {
        expect(value.claim).toBe(`value at ${value.index}`);
        expect(value.index).toBeGreaterThan(startMs - 100);
        expect(signers).toHaveLength(f + 1);
      }
      expect(first.tookMs).toBeLessThan(400);
      if (how !== 'answer once and then hang') expect(second.tookMs).toBeLessThan(100);
    },
  );

  test('correct members that are seconds apart agree on the earlier index if the later does not come', async () => {
    const stuck =
      (newest: number): Behaviour =>
      async (name, index = newest) => {
        if (index > newest) throw new Miss('silent', 'not reached');
        return voteOf(name, index);
      };
    const { vote } = clientOf(
      Array.from({ length: 2 * f + 1 }, (_, i) => (i < f ? FAULTY.hang : stuck(i))).concat(
        Array(n - 2 * f - 1).fill(FAULTY.hang),
      ),
    );
    expect((await vote()).value.index).toBe(f);
  });

  test('only f+1 are asked if all are correct', async () => {
    const { vote, asked } = clientOf(withFaulty(correct(0)));
    await vote();
    expect(new Set(asked).size).toBe(f + 1);
  });

  test('a signature counts once, however many URLs deliver it', async () => {
    const { vote } = clientOf(Array(n).fill(async () => voteOf('p0', 1, 'false')));
    expect((await vote()).error).toMatchObject({ code: 'ERR_TIMEOUT', retryable: true });
  });
});
