// Look-ups of host names, in virtual time.
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { NameResolver } from '../../../../src/clusters/host/transport/name-resolver.ts';
import { reasonOfSocketError } from '../../../../src/clusters/host/transport/reasons.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const DEAD = { ms: 20_000, code: 'EAI_AGAIN' };

/** Like Node, this runs two look-ups at a time. `servers` says how the name server of each host answers at the moment. */
function system(servers) {
  const waiting = [];
  const started = [];
  let running = 0;
  const resolver = new NameResolver(async (host) => {
    started.push(host);
    if (running < 2) running += 1;
    else await new Promise((resolve) => waiting.push(resolve));
    const { ms = 10, code, address = '192.0.2.1' } = servers[host] ?? {};
    await sleep(ms);
    if (waiting.length > 0) waiting.shift()();
    else running -= 1;
    if (code !== undefined) throw Object.assign(new Error(code), { code });
    return [{ address, family: 4 }];
  });
  const ask = (host) =>
    resolver.resolve(host, {}, 4_500).then(([{ address }]) => address, reasonOfSocketError);
  /** What one attempt has got after `ms`. */
  const within = async (ms, host) => {
    const outcome = ask(host);
    await vi.advanceTimersByTimeAsync(ms);
    return Promise.race([outcome, vi.advanceTimersByTimeAsync(0).then(() => 'nothing')]);
  };
  const keepDialling = async (host) => {
    for (;;) await ask(host).then(() => sleep(100));
  };
  return { within, keepDialling, started };
}

test.each([1, 2, 3])('%i dead name servers do not delay the look-up of another member', async (f) => {
  const dead = Array.from({ length: f }, (_, i) => `dead${i}`);
  const servers = Object.fromEntries(dead.map((host) => [host, DEAD]));
  const { within, keepDialling, started } = system(servers);
  for (const host of dead) void keepDialling(host);
  await vi.advanceTimersByTimeAsync(60_000);
  for (let move = 1; move <= 20; move += 1) {
    servers.moving = { address: `192.0.2.${move}` };
    expect(await within(20, 'moving')).toBe(`192.0.2.${move}`);
    await vi.advanceTimersByTimeAsync(7_000);
  }
  // Each of them is still tried.
  for (const host of dead) expect(started.filter((one) => one === host).length).toBeGreaterThan(2);
});

test('while both threads are taken, a member is dialled at its last known address', async () => {
  const { within, keepDialling } = system({ a: DEAD, b: DEAD });
  expect(await within(20, 'healthy')).toBe('192.0.2.1');
  for (const host of ['a', 'b']) void keepDialling(host);
  expect(await within(1_000, 'healthy')).toBe('192.0.2.1');
});

test('a slow look-up is reported as such, and its result serves the next attempt', async () => {
  const { within, started } = system({ far: { ms: 8_000 } });
  expect(await within(4_500, 'far')).toEqual({
    reason: 'name-not-found',
    detail: 'the look-up of far gets no answer',
  });
  expect(await within(3_500, 'far')).toBe('192.0.2.1');
  expect(started).toEqual(['far']);
  expect(await within(1_000, 'far')).toBe('192.0.2.1');
});

test('the address of a name that was deleted is not used again', async () => {
  const servers = {};
  const { within } = system(servers);
  await within(20, 'gone');
  servers.gone = { code: 'ENOTFOUND' };
  expect(await within(20, 'gone')).toEqual({ reason: 'name-not-found', detail: 'ENOTFOUND' });
  servers.gone = DEAD;
  expect(await within(4_500, 'gone')).toMatchObject({ reason: 'name-not-found' });
});
