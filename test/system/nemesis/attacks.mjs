// What somebody with a valid key can throw at a member, and what somebody without one can.
import { randomBytes } from 'node:crypto';
import { encodeAgreementFrames } from '../../../dist/base/codec/agreement-frame.js';
import { encodeBatch } from '../../../dist/base/codec/batch.js';
import { FRAME_HEADER_BYTES, FRAME_KIND, WIRE_VERSION } from '../../../dist/base/codec/frame.js';
import { encodeHandshake } from '../../../dist/base/codec/handshake.js';
import { encodeFrame, FramePacker } from '../../../dist/base/codec/message-codec.js';

/** @import { ClusterDefinition } from '../../../dist/clusters/host/membership/definition/definition.js' */
/** @import { NodeId } from '../../../dist/base/committee/committee.js' */
/** @import { Digest } from '../../../dist/base/crypto/digest.js' */
/** @import { InstanceMessage, MemberMessage } from '../../../dist/base/codec/message.js' */

/** Votes in what is written at once. */
const VOTES = 2_048;
const MESSAGES_FRAME = FRAME_KIND.messages;
/** Short frames in what is written at once. */
const FRAMES = 4_096;

/** @typedef {{ cluster: ClusterDefinition, self: NodeId, bases: readonly number[] }} Aim what an attacker knows */
/** @typedef {(aim: Aim, turn: number) => Uint8Array} Attack bytes for the next turn; none: wait for the next one */

/** @returns {Digest} */
function freshDigest() {
  return /** @type {Digest} */ (new Uint8Array(randomBytes(32)));
}

/** @param {Aim} aim @param {number} sender @param {number} instance @param {InstanceMessage} body @returns {MemberMessage} */
function about({ cluster }, sender, instance, body) {
  return { kind: 'instance', sender: cluster.committee.member(sender), instance, body };
}

/** @param {Aim} aim @param {(packer: FramePacker) => void} fill */
function packed({ cluster }, fill) {
  const packer = new FramePacker(cluster.epoch);
  fill(packer);
  return packer.take();
}

/** @param {Aim} aim @param {(index: number, sender: number) => number} instanceOf @param {readonly ('echo' | 'ready' | 'done' | 'pull')[]} kinds */
function votes(aim, instanceOf, kinds) {
  const { n } = aim.cluster.committee;
  return packed(aim, (packer) => {
    for (let i = 0; i < VOTES; i += 1) {
      const kind = kinds[i % kinds.length] ?? 'echo';
      const sender = i % n;
      packer.add(about(aim, sender, instanceOf(i, sender), { kind, digest: freshDigest() }));
    }
  });
}

/** A frame whose length field says `length` and which has these bytes. @param {number} length @param {Uint8Array} body */
function frame(length, body) {
  const bytes = new Uint8Array(FRAME_HEADER_BYTES + body.length);
  new DataView(bytes.buffer).setUint32(0, length);
  bytes[4] = WIRE_VERSION;
  bytes[5] = MESSAGES_FRAME;
  bytes.set(body, FRAME_HEADER_BYTES);
  return bytes;
}

/** So many copies of one frame. @param {Uint8Array} one */
function repeated(one) {
  return new Uint8Array(Buffer.alloc(one.length * FRAMES, one));
}

/** What is written again and again, by attack: what is to be fast is not making it. @type {Map<string, Uint8Array>} */
const made = new Map();

/** @param {string} name @param {() => Uint8Array} make */
function once(name, make) {
  const known = made.get(name) ?? make();
  made.set(name, known);
  return known;
}

