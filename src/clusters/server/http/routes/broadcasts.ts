import * as v from 'valibot';
import { monotonicMs } from '../../../../host/platform/clock.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { messageDigest } from '../../../../host/platform/sha256.ts';
import { noOrder } from '../../../../node/calls/publisher.ts';
import type { Broadcast, BroadcastRange, Delivery } from '../../../host/options/api.ts';
import { INVALID_BODY, parseJson, readBody, readJson } from '../body.ts';
import { Deadline } from '../deadline.ts';
import { choice, duration, headerText, requireUtf8, text } from '../fields.ts';
import { jsonBodyBytesMax, listBodyBytesMax } from '../limits.ts';
import { HttpProblem } from '../problem.ts';
import { type Api, type HttpConnection, jsonResponse, preferredType, respond, route } from '../route.ts';
import { type JsonOf, SCHEMAS } from '../schemas.ts';
import { sliced } from '../sliced.ts';
import { JSON_FACTOR } from '../stream.ts';
import { deliveryView, senderOf, unknownMessage } from '../views.ts';
import { recordOf } from './record.ts';
import { REF } from './state.ts';

/** Longest wait per request, less than the idle timeout of connections. */
const WAIT_MAX_MS = 60_000;

const WAITS = ['accepted', 'delivered', 'ordered', 'certified'] as const;

const BYTES = 'application/octet-stream';

export const broadcast = route({
  method: 'POST',
  path: '/v1/broadcasts',
  operationId: 'broadcast',
  summary: 'Broadcasts a message',
  description: [
    'The message is the body as it is, or the field `text` or `base64` of a JSON body.',
    'It is accepted when it is durable here: it survives a crash and is delivered everywhere once enough members',
    'are up. `delivered: false` after a wait means that the wait timed out, not that the broadcast failed.',
  ].join(' '),
  parameters: {
    query: {
      wait: choice('what to wait for', WAITS, 'accepted'),
      timeout: duration('how long to wait', WAIT_MAX_MS, '10s'),
    },
    header: {
      'Idempotency-Key': headerText(
        'the same key with the same bytes broadcasts once, also across restarts; UTF-8',
        256,
        'order-17',
      ),
    },
  },
  takes: { [BYTES]: 'bytes', 'text/plain': 'text', 'application/json': ['NewText', 'NewBytes'] },
  answers: {
    200: jsonResponse('Broadcast', 'Delivered here, or the key was used before with the same bytes'),
    202: jsonResponse('Broadcast', 'Accepted: durable here, not delivered yet'),
  },
  problems: [409, 413, 415, 429, 504],
  handle: async (call) => {
    const { api, query, header } = call;
    const share = api.bodies.open();
    let deadline: Deadline | undefined;
    try {
      const payload = await payloadOf(call, share);
      deadline = new Deadline([call.gone, api.closing], query.timeout);
      requireWait(api, query.wait);
      const idempotencyKey = header['Idempotency-Key'];
      const accepted = await api.node.broadcast(payload, {
        ...(idempotencyKey === undefined ? {} : { idempotencyKey }),
        signal: deadline.signal,
      });
      share.release();
      if (!accepted.duplicate) observe(accepted, api);
      const delivery =
        query.wait !== 'accepted'
          ? await deliveryIn(accepted, deadline.signal)
          : accepted.duplicate
            ? await unlessForgotten(api.node.delivery(accepted))
            : undefined;
      const isCertified = query.wait === 'certified';
      const place =
        query.wait === 'ordered' || isCertified ? await placeIn(accepted, deadline.signal) : undefined;
      const certified = isCertified ? await isDone(accepted.certified, deadline.signal) : undefined;
      return answerTo(call, accepted, delivery, place, certified);
    } finally {
      share.release();
      deadline?.release();
    }
  },
});

