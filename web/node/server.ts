import type { JsonOf, SchemaName } from '../../src/node/server/http/schemas.ts';

/** The paths that this page reads, and what each gives. */
const PATHS = {
  '/v1/status': 'Status',
  '/v1/peers': 'Peers',
  '/v1/evidence': 'Evidence',
  '/v1/consumers': 'Consumers',
  '/v1/epochs': 'Epochs',
  '/v1/samples': 'Samples',
} as const satisfies Readonly<Record<string, SchemaName>>;

type Path = keyof typeof PATHS;

/** An answer that is no success, in the server's words. */
export class Refusal extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

const TOKEN = 'quorumcast-token';

/** The token of this tab; it is gone when the tab is. */
export const token = {
  get: (): string | null => sessionStorage.getItem(TOKEN),
  set: (value: string): void => sessionStorage.setItem(TOKEN, value),
};

/** Asks the node that gave this page. @throws Refusal; TypeError where the node does not answer at all */
export async function ask(path: string, init: RequestInit = {}): Promise<Response> {
  const headers = new Headers(init.headers);
  const known = token.get();
  if (known !== null) headers.set('Authorization', `Bearer ${known}`);
  // Beside the page, wherever a proxy has put it.
  const response = await fetch(`.${path}`, { ...init, headers });
  if (response.ok) return response;
  const problem = (await response.json().catch(() => ({}))) as { detail?: string };
  throw new Refusal(response.status, problem.detail ?? response.statusText);
}

/** One of the answers as JSON. */
export async function read<Of extends Path>(
  path: Of,
  signal: AbortSignal,
): Promise<JsonOf<(typeof PATHS)[Of]>> {
  const response = await ask(path, { signal });
  return (await response.json()) as JsonOf<(typeof PATHS)[Of]>;
}

/** Waits so long, or until the signal. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) return resolve();
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, ms);
    signal.addEventListener('abort', end);
  });
}
