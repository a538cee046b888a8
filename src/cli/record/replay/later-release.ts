// What a replay does with a record that needs a later release: it would compute other outcomes, and accuse correct members.
import { decodeUtf8 } from '../../../base/utf8.ts';
import { markedRevisions, revisionNumbered } from '../../../clusters/machine/executor/model/revision.ts';
import type { Gap } from './plan.ts';

/** Ends the replay of a machine. The message says what the machine needs. */
export class LaterRevisionError extends Error {}

/** Checks a rules file for which the members have voted. @throws LaterRevisionError */
export function requireKnownRevisions(file: Uint8Array): void {
  const unknown = markedRevisions(decodeUtf8(file)).find((number) => revisionNumbered(number) === undefined);
  if (unknown !== undefined)
    throw new LaterRevisionError(`its rules need revision ${unknown} of the machine`);
}

export function laterGap(what: string): Gap {
  return {
    reason: 'engine',
    complaint: `${what}, which this release does not know`,
    hint: 'upgrade quorumcast',
  };
}