export const broadcastMany = route({
  method: 'POST',
  path: '/v1/broadcasts/list',
  operationId: 'broadcastMany',
  summary: 'Broadcasts a list of messages',
  description: [
    'All of them or none, one after the other: much faster than as many single requests, since they are made durable together.',
    'A message whose `key` was used before with the same bytes keeps its number and is not broadcast again.',
  ].join(' '),
  parameters: {
    query: {
      wait: choice('what to wait for', WAITS, 'accepted'),
      timeout: duration('how long to wait', WAIT_MAX_MS, '10s'),
    },
  },
  takes: { 'application/json': 'NewMessages' },
  answers: {
    200: jsonResponse(
      'Broadcasts',
      'All are delivered here, and ordered or certified if that was waited for',
    ),
    202: jsonResponse('Broadcasts', 'Accepted: durable here'),
  },
  problems: [409, 413, 415, 429, 504],
  handle: async (call) => {
    const { api, query } = call;
    const { node } = api;
    const messages = await readJson(call, listBodyBytesMax(api.limits.payloadBytes), messagesOf);
    requireWait(api, query.wait);
    const deadline = new Deadline([call.gone, api.closing], query.timeout);
    try {
      const keys = messages.flatMap(({ key }) => key ?? []);
      const used = keys.map((key) => node.usedKey(key) !== undefined);
      const accepted = await node.broadcastMany(
        messages.map(({ payload }) => payload),
        { signal: deadline.signal, ...(keys.length === 0 ? {} : { idempotencyKeys: keys }) },
      );
      if (!used.includes(true)) observe(accepted, api);
      const delivered = query.wait !== 'accepted' && (await isDone(accepted[query.wait], deadline.signal));
      const { sender, seqs } = accepted;
      const list = messages.map(({ payload }, i) => ({
        seq: seqs[i] ?? 0,
        digest: messageDigest(payload),
        duplicate: used[i] ?? false,
      }));
      const view = { sender, senderName: node.name, messages: list, delivered };
      return respond('Broadcasts', view, delivered ? 200 : 202);
    } finally {
      deadline.release();
    }
  },
});

/** Refuses a wait level that this cluster can never reach, before anything is broadcast. @throws QuorumcastError ERR_USAGE */
function requireWait({ node }: Api, wait: (typeof WAITS)[number]): void {
  if (wait === 'ordered' && !node.cluster.ordered) throw noOrder();
  if (wait === 'certified') recordOf({ node });
}

/** Waits until a broadcast reaches a stage, such as delivered or ordered. Resolves to false on a timeout. */
async function isDone(
  wait: (options: { signal: AbortSignal }) => Promise<unknown>,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    await wait({ signal });
    return true;
  } catch (error) {
    // The message was delivered long ago, and has been dropped since.
    if (isForgotten(error)) return true;
    if (signal.aborted) return false;
    throw error;
  }
}

interface Listed {
  readonly payload: Uint8Array;
  readonly key: string | undefined;
}

function messagesOf(bytes: Buffer): readonly Listed[] {
  const result = v.safeParse(SCHEMAS.NewMessages, parseJson(bytes), { abortEarly: true });
  if (!result.success) throw noList(result.issues[0].message);
  const { messages } = result.output;
  const keyed = messages.filter(({ key }) => key !== undefined).length;
  if (keyed !== 0 && keyed !== messages.length) throw noList('some messages have a key, and some have none');
  return messages.map(({ text: said, base64, key }) => {
    if ((said === undefined) === (base64 === undefined))
      throw noList('a message has either "text" or "base64"');
    return { payload: Buffer.from(said ?? base64 ?? '', said === undefined ? 'base64' : 'utf8'), key };
  });
}

function noList(problem: string): HttpProblem {
  return new HttpProblem(400, `the body is not a valid list of messages: ${problem}`, {
    ...INVALID_BODY,
    hint: 'send {"messages":[{"text":"..."},{"text":"..."}]}',
  });
}

export const usedKey = route({
  method: 'GET',
  path: '/v1/broadcasts',
  operationId: 'getUsedKey',
  summary: 'The message that was broadcast under an idempotency key',
  parameters: { query: { key: text('the idempotency key', 256, 'order-17') } },
  answers: { 200: jsonResponse('UsedKey', 'The key was used by this node') },
  problems: [404],
  handle: ({ api: { node }, query: { key } }) => {
    const used = node.usedKey(key);
    if (used !== undefined) return respond('UsedKey', { ...used, senderName: node.name });
    throw new HttpProblem(404, `the idempotency key "${key.slice(0, 64)}" was not used by this node`, {
      code: 'ERR_NOT_FOUND',
      hint: 'a key is known only at the member that it was given to, and is lost with its disk',
    });
  },
});

