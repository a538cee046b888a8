import { commandsIn, isHousekeeping } from '../../src/clusters/machine/executor/describe.ts';
import type { JsonOf } from '../../src/clusters/server/http/schemas.ts';
import { cursorOf } from '../../src/node/calls/cursors.ts';
import type { CommandMessage } from './outcomes.ts';
import { node, statusOf } from './server.ts';

type Status = JsonOf<'Status'>;

/** A delivered message. It has an `index` where the cluster has one order. */
export type Delivery = JsonOf<'Delivery'> & { readonly index?: number };

/** Messages that were skipped and never come. */
export type Gap = JsonOf<'DeliveryGap'>['gap'];

/** A line of the list of messages. `housekeeping` is what state machines send for their own purposes. */
export type Line =
  | {
      readonly kind: 'delivery' | 'housekeeping';
      readonly key: string;
      readonly delivery: Delivery;
      readonly commands?: CommandMessage;
    }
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
/** The first reading looks this far back for `FIRST_LINES` messages that are not housekeeping. */
const SEARCH_MAX = 500;
const FIRST_LINES = 10;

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
  const read = (from: number, to: number): Promise<readonly Line[]> =>
    linesAt(`${path}?from=${cursorOf(from, letter, status.recoveries)}&limit=${to - from}`, signal);
  const lines = await read(after, end);
  const all = [...lines.toReversed(), ...before.lines];
  const oldest = recent.last === undefined ? Math.max(0, first - 1, end - SEARCH_MAX) : after;
  for (let to = after; to > oldest && all.filter(isOrdinary).length < FIRST_LINES; to -= READ_MAX)
    all.push(...(await read(Math.max(oldest, to - READ_MAX), to)).toReversed());
  // Housekeeping never pushes other messages out of the list.
  const kept = new Set([...all.slice(0, LINES_MAX), ...all.filter(isOrdinary).slice(0, LINES_MAX)]);
  const deliveries = lines.flatMap((line) => (line.kind === 'gap' ? [] : line.delivery));
  const own = deliveries.findLast(({ senderName }) => senderName === status.name);
  return {
    lines: [...kept],
    last: after + deliveries.length,
    ownSeq: Math.max(before.ownSeq, own?.seq ?? 0),
  };
}

export function isOrdinary({ kind }: Line): boolean {
  return kind !== 'housekeeping';
}

export function bytesOf(base64: string): Uint8Array {
  return Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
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
  const mayBe = read.text === undefined || read.text.startsWith('{"machine"');
  const payload = mayBe ? bytesOf(read.base64) : undefined;
  const line = { key: read.cursor, delivery: read };
  const list = payload && commandsIn(payload);
  if (list === undefined || read.index === undefined)
    return { ...line, kind: payload && isHousekeeping(payload) ? 'housekeeping' : 'delivery' };
  const commands = { machine: list.machine, index: read.index, count: list.commands.length };
  return { ...line, kind: 'delivery', commands };
}
