// WebSockets in virtual time, whose other ends are served by the relay's own code.

import { EventEmitter } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { importBuilt } from '../kit/checkout.mjs';

/** From a page to the relay, and so half of the delay between two pages. */
const LEG_MS = 12.5;
/** TCP, TLS and the upgrade each take a round trip. */
const CONNECT_MS = 6 * LEG_MS;
/** What WebSocket and TLS add to a message. */
const HEADER_BYTES = 30;
const DOWNLINK_FACTOR = 10;
/** All pages share one, since the relay is never busy here. */
const ADDRESS = '127.0.0.1';
/** The relay's rate and timers follow the real clock, so they are put out of reach. */
const UNLIMITED = { bytesPerSecond: 2 ** 50, joinMs: 2 ** 31 - 1, idleMs: 2 ** 31 - 1 };

/**
 * Returns the relays of a built checkout, one for each host name. `socketsOf` is for `VirtualPages`. The caller may set `loss`, the
 * share of packets that a relay drops, and `kbits`, the uplink of each page. `messages` counts what has reached any relay, and `rooms` what they have forwarded.
 */
export async function virtualRelays(checkout) {
  const folder = existsSync(join(checkout, 'dist/relay')) ? 'relay' : 'server/relay';
  const [{ Rooms }, { RELAY_LIMITS }, { noRefusals }] = await Promise.all(
    ['rooms', 'limits', 'refusals'].map((name) => importBuilt(checkout, `${folder}/${name}.js`)),
  );
  let clock;
  const rooms = new Rooms({ ...RELAY_LIMITS, ...UNLIMITED }, noRefusals(), () => clock.nowMs);
  const relays = {
    rooms,
    messages: 0,
    loss: 0,
    kbits: Number.POSITIVE_INFINITY,
    socketsOf(world) {
      clock = world;
      return (page) => socketClass({ world, page, rooms, relays });
    },
  };
  return relays;
}

/** One direction of a page's line. Returns a function that gives the time at which a message arrives. None overtakes another. */
function lineOf(world, kbitsOf) {
  let freeMs = 0;
  let arrivalMs = 0;
  return (bytes) => {
    freeMs = Math.max(freeMs, world.nowMs) + (8 * (bytes + HEADER_BYTES)) / kbitsOf();
    arrivalMs = Math.max(arrivalMs, freeMs + world.vary(LEG_MS));
    return arrivalMs;
  };
}

function socketClass({ world, page, rooms, relays }) {
  const up = lineOf(world, () => relays.kbits);
  const down = lineOf(world, () => DOWNLINK_FACTOR * relays.kbits);
  return class {
    bufferedAmount = 0;
    #far = Object.assign(new EventEmitter(), {
      OPEN: 1,
      readyState: 1,
      bufferedAmount: 0,
      send: (message, onWritten) => {
        const data = new Uint8Array(message).buffer;
        const isProbe = message[1] === 0;
        onWritten();
        if (isProbe || world.random() >= relays.loss)
          page.at(down(data.byteLength), () => this.onmessage({ data }));
      },
      close(code, reason) {
        throw new Error(`the relay has closed a connection with code ${code}: ${reason}`);
      },
    });

    constructor(url) {
      const { hostname, pathname } = new URL(url);
      page.after(CONNECT_MS, () => {
        rooms.enter(this.#far, `/${hostname}${pathname}`, ADDRESS, () => {});
        this.onopen();
      });
    }

    send(bytes) {
      const message = Buffer.from(bytes);
      page.at(up(message.length), () => {
        relays.messages += 1;
        this.#far.emit('message', message, true);
      });
    }

    close() {
      page.at(up(0), () => this.#far.emit('close'));
    }
  };
}
