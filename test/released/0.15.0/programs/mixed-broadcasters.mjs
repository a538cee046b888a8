// Broadcasters of both releases in one committee. The first member has this release, and the last one the later.
import * as later from 'quorumcast/protocols';
import { CHECKOUT } from '../data/released/tools.mjs';
import { alike, say, until } from './kit.mjs';

const released = await import(new URL('dist/protocols.js', CHECKOUT));
const LONG = 70_000;
/** The lengths of each sender's messages: more than the wide window, and some that go in shards among seven. */
const LENGTHS = [...new Array(1_100).fill(32), LONG, LONG, 1];

export async function sayBroadcasters(label, f, isReleased) {
  const [prng, reports, senders] = [new later.Prng(f), [], [0, isReleased.length - 1]];
  const delivered = isReleased.map(() => isReleased.map(() => []));
  /** By member: its uploaded bytes, and the version of its last packet to each peer. */
  const [sent, versions] = [isReleased.map(() => 0), isReleased.map(() => [])];
  let isLossy = true;
  const members = isReleased.map((isOld, self) => {
    const { Committee, createBroadcaster } = isOld ? released : later;
    return createBroadcaster({
      name: label,
      committee: new Committee(isReleased.length, f),
      self,
      payloadBytes: LONG,
      send(to, packet) {
        sent[self] += packet.length;
        versions[self][to] = packet[0];
        if (!(isLossy && prng.chance(1, 20))) setImmediate(() => members[to].receive(self, packet));
      },
      onDeliver: ({ sender, payload }) => delivered[self][sender].push(payload.length),
      onFault: (fault) => reports.push(fault),
      onGap: (gap) => reports.push(gap),
      onLinkError: (error) => reports.push(error),
    });
  });
  const untilDelivered = (sender, count) => until('all have delivered', () => reports.length > 0 || delivered.every((each) => each[sender].length === count));

  for (const length of LENGTHS) for (const sender of senders) members[sender].broadcast(new Uint8Array(length));
  for (const sender of senders) await untilDelivered(sender, LENGTHS.length);
  say(`${label}, all deliver although packets are lost`, alike([LENGTHS, ...delivered.flatMap((each) => senders.map((sender) => each[sender]))]));
  say(`${label}, the packets between the releases`, [versions[senders[0]][senders[1]], versions[senders[1]][senders[0]]]);

  // Without losses, only shards are passed on by the other members.
  isLossy = false;
  for (const sender of members.length >= 7 ? senders : []) {
    const byOthers = () => sent.reduce((sum, bytes) => sum + bytes) - sent[sender];
    const before = byOthers();
    members[sender].broadcast(new Uint8Array(LONG));
    await untilDelivered(sender, LENGTHS.length + 1);
    say(`${label}, ${isReleased[sender] ? 'this' : 'the later'} release sends shards`, byOthers() - before > 2 * LONG);
  }
  for (const member of members) member.close();
  say(`${label}, faults and gaps`, reports);
}
