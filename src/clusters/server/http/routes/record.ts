import { reasonOf } from '../../../../base/reason.ts';
import type { Signal } from '../../../../base/signal.ts';
import { nativeCrypto } from '../../../../host/signatures/signature.ts';
import type { RecordedMessage } from '../../../../node/calls/epochs.ts';
import { noRecord } from '../../../../node/calls/record.ts';
import type { Recorder } from '../../../../node/record/recorder.ts';
import { formatCheckpoint } from '../../../../proof/checkpoint.ts';
import { policyOf } from '../../../../proof/epochs.ts';
import {
  BUNDLED_BYTES_MAX,
  type BundledPayload,
  encodePayloads,
  formatContents,
  parseLongPayloadPath,
  parsePayloadsPath,
  RECORD_FILE_BYTES_MAX,
} from '../../../../proof/layout.ts';
import { formatPolicy } from '../../../../proof/policy.ts';
import { parseTilePath, TILE_WIDTH } from '../../../../proof/tile.ts';
import {
  type ClusterDefinition,
  serializeClusterDefinition,
} from '../../../host/membership/definition/definition.ts';
import type { ClusterNode } from '../../../member/epochs/internals.ts';
import { UNANSWERED_HEADER } from '../../../member/export/unanswered.ts';
import { isLack } from '../../../member/sync/record-download.ts';
import { lackIn } from '../../../member/sync/record-sync.ts';
import { Deadline } from '../deadline.ts';
import { duration, required, whole } from '../fields.ts';
import { within } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { type Api, type HttpConnection, type ResponseKind, route } from '../route.ts';
import { sliced } from '../sliced.ts';

const TEXT = 'text/plain; charset=utf-8';
const JSON_TYPE = 'application/json';
const BYTES = 'application/octet-stream';

const textAnswer = (description: string): ResponseKind => ({
  description,
  content: { 'text/plain': 'text' },
});
export const bytesAnswer = (description: string): ResponseKind => ({
  description,
  content: { [BYTES]: 'bytes' },
});

const REST = /^[a-z0-9./]{1,64}$/;

export const receipt = route({
  method: 'GET',
  path: '/v1/record/receipts/{index}',
  operationId: 'getReceipt',
  summary: 'The proof that a message has this index in the order, which anybody can check offline',
  description:
    'Waits until a quorum has signed. A cluster without a record answers 400, as on all paths under /v1/record.',
  parameters: {
    path: { index: whole('the index of the message, from 1', 1, Number.MAX_SAFE_INTEGER) },
    query: { timeout: duration('how long to wait', 60_000, '10s') },
  },
  answers: { 200: textAnswer('The receipt, in the format c2sp.org/tlog-proof') },
  problems: [404, 410, 504],
  handle: async ({ api, gone, path, query }) => {
    const deadline = new Deadline([gone, api.closing], query.timeout);
    try {
      const { text } = await api.node.receipt(path.index, { signal: deadline.signal });
      return textResponse(text, TEXT);
    } finally {
      deadline.release();
    }
  },
});

/**
 * How long a request waits for a quorum to sign a current checkpoint; unless asked, members sign only occasionally. The
 * wait is short, because without a quorum no new checkpoint will come.
 */
const CHECKPOINT_MS = 1_000;

export const checkpoint = route({
  method: 'GET',
  path: '/v1/record/checkpoint',
  operationId: 'getCheckpoint',
  summary: 'The newest size and root of the record that a quorum has signed',
  answers: { 200: textAnswer('The checkpoint, in the format c2sp.org/tlog-checkpoint') },
  problems: [404],
  handle: async (call) => {
    const { record } = recordOf(call.api);
    await within(call, CHECKPOINT_MS, async (signal) => record.whenCurrent(signal));
    const signed = record.checkpoint();
    return textResponse(formatCheckpoint(signed ?? absent('no quorum has signed a checkpoint yet')), TEXT);
  },
});

export const policy = route({
  method: 'GET',
  path: '/v1/record/policy',
  operationId: 'getPolicy',
  summary: 'The keys of the present epoch, for outside verifiers',
  answers: { 200: textAnswer('The policy, in the format c2sp.org/tlog-policy') },
  handle: ({ api }) => policyResponse(recordOf(api).node.current.definition),
});

export const contents = route({
  method: 'GET',
  path: '/v1/record/record.json',
  operationId: 'getRecordContents',
  summary: 'The version of the layout under /v1/record, and the first epoch whose definition is there',
  answers: { 200: { description: 'As in an exported folder', content: { [JSON_TYPE]: 'object' } } },
  handle: ({ api }) => {
    const { node } = recordOf(api);
    return textResponse(formatContents(node.chain()[0]?.definition.epoch ?? node.cluster.epoch), JSON_TYPE);
  },
});

export const epochFile = route({
  method: 'GET',
  path: '/v1/record/epochs/{epoch}/{file}',
  operationId: 'getEpochFile',
  summary: 'The definition of an epoch, its policy, or the handover that says where it ended',
  parameters: {
    path: {
      epoch: whole('the number of the epoch', 1, 0xffff_ffff),
      file: required(
        'cluster.json, handover.json or policy',
        /^(cluster\.json|handover\.json|policy)$/,
        'cluster.json',
      ),
    },
  },
  answers: { 200: { description: 'The file', content: { [JSON_TYPE]: 'object', 'text/plain': 'text' } } },
  problems: [404],
  handle: ({ api, path: { epoch, file } }) => {
    const link = recordOf(api)
      .node.chain()
      .find(({ definition }) => definition.epoch === epoch);
    const { definition, handover } = link ?? absent(`this member has no definition of epoch ${epoch}`);
    if (file === 'policy') return policyResponse(definition);
    if (file === 'cluster.json') return textResponse(serializeClusterDefinition(definition), JSON_TYPE);
    return textResponse(handover ?? absent(`no quorum has signed an end of epoch ${epoch} yet`), JSON_TYPE);
  },
});

