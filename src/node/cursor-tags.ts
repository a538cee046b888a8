/** Derives the tags by which cursors name their group or cluster. A tag must outlast changes of the members, and recoveries. */

import { toHex } from '../base/bytes.ts';
import type { Sha256 } from '../base/crypto/digest.ts';
import { encodeUtf8 } from '../base/utf8.ts';
import type { CursorOwner } from './calls/cursors.ts';
import type { EpochDefinition } from './engine/assemble.ts';

const TAG_BYTES = 4;
/** A record's origin ends in so many digits of the digest with which it began. */
const ORIGIN_DIGITS = 32;

/** Options of `cursorTags`. */
export interface CursorTagsOptions {
  /** The first epoch that this member knows. */
  readonly first: Pick<EpochDefinition, 'digest' | 'name'>;
  readonly present: () => Pick<EpochDefinition, 'record'>;
  /** Whether all members have the same `first`, as in a group. */
  readonly isFixed: boolean;
  readonly sha256: Sha256;
}

/**
 * A record names its cluster. Without one, a cursor of deliveries has this member's first epoch. A cursor of the order must be
 * valid at members that joined later, and they share only the cluster's name.
 */
export function cursorTags({ first, present, isFixed, sha256 }: CursorTagsOptions): CursorOwner['tags'] {
  const tagOf = (digest: Uint8Array): string => toHex(digest.subarray(0, TAG_BYTES));
  const ofMember = tagOf(first.digest);
  const ofOrder = isFixed ? ofMember : tagOf(sha256(encodeUtf8(first.name)));
  return (letter) => {
    const { record } = present();
    const withoutRecord = letter === 'd' ? ofMember : ofOrder;
    if (record === undefined) return [withoutRecord];
    const ofRecord = record.origin.slice(-ORIGIN_DIGITS, 2 * TAG_BYTES - ORIGIN_DIGITS);
    return record.midway ? [ofRecord, withoutRecord] : [ofRecord];
  };
}
