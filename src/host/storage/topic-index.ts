/**
 * Looks up the topics of a group's archive on the disk, so that they take no memory. The files of decisions stay the original: if
 * all files of the index are missing, a start builds it again.
 */

import { toHex } from '../../base/bytes.ts';
import { AGREEMENT_FORMS, type AgreementForm } from '../../base/codec/agreement-frame.ts';
import type { PageIndex } from '../../node/log/decision-archive.ts';
import { formIn, topicKeysIn } from '../../node/log/decision-rows.ts';
import type { DroppedKeys } from './dropped-keys.ts';

export const TOPIC_INDEX = 'decided';

/** The `seq` of a topic is the number of its page, counted from 1. */
export function topicIndexIn(runs: DroppedKeys): PageIndex {
  const nameOf = (form: AgreementForm, key: Uint8Array): string => `${form} ${toHex(key)}`;
  return {
    get pages() {
      return runs.lastSeq;
    },
    formsOf: (key) => AGREEMENT_FORMS.filter((form) => runs.find(nameOf(form, key)) !== undefined),
    add(rows) {
      const use = { seq: runs.lastSeq + 1 };
      return runs.add(topicKeysIn(rows).map((key, at) => [nameOf(formIn(rows, at), key), use]));
    },
  };
}
