import { parseBytes, parseDurationMs } from '../../../base/text.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import type { StoreNotice } from '../../../host/storage/open-log.ts';
import { DECISIONS_BYTES, exemptSegments, storeRetention } from '../../../host/storage/retention.ts';
import { KNOWN_SEGMENTS } from '../../../host/storage/trimmer.ts';
import { nameOf } from '../../../node/calls/deliveries.ts';
import type { StorageNotices } from '../../../node/ports.ts';
import type { Logger, NodeOptions, RetentionLimits } from './api.ts';
import { RETENTION_DEFAULT } from './defaults.ts';

/**
 * The permitted range of each retention limit. Even the minimum size is far more than peers can still need for the
 * broadcast instances that are open.
 */
export const RETENTION_RANGE: Readonly<Record<keyof RetentionLimits, readonly [number, number]>> = {
  bytes: [8_388_608, 2 ** 50],
  messages: [1, 2 ** 50],
  ageSeconds: [60, 2 ** 40],
  laggardBytes: [0, 2 ** 50],
};

/**
 * Fills in defaults for the retention limits that are not given.
 * @throws QuorumcastError ERR_CONFIG for values out of range
 */
export function retentionOf(given: NodeOptions['retention'] = {}): RetentionLimits {
  const limits = { ...RETENTION_DEFAULT };
  for (const name of Object.keys(RETENTION_RANGE) as (keyof RetentionLimits)[]) {
    const [least, most] = RETENTION_RANGE[name];
    const written = given[name] ?? RETENTION_DEFAULT[name];
    const value = typeof written === 'string' ? retentionIn(name, written) : written;
    const isInRange = Number.isSafeInteger(value) && value >= least && value <= most;
    if (!isInRange && value !== Number.POSITIVE_INFINITY)
      throw new QuorumcastError(
        'ERR_CONFIG',
        `\`retention.${name}\` must be an integer from ${least} to ${most}, not ${String(written)}`,
      );
    limits[name] = value;
  }
  // Converts `Infinity` into the largest permitted value, so that results computed from it are finite.
  const atMost = (name: 'bytes' | 'laggardBytes'): number => Math.min(limits[name], RETENTION_RANGE[name][1]);
  return { ...limits, bytes: atMost('bytes'), laggardBytes: atMost('laggardBytes') };
}

/** Reads a limit that is written as in the settings of `quorumcast run`; NaN if it is invalid. */
function retentionIn(name: keyof RetentionLimits, text: string): number {
  if (name === 'messages') return Number.NaN;
  if (name === 'ageSeconds') return (parseDurationMs(text) ?? Number.NaN) / 1_000;
  return name === 'bytes' && text === 'all' ? Number.POSITIVE_INFINITY : (parseBytes(text) ?? Number.NaN);
}

/** Whether the log has no size limit. */
export function keepsAll({ bytes }: RetentionLimits): boolean {
  return bytes === RETENTION_RANGE.bytes[1];
}

/**
 * Upper bound for the bytes of the log. It adds the retained messages, the messages held back by slow consumers, the
 * newest segment with its largest group commit (twice, because it briefly exists twice at each start), the records
 * that are appended again because they are still needed, and the decisions that each of these segments repeats.
 */
export function diskBoundBytes(limits: RetentionLimits, turnBytesMax: number, openBytesMax: number): number {
  const { retention, segmentBytes } = storeRetention(limits);
  const decisions = (exemptSegments(retention, segmentBytes) + 2) * DECISIONS_BYTES;
  return limits.bytes + limits.laggardBytes + 2 * (segmentBytes + turnBytesMax) + openBytesMax + decisions;
}

/**
 * Upper bound for the memory of the log's index, which also covers the most recently dropped segments. The index needs
 * at most 210 bytes for every 300 bytes of log.
 */
export function indexBoundBytes(limits: RetentionLimits): number {
  const dropped = KNOWN_SEGMENTS * storeRetention(limits).segmentBytes;
  return Math.ceil((limits.bytes + limits.laggardBytes + dropped) * 0.7);
}

/** Forwards a notice from the store to its node, or to the logger. */
export function passNotice(
  notice: StoreNotice,
  { slow, lost, warn, dropped }: StorageNotices,
  logger: Logger | undefined,
): void {
  switch (notice.kind) {
    case 'tail-cut':
      logger?.warn('storage.notice', { notice });
      return;
    case 'directory-removed':
      warn({
        code: 'data-dir-removed',
        message: `the data directory ${notice.dir} was removed: nothing that this member accepts is durable`,
        hint:
          'it works until it stops, and cannot come back in this epoch: broadcast through other members, and have it given up ' +
          '(docs/clusters/guides/operations.md, "A member lost its disk")',
      });
      return;
    case 'held-back':
      warn({
        code: 'log-held-back',
        message: `the log has ${Math.ceil(notice.bytes / 1_048_576)} MiB, more than retention allows, and its oldest file is still needed`,
        hint:
          '`quorumcast status` shows members that are missing or blocked in the order: bring back the former, and change to an ' +
          'epoch without the latter before the disk is full',
      });
      return;
    case 'not-removed':
      logger?.warn('storage.not-removed', { reason: notice.reason });
      return;
    case 'dropped':
      logger?.info('storage.dropped', { upTo: notice.upTo, segments: notice.segments, bytes: notice.bytes });
      dropped(notice.upTo);
      return;
    case 'epochs-dropped':
      logger?.info('epoch.dropped', { through: notice.epoch, upTo: notice.upTo, bytes: notice.bytes });
      dropped(notice.upTo);
      return;
    case 'consumer-holds-back':
      slow({ consumer: nameOf(notice.consumer), lag: notice.lag });
      return;
    case 'consumer-passed-over':
      lost({ consumer: nameOf(notice.consumer), lost: notice.lost });
  }
}
