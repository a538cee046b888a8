// Reads the Worker's variables. README.md explains each.

/**
 * @typedef {object} Env
 * @property {DurableObjectNamespace} ROOMS
 * @property {string | null} [TOKEN]
 * @property {string | null} [ORIGIN]
 * @property {string | null} [LIMITS]
 */

const DEFAULT_LIMITS = {
  connectionsPerRoom: 128,
  extrasPerRoom: 1_024,
  packetBytes: 64 * 1_024,
  bytesPerSecond: 2 * 2 ** 20,
  backlogBytes: 2 ** 20,
  allBacklogBytes: 8 * 2 ** 20,
  joinMs: 10_000,
  idleMs: 150_000,
};

/** @param {Env} env @throws {Error} if a variable is invalid. Clients read the message, so it quotes no value. */
export function settingsOf({ TOKEN, ORIGIN, LIMITS }) {
  const token = TOKEN ?? undefined;
  if (token !== undefined && !/^[!-~]{16,512}$/.test(token))
    throw new Error('TOKEN must have 16 to 512 printable ASCII characters, and no space');
  const limits = { ...DEFAULT_LIMITS };
  for (const text of listOf(LIMITS) ?? []) {
    const [, name = '', digits] = /^(\w+)=([1-9]\d{0,14})$/.exec(text) ?? [];
    if (!Object.hasOwn(limits, name))
      throw new Error('LIMITS must list known limits with positive integers, such as connectionsPerRoom=16');
    Object.assign(limits, { [name]: Number(digits) });
  }
  return { token, limits, origins: listOf(ORIGIN)?.map(originOf) };
}

/** @param {string | null | undefined} text Values, separated by commas or spaces. */
function listOf(text) {
  return String(text ?? '').match(/[^\s,]+/g);
}

/** Returns an origin as browsers spell it. @param {string} text */
function originOf(text) {
  if (text === 'file://') return text;
  if (!/^(?!wss?:)[\w+.-]+:\/\/[^/*?#@]+\/?$/i.test(text) || !URL.canParse(text))
    throw new Error('ORIGIN must list the origins of pages, such as https://dice.example');
  const { protocol, host } = new URL(text);
  return `${protocol}//${host}`;
}
