import { createHmac } from 'node:crypto';
import { reasonOf, remedyOf } from '../../../base/reason.ts';
import { shellWord } from '../../../base/shell-word.ts';
import { refuseReadableByAll } from '../../../host/access/secret-file.ts';
import { QuorumcastError } from '../../../host/platform/errors.ts';
import { readTextFile } from '../../../host/platform/file-kind.ts';
import type { CheckedSignIn } from './settings.ts';

/** How a member derives its users' ids. It depends on nothing in the data directory, nor on the member's key. */
export interface UserIds {
  /** Returns the part of a user's id after the member's name. Without the secret nobody can test a guess at the subject. */
  pseudonymOf(subject: string): string;
  /** Changes whenever the ids do. The state keeps the first, so a wrong secret cannot give users new ids unnoticed. */
  readonly fingerprint: string;
}

export const OTHER_SECRET_HINT =
  'restore the first signIn.issuer, signIn.secretFile and signIn.subjectClaim; if the provider has moved, set signIn.firstIssuer; if the secret is lost, see docs/clusters/guides/providers.md#the-secret';

/** Reads the secret. It is never created here, since a new one would silently replace a lost one. @throws QuorumcastError ERR_CONFIG */
export async function loadUserIds({
  secretFile,
  firstIssuer,
  subjectClaim,
}: CheckedSignIn): Promise<UserIds> {
  // With `set -C` the shell overwrites no file.
  const command = `(umask 077; set -C; openssl rand -hex 32 > ${shellWord(secretFile)})`;
  const advice = (make: string): string =>
    `restore it from your backup; if nobody has signed in yet, ${make} with \`${command}\``;
  const text = await readTextFile(secretFile).catch((cause: unknown) => {
    throw new QuorumcastError(
      'ERR_CONFIG',
      `signIn.secretFile ${secretFile} cannot be read: ${reasonOf(cause)}`,
      {
        hint: remedyOf(cause, advice('make it')),
        cause,
      },
    );
  });
  const secret = text.trim();
  if (!/^[0-9a-f]{64}$/i.test(secret))
    throw new QuorumcastError(
      'ERR_CONFIG',
      `signIn.secretFile ${secretFile} does not hold 64 hexadecimal digits`,
      {
        hint: advice('delete it and make another'),
      },
    );
  await refuseReadableByAll('signIn.secretFile', secretFile);
  const derive = (tag: string, ...more: string[]): string =>
    createHmac('sha256', Buffer.from(secret, 'hex'))
      .update(`${tag}\0${JSON.stringify([firstIssuer, subjectClaim, ...more])}`)
      .digest('hex')
      .slice(0, 32);
  return {
    pseudonymOf: (subject) => derive('quorumcast/user/1', subject),
    fingerprint: derive('quorumcast/user-ids/1'),
  };
}
