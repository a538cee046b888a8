import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The header with the own token of the member in this data directory. Empty while it has none. */
export function bearerOf(dataDir: string): Record<string, string> {
  try {
    return { authorization: `Bearer ${readFileSync(join(dataDir, 'http/token'), 'utf8').trim()}` };
  } catch {
    return {};
  }
}
