// Reads the message log at startup, and tells a torn write from corruption.
//
// A log is a series of segment files. Each holds groups of records, and each group ends in a commit record that extends
// a hash chain. Only complete groups are replayed. An incomplete group is tolerated only at the very end of the log,
// where a crash can leave one. Any other damage is an error: a member that has forgotten a vote could contradict
// itself.
//
// This module modifies no file (`open-log.ts` removes a torn tail), and reads each segment into memory whole.
import { join } from 'node:path';
import { AssertionError } from '../../base/assert.ts';
import { bytesEqual, toHex } from '../../base/bytes.ts';
import type { Committee, NodeId } from '../../base/committee/committee.ts';
import { UsageError } from '../../base/quorumcast-error.ts';
import { pruned } from '../../node/log/agreement-index.ts';
import type { LogIndex } from '../../node/log/log-index.ts';
import type { LogSummary } from '../../node/log/log-summary.ts';
import type { StoreRecord } from '../../node/log/store.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { chainOn, checksumBytes } from './commit-group.ts';
import { DISK, type Disk } from './disk.ts';
import { decodeSummary, encodeSummary } from './log-summary.ts';
import {
  bodyOffset,
  checksumAt,
  decodeBody,
  LONG_PAYLOAD_BYTES,
  RECORD_KIND,
  type RecordBuffer,
  type RecordFormat,
  readHead,
} from './record.ts';
import type { SegmentInfo } from './retention.ts';
import {
  corrupt,
  decodeHeader,
  FORMAT_VERSIONS,
  HEADER_BYTES,
  type LogIdentity,
  listSegments,
  recordFormat,
  type SegmentHeader,
  segmentName,
} from './segment.ts';
import { agreementBytesIn } from './topics.ts';

/** The expected owner of a log. */
export interface Owner {
  readonly cluster: Uint8Array;
  readonly committee: Committee;
  readonly self: NodeId;
}

/** Where the log continues. */
export interface LogEnd {
  readonly identity: LogIdentity;
  /** The segments, oldest first. `bytes` is not meaningful for the last one. */
  readonly segments: readonly SegmentInfo[];
  readonly nextSequence: number;
  readonly chain: Uint8Array;
  /** Whether the log ends with an empty group of records, which proves that everything before it was durable. */
  readonly sealed: boolean;
  /** The summary of the last segment, if that was read and has one. */
  readonly summary?: LogSummary | undefined;
}

/** The result of reading a log. */
export interface Recovered extends LogEnd {
  /** All bytes of the last segment. */
  readonly last: Buffer;
  /** The offset in `last` at which the last complete group ends. */
  readonly end: number;
  /** Whether a group that was never finished follows `end`. */
  readonly torn: boolean;
}

/** A record, and where it is in its segment. */
interface Found {
  readonly record: StoreRecord;
  readonly offset: number;
  readonly length: number;
}

interface Group {
  readonly records: readonly Found[];
  readonly end: number;
  readonly chain: Uint8Array;
}

/**
 * The reason why a group could not be read. `impossible` means that no crash can cause it, so it is corruption even at
 * the end of the log.
 */
interface Damage {
  readonly offset: number;
  readonly what: string;
  readonly impossible: boolean;
}

/** A segment being read. */
interface Source extends RecordBuffer {
  readonly path: string;
  readonly header: SegmentHeader;
  readonly format: RecordFormat;
  /** The summary of the log before this segment; undefined if the log starts here with the empty state. */
  readonly summary: LogSummary | undefined;
  /** The offset of the segment's first record. */
  readonly start: number;
}

/**
 * Replays a log's segments, in order, into `logIndex`. `read` returns a file's bytes. Modifies no file.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT or ERR_DATA_DIR, with the file and the byte.
 */
