// The channel for watchers, against a second implementation of its format.
import { createCipheriv, createECDH, createHash, createPrivateKey, randomBytes, sign } from 'node:crypto';
import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { webSocketTransport } from '../../src/group.ts';
import { startRelay } from '../../src/relay.ts';
import { publish, watch } from '../../src/screens/watch/channel.ts';
import { createLink } from '../../src/screens/watch/link.ts';
import { SCENE } from '../../template-group/page/scene.ts';

/** The secret is the bytes 0 to 15, and the maker's private key is 32 times the byte 7. */
const CODE = '2000102030405060708090a0b0c0d0e0f0fe7452a69eac38b46eb7563b3aad52d1e3a';
const KEY = Buffer.from('35cec8c5e4a1bc63a2d1c36acfe41f393816a5867382800dd83a60612b773e66', 'hex');
const ROOM_AT_EXAMPLE = '273bdf3d150059703ad65f51ae52664c';
const PATIENT = { timeout: 100_000 };

function keysOf(byte: number) {
  const d = Buffer.alloc(32, byte);
  const pair = createECDH('prime256v1');
  pair.setPrivateKey(d);
  const point = pair.getPublicKey();
  const parts = Object.entries({ d, x: point.subarray(1, 33), y: point.subarray(33) });
  const jwk = Object.fromEntries(parts.map(([name, bytes]) => [name, bytes.toString('base64url')]));
  return { point, key: createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', ...jwk } }) };
}

const [MAKER, FORGER] = [7, 8].map(keysOf);
const LINK = {
  code: CODE,
  publicKey: MAKER.point.toString('hex'),
  privateKey: MAKER.key.export({ format: 'der', type: 'pkcs8' }).toString('hex'),
};

const roomAt = (name: string) =>
  createHash('sha256').update(`watch/2 room ${CODE} ${name}`).digest('hex').slice(0, 32);
const sceneWith = (headline, more = {}) => ({ headline, news: '', players: [], ...more });

function seal(message, { version = 2, key = KEY, signer = MAKER, code = CODE } = {}): Buffer {
  const text = typeof message === 'string' ? message : JSON.stringify(message);
  const signed = Buffer.from(`watch/2 scene ${code} ${text}`);
  const signature = sign('sha256', signed, { key: signer.key, dsaEncoding: 'ieee-p1363' });
  const [head, nonce] = [Buffer.of(version), randomBytes(12)];
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(head);
  const plain = Buffer.concat([signer.point, signature, Buffer.from(text)]);
  return Buffer.concat([head, nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

async function openRelay() {
  const relay = await startRelay();
  onTestFinished(relay.close);
  return relay;
}

/** Returns the growing list of the headlines that a watcher sees. */
async function watcherAt(urls: string[], code = CODE): Promise<string[]> {
  const seen = [];
  onTestFinished(await watch(urls, code, SCENE, ({ headline }) => seen.push(headline)));
  return seen;
}

/** A player's page. `items` is what its tab keeps across reloads. */
async function playerAt(urls: string[], { items = new Map(), link = LINK } = {}) {
  const sending = new AbortController();
  const close = () => sending.abort();
  onTestFinished(close);
  const storage = { getItem: (key) => items.get(key) ?? null, setItem: (key, text) => items.set(key, text) };
  const publisher = await publish(urls, link, SCENE, sending.signal, storage);
  return { ...publisher, publisher, show: (scene) => publisher.show(() => scene), close };
}

test('a watcher drops forgeries, garbage, other versions, malformed scenes and replays', async () => {
  expect(roomAt('a.example/relay')).toBe(ROOM_AT_EXAMPLE);
  const { host } = new URL((await openRelay()).url);
  const seen = await watcherAt([`ws://${host}/relay/?token=1`]);
  const sender = webSocketTransport(`ws://${host}/relay/${roomAt(`${host}/relay`)}`);
  onTestFinished(sender.listen(() => {}, 'player'));
  async function show(stamp: number, headline: string): Promise<void> {
    const packet = seal({ stamp, scene: sceneWith(headline) });
    await expect
      .poll(() => {
        sender.send('screens', packet);
        return seen;
      }, PATIENT)
      .toContain(headline);
  }
  await show(5, 'first');
  const bad = { stamp: 6, scene: sceneWith('bad') };
  // If it counted, no true scene would be new enough again.
  const forged = { stamp: Number.MAX_SAFE_INTEGER, scene: sceneWith('forged') };
  const flaws = [{ die: 7 }, { news: {} }, { turn: null }, { padding: 'x'.repeat(20_000) }];
  const packets = [
    seal(forged, { signer: FORGER }),
    seal(forged, { signer: { ...FORGER, point: MAKER.point } }),
    seal(forged, { code: (await createLink()).code }),
    Buffer.of(2),
    seal('{'),
    seal(null),
    seal(bad, { version: 1 }),
    seal(bad, { key: randomBytes(32) }),
    ...[4, 5, '6', 1e300].map((stamp) => seal({ ...bad, stamp })),
    ...flaws.map((flaw) => seal({ stamp: 6, scene: sceneWith('bad', flaw) })),
  ];
  for (const packet of packets) sender.send('screens', packet);
  await show(7, 'next');
  await show(8, 'last');
  expect(seen).toEqual(['first', 'next', 'last']);
});

test.each([0, 1])('a scene arrives by a new link although relay %i of two has stopped', async (stopped) => {
  const relays = [await openRelay(), await openRelay()];
  const urls = relays.map(({ url }) => url);
  const link = await createLink();
  const seen = await watcherAt(urls, link.code);
  const { show } = await playerAt(urls, { link });
  await relays[stopped].close();
  show(sceneWith('still here'));
  await expect.poll(() => seen, PATIENT).toContain('still here');
});

test('a watcher follows a player who reloads after its clock was set back', async () => {
  const urls = [(await openRelay()).url];
  const seen = await watcherAt(urls);
  const items = new Map();
  const first = await playerAt(urls, { items });
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  first.show(sceneWith('before'));
  clock.mockRestore();
  await expect.poll(() => seen, PATIENT).toContain('before');
  first.close();
  (await playerAt(urls, { items })).show(sceneWith('after'));
  await expect.poll(() => seen, PATIENT).toContain('after');
});

test.each([
  [sceneWith('', { padding: 'x'.repeat(16_000) }), 'more than 16000 bytes'],
  [sceneWith('', { players: new Map() }), 'does not fit `watchers.schema`'],
  [undefined, 'does not fit `watchers.schema`'],
])('a scene that watchers would drop is an error at the player (%#)', async (scene, message) => {
  const { show } = await playerAt([]);
  expect(() => show(scene)).toThrow(message);
});

test('a player whose scene has failed stops repeating the last one', async () => {
  vi.useFakeTimers({ toFake: ['setInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const items = new Map();
  const { show, publisher } = await playerAt([], { items });
  const stampAfterRepeat = () => void vi.advanceTimersByTime(2_000) ?? [...items.values()].join();
  show(sceneWith('old'));
  expect(stampAfterRepeat()).not.toBe(stampAfterRepeat());
  expect(() => publisher.show(() => JSON.parse('{'))).toThrow(SyntaxError);
  expect(stampAfterRepeat()).toBe(stampAfterRepeat());
});

test('a player learns why no relay carries its scenes', async () => {
  const relay = await openRelay();
  const { problem } = await playerAt([relay.url]);
  await expect.poll(problem, PATIENT).toBe('');
  await relay.close();
  await expect.poll(problem, PATIENT).not.toBe('');
});

test.each([
  ['code', CODE.replace('0a', '0b')],
  ['publicKey', FORGER.point.toString('hex')],
  ['privateKey', 'zz'],
])('a stored link with another %s is refused', (field, text) =>
  expect(playerAt([], { link: { ...LINK, [field]: text } })).rejects.toThrow('stored link is damaged'),
);

test.each([
  ['', 'damaged'],
  [CODE.slice(0, -1), 'damaged'],
  [CODE.replace('0a', '0b'), 'damaged'],
  [`3${CODE.slice(1)}`, 'damaged'],
  ['1000102030405060708090a0b0c0d0e0f5e79', 'from an older page'],
])('the code "%s" is refused', (code, why) => expect(watch([], code, SCENE, () => {})).rejects.toThrow(why));

test('a player listens under a name that no watcher can guess', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => server.close());
  await once(server, 'listening');
  const names = [];
  server.on('connection', (socket) => socket.once('message', (first) => names.push(`${first.subarray(2)}`)));
  for (const _ of [1, 2]) await playerAt([`ws://127.0.0.1:${server.address().port}`]);
  await expect.poll(() => names.length, PATIENT).toBe(2);
  expect(names[0]).toMatch(/^[0-9a-f]{24}$/);
  expect(names[1]).not.toBe(names[0]);
});
