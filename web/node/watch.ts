import { pause } from '../../src/clusters/client/requests/pause.ts';
import type { JsonOf } from '../../src/clusters/server/http/schemas.ts';
import { NO_MESSAGES, type Recent, readOn } from './recent.ts';
import { LONG_ANSWER_MS, read, statusOf } from './server.ts';

/** What the node says of itself. */
export interface Knowledge {
  readonly status: JsonOf<'Status'>;
  readonly peers: JsonOf<'Peers'>['peers'];
  readonly evidence: JsonOf<'Evidence'>['evidence'];
  readonly consumers: JsonOf<'Consumers'>['consumers'];
  readonly epochs: JsonOf<'Epochs'>;
  readonly proposals: JsonOf<'Proposals'>;
  readonly samples: JsonOf<'Samples'>;
}

/** Whether the node answers the page. `locked`: it asks for a token that the page does not have. */
export type Link = 'connecting' | 'live' | 'lost' | 'locked';

/** All that the page shows. */
export interface Shown {
  readonly link: Link;
  readonly knowledge: Knowledge | undefined;
  readonly recent: Recent;
}

export const NOTHING: Shown = { link: 'connecting', knowledge: undefined, recent: NO_MESSAGES };

const EVERY_MS = 1_000;
/** A stopped process and a dead link refuse nothing, so only a deadline shows that the node is gone. */
const ANSWER_MS = 5_000;

/**
 * Asks the node every second, while the tab is visible, until the signal. The page keeps no stream open: a browser has six
 * connections to a node for all tabs together, and a busy node delivers more than a page could draw.
 */
export async function watch(show: (shown: Shown) => void, signal: AbortSignal): Promise<void> {
  let shown = NOTHING;
  let isReading = false;
  const update = (change: Partial<Shown>): void => {
    shown = { ...shown, ...change };
    if (!signal.aborted) show(shown);
  };
  const within = (ms: number): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(ms)]);
  const readMessages = async (status: Knowledge['status']): Promise<void> => {
    isReading = true;
    // After a failure the next turn reads the same messages again, and tells if the node is gone.
    const recent = await readOn(shown.recent, status, within(LONG_ANSWER_MS)).catch(() => shown.recent);
    isReading = false;
    if (recent !== shown.recent) update({ recent });
  };
  while (!signal.aborted && shown.link !== 'locked') {
    if (!document.hidden) {
      try {
        const knowledge = await knowledgeOf(within(ANSWER_MS));
        update({ link: 'live', knowledge });
        if (!isReading) void readMessages(knowledge.status);
      } catch (error) {
        update({ link: statusOf(error) === 401 ? 'locked' : 'lost' });
      }
    }
    await pause(EVERY_MS, signal);
  }
}

async function knowledgeOf(signal: AbortSignal): Promise<Knowledge> {
  const [status, { peers }, { evidence }, { consumers }, epochs, proposals, samples] = await Promise.all([
    read('/v1/status', signal),
    read('/v1/peers', signal),
    read('/v1/evidence', signal),
    read('/v1/consumers', signal),
    read('/v1/epochs', signal),
    read('/v1/proposals', signal),
    read('/v1/samples', signal),
  ]);
  return { status, peers, evidence, consumers, epochs, proposals, samples };
}
