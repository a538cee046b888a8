// A frozen epoch has no links, and so no open port. Members that return together would then wait for each other's answers.
import { within } from '../../../../node/clock.ts';
import type { LinkEvents } from '../../../../node/ports.ts';
import type { ClusterNode } from '../../epochs/internals.ts';
import type { Lookout } from './lookout.ts';

/** Most members complete their order within this time, and open the port of the next epoch anyway. */
const CLOSED_MS = 1_000;

const VISITS_ONLY: LinkEvents = {
  isVisitsOnly: true,
  claim: () => ({ logId: new Uint8Array(0), position: 0 }),
  admit: () => 'ok',
  onUp: () => undefined,
  onDown: () => undefined,
  receiver: { frame: () => undefined },
};

/**
 * Waits for `work`. If that takes long, listens for visits meanwhile, with this member's key and address in the newest epoch. The
 * port is free again when this settles.
 */
export async function answerVisitsDuring(
  work: Promise<void>,
  { ports }: ClusterNode,
  lookout: Pick<Lookout, 'newest'>,
): Promise<void> {
  const done = work.then(() => true);
  if (await within(ports.clock, done, CLOSED_MS, false)) return;
  // The work does not need the port. If the error lasts, the start of the next epoch reports it.
  const links = await Promise.resolve()
    .then(() => ports.links.open(lookout.newest, VISITS_ONLY))
    .catch(() => undefined);
  try {
    await work;
  } finally {
    await links?.close();
  }
}
