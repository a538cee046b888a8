/** The topics that a release without an archive has decided, of which it has left 48 bits each in the files `topics-N`. */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Subject } from '../../protocol/member/agreements/effect.ts';
import { UsedNames, type UsedNamesOptions } from './used-names.ts';

type Place = Pick<UsedNamesOptions, 'files' | 'digest' | 'sha256'>;

/** @throws QuorumcastError ERR_STORAGE_CORRUPT if one of so many files is missing or damaged */
export function openGapTopics(place: Place, fileCount: number): Promise<UsedNames> {
  return UsedNames.open({ ...place, kind: 'topics', fileCount });
}

/**
 * Checks at the upgrade that the last files are not missing. Intact files have three quarters of the topics that the log has
 * `kept`, and still half if a crash has lost the last write. Files that lack a dropped topic end before those.
 * @throws QuorumcastError ERR_STORAGE_CORRUPT
 */
export async function checkGapTopics(
  place: Place,
  fileCount: number,
  kept: readonly Subject[],
): Promise<void> {
  const topics = await openGapTopics(place, fileCount);
  if (kept.filter(({ topic }) => topics.has(topic)).length >= kept.length / 4) return;
  throw new QuorumcastError(
    'ERR_STORAGE_CORRUPT',
    `the file "topics-${fileCount}" in this member's storage is missing`,
  );
}
