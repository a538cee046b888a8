/**
 * Decides whether a weaker list needs only consent, or the fingerprint too.
 *
 * Invariant: a list is *certified* only if an accepted list has signed it, or a certified unanimous one, which takes this person's own
 * key. Liars may be a quorum of any other.
 */

import type { Invitation } from '../invitation.ts';
import type { Consent } from './checks.ts';
import { listIdOf, type Sitting, seatOf, thresholdsAt } from './sitting.ts';
import type { Certified, TableStore } from './table-store.ts';

type Stored = Pick<TableStore, 'record' | 'kept' | 'seatedAt' | 'latestChange'>;

/** What a member stores with `next`, which its current list has signed, if its person must confirm that. */
export function certifiedAfter(invitation: Invitation, store: Stored, next: Sitting): Certified | undefined {
  const { record, seatedAt, latestChange } = store;
  if (seatedAt === undefined || latestChange === undefined) return undefined;
  const listId = listIdOf(invitation, next);
  if (record.isConfirmed) return { listId, acceptedNumber: latestChange.number };
  const certified = certifiedAt(invitation, store);
  const isPassedOn = !next.isChange || thresholdsAt(seatedAt).isUnanimous;
  return certified && isPassedOn ? { ...certified, listId } : undefined;
}

/** Undefined unless the stored list is certified, and waits for this person's answer. */
export function consentAt(invitation: Invitation, store: Stored): Consent | undefined {
  const number = certifiedAt(invitation, store)?.acceptedNumber;
  const accepted = store.kept.find(({ sitting }) => sitting.number === number)?.sitting;
  if (accepted === undefined || store.seatedAt === undefined) return undefined;
  const { isUnanimous, liars } = thresholdsAt(accepted);
  return {
    gone: namesOnlyIn(accepted, store.seatedAt),
    come: namesOnlyIn(store.seatedAt, accepted),
    wasUnanimous: isUnanimous,
    liarsBefore: liars,
  };
}

/** A page without short codes leaves the stored value as it is, so that counts only for the list that it names. */
function certifiedAt(invitation: Invitation, { record, seatedAt }: Stored): Certified | undefined {
  if (record.isConfirmed || seatedAt === undefined) return undefined;
  return record.certified?.listId === listIdOf(invitation, seatedAt) ? record.certified : undefined;
}

function namesOnlyIn(one: Sitting, other: Sitting): string[] {
  return one.seats.filter(({ publicKey }) => seatOf(other, publicKey) === undefined).map(({ name }) => name);
}
