// Reads what clients send: envelopes, and bundles of them. docs/reference/formats/envelope.md specifies both.

const VERSION = 1;
export const HEADER_BYTES = 2;
export const NAME_BYTES_MAX = 32;
const BUNDLE_VERSION = 2;
const BUNDLE_ENVELOPES_MAX = 64;
const LENGTH_BYTES = 2;
/** The whole probe that asks for bundles. */
const BUNDLE_REQUEST = new TextEncoder().encode('\x01\x00quorumcast/bundles/1');

/**
 * Returns the envelopes of a message; undefined if any part of it is invalid.
 * @param {Uint8Array} message @param {number} bundleBytesMax 0 unless the connection has asked for bundles.
 */
export function envelopesIn(message, bundleBytesMax) {
  const isBundle = message[0] === BUNDLE_VERSION && message.length <= bundleBytesMax;
  const parts = isBundle ? partsOf(message) : [message];
  return parts?.every(isEnvelope) ? parts : undefined;
}

/** @param {Uint8Array} envelope */
export function nameIn(envelope) {
  return String.fromCharCode(...envelope.subarray(HEADER_BYTES, HEADER_BYTES + (envelope[1] ?? 0)));
}

/** @param {Uint8Array} probe */
export function asksForBundles(probe) {
  return probe.length === BUNDLE_REQUEST.length && probe.every((byte, at) => byte === BUNDLE_REQUEST[at]);
}

/** Returns the response that allows bundles of up to this length. @param {number} bytesMax */
export function bundleGrant(bytesMax) {
  return Uint8Array.of(...BUNDLE_REQUEST, bytesMax >> 8, bytesMax);
}

/** @param {Uint8Array} message */
function isEnvelope(message) {
  const [version, length = 0] = message;
  return version === VERSION && length <= NAME_BYTES_MAX && HEADER_BYTES + length <= message.length;
}

/** The parts are copies, or one that waits for a slow reader could keep the whole bundle in memory. @param {Uint8Array} bundle */
function partsOf(bundle) {
  const parts = [];
  let at = 1;
  do {
    const start = at + LENGTH_BYTES;
    at = start + 256 * (bundle[at] ?? 0) + (bundle[at + 1] ?? 0);
    if (at > bundle.length || parts.length === BUNDLE_ENVELOPES_MAX) return undefined;
    parts.push(bundle.slice(start, at));
  } while (at < bundle.length);
  return parts;
}
