import { assert } from '../../base/assert.ts';
import type { Bit } from '../../base/bit.ts';
import {
  type AgreementForm,
  agreementForm,
  agreementFormNumber,
  TOPIC_BYTES_MAX,
  VALUE_BYTES_MAX,
} from '../../base/codec/agreement-frame.ts';
import type { ByteReader } from '../../base/codec/byte-reader.ts';
import { ByteWriter } from '../../base/codec/byte-writer.ts';
import { DIGEST_BYTES } from '../../base/crypto/digest.ts';
import type { LogSummary } from '../../node/log/log-summary.ts';
import type { AgreementMemory } from '../../protocol/member/agreements/agreements.ts';
import type { Subject, TopicValue } from '../../protocol/member/agreements/effect.ts';

/**
 * Encodes the open and decided Byzantine agreements of a log summary, for `readTopics`. Writes nothing for an empty
 * state, unless more data `follows`.
 */
export function writeTopics(writer: ByteWriter, { open, settled }: AgreementMemory, follows = false): void {
  if (open.length + settled.length === 0 && !follows) return;
  writer.u32(open.length);
  for (const { topic, form, stated } of open) {
    writeSubject(writer, topic, form);
    writer.u32(stated.length);
    for (const statement of stated) writer.u16(statement.length).raw(statement);
  }
  writer.u32(settled.length);
  for (const { topic, form, decision } of settled) {
    writeSubject(writer, topic, form);
    const value = valueBytes(decision.value);
    writer.u32(decision.round).u16(value.length).raw(value);
  }
}

/** The bytes that the agreements take of this summary. */
export function agreementBytesIn(summary: LogSummary | undefined): number {
  if (summary === undefined) return 0;
  const writer = new ByteWriter(1_024);
  writeTopics(writer, summary.agreements);
  for (const { topic, form } of summary.archive?.closed ?? []) writeSubject(writer, topic, form);
  return writer.length;
}

/** Decodes the output of `writeTopics` into copies of its bytes. Sets the reader's error if the input is invalid. */
export function readTopics(reader: ByteReader): AgreementMemory {
  if (reader.remaining === 0) return { open: [], settled: [] };
  const open: AgreementMemory['open'][number][] = [];
  const settled: AgreementMemory['settled'][number][] = [];
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) {
    const subject = readSubject(reader);
    const stated: Uint8Array[] = [];
    for (let more = reader.u32(); more > 0 && reader.error === undefined; more -= 1)
      stated.push(new Uint8Array(reader.view(reader.u16())));
    open.push({ ...subject, stated });
  }
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1) {
    const subject = readSubject(reader);
    const round = reader.u32();
    const value = topicValue(subject.form, reader.view(reader.u16()));
    if (value === undefined) reader.fail('out-of-range');
    settled.push({ ...subject, decision: { value: value ?? 0, round } });
  }
  return { open, settled };
}

type StoredArchive = NonNullable<LogSummary['archive']>;

/** Encodes what a log summary says about the archive, for `readArchive`. */
export function writeArchive(writer: ByteWriter, archive: StoredArchive): void {
  const { pages, checksum, hasGap, gapFiles, decided, closed } = archive;
  writer.u32(pages).raw(checksum).u8(Number(hasGap)).u32(gapFiles).u32(decided).u32(closed.length);
  for (const { topic, form } of closed) writeSubject(writer, topic, form);
}

/** Decodes the output of `writeArchive`. Sets the reader's error if the input is invalid. */
export function readArchive(reader: ByteReader): StoredArchive {
  const [pages, checksum] = [reader.u32(), new Uint8Array(reader.view(DIGEST_BYTES))];
  const [gap, gapFiles, decided] = [reader.u8(), reader.u32(), reader.u32()];
  if (gap > 1) reader.fail('not-canonical');
  const closed: Subject[] = [];
  for (let left = reader.u32(); left > 0 && reader.error === undefined; left -= 1)
    closed.push(readSubject(reader));
  return { pages, checksum, hasGap: gap === 1, gapFiles, decided, closed };
}

/** Encodes the decided value of an agreement for the log. A bit becomes one byte. */
export function valueBytes(value: TopicValue): Uint8Array {
  return typeof value === 'number' ? Uint8Array.of(value) : value;
}

/** Reads the output of `valueBytes` for a topic of this form; undefined if it is invalid. A copy. */
export function topicValue(form: AgreementForm, bytes: Uint8Array): TopicValue | undefined {
  if (form === 'value' || form === 'common-value')
    return bytes.length < 1 || bytes.length > VALUE_BYTES_MAX ? undefined : new Uint8Array(bytes);
  const [bit] = bytes;
  if (bytes.length !== 1 || bit === undefined || bit > 1) return undefined;
  const value: Bit = bit === 0 ? 0 : 1;
  return value;
}

function writeSubject(writer: ByteWriter, topic: string, form: AgreementForm): void {
  const bytes = Buffer.from(topic);
  assert(bytes.length <= TOPIC_BYTES_MAX, 'an agreement topic in the log must be within the size limit');
  writer.u8(agreementFormNumber(form)).u8(bytes.length).raw(bytes);
}

function readSubject(reader: ByteReader): Subject {
  const form = agreementForm(reader.u8());
  if (form === undefined) reader.fail('out-of-range');
  return { form: form ?? 'bit', topic: Buffer.from(reader.view(reader.u8())).toString() };
}
