/** The size of one write to a socket: a client that reads this much is not stuck. */
export const SLICE_BYTES = 65_536;

/** Options of a sliced response. */
export interface SlicedOptions {
  readonly status?: number;
  readonly headers: Readonly<Record<string, string>>;
  /** Called with the number of bytes that are not sent yet. */
  readonly left?: (bytes: number) => void;
}

/** A response with a complete body. Long ones are sent in slices. */
export function sliced(
  body: string | Buffer<ArrayBuffer>,
  { status = 200, headers, left = () => undefined }: SlicedOptions,
): Response {
  // A code unit takes at most three bytes in UTF-8.
  if (3 * body.length <= SLICE_BYTES) return new Response(body, { status, headers });
  let rest = typeof body === 'string' ? Buffer.from(body) : body;
  const all = { ...headers, 'Content-Length': String(rest.length) };
  const stream = new ReadableStream<Uint8Array>({
    pull(controller) {
      left(rest.length);
      if (rest.length === 0) return controller.close();
      controller.enqueue(rest.subarray(0, SLICE_BYTES));
      rest = rest.subarray(SLICE_BYTES);
    },
  });
  return new Response(stream, { status, headers: all });
}
