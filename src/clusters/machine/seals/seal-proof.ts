// How a single member proves that f+1 members have confirmed a seal. See
// src/clusters/machine/replica/README.md#one-holder-is-enough.

import { fromBase64, toBase64 } from '../../../base/base64.ts';
import type { Signal } from '../../../base/signal.ts';
import { encodeUtf8 } from '../../../base/utf8.ts';
import type { Node } from '../../../node/node.ts';
import { verifyCosignature } from '../../../proof/checkpoint.ts';
import { encodeSealEntry } from '../../../proof/outcome.ts';
import { leafHash, TreeEdge, type TreeHead } from '../../../proof/tree.ts';
import type { MachineMessages } from '../executor/outgoing.ts';
import { OFFERS_MAX, type ProvenOffer, type SealOffer } from '../messaging/peer-messages.ts';
import { epochOfIndex, recordedRuns } from '../messaging/recorded-order.ts';
import { outcomeOrigin } from '../outcomes/outcome-log.ts';
import { rootOf } from './seal-store.ts';

/**
 * The most seals that one note (an ordered message that confirms them) lists: a member's current offers, and the one
 * older seal that it keeps.
 */
const NOTED_MAX = OFFERS_MAX + 1;

/** Returns the canonical text of an offered seal, without any extra fields that a peer has added. */
export function offerText({ base, index, root, version, now, size, edge }: SealOffer): string {
  return JSON.stringify({ base, index, root, version, now, size, edge });
}

/** The digest by which members refer to an offered seal when they confirm it in the order. */
export function offerDigest(node: Node, offer: SealOffer): string {
  return toBase64(node.ports.platform.sha256(encodeUtf8(offerText(offer))));
}

/**
 * Parses a note (an ordered message between replicas), and returns the digests of the seals that it confirms; empty for
 * any other kind of note.
 */
export function sealsIn(note: string): readonly unknown[] {
  try {
    const { seals } = JSON.parse(note);
    return Array.isArray(seals) && seals.length <= NOTED_MAX ? seals : [];
  } catch {
    return [];
  }
}

/**
 * Returns the head of the outcome log after the seal's entry, which is what members cosign. The head commits to every
 * field of the offer except `base`. Returns undefined if the fields cannot belong to a seal.
 */
export function headOf(node: Node, offer: SealOffer): TreeHead | undefined {
  const { sha256 } = node.ports.platform;
  const bytes = fromBase64(offer.edge);
  const edge = bytes && TreeEdge.fromBytes(sha256, offer.size, bytes);
  // The entry has four bytes for the version, so a larger number would be encoded like a smaller one.
  if (edge === undefined || offer.version >= 2 ** 32) return undefined;
  edge.append(leafHash(sha256, encodeSealEntry({ ...offer, root: rootOf(offer) })));
  return edge.head();
}

/** Whether this index of the total order belongs to the present epoch. */
export function isInPresentEpoch(node: Node, index: number): boolean {
  const isInLog = index >= (node.readers.order?.store.log.first ?? 1);
  const epoch = isInLog ? node.epochAt(index).epoch : epochOfIndex(node, index)?.members.number;
  return epoch === node.current.definition.epoch;
}

/**
 * Checks an untrusted proof that f+1 members have confirmed a seal. False may also mean that this
 * member cannot read that part of the record yet.
 *
 * The proof has either signatures or notes (confirmations in the total order). Signatures count only during their
 * epoch, since retired keys may have leaked. Notes stay valid, because nobody can add one to an epoch that has ended.
 */
export async function isProven(
  { node, machine, messages }: { node: Node; machine: string; messages: MachineMessages },
  proven: ProvenOffer,
  signal: Signal,
): Promise<boolean> {
  const { offer } = proven;
  // Accept only a seal whose later messages are all in the record, since they may have to be fetched from there.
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
  // Reject a proof from before a recovery from a backup: only the state that the recovered definition names and its
  // successors are valid.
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
