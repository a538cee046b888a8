// Restores a member of a recovered epoch from the backup that the recovery was made from (its source):
// src/clusters/member/epochs/README.md, "Recovery".

import { toBase64 } from '../../../base/base64.ts';
import { bytesEqual, fromHex } from '../../../base/bytes.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';
import { verifyBytes } from '../../../host/signatures/signature.ts';
import { canonicalDocument } from '../../../proof/definition.ts';
import { ProofError } from '../../../proof/error.ts';
import { handoverSigners, parseHandover } from '../../../proof/handover.ts';
import { RecordReader } from '../../../proof/reader.ts';
import type { Recovery } from '../../../proof/recovery.ts';
import { parseClusterDefinition } from '../../host/membership/definition/definition.ts';
import { ownerOfStates } from '../../machine/seals/seal-store.ts';
import type { EpochDirectory } from '../epochs/epoch-directory.ts';
import { chainIn } from '../sync/record-sync.ts';
import type { Backup, BackupState } from './backup.ts';
import { type RestoreOptions, restoreBackup, restoreState } from './restore.ts';

/**
 * After a disaster recovery: restores from the backup the record and the machine states that the new definition lists
 * and this member lacks. Returns the names of the machines whose state was restored. It is safe to call after a start
 * without the backup, and to repeat after a crash.
 * @throws ProofError if the recovery was not made from this backup; QuorumcastError
 */
export async function restoreFromSource(
  backup: Backup,
  recovered: Recovery,
  {
    directory,
    isEmpty,
    ...options
  }: RestoreOptions & { readonly directory: EpochDirectory; readonly isEmpty: boolean },
): Promise<string[]> {
  const { size, root, ordered } = recovered;
  const { previous, name } = options.definition;
  const last = backup.links.findIndex(
    ({ definition }) => previous && bytesEqual(parseClusterDefinition(definition, '').digest, previous),
  );
  if (last < 0 || backup.end.size < size || !bytesEqual(await backup.reader.rootAt(size), root))
    throw new ProofError(
      'other-record',
      `it ends at index ${backup.end.index}, and lacks the record up to index ${ordered} that was recovered`,
    );
  await storeChain(backup.links.slice(0, last + 1), directory);
  // Copy the record only into an empty directory, and only if the backup ends where the recovery does. Otherwise the
  // running member fills the gaps of its record from the same folder.
  if (isEmpty && [backup.end.size, backup.checkpoint.size].includes(size)) {
    const reader = new RecordReader({ sha256: nativeSha256, fetch: backup.fetch, tree: recovered });
    await restoreBackup({ ...backup, reader, end: { size, root, index: ordered }, states: [] }, options);
  }
  const taken: string[] = [];
  for (const state of backup.states.filter((each) => isNamed(each, recovered))) {
    const store = await options.storage.openState(state.machine, { owner: ownerOfStates(name) });
    const hasState = store.meta !== '' && !store.partial;
    await store.close();
    if (hasState) continue;
    await restoreState(backup, state, options);
    taken.push(state.machine);
  }
  return taken;
}

/**
 * Whether the definition of the disaster recovery lists exactly this state. The state's metadata is stored with it, so
 * every field must match what the members have signed.
 */
function isNamed({ machine, index, root, log, seal }: BackupState, { machines }: Recovery): boolean {
  const found = { name: machine, index, root: toBase64(fromHex(root) as Uint8Array), log, seal };
  return machines.some((named) => canonicalDocument(named) === canonicalDocument(found));
}

/**
 * Stores the backup's cluster definitions and handovers. Only valid
 * signatures are kept, because peers blame a member that passes on an invalid one. A handover needs f+1 signatures, as
 * it does when it comes from peers.
 */
async function storeChain(links: Backup['links'], directory: EpochDirectory): Promise<void> {
  const chain = chainIn(directory, directory.host, undefined);
  for (const [at, link] of links.entries()) {
    const definition = parseClusterDefinition(link.definition, '');
    chain.addDefinition(definition);
    const text = links[at - 1]?.handover;
    const handover = text === undefined ? undefined : parseHandover(text);
    if (handover === undefined || !bytesEqual(handover.next, definition.digest)) continue;
    // With `newKeys`, the handover is signed by a quorum of the previous epoch. `checkedLinks` has already verified
    // those signatures and removed all others.
    if (definition.newKeys !== undefined) {
      chain.addHandover(definition, handover);
      continue;
    }
    const signers = handoverSigners(verifyBytes, handover, definition.members);
    if (signers.length < definition.committee.quorums.adopt) continue;
    chain.addSignatures(
      definition,
      handover,
      new Map([...handover.signatures].filter(([name]) => signers.includes(name))),
    );
  }
  await chain.save();
}
