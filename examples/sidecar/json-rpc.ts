// JSON-RPC 2.0 with one request a line, and one at a time. It has no batches, no notifications, and no parameters by position.
import type { Writable } from 'node:stream';

const LINE_BYTES_MAX = 8 * 2 ** 20;
const [PARSE_ERROR, INVALID_REQUEST, NO_SUCH_METHOD, INVALID_PARAMS, FAILED] = [
  -32700, -32600, -32601, -32602, -32000,
];

export type Params = Readonly<Record<string, unknown>>;
type Methods = Readonly<Record<string, (params: Params) => Promise<object>>>;

/** An error whose `code` and `details` become the `data` of a response. Its message must not quote a secret. */
export function failure(code: string, message: string, details: object = {}): Error {
  return Object.assign(new Error(message), { code, details });
}

/** Responds to requests until `isDone`, and then resolves to true. Resolves to false as soon as the input ends, even during a call. */
export async function serve(
  input: AsyncIterable<Buffer>,
  output: Writable,
  methods: Methods,
  isDone: () => boolean,
): Promise<boolean> {
  const lines = linesOf(input);
  for (let line = await lines.next(); !line.done; ) {
    const responding = respond(line.value, methods).then(
      (response) =>
        new Promise((written) =>
          output.write(`${JSON.stringify({ jsonrpc: '2.0', ...response })}\n`, written),
        ),
    );
    // Reading one line ahead shows the end of the input, and keeps all later ones in the pipe.
    const next = lines.next();
    await Promise.race([responding, next.then(({ done }) => (done ? lastMoment() : responding))]);
    if (isDone()) return responding.then(() => true);
    line = await next;
  }
  return false;
}

/** Lets a call that needs no peer finish. */
const lastMoment = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 500));

/** Yields the lines that are not blank, and undefined for one that is too long. */
async function* linesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer | undefined, void> {
  let [parts, length] = [[] as Buffer[], 0];
  function* finish(): Generator<Buffer | undefined> {
    const line = length > LINE_BYTES_MAX ? undefined : Buffer.concat(parts);
    [parts, length] = [[], 0];
    if (line === undefined || /\S/.test(line.toString('latin1'))) yield line;
  }
  for await (const chunk of input)
    for (let from = 0; from < chunk.length; ) {
      const end = chunk.indexOf('\n', from);
      const part = chunk.subarray(from, end < 0 ? chunk.length : end);
      length += part.length;
      if (length <= LINE_BYTES_MAX) parts.push(part);
      from += part.length + 1;
      if (end >= 0) yield* finish();
    }
  yield* finish();
}

async function respond(line: Buffer | undefined, methods: Methods): Promise<object> {
  const refusal = (id: unknown, code: number, message: string) => ({
    id,
    error: { code, message, data: { code: 'ERR_USAGE' } },
  });
  if (line === undefined) return refusal(null, INVALID_REQUEST, `a line may have ${LINE_BYTES_MAX} bytes`);
  let request: unknown;
  try {
    request = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(line));
  } catch {
    // The parser's message would quote the line.
    return refusal(null, PARSE_ERROR, 'a line must be JSON in UTF-8');
  }
  const { jsonrpc, id, method, params = {} } = isObject(request) ? request : ({} as Params);
  if (typeof id !== 'string' && !Number.isSafeInteger(id))
    return refusal(
      null,
      INVALID_REQUEST,
      'a request must be one object, whose `id` is a string or an integer below 2^53',
    );
  if (jsonrpc !== '2.0' || typeof method !== 'string')
    return refusal(id, INVALID_REQUEST, 'a request needs `"jsonrpc": "2.0"` and a `method`');
  const call = Object.hasOwn(methods, method) ? methods[method] : undefined;
  if (call === undefined)
    return refusal(id, NO_SUCH_METHOD, `the methods are ${Object.keys(methods).join(', ')}`);
  if (params !== null && !isObject(params)) return refusal(id, INVALID_PARAMS, '`params` must be an object');
  try {
    return { id, result: await call(params ?? {}) };
  } catch (error) {
    const { code = 'ERR_INTERNAL', message, details } = error as Error & { code?: string; details?: object };
    const number = code === 'ERR_USAGE' || code === 'ERR_CONFIG' ? INVALID_PARAMS : FAILED;
    return { id, error: { code: number, message, data: { code, ...details } } };
  }
}

export function isObject(value: unknown): value is Params {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
