import { channelFrame, channelMessageIn } from '../../../base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../base/codec/frame.ts';
import type { Prng } from '../../../base/prng.ts';
import { decodeUtf8, encodeUtf8 } from '../../../base/utf8.ts';
import { nativeSha256 } from '../../../host/platform/sha256.ts';

/**
 * Returns what a liar sends in the place of a frame. Of its votes in the epoch with the digest `epoch` each peer hears another story
 * each time, about these proposals. Other frames stay as they are.
 */
export function falseVotes(
  frame: Uint8Array,
  epoch: string,
  proposals: readonly string[],
  prng: Prng,
): readonly Uint8Array[] {
  const isChannel = frame[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
  const message = isChannel ? channelMessageIn(frame.subarray(FRAME_HEADER_BYTES), nativeSha256) : undefined;
  if (message?.topic !== 'votes' || message.body.length === 0) return [frame];
  const stance = JSON.parse(decodeUtf8(message.body));
  if (stance.epoch !== epoch) return [frame];
  const some = (): string[] => proposals.filter(() => prng.chance(2, 3));
  const winner = { ...stance.winner, digest: prng.pick(proposals), isOrdered: prng.chance(1, 2) };
  const text = prng.pick([
    JSON.stringify({ ...stance, votes: some(), ready: some() }),
    JSON.stringify({ ...stance, votes: proposals, ready: proposals, winner }),
    JSON.stringify({ ...stance, winner }),
    JSON.stringify({ ...stance, signatures: [] }),
    JSON.stringify(stance).slice(0, prng.below(message.body.length) + 1),
    '',
  ]);
  return text === '' ? [] : [channelFrame({ topic: 'votes', body: encodeUtf8(text) }, nativeSha256)];
}
