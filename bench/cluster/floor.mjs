// The least that members who vouch for a payload by its hash can do: the plain fan-out to all others, where everybody
// hashes every payload once, says two votes to everybody, over a link between any two, and hands the payload to its reader in one
// piece. With a log each payload and vote is also written and synced before the vote leaves; without one the last payloads are
// kept as long as members keep them, for peers and readers that are late. Nothing else is bounded, put in order or signed, and
// nobody is expected to lie: what a node takes beyond this is the node's own.
// With `--only-hash` long payloads are hashed as they pass, and nobody ever has one in one piece: no reader could get it.
// With `--strict` the log and the sender also do what a node must, as cheaply as possible: a payload leaves only when it is durable,
// one signature covers a long payload or a group of short ones (without the proofs that members add), and short records have a checksum.
import { createHash, generateKeyPairSync, hash, sign } from 'node:crypto';
import { connect, createServer } from 'node:tls';
import { crc32 } from 'node:zlib';
import { GROUP_MAX } from '../../dist/base/codec/batch.js';
import { SIGNATURE_BYTES } from '../../dist/base/crypto/digest.js';
import { giveHeapRoom } from '../../dist/cli/heap.js';
import { loadIdentity } from '../../dist/host/membership/identity/identity.js';
import { NODE_LIMITS_DEFAULT } from '../../dist/host/options/defaults.js';
import { LOG_DISK } from '../../dist/host/storage/disk.js';
import { readSocket } from '../../dist/host/transport/connection.js';
import { tlsOptions } from '../../dist/host/transport/tls.js';
import { Bell, nowMs, serve, spent, steadily } from './calls.mjs';
import { Counting } from './counting.mjs';

/** @import { FanoutCalls } from '../types.ts' */
/** @typedef {import('node:tls').TLSSocket} TLSSocket */

const ONLY_HASH = process.argv.includes('--only-hash');
const STRICT = process.argv.includes('--strict');
/** Stands for a payload that was only hashed. */
const PASSED = Buffer.alloc(1);
/** A peer that has this many bytes outstanding is waited for. */
const OUTSTANDING_BYTES_MAX = 1_048_576;
/** Bytes of payloads that are on their way at once, at most. */
const WINDOW_BYTES = 8_388_608;
const LENGTH_BYTES = 4;
const DIGEST_BYTES = 32;
/** From this length on a payload is hashed as it comes, while the processor has each piece at hand. */
const LONG_BYTES = 16_384;
/** A length that says: a vote. */
const VOTE = 0xffff_ffff;
const ECHO = 1;
const READY = 2;
/** Length, kind, number of the payload, digest. */
const VOTE_BYTES = LENGTH_BYTES + 1 + 4 + DIGEST_BYTES;
/** ECHOs of others with which a member delivers what it has, with four members. */
const ECHOS = 2;
/** Broadcasts whose votes are remembered. */
const REMEMBERED = 4_096;
/** What a log needs to remember a vote. */
const RECORD_BYTES = 80;

/** READYs: what it has delivered. */
/** @typedef {{ socket: TLSSocket, outstanding: number, readies: number }} Peer */
/** @type {Peer[]} */
const peers = [];
const bell = new Bell();
const counting = new Counting();
/** Payloads hashed here, ever. */
let hashed = 0;
/** Those of them that are durable, or being written. */
let syncing = 0;
/** By place: the number of its broadcast, the digest, once it is known here, ECHOs of others that came, and what they name. */
const numbers = new Float64Array(REMEMBERED).fill(-1);
const digests = new Array(REMEMBERED).fill('');
/** The payload, until it is delivered. */
/** @type {(Uint8Array | undefined)[]} */
const payloads = new Array(REMEMBERED).fill(undefined);
const echoes = new Uint8Array(REMEMBERED);
const echoed = new Array(REMEMBERED).fill('');
/** Votes that leave when what is going on is done with. */
/** @type {Buffer[]} */
let votes = [];
/** Own payloads that leave before them. */
/** @type {Buffer[]} */
let unsent = [];
/** Payloads that are delivered with them. */
/** @type {Uint8Array[]} */
let due = [];
/** Without a log: what was delivered last, and what came before it; and the bytes of the former. */
/** @type {Uint8Array[][]} */
let kept = [[]];
let keptBytes = 0;

