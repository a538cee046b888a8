import { setImmediate } from 'node:timers/promises';
import { FRAME_HEADER_BYTES } from '../../../../dist/base/codec/frame.js';
import { decodeMessage, encodeMessage } from '../../../../dist/clusters/machine/transfer/messages.js';
import { StateTransfer } from '../../../../dist/clusters/machine/transfer/transfer.js';
import { nativeHashBytes, nativeSha256 } from '../../../../dist/host/platform/sha256.js';
import { Channels } from '../../../../dist/node/channels.js';
import { encodeKey } from '../../../../dist/proof/trie/key.js';
import { MemoryStates } from '../../../../dist/proof/trie/memory.js';

const LATENCY_MS = 2;

export const account = (i) => encodeKey(['balance', i]);

/** The accounts from 0 to `count - 1`, each with this value. */
export const accounts = (count, value = '100') =>
  new Map(Array.from({ length: count }, (_, i) => [account(i), value]));

/** Members with a store and a transfer each, on channels in virtual time. */
export class TransferWorld {
  nowMs = 0;
  /** Every message that was sent: from, to, kind, bytes. */
  sent = [];
  faults = [];
  members = new Map();
  #timers = new Set();

  clock = {
    nowMs: () => this.nowMs,
    soon: (run) => void this.clock.after(0, run),
    after: (ms, run) => {
      const timer = { dueMs: this.nowMs + ms, run };
      this.#timers.add(timer);
      return () => void this.#timers.delete(timer);
    },
  };

  /**
   * Adds a member that offers `contents`, if there are any. `lie(message, send)` takes the place of sending, and `send` takes a
   * message or bytes.
   */
  async add(name, contents, lie) {
    const store = new MemoryStates(nativeHashBytes).open('bank', { owner: 'a cluster' });
    const channels = new Channels(nativeSha256, (_, error) => {
      throw error;
    });
    const member = { name, store, channels, queuedBytes: 0, isCut: false };
    const open = (topic, listener) => {
      const channel = channels.open(topic, listener);
      member.send = (to, message) => {
        const body = message instanceof Uint8Array ? message : encodeMessage(message);
        this.sent.push({ from: name, to, kind: message.kind, bytes: body.length });
        return channel.send(to, body);
      };
      const honest = (message, send) => send(message);
      const send = (to, body) => (lie ?? honest)(decodeMessage(body), (message) => member.send(to, message));
      return { ...channel, send };
    };
    const onFault = (peer, fault) => this.faults.push(`${peer}: ${fault}`);
    member.restart = () => {
      member.transfer?.close();
      member.transfer = new StateTransfer({
        store,
        clock: this.clock,
        channels: { open },
        topic: 'bank',
        onFault,
      });
    };
    member.restart();
    member.seal = async (writes) => {
      const root = await store.commit(writes, '');
      member.transfer.offer(store.view());
      return root;
    };
    if (contents !== undefined) await member.seal(contents);
    for (const other of this.members.values()) this.link(member, other);
    this.members.set(name, member);
    return member;
  }

  link(a, b) {
    for (const [from, to] of [
      [a, b],
      [b, a],
    ]) {
      const deliver = (frame) =>
        from.isCut || to.channels.receive(from.name, frame.subarray(FRAME_HEADER_BYTES));
      from.channels.linkUp(to.name, {
        send: (frame) => Boolean(this.clock.after(LATENCY_MS, () => deliver(frame))),
        expect: () => undefined,
        queuedBytes: () => from.queuedBytes,
      });
    }
  }

  /** Counts the bytes that one member has sent in pieces. */
  given(from, to) {
    const parts = this.sent.filter((m) => m.from === from && m.kind === 'part' && (to ?? m.to) === m.to);
    return parts.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Moves time until the promise is settled, and fails if that takes more than `limitMs`. */
  async finish(promise, limitMs = 120_000) {
    let isSettled = false;
    const settle = () => {
      isSettled = true;
    };
    promise.then(settle, settle);
    const endMs = this.nowMs + limitMs;
    for (await setImmediate(); !isSettled; await setImmediate()) {
      const timer = [...this.#timers].reduce((first, next) => (next.dueMs < first.dueMs ? next : first));
      if (timer.dueMs > endMs) throw new Error(`it has not ended within ${limitMs} ms`);
      this.#timers.delete(timer);
      this.nowMs = Math.max(this.nowMs, timer.dueMs);
      timer.run();
    }
    return promise;
  }

  pause(ms) {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }

  advance(ms) {
    return this.finish(this.pause(ms), ms);
  }
}

/** Returns the options of a fetch of the state that `holder` has. */
export const stateOf = (holder, peers = [holder.name]) => ({
  target: () => ({ root: holder.store.root, meta: 'the seal', peers }),
});
