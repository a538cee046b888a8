import { pageText } from './page-text.ts';

/**
 * The content security policy of all files, since workers use the policy of their own file. Allows only scripts of this
 * server, and requests to it.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "worker-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

const TYPES: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  svg: 'image/svg+xml',
};

/**
 * A file of the pages; undefined if it does not exist. Names of assets contain a hash, so browsers may cache them for ever.
 */
export async function pageFile(name: string): Promise<Response | undefined> {
  const type = TYPES[/\.([a-z]+)$/.exec(name)?.[1] ?? ''];
  const text = type === undefined ? undefined : await pageText(name);
  if (type === undefined || text === undefined) return undefined;
  return new Response(text, {
    headers: {
      'Content-Type': type,
      'Content-Security-Policy': POLICY,
      'Cache-Control': name.startsWith('assets/') ? 'private, max-age=31536000, immutable' : 'no-cache',
    },
  });
}
