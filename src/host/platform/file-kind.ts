import { readFile } from 'node:fs/promises';
import { NAME_PATTERN } from '../../base/name.ts';
import { decodeText } from '../../base/text.ts';

/** The kinds of files of this project, by their first key. `settings` files have no such key. */
export type FileKind = 'key' | 'card' | 'cluster' | 'coin' | 'evidence' | 'settings';

/** Descriptions of the kinds, with advice on where to find the expected one. */
const KINDS: Readonly<Record<FileKind, { readonly is: string; readonly find: string }>> = {
  key: { is: 'a secret key', find: 'name the NAME.key that `quorumcast keygen` made' },
  card: { is: 'the public card of a member', find: 'name the NAME.card.json that `quorumcast keygen` made' },
  cluster: { is: 'a cluster definition', find: 'name the cluster.json that `quorumcast cluster init` made' },
  coin: { is: 'a secret share of a coin', find: 'name the NAME.coin that `quorumcast cluster deal` made' },
  evidence: { is: 'evidence', find: 'name a file that `quorumcast evidence export` made' },
  settings: { is: 'settings', find: 'name the quorumcast.json of this member' },
};

/** Whether this is the name of a kind of file. */
export function isFileKind(word: unknown): word is FileKind {
  return typeof word === 'string' && Object.hasOwn(KINDS, word);
}

/**
 * Explains that a file is of a different kind than expected. A secret key in place of a public file was probably sent
 * by its owner by mistake, and lets the recipient impersonate that member. `name` is the owner that the file states.
 */
export function describeOtherKind(
  found: FileKind,
  wanted: FileKind,
  name: unknown,
): { readonly message: string; readonly hint: string } {
  // The name comes from an untrusted file, so show it only if it is a valid member name.
  const owner = typeof name === 'string' && NAME_PATTERN.test(name) ? name : 'a member';
  const is =
    found === 'key'
      ? `the SECRET key of ${owner}`
      : found === 'card'
        ? `the public card of ${owner}`
        : KINDS[found].is;
  const message = `${found === 'settings' ? 'these are' : 'this is'} ${is}, not ${KINDS[wanted].is}`;
  const { find } = KINDS[wanted];
  if (found !== 'key') return { message, hint: find };
  const leaked = `If it is your own key, keep it. If it was sent to you, it is no longer secret: delete it. ${owner} must make a new one with \`quorumcast keygen\` and send the new card`;
  return { message, hint: `${find}. ${leaked}` };
}

/**
 * Reads a text file in UTF-8, or in UTF-16 with a byte order mark.
 * @throws errors of the file system; Error that names the cause for other files
 */
export async function readTextFile(path: string): Promise<string> {
  return decodeText(await readFile(path));
}
