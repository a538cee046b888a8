// All that the replaying liar knows of formats: how to take messages out of frames, and how to frame them again.
import { concatBytes } from '../../base/bytes.ts';
import {
  decodeAgreementFrame,
  encodeAgreementFrames,
  type TopicMessage,
} from '../../base/codec/agreement-frame.ts';
import { decodeBatch, unsignedBatch } from '../../base/codec/batch.ts';
import { CHANNEL_BODY_BYTES_MAX, channelFrame, channelMessageIn } from '../../base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../base/codec/frame.ts';
import { decodeMessages, type MessageBounds } from '../../base/codec/frame-cursor.ts';
import { markOf } from '../../base/codec/mark.ts';
import type { MemberMessage } from '../../base/codec/message.ts';
import { beginFrame, FramePacker, frameBytesMax } from '../../base/codec/message-codec.ts';
import type { NodeId } from '../../base/committee/committee.ts';
import { PayloadHasher, SIGNATURE_BYTES, type Sign } from '../../base/crypto/digest.ts';
import { framesIn } from '../../clusters/lab/virtual-ports/links.ts';
import { nativeSha256 } from '../../host/platform/sha256.ts';
import { RESERVED_PREFIX } from '../../node/calls/reserved.ts';
import { batchSigner } from '../../protocol/member/proof.ts';
import { isObject, jsonIn } from './fields.ts';

/** The epoch in which a message travels. */
export interface Epoch extends MessageBounds {
  readonly digest: Uint8Array;
}

/**
 * How a message travels: in a frame of a stream, of an agreement, of a channel or of another kind, as a message or mark
 * in the sender's own stream, as the question or answer of a visit, or as a packet of a group's links.
 */
export type Carrier =
  | 'stream'
  | 'agreement'
  | 'channel'
  | 'frame'
  | 'ordered'
  | 'mark'
  | 'question'
  | 'answer'
  | 'packet';

export interface Envelope {
  readonly carrier: Carrier;
  /** The topic of a channel, or the name of a kind of frame. Otherwise empty. */
  readonly topic: string;
  /** Decoded for the carriers `stream`, `agreement` and `mark`. Otherwise bytes. */
  readonly message: unknown;
  readonly epoch: Epoch;
}

const FRAME_NAMES = new Map<number, string>(Object.entries(FRAME_KIND).map(([name, kind]) => [kind, name]));
/** A byte below this at the beginning of binary data is taken for a version or a tag. */
const TAG_LIMIT = 0x20;

/** Takes the messages out of the frames of one send. */
export function envelopesIn(bytes: Uint8Array, epoch: Epoch): Envelope[] {
  return framesIn(bytes).flatMap(({ kind, body }): Envelope[] => {
    if (kind === FRAME_KIND.channel) {
      const sent = channelMessageIn(body, nativeSha256);
      return sent ? [{ carrier: 'channel', topic: sent.topic, message: sent.body, epoch }] : [];
    }
    if (kind !== FRAME_KIND.messages && kind !== FRAME_KIND.agreement)
      return [{ carrier: 'frame', topic: FRAME_NAMES.get(kind) ?? '', message: body, epoch }];
    const carrier = kind === FRAME_KIND.messages ? 'stream' : 'agreement';
    const read = carrier === 'stream' ? decodeMessages(body, epoch) : decodeAgreementFrame(body, epoch.epoch);
    return read.ok ? read.value.map((message) => ({ carrier, topic: '', message, epoch })) : [];
  });
}

/** The mark or the messages that an INITIAL carries. */
export function contentsOf(envelope: Envelope): Envelope[] {
  const { epoch } = envelope;
  const payload = initialIn(envelope)?.body.payload;
  if (payload === undefined) return [];
  const mark = markOf(payload, epoch.committee.n);
  if (mark !== undefined) return [{ carrier: 'mark', topic: '', message: mark, epoch }];
  const batch = decodeBatch(payload, epoch.limits);
  return batch.ok ? batch.value.map((message) => ({ carrier: 'ordered', topic: '', message, epoch })) : [];
}

type Initial = Extract<MemberMessage, { readonly kind: 'instance' }> & {
  readonly body: { readonly kind: 'initial'; readonly payload: Uint8Array };
};

