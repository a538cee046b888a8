import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import { type ByteString, textOf, utf8Of } from '../../../proof/trie/byte-string.ts';
import { damagedState, foreignState } from '../../../proof/trie/errors.ts';
import type { Table } from '../../../proof/trie/records.ts';

/** The version of the records of a stored state. */
const FORMAT = 1;

/** The name of the record that identifies the owner of the state. The trie never uses this name. */
export const LABEL = 'o';

/** Identifies the machine and the cluster that a stored state belongs to. */
export interface Label {
  readonly machine: string;
  readonly owner: string;
}

/** Returns the record of a label. */
export function labelRecord({ machine, owner }: Label): ByteString {
  return utf8Of(JSON.stringify({ format: FORMAT, machine, owner }));
}

/** Refuses a state of another format and, if `wanted` is given, of another machine or owner. @throws QuorumcastError */
export function checkLabel(table: Table, wanted: Label | undefined): void {
  const record = table.get(LABEL);
  if (record === undefined) throw damagedState(table.place, 'its owner label is missing');
  const found: Label & { readonly format: number } = JSON.parse(textOf(record));
  if (found.format !== FORMAT) {
    throw new QuorumcastError(
      'ERR_DATA_DIR',
      `the state in ${table.place} has format ${found.format}, and this release reads format ${FORMAT}`,
      { hint: 'run the release that wrote it, or a later one' },
    );
  }
  if (wanted === undefined || (found.machine === wanted.machine && found.owner === wanted.owner)) return;
  const describe = ({ machine, owner }: Label): string => `the machine "${machine}" of ${owner}`;
  throw foreignState(table.place, describe(found), describe(wanted));
}
