// Recognises the dates and URLs that every version of Node parses identically, in every time zone. The results affect
// outcomes, so any change needs a new revision of the state machine.

const DATE = /^(\d{4})(?:-(\d\d)(?:-(\d\d))?)?(?:T(.*))?$/s;
const TIME =
  /^(?:(?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d+)?)?|24:00(?::00(?:\.0+)?)?)(?:Z|[+-](?:[01]\d|2[0-3]):[0-5]\d)$/;
const DAYS = [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];

/**
 * Whether the text is an existing date in ECMAScript's format, with a time zone if it has a time. V8 parses many other
 * formats in local time.
 */
export function isPortableDate(text: string): boolean {
  const [, year, month = '01', day = '01', time] = DATE.exec(text) ?? [];
  if (year === undefined || (time !== undefined && !TIME.test(time))) return false;
  const isLeap = Number(year) % 4 === 0 && (Number(year) % 100 !== 0 || Number(year) % 400 === 0);
  const days = month === '02' && isLeap ? 29 : (DAYS[Number(month) - 1] ?? 0);
  return Number(day) >= 1 && Number(day) <= days;
}

/** The characters of RFC 3986. Versions of Node escape some others differently, and have different tables for hosts in Unicode. */
const URL_CHARACTERS = /^[\w\-.~:/?#[\]@!$&'()*+,;=%]*$/;
const DOT_SEGMENT = /(?:^|[/:])(?:\.|%2e){1,2}(?:\/|$)/i;

/**
 * Whether the URL has only `URL_CHARACTERS`, no Punycode or percent escapes in its host, and no "." or ".." segment.
 */
export function isPortableUrl(text: string): boolean {
  const [front = ''] = text.split(/[?#]/, 1);
  // Slashes after the scheme are optional, so the authority extends to the first slash after the host.
  const [, authority = ''] = /^(?:[a-z][a-z\d+.-]*:)*\/*([^/]*)/i.exec(front) ?? [];
  const hasOddHost = authority.includes('%') || /xn--/i.test(front);
  return URL_CHARACTERS.test(text) && !hasOddHost && !DOT_SEGMENT.test(front);
}
