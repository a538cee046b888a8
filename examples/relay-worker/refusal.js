/**
 * Accepts a WebSocket only to close it, because a browser shows scripts no HTTP status.
 * @param {number} code @param {string} reason At most 123 bytes.
 * @param {Uint8Array} [message] Goes before the closing.
 */
export function refusal(code, reason, message) {
  const { 0: client, 1: server } = new WebSocketPair();
  server.accept();
  if (message !== undefined) server.send(message);
  server.close(code, reason);
  return new Response(null, { status: 101, webSocket: client });
}