export async function recover(
  dir: string,
  names: readonly string[],
  owner: Owner,
  logIndex: LogIndex,
  read: (path: string) => Promise<Buffer>,
): Promise<Recovered> {
  const paths = names.map((name) => join(dir, name));
  let source = await load(paths[0] ?? '', owner, read);
  const { logId, cluster, self, members, sentinel, version, firstSequence, chain } = source.header;
  if (firstSequence !== 1 && source.summary === undefined) {
    throw corrupt(source.path, 0, `the log begins at record ${firstSequence}: files are missing`);
  }
  if (source.summary !== undefined) logIndex.begin(source.summary);
  let state: ScanState = { sequence: firstSequence, chain, end: source.start, sealed: true };
  const segments: SegmentInfo[] = [];
  for (const [index, path] of paths.entries()) {
    if (index > 0) {
      const next = await load(path, owner, read);
      checkContinuity(source, next, state);
      checkSummary(next, logIndex);
      source = next;
      state = { ...state, end: source.start };
    }
    const watermark = index === 0 ? { ...logIndex.watermark, firstRow: 0 } : logIndex.watermark;
    const agreementBytes = agreementBytesIn(source.summary);
    segments.push({
      path,
      bytes: source.bytes.length,
      agreementBytes,
      atMs: source.summary?.atMs,
      watermark,
    });
    state = scanGroups(source, state, owner.committee, (found) => {
      if (firstSequence > 1) expectPayload(found.record, logIndex);
      replayRecord(source, index, found, logIndex);
    });
  }
  logIndex.forgetLoose();
  requirePayloads(source, logIndex);
  const torn = checkTail(source, state);
  return {
    identity: { logId, cluster, self, members, sentinel, version },
    segments,
    nextSequence: state.sequence,
    chain: state.chain,
    sealed: state.sealed,
    summary: source.summary,
    end: state.end,
    last: source.bytes,
    torn,
  };
}

/** The position of the scan after the last complete group. */
interface ScanState {
  /** The sequence number of the next record. */
  readonly sequence: number;
  readonly chain: Uint8Array;
  readonly end: number;
  readonly sealed: boolean;
  /** The invalid data that stopped the scan, if any. */
  readonly damage?: Damage;
}

/** Checks the first segment of a log, if there is one. @throws as `recover` if the log belongs to another member */
export async function refuseForeignLog(dir: string, owner: Pick<Owner, 'cluster' | 'self'>): Promise<void> {
  const { segments } = await listSegments(dir, DISK).catch(() => ({ segments: [] }));
  const [first] = segments;
  if (first === undefined) return;
  const path = join(dir, first.name);
  const file = await DISK.openToRead(path);
  try {
    const header = Buffer.alloc(HEADER_BYTES);
    await file.read(header, 0);
    requireOwn(path, header, owner);
  } finally {
    await file.close();
  }
}

/** Reads the identity of the log in a folder; undefined if there is no log, or if its header is invalid. */
export async function identityOfLog(dir: string, disk: Disk): Promise<LogIdentity | undefined> {
  const [first] = (await listSegments(dir, disk).catch(() => undefined))?.segments ?? [];
  const bytes = first && (await disk.read(join(dir, first.name)).catch(() => undefined));
  const header = bytes === undefined ? 'damaged' : decodeHeader(bytes);
  return header === 'damaged' || 'unknownVersion' in header ? undefined : header;
}

/**
 * Returns how many messages were delivered before this log began. Returns undefined if its first segment is gone, or is not
 * valid, which opening the log reports.
 */
export async function deliveredBefore(
  dir: string,
  { cluster, committee }: Omit<Owner, 'self'>,
  disk: Disk,
): Promise<number | undefined> {
  const bytes = await disk.read(join(dir, segmentName(1))).catch(() => undefined);
  if (bytes === undefined) return undefined;
  const header = decodeHeader(bytes);
  if (header === 'damaged' || 'unknownVersion' in header) return undefined;
  if (!header.summarised || !bytesEqual(header.cluster, cluster)) return undefined;
  const withHashes = header.version >= FORMAT_VERSIONS.runningHashes;
  return decodeSummary(bytes, HEADER_BYTES, committee, header.withSkips, withHashes)?.summary.deliveredCount;
}

function requireOwn(path: string, bytes: Buffer, owner: Pick<Owner, 'cluster' | 'self'>): SegmentHeader {
  const header = decodeHeader(bytes);
  if (header === 'damaged') throw corrupt(path, 0, 'its header does not match its checksum');
  if ('unknownVersion' in header) {
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `${path} has format version ${header.unknownVersion}; this program knows versions up to ${FORMAT_VERSIONS.archive}`,
      { hint: 'Run the version of quorumcast that wrote it, or a later one.' },
    );
  }
  if (!bytesEqual(header.cluster, owner.cluster)) {
    const [found, wanted] = [header.cluster, owner.cluster].map((digest) => toHex(digest.subarray(0, 8)));
    throw foreign(path, `cluster ${found}…, not to ${wanted}…`);
  }
  if (header.self !== owner.self) throw foreign(path, `member ${header.self}, not to ${owner.self}`);
  return header;
}

