/**
 * Forwards packets: each goes to every connection of its room that has claimed the recipient's name. Groups authenticate and
 * encrypt their own packets, so a key earns only what `lanes/` gives it. `docs/reference/formats/envelope.md` specifies the messages.
 *
 * Invariants:
 * - Each envelope of a bundle is charged as if it had come alone.
 * - Nothing of an invalid bundle is forwarded, and nothing that follows it.
 */

import { createPublicKey, verify } from 'node:crypto';
import { bytesEqual } from '../base/bytes.ts';
import { BUNDLE_REQUEST, decodeBundle, encodeBundleGrant } from '../base/codec/bundle.ts';
import { type Card, decodeCard, ROOM_FULL } from '../base/codec/lanes.ts';
import { Intake, OVERHEAD_BYTES } from './intake.ts';
import { Backlog } from './lanes/backlog.ts';
import { Outbox, type Source } from './lanes/outbox.ts';
import {
  byName,
  type Claim,
  displacedBy,
  fitsBeforeCard,
  freeSeats,
  isAdmitted,
  meet,
  noteHeard,
  provenSource,
  type Standing,
  seatExtras,
  strangerSource,
  takeCard,
} from './lanes/standing.ts';
import type { RelayLimits } from './limits.ts';
import { REFUSALS, type Refusal, type RefusalCounts, refuse, type SoftLimit } from './refusals.ts';
import type { RelaySocket } from './socket.ts';
import { type Lane, Turns } from './turns.ts';

const VERSION = 1;
const HEADER_BYTES = 2;
const NAME_BYTES_MAX = 32;
export const ENVELOPE_BYTES_MAX = HEADER_BYTES + NAME_BYTES_MAX;
const BUNDLE_BYTES_MAX = 16_384;
const ROOM = /^\/[\w./-]{0,128}$/;

interface Room {
  readonly path: string;
  /** The oldest first. */
  readonly peers: Set<Peer>;
  /** The peers by their names; undefined after a change. */
  named?: ReadonlyMap<string | undefined, readonly Peer[]> | undefined;
  /** How many connections it has turned away. */
  refusals: number;
}

interface Peer extends Standing {
  readonly socket: RelaySocket;
  readonly room: Room;
  readonly asStranger: Source;
  /** Undefined until it sends a card. */
  outbox: Outbox | undefined;
  /** The room's refusals at its last probe. */
  refusals: number;
  /** Undefined until it is claimed. */
  name: string | undefined;
  /** How long its bundles may be. 0 until it asks for them. */
  bundleBytes: number;
  backlogBytes: number;
  /** What this connection has met since its last probe. The response to the next one names it. */
  limit: SoftLimit | undefined;
}

export class Rooms {
  receivedMessages = 0;
  receivedPackets = 0;
  forwarded = 0;
  forwardedBytes = 0;
  readonly #backlog: Backlog;
  readonly #rooms = new Map<string, Room>();
  readonly #turns = new Turns();
  readonly #limits: RelayLimits;
  readonly #refused: RefusalCounts;
  readonly #nowMs: () => number;

  /** `nowMs` is the clock by which lanes measure a line. */
  constructor(limits: RelayLimits, refused: RefusalCounts, nowMs = (): number => performance.now()) {
    this.#nowMs = nowMs;
    this.#limits = limits;
    this.#backlog = new Backlog(limits);
    this.#refused = refused;
  }

  get backlogBytes(): number {
    return this.#backlog.bytes;
  }

  get size(): number {
    return this.#rooms.size;
  }

  /** Returns why a connection cannot enter the room `path`; undefined if it can. */
  refusalAt(path: string): Refusal | undefined {
    if (!ROOM.test(path)) return 'room';
    return !this.#rooms.has(path) && this.size >= this.#limits.rooms ? 'rooms' : undefined;
  }

