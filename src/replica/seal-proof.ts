// How one member shows that f+1 members have stated a seal: docs/protocols/state.md, "One holder is enough".
import { encodeUtf8, fromBase64, type Signal, toBase64 } from '../base/index.ts';
import { encodeSealEntry, leafHash, TreeEdge, type TreeHead, verifyCosignature } from '../proof/index.ts';
import type { Node } from '../runtime/index.ts';
import type { MachineMessages } from './machine/index.ts';
import { outcomeOrigin } from './outcome-log.ts';
import { OFFERS_MAX, type ProvenOffer, type SealOffer } from './peer-messages.ts';
import { epochOfIndex, recordedRuns } from './recorded-order.ts';
import { rootOf } from './seal-store.ts';

/** A note names a member's offers and the seal that it keeps. */
const NOTED_MAX = OFFERS_MAX + 1;

/** The same text for equal offers, whatever other fields a peer has added. */
export function offerText({ base, index, root, version, now, size, edge }: SealOffer): string {
  return JSON.stringify({ base, index, root, version, now, size, edge });
}

/** Stands for an offer in a note. */
export function offerDigest(node: Node, offer: SealOffer): string {
  return toBase64(node.ports.platform.sha256(encodeUtf8(offerText(offer))));
}

/** The digests of the seals that a note states; none if it is another note. */
export function sealsIn(note: string): readonly unknown[] {
  try {
    const { seals } = JSON.parse(note);
    return Array.isArray(seals) && seals.length <= NOTED_MAX ? seals : [];
  } catch {
    return [];
  }
}

/** The outcome log with the seal's entry, which members cosign. It binds every field but `base`; undefined if no seal has these. */
export function headOf(node: Node, offer: SealOffer): TreeHead | undefined {
  const { sha256 } = node.ports.platform;
  const bytes = fromBase64(offer.edge);
  const edge = bytes && TreeEdge.fromBytes(sha256, offer.size, bytes);
  // The entry has four bytes for the version, so a larger one would pass for another.
  if (edge === undefined || offer.version >= 2 ** 32) return undefined;
  edge.append(leafHash(sha256, encodeSealEntry({ ...offer, root: rootOf(offer) })));
  return edge.head();
}

/** Whether the present members have ordered this index. */
export function isInPresentEpoch(node: Node, index: number): boolean {
  const isInLog = index >= (node.readers.order?.store.log.first ?? 1);
  const epoch = isInLog ? node.epochAt(index).epoch : epochOfIndex(node, index)?.members.number;
  return epoch === node.current.definition.epoch;
}

/**
 * Checks an untrusted proof. False may also mean that this member cannot read that part of the record yet. Signatures count only
 * while their epoch lasts, since keys that are retired may be in anybody's hands. Nobody can add a note to an epoch that is over.
 */
export async function isProven(
  { node, machine, messages }: { node: Node; machine: string; messages: MachineMessages },
  proven: ProvenOffer,
  signal: Signal,
): Promise<boolean> {
  const { offer } = proven;
  // The messages after the seal may have to come from the record.
  const isRecorded = offer.index + 1 >= (node.record?.firstIndex ?? Number.POSITIVE_INFINITY);
  if (!isRecorded || headOf(node, offer) === undefined) return false;
  return 'notes' in proven ? isNoted(node, messages, proven, signal) : isSigned(node, machine, proven);
}

function isSigned(
  node: Node,
  machine: string,
  { offer, signatures }: Extract<ProvenOffer, { signatures: unknown }>,
): boolean {
  const { record, committee } = node.current.definition;
  const head = headOf(node, offer);
  if (record === undefined || head === undefined || !isInPresentEpoch(node, offer.index)) return false;
  const checkpoint = { origin: outcomeOrigin(record.origin, machine, offer.base), ...head };
  const signers = new Set<number>();
  for (const [id, time, text] of signatures.slice(0, committee.f + 1)) {
    const [key, signature] = [record.keys[id], fromBase64(text)];
    if (key === undefined || signature === undefined) return false;
    if (!verifyCosignature(node.ports.platform.crypto, key, checkpoint, { time, signature })) return false;
    signers.add(id);
  }
  return signers.size > committee.f;
}

async function isNoted(
  node: Node,
  messages: MachineMessages,
  { offer, epoch, notes }: Extract<ProvenOffer, { notes: unknown }>,
  signal: Signal,
): Promise<boolean> {
  // After a recovery only the state that its definition names counts, and what has come of that.
  if (node.chain().some(({ definition }) => definition.recovered && definition.epoch > epoch)) return false;
  const digest = offerDigest(node, offer);
  const senders = new Set<string>();
  for (const index of notes) {
    const [run] = await recordedRuns(node, index, index, signal);
    const note = run?.payloads[0] && messages.noteIn(run.payloads[0]);
    if (run?.epoch.number !== epoch || senders.has(run.from) || !sealsIn(note ?? '').includes(digest))
      return false;
    if (senders.add(run.from).size > run.epoch.f) return true;
  }
  return false;
}