/** @param {Buffer} bytes */
function sendToAll(bytes) {
  for (const peer of peers) {
    peer.outstanding += bytes.length;
    peer.socket.write(bytes, () => {
      peer.outstanding -= bytes.length;
      bell.notify();
    });
  }
}

/** @param {number} kind @param {number} number @param {string} digest latin1 */
function vote(kind, number, digest) {
  const bytes = Buffer.allocUnsafe(VOTE_BYTES);
  bytes.writeUInt32BE(VOTE, 0);
  bytes[LENGTH_BYTES] = kind;
  bytes.writeUInt32BE(number, LENGTH_BYTES + 1);
  bytes.write(digest, LENGTH_BYTES + 5, 'latin1');
  if (votes.push(bytes) > 1) return;
  if (log === undefined) queueMicrotask(() => speak(taken()));
  else log.sync();
}

/** All that waits to be said. */
function taken() {
  const said = { votes, unsent, due };
  unsent = [];
  votes = [];
  due = [];
  return said;
}

/** @param {ReturnType<typeof taken>} said */
function speak(said) {
  for (const bytes of said.unsent) sendToAll(bytes);
  const [only] = said.votes;
  sendToAll(said.votes.length === 1 && only !== undefined ? only : Buffer.concat(said.votes));
  for (const payload of said.due) {
    // The reader looks at each.
    if (payload.length > 0) counting.got();
    if (log === undefined && !ONLY_HASH) keep(payload);
  }
}

/** The last half of what members keep, at least, and at most all of it. @param {Uint8Array} payload */
function keep(payload) {
  kept[0]?.push(payload);
  keptBytes += payload.length;
  if (keptBytes < NODE_LIMITS_DEFAULT.backlogBytes / 2) return;
  kept = [[], ...kept.slice(0, 1)];
  keptBytes = 0;
}

/** Payloads and votes, each synced before the vote leaves; one group is written while the next one gathers. */
class Log {
  #fd;
  #at = 0;
  /** @type {Buffer[]} */
  #parts = [];
  #isBusy = false;

  /** @param {number} fd */
  constructor(fd) {
    this.#fd = fd;
  }

  /** @param {Buffer} payload */
  add(payload) {
    this.#parts.push(payload);
  }

