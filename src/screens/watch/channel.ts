// Sends one player's view to screens without a seat, through rooms of their own at every relay. Nothing here depends on the game.
// The link's `code` has nothing to do with the table's secrets. But whoever has it can also send, so a view proves nothing.
import { webSocketTransport } from 'quorumcast/group';
import * as v from 'valibot';

/** A packet is this version, a nonce, and `{ stamp, view }` as JSON under AES-GCM. */
const VERSION = Uint8Array.of(1);
const NONCE_BYTES = 12;
const PACKET_BYTES_MAX = 16_384;
/** Screens never ask, so the view is repeated for those that come late. */
const REPEAT_MS = 2_000;
const STAMP_ITEM = 'watch/1 stamp';

const encode = (text: string) => new TextEncoder().encode(text);
const hexOf = (bytes: Uint8Array) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
const derive = async (...words: string[]) =>
  new Uint8Array(await crypto.subtle.digest('SHA-256', encode(`watch/1 ${words.join(' ')}`)));
const withCheck = async (secret: string) => secret + hexOf(await derive('check', secret)).slice(0, 4);
const gcm = (iv: BufferSource) => ({ name: 'AES-GCM', iv, additionalData: VERSION });

/** A version, 16 random bytes and a checksum. */
export const createCode = () => withCheck(`1${hexOf(crypto.getRandomValues(new Uint8Array(16)))}`);

async function channelOf(relays: readonly string[], code: string) {
  if (!code.startsWith('1') || code !== (await withCheck(code.slice(0, 33))))
    throw new Error('This link for watching is damaged. Ask the player for it again.');
  async function transportTo(relay: string) {
    const url = new URL(relay);
    const path = url.pathname.replace(/\/$/, '');
    // The rooms differ, or one relay could fill the room at another.
    url.pathname = `${path}/${hexOf(await derive('room', code, url.host + path)).slice(0, 32)}`;
    // With `renew`, an address that the browser forbids throws nothing, and counts as a relay that is down.
    return webSocketTransport({ href: url.href, renew: (href) => href });
  }
  const bytes = await derive('key', code);
  const key = await crypto.subtle.importKey('raw', bytes, 'AES-GCM', false, ['encrypt', 'decrypt']);
  return { key, transports: await Promise.all(relays.map(transportTo)) };
}

/** Resolves to a function that shows a view, of up to 16 kB as JSON, until the next one or until `signal` aborts. */
export async function publish(
  relays: readonly string[],
  code: string,
  signal: AbortSignal,
  storage?: Pick<Storage, 'getItem' | 'setItem'>,
) {
  const { key, transports } = await channelOf(relays, code);
  signal.throwIfAborted();
  // A player reads nothing that arrives here.
  for (const transport of transports)
    signal.addEventListener(
      'abort',
      transport.listen(() => {}, 'player'),
    );
  let latest: string | undefined;
  let stamp = Number(storage?.getItem(STAMP_ITEM)) || 0;
  async function send(): Promise<void> {
    if (latest === undefined) return;
    // Screens need growing stamps. The clock covers a new tab, and `storage` a reload after the clock was set back.
    stamp = Math.max(stamp + 1, Date.now());
    storage?.setItem(STAMP_ITEM, `${stamp}`);
    const nonce = crypto.getRandomValues(new Uint8Array(NONCE_BYTES));
    const sealed = await crypto.subtle.encrypt(
      gcm(nonce),
      key,
      encode(`{"stamp":${stamp},"view":${latest}}`),
    );
    const packet = Uint8Array.from([...VERSION, ...nonce, ...new Uint8Array(sealed)]);
    if (packet.length > PACKET_BYTES_MAX)
      console.warn(`A view for watchers must fit ${PACKET_BYTES_MAX} bytes.`);
    else for (const transport of transports) transport.send('screens', packet);
  }
  const timer = setInterval(send, REPEAT_MS);
  signal.addEventListener('abort', () => clearInterval(timer));
  return (view: unknown): void => {
    const json = JSON.stringify(view);
    if (json === latest) return;
    latest = json;
    void send();
  };
}

/** Calls `onView` with each view that fits `schema`, also when it is repeated. Resolves to a function that stops. */
export async function watch<View>(
  relays: readonly string[],
  code: string,
  schema: v.GenericSchema<View>,
  onView: (view: View) => void,
) {
  const { key, transports } = await channelOf(relays, code);
  const message = v.object({ stamp: v.pipe(v.number(), v.safeInteger()), view: schema });
  let newest = 0;
  async function receive(packet: Uint8Array): Promise<void> {
    if (packet[0] !== VERSION[0] || packet.length > PACKET_BYTES_MAX) return;
    const opened = await crypto.subtle
      .decrypt(gcm(packet.slice(1, 1 + NONCE_BYTES)), key, packet.slice(1 + NONCE_BYTES))
      .then((plain) => v.parse(message, JSON.parse(new TextDecoder().decode(plain))))
      .catch(() => undefined);
    // A slow or lying relay brings old views.
    if (opened === undefined || opened.stamp <= newest) return;
    newest = opened.stamp;
    onView(opened.view);
  }
  const stops = transports.map((transport) => transport.listen(receive, 'screens'));
  return (): void => {
    for (const stop of stops) stop();
  };
}
