// What the bodies of read requests cost their address. The debts here take minutes to refill, so the clock plays no part.
import { EventEmitter } from 'node:events';
import { expect, test } from 'vitest';
import { FairPool } from '../../../../src/clusters/server/http/fair-pool.ts';
import { Gate } from '../../../../src/clusters/server/http/public/gate.ts';
import { publicSettings } from '../../../../src/clusters/server/http/public/settings.ts';

const emitter = (fields) => Object.assign(new EventEmitter(), fields);
const ignore = () => undefined;

function gateForTest() {
  const limits = {
    connections: 4_096,
    descriptors: new FairPool(4_096),
    memoryBytes: 2 ** 27,
    requestTimeoutMs: 10_000,
  };
  const counts = { connections: 0, requests: new Map(), limited: {} };
  const gate = new Gate(publicSettings({ rate: 16 }), limits, counts, { warn: ignore });
  const newSocket = () => {
    const socket = emitter({ remoteAddress: '192.0.2.1', bytesRead: 0, bytesWritten: 0, destroyed: false });
    return Object.assign(socket, { destroy: () => Object.assign(socket, { destroyed: true }) });
  };
  /** Opens 40 requests, then reads 4 MB of each and ends it. Returns how many were admitted. */
  const send = (route: string): number => {
    const requests = Array.from({ length: 40 }, () => {
      const [socket, url] = [newSocket(), `/v1/machines/state/${route}`];
      const incoming = emitter({
        socket,
        url,
        rawHeaders: [],
        headers: { 'content-length': '9' },
        resume: ignore,
        pause: ignore,
      });
      const outgoing = emitter({ headersSent: true });
      gate.arrive(incoming, outgoing);
      return { incoming, outgoing, isAdmitted: gate.admit(incoming, outgoing) };
    });
    for (const { incoming, outgoing } of requests) {
      incoming.socket.bytesRead = 4_000_000;
      incoming.emit('data', Buffer.alloc(1));
      outgoing.emit('close');
    }
    return requests.filter(({ isAdmitted }) => isAdmitted).length;
  };
  const mayConnect = (): boolean => {
    const socket = newSocket();
    gate.connect(socket);
    return !socket.destroyed;
  };
  return { send, mayConnect };
}

test.each(['changes', 'query'])(
  'long bodies for %s keep new connections out only once they are refused',
  (route) => {
    const { send, mayConnect } = gateForTest();
    expect([send(route), mayConnect()]).toEqual([40, true]);
    expect([send(route), mayConnect()]).toEqual([0, false]);
  },
);
