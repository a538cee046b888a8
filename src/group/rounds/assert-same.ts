/** The public function `assertSame`. Its topic and contribution are a format: see `docs/reference/formats/rounds.md`. */

import { bytesEqual } from '../../base/bytes.ts';
import { checkCall, SIGNAL_ONLY } from '../../base/call-options.ts';
import { portableSha256 } from '../../base/crypto/digest.ts';
import { QuorumcastError } from '../../base/quorumcast-error.ts';
import type { Signal } from '../../base/signal.ts';
import { utf8Bytes } from '../../base/utf8.ts';
import { visible } from '../../base/visible.ts';
import { findInner } from '../ask/inner.ts';
import { checkRoundTopic } from '../books/round-calls.ts';
import type { Group } from '../member/types.ts';
import { encodeState } from './state-encoding.ts';

export const TOPIC_PREFIX = 'quorumcast/same ';
/** What the prefix leaves of a topic of `gather`. */
const TOPIC_BYTES_MAX = 112;
const VERSION = 1;

/**
 * Compares `state` with the states of the other members, which must all call it. All correct members for which it resolves have
 * equal states, and up to f liars alone cannot make it reject. A rejection does not tell who is right. With f = 0, and in a
 * unanimous group, one liar can cause it, so let it annul no result.
 *
 * A topic is 1 to 112 bytes of UTF-8, and is used once. `state` is plain data, and is read before the call returns. The order of
 * a Map or Set counts, and that of an object's keys does not. It must hold no secret, which could be guessed from its hash.
 * @throws QuorumcastError ERR_IDEMPOTENCY_CONFLICT if states differ, ERR_USAGE if `state` has a function, a cycle, an instance of
 * a class or over a million holes in arrays, and as `gather`
 */
export async function assertSame(
  group: Group,
  topic: string,
  state: unknown,
  options: { readonly signal?: Signal } = {},
): Promise<void> {
  if (typeof group?.gather !== 'function')
    throw new QuorumcastError(
      'ERR_USAGE',
      'the first argument of assertSame must be a group of `joinGroup` or of a lobby',
      { hint: 'both return a promise, which must be awaited' },
    );
  checkCall('assertSame', options, SIGNAL_ONLY);
  if (typeof topic === 'string' && (topic === '' || utf8Bytes(topic) > TOPIC_BYTES_MAX))
    throw new QuorumcastError('ERR_USAGE', `a topic of assertSame must have 1 to ${TOPIC_BYTES_MAX} bytes`);
  checkRoundTopic(topic);

  const own = Uint8Array.of(VERSION, ...portableSha256(encodeState(state)));
  findInner(group)?.rehearsal?.onState(state);
  const { contributions } = await group.gather(TOPIC_PREFIX + topic, own, options);
  const differing = contributions.filter(({ payload }) => !bytesEqual(payload, own));
  // All see the same n−f contributions. With at most f others, n−2f are equal to this one, and that is more than half.
  if (differing.length <= group.members.length - contributions.length) return;
  const names = differing.map(({ senderName }) => senderName).sort();
  throw new QuorumcastError(
    'ERR_IDEMPOTENCY_CONFLICT',
    `the state at "${visible(topic)}" differs from what ${names.join(', ')} reported`,
    {
      hint: names.includes(group.name)
        ? 'this member itself reported another state before: the topic is used twice, or the rules came to another result after a reload'
        : 'this does not tell who is right. Look for rules or schemas that depend on the version, the browser, the language or the clock',
    },
  );
}
