import { cursorOf } from '../../src/node/calls/cursors.ts';
import type { JsonOf } from '../../src/server/http/schemas.ts';
import { node, statusOf } from './server.ts';

type Status = JsonOf<'Status'>;

/** A delivered message. It has an `index` where the cluster has one order. */
export type Delivery = JsonOf<'Delivery'> & { readonly index?: number };

/** Messages that were skipped and never come. */
export type Gap = JsonOf<'DeliveryGap'>['gap'];

/** A line of the list of messages. */
export type Line =
  | { readonly kind: 'delivery'; readonly key: string; readonly delivery: Delivery }
  | { readonly kind: 'gap'; readonly key: string; readonly gap: Gap };

/** The last messages of a node. */
export interface Recent {
  /** Newest first. */
  readonly lines: readonly Line[];
  /** The number of the last delivery that was read, or its index; undefined before the first reading. */
  readonly last: number | undefined;
  /** The list has shown or passed over this member's own messages up to this number. */
  readonly ownSeq: number;
}

export const NO_MESSAGES: Recent = { lines: [], last: undefined, ownSeq: 0 };

const LINES_MAX = 200;
/** The list reads at most this many messages at a time. If more have come, it begins anew with the newest. */
const READ_MAX = 50;

/** Adds the messages that have come, by `status`, since `recent` was read. @throws like `ask` */
export async function readOn(recent: Recent, status: Status, signal: AbortSignal): Promise<Recent> {
  const { path, letter, first, end } = sequenceOf(status);
  const earliest = Math.max(0, first - 1, end - READ_MAX);
  // A node without a data directory counts from zero after a restart.
  const continues = recent.last !== undefined && recent.last >= earliest && recent.last <= end;
  const after = continues ? recent.last : earliest;
  const before = continues
    ? recent
    : { ...NO_MESSAGES, ownSeq: recent.last === undefined ? 0 : ownDelivered(status) };
  if (after >= end) return continues ? recent : { ...before, last: end };
  const from = cursorOf(after, letter, status.recoveries);
  const lines = await linesAt(`${path}?from=${from}&limit=${end - after}`, signal);
  const deliveries = lines.flatMap((line) => (line.kind === 'delivery' ? line.delivery : []));
  const own = deliveries.findLast(({ senderName }) => senderName === status.name);
  return {
    lines: [...lines.toReversed(), ...before.lines].slice(0, LINES_MAX),
    last: after + deliveries.length,
    ownSeq: Math.max(before.ownSeq, own?.seq ?? 0),
  };
}

/** The page lists the one order where there is one. */
function sequenceOf({ order, storage, delivered }: Status) {
  return order === undefined
    ? { path: '/v1/deliveries', letter: 'd', first: storage.first, end: delivered }
    : { path: '/v1/ordered', letter: 'o', first: order.first ?? 1, end: order.ordered };
}

function ownDelivered({ streams, id }: Status): number {
  return streams[id]?.delivered ?? 0;
}

async function linesAt(path: string, signal: AbortSignal): Promise<readonly Line[]> {
  try {
    const text = await node().text(path, { signal });
    return text.split('\n').flatMap((line) => (line === '' ? [] : lineOf(line)));
  } catch (error) {
    // The node has dropped them meanwhile. Its next status says where it begins now.
    if (statusOf(error) === 410) return [];
    throw error;
  }
}

function lineOf(json: string): Line {
  const read = JSON.parse(json) as Delivery | { readonly gap: Gap };
  if ('gap' in read)
    return { kind: 'gap', key: `gap ${read.gap.senderName} ${read.gap.from}`, gap: read.gap };
  return { kind: 'delivery', key: read.cursor, delivery: read };
}