  /** Serves a connection in the room `path`. `onGone` is called once it has closed, and nothing of it waits for a turn. */
  enter(socket: RelaySocket, path: string, address: string, onGone: () => void): void {
    const seats = this.#limits.connectionsPerRoom;
    const room = this.#rooms.get(path) ?? { path, peers: new Set(), refusals: 0 };
    const self: Peer = {
      socket,
      room,
      address,
      isExtra: freeSeats([...room.peers], seats) < 1,
      asStranger: strangerSource(),
      outbox: undefined,
      refusals: room.refusals,
      name: undefined,
      bundleBytes: 0,
      backlogBytes: 0,
      limit: undefined,
    };
    room.peers.add(self);
    this.#rooms.set(path, room);
    socket.on('close', () => this.#leave(self));
    this.#explainInvalidFrames(socket);
    this.#serve(self, this.#turns.laneOf(address, path), onGone);
    this.#makeWayFor(self);
  }

  #leave(self: Peer): void {
    const { room } = self;
    if (!room.peers.delete(self)) return;
    room.named = undefined;
    if (self.outbox !== undefined) this.#backlog.forget(self.outbox);
    self.outbox = undefined;
    seatExtras([...room.peers], this.#limits.connectionsPerRoom);
    if (room.peers.size === 0) this.#rooms.delete(room.path);
  }

  /** A displaced extra leaves at once, since it could delay its closing. */
  #makeWayFor(self: Peer): void {
    const displaced = displacedBy(self, [...self.room.peers], this.#limits.extrasPerRoom);
    if (displaced === undefined) return;
    if (displaced === self) this.#noteRefusal(self, true);
    refuse(displaced.socket, 'connectionsPerRoom', this.#refused);
    this.#leave(displaced);
  }

  #noteRefusal(self: Peer, hasCard: boolean): void {
    if (hasCard) this.#forward(Uint8Array.of(ROOM_FULL), self);
    self.room.refusals += 1;
  }

  #serve(self: Peer, lane: Lane, onGone: () => void): void {
    const { socket } = self;
    const close = (cause: Refusal): [] => {
      intake.discard();
      refuse(socket, cause, this.#refused);
      return [];
    };
    const limitTime = (limit: 'joinMs' | 'idleMs'): NodeJS.Timeout =>
      setTimeout(() => close(isAdmitted(self) ? limit : 'connectionsPerRoom'), this.#limits[limit]);
    let deadline = limitTime('joinMs');
    socket.on('close', () => clearTimeout(deadline));
    const beginIdleTime = (): void => {
      clearTimeout(deadline);
      if (isOpen(socket)) deadline = limitTime('idleMs');
    };
    const take = (envelope: Buffer): number => {
      this.receivedPackets += 1;
      const name = nameIn(envelope);
      noteHeard(self, self.name === undefined, this.#nowMs);
      if (self.name === undefined) {
        self.name = name;
        self.room.named = undefined;
        if (isAdmitted(self)) beginIdleTime();
      } else if (!isAdmitted(self)) {
        if (this.#admitExtra(envelope, self)) beginIdleTime();
        else close('connectionsPerRoom');
      } else if (name === '') {
        deadline.refresh();
        this.#respondToProbe(envelope, self);
      } else return this.#forwardToName(envelope, name, self);
      return 0;
    };
    const intake = new Intake(socket, lane, this.#limits.bytesPerSecond, {
      split: (message) => envelopesIn(message, self.bundleBytes) ?? close('envelope'),
      take,
      onGone,
      onDebt: () => this.#meet(self, 'bytesPerSecond'),
    });
    socket.on('message', (message, isBinary) => {
      this.receivedMessages += 1;
      // A text is as invalid as a message of zeros.
      intake.add(isBinary ? message : Buffer.alloc(message.length));
    });
    for (const event of ['ping', 'pong'] as const) socket.on(event, () => intake.addControlFrame());
  }

  /** Returns how many connections have the name. */
  #forwardToName(envelope: Buffer, name: string, sender: Peer): number {
    const { room } = sender;
    room.named ??= byName(room.peers, (one) => one.name);
    let copies = 0;
    for (const reader of room.named.get(name) ?? []) {
      if (!meet(sender, reader)) continue;
      if (reader.outbox !== undefined) {
        const source = provenSource(sender, reader) ?? sender.asStranger;
        const limit = this.#backlog.add(reader.outbox, source, envelope, this.#limits.connections);
        if (limit !== undefined) this.#meet(reader, limit);
      } else if (fitsBeforeCard(reader, envelope.length, this.#nowMs)) this.#forward(envelope, reader);
      else this.#meet(reader, 'backlogBytes');
      copies += 1;
    }
    return copies;
  }

  /** Handles what a connection without a seat sends after its name. Returns whether it may stay. */
  #admitExtra(envelope: Buffer, self: Peer): boolean {
    const card = decodeCard(envelope);
    if (card !== undefined) this.#takeCard(card, self);
    if (isAdmitted(self)) return true;
    this.#noteRefusal(self, card !== undefined);
    return false;
  }

  #takeCard(card: Card, self: Peer): void {
    const { room } = self;
    if (!room.peers.has(self)) return;
    const claim = takeCard(self, card, room.path);
    if (claim !== undefined && isSigned(claim)) {
      self.source = claim.source;
      seatExtras([...room.peers], this.#limits.connectionsPerRoom);
      this.#makeWayFor(self);
    }
    if (self.outbox !== undefined || !isAdmitted(self) || !isOpen(self.socket)) return;
    this.#grantBundles(self);
    self.outbox = new Outbox((message) => this.#forward(message, self), this.#nowMs);
  }

  #grantBundles(self: Peer): void {
    // So no bundle can hold a packet that would be too long alone.
    self.bundleBytes = Math.min(BUNDLE_BYTES_MAX, ENVELOPE_BYTES_MAX + this.#limits.packetBytes);
    this.#forward(encodeBundleGrant(self.bundleBytes), self);
  }

  #respondToProbe(probe: Buffer, self: Peer): void {
    const { outbox } = self;
    if (outbox !== undefined && this.#backlog.onProbe(outbox, probe.subarray(HEADER_BYTES))) return;
    const card = decodeCard(probe);
    if (card !== undefined) this.#takeCard(card, self);
    else if (bytesEqual(probe, BUNDLE_REQUEST)) this.#grantBundles(self);
    else this.#returnProbe(probe, self);
  }

  #returnProbe(probe: Buffer, self: Peer): void {
    if (self.outbox !== undefined && self.refusals < self.room.refusals)
      this.#forward(Uint8Array.of(ROOM_FULL), self);
    self.refusals = self.room.refusals;
    const limit = probe.length === HEADER_BYTES ? self.limit : undefined;
    self.limit = undefined;
    this.#forward(limit === undefined ? probe : Buffer.concat([probe, Buffer.from(limit)]), self);
  }

  /** Sends a message unless the reader is slow or closing. Once the relay as a whole is full, only readers without a backlog get one. */
  #forward(message: Uint8Array, reader: Peer): void {
    if (!isOpen(reader.socket)) return;
    const { isFull } = this.#backlog;
    if (reader.backlogBytes > (isFull ? 0 : this.#limits.backlogBytes)) {
      this.#meet(reader, isFull ? 'allBacklogBytes' : 'backlogBytes');
      return;
    }
    const { socket } = reader;
    let cost = 0;
    this.forwarded += 1;
    this.forwardedBytes += message.length;
    // A message that has to wait is copied, or it would keep alive the whole buffer in which it arrived.
    socket.send(socket.bufferedAmount > 0 ? new Uint8Array(message) : message, () => {
      this.#backlog.bytes -= cost;
      reader.backlogBytes -= cost;
    });
    // The callback comes only after this turn, in which many senders may write to a reader that keeps up.
    if (socket.bufferedAmount === 0) return;
    cost = message.length + OVERHEAD_BYTES;
    this.#backlog.bytes += cost;
    reader.backlogBytes += cost;
  }

  #meet(peer: Peer, limit: SoftLimit): void {
    this.#refused[limit] += 1;
    peer.limit = limit;
  }

  /** ws closes a connection with a long, fragmented or invalid message by itself, before it reports that, and gives no reason. */
  #explainInvalidFrames(socket: RelaySocket): void {
    const close = socket.close.bind(socket);
    socket.close = (code, reason) => {
      if (code === undefined || reason !== undefined) close(code, reason);
      else if (code === REFUSALS.packetBytes[0]) refuse(socket, 'packetBytes', this.#refused);
      else if (code === REFUSALS.fragments[0]) refuse(socket, 'fragments', this.#refused);
      else {
        this.#refused.envelope += 1;
        close(code, 'a WebSocket frame is invalid');
      }
    };
  }
}

/** A weak key harms only those who list it, so the costly test for one is left out. */
function isSigned({ publicKey, statement, signature }: Claim): boolean {
  const key = { kty: 'OKP', crv: 'Ed25519', x: Buffer.from(publicKey).toString('base64url') };
  try {
    return verify(null, statement, createPublicKey({ key, format: 'jwk' }), signature);
  } catch {
    return false;
  }
}

function isOpen(socket: RelaySocket): boolean {
  return socket.readyState === socket.OPEN;
}

/** Returns the envelopes of a message; undefined if any part of it is invalid. */
function envelopesIn(message: Buffer, bundleBytesMax: number): Buffer[] | undefined {
  if (isEnvelope(message)) return [message];
  // The views of a Buffer are Buffers.
  const parts =
    message.length <= bundleBytesMax ? (decodeBundle(message) as Buffer[] | undefined) : undefined;
  return parts?.every(isEnvelope) === true ? parts : undefined;
}

function isEnvelope(message: Buffer): boolean {
  const length = message[1] ?? 0;
  return message[0] === VERSION && length <= NAME_BYTES_MAX && HEADER_BYTES + length <= message.length;
}

function nameIn(envelope: Buffer): string {
  return envelope.toString('latin1', HEADER_BYTES, HEADER_BYTES + (envelope[1] ?? 0));
}
