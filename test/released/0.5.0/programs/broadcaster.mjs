// `createBroadcaster` reads the recorded packets.
import * as later from 'quorumcast/protocols';
import { hashOf, hex } from '../data/views.mjs';
import { jsonOf, only, say, until } from './kit.mjs';

const all = [];
function member(library, self, send, more) {
  const [delivered, faults, gaps] = [[], [], []];
  const own = library.createBroadcaster({
    committee: new library.Committee(4, 1),
    self,
    send,
    payloadBytes: 2048,
    onDeliver: ({ sender, seq, payload }) => delivered.push([sender, seq, hex(payload)]),
    onFault: (fault) => faults.push(fault),
    onGap: (gap) => gaps.push(gap),
    ...more,
  });
  all.push(own);
  return { own, self, delivered, faults, gaps };
}
const closeAll = () => all.splice(0).forEach((each) => each.close());
/** Senders come in any order, but each one's messages in theirs. */
const bySender = ({ delivered }) => delivered.toSorted(([a], [b]) => a - b);
const heard = jsonOf('packets/heard.json').map(([from, text]) => [from, Uint8Array.from(Buffer.from(text, 'base64'))]);
{
  const [listener, other] = [{}, { payloadBytes: 4096 }].map((more) => member(later, 3, () => {}, more));
  for (const [i, [from, bytes]] of heard.entries()) listener.own.receive(from, i % 2 ? bytes : bytes.buffer);
  await until('the recorded packets are delivered', () => listener.delivered.length >= 12 || listener.faults.length > 0);
  say('recorded packets', [bySender(listener).map(([sender, seq, payload]) => `${sender}#${seq} ${payload.length / 2}`).join(), hashOf(bySender(listener)), listener.faults]);
  other.own.receive(...heard[0]);
  for (const bytes of [heard[0][1].with(20, heard[0][1][20] ^ 1), new Uint8Array(0)]) listener.own.receive(1, bytes);
  say('other settings, and damaged bytes', [only(other.faults[0], 'accused code'), other.delivered, only(listener.faults[0], 'accused code')]);
  closeAll();
}
