import type { IncomingMessage } from 'node:http';

/**
 * Returns a value for each line that a request has with this header. `name` is in lower case. Node's `headersDistinct` would first
 * build a table of all headers.
 */
export function headerValues({ rawHeaders }: IncomingMessage, name: string): string[] {
  const values: string[] = [];
  for (let at = 0; at < rawHeaders.length; at += 2) {
    const given = rawHeaders[at] as string;
    if (given.length === name.length && given.toLowerCase() === name)
      values.push(rawHeaders[at + 1] as string);
  }
  return values;
}
