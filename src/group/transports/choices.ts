/**
 * The options for which no default is safe once packets leave the program. A default `storage` would make a reload a lie, no default
 * quota suits both new and stored groups, and another default `payloadBytes` would open every stored group empty.
 */

import { QuorumcastError } from '../../base/quorumcast-error.ts';
import { shortPayloadBytes } from '../member/definition.ts';
import type { GroupOptions } from '../member/types.ts';
import type { TransportOptions } from './combine.ts';
import { isMemoryRelay } from './memory-relay.ts';

export type Choice = 'storage' | 'quotaBytes' | 'payloadBytes';

export const isInProcess = ({ transport, moreTransports = [] }: TransportOptions): boolean =>
  [transport, ...moreTransports].every(isMemoryRelay);

/** `names` are the missing options. The hint has their values for a new group, and those that were the defaults of 0.13.0. */
export function unchosen(call: string, names: readonly string[], hint: string): QuorumcastError {
  const list = new Intl.ListFormat('en').format(names.map((name) => `\`${name}\``));
  const defaults = names.length === 1 ? 'which has no safe default' : 'which have no safe defaults';
  return new QuorumcastError('ERR_CONFIG', `${call} needs ${list}, ${defaults}`, { hint });
}

export const pasteHint = (fresh: string, kept: string): string =>
  `for a new group, add at every member:\n  ${fresh}\nto go on with a group of 0.13.0 as it is, add instead:\n  ${kept}`;

const ENDLESS =
  '\na group without an end also needs `keepMs`, with which the quota renews: see docs/guides/services.md';

/** `durableStorage` is a value of `storage` that works on this platform. @throws QuorumcastError ERR_CONFIG */
export function requireChoices(options: GroupOptions, durableStorage: string): void {
  if (isInProcess(options)) return;
  const size = Object.keys(options.members).length;
  const values: Record<Choice, readonly [fresh: string, kept: string]> = {
    storage: [`'${durableStorage}'`, "'memory'"],
    quotaBytes: [size <= 8 ? '2 ** 24' : `${Math.ceil(size / 8)} * 2 ** 24`, 'Infinity'],
    payloadBytes: [`${shortPayloadBytes(size)}`, '2 ** 20'],
  };
  const missing = (Object.keys(values) as Choice[]).filter((name) => options[name] === undefined);
  const lineOf = (at: 0 | 1): string => missing.map((name) => `${name}: ${values[name][at]},`).join(' ');
  if (missing.length > 0)
    throw unchosen(
      'joinGroup',
      missing,
      pasteHint(lineOf(0), lineOf(1)) + (missing.includes('quotaBytes') ? ENDLESS : ''),
    );
}
