/**
 * Returns the name under which an IP address is rate-limited. A provider gives one customer a whole /64 of IPv6, which
 * therefore counts as one address. The Worker has a generated copy of this file, so it imports nothing.
 */
export function networkOf(address: string): string {
  const url = `http://[${address.replace(/%.*/, '')}]`;
  // Copy the string. It is kept for long, and a substring would keep the whole header in memory.
  if (!address.includes(':') || !URL.canParse(url)) return address.split('.').join('.');
  // `URL` normalises the address to one spelling, with hexadecimal groups only.
  const [head = [], tail = []] = new URL(url).hostname
    .slice(1, -1)
    .split('::')
    .map((part) => (part === '' ? [] : part.split(':')));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
  if (groups.slice(0, 6).join(':') !== '0:0:0:0:0:ffff') return `${groups.slice(0, 4).join(':')}::/64`;
  const [high = 0, low = 0] = groups.slice(6).map((group) => Number.parseInt(group, 16));
  return [high >> 8, high & 255, low >> 8, low & 255].join('.');
}