/** Measures the time until the messages are delivered, independent of the client. */
function observe(accepted: Pick<Broadcast | BroadcastRange, 'delivered'>, { metrics }: Api): void {
  const start = monotonicMs();
  accepted.delivered().then(
    () => metrics.onDelivered((monotonicMs() - start) / 1_000),
    // The node closed first: there is nothing to measure.
    () => undefined,
  );
}

/**
 * Waits for the delivery of a broadcast. Resolves to undefined on a timeout, which is not an error, because the message
 * has been accepted.
 */
async function deliveryIn(accepted: Broadcast, signal: AbortSignal): Promise<Place | undefined> {
  try {
    return await unlessForgotten(accepted.delivered({ signal }));
  } catch {
    return undefined;
  }
}

/** Where a message was delivered. Empty if the message was dropped while its idempotency key is still known. */
type Place = Partial<Pick<Delivery, 'cursor'>>;

async function unlessForgotten(delivery: Promise<Delivery | undefined>): Promise<Place | undefined> {
  try {
    return await delivery;
  } catch (error) {
    if (isForgotten(error)) return {};
    throw error;
  }
}

/** Whether the error says that a delivered message is no longer retained. Memory-only nodes use a different code for that. */
function isForgotten(error: unknown): error is QuorumcastError {
  return error instanceof QuorumcastError && ['ERR_RETENTION', 'ERR_BACKLOG_FULL'].includes(error.code);
}

async function stillKept(delivery: Promise<Delivery | undefined>): Promise<Delivery | undefined> {
  try {
    return await delivery;
  } catch (error) {
    if (!isForgotten(error)) throw error;
    throw new QuorumcastError('ERR_RETENTION', error.message, { hint: error.hint, cause: error });
  }
}

/**
 * Waits for the index of a message in the total order; undefined on a timeout.
 * @throws QuorumcastError ERR_USAGE if the cluster has no order
 */
async function placeIn(accepted: Broadcast, signal: AbortSignal): Promise<number | undefined> {
  try {
    return (await accepted.ordered({ signal })).index;
  } catch (error) {
    if (signal.aborted || isForgotten(error)) return undefined;
    throw error;
  }
}

function answerTo(
  { api }: HttpConnection,
  accepted: Broadcast,
  delivery: Place | undefined,
  index: number | undefined,
  certified: boolean | undefined,
): Response {
  const { sender, seq, digest, duplicate } = accepted;
  const senderName = api.node.name;
  const base = { sender, senderName, seq, digest, duplicate, delivered: delivery !== undefined, certified };
  const place = index === undefined ? {} : { index };
  const view: JsonOf<'Broadcast'> =
    delivery?.cursor === undefined ? base : { ...base, cursor: delivery.cursor, ...place };
  return respond('Broadcast', view, duplicate || view.delivered ? 200 : 202, {
    Location: `/v1/broadcasts/${senderName}/${seq}`,
  });
}

type Reading = Parameters<typeof readBody>[2];

const EMPTY_HINT = 'send the message as the body; an empty message is {"text":""} in application/json';

/**
 * Refuses a request that has neither a body nor a type, such as `curl -X POST`. With a type an empty file may be meant, so it is
 * broadcast, and the log and the answer warn.
 */
function checkEmpty({ api, incoming, outgoing }: HttpConnection, body: Uint8Array): Uint8Array {
  if (body.length > 0) return body;
  if (incoming.headers['content-type'] === undefined)
    throw new HttpProblem(400, 'the request has no body', { hint: EMPTY_HINT });
  api.logger.warn('http.empty-body', { hint: EMPTY_HINT });
  outgoing.setHeader('Quorumcast-Warning', 'the body is empty');
  return body;
}