async function load(path: string, owner: Owner, read: (path: string) => Promise<Buffer>): Promise<Source> {
  const bytes = await read(path);
  const header = requireOwn(path, bytes, owner);
  if (!path.endsWith(segmentName(header.firstSequence))) {
    throw corrupt(path, 72, `it begins at record ${header.firstSequence}, which differs from its name`);
  }
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const source = { path, bytes, view, header, format: recordFormat(header) };
  if (!header.summarised) return { ...source, summary: undefined, start: HEADER_BYTES };
  const withHashes = header.version >= FORMAT_VERSIONS.runningHashes;
  const { withSkips, withArchive } = header;
  const found = decodeSummary(bytes, HEADER_BYTES, owner.committee, withSkips, withHashes, withArchive);
  if (found === undefined) throw corrupt(path, HEADER_BYTES, 'its summary does not match its checksum');
  return { ...source, summary: found.summary, start: found.end };
}

/** Checks the summary at the start of a later segment against the state replayed from the earlier segments. */
function checkSummary(next: Source, logIndex: LogIndex): void {
  const { summary, path } = next;
  if (summary === undefined) throw corrupt(path, 8, 'it is a first segment, but another one precedes it');
  // A skip is the point at which a stream resumed after missing messages. Earlier segments may come from a release that
  // did not record skips, so take them from this summary.
  logIndex.learnSkips(summary);
  const found = { ...logIndex.summary(), atMs: summary.atMs };
  // Compare only the newest gaps. Retention drops a gap together with the
  // messages around it, so either side may still list old ones that the other has dropped.
  const gapCount = Math.min(found.gaps.length, summary.gaps.length);
  // The number of remembered idempotency keys depends on the retention setting, which may have changed since the
  // summary was written.
  const keyCount = Math.min(found.keys.length, summary.keys.length);
  // The archive is taken from this summary, since the first one may be that of a release without an archive.
  const { archive, ...stated } = summary;
  const [here, there] = [found, stated].map((one) => {
    const gaps = one.gaps.slice(one.gaps.length - gapCount);
    const keys = one.keys.slice(one.keys.length - keyCount);
    return encodeSummary({ ...one, gaps, keys, agreements: pruned(one.agreements) }, next.header.withSkips);
  });
  if (here === undefined || there === undefined || !bytesEqual(here, there))
    throw corrupt(path, HEADER_BYTES, 'its summary contradicts the segments before it');
  // Take each stream's hash chain from the summary too. Replay cannot continue it from a `hashed` record if the digests
  // that follow that record were in a dropped segment.
  logIndex.learnHashes(summary);
  if (archive !== undefined) logIndex.archive.resume(archive, summary.agreements.settled);
}

/**
 * Checks that a trimmed log contains every payload that is still needed. The trimmer rewrites those before it drops a
 * segment.
 */
function requirePayloads(source: Source, logIndex: LogIndex): void {
  const missing = logIndex.missingPayload();
  if (missing === undefined) return;
  throw corrupt(source.path, HEADER_BYTES, `the payload of ${missing} is in none of the files`);
}

function foreign(path: string, whose: string): QuorumcastError {
  return new QuorumcastError('ERR_DATA_DIR', `${path} belongs to ${whose}`, {
    hint: 'Use the data directory that was made for this member and epoch. Keep this one: only a member that joins or a new cluster takes an empty one.',
  });
}

function checkContinuity(before: Source, next: Source, state: ScanState): void {
  const { header } = next;
  if (!bytesEqual(header.logId, before.header.logId) || header.sentinel !== before.header.sentinel) {
    throw foreign(next.path, `another log than ${before.path}`);
  }
  // A segment is created only after the previous one is fully durable, so any gap between the two is data loss.
  if (header.firstSequence === state.sequence && bytesEqual(header.chain, state.chain)) return;
  const { offset, what } = state.damage ?? { offset: state.end, what: 'it ends' };
  throw corrupt(
    before.path,
    offset,
    `${what}, and the log continues at record ${header.firstSequence} in ${next.path}`,
  );
}

function scanGroups(
  source: Source,
  from: ScanState,
  committee: Committee,
  onRecord: (found: Found) => void,
): ScanState {
  let state = from;
  for (;;) {
    const group = readGroup(source, state, committee);
    if ('what' in group) {
      if (group.impossible) throw corrupt(source.path, group.offset, group.what);
      return { ...state, damage: group };
    }
    for (const found of group.records) onRecord(found);
    state = {
      sequence: state.sequence + group.records.length,
      chain: group.chain,
      end: group.end,
      sealed: group.records.length === 0,
    };
  }
}

