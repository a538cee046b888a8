import { Endpoint, HttpError } from '../../src/clusters/client/requests/endpoint.ts';
import type { JsonOf, SchemaName } from '../../src/clusters/server/http/schemas.ts';

/** The paths that this page reads, and what each gives. */
const PATHS = {
  '/v1/status': 'Status',
  '/v1/peers': 'Peers',
  '/v1/evidence': 'Evidence',
  '/v1/consumers': 'Consumers',
  '/v1/epochs': 'Epochs',
  '/v1/proposals': 'Proposals',
  '/v1/samples': 'Samples',
} as const satisfies Readonly<Record<string, SchemaName>>;

type Path = keyof typeof PATHS;

/** The deadline for responses that can be long, because the link may be slow. */
export const LONG_ANSWER_MS = 60_000;

const TOKEN = 'quorumcast-token';

/** The token of this tab; it is gone when the tab is. */
export const token = {
  get: (): string | null => sessionStorage.getItem(TOKEN),
  set: (value: string): void => sessionStorage.setItem(TOKEN, value),
};

/** The node that gave this page. Its routes lie beside the page, wherever a proxy has put that. */
export function node(): Endpoint {
  return new Endpoint('.', { token: token.get() ?? undefined });
}

/** The status with which the node has refused a request; undefined if it has not answered. */
export function statusOf(error: unknown): number | undefined {
  return error instanceof HttpError ? error.response?.status : undefined;
}

/** Says why a request has failed, with the node's hint if there is one. */
export function problemText(error: unknown): string {
  const problem = error instanceof HttpError ? error.problem : undefined;
  const reason = problem?.detail ?? (error instanceof Error ? error.message : String(error));
  return `Cannot show this: ${reason}${problem?.hint ? `; ${problem.hint}` : ''}.`;
}

/** One of the answers as JSON. @throws HttpError */
export function read<Of extends Path>(path: Of, signal: AbortSignal): Promise<JsonOf<(typeof PATHS)[Of]>> {
  return node().json(path, { signal });
}
