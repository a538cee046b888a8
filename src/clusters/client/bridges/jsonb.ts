// Helpers for storing arbitrary user JSON in `jsonb` columns.
import { QuorumcastError } from '../../../base/quorumcast-error.ts';
import type { Sql } from './database.ts';

/**
 * Matches the escapes of JSON. The group captures those that `jsonb` refuses: NUL and surrogates. `JSON.stringify`
 * escapes a surrogate only if it is unpaired.
 */
const ESCAPES = /\\(?:(u0000|ud[89a-f][0-9a-f]{2})|.)/g;

/** Replaces the characters that `jsonb` refuses with U+FFFD. The text must come from `JSON.stringify`. */
export function storable(json: string): string {
  if (!json.includes('\\u')) return json;
  return json.replace(ESCAPES, (text, refused) => (refused === undefined ? text : '\ufffd'));
}

/**
 * Requires the database encoding UTF8. In another encoding, any user could stop the sink by submitting one character
 * that the database cannot store.
 */
export async function requireUtf8(sql: Sql, what: 'state' | 'history'): Promise<void> {
  const [{ encoding = '' } = {}] = await sql<{ encoding: string }>(
    "select current_setting('server_encoding') as encoding",
  );
  if (encoding !== 'UTF8')
    throw new QuorumcastError(
      'ERR_CONFIG',
      `this database has the encoding ${encoding}, and a ${what} needs UTF8`,
      {
        hint: 'create one with `createdb --encoding UTF8 --template template0`',
      },
    );
}
