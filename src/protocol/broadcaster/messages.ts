// What broadcasters say to each other, and its bytes: `docs/reference/formats/broadcaster.md`.

import type { ByteReader } from '../../base/codec/byte-reader.ts';
import type { ByteWriter } from '../../base/codec/byte-writer.ts';
import type { InstanceMessage, ShardMessage } from '../../base/codec/message.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { asDigest, copyDigest, DIGEST_BYTES, type Digest } from '../../base/crypto/digest.ts';
import { proofHashes } from '../../base/crypto/merkle.ts';
import type { Settings } from './settings.ts';

/** "My base is this instance, and nobody may count on those below `horizon` any more." With `asks`: "One of us lags. Send me your STATUS." */
export interface Status {
  readonly kind: 'status';
  readonly horizon: number;
  /** The highest base that the recipient has reported. If that is beyond its present one, it has restarted. */
  readonly yours: number;
  readonly asks: boolean;
}

/** A request for the span of `count` delivered messages from this instance on: for their bytes, or else for the hash of those. */
export interface Fetch {
  readonly kind: 'fetch';
  readonly count: number;
  readonly wantsBytes: boolean;
}

/** The answers to FETCH, which repeat its instance and `count`. A PIECE has as many of the span's messages as fit. */
export type SpanAnswer =
  | { readonly kind: 'piece'; readonly count: number; readonly bytes: Uint8Array }
  | { readonly kind: 'hash'; readonly count: number; readonly hash: Uint8Array }
  | { readonly kind: 'gone'; readonly count: number };

/** PING, whose instance is its number, and the PONG that repeats that. Their sender is their author. */
export interface Signal {
  readonly kind: 'ping' | 'pong';
}

/** The messages of one reliable broadcast. */
export type InstanceBody = InstanceMessage | ShardMessage;
export type Body = InstanceBody | Status | Fetch | SpanAnswer | Signal;

/** Every message is about one instance of one sender's stream. Its author is known from the link. */
export interface Message {
  readonly sender: NodeId;
  readonly instance: number;
  readonly body: Body;
}

/** The tag of a kind is its place here. */
const KINDS = [
  'initial',
  'echo',
  'ready',
  'done',
  'pull',
  'payload',
  'shard',
  'status',
  'fetch',
  'piece',
  'hash',
  'gone',
  'ping',
  'pong',
] as const;
const HEAD_BYTES = 1 + 1 + 6;
const WORD = 2 ** 32;

export function messageBytes({ body }: Message): number {
  switch (body.kind) {
    case 'echo':
    case 'ready':
    case 'done':
    case 'pull':
      return HEAD_BYTES + DIGEST_BYTES;
    case 'initial':
    case 'payload':
      return HEAD_BYTES + 4 + body.payload.length;
    case 'shard':
      return HEAD_BYTES + DIGEST_BYTES + 4 + body.proof.length + body.shard.length;
    case 'status':
      return HEAD_BYTES + 6 + 6 + 1;
    case 'fetch':
      return HEAD_BYTES + 2 + 1;
    case 'piece':
      return HEAD_BYTES + 2 + 4 + body.bytes.length;
    case 'hash':
      return HEAD_BYTES + 2 + DIGEST_BYTES;
    case 'gone':
      return HEAD_BYTES + 2;
    case 'ping':
    case 'pong':
      return HEAD_BYTES;
  }
}

export function writeMessage(writer: ByteWriter, { sender, instance, body }: Message): ByteWriter {
  writeInstance(writer.u8(KINDS.indexOf(body.kind)).u8(sender), instance);
  switch (body.kind) {
    case 'echo':
    case 'ready':
    case 'done':
    case 'pull':
      return writer.raw(body.digest);
    case 'initial':
    case 'payload':
      return writer.u32(body.payload.length).raw(body.payload);
    case 'shard':
      return writer.raw(body.digest).u32(body.length).raw(body.proof).raw(body.shard);
    case 'status':
      return writeInstance(writeInstance(writer, body.horizon), body.yours).u8(Number(body.asks));
    case 'fetch':
      return writer.u16(body.count).u8(Number(body.wantsBytes));
    case 'piece':
      return writer.u16(body.count).u32(body.bytes.length).raw(body.bytes);
    case 'hash':
      return writer.u16(body.count).raw(body.hash);
    case 'gone':
      return writer.u16(body.count);
    case 'ping':
    case 'pong':
      return writer;
  }
}

function writeInstance(writer: ByteWriter, instance: number): ByteWriter {
  return writer.u16(Math.floor(instance / WORD)).u32(instance >>> 0);
}

/** Returns undefined, or sets the reader's error, unless the next bytes are a valid message. The result does not refer to them. */
export function readMessage(reader: ByteReader, settings: Settings): Message | undefined {
  const kind = KINDS[reader.u8()];
  const sender = settings.committee.ids[reader.u8()];
  const instance = readInstance(reader);
  const body = kind && readBody(reader, kind, settings);
  return body === undefined || sender === undefined ? undefined : { sender, instance, body };
}

function readBody(reader: ByteReader, kind: Body['kind'], settings: Settings): Body | undefined {
  const { payloadBytes, code } = settings;
  switch (kind) {
    case 'echo':
    case 'ready':
    case 'done':
    case 'pull':
      return { kind, digest: readDigest(reader) };
    case 'initial':
    case 'payload':
      return { kind, payload: reader.copy(within(reader, reader.u32(), 0, payloadBytes)) };
    case 'shard': {
      if (code === undefined) return undefined;
      const digest = readDigest(reader);
      const length = within(reader, reader.u32(), 1, payloadBytes);
      const proof = reader.copy(DIGEST_BYTES * proofHashes(code.n));
      return { kind, digest, length, proof, shard: reader.copy(code.shardBytes(length)) };
    }
    case 'status':
      return { kind, horizon: readInstance(reader), yours: readInstance(reader), asks: readFlag(reader) };
    case 'fetch':
      return { kind, count: readCount(reader), wantsBytes: readFlag(reader) };
    case 'piece':
      return { kind, count: readCount(reader), bytes: reader.copy(reader.u32()) };
    case 'hash':
      return { kind, count: readCount(reader), hash: readDigest(reader) };
    case 'gone':
      return { kind, count: readCount(reader) };
    case 'ping':
    case 'pong':
      return { kind };
  }
}

/** Stands in for a digest while the reader has an error. */
const TRUNCATED = /* @__PURE__ */ copyDigest(new Uint8Array(DIGEST_BYTES));
const readDigest = (reader: ByteReader): Digest => asDigest(reader.copy(DIGEST_BYTES)) ?? TRUNCATED;
const readFlag = (reader: ByteReader): boolean => within(reader, reader.u8(), 0, 1) === 1;
const readCount = (reader: ByteReader): number => within(reader, reader.u16(), 1, 0xffff);

function readInstance(reader: ByteReader): number {
  return within(reader, reader.u16() * WORD + reader.u32(), 1, Number.MAX_SAFE_INTEGER);
}

function within(reader: ByteReader, value: number, least: number, most: number): number {
  if (value < least || value > most) reader.fail('out-of-range');
  return value;
}
