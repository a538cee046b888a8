import { type ConnectOpts, Socket, type SocketConstructorOpts } from 'node:net';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import type { TLSSocket } from 'node:tls';
import { FRAME_KIND, isOfMember, WIRE_VERSION, WIRE_VERSION_MAX } from '../../../base/codec/frame.ts';
import {
  decodeHandshake,
  encodeHandshake,
  type HandshakeMessage,
  type Hello,
} from '../../../base/codec/handshake.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { FrameReader } from '../../../host/transport/frame-reader.ts';
import type { Admission } from '../../../node/engine/peer-logs.ts';
import { TokenBucket } from '../../../node/engine/token-bucket.ts';
import type { ClusterDefinition } from '../membership/definition/definition.ts';
import { endOf } from '../platform/address.ts';
import { judgeClaim, judgeHello, makeHello } from './hello.ts';
import type { FrameReceiver, LinkLimits, LinkTimes, LogPosition } from './options.ts';
import { type DownReason, reasonOfSocketError, rejectReasonOf } from './reasons.ts';
import { SendQueue } from './send-queue.ts';

/** Shared by all connections of one member. */
export interface LinkContext {
  readonly cluster: ClusterDefinition;
  readonly self: NodeId;
  readonly claim: () => LogPosition;
  readonly admit: (peer: NodeId, logId: Uint8Array, position: number) => Admission;
  readonly receiver: FrameReceiver;
  readonly limits: LinkLimits;
  readonly times: LinkTimes;
}

/** How a connection ended. */
export interface Ending {
  readonly reason: DownReason;
  readonly detail: string;
  /** Whether the peer ended it. */
  readonly byPeer: boolean;
}

/** Callbacks to the owner of a connection. */
export interface ConnectionOwner {
  onUp(connection: Connection): void;
  onDrain(connection: Connection): void;
  /** Called when the peer floods this member with pings. Reading from the link pauses for a while. */
  onPings(connection: Connection): void;
  /** Called exactly once, whichever side closed it. */
  onEnd(connection: Connection, ending: Ending): void;
}

/** Whether this member dialled or was dialled. */
export type Role = 'dialler' | 'acceptor';

type State = 'await-hello' | 'await-accept' | 'up' | 'ended';

/**
 * The nonce of a PING is the time in ticks of 10 microseconds, so the PONG that echoes it gives the round trip time
 * without any stored state.
 */
const NONCE_TICKS_PER_MS = 100;
const NONCE_SPAN = 0x1_0000_0000;
const RTT_MAX_MS = 60_000;
/** Allowed pings and pongs per second; four times as many in a burst. Correct members send one of each. */
const PINGS_PER_SECOND = 64;
/** Slowest rate at which a long frame may arrive. */
const FRAME_BYTES_PER_MS_MIN = 131;

/** One authenticated TLS connection to `peer`: hello, accept, frames, pings, end. `docs/clusters/formats/links.md` describes it. */
export class Connection {
  readonly peer: NodeId;
  readonly role: Role;
  readonly address: string;
  sentBytes = 0;
  sentFrames = 0;
  receivedBytes = 0;
  receivedFrames = 0;
  /** The highest wire version that both ends support. */
  wireVersion = WIRE_VERSION;
  readonly #socket: TLSSocket;
  readonly #context: LinkContext;
  readonly #owner: ConnectionOwner;
  readonly #reader = new FrameReader();
  readonly #sendQueue: SendQueue;
  #state: State = 'await-hello';
  #logId: Uint8Array = new Uint8Array(0);
  /**
   * Whether the connection is scheduled to close in a later turn of the event loop. Closing is deferred because the
   * owner may be in the middle of a call.
   */
  #isEndScheduled = false;
  /** Whether the connection's owner has paused reading. */
  #paused = false;
  /** Whether reading is paused because of too many pings. */
  #isThrottled = false;
  readonly #pings = new TokenBucket(PINGS_PER_SECOND);
  #aboveDrain = false;
  readonly #startedAt: number;
  #heardAt: number;
  #pingedAt: number;
  /** Smoothed round trip, milliseconds. */
  #rttMs: number | undefined;
  /** When the oldest unanswered ping was sent. */
  #unansweredSince: number | undefined;
  /**
   * Whether this member paused reading or was stalled since the last ping. The round trip time then says nothing about
   * the peer.
   */
  #wasStalled = false;
  #frameStartedAt: number | undefined;

