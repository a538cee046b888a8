// The entry of the Worker. It checks origin and token, so that a refused client wakes no room, and passes the connection on.
import { refusal } from './refusal.js';
import { settingsOf } from './settings.js';

export { Room } from './room.js';

const ROOM = /^\/[\w./-]{0,128}$/;

export default {
  /** @param {Request} request @param {import('./settings.js').Env} env */
  async fetch(request, env) {
    const { pathname } = new URL(request.url);
    const isWebSocket = request.headers.get('upgrade')?.toLowerCase() === 'websocket';
    let settings;
    try {
      settings = settingsOf(env);
    } catch (error) {
      const { message } = /** @type {Error} */ (error);
      return isWebSocket ? refusal(1011, message) : new Response(`${message}\n`, { status: 500 });
    }
    if (!isWebSocket) {
      if (pathname === '/livez') return new Response('ok\n');
      return new Response('This is a WebSocket relay.\n', { status: 426, headers: { upgrade: 'websocket' } });
    }
    const origin = request.headers.get('origin');
    if (origin !== null && settings.origins?.includes(origin) === false)
      return refusal(1008, 'this origin is not allowed');
    if (settings.token !== undefined && !(await hasToken(request, settings.token)))
      return refusal(1008, 'the token is missing or wrong');
    if (!ROOM.test(pathname)) return refusal(1002, 'a room has up to 128 letters, digits and _ . / -');
    return env.ROOMS.getByName(pathname).fetch(request);
  },
};

/** @param {Request} request @param {string} token */
async function hasToken({ url, headers }, token) {
  // A token has no space, so a plus sign stands for itself.
  const inQuery = new URL(url).searchParams.get('token')?.replaceAll(' ', '+');
  const inHeader = /^Bearer +(\S+)/i.exec(headers.get('authorization') ?? '')?.[1];
  const [expected, ...given] = await Promise.all([hashOf(token), hashOf(inQuery), hashOf(inHeader)]);
  return given.some((hash) => crypto.subtle.timingSafeEqual(hash, expected));
}

function hashOf(text = '') {
  return crypto.subtle.digest('SHA-256', new TextEncoder().encode(text));
}
