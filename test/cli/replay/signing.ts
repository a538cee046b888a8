import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { nativeCrypto } from '../../../src/host/signatures/signature.ts';
import { cosign, signedCheckpoint } from '../../../src/proof/checkpoint.ts';
import { formatReceipt } from '../../../src/proof/receipt.ts';
import { inclusionPlan, leafHash, makeProof, TreeEdge } from '../../../src/proof/tree.ts';

export function edgeOver(entries): TreeEdge {
  const edge = new TreeEdge(nativeSha256);
  for (const entry of entries) edge.append(leafHash(nativeSha256, entry));
  return edge;
}

/** Lets these members sign an outcome log with any entries. */
export function signedLog(members, origin: string, entries) {
  const head = { origin, ...edgeOver(entries).head() };
  const lines = members.map((member) => ({
    name: member.name,
    publicKey: member.recordKey,
    ...cosign((message) => member.cosign(message), head, 0),
  }));
  const checkpoint = signedCheckpoint(nativeCrypto, head, lines);
  const hashOf = ({ level, index }) => edgeOver(entries.slice(index << level, (index + 1) << level)).root();
  return {
    receiptAt(leaf: number): string {
      const proof = makeProof(nativeSha256, inclusionPlan(leaf, entries.length), hashOf);
      return formatReceipt({ entry: entries[leaf], leaf, proof, checkpoint });
    },
  };
}
