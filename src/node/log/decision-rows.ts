/**
 * The rows of an archive, one for each agreement that has ended, and a hash table over them. Memory and file have the same bytes:
 * see `docs/reference/formats/log.md#files-of-decisions`.
 *
 * Limits: a row takes 40 bytes, and 8 to 16 more in the table.
 */

import { assert } from '../../base/assert.ts';
import { bytesEqual, bytesEqualAt, concatBytes } from '../../base/bytes.ts';
import { type AgreementForm, agreementForm, agreementFormNumber } from '../../base/codec/agreement-frame.ts';
import { DIGEST_BYTES, type Sha256 } from '../../base/crypto/digest.ts';
import { encodeUtf8 } from '../../base/utf8.ts';
import { isValue, SETTLED_TOPICS_MAX } from '../../protocol/member/agreements/agreements.ts';
import type { Subject, TopicDecision } from '../../protocol/member/agreements/effect.ts';

/** Rows come in full pages. A log's summary has as many decisions, and so all that are in no page yet. */
export const PAGE_ROWS = SETTLED_TOPICS_MAX;
const ROW_BYTES = 40;
export const PAGE_BYTES = PAGE_ROWS * ROW_BYTES;
/** The offsets of the fields after the key. */
const [FORM, HAS_DECISION, BIT_OR_LENGTH, ROUND] = [32, 33, 34, 36];

/** An agreement that has ended. */
export interface Ended extends Subject {
  readonly decision?: TopicDecision;
}

export interface Page {
  readonly rows: Uint8Array;
  /** The values of the rows in their order, each after its checksum. */
  readonly values: Uint8Array;
}

export interface Row {
  readonly page: number;
  /** Its index in the page. */
  readonly index: number;
  readonly form: AgreementForm;
  readonly hasDecision: boolean;
  readonly bitOrLength: number;
  readonly round: number;
}

export function topicKey(sha256: Sha256, topic: string): Uint8Array {
  return sha256(encodeUtf8(topic));
}

export function encodePage(sha256: Sha256, ended: readonly Ended[]): Page {
  assert(ended.length === PAGE_ROWS, 'a page must be full');
  const rows = new Uint8Array(PAGE_BYTES);
  const view = viewOf(rows);
  const values: Uint8Array[] = [];
  for (const [index, { topic, form, decision }] of ended.entries()) {
    const [at, key] = [index * ROW_BYTES, topicKey(sha256, topic)];
    rows.set(key, at);
    view.setUint8(at + FORM, agreementFormNumber(form));
    if (decision === undefined) continue;
    const { value, round } = decision;
    view.setUint8(at + HAS_DECISION, 1);
    view.setUint16(at + BIT_OR_LENGTH, typeof value === 'number' ? value : value.length);
    view.setUint32(at + ROUND, round);
    if (typeof value !== 'number') values.push(sha256(key, value), value);
  }
  return { rows, values: concatBytes(...values) };
}

/** The `topicKey` of each row of a page. */
export function topicKeysIn(rows: Uint8Array): Uint8Array[] {
  return Array.from({ length: PAGE_ROWS }, (_, at) => rows.subarray(at * ROW_BYTES, at * ROW_BYTES + FORM));
}

/** The form of the row with this index in a page. */
export function formIn(rows: Uint8Array, index: number): AgreementForm {
  return formAt(rows, index * ROW_BYTES);
}

/** The bytes that the first `count` rows of a page have among its values. */
export function valueBytesOf(rows: Uint8Array, count = PAGE_ROWS): number {
  const view = viewOf(rows);
  let bytes = 0;
  for (let at = 0; at < count * ROW_BYTES; at += ROW_BYTES) bytes += storedBytesAt(rows, view, at);
  return bytes;
}

/** Whether these bytes are a value of the topic with this key, after its checksum. */
export function isIntactValue(sha256: Sha256, key: Uint8Array, stored: Uint8Array): boolean {
  return bytesEqual(stored.subarray(0, DIGEST_BYTES), sha256(key, stored.subarray(DIGEST_BYTES)));
}

