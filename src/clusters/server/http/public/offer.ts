// Shared by the routes of the public listener: the machines on offer, and errors that reveal no internals of the member.

import type { ClientService } from '../../../machine/api/client-service.ts';
import type { Access } from '../../../machine/executor/rules/public-access.ts';
import { type AnyMachine, machinesOf } from '../../../member/replicate.ts';
import type { PublicCounts } from '../../metrics/metric.ts';
import type { Registrar } from '../../sign-in/registrar.ts';
import { HttpProblem, problemOf } from '../problem.ts';
import type { Api } from '../route.ts';
import type { Exposure } from './exposure.ts';
import type { Gate } from './gate.ts';
import type { PublicSettings } from './settings.ts';

/** What the routes of one public listener are made from. */
export interface PublicParts {
  readonly settings: Required<PublicSettings>;
  /**
   * Decides what is public. Use it instead of `settings` for `values`, `topics`, `record` and `commandBytes`, because
   * it also considers what each machine's rules declare.
   */
  readonly exposure: Exposure;
  readonly gate: Gate;
  readonly counts: PublicCounts;
  /** Absent unless the operator has set up sign-in. */
  readonly registrar?: Registrar | undefined;
}

/** The machines whose rules take clients. The others do not exist for the public. */
export function offeredMachines({ node }: Api): AnyMachine[] {
  return [...machinesOf(node).values()].filter(({ clients }) => clients.accepted);
}

/**
 * Returns the machine of this name, if it accepts clients.
 * @throws HttpProblem 404; 503 while the member or this machine starts, since a client gives up if all members answer
 * 404
 */
export function offeredMachine(api: Api, name: string): AnyMachine {
  const machine = offeredMachines(api).find((one) => one.name === name);
  if (machine !== undefined) return machine;
  const { streams, machines = [] } = api.node.status();
  const isStarting = machines.some((one) => one.name === name) && !machinesOf(api.node).has(name);
  if (isStarting || streams.length === 0) throw notAtPresent();
  throw new HttpProblem(404, `no state machine "${name}" takes clients at this member`, {
    code: 'ERR_NOT_FOUND',
    hint: 'GET / lists those that do',
    retryable: true,
  });
}

/** Hides the details of an error, which may name files, keys and peers that only the operator should see. */
export function publicProblem(error: unknown): HttpProblem {
  const problem = problemOf(error);
  if (problem.status !== 503 || problem.code === 'ERR_NOT_READY') return problem;
  return notAtPresent(problem.headers);
}

function notAtPresent(headers: HttpProblem['headers'] = {}): HttpProblem {
  return new HttpProblem(503, 'this member cannot answer at present', {
    code: 'ERR_NOT_READY',
    hint: 'ask another member',
    definite: false,
    retryable: true,
    headers,
  });
}

/** The response for data that is not public. `field` is the part of `publicAccess` that would show it. */
export function forbidden(what: string, flag: string, field?: 'values' | 'topics'): HttpProblem {
  return new HttpProblem(403, `this member does not show ${what}`, {
    code: 'ERR_FORBIDDEN',
    hint:
      field === undefined
        ? `its operator decides that, with ${flag}`
        : `the rules declare that in \`publicAccess.${field}\`, and an operator can override it with ${flag}`,
  });
}

/** Runs `work` with what the machine's clients may read. See `ClientService.withDeclared`. */
export function withAccess<Value>(
  { exposure }: PublicParts,
  { clients }: AnyMachine,
  work: (access: Access) => Promise<Value>,
): Promise<Value> {
  return (clients as ClientService).withDeclared((declared) => work(exposure.under(declared)));
}