function readGroup(source: Source, state: ScanState, committee: Committee): Group | Damage {
  const records: Found[] = [];
  let at = state.end;
  for (;;) {
    const head = readHead(source, at, source.format);
    if (head === undefined) return { offset: at, what: 'there is no valid record', impossible: false };
    const { sequence, place, kind, length } = head;
    if (sequence !== state.sequence + records.length || place !== records.length) {
      const what = `expected record ${state.sequence + records.length}, found ${sequence}`;
      return { offset: at, what, impossible: true };
    }
    const body = source.bytes.subarray(at + bodyOffset(source.format, kind), at + length);
    if (kind === RECORD_KIND.commit || kind === RECORD_KIND.commitOverLong) {
      const chain = chainOn(state.chain, chainInput(source, records, kind, at));
      if (bytesEqual(chain, body)) return { records, end: at + length, chain };
      return { offset: at, what: 'the chain is broken', impossible: true };
    }
    const record = decodeBody(kind, body, committee);
    if (record === undefined)
      return { offset: at, what: `the record of kind ${kind} has an invalid body`, impossible: true };
    records.push({ record, offset: at, length });
    at += length;
  }
}

/** Returns the input to the hash chain for a group whose commit record has this kind and starts at `end`. */
function chainInput(source: Source, records: readonly Found[], kind: number, end: number): Uint8Array[] {
  if (source.format.chainsChecksums)
    return [checksumBytes(records.map(({ offset }) => checksumAt(source, offset)))];
  const parts: Uint8Array[] = [];
  let from = records[0]?.offset ?? end;
  for (const { record, offset, length } of kind === RECORD_KIND.commitOverLong ? records : []) {
    if (record.kind !== 'keep' || record.payload.length < LONG_PAYLOAD_BYTES) continue;
    parts.push(source.bytes.subarray(from, offset + length - record.payload.length));
    from = offset + length;
  }
  return [...parts, source.bytes.subarray(from, end)];
}

/**
 * Registers the payload that a record refers to. The payload may have been stored in a dropped segment before any vote
 * mentioned it, in which case no summary lists it. If it is still needed, it was rewritten later in the log, which
 * `requirePayloads` checks.
 */
function expectPayload(record: StoreRecord, logIndex: LogIndex): void {
  if (record.kind === 'delivered' || (record.kind === 'said' && record.statement !== 'ready'))
    logIndex.expect(record.digest);
}

function replayRecord(source: Source, index: number, found: Found, logIndex: LogIndex): void {
  const { record, offset, length } = found;
  try {
    const isNew = logIndex.apply(record);
    if (record.kind !== 'keep') return;
    const row = logIndex.payloads.row(record.digest);
    const isPlaced = !isNew && logIndex.payloads.location(row).length > 0;
    logIndex.payloads.place(isPlaced ? logIndex.rewritten(record.digest) : row, index, offset, length);
  } catch (error) {
    if (!(error instanceof AssertionError || error instanceof UsageError)) throw error;
    throw corrupt(source.path, offset, error.message);
  }
}

/**
 * Returns whether the log ends in a torn group, which a crash can leave and no sync has confirmed. Such a group may be
 * truncated.
 *
 * A group is written only after the previous one is durable. So if any record of a later group exists, the damaged
 * group had been durable and votes of this member are lost: that is reported as corruption.
 */
function checkTail(source: Source, state: ScanState): boolean {
  const { bytes, path, header } = source;
  if (isZero(bytes, state.end)) return false;
  const sentinel = Buffer.alloc(4);
  sentinel.writeUInt32BE(header.sentinel);
  for (let at = bytes.indexOf(sentinel, state.end); at >= 0; at = bytes.indexOf(sentinel, at + 1)) {
    const head = readHead(source, at, source.format);
    if (head === undefined) continue;
    const groupFirst = head.sequence - head.place;
    // An empty group consumes no sequence number, so the group after it starts with the same number at a later offset.
    const startsLater = groupFirst === state.sequence && head.place === 0 && at > state.end;
    if (groupFirst <= state.sequence && !startsLater) continue;
    const { offset, what } = state.damage ?? { offset: state.end, what: 'there is no valid record' };
    throw corrupt(
      path,
      offset,
      `${what}, and later records, from byte ${at} on, prove that it once was durable`,
    );
  }
  return true;
}

function isZero(bytes: Buffer, from: number): boolean {
  const zeros = Buffer.alloc(65_536);
  for (let at = from; at < bytes.length; at += zeros.length) {
    const part = bytes.subarray(at, at + zeros.length);
    if (!part.equals(zeros.subarray(0, part.length))) return false;
  }
  return true;
}