/** The position of a page's first value that does not match its checksum; undefined if all do. */
export function damagedValueAt(sha256: Sha256, { rows, values }: Page): number | undefined {
  const view = viewOf(rows);
  for (let [at, position] = [0, 0]; at < PAGE_BYTES; at += ROW_BYTES) {
    const length = storedBytesAt(rows, view, at);
    const [key, stored] = [rows.subarray(at, at + FORM), values.subarray(position, position + length)];
    if (length > 0 && !isIntactValue(sha256, key, stored)) return position;
    position += length;
  }
  return undefined;
}

function storedBytesAt(rows: Uint8Array, view: DataView, at: number): number {
  const hasValue = rows[at + HAS_DECISION] === 1 && isValue(formAt(rows, at));
  return hasValue ? DIGEST_BYTES + view.getUint16(at + BIT_OR_LENGTH) : 0;
}

export class DecisionRows {
  readonly pages: Uint8Array[] = [];
  readonly #salt: number;
  /** The number of a row plus one, or 0. At most half full. */
  #slots = new Uint32Array(0);

  /** `salt` is a secret odd number, so that nobody can choose topics that crowd one part of the table. */
  constructor(salt: number) {
    this.#salt = salt;
  }

  add(pages: readonly Uint8Array[]): void {
    let first = this.pages.length;
    for (const page of pages) this.pages.push(page);
    const needed = 2 * this.pages.length * PAGE_ROWS;
    if (needed > this.#slots.length) {
      this.#slots = new Uint32Array(2 ** Math.ceil(Math.log2(needed)));
      first = 0;
    }
    for (let page = first; page < this.pages.length; page += 1) this.#enter(page);
  }

  /** The rows with this key, newest first. */
  find(key: Uint8Array): readonly Row[] {
    const found: Row[] = [];
    for (let slot = this.#slotOf(viewOf(key), 0); (this.#slots[slot] ?? 0) !== 0; slot = this.#after(slot)) {
      const number = (this.#slots[slot] ?? 0) - 1;
      const [page, index] = [Math.floor(number / PAGE_ROWS), number % PAGE_ROWS];
      const [rows, at] = [this.rowsOf(page), index * ROW_BYTES];
      if (!bytesEqualAt(key, rows, at)) continue;
      const view = viewOf(rows);
      const [bitOrLength, round] = [view.getUint16(at + BIT_OR_LENGTH), view.getUint32(at + ROUND)];
      const hasDecision = rows[at + HAS_DECISION] === 1;
      found.unshift({ page, index, form: formAt(rows, at), hasDecision, bitOrLength, round });
    }
    return found;
  }

  rowsOf(page: number): Uint8Array {
    const rows = this.pages[page];
    assert(rows !== undefined, 'a row must be in a page');
    return rows;
  }

  #enter(page: number): void {
    const view = viewOf(this.rowsOf(page));
    for (let index = 0; index < PAGE_ROWS; index += 1) {
      let slot = this.#slotOf(view, index * ROW_BYTES);
      while (this.#slots[slot] !== 0) slot = this.#after(slot);
      this.#slots[slot] = page * PAGE_ROWS + index + 1;
    }
  }

  #slotOf(view: DataView, at: number): number {
    const mixed = Math.imul(view.getInt32(at) ^ Math.imul(view.getInt32(at + 4), this.#salt), this.#salt);
    return mixed >>> (Math.clz32(this.#slots.length) + 1);
  }

  #after(slot: number): number {
    return (slot + 1) & (this.#slots.length - 1);
  }
}

function formAt(rows: Uint8Array, at: number): AgreementForm {
  const form = agreementForm(rows[at + FORM] ?? 0);
  assert(form !== undefined, 'a row whose checksum is right must have a known form');
  return form;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
