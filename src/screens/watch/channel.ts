// Sends one player's scene to people without a seat, through rooms of their own at every relay. Whoever has the link can send there
// too, so a watcher believes only what the link's maker has signed. See `docs/reference/formats/screens.md`.

import * as v from 'valibot';
import { concatBytes, fromHex, toHex } from '../../base/bytes.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { QuorumcastError, type WebSocketTransport, webSocketTransport } from '../../group.ts';
import type { Schema } from '../game/types.ts';
import { checkCode, derive, isSigned, signerOf, type WatchLink } from './link.ts';

const VERSION = Uint8Array.of(2);
const NONCE_BYTES = 12;
const PUBLIC_KEY_BYTES = 65;
const SIGNED_AT = PUBLIC_KEY_BYTES + 64;
const PACKET_BYTES_MAX = 16_384;
const SCENE_BYTES_MAX = 16_000;
/** Watchers never ask, so the scene is repeated for those that come late. */
const REPEAT_MS = 2_000;
/** A watcher drops packets while it checks this many from the same relay. */
const CHECKS_MAX = 64;
const STAMP_ITEM = 'quorumcast/watch/2 stamp';
const MESSAGE = v.object({ stamp: v.pipe(v.number(), v.safeInteger()), scene: v.unknown() });

interface Channel {
  readonly key: CryptoKey;
  readonly transports: readonly WebSocketTransport[];
}

const gcm = (iv: BufferSource): AesGcmParams => ({ name: 'AES-GCM', iv, additionalData: VERSION });

async function channelOf(relays: readonly string[], code: string): Promise<Channel> {
  await checkCode(code);
  async function transportTo(relay: string): Promise<WebSocketTransport> {
    const url = new URL(relay);
    const path = url.pathname.replace(/\/$/, '');
    // The rooms differ, or one relay could fill the room at another.
    url.pathname = `${path}/${toHex(await derive('room', code, url.host + path)).slice(0, 32)}`;
    // With `renew`, an address that the browser forbids throws nothing, and counts as a relay that is down.
    return webSocketTransport({ href: url.href, renew: (href) => href });
  }
  const bytes = await derive('key', code);
  const key = await crypto.subtle.importKey('raw', bytes, 'AES-GCM', false, ['encrypt', 'decrypt']);
  return { key, transports: await Promise.all(relays.map(transportTo)) };
}

function validate<Scene>(schema: Schema<Scene>, scene: unknown): { readonly value: Scene } | undefined {
  const checked = schema['~standard'].validate(scene) as { value: Scene; issues?: unknown };
  return checked.issues === undefined && 'value' in checked ? checked : undefined;
}

/** @throws QuorumcastError ERR_USAGE if watchers would drop this scene */
function encodeScene(schema: Schema<unknown>, json: string | undefined): string {
  const refusal = (message: string, hint: string): Error =>
    new QuorumcastError('ERR_USAGE', message, { hint });
  if (json === undefined || validate(schema, JSON.parse(json)) === undefined)
    throw refusal(
      'the scene for watchers does not fit `watchers.schema`',
      'it travels as JSON, which has no Map or Set, and the schema must be synchronous',
    );
  if (encodeUtf8(json).length > SCENE_BYTES_MAX)
    throw refusal(`the scene for watchers has more than ${SCENE_BYTES_MAX} bytes of JSON`, 'send less');
  return json;
}

export interface Publisher {
  /** Shows what `sceneOf` returns, until the next call. @throws what that throws, or ERR_USAGE for a scene that watchers would drop */
  show(sceneOf: () => unknown): void;
  /** Why no relay carries the scenes; empty while one does. */
  problem(): string;
}

/** Sends until `signal` aborts. */
export async function publish(
  relays: readonly string[],
  link: WatchLink,
  schema: Schema<unknown>,
  signal: AbortSignal,
  storage?: Pick<Storage, 'getItem' | 'setItem'>,
): Promise<Publisher> {
  const sign = await signerOf(link);
  const { key, transports } = await channelOf(relays, link.code);
  if (signal.aborted) throw new QuorumcastError('ERR_CLOSED', 'this link for watching has been turned off');
  for (const transport of transports) {
    // A player reads nothing here. Under a name that watchers knew, they could fill its line with junk.
    const stop = transport.listen(() => {}, toHex(crypto.getRandomValues(new Uint8Array(12))));
    signal.addEventListener('abort', stop);
  }
  let latest: string | undefined;
  let stamp = Number(storage?.getItem(STAMP_ITEM)) || 0;
  async function send(): Promise<void> {
    if (latest === undefined) return;
    // Watchers need growing stamps. The clock covers a new tab, and `storage` a reload after the clock was set back.
    stamp = Math.max(stamp + 1, Date.now());
    storage?.setItem(STAMP_ITEM, `${stamp}`);
    const text = `{"stamp":${stamp},"scene":${latest}}`;
    const plain = concatBytes(fromHex(link.publicKey) as Uint8Array, await sign(text), encodeUtf8(text));
    const nonce = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
    const sealed = new Uint8Array(await crypto.subtle.encrypt(gcm(nonce), key, plain.slice()));
    for (const transport of transports) transport.send('screens', concatBytes(VERSION, nonce, sealed));
  }
  const timer = setInterval(() => send().catch(console.warn), REPEAT_MS);
  signal.addEventListener('abort', () => clearInterval(timer));
  return {
    show(sceneOf) {
      const before = latest;
      // After an error, watchers must not take the old scene for the present one.
      latest = undefined;
      const json = JSON.stringify(sceneOf());
      latest = json === before && json !== undefined ? json : encodeScene(schema, json);
      if (latest !== before) send().catch(console.warn);
    },
    problem() {
      const states = transports.map((transport) => transport.status());
      return states.some(({ connected }) => connected) ? '' : (states[0]?.reason ?? '');
    },
  };
}

/** Calls `onScene` with each new or repeated scene that fits `schema`. Resolves to a function that stops. */
export async function watch<Scene>(
  relays: readonly string[],
  code: string,
  schema: Schema<Scene>,
  onScene: (scene: Scene) => void,
): Promise<() => void> {
  const { key, transports } = await channelOf(relays, code);
  let newest = 0;
  /** Rejects for a packet that is no message. */
  async function open(packet: Uint8Array): Promise<{ readonly value: Scene } | undefined> {
    const nonce = packet.slice(1, 1 + NONCE_BYTES);
    const plain = new Uint8Array(await crypto.subtle.decrypt(gcm(nonce), key, packet.slice(1 + NONCE_BYTES)));
    const text = new TextDecoder().decode(plain.subarray(SIGNED_AT));
    const [publicKey, signature] = [
      plain.slice(0, PUBLIC_KEY_BYTES),
      plain.slice(PUBLIC_KEY_BYTES, SIGNED_AT),
    ];
    if (!(await isSigned(code, publicKey, signature, text))) return undefined;
    const { stamp, scene } = v.parse(MESSAGE, JSON.parse(text));
    // A slow or lying relay brings old scenes.
    const checked = stamp > newest ? validate(schema, scene) : undefined;
    if (checked !== undefined) newest = stamp;
    return checked;
  }
  const stops = transports.map((transport) => {
    let checks = 0;
    return transport.listen(async (packet) => {
      if (packet[0] !== VERSION[0] || packet.length > PACKET_BYTES_MAX || checks >= CHECKS_MAX) return;
      checks += 1;
      const checked = await open(packet).catch(() => undefined);
      checks -= 1;
      if (checked !== undefined) onScene(checked.value);
    }, 'screens');
  });
  return () => {
    for (const stop of stops) stop();
  };
}
