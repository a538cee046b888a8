/**
 * Splits this member's frames into the messages that have a short form, and ordinary frames for the others. The engine passes
 * most frames to all links in a row, so the links share this work.
 */

import { readU32 } from '../../../base/codec/byte-reader.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND, WIRE_VERSION } from '../../../base/codec/frame.ts';
import { decodeMessages, type MessageBounds } from '../../../base/codec/frame-cursor.ts';
import type { MemberMessage } from '../../../base/codec/message.ts';
import { FramePacker } from '../../../base/codec/message-codec.ts';
import type { NodeId } from '../../../base/committee/committee.ts';
import { copyDigest, type Digest } from '../../../base/crypto/digest.ts';
import { type Marks, numbersOf } from './marks.ts';
import { EXPANDED_BYTES_MAX, type Numbers } from './records.ts';

/** A message that has a short form. */
export interface Item {
  readonly kind: 'echo' | 'ready' | 'mark' | 'status' | 'resync';
  readonly message: MemberMessage;
  readonly sender: number;
  readonly instance: number;
  /** Only of a vote. */
  readonly digest: Digest | undefined;
  /** For a vote those of its mark, and empty if no such mark is known. */
  readonly numbers: Numbers;
  /** The last difference that a writer has computed, since most links need the same. */
  difference: { readonly from: Numbers; readonly bytes: Uint8Array } | undefined;
}

export class Splitter {
  readonly #bounds: MessageBounds;
  readonly #marks: Marks;
  readonly #self: NodeId;
  readonly #packer: FramePacker;
  #last: { readonly frame: Uint8Array; readonly parts: readonly (Item | Uint8Array)[] } | undefined;

  constructor(bounds: MessageBounds, marks: Marks, self: NodeId) {
    this.#bounds = bounds;
    this.#marks = marks;
    this.#self = self;
    this.#packer = new FramePacker(bounds.epoch);
  }

  /** Keeps the order of the messages. Anything but one short, valid frame of messages stays as it is. */
  split(frame: Uint8Array): readonly (Item | Uint8Array)[] {
    const isMessages = frame[4] === WIRE_VERSION && frame[5] === FRAME_KIND.messages;
    if (!isMessages || frame.length > EXPANDED_BYTES_MAX || readU32(frame, 0) + 4 !== frame.length)
      return [frame];
    if (this.#last?.frame !== frame) this.#last = { frame, parts: this.#partsOf(frame) };
    return this.#last.parts;
  }

  #partsOf(frame: Uint8Array): (Item | Uint8Array)[] {
    const messages = decodeMessages(frame, this.#bounds, FRAME_HEADER_BYTES);
    if (!messages.ok) return [frame];
    const packer = this.#packer;
    const parts: (Item | Uint8Array)[] = [];
    for (const message of messages.value) {
      const item = this.#itemOf(message);
      if (item === undefined) packer.add(message);
      else if (packer.length > 0) parts.push(packer.take(), item);
      else parts.push(item);
    }
    if (packer.length > 0) parts.push(packer.take());
    return parts;
  }

  #itemOf(message: MemberMessage): Item | undefined {
    const { sender, instance } = message.kind === 'status' ? { sender: 0, instance: 0 } : message;
    const item = (kind: Item['kind'], numbers: Numbers = [], digest?: Digest): Item => {
      return { kind, message, sender, instance, digest, numbers, difference: undefined };
    };
    if (message.kind === 'status') return item(message.resync ? 'resync' : 'status', message.bases);
    const { body } = message;
    if (body.kind === 'echo' || body.kind === 'ready') {
      const mark = this.#marks.heard(sender, instance, body.digest);
      return item(body.kind, mark?.numbers, mark?.digest ?? copyDigest(body.digest));
    }
    if (body.kind !== 'initial' || sender !== this.#self) return undefined;
    const numbers = numbersOf(body.payload, this.#bounds.committee.n);
    return numbers && item('mark', this.#marks.hear(sender, instance, numbers).numbers);
  }
}
