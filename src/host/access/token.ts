import { reasonOf, remedyOf } from '../../base/reason.ts';
import { shellWord } from '../../base/shell-word.ts';
import { QuorumcastError } from '../platform/errors.ts';
import { readTextFile } from '../platform/file-kind.ts';
import { refuseReadableByAll } from './secret-file.ts';

/** Whether a text is a valid token: long enough not to be guessed, and allowed in a header. */
export function isToken(text: string): boolean {
  return /^[!-~]{16,512}$/.test(text);
}

/**
 * Reads the token from a file, without surrounding white space.
 * @throws QuorumcastError ERR_CONFIG that explains what is wrong
 */
export async function readToken(path: string): Promise<string> {
  const makeOne = `make one: \`(umask 077; openssl rand -hex 32 > ${shellWord(path)})\``;
  let text: string;
  try {
    text = await readTextFile(path);
  } catch (cause) {
    throw new QuorumcastError('ERR_CONFIG', `token file ${path} cannot be read: ${reasonOf(cause)}`, {
      hint: remedyOf(cause, makeOne),
      cause,
    });
  }
  const token = text.trim();
  if (isToken(token)) return token;
  throw new QuorumcastError('ERR_CONFIG', `token file ${path} ${whyNot(token)}`, { hint: makeOne });
}

/** Like `readToken`, for the token with which anybody can act as the member. @throws QuorumcastError ERR_CONFIG */
export async function readMemberToken(path: string): Promise<string> {
  const token = await readToken(path);
  await refuseReadableByAll('token file', path);
  return token;
}

/** Explains why a text is not a valid token, without quoting the text, which may be a secret. */
function whyNot(text: string): string {
  if (text === '') return 'is empty';
  if (/\s/.test(text)) return 'holds more than one word: a token is one line without spaces';
  if (!/^[!-~]*$/.test(text))
    return 'contains invalid characters: a token has only printable ASCII characters';
  return text.length < 16 ? 'holds fewer than 16 characters' : 'holds more than 512 characters';
}