  /** Takes ownership of the socket. The peer has already proved its key. */
  constructor(socket: TLSSocket, peer: NodeId, role: Role, context: LinkContext, owner: ConnectionOwner) {
    this.peer = peer;
    this.role = role;
    this.address = endOf(socket);
    this.#socket = socket;
    this.#context = context;
    this.#owner = owner;
    this.#startedAt = performance.now();
    this.#heardAt = this.#startedAt;
    this.#pingedAt = this.#startedAt;
    this.#sendQueue = new SendQueue(
      { write: (bytes, done) => socket.write(bytes, done), end: () => socket.end() },
      context.limits.frameBytesMax,
      () => this.#onWritten(),
    );
    socket.setNoDelay(true);
    readSocket(socket, (bytes) => this.#onData(bytes));
    socket.on('error', (error) => {
      const { reason, detail } = reasonOfSocketError(error);
      this.#end({ reason: reason === 'timeout' ? 'socket-error' : reason, detail, byPeer: false });
    });
    socket.on('end', () => this.#end({ reason: 'ended', detail: '', byPeer: false }));
    socket.on('close', () => {
      this.#sendQueue.close();
      this.#end({ reason: 'ended', detail: '', byPeer: false });
    });
    if (role === 'dialler') this.#sendControl(makeHello(context.cluster, context.self, context.claim()));
  }

  get up(): boolean {
    return this.#state === 'up' && !this.#isEndScheduled;
  }

  /** Bytes that the system has not accepted yet. */
  get queuedBytes(): number {
    return this.#sendQueue.queuedBytes;
  }

  /** Length of the frame that is being received; 0 if none is. */
  get partialBytes(): number {
    return this.#reader.partialBytes;
  }

  /**
   * Queues complete frames without copying them. Returns false if the link is not up, or if the send queue would
   * overflow. An overflow closes the connection in a later turn of the event loop.
   */
  send(frames: Uint8Array, count: number): boolean {
    if (!this.up) return false;
    const before = this.#sendQueue.queuedBytes;
    if (before + frames.length > this.#context.limits.queuedBytesMax) {
      this.endSoon('queue-overflow', `${before} bytes were waiting`);
      return false;
    }
    this.#sendQueue.push(frames);
    if (this.#sendQueue.queuedBytes >= this.#context.limits.drainBytes) this.#aboveDrain = true;
    this.sentBytes += frames.length;
    this.sentFrames += count;
    return true;
  }

  #onWritten(): void {
    if (!this.#aboveDrain || this.#sendQueue.queuedBytes >= this.#context.limits.drainBytes) return;
    this.#aboveDrain = false;
    if (this.up) this.#owner.onDrain(this);
  }

  /**
   * Like `end`, but in a later turn of the event loop, so that no callback runs now. From here on nothing is sent or
   * received.
   */
  endSoon(reason: DownReason, detail: string): void {
    this.#isEndScheduled = true;
    setImmediate(() => this.end(reason, detail));
  }

  /**
   * Pauses or resumes reading. While it is paused, the system's buffers fill, and then the peer's queue. Deadlines are
   * suspended, since the peer is not to blame.
   */
  pause(paused: boolean): void {
    if (this.#state !== 'up' || this.#paused === paused) return;
    this.#paused = paused;
    this.#updateReading();
  }

  #updateReading(): void {
    if (this.#paused || this.#isThrottled) {
      this.#ignoreRoundTrip();
      this.#socket.pause();
      return;
    }
    this.#heardAt = performance.now();
    if (this.#frameStartedAt !== undefined) this.#frameStartedAt = this.#heardAt;
    this.#socket.resume();
  }

  #ignoreRoundTrip(): void {
    this.#wasStalled = true;
    this.#unansweredSince = undefined;
  }

  /** Closes the connection and sends the peer the reason if it concerns the peer. Drops queued frames. */
  end(reason: DownReason, detail = ''): void {
    if (this.#state === 'ended') return;
    const told = rejectReasonOf(reason);
    this.#sendQueue.clear();
    if (told === undefined) {
      this.#sendQueue.close();
      this.#socket.destroy();
    } else {
      const said = told === reason ? [detail] : [reason, detail];
      this.#sendControl({
        kind: 'reject',
        reason: told,
        detail: said.filter((text) => text !== '').join(': '),
      });
      this.#linger();
    }
    this.#end({ reason, detail, byPeer: false });
  }

  /** Closes the connection once the queue is empty, or after `timeoutMs`. The peer is informed. */
  finish(timeoutMs: number): void {
    if (this.#state === 'ended') return;
    this.#sendControl({ kind: 'reject', reason: 'shutting-down', detail: '' });
    this.#linger(timeoutMs);
    this.#end({ reason: 'shutting-down', detail: '', byPeer: false });
  }

  /**
   * Round trip, milliseconds: smoothed, or the waiting time of the present ping if that is longer. Undefined before the first
   * answer.
   */
  roundTripMs(now: number): number | undefined {
    const waited = this.#unansweredSince === undefined ? 0 : now - this.#unansweredSince;
    return waited >= this.#context.times.pingMs ? Math.max(waited, this.#rttMs ?? 0) : this.#rttMs;
  }

  /** Closes the socket immediately. */
  destroy(): void {
    this.#sendQueue.close();
    this.#socket.destroy();
  }

  /** Checks deadlines and sends pings. Call it regularly. `now`: `performance.now()`. */
  sweep(now: number): void {
    if (this.#state === 'ended') return;
    if (this.#isThrottled && !this.#pings.isOver(now)) {
      this.#isThrottled = false;
      this.#updateReading();
    }
    const overdue = this.#overdue(now);
    if (overdue !== undefined) this.end(overdue);
    else if (this.#state === 'up' && now - this.#pingedAt >= this.#context.times.pingMs) {
      this.#pingedAt = now;
      this.#wasStalled = this.#paused || this.#isThrottled;
      if (!this.#wasStalled) this.#unansweredSince ??= now;
      this.#sendControl({ kind: 'ping', nonce: nonceAt(now), position: this.#context.claim().position });
    }
  }

  #overdue(now: number): DownReason | undefined {
    const { times } = this.#context;
    if (this.#state !== 'up') return now - this.#startedAt >= times.handshakeMs ? 'timeout' : undefined;
    if (this.#paused || this.#isThrottled) return undefined;
    if (now - this.#heardAt >= times.idleMs) return 'idle';
    const frameMs = times.frameMs + this.#reader.partialBytes / FRAME_BYTES_PER_MS_MIN;
    const startedAt = this.#frameStartedAt;
    return startedAt !== undefined && now - startedAt >= frameMs ? 'frame-timeout' : undefined;
  }

  /** Extends the deadlines by the time for which this process was stalled. */
  extendDeadlines(lostMs: number): void {
    this.#ignoreRoundTrip();
    this.#heardAt += lostMs;
    if (this.#frameStartedAt !== undefined) this.#frameStartedAt += lostMs;
  }

  #onData(chunk: Uint8Array): void {
    if (!this.#isReceiving()) return;
    const now = performance.now();
    this.#heardAt = now;
    this.receivedBytes += chunk.length;
    const before = this.#reader.frames;
    const fault = this.#reader.push(chunk, this.#onFrame);
    const completed = this.#reader.frames - before;
    this.receivedFrames += completed;
    if (fault !== undefined) this.end(fault);
    else if (!this.#reader.partial) this.#frameStartedAt = undefined;
    else if (completed > 0 || this.#frameStartedAt === undefined) this.#frameStartedAt = now;
  }

  /** Returns whether to continue reading. */
  readonly #onFrame = (kind: number, body: Uint8Array): boolean => {
    if (isOfMember(kind)) {
      if (this.#state === 'up') this.#context.receiver.frame(this.peer, body, kind);
      else this.end('out-of-order', 'messages before the link was up');
      return this.#isReceiving();
    }
    const decoded = decodeHandshake(kind, body);
    if (decoded.ok) this.#onHandshake(decoded.value);
    else if (decoded.error === 'unknown-kind') this.end('unknown-kind', `kind ${kind}`);
    else this.end(kind === FRAME_KIND.hello ? 'bad-hello' : 'malformed-frame', decoded.error);
    return this.#isReceiving();
  };

  #isReceiving(): boolean {
    return this.#state !== 'ended' && !this.#isEndScheduled;
  }

  #onHandshake(message: HandshakeMessage): void {
    const up = this.#state === 'up';
    if (message.kind === 'reject') {
      this.#sendQueue.clear();
      this.#sendQueue.finish();
      this.#linger();
      this.#end({ reason: message.reason, detail: message.detail, byPeer: true });
    } else if (message.kind === 'hello' && this.#state === 'await-hello') this.#onHello(message);
    else if (message.kind === 'accept' && this.#state === 'await-accept') this.#setUp();
    else if (up && (message.kind === 'ping' || message.kind === 'pong')) this.#onPingOrPong(message);
    else this.end('out-of-order', `${message.kind} in state ${this.#state}`);
  }

  #onHello(hello: Hello): void {
    const { cluster, self, admit, claim } = this.#context;
    const refusal = judgeHello(hello, cluster, self, this.peer, admit);
    this.#logId = hello.logId;
    this.wireVersion = Math.min(hello.versionMax, WIRE_VERSION_MAX);
    if (refusal !== undefined) {
      this.end(refusal.reason, refusal.detail);
    } else if (this.role === 'acceptor') {
      this.#sendControl(makeHello(cluster, self, claim()));
      this.#state = 'await-accept';
    } else {
      this.#sendControl({ kind: 'accept' });
      this.#setUp();
    }
  }

  #setUp(): void {
    this.#state = 'up';
    this.#reader.frameBytesMax = this.#context.limits.frameBytesMax;
    this.#pingedAt = Number.NEGATIVE_INFINITY;
    this.#owner.onUp(this);
  }

  #onPingOrPong(message: Extract<HandshakeMessage, { readonly kind: 'ping' | 'pong' }>): void {
    // Reading is paused because of a flood of pings. Ignore those that are still in the bytes already received.
    if (this.#isThrottled) return;
    const now = performance.now();
    this.#pings.spend(1, now);
    if (this.#pings.isOver(now)) {
      this.#isThrottled = true;
      this.#updateReading();
      this.#owner.onPings(this);
    } else if (message.kind === 'ping') this.#onPing(message.nonce, message.position);
    else this.#onPong(message.nonce);
  }

  #onPing(nonce: number, position: number): void {
    const { cluster, self, admit } = this.#context;
    const refusal = judgeClaim(cluster, self, this.peer, admit(this.peer, this.#logId, position));
    if (refusal !== undefined) this.end(refusal.reason, refusal.detail);
    else if (this.queuedBytes > this.#context.limits.queuedBytesMax) this.end('queue-overflow');
    else this.#sendControl({ kind: 'pong', nonce });
  }

  #onPong(nonce: number): void {
    if (this.#wasStalled) return;
    const ticks = (nonceAt(performance.now()) - nonce + NONCE_SPAN) % NONCE_SPAN;
    const rttMs = ticks / NONCE_TICKS_PER_MS;
    if (rttMs > RTT_MAX_MS) return;
    const next = performance.now() - rttMs + this.#context.times.pingMs;
    this.#unansweredSince = this.#pingedAt < next ? undefined : next;
    this.#rttMs = this.#rttMs === undefined ? rttMs : this.#rttMs + (rttMs - this.#rttMs) / 8;
  }

  #sendControl(message: HandshakeMessage): void {
    const frame = encodeHandshake(message);
    this.#sendQueue.push(frame);
    this.sentBytes += frame.length;
    this.sentFrames += 1;
  }

  /** Gives the peer time to read the queued bytes before the socket is closed. */
  #linger(timeoutMs = this.#context.times.lingerMs): void {
    this.#socket.resume();
    this.#sendQueue.finish();
    const timer = setTimeout(() => this.destroy(), timeoutMs);
    this.#socket.once('close', () => clearTimeout(timer));
  }

  #end(ending: Ending): void {
    if (this.#state === 'ended') return;
    this.#state = 'ended';
    this.#owner.onEnd(this, ending);
  }
}

function nonceAt(nowMs: number): number {
  return Math.floor(nowMs * NONCE_TICKS_PER_MS) % NONCE_SPAN;
}

/** TLS returns at most one record at a time. */
const READ_BYTES = 16_384;

/** Receives the bytes of one read. */
type OnRead = (length: number, buffer: Uint8Array) => boolean;

/**
 * Passes every piece of input to `onBytes`, which must not keep it: the next piece overwrites the buffer. Otherwise TLS
 * would allocate a buffer for every 16 KiB.
 *
 * Node offers this for outgoing connections (`onread`) but not for accepted ones. Both use the same two internal properties,
 * which are found on a socket that was created with `onread`. If a version of Node has none, pieces come as 'data' events.
 */
export function readSocket(socket: TLSSocket, onBytes: (bytes: Uint8Array) => void): void {
  socket.on('data', onBytes);
  const handle: unknown = Reflect.get(socket, '_handle');
  if (KEYS === undefined || socket.readableLength > 0 || !takesBuffer(handle)) return;
  const buffer = new Uint8Array(READ_BYTES);
  const onRead: OnRead = (length) => {
    onBytes(buffer.subarray(0, length));
    return true;
  };
  Reflect.set(socket, KEYS.buffer, buffer);
  Reflect.set(socket, KEYS.onRead, onRead);
  handle.useUserBuffer(buffer);
}

interface TakesBuffer {
  useUserBuffer(buffer: Uint8Array): void;
}

function takesBuffer(handle: unknown): handle is TakesBuffer {
  return (
    typeof handle === 'object' &&
    handle !== null &&
    'useUserBuffer' in handle &&
    typeof handle.useUserBuffer === 'function'
  );
}

/** The properties of a socket that hold its read buffer and callback; undefined if they cannot be found. */
const KEYS = keysOfReading();

function keysOfReading(): { readonly buffer: symbol; readonly onRead: symbol } | undefined {
  const buffer = new Uint8Array(1);
  const callback: OnRead = () => true;
  const options: SocketConstructorOpts & ConnectOpts = { onread: { buffer, callback } };
  const probe = new Socket(options);
  const keys = Object.getOwnPropertySymbols(probe);
  probe.destroy();
  const keyOf = (value: unknown): symbol | undefined => keys.find((key) => Reflect.get(probe, key) === value);
  const found = { buffer: keyOf(buffer), onRead: keyOf(callback) };
  return found.buffer === undefined || found.onRead === undefined
    ? undefined
    : { buffer: found.buffer, onRead: found.onRead };
}