  /** What waits to be said leaves once it is durable. */
  sync() {
    if (this.#isBusy) return;
    this.#isBusy = true;
    setImmediate(() => this.#write());
  }

  async #write() {
    while (votes.length > 0) {
      const said = taken();
      syncing = hashed;
      if (STRICT) bell.notify();
      const records = Buffer.alloc(said.votes.length * RECORD_BYTES);
      const parts = [...this.#parts, records];
      // Long payloads are checked by their digest.
      if (STRICT)
        records.writeUInt32BE(
          this.#parts.reduce(
            (sum, part) => (part.length < LONG_BYTES ? crc32(part, sum) : sum),
            crc32(records),
          ),
        );
      this.#parts = [];
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      await LOG_DISK.writeDurably?.(this.#fd, parts, this.#at);
      this.#at += length;
      speak(said);
    }
    this.#isBusy = false;
  }
}

/** @type {Log | undefined} */
let log;

/** @param {string | undefined} path */
async function openLog(path) {
  if (path === undefined || log !== undefined) return;
  if (LOG_DISK.writeDurably === undefined) throw new Error('the floor with a log needs Linux');
  log = new Log(await LOG_DISK.open(path, 'new'));
}

/** The next payload is here. @param {Buffer} payload @param {string} digest latin1 */
function onPayload(payload, digest = hash('sha256', payload, 'binary')) {
  log?.add(payload);
  const number = hashed;
  hashed += 1;
  const at = placeOf(number);
  digests[at] = digest;
  payloads[at] = payload;
  vote(ECHO, number, digest);
  look(number, at);
}

/** Where a broadcast is remembered; -1 if it is not any more: nobody waits for the last ECHO. @param {number} number */
function placeOf(number) {
  const at = number % REMEMBERED;
  if ((numbers[at] ?? 0) > number) return -1;
  if (numbers[at] !== number) {
    numbers[at] = number;
    digests[at] = '';
    echoes[at] = 0;
  }
  return at;
}

/** @param {Peer} peer @param {Buffer} bytes of a vote, without its length */
function onVote(peer, bytes) {
  if (bytes[0] === READY) {
    peer.readies += 1;
    bell.notify();
    return;
  }
  const number = bytes.readUInt32BE(1);
  const at = placeOf(number);
  if (at < 0) return;
  const digest = bytes.toString('latin1', 5, 5 + DIGEST_BYTES);
  if ((echoes[at] ?? 0) > 0 && echoed[at] !== digest) throw new Error('two ECHOs differ');
  echoed[at] = digest;
  echoes[at] = (echoes[at] ?? 0) + 1;
  look(number, at);
}

/** Delivers once a payload and enough ECHOs are there. @param {number} number @param {number} at */
function look(number, at) {
  if (number >= hashed || echoes[at] !== ECHOS) return;
  if (digests[at] !== echoed[at]) throw new Error('a payload and its ECHOs differ');
  const payload = payloads[at];
  if (payload !== undefined) due.push(payload);
  payloads[at] = undefined;
  vote(READY, number, digests[at]);
}

/** Cuts what comes in over one link. Its buffer is used again, so all is copied once. */
class Reading {
  #head = Buffer.alloc(LENGTH_BYTES);
  #headFilled = 0;
  #vote = Buffer.alloc(VOTE_BYTES - LENGTH_BYTES);
  #missing = 0;
  /** Undefined while a vote comes in. */
  /** @type {Buffer | undefined} */
  #payload;
  /** Of a long payload. */
  /** @type {import('node:crypto').Hash | undefined} */
  #hash;
  #peer;

  /** @param {Peer} peer */
  constructor(peer) {
    this.#peer = peer;
  }

  /** @param {Uint8Array} bytes */
  push(bytes) {
    for (let at = 0; at < bytes.length; )
      at += this.#missing === 0 ? this.#begin(bytes, at) : this.#go(bytes, at);
  }

  /** @param {Uint8Array} bytes @param {number} at */
  #begin(bytes, at) {
    this.#head[this.#headFilled] = bytes[at] ?? 0;
    this.#headFilled += 1;
    if (this.#headFilled < LENGTH_BYTES) return 1;
    this.#headFilled = 0;
    const length = this.#head.readUInt32BE();
    if (length === VOTE) this.#payload = undefined;
    else this.#payload = ONLY_HASH && length >= LONG_BYTES ? PASSED : Buffer.allocUnsafe(length);
    this.#hash = length === VOTE || length < LONG_BYTES ? undefined : createHash('sha256');
    this.#missing = length === VOTE ? this.#vote.length : length;
    return 1;
  }

  /** @param {Uint8Array} bytes @param {number} at */
  #go(bytes, at) {
    const taken = Math.min(this.#missing, bytes.length - at);
    const into = this.#payload ?? this.#vote;
    const piece = bytes.subarray(at, at + taken);
    if (into !== PASSED) into.set(piece, into.length - this.#missing);
    this.#hash?.update(piece);
    this.#missing -= taken;
    if (this.#missing > 0) return taken;
    if (this.#payload === undefined) onVote(this.#peer, this.#vote);
    else onPayload(this.#payload, this.#hash?.digest('binary'));
    return taken;
  }
}

/** @param {TLSSocket} socket */
function take(socket) {
  socket.setNoDelay(true);
  const peer = { socket, outstanding: 0, readies: 0 };
  const reading = new Reading(peer);
  readSocket(socket, (bytes) => reading.push(bytes));
  peers.push(peer);
  bell.notify();
}

/** Broadcasts on their way at once, at most. @param {number} size */
function windowOf(size) {
  return Math.min(REMEMBERED / 4, WINDOW_BYTES / size);
}

/** Broadcasts messages of one length. A buffer is written over once all have been handed what was in it. */
class Source {
  /** @type {Buffer[]} */
  #ring;
  #window;

  /** @param {number} size */
  constructor(size) {
    this.#window = windowOf(size);
    this.#ring = Array.from({ length: Math.ceil((2 * OUTSTANDING_BYTES_MAX) / size) + 2 }, () => {
      const bytes = Buffer.alloc(LENGTH_BYTES + Math.max(size, 4));
      bytes.writeUInt32BE(bytes.length - LENGTH_BYTES);
      return bytes;
    });
  }

  async room() {
    /** @param {Peer} peer */
    const isBehind = ({ outstanding, readies }) =>
      outstanding >= OUTSTANDING_BYTES_MAX || hashed - readies >= this.#window;
    while (peers.some(isBehind)) await bell.wait();
  }

  broadcast() {
    const bytes = this.#ring[hashed % this.#ring.length];
    if (bytes === undefined) return;
    // No two payloads are alike.
    bytes.writeUInt32BE(hashed, LENGTH_BYTES);
    sendToAll(bytes);
    const payload = bytes.subarray(LENGTH_BYTES);
    // The next one is written over it.
    onPayload(ONLY_HASH ? payload : Buffer.from(payload));
  }
}

/** Signs its messages, and sends them when they are durable. */
class StrictSource {
  #key = generateKeyPairSync('ed25519').privateKey;
  #message;
  #window;

  /** @param {number} size */
  constructor(size) {
    this.#window = windowOf(size);
    this.#message = Buffer.alloc(Math.max(size, 4));
  }

  /** A sync takes a quarter of the window at most, so that the links have work during the next one. */
  async room() {
    const isFull = () =>
      4 * (hashed - syncing) >= this.#window || peers.some(({ readies }) => hashed - readies >= this.#window);
    while (isFull()) await bell.wait();
  }

  /** @param {number} [most] */
  broadcast(most = GROUP_MAX) {
    const message = this.#message;
    const isLong = message.length >= LONG_BYTES;
    const count = isLong ? 1 : most;
    const each = LENGTH_BYTES + message.length + SIGNATURE_BYTES;
    const group = Buffer.allocUnsafe(count * each);
    const payloads = Array.from({ length: count }, (_, i) => {
      message.writeUInt32BE(hashed + i);
      const at = group.writeUInt32BE(each - LENGTH_BYTES, i * each);
      group.set(message, at);
      return group.subarray(at, (i + 1) * each);
    });
    const begun = createHash('sha256').update(group.subarray(LENGTH_BYTES, -SIGNATURE_BYTES));
    const signature = sign(null, begun.copy().digest(), this.#key);
    unsent.push(group);
    for (const payload of payloads) {
      payload.set(signature, message.length);
      onPayload(payload, isLong ? begun.update(signature).digest('binary') : undefined);
    }
  }
}

/** @param {string} keyFile @param {number} port */
async function dialOne(keyFile, port) {
  const options = { ...tlsOptions(await loadIdentity(keyFile)), host: '127.0.0.1', port, servername: '' };
  const socket = connect({ ...options, checkServerIdentity: () => undefined });
  await new Promise((resolve, reject) => {
    socket.once('secureConnect', () => resolve(undefined)).once('error', reject);
  });
  take(socket);
}

/** @type {import('./calls.mjs').Answers<FanoutCalls>} */
const answers = {
  async listen({ keyFile, log: path }) {
    await openLog(path);
    const server = createServer({ ...tlsOptions(await loadIdentity(keyFile)), requestCert: true });
    server.on('secureConnection', take);
    await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)));
    const address = server.address();
    return typeof address === 'object' && address !== null ? address.port : 0;
  },

  async dial({ keyFile, port, log: path, others = [] }) {
    await openLog(path);
    for (const each of [port, ...others]) await dialOne(keyFile, each);
  },

  async load({ size, durationMs, bytesMax }) {
    const source = STRICT ? new StrictSource(size) : new Source(size);
    const before = hashed;
    const startedMs = nowMs();
    let count = 0;
    for (; nowMs() - startedMs < durationMs && count * size < bytesMax; count = hashed - before) {
      await source.room();
      source.broadcast();
    }
    return { startedMs, count, lastSeq: count };
  },

  async pace(pace) {
    const source = STRICT ? new StrictSource(pace.size) : new Source(pace.size);
    return { begun: await steadily(pace, () => source.broadcast(1)), lastSeq: pace.count };
  },

  expect: ({ arrivals }) => counting.begin(arrivals),
  reached: (count) => counting.reached(count),
  arrivals: (count) => counting.arrivals(count),
  spent,
  stop: () => undefined,
};
// As members do.
giveHeapRoom();
serve(answers);
