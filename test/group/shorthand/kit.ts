import { FRAME_KIND } from '../../../src/base/codec/frame.ts';
import { decodeMessages } from '../../../src/base/codec/frame-cursor.ts';
import { encodeMark } from '../../../src/base/codec/mark.ts';
import { beginFrame, FramePacker } from '../../../src/base/codec/message-codec.ts';
import { Committee } from '../../../src/base/committee/committee.ts';
import { LIMITS_DEFAULT } from '../../../src/base/committee/limits.ts';
import { PayloadHasher } from '../../../src/base/crypto/digest.ts';
import { framesIn } from '../../../src/clusters/lab/virtual-ports/links.ts';
import { Marks } from '../../../src/group/links/shorthand/marks.ts';
import { Ration } from '../../../src/group/links/shorthand/ration.ts';
import { ShorthandReader } from '../../../src/group/links/shorthand/reader.ts';
import { Splitter } from '../../../src/group/links/shorthand/splitter.ts';
import { ShorthandWriter } from '../../../src/group/links/shorthand/writer.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';

const GROUP_DIGEST = new Uint8Array(32).fill(7);
const HASHER = new PayloadHasher(PLATFORM.sha256, GROUP_DIGEST);

/** A hasher that counts in `hashes`. */
export function countingHasher() {
  const hasher = new PayloadHasher((...parts) => ++hasher.hashes && PLATFORM.sha256(...parts), GROUP_DIGEST);
  return Object.assign(hasher, { hashes: 0 });
}

export const about = (sender, instance, body) => ({ kind: 'instance', sender, instance, body });
export const statusOf = (bases, resync = false) => ({ kind: 'status', bases, resync });

/** The INITIAL of a mark. By default its round is its instance, and it has seen the round before. */
export function markOf(n, sender, instance, fields = {}) {
  const before = instance - 1;
  const mark = { round: instance, decided: before, ordered: before, seen: Array(n).fill(before), ...fields };
  return about(sender, instance, { kind: 'initial', payload: encodeMark(mark) });
}

export function voteOn({ sender, instance, body }, kind = 'echo') {
  return about(sender, instance, { kind, digest: HASHER.digest(sender, instance, body.payload) });
}

export function frameOf(messages) {
  const packer = new FramePacker(1);
  for (const message of messages) packer.add(message);
  return packer.take();
}

export const shorthandFrame = (records) =>
  beginFrame(FRAME_KIND.shorthand, records.length).raw(Uint8Array.from(records)).take();

/** What the links of the member `id` share. Its time stands still unless a test moves `nowMs`. */
export function memberOf(n, id) {
  const bounds = { committee: new Committee(n, Math.floor((n - 1) / 3)), limits: LIMITS_DEFAULT, epoch: 1 };
  const hasher = countingHasher();
  const marks = new Marks(hasher);
  return { n, id, bounds, hasher, marks, splitter: new Splitter(bounds, marks, id), nowMs: 0 };
}

/**
 * One direction of a session. `write` returns the frames for some lists of messages, and `read` the messages of such frames. `grant`
 * stands for the other direction.
 */
export function linkOf(from, to) {
  const [ours, theirs] = [from, to].map(
    (member) => new Ration({ nowMs: () => member.nowMs, deliveries: () => 0 }, member.n),
  );
  const pushed = [];
  const writer = new ShorthandWriter(from.bounds, from.splitter, ours, (frames) =>
    pushed.push(...framesIn(frames)),
  );
  const reader = new ShorthandReader(to.bounds, to.marks, from.id, theirs);
  function grant() {
    ours.own += theirs.grant();
  }
  grant();
  function write(...lists) {
    for (const messages of lists) writer.write(frameOf(messages));
    writer.close();
    return pushed.splice(0);
  }
  const read = (frames) =>
    frames.flatMap(
      ({ kind, body }) =>
        decodeMessages(kind === FRAME_KIND.shorthand ? reader.read(body) : body, to.bounds).value ?? [],
    );
  return { write, read, reader, grant, pass: (...lists) => read(write(...lists)) };
}
