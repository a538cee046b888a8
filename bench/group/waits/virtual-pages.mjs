// Runs a bundle for browsers in virtual time. Only the browser's globals are replaced, so it works with any release.
// Computing takes no time, and a seed repeats a run.
import { createCipheriv, createHash } from 'node:crypto';
import { virtualIndexedDb } from './virtual-indexeddb.mjs';
import { virtualRelay } from './virtual-relay.mjs';

const JITTER = 0.1;
const WAIT_MS_MAX = 3_600_000;
const BEGIN_MS = 1.8e12;

export class VirtualPages {
  nowMs = 0;
  /** The next task is the last. */
  #tasks = [];
  #script;
  #stream;
  #socketOf;

  /** `socketsOf(world)` returns a function that makes the class `WebSocket` of a page. */
  constructor(script, { seed, loss = 0, socketsOf = virtualRelay }) {
    this.#script = script;
    this.#stream = createCipheriv(
      'aes-256-ctr',
      createHash('sha256').update(`${seed}`).digest(),
      Buffer.alloc(16),
    );
    this.#socketOf = socketsOf(this, loss);
  }

  random = () => this.#stream.update(Buffer.alloc(4)).readUInt32LE() / 2 ** 32;
  vary = (ms) => ms * (1 + JITTER * (2 * this.random() - 1));

  /** Lets time pass until all `promises` have resolved, and returns their values. */
  async wait(...promises) {
    const work = Promise.all(promises);
    let isSettled = false;
    void Promise.allSettled([work]).then(() => {
      isSettled = true;
    });
    for (const endMs = this.nowMs + WAIT_MS_MAX; ; ) {
      // Runs all microtasks.
      await new Promise(setImmediate);
      if (isSettled) return work;
      const task = this.#tasks.pop();
      if (task === undefined || task.ms > endMs) throw new Error('the pages have stalled');
      this.nowMs = task.ms;
      task.run?.();
    }
  }

  pass(ms) {
    return this.wait(new Promise((resolve) => this.#at(this.nowMs + ms, resolve)));
  }

  /** Opens a page with its own copy of the script. */
  open(databases = new Map()) {
    const page = {
      databases,
      isOpen: true,
      counts: { writes: 0, writtenBytes: 0, rowsRead: 0 },
      at: (ms, run) => this.#at(ms, () => page.isOpen && run()),
      after: (ms, run) => page.at(this.nowMs + ms, run),
    };
    const globals = this.#globalsOf(page);
    const load = new Function('globalThis', ...Object.keys(globals), `${this.#script}; return player`);
    return Object.assign(page, {
      player: load({ __proto__: globalThis, ...globals }, ...Object.values(globals)),
    });
  }

  reload(page) {
    page.isOpen = false;
    return this.open(page.databases);
  }

  #at(ms, run) {
    const task = { ms, run };
    this.#tasks.splice(this.#tasks.findLastIndex((other) => other.ms > ms) + 1, 0, task);
    return task;
  }

  #globalsOf(page) {
    const now = () => this.nowMs;
    return {
      ...virtualIndexedDb(page, this.vary),
      WebSocket: this.#socketOf(page),
      process: undefined,
      setTimeout: (run, ms = 0) => page.after(Math.max(1, ms), run),
      clearTimeout: (task) => delete task?.run,
      performance: { now },
      Date: class extends Date {
        static now = () => BEGIN_MS + Math.floor(now());
      },
      // WebCrypto would answer in real time. Without it the library uses its portable code.
      crypto: {
        getRandomValues: (array) => {
          new Uint8Array(array.buffer, array.byteOffset).set(this.#stream.update(array));
          return array;
        },
      },
      // So would this.
      WebAssembly: {
        __proto__: WebAssembly,
        instantiate: async (bytes, imports) => ({
          instance: new WebAssembly.Instance(new WebAssembly.Module(bytes), imports),
        }),
      },
      navigator: { locks: { request: async (name, _, hold) => hold({ name }) } },
      MessageChannel: class {
        port1 = { close: () => undefined };
        port2 = { close: () => undefined, postMessage: () => page.after(0, this.port1.onmessage) };
      },
    };
  }
}