export const tile = route({
  method: 'GET',
  path: '/v1/record/tile/{rest}',
  operationId: 'getTile',
  summary: 'Up to 256 hashes or entries of the record',
  parameters: {
    path: { rest: required('level and number, whose slashes are not escaped', REST, 'entries/000.p/1') },
  },
  answers: { 200: bytesAnswer('The tile, in the format c2sp.org/tlog-tiles') },
  problems: [404],
  handle: async (call) => {
    const path = `tile/${call.path.rest}`;
    const wanted = parseTilePath(path) ?? absent(`${path} is not a valid tile path`);
    const bytes = await recordOf(call.api)
      .record.log.tile(wanted)
      .catch((error: unknown) => {
        if (isLack(error)) absent(reasonOf(error));
        throw error;
      });
    return bytesResponse(call, bytes ?? absent(`the record does not reach ${path}`));
  },
});

export const payloads = route({
  method: 'GET',
  path: '/v1/record/payloads/{rest}',
  operationId: 'getPayloads',
  summary: 'The payloads that belong to a tile of entries, or one long payload',
  parameters: { path: { rest: required('the number, whose slashes are not escaped', REST, '000.p/1') } },
  answers: {
    200: bytesAnswer('As in an exported folder: docs/clusters/formats/record.md#an-exported-record'),
  },
  problems: [404],
  handle: async (call) => {
    const { node, record } = recordOf(call.api);
    const path = `payloads/${call.path.rest}`;
    const leaf = parseLongPayloadPath(path);
    const bundle = parsePayloadsPath(path);
    const first = leaf ?? (bundle ?? absent(`${path} is not a valid payload path`)).index * TILE_WIDTH;
    const count = bundle?.width ?? 1;
    if (record.firstIndex === undefined || first + count > record.log.size)
      absent(`the record does not reach ${path}`);
    await call.share.reserve(call.api.limits.payloadBytes + (leaf === undefined ? RECORD_FILE_BYTES_MAX : 0));
    const bundled = new Array<BundledPayload>(count).fill('absent');
    const firstIndex = record.firstIndex + first;
    const unanswered = new Set<string>();
    for await (const { index, payload } of heldMessages(node, firstIndex, count, unanswered, call.gone)) {
      if (leaf !== undefined) return bytesResponse(call, payload);
      bundled[index - firstIndex] = payload.length > BUNDLED_BYTES_MAX ? 'long' : payload;
    }
    if (unanswered.size > 0) call.outgoing.setHeader(UNANSWERED_HEADER, [...unanswered].join(', '));
    if (leaf !== undefined) absent(`no member gives the payload of entry ${leaf}`);
    return bytesResponse(call, encodePayloads(bundled));
  },
});

/**
 * Yields those of `count` messages from this index on that this member, its archive or a peer still has. Adds to
 * `unanswered` the members that may have others.
 */
async function* heldMessages(
  node: ClusterNode,
  index: number,
  count: number,
  unanswered: Set<string>,
  signal: Signal,
): AsyncGenerator<RecordedMessage> {
  const end = index + count;
  /** Resolves to messages, or to the distance to the next one that a holder claims to have. */
  const read = (from: number, limit: number): Promise<readonly RecordedMessage[] | number> =>
    node.recorded(from, { limit, signal }).catch((error: unknown) => {
      if (!isLack(error)) throw error;
      const lack = lackIn(error);
      for (const name of lack?.unanswered ?? []) unanswered.add(name);
      return lack?.skip ?? limit;
    });
  const isHeld = async (at: number): Promise<boolean> => typeof (await read(at, 1)) !== 'number';
  for (let next = index; next < end; ) {
    const found = await read(next, end - next);
    if (typeof found !== 'number') {
      yield* found;
      next += found.length;
      continue;
    }
    // This member's own log, and those of earlier releases, claim nothing. Retention deletes the oldest payloads first, so a
    // binary search finds the first one that they retain. Each miss queries all peers.
    let held = Math.min(end, next + found);
    for (let probe = held - 1; probe > next; probe = Math.floor((next + held) / 2))
      if (await isHeld(probe)) held = probe;
      else next = probe;
    next = held;
  }
}

/**
 * Returns the node's internal recorder, because the tiles of the record are not
 * part of a node's public interface.
 * @throws QuorumcastError ERR_USAGE
 */
export function recordOf(api: Pick<Api, 'node'>): { readonly node: ClusterNode; readonly record: Recorder } {
  const node = api.node as ClusterNode;
  if (node.record !== undefined) return { node, record: node.record };
  if (node.state !== 'joining') throw noRecord();
  throw new HttpProblem(503, 'this member has not begun its epoch yet', {
    hint: 'try again, or ask another member',
  });
}

/** @throws HttpProblem 404 */
export function absent(detail: string): never {
  throw new HttpProblem(404, detail, { code: 'ERR_NOT_FOUND' });
}

function policyResponse(definition: ClusterDefinition): Response {
  const keys = policyOf(definition) ?? absent(`epoch ${definition.epoch} has no record`);
  return textResponse(formatPolicy(nativeCrypto, keys), TEXT);
}

function textResponse(text: string, type: string): Response {
  return sliced(text, { headers: { 'Content-Type': type } });
}

export function bytesResponse({ share }: HttpConnection, bytes: Uint8Array): Response {
  return sliced(Buffer.from(bytes), { headers: { 'Content-Type': BYTES }, left: share.left });
}
