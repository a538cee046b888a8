// Streams the files of the built page. Hono finds them and cuts out ranges. This adds the conditional requests of RFC 9110, and gzip.
// No download may wait in memory, as it would with Hono's etag(): this process is also the relay.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { pipeline } from 'node:stream';
import { createGzip } from 'node:zlib';
import { serveStatic } from '@hono/node-server/serve-static';
import { Hono } from 'hono';
import { parseAccept } from 'hono/utils/accept';
import { COMPRESSIBLE_CONTENT_TYPE_REGEX } from 'hono/utils/compress';

/** A request for several ranges, or in another unit, gets the whole file. */
const ONE_RANGE = /^bytes=(\d+-\d*|-\d+)$/;

/** By the path of the file. @type {Map<string, { version: string, tag: Promise<string> }>} */
const tags = new Map();

/**
 * @param {{ root: string, path?: string }} options With `path`, every request gets that file of the folder `root`.
 * @returns {import('hono').Handler}
 */
export function serveFiles(options) {
  const files = new Hono().use(serveStatic({ ...options, onFound: (path, { env }) => env?.onFound(path) }));
  return async (context) => {
    const { req: request } = context;
    // A pipelined request waits for its turn. Until then it would not learn that its client has left, and its file would stay open.
    if (context.env.outgoing.socket === null) await once(context.env.outgoing, 'socket');
    let path = '';
    const onFound = (/** @type {string} */ found) => {
      path = found;
    };
    const { ok, headers } = await files.request(request.url, { method: 'HEAD' }, { onFound });
    context.header('cache-control', 'no-cache');
    if (!ok) return context.notFound();

    const tag = await tagOf(path);
    const type = headers.get('content-type') ?? '';
    const range = headers.get('content-length') === '0' ? '' : rangeOf(request, tag);
    const isGzip = range === '' && COMPRESSIBLE_CONTENT_TYPE_REGEX.test(type) && acceptsGzip(request);
    const caching = {
      // In hashed/, the name of a file changes with its content. All else must be checked each time, or players keep old rules.
      'cache-control': request.path.startsWith('/hashed/') ? 'max-age=31536000, immutable' : 'no-cache',
      // The weak tag keeps a client from continuing a compressed download with plain bytes.
      etag: isGzip ? `W/${tag}` : tag,
      vary: 'Accept-Encoding',
    };
    if (!listsAny(request.header('if-match') ?? '*', isGzip ? [] : [tag])) return context.body(null, 412);
    if (listsAny(request.header('if-none-match') ?? '', [tag, `W/${tag}`]))
      return context.body(null, 304, caching);
    if (isGzip)
      return context.body(gzipped(path), 200, {
        ...caching,
        'content-type': type,
        'content-encoding': 'gzip',
      });

    const response = await files.request(request.url, { method: request.method, headers: { range } });
    // Some hosts give all files one fixed time, so only the tag tells whether a file has changed.
    response.headers.delete('last-modified');
    response.headers.set('accept-ranges', 'bytes');
    if (response.ok) for (const [name, value] of Object.entries(caching)) response.headers.set(name, value);
    return response;
  };
}

/** Returns the entity tag of a file, which is hashed once after each change. @param {string} path */
async function tagOf(path) {
  const { size, ctimeMs } = await stat(path);
  const version = `${size} ${ctimeMs}`;
  const known = tags.get(path);
  if (known?.version === version) return known.tag;
  const tag = quotedHashOf(path);
  tags.set(path, { version, tag });
  tag.catch(() => tags.delete(path));
  return tag;
}

/** @param {string} path */
async function quotedHashOf(path) {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return `"${hash.digest('base64url')}"`;
}

/** Returns the range to send, or '' for the whole file. @param {import('hono').HonoRequest} request @param {string} tag */
function rangeOf(request, tag) {
  const range = request.header('range')?.toLowerCase() ?? '';
  const isCurrent = (request.header('if-range') ?? tag) === tag;
  return request.method === 'GET' && isCurrent && ONE_RANGE.test(range) ? range : '';
}

/** @param {string} condition The value of If-Match or If-None-Match. @param {string[]} wanted */
function listsAny(condition, wanted) {
  return condition === '*' || condition.split(',').some((tag) => wanted.includes(tag.trim()));
}

/** @param {import('hono').HonoRequest} request */
function acceptsGzip(request) {
  return parseAccept(request.header('accept-encoding') ?? '').some(({ type, q }) => type === 'gzip' && q > 0);
}

/** Opens the file at the first read, and compresses it no faster than the client reads. @param {string} path */
function gzipped(path) {
  /** @type {AsyncIterator<Uint8Array> | undefined} */
  let chunks;
  return new ReadableStream(
    {
      async pull(controller) {
        // The iterator reports an error of the pipeline.
        chunks ??= pipeline(createReadStream(path), createGzip(), () => {})[Symbol.asyncIterator]();
        const { done, value } = await chunks.next();
        if (done) controller.close();
        else controller.enqueue(value);
      },
      cancel: async () => void (await chunks?.return?.()),
    },
    { highWaterMark: 0 },
  );
}
