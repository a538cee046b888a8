// The template's channel for watchers, against a second implementation of its format.
import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import { webSocketTransport } from '../../../src/group.ts';
import { startRelay } from '../../../src/relay.ts';
import { TERMS } from '../../../template-group/game.ts';
import { SCENE } from '../../../template-group/page/scene.ts';
import { ROWS_MAX } from '../../../template-group/standings.ts';
import { publish, watch } from '../../../template-group/watch.ts';

const CODE = '1000102030405060708090a0b0c0d0e0f5e79';
const KEY = Buffer.from('c013e6703f9071b9797031de43a02f04843331f55d60913e9f0de3b950c25afb', 'hex');
const PATIENT = { timeout: 100_000 };

const roomAt = (name: string) =>
  createHash('sha256').update(`watch/1 room ${CODE} ${name}`).digest('hex').slice(0, 32);
const sceneWith = (headline, more = {}) => ({ headline, news: '', players: [], ...more });

function seal(message, { version = 1, key = KEY } = {}): Buffer {
  const [head, nonce] = [Buffer.of(version), randomBytes(12)];
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(head);
  const text = typeof message === 'string' ? message : JSON.stringify(message);
  return Buffer.concat([head, nonce, cipher.update(text), cipher.final(), cipher.getAuthTag()]);
}

async function openRelay() {
  const relay = await startRelay();
  onTestFinished(relay.close);
  return relay;
}

/** Returns the growing list of the headlines that a screen shows. */
async function screenAt(urls: string[]): Promise<string[]> {
  const seen = [];
  onTestFinished(await watch(urls, CODE, SCENE, ({ headline }) => seen.push(headline)));
  return seen;
}

/** A player's page. `items` is what its tab keeps across reloads. */
async function playerAt(urls: string[], items = new Map()) {
  const sending = new AbortController();
  const close = () => sending.abort();
  onTestFinished(close);
  const storage = { getItem: (key) => items.get(key) ?? null, setItem: (key, text) => items.set(key, text) };
  return { show: await publish(urls, CODE, sending.signal, storage), close };
}

test('a screen drops garbage, other versions, malformed scenes and replays', async () => {
  expect(roomAt('a.example/relay')).toBe('5d90c70df23b63f1130fa1f1757f1b1d');
  const { host } = new URL((await openRelay()).url);
  const seen = await screenAt([`ws://${host}/relay/?token=1`]);
  const sender = webSocketTransport(`ws://${host}/relay/${roomAt(`${host}/relay`)}`);
  onTestFinished(sender.listen(() => {}, 'player'));
  async function show(stamp: number, headline: string): Promise<void> {
    const packet = seal({ stamp, view: sceneWith(headline) });
    await expect
      .poll(() => {
        sender.send('screens', packet);
        return seen;
      }, PATIENT)
      .toContain(headline);
  }
  await show(5, 'first');
  const bad = { stamp: 6, view: sceneWith('bad') };
  const crowd = Array(TERMS.playersMax + ROWS_MAX + 1).fill({ name: '', note: '', isMarked: false });
  const flaws = [
    { die: 7 },
    { news: {} },
    { players: crowd },
    { turn: null },
    { padding: 'x'.repeat(20_000) },
  ];
  const packets = [
    Buffer.of(1),
    seal('{'),
    seal(null),
    seal(bad, { version: 2 }),
    seal(bad, { key: randomBytes(32) }),
    ...[4, 5, '6', 1e300].map((stamp) => seal({ ...bad, stamp })),
    ...flaws.map((flaw) => seal({ stamp: 6, view: sceneWith('bad', flaw) })),
  ];
  for (const packet of packets) sender.send('screens', packet);
  await show(7, 'last');
  expect(seen).toEqual(['first', 'last']);
});

test.each([0, 1])('a view arrives although relay %i of two has stopped', async (stopped) => {
  const relays = [await openRelay(), await openRelay()];
  const urls = relays.map(({ url }) => url);
  const seen = await screenAt(urls);
  const { show } = await playerAt(urls);
  await relays[stopped].close();
  show(sceneWith('still here'));
  await expect.poll(() => seen, PATIENT).toContain('still here');
});

test('a screen follows a player who reloads after its clock was set back', async () => {
  const urls = [(await openRelay()).url];
  const seen = await screenAt(urls);
  const items = new Map();
  const first = await playerAt(urls, items);
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  first.show(sceneWith('before'));
  clock.mockRestore();
  await expect.poll(() => seen, PATIENT).toContain('before');
  first.close();
  (await playerAt(urls, items)).show(sceneWith('after'));
  await expect.poll(() => seen, PATIENT).toContain('after');
});

test('a view that screens would drop for its size causes a warning', async () => {
  const warn = vi.spyOn(console, 'warn').mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  (await playerAt([])).show('x'.repeat(20_000));
  await expect.poll(() => warn.mock.lastCall?.[0], PATIENT).toContain('16384 bytes');
});

test.each(['', CODE.slice(0, -1), CODE.replace('0a', '0b'), `2${CODE.slice(1)}`])(
  'the code "%s" is refused',
  (code) => expect(watch([], code, SCENE, () => {})).rejects.toThrow('damaged'),
);