/** With a valid key, over a link that is up. @type {Readonly<Record<string, Attack>>} */
export const MEMBER_ATTACKS = {
  /** Votes for every instance of every window, each for another digest. */
  votes: (aim, turn) =>
    votes(
      aim,
      (i, sender) => (aim.bases[sender] ?? 1) + ((turn * 7 + Math.floor(i / 4)) % aim.cluster.limits.window),
      ['echo', 'ready', 'done'],
    ),
  /** The same for instances that nobody will reach. */
  future: (aim) =>
    votes(aim, () => Number.MAX_SAFE_INTEGER - Math.floor(Math.random() * 2 ** 30), ['echo', 'ready']),
  /** The longest payloads, in every own instance, again and again with other bytes. */
  initials: (aim, turn) => {
    const { limits, epoch } = aim.cluster;
    const payload = encodeBatch([new Uint8Array(randomBytes(limits.payloadBytes))]);
    // Some instances get two stories soon, all get one.
    const instance = 1 + (turn % 2 === 0 ? (turn / 2) % 8 : turn % limits.window);
    return encodeFrame(epoch, about(aim, aim.self, instance, { kind: 'initial', payload }));
  },
  /** Batches of more elements than there are bytes, and frames of more messages. */
  elements: (aim, turn) => {
    const { epoch } = aim.cluster;
    if (turn % 2 === 0) {
      const payload = new Uint8Array(300_000);
      payload.set([0xff, 0xff]);
      return encodeFrame(epoch, about(aim, aim.self, 1 + (turn % 200), { kind: 'initial', payload }));
    }
    const body = new Uint8Array(2_000);
    new DataView(body.buffer).setUint32(0, epoch);
    body.set([0xff, 0xff], 4);
    return frame(body.length + 2, body);
  },
  /** Questions for payloads, the same again and again. */
  pulls: (aim) => once('pulls', () => votes(aim, (i) => 1 + (i % 64), ['pull'])),
  /** Requests to be sent everything from the start. */
  statuses: (aim) =>
    packed(aim, (packer) => {
      const bases = aim.cluster.committee.ids.map(() => 1);
      for (let i = 0; i < 512; i += 1) packer.add({ kind: 'status', bases, resync: true });
    }),
  /** Pings, as fast as they are read. */
  pings: () => once('pings', () => repeated(encodeHandshake({ kind: 'ping', nonce: 1, position: 1 }))),
  /** The same by somebody who does not read the answers. */
  'deaf-pings': (aim, turn) => MEMBER_ATTACKS['pings']?.(aim, turn) ?? new Uint8Array(0),
  /** The shortest message, in a frame of its own each. */
  horizons: (aim) =>
    once('horizons', () => {
      const sender = aim.cluster.committee.member(0);
      /** @type {MemberMessage} */
      const message = { kind: 'history', sender, instance: 1, body: { kind: 'horizon' } };
      return repeated(encodeFrame(aim.cluster.epoch, message));
    }),
  /** What it has said already, and may say again: one vote a frame. */
  repeats: (aim) =>
    once('repeats', () => {
      const digest = freshDigest();
      return repeated(encodeFrame(aim.cluster.epoch, about(aim, aim.self, 1, { kind: 'echo', digest })));
    }),
  /** Questions about agreements, one a frame. */
  topics: (aim) =>
    once('topics', () => {
      return repeated(
        encodeAgreementFrames(aim.cluster.epoch, [{ topic: 'x', form: 'bit', body: Uint8Array.of(0) }]),
      );
    }),
  /** Definitions of a next epoch that are none. */
  definitions: () =>
    once('definitions', () => {
      const one = frame(2 + 64, new Uint8Array(64).fill(0x20));
      one[5] = FRAME_KIND.epoch;
      return repeated(one);
    }),
  /** The longest requests about past epochs. */
  histories: () =>
    once('histories', () => {
      const questionOf = (length) => {
        const of = Array.from({ length }, () => [1, Number.MAX_SAFE_INTEGER]);
        const question = { id: 1, epoch: 'a'.repeat(64), request: { ask: 'payloads', of } };
        const body = Buffer.from(`\0${JSON.stringify(question)}`);
        const one = frame(body.length + 2, body);
        one[5] = FRAME_KIND.pastEpoch;
        return one;
      };
      // The long ones cost time. The short ones exceed the limit on requests however slow the machine is.
      const some = Buffer.concat([questionOf(1_024), ...Array(128).fill(questionOf(1))]);
      return new Uint8Array(Buffer.alloc(16 * some.length, some));
    }),
  /** Requests for everything that another member has sent, again and again. */
  fetches: (aim) =>
    once('fetches', () => {
      const sender = aim.cluster.committee.member(1);
      const body = /** @type {const} */ ({ kind: 'fetch', count: 2_000, bytes: 6_000_000 });
      return repeated(encodeFrame(aim.cluster.epoch, { kind: 'catch-up', sender, instance: 1, body }));
    }),
  /** A new link for each request to be sent everything from the start. */
  links: (aim) =>
    packed(aim, (packer) =>
      packer.add({ kind: 'status', bases: aim.cluster.committee.ids.map(() => 1), resync: true }),
    ),
  /** A frame as long as a number can say. */
  giant: () => frame(0xffff_ffff, new Uint8Array(64)),
  /** A frame that is allowed, one byte at a time. */
  drip: (_, turn) => (turn === 0 ? frame(60_000, new Uint8Array(16)) : new Uint8Array(1)),
};

/** Without a key: what is written once to every new connection. @type {Readonly<Record<string, Uint8Array>>} */
export const STRANGER_ATTACKS = {
  /** Says nothing. */
  idle: new Uint8Array(0),
  /** The header of a TLS record of 512 bytes that never come. */
  'half-open': Uint8Array.of(0x16, 3, 1, 2, 0, 1),
  /** Speaks something else. */
  babble: Buffer.from('GET / HTTP/1.1\r\nHost: nobody\r\n\r\n'),
};

/** Attacks by members that read no answers. */
export const DEAF = ['deaf-pings'];

/** Attacks that end each link after the first turn. */
export const BRIEF = ['links'];

/**
 * Over HTTP, without ever reading: how many connections to each member, and what each of them asks.
 * @type {Readonly<Record<string, { readonly connections: number, readonly ask: string }>>}
 */
export const CALLER_ATTACKS = {
  /** Everything that was delivered, as events. */
  readers: { connections: 64, ask: get('/v1/deliveries/stream?from=start') },
  /** The same, as lines. */
  lines: { connections: 64, ask: get('/v1/deliveries?limit=1000000') },
  /** A long message each. */
  answers: { connections: 900, ask: get('/v1/broadcasts/p1/1') },
  /** The same, many times over each connection. */
  pipelines: { connections: 16, ask: get('/v1/broadcasts/p1/1').repeat(1_000) },
};

/** @param {string} path */
function get(path) {
  return `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;
}

/** Attacks that wait between two turns, milliseconds. @type {Readonly<Record<string, number>>} */
export const PAUSE_MS = { drip: 1_000 };
