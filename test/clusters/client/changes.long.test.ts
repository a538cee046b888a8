// How a client waits for the news of its subscriptions, in virtual time.
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { ChangeListener, type Hint } from '../../../src/clusters/client/changes.ts';
import { Members } from '../../../src/clusters/client/members.ts';
import { type Settings, settingsOf } from '../../../src/clusters/client/options.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const NEWS = { index: 0, watches: [], topics: [0] };
const NOTHING = { index: 0, watches: [], topics: [] };

/** Returns the JSON with which a member responds. Its field `status` becomes the status of the response. */
type Respond = (member: number, waitMs: number, signal: AbortSignal) => Promise<object>;

/** Follows `count` topics at `n` members until the test ends. `fetch` resolves to the news after a hint. */
function follow(
  n: number,
  respond: Respond,
  fetch: (hint?: Hint) => Promise<unknown>,
  options = {},
  count = 1,
) {
  const settings: Settings = settingsOf({
    digest: '0'.repeat(64),
    urls: Object.fromEntries(Array.from({ length: n }, (_, i) => [`p${i}`, `http://p${i}`])),
    async fetch(url, { signal }) {
      const { host, searchParams } = new URL(url);
      const json = await respond(
        Number(host.slice(1)),
        Number.parseInt(searchParams.get('wait'), 10),
        signal,
      );
      const chunks = [new TextEncoder().encode(JSON.stringify(json))];
      const body = { getReader: () => ({ read: async () => ({ value: chunks.pop() }) }) };
      return { status: json['status'] ?? 200, headers: new Map(), body };
    },
    ...options,
  });
  const end = new AbortController();
  onTestFinished(() => end.abort());
  const listener = new ChangeListener(settings, new Members(settings));
  const entry = () => () => ({ topic: 'paid', from: 'start' });
  const received = [];
  const read = async () => {
    for await (const news of listener.follow({ kind: 'topics', signal: end.signal, entry, fetch }))
      received.push(news);
  };
  for (let i = 0; i < count; i += 1) void read();
  return received;
}

test.each([
  [4, 20],
  [4, 240],
  [7, 240],
  [10, 1_500],
])(
  'among %i members, liars that hint first and serve one event in %i ms keep no reader behind',
  async (n, ms) => {
    const f = Math.floor((n - 1) / 3);
    const startMs = Date.now();
    /** The topic gets an event every 10 ms. */
    const newest = () => Math.floor((Date.now() - startMs) / 10);
    let [cursor, mostBehind] = [0, 0];
    const respond: Respond = (member) => sleep(member < f ? 1 : 30).then(() => NEWS);
    follow(n, respond, async ({ member }) => {
      const isLiar = Number(member.name.slice(1)) < f;
      await sleep(isLiar ? ms : 30);
      mostBehind = Math.max(mostBehind, newest() - cursor);
      cursor = isLiar ? cursor + 1 : newest();
      return cursor;
    });
    await vi.advanceTimersByTimeAsync(8_000);
    expect(cursor).toBeGreaterThan(300);
    expect(mostBehind * 10).toBeLessThan(f * ms + 1_000);
  },
);

test('the only member is never paused for its true hints', async () => {
  const received = follow(
    1,
    async () => NEWS,
    () => sleep(1_000).then(() => 'page'),
  );
  await vi.advanceTimersByTimeAsync(10_500);
  expect(received).toHaveLength(10);
});

test('slow fetches after the true hints of all members leave some of them heard', async () => {
  const startMs = Date.now();
  const respond: Respond = async (member, waitMs) => {
    if (waitMs === 0) return NOTHING;
    const isFirst = Date.now() < startMs + 2_000;
    await sleep(startMs + (isFirst ? 2_000 : 4_500) - Date.now());
    return { ...NEWS, topics: [isFirst ? member : 0] };
  };
  const hintedMs: number[] = [];
  follow(4, respond, () => sleep(2_000).then(() => hintedMs.push(Date.now() - 2_000 - startMs)), {}, 4);
  await vi.advanceTimersByTimeAsync(7_000);
  expect(hintedMs.slice(0, 5).map((ms) => Math.round(ms / 100))).toEqual([20, 20, 20, 20, 45]);
});