function initialIn({ carrier, message }: Envelope): Initial | undefined {
  const initial = message as Initial;
  return carrier === 'stream' && initial.body?.kind === 'initial' ? initial : undefined;
}

/** Makes an INITIAL the liar's own, with a valid signature for its instance. Other messages stay as they are. */
export function signedAs(envelope: Envelope, self: NodeId, sign: Sign): Envelope {
  const initial = initialIn(envelope);
  if (initial === undefined || !(initial.body.payload?.length > SIGNATURE_BYTES)) return envelope;
  try {
    const payload = concatBytes(unsignedBatch(initial.body.payload), new Uint8Array(SIGNATURE_BYTES));
    const hasher = new PayloadHasher(nativeSha256, envelope.epoch.digest);
    batchSigner({ self, hasher, sign })?.one(initial.instance, payload);
    return { ...envelope, message: { ...initial, sender: self, body: { kind: 'initial', payload } } };
  } catch {
    // An exchange of fields has left no batch.
    return envelope;
  }
}

/** Frames a message for its epoch. Returns undefined if no valid frame can hold it, since that would only end the link. */
export function frameOf({ carrier, topic, message, epoch }: Envelope): Uint8Array | undefined {
  if (message instanceof Uint8Array) {
    if (carrier === 'channel')
      return message.length > CHANNEL_BODY_BYTES_MAX
        ? undefined
        : channelFrame({ topic, body: message }, nativeSha256);
    if (message.length + FRAME_HEADER_BYTES > frameBytesMax(epoch.limits)) return undefined;
    return beginFrame(FRAME_KIND[topic as keyof typeof FRAME_KIND], message.length)
      .raw(message)
      .take();
  }
  try {
    const packer = new FramePacker(epoch.epoch);
    if (carrier === 'stream') packer.add(message as MemberMessage);
    const frame =
      carrier === 'stream' ? packer.take() : encodeAgreementFrames(epoch.epoch, [message as TopicMessage]);
    return envelopesIn(frame, epoch).length === 1 ? frame : undefined;
  } catch {
    // The encoders assert that fields are in range.
    return undefined;
  }
}

/** Names the way that a message takes. Topics that differ only in a machine's name are one route. */
export function routeOf({ carrier, topic }: Envelope): string {
  return topic === '' ? carrier : `${carrier} ${topic.replace(/\/.*/, '/')}`;
}

/** Names the kind of a message by its route and its look, so that a new kind gets a name of its own. */
export function kindOf(envelope: Envelope): string {
  const { carrier, message } = envelope;
  if (carrier === 'stream') {
    const { kind, body } = message as { readonly kind?: string; readonly body?: { readonly kind?: string } };
    return `stream: ${body?.kind ?? kind}`;
  }
  if (carrier !== 'agreement') return `${routeOf(envelope)}: ${lookOf(message)}`;
  const { form, body } = message as Partial<TopicMessage>;
  return `agreement: ${form} ${body?.[0]}`;
}

/** The look of an object is its keys, and that of binary data is its leading tags. */
function lookOf(message: unknown): string {
  const value = jsonIn(message)?.value ?? message;
  if (isObject(value)) return keysOf(value, 3);
  const bytes = value as Uint8Array;
  if (bytes.length === 0) return 'empty';
  const isReserved = RESERVED_PREFIX.every((byte, at) => bytes[at] === byte);
  const [format = 0, nameBytes = 0] = bytes.subarray(RESERVED_PREFIX.length);
  if (isReserved && format >= TAG_LIMIT) return `reserved ${format}`;
  if (isReserved) return `reserved ${format} ${bytes[RESERVED_PREFIX.length + 2 + nameBytes]}`;
  return (bytes[0] ?? 0) < TAG_LIMIT ? bytes.subarray(0, 2).join(' ') : 'text';
}

function keysOf(object: Readonly<Record<string, unknown>>, depth: number): string {
  const tag = object['kind'] ?? object['ask'];
  if (typeof tag === 'string') return tag;
  if (typeof object['quorumcast'] === 'string') return object['quorumcast'];
  const keys = Object.entries(object).map(([key, value]) =>
    isObject(value) && depth > 1 ? `${key}(${keysOf(value, depth - 1)})` : key,
  );
  return keys.sort().join(' ');
}
