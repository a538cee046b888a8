// The URL at which clients reach a member's public listener, as cards and definitions name it.
//
// All members must agree on whether a definition is valid, so a pattern decides that, and not the platform's URL parser.
import * as v from 'valibot';
import { QuorumcastError } from '../../../../host/platform/errors.ts';

const LENGTH_MAX = 200;
const ANY_HOST = String.raw`[a-z0-9_-]+(\.[a-z0-9_-]+)*|\[[0-9a-f:]+\]`;
/** Part of the format of definitions, so it cannot follow changes of `isLoopback`. */
const LOOPBACK = String.raw`localhost|127(\.\d{1,3}){3}|\[::1\]`;
const PATTERN = new RegExp(
  String.raw`^(https://(${ANY_HOST})|http://(${LOOPBACK}))(:[1-9]\d{0,4})?(/[\w~%-][\w.~%-]*)*$`,
);
const FORM = `https://HOST[:PORT][/PATH] in at most ${LENGTH_MAX} characters, without a query or a password; http: is only for loopback`;

function isPublicUrl(text: string): boolean {
  return text.length <= LENGTH_MAX && PATTERN.test(text);
}

/** A public URL in canonical form. */
export const urlField: v.GenericSchema<string> = v.pipe(v.string(), v.check(isPublicUrl, `must be ${FORM}`));

/** Returns the canonical form of the public URL of the member `name`. @throws QuorumcastError ERR_USAGE */
export function publicUrl(name: string, text: string): string {
  const url = URL.canParse(text) ? new URL(text).href.replace(/\/$/, '') : '';
  if (isPublicUrl(url)) return url;
  // The text is not quoted, since it may have a password.
  throw new QuorumcastError('ERR_USAGE', `the URL of ${name} is not valid`, { hint: `write ${FORM}` });
}
