// Broadcasters of both releases in one committee, on links that lose a twentieth of the packets.
import assert from 'node:assert/strict';
import * as later from 'quorumcast/protocols';
import { CHECKOUT } from '../data/released/tools.mjs';
import { until } from './kit.mjs';

const released = await import(new URL('dist/protocols.js', CHECKOUT));
/** The lengths of each sender's messages: more than a window of this release, and some that the later one would send in shards. */
const LENGTHS = [...new Array(150).fill(32), 70_000, 70_000, 1];

/** Throws unless all deliver all messages of the first and the last member, and nobody reports anything. */
export async function checkBroadcasters(f, isReleased) {
  const [prng, reports] = [new later.Prng(f), []];
  const delivered = isReleased.map(() => isReleased.map(() => []));
  const members = isReleased.map((isOld, self) => {
    const { Committee, createBroadcaster } = isOld ? released : later;
    return createBroadcaster({
      committee: new Committee(isReleased.length, f),
      self,
      payloadBytes: 70_000,
      send: (to, packet) => prng.chance(1, 20) || setImmediate(() => members[to].receive(self, packet)),
      onDeliver: ({ sender, payload }) => delivered[self][sender].push(payload.length),
      onFault: (fault) => reports.push(fault),
      onGap: (gap) => reports.push(gap),
    });
  });
  for (const length of LENGTHS) for (const sender of [members[0], members.at(-1)]) sender.broadcast(new Uint8Array(length));
  await until('all have delivered', () => reports.length > 0 || delivered.every((each) => each.flat().length === 2 * LENGTHS.length));
  for (const member of members) member.close();
  assert.deepEqual(reports, []);
  for (const each of delivered) assert.deepEqual([each[0], each.at(-1)], [LENGTHS, LENGTHS]);
}
