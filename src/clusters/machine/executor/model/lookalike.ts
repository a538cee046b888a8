// The messages of a plain object are JSON, and have no reserved prefix. So a broadcast is refused by its shape.
import { QuorumcastError } from '../../../../base/quorumcast-error.ts';
import { isBytes } from '../../../../base/realm.ts';
import { decodeUtf8 } from '../../../../base/utf8.ts';
import { isOfMachine } from '../../../../node/calls/reserved.ts';
import { isJsonMessage, OBJECT_BEGINS } from './messages.ts';

/** Keeps an application from relaying its users' text as a command of this member. @throws QuorumcastError ERR_USAGE */
export function checkNoLookalike(payload: unknown): void {
  const isObject = isBytes(payload) && payload[0] === OBJECT_BEGINS && !isOfMachine(payload);
  const text = isObject ? decodeUtf8(payload) : payload;
  if (typeof text !== 'string' || !text.startsWith('{')) return;
  // Parsing every broadcast would be slow. The name of the field may be written with escapes.
  if (!(text.includes('"machine"') || text.includes('\\u00')) || !isJsonMessage(text)) return;
  throw new QuorumcastError('ERR_USAGE', 'the message has the form of a command to a state machine', {
    hint: 'send commands with `submit`; put other data with a field `machine` into an object of your own, such as `{ "data": … }`',
  });
}
