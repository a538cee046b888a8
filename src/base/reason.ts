import { codeOf, isError } from './realm.ts';

/** Explains an error of the file system; returns the message of any other error. */
export function reasonOf(error: unknown): string {
  try {
    return REASONS[codeOf(error)] ?? (isError(error) ? error.message : String(error));
  } catch {
    // A user's callback may throw anything, such as an object without a prototype.
    return 'an error without a text';
  }
}

/** Returns the hint for a file that cannot be read: advice on permissions if access was denied, otherwise `missing`. */
export function remedyOf(error: unknown, missing: string): string {
  const isDenied = ['EACCES', 'EPERM'].includes(codeOf(error));
  return isDenied
    ? 'give this user read access: check the owner and permissions of the file and its folder'
    : missing;
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such file or folder',
  EACCES: 'permission denied',
  EPERM: 'not permitted',
  EISDIR: 'it is a folder',
  EEXIST: 'something else has this name',
  ENOTDIR: 'a part of the path is not a folder',
  ENOSPC: 'no space left',
  EROFS: 'the file system is read-only',
};
