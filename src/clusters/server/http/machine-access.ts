// What all routes of state machines share: finding the machine of a path, deadlines, and the meaning of its errors.

import { NAME_PATTERN } from '../../../base/name.ts';
import { isError } from '../../../base/realm.ts';
import { ERROR_CODES, QuorumcastError } from '../../../host/platform/errors.ts';
import type { MachineStatus } from '../../../node/calls/machines.ts';
import { isRefusal, NoTimeRefusal } from '../../machine/executor/model/refusal.ts';
import { type AnyMachine, machinesOf } from '../../member/replicate.ts';
import { Deadline } from './deadline.ts';
import { duration, required } from './fields.ts';
import { HttpProblem, problemOf } from './problem.ts';
import type { Api, HttpConnection } from './route.ts';
import { begunStatus } from './views.ts';

export const MACHINE = required('the name of the state machine', NAME_PATTERN, 'bank');
export const TIMEOUT = duration('how long to wait', 60_000, '10s');

/** Limits the length of exception messages, which the rules control. */
const DETAIL_CHARS_MAX = 1_024;

/** The status of a machine, also while it starts. @throws HttpProblem 404 */
export function statusOf({ node }: Api, name: string): MachineStatus {
  const { machines = [] } = begunStatus(node);
  const found = machines.find((machine) => machine.name === name);
  if (found !== undefined) return found;
  throw new HttpProblem(404, `no state machine "${name}" runs at this node`, {
    code: 'ERR_NOT_FOUND',
    hint:
      machines.length === 0
        ? 'start one with `quorumcast rules propose FILE`, `quorumcast run --machine FILE`, or `replicate`'
        : `it runs ${machines.map((machine) => machine.name).join(', ')}`,
  });
}

/**
 * Returns a machine that has started and has not stopped. It is looked up for each request, because programs may start and
 * close machines at any time.
 * @throws HttpProblem 404, 503
 */
export function machineOf(api: Api, name: string): AnyMachine {
  const machine = machinesOf(api.node).get(name);
  // A machine whose state has diverged from that of its peers is still returned, so that it can be compared with them.
  if (machine !== undefined && (machine.failed?.code ?? 'ERR_DIVERGED') === 'ERR_DIVERGED') return machine;
  const { state, error, reasons } = statusOf(api, name);
  const what = error === undefined ? 'has no state yet' : `has ${state}`;
  // Answer 503 even if the machine stopped with an error code that normally means 4xx: this request is not at fault.
  throw new HttpProblem(503, `the state machine "${name}" ${what}`, {
    code: ERROR_CODES.find((code) => code === error) ?? 'ERR_NOT_READY',
    hint: reasons.join('; ') || 'try again',
    retryable: error === undefined,
    headers: { 'Retry-After': '5' },
  });
}

/** Runs `work` with a signal that fires at the timeout, when the client disconnects, or when the server closes. */
export async function within<Value>(
  { api, gone }: Pick<HttpConnection, 'api' | 'gone'>,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<Value>,
): Promise<Value> {
  const deadline = new Deadline([gone, api.closing], timeoutMs);
  try {
    return await work(deadline.signal);
  } catch (error) {
    throw nodeProblem(error) ?? error;
  } finally {
    deadline.release();
  }
}

/** Converts an error from `submit` or a query into a response. Any error that is not the node's own comes from the rules. */
export function problemOfRules(thrown: unknown): HttpProblem {
  const known = nodeProblem(thrown);
  if (known !== undefined) return known;
  const text = isError(thrown) ? thrown.message : thrown;
  const detail = typeof text === 'string' ? text : 'the rules threw a value that is not an Error';
  const shown = detail.slice(0, DETAIL_CHARS_MAX);
  if (!isRefusal(thrown)) return refusal('exception', shown);
  return refusal(thrown.code, shown, {
    definite: thrown.definite !== false,
    retryable: thrown instanceof NoTimeRefusal,
  });
}

/** The response to a command or a query that the rules have refused. */
export function refusal(
  refused: string,
  detail: string,
  {
    outcome,
    definite = true,
    retryable = false,
  }: { readonly outcome?: object; readonly definite?: boolean; readonly retryable?: boolean } = {},
): HttpProblem {
  return new HttpProblem(422, detail, {
    code: 'ERR_REFUSED',
    hint: 'the rules have refused it: `refused` has their code',
    retryable,
    definite,
    members: { refused, outcome },
  });
}

function nodeProblem(error: unknown): HttpProblem | undefined {
  if (error instanceof HttpProblem) return error;
  if (!(error instanceof QuorumcastError)) return undefined;
  // A retryable ERR_USAGE means a read while the machine migrates its state to new rules. That is not the client's
  // fault.
  if (error.code === 'ERR_USAGE' && error.retryable)
    return problemOf(
      new QuorumcastError('ERR_NOT_READY', error.message, { hint: 'try again', retryable: true }),
    );
  // A call is aborted only if the client disconnects or the server closes, and a disconnected client gets no response
  // anyway.
  if (error.code === 'ERR_ABORTED')
    return problemOf(
      new QuorumcastError('ERR_CLOSED', 'the node is closing', {
        hint: 'retry when the node is running again; retry a command with its idempotency key',
        definite: error.definite,
        retryable: true,
      }),
    );
  return problemOf(error);
}
