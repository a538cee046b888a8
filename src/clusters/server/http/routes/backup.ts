import { fromHex } from '../../../../base/bytes.ts';
import { PIECE_BYTES_MAX } from '../../../../proof/trie/piece.ts';
import { takeSnapshot } from '../../../machine/api/take-snapshot.ts';
import type { Replica } from '../../../machine/replica/replica.ts';
import { snapshotPiece } from '../../../machine/seals/snapshot.ts';
import { FILE_TOPICS } from '../../../member/backup/topics.ts';
import { isLack } from '../../../member/sync/record-download.ts';
import { optional, required, whole } from '../fields.ts';
import { MACHINE, statusOf, TIMEOUT, within } from '../machine-access.ts';
import { type Api, jsonResponse, respond, route } from '../route.ts';
import { absent, bytesAnswer, bytesResponse, recordOf } from './record.ts';

/** The extra time allowed for getting the receipt, after the wait for a seal. */
const RECEIPT_MS = 10_000;

const snapshot = route({
  method: 'GET',
  path: '/v1/machines/{machine}/snapshot',
  operationId: 'getSnapshot',
  summary: 'The state that a backup should copy',
  description: 'Waits for a seal that a quorum has signed. After the timeout it answers without `receipt`.',
  parameters: { path: { machine: MACHINE }, query: { timeout: TIMEOUT } },
  answers: {
    200: jsonResponse('Snapshot', 'Its pieces can be read while requests are at most 30 seconds apart'),
  },
  problems: [404, 504],
  handle: (call) => {
    const replica = replicaOf(call.api, call.path.machine);
    const { timeout } = call.query;
    return within(call, timeout + RECEIPT_MS, async (signal) =>
      respond('Snapshot', await takeSnapshot(replica, timeout, signal)),
    );
  },
});

const piece = route({
  method: 'GET',
  path: '/v1/machines/{machine}/pieces/{root}',
  operationId: 'getPiece',
  summary: 'A part of a snapshot: the keys under one path, or the hashes of further parts',
  parameters: {
    path: { machine: MACHINE, root: required('the root of the snapshot', /^[0-9a-f]{64}$/, '0'.repeat(64)) },
    query: { path: optional('the digits that its keys begin with', /^[0-9a-f.]{1,1025}$/, '01') },
  },
  answers: { 200: bytesAnswer('As in a backup: docs/clusters/formats/backup.md') },
  problems: [404],
  handle: async (call) => {
    const { machine, root } = call.path;
    const replica = replicaOf(call.api, machine);
    await call.share.reserve(PIECE_BYTES_MAX);
    const bytes = snapshotPiece(replica, fromHex(root) as Uint8Array, call.query.path ?? '');
    return bytesResponse(call, bytes ?? absent(`this member does not hold that state of "${machine}"`));
  },
});

const outcomes = route({
  method: 'GET',
  path: '/v1/machines/{machine}/outcomes/{until}',
  operationId: 'getOutcomes',
  summary: 'Up to 4,096 entries of the outcome log',
  parameters: {
    path: {
      machine: MACHINE,
      until: whole('they end before the entry with this number', 1, Number.MAX_SAFE_INTEGER),
    },
  },
  answers: { 200: bytesAnswer('As in a backup: docs/clusters/formats/backup.md') },
  problems: [404],
  handle: async (call) => {
    const { machine, until } = call.path;
    const { log } = replicaOf(call.api, machine);
    await call.share.reserve(PIECE_BYTES_MAX);
    const bytes = await log?.block(until).catch((error: unknown) => {
      if (!isLack(error)) throw error;
    });
    return bytesResponse(call, bytes ?? absent(`this member does not have that part of the outcome log`));
  },
});

const topics = route({
  method: 'GET',
  path: '/v1/used-topics',
  operationId: 'getUsedTopics',
  summary: 'The hashes of up to 16,384 topics that `agree` may have decided, in any epoch',
  parameters: {
    query: { after: optional('the last hash of the page before', /^[0-9a-f]{64}$/, '0'.repeat(64)) },
  },
  answers: { 200: bytesAnswer('The SHA-256 of each topic, in ascending order') },
  problems: [404],
  handle: async (call) => {
    const { after } = call.query;
    const { store } = recordOf(call.api).node.readers;
    await call.share.reserve(32 * FILE_TOPICS);
    const hashes = await store.topicsAfter?.(after === undefined ? undefined : fromHex(after), FILE_TOPICS);
    return bytesResponse(call, Buffer.concat(hashes ?? []));
  },
});

/** What a backup reads besides the record. */
export const BACKUP_READS = [snapshot, piece, outcomes, topics];

/**
 * Returns the replica of a machine, even while it is still starting, which can last for ever without a quorum.
 * @throws HttpProblem 404
 */
function replicaOf(api: Api, name: string): Replica {
  statusOf(api, name);
  return recordOf(api).node.machines.all.find((machine) => machine.name === name) as Replica;
}
