// WebSockets to a relay that lies half-way between any two pages, in virtual time.

const DELAY_MS = 25;
/** TCP, TLS and the upgrade each take a round trip to the relay. */
const CONNECT_MS = 3 * DELAY_MS;

/** Returns a function that makes the class `WebSocket` of a page. `loss` is the share of packets that the relay drops. */
export function virtualRelay(world, loss) {
  const sockets = new Set();
  return (page) =>
    class {
      bufferedAmount = 0;
      /** By receiver: when the last message arrives, which the next must not overtake. */
      #lastMs = new Map();

      constructor(url) {
        Object.assign(this, { url: String(url), page });
        page.after(CONNECT_MS, () => this.onopen?.());
      }

      close() {
        sockets.delete(this);
      }

      /** A message has a version, a name and a packet. Without a packet it names its sender, and without a name it is a ping. */
      send(message) {
        const name = String.fromCharCode(...message.subarray(2, 2 + message[1]));
        if (name === '') this.#pass(this, message);
        else if (message.length === 2 + name.length) sockets.add(Object.assign(this, { name }));
        else if (world.random() >= loss)
          for (const socket of sockets)
            if (socket.url === this.url && socket.name === name) this.#pass(socket, message);
      }

      #pass(socket, message) {
        const data = message.slice().buffer;
        const dueMs = Math.max(world.nowMs + world.vary(DELAY_MS), this.#lastMs.get(socket) ?? 0);
        this.#lastMs.set(socket, dueMs);
        socket.page.at(dueMs, () => socket.onmessage?.({ data }));
      }
    };
}
