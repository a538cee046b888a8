// Keeps a share in a file, in Node. The file is not encrypted.
import { createHash } from 'node:crypto';
import { link, open, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Share } from './share.ts';

const HEADER = 'quorumcast signing share 1';

export interface ShareRecord {
  readonly share: Share;
  /** The options of the generation, which tell a repeated call from one for another key. */
  readonly terms: string;
  /** Whether every correct holder has the key, and so needs this one's group no longer. */
  readonly isFinished: boolean;
}

const fileTextOf = (json: string) =>
  `${HEADER}\n${json}\n${createHash('sha256').update(json).digest('hex')}\n`;

/** Resolves to undefined if there is no such file. */
export async function readShareFile(path: string): Promise<ShareRecord | undefined> {
  const text = await readFile(path, 'utf8').catch((error) =>
    error.code === 'ENOENT' ? undefined : Promise.reject(error),
  );
  if (text === undefined) return undefined;
  const [, json = ''] = text.split('\n');
  if (text !== fileTextOf(json)) throw new Error(`${path} is damaged, or is no share of this version`);
  return JSON.parse(json);
}

/** Resolves once the record would survive a power loss. Never replaces another share, or a file that it cannot read. */
export async function writeShareFile(path: string, record: ShareRecord): Promise<void> {
  const earlier = await readShareFile(path);
  if (earlier !== undefined && !isDeepStrictEqual(earlier.share, record.share))
    throw new Error(`${path} holds another share`);
  const draft = `${path}.${record.share.publicKey.slice(0, 16)}`;
  // A draft that a crash has left may be a second name of the file itself.
  await rm(draft, { force: true });
  try {
    await writeFile(draft, fileTextOf(JSON.stringify(record)), { mode: 0o600, flush: true });
    // Unlike `rename`, `link` fails if another process has made the file meanwhile.
    await (earlier === undefined ? link : rename)(draft, path);
  } finally {
    await rm(draft, { force: true });
  }
  // Windows cannot sync a directory.
  if (process.platform === 'win32') return;
  const directory = await open(dirname(path));
  await directory.sync().finally(() => directory.close());
}