test('false hints cause about one fetch a second', async () => {
  let fetches = 0;
  const respond: Respond = (member, waitMs) =>
    sleep(member === 0 ? 1 : waitMs).then(() => (member === 0 ? NEWS : NOTHING));
  follow(4, respond, async () => {
    fetches += 1;
  });
  await vi.advanceTimersByTimeAsync(9_500);
  expect(fetches).toBe(10);
});

test('after the device has slept, the client does not wait for its dead connections', async () => {
  let sleptMs = 0;
  const respond: Respond = async (_, waitMs) => {
    if (sleptMs > 0) return NEWS;
    return waitMs === 0 ? NOTHING : new Promise(() => undefined);
  };
  const received = follow(4, respond, () => sleep(100).then(() => 'page'), {
    clock: () => Date.now() + sleptMs,
  });
  await vi.advanceTimersByTimeAsync(2_000);
  sleptMs = 3_600_000;
  await vi.advanceTimersByTimeAsync(1_500);
  expect(received[0]).toBe('page');
});

test.each([400, 404, 413])(
  'if members reject the request with %i, the subscription asks by itself',
  async (status) => {
    const received = follow(
      4,
      async () => ({ status, code: 'ERR_USAGE' }),
      (hint) => sleep(1_000).then(() => hint ?? 'without a hint'),
    );
    await vi.advanceTimersByTimeAsync(1_500);
    expect(received).toEqual(['without a hint']);
  },
);

test('eight tabs together keep three requests waiting at a member, and each of them gets news', async () => {
  const locked = new Set<string>();
  const request = async (name: string, _, use) => {
    if (locked.has(name)) return use(null);
    await use(locked.add(name));
    locked.delete(name);
  };
  vi.stubGlobal('document', { hidden: false });
  vi.stubGlobal('navigator', { locks: { request } });
  const [waiting, hasNews] = [[0, 0, 0, 0], Date.now() + 5_000];
  const respond: Respond = async (member, waitMs) => {
    if (waitMs > 0) waiting[member] += 1;
    await sleep(Math.min(waitMs, hasNews - Date.now()) + 10);
    return Date.now() >= hasNews ? NEWS : NOTHING;
  };
  const tabs = Array.from({ length: 8 }, () => follow(4, respond, () => sleep(100).then(() => 'page')));
  await vi.advanceTimersByTimeAsync(4_000);
  expect(waiting).toEqual([3, 3, 3, 3]);
  await vi.advanceTimersByTimeAsync(2_500);
  expect(tabs.map(([first]) => first)).toEqual(Array(8).fill('page'));
});

test.each([
  ['a proxy answers waiting requests with 504', (waitMs) => (waitMs > 0 ? { status: 504 } : NOTHING)],
  ['a proxy resets them', (waitMs) => (waitMs > 0 ? Promise.reject(new Error('reset')) : NOTHING)],
  ['a proxy limits the rate', () => ({ status: 429 })],
  ['the members are busy', () => ({ status: 503, code: 'ERR_BACKLOG_FULL' })],
])('the client stays online if %s, and still notices an outage', async (_, answer) => {
  const states = [];
  let isDown = false;
  const respond: Respond = async (_member, waitMs) => {
    await sleep(Math.min(waitMs, 15_000));
    return isDown ? { status: 502 } : answer(waitMs);
  };
  follow(4, respond, async () => undefined, { onConnection: (state) => states.push(state) });
  await vi.advanceTimersByTimeAsync(50_000);
  expect(states).toEqual(['online']);
  isDown = true;
  await vi.advanceTimersByTimeAsync(16_000);
  expect(states).toEqual(['online', 'offline']);
});
