import * as v from 'valibot';
import { TOPIC_BYTES_MAX, VALUE_BYTES_MAX } from '../../../../base/codec/agreement-frame.ts';
import { QuorumcastError } from '../../../../host/platform/errors.ts';
import { withSignal } from '../../../../node/calls/wait.ts';
import { nodeBehind } from '../../../../node/node.ts';
import { agreementViewJson } from '../../../host/options/agreement-json.ts';
import { parseJson, readJson } from '../body.ts';
import { Deadline } from '../deadline.ts';
import { duration, optional, whole } from '../fields.ts';
import { within } from '../machine-access.ts';
import { HttpProblem } from '../problem.ts';
import { type HttpConnection, jsonResponse, respond, route } from '../route.ts';
import { SCHEMAS } from '../schemas.ts';

/** Longest wait per request, less than the idle timeout of connections. */
const WAIT_MAX_MS = 60_000;
/** After the request's timeout, the response waits this much longer for the proposed value to become durable. */
const DISK_MS = 5_000;
/** Longest body: a topic and a text in JSON, with every character escaped. */
const BODY_BYTES_MAX = 6 * (TOPIC_BYTES_MAX + VALUE_BYTES_MAX) + 256;
/** The maximum number of agreements in one response. */
const LIST_MAX = 1_000;
const LIST_DEFAULT = 100;

export const agree = route({
  method: 'POST',
  path: '/v1/agreements',
  operationId: 'agree',
  summary: 'Proposes 0, 1 or bytes in a topic, and returns what the members decide',
  description: [
    'It is decided when n-f members have proposed. The same request again asks for the same decision.',
    '202 means that the request timed out; the proposal remains valid.',
  ].join(' '),
  parameters: { query: { timeout: duration('how long to wait', WAIT_MAX_MS, '10s') } },
  takes: { 'application/json': ['NewAgreement', 'NewTextAgreement', 'NewBytesAgreement'] },
  answers: {
    200: jsonResponse('Agreement', 'Decided'),
    202: jsonResponse('Agreement', 'Proposed, durably; not decided in time'),
  },
  problems: [409, 413, 415, 429, 504],
  handle: async (call) => {
    const { topic, value } = await proposalOf(call);
    const { api, query, gone } = call;
    const deadline = new Deadline([gone, api.closing], query.timeout);
    try {
      // Both branches are the same call; the test only lets TypeScript select the overload for the value's type.
      await (typeof value === 'number'
        ? api.node.agree(topic, value, { signal: deadline.signal })
        : api.node.agree(topic, value, { signal: deadline.signal }));
      return respond('Agreement', viewOf(call, topic));
    } catch (error) {
      // Answer 202 only for a timeout after the value was proposed. A timeout with `definite` set means that the
      // proposal was held back during an epoch change and never made, so it stays an error.
      const isLate = error instanceof QuorumcastError && error.code === 'ERR_TIMEOUT' && !error.definite;
      if (!isLate || !deadline.signal.aborted) throw error;
      await whenStored(call);
      return respond('Agreement', viewOf(call, topic), 202);
    } finally {
      deadline.release();
    }
  },
});

export const agreements = route({
  method: 'GET',
  path: '/v1/agreements',
  operationId: 'getAgreements',
  summary: 'The open agreements, and then the latest decided ones, newest first',
  parameters: {
    query: {
      topic: optional('this topic only', /^[^\0]{1,128}$/u, 'release 7 goes out'),
      limit: whole('the maximum number of entries', 1, LIST_MAX, LIST_DEFAULT),
    },
  },
  answers: { 200: jsonResponse('Agreements', 'One entry per topic; none for a topic that is not known') },
  handle: ({ api: { node }, query: { topic, limit } }) => {
    const one = topic === undefined ? undefined : node.agreement(topic);
    const all = topic === undefined ? node.agreements(limit) : one === undefined ? [] : [one];
    return respond('Agreements', { agreements: all.map(agreementViewJson) });
  },
});

/** @throws HttpProblem 504 if the disk does not have the proposals in time */
async function whenStored(call: HttpConnection): Promise<void> {
  const stored = nodeBehind(call.api.node)?.current.engine.agreementRunner.whenDurable();
  if (stored !== undefined)
    await within(call, DISK_MS, (signal) => withSignal(stored, signal, 'storing the proposal'));
}

/** Returns the status of the agreement on this topic as JSON. @throws HttpProblem 404 if it is no longer retained */
function viewOf({ api: { node } }: HttpConnection, topic: string): ReturnType<typeof agreementViewJson> {
  const view = node.agreement(topic);
  if (view !== undefined) return agreementViewJson(view);
  throw new HttpProblem(404, 'this node no longer knows this topic: its agreement is no longer retained', {
    code: 'ERR_NOT_FOUND',
  });
}

interface Proposal {
  readonly topic: string;
  readonly value: 0 | 1 | string | Uint8Array;
}

async function proposalOf(call: HttpConnection): Promise<Proposal> {
  return readJson(call, BODY_BYTES_MAX, (bytes) => proposedIn(parseJson(bytes)));
}

/** Parses a proposal: in addition to the topic it has one field, whose name determines the type of the value. */
function proposedIn(body: unknown): Proposal {
  const has = (name: string): boolean => typeof body === 'object' && body !== null && name in body;
  if (has('text')) {
    const { topic, text } = parsed(v.safeParse(SCHEMAS.NewTextAgreement, body, FIRST_ONLY));
    return { topic, value: text };
  }
  if (has('base64')) {
    const { topic, base64 } = parsed(v.safeParse(SCHEMAS.NewBytesAgreement, body, FIRST_ONLY));
    return { topic, value: new Uint8Array(Buffer.from(base64, 'base64')) };
  }
  return parsed(v.safeParse(SCHEMAS.NewAgreement, body, FIRST_ONLY));
}

const FIRST_ONLY = { abortEarly: true };

/** @throws HttpProblem 400 */
function parsed<Output>(
  result:
    | { readonly success: true; readonly output: Output }
    | { readonly success: false; readonly issues: readonly [{ readonly message: string }, ...unknown[]] },
): Output {
  if (result.success) return result.output;
  throw new HttpProblem(400, `the body is not a valid proposal: ${result.issues[0].message}`, {
    hint: 'send {"topic":"...","value":0} or 1, or with "text" or "base64" instead of "value"; no other fields are allowed',
  });
}
