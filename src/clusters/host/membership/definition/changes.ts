import { bytesEqual } from '../../../../base/bytes.ts';
import { agreedRulesOf } from '../../../../proof/agreed-rules.ts';
import type { ClusterDefinition } from './definition.ts';
import { newRulesIn } from './machines.ts';
import { canGiveUp } from './next.ts';

const LIMITS = [
  ['payloadBytes', 'the longest message'],
  ['window', 'the number of open instances of a sender'],
  ['bytesPerSender', 'what is held for a sender'],
  ['messagesPerInstance', 'the number of messages in a batch'],
] as const;

/**
 * Formats a size without rounding. Members sign on the basis of this text, so different sizes must never look the same.
 */
function size(bytes: number): string {
  if (bytes % 1_048_576 === 0) return `${bytes / 1_048_576} MiB`;
  return bytes % 1024 === 0 ? `${bytes / 1024} KiB` : `${bytes} bytes`;
}

/** What the next epoch changes, one sentence each. */
export function describeChanges(now: ClusterDefinition, next: ClusterDefinition): readonly string[] {
  const changes: string[] = [];
  for (const { name, publicKey, addresses } of next.members) {
    const before = now.memberNamed(name);
    const at = addresses.join(', ');
    if (before === undefined) {
      const last = next.lastSeqs.get(name);
      changes.push(
        `${name} joins at ${at}${last === undefined ? '' : `, and its messages continue after number ${last}`}`,
      );
      continue;
    }
    if (next.givenUp.includes(name)) changes.push(`${name} is given up, and returns with a new key`);
    else if (!bytesEqual(before.publicKey, publicKey)) changes.push(`${name} gets a new key`);
    const was = before.addresses.join(', ');
    if (was !== at) changes.push(`${name} moves from ${was} to ${at}`);
  }
  for (const { name, url } of next.members) {
    const was = now.memberNamed(name)?.url;
    if (url === was) continue;
    if (url === undefined) changes.push(`${name} no longer has the URL ${was}`);
    else changes.push(`${name} gets the URL ${url}${was === undefined ? '' : ` in place of ${was}`}`);
  }
  for (const { name } of now.members) {
    if (next.memberNamed(name) === undefined)
      changes.push(next.givenUp.includes(name) ? `${name} is given up` : `${name} leaves`);
  }
  if (now.committee.f !== next.committee.f)
    changes.push(
      `the number of members that may be faulty goes from ${now.committee.f} to ${next.committee.f}`,
    );
  for (const [key, what] of LIMITS) {
    const [from, to] = [now.limits[key], next.limits[key]];
    const show = key === 'payloadBytes' || key === 'bytesPerSender' ? size : String;
    if (from !== to)
      changes.push(`${what} (${key}) ${to > from ? 'rises' : 'falls'} from ${show(from)} to ${show(to)}`);
  }
  if (canGiveUp(now) && !canGiveUp(next))
    changes.push(
      'WARNING: messages become too short to give up f lost members: raise payloadBytes, or lower window',
    );
  if (now.form !== next.form) changes.push(`the form of broadcast goes from ${now.form} to ${next.form}`);
  if (!now.ordered && next.ordered)
    changes.push('the total order of messages begins: the first message of this epoch has index 1');
  else if (now.orderVersion !== next.orderVersion)
    changes.push(`the rules of the order go from version ${now.orderVersion} to ${next.orderVersion}`);
  if (now.changes !== next.changes)
    changes.push('later changes need only a quorum, and messages are delivered when they are ordered');
  if (now.record === undefined && next.record !== undefined)
    changes.push('the record begins: messages of this epoch and later ones have receipts');
  for (const name of next.machines ?? [])
    if (now.machines?.includes(name) !== true && agreedRulesOf(next, name) === undefined)
      changes.push(`the machine "${name}" is listed: it cannot restart from its initial state`);
  for (const { machine, since, version, digest } of newRulesIn(next))
    changes.push(
      since === next.epoch
        ? `the machine "${machine}" begins with the rules ${digest}`
        : `the machine "${machine}" gets the rules ${digest} as version ${version}`,
    );
  for (const name of now.machines ?? []) {
    if (next.machines?.includes(name) === true) continue;
    const effect = agreedRulesOf(now, name)
      ? 'members stop running it'
      : 'members without its state can restart it from its initial state';
    changes.push(`WARNING: the machine "${name}" is dropped: ${effect}`);
  }
  if (now.coinKeys !== undefined)
    changes.push(
      next.previous === undefined
        ? 'the common coin ends: `quorumcast cluster deal` deals a new one'
        : 'the common coin ends, and a new one needs a change with a pause',
    );
  return changes;
}