async function payloadOf(call: HttpConnection, share: Reading): Promise<Uint8Array> {
  const { api, incoming } = call;
  const { payloadBytes } = api.limits;
  const { type, charset } = contentType(incoming.headers['content-type'] ?? BYTES);
  const encoding = incoming.headers['content-encoding'] ?? 'identity';
  if (encoding !== 'identity') {
    throw new HttpProblem(415, 'compressed bodies are not supported', {
      hint: 'leave out Content-Encoding',
      headers: { 'Accept-Encoding': 'identity' },
    });
  }
  if (type === BYTES) return checkEmpty(call, await readBody(incoming, payloadBytes, share));
  if (type === 'text/plain' && charset === 'utf-8') {
    const bytes = await readBody(incoming, payloadBytes, share);
    if (requireUtf8(bytes) !== undefined) return checkEmpty(call, bytes);
    throw new HttpProblem(400, 'the body is not valid UTF-8', { hint: `send other bytes as ${BYTES}` });
  }
  if (type === 'application/json' && charset === 'utf-8') {
    return payloadOfJson(parseJson(await readBody(incoming, jsonBodyBytesMax(payloadBytes), share)));
  }
  const asked = charset === 'utf-8' ? type : `${type}; charset=${charset}`;
  throw new HttpProblem(415, `a body of type "${asked.slice(0, 64)}" is not supported`, {
    hint: `use ${BYTES}, text/plain (UTF-8) or application/json; with curl: -H 'content-type: text/plain'`,
    headers: { Accept: `${BYTES}, text/plain;charset=utf-8, application/json` },
  });
}

function payloadOfJson(value: unknown): Uint8Array {
  const isBytes = typeof value === 'object' && value !== null && Object.hasOwn(value, 'base64');
  const result = v.safeParse(isBytes ? SCHEMAS.NewBytes : SCHEMAS.NewText, value, { abortEarly: true });
  if (!result.success) {
    throw new HttpProblem(400, `the body is not a valid message: ${result.issues[0].message}`, {
      hint: 'send {"text":"..."} or {"base64":"..."}, with no other fields',
    });
  }
  return 'text' in result.output
    ? Buffer.from(result.output.text, 'utf8')
    : Buffer.from(result.output.base64, 'base64');
}

/** The media type in lower case, and its charset; UTF-8 by default. */
function contentType(header: string): { type: string; charset: string } {
  const [type = '', ...parameters] = header.toLowerCase().split(';');
  const charset = parameters.map((text) => /^\s*charset="?([^"\s]+)"?\s*$/.exec(text)?.[1]).find(Boolean);
  return { type: type.trim(), charset: charset === 'utf8' ? 'utf-8' : (charset ?? 'utf-8') };
}

export const message = route({
  method: 'GET',
  path: '/v1/broadcasts/{sender}/{seq}',
  operationId: 'getMessage',
  summary: 'A delivered message, or the progress of an undelivered one',
  description: `With \`Accept: ${BYTES}\` a delivered message comes as it is.`,
  parameters: { path: REF },
  answers: {
    200: {
      description: 'The message, or what it waits for',
      content: { 'application/json': 'Message', [BYTES]: 'bytes' },
    },
  },
  problems: [404, 410],
  handle: async ({ api: { node, limits }, path, incoming, share }) => {
    // Look up the sender's number again after each wait: the epoch may change meanwhile, and with it the members'
    // numbers.
    const refNow = () => ({ sender: senderOf(node, path.sender), seq: path.seq });
    await share.reserve(JSON_FACTOR * limits.payloadBytes);
    const delivery = await stillKept(node.delivery(refNow()));
    const bytes = JSON_FACTOR * (delivery?.payload.length ?? 0);
    share.left(bytes);
    await share.turn(bytes);
    if (
      delivery !== undefined &&
      preferredType(incoming.headers.accept, ['application/json', BYTES]) === BYTES
    ) {
      return sliced(Buffer.from(delivery.payload), {
        headers: { 'Content-Type': BYTES, 'Content-Disposition': 'attachment' },
        left: share.left,
      });
    }
    if (delivery !== undefined)
      return respond('Message', { delivered: true, message: deliveryView(delivery) }, 200, {}, share);
    const ref = refNow();
    const trace = node.inspect(ref);
    if (trace === undefined) throw unknownMessage(node.status(), ref.sender, path.seq);
    return respond('Message', { delivered: false, trace });
  },
});
