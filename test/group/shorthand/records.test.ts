// The writer and the reader of shorthand, without packets.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../src/base/bytes.ts';
import { FRAME_KIND, MESSAGES_AT } from '../../../src/base/codec/frame.ts';
import { Prng } from '../../../src/base/prng.ts';
import { CODE, EXPANDED_BYTES_MAX } from '../../../src/group/links/shorthand/records.ts';
import VECTORS from '../../kit/golden/shorthand.json' with { type: 'json' };
import { runs } from '../../kit/runs.ts';
import { about, frameOf, linkOf, markOf, memberOf, shorthandFrame, statusOf, voteOn } from './kit.ts';

const SIZES = [4, 5, 6, 7, 8, 9, 10, 11, 12, 64];
const LARGEST = Number.MAX_SAFE_INTEGER;
const LARGEST_VARINT = [...Array(7).fill(255), 15];
const hexOf = (messages) => toHex(frameOf(messages));
const lengthOf = (frames) => frames.reduce((sum, { body }) => sum + body.length, 0);

/** The link from member 0 to member 1. `hear` gives member 0 messages over the link from another. */
function scene(n) {
  const [anna, ben] = [memberOf(n, 0), memberOf(n, 1)];
  const hear = (from, ...messages) => linkOf(memberOf(n, from), anna).pass(messages);
  return { anna, ben, hear, ...linkOf(anna, ben) };
}

/** What member 0 might send in a round, with extreme numbers, repetitions, false digests, and messages without a short form. */
function randomRound(prng, { anna: { n }, hear }, round) {
  const number = () =>
    prng.chance(4, 5) ? round : prng.pick([0, round - 1, round + 1, round + 2, 300, 2 ** 32, LARGEST]);
  const numbers = () => Array.from({ length: n }, number);
  return Array.from({ length: 6 }, () => {
    const [sender, instance] = [prng.pick([0, 2, n - 1]), number() || 1];
    const fields = prng.pick([{}, { seen: numbers() }, { expected: numbers() }, { ordered: undefined }]);
    const mark = markOf(n, sender, instance, { round, ...fields });
    if (sender !== 0 && prng.chance(4, 5)) hear(sender, mark);
    const other = about(sender, instance, { kind: 'initial', payload: prng.bytes(prng.below(90)) });
    const status = statusOf(
      numbers().map((base) => base || 1),
      prng.chance(1, 2),
    );
    const usual = [mark, voteOn(mark), voteOn(mark, 'ready'), status];
    const odd = [...usual, other, voteOn(other), voteOn(other, 'ready'), voteOn(mark, 'done')];
    return usual.map((message) => (prng.chance(2, 3) ? message : prng.pick(odd)));
  });
}

describe('the vectors of docs/reference/formats/shorthand.md', () => {
  const [own, equal, near] = [markOf(4, 0, 1), markOf(4, 2, 1), markOf(4, 3, 1, { seen: [0, 0, 1, 0] })];
  const leading = markOf(4, 0, 2, { expected: [0, 0, 300, 0] });
  const digest = new Uint8Array(32).fill(0xab);
  const MESSAGES = {
    round: [own, voteOn(equal), voteOn(near), voteOn(equal, 'ready')],
    leader: [own, leading, voteOn(near, 'ready')],
    digest: [about(1, 300, { kind: 'echo', digest }), about(1, 300, { kind: 'ready', digest })],
    status: [statusOf([1, 1, 1, 1], true), statusOf([2, 2, 1, 4])],
  };

  test.each(VECTORS)('$name', ({ name, frame }) => {
    const { hear, write, read } = scene(4);
    for (const mark of [equal, near]) hear(mark.sender, mark);
    const frames = write(MESSAGES[name]);
    expect(frames.map(({ body }) => toHex(shorthandFrame(body)))).toEqual([frame]);
    expect(hexOf(read(frames))).toBe(hexOf(MESSAGES[name]));
  });
});

test.each(SIZES)('among %i, the reader gets exactly the messages that were written, in order', (n) => {
  const [prng, link] = [new Prng(n), scene(n)];
  for (let round = 1; round <= runs(400); round += 1) {
    link.ben.nowMs += prng.below(500);
    link.grant();
    const lists = randomRound(prng, link, round);
    expect(hexOf(link.pass(...lists)), `round ${round}`).toBe(hexOf(lists.flat()));
  }
});

test.each(SIZES)('among %i, damaged records throw nothing, cost little, and change no other link', (n) => {
  for (let seed = 1; seed <= runs(200); seed += 1) {
    const [prng, link] = [new Prng(seed), scene(n)];
    const lists = randomRound(prng, link, 1);
    const frames = link.write(...lists);
    const { reader } = linkOf(memberOf(n, 2), link.ben);
    for (const { body } of frames.filter(({ kind }) => kind === FRAME_KIND.shorthand)) {
      const at = prng.below(body.length);
      const damaged = prng.pick([body, body.with(at, prng.below(256)), body.slice(at), body.slice(0, at)]);
      const before = link.ben.hasher.hashes;
      const expanded = reader.read(damaged);
      expect(link.ben.hasher.hashes - before).toBeLessThanOrEqual(damaged.length);
      if (expanded === undefined) break;
      expect(expanded.length).toBeLessThan(EXPANDED_BYTES_MAX + MESSAGES_AT);
    }
    expect(hexOf(link.read(frames)), `seed ${seed}`).toBe(hexOf(lists.flat()));
  }
});

test.each([
  ['no record', []],
  ['an unknown code', [CODE.grant + 1, 1, 2]],
  ['an unknown sender', [CODE.mark, 1, 2, 4]],
  ['the same mark before any', [2]],
  ['a READY without its ECHO', [128 + 2]],
  ['a second READY for one ECHO', [CODE.mark, 1, 2, 2, 128 + 2, CODE.vote + 14, 2, 1]],
  ['an ECHO of an ECHO', [CODE.mark, 1, 2, 2, CODE.vote + 10, 2, 1]],
  ['half a grant', [CODE.grant, 128]],
  ['a grant of less than a round', [CODE.grant, 3]],
  ['more grants than anybody can save up', [CODE.grant, 53, CODE.grant, 4]],
  ['an endless grant', [CODE.grant, ...Array(20).fill(255)]],
  ['half a digest', [CODE.vote + 3, 2, ...Array(16).fill(1)]],
  ['a negative number', [CODE.status, 4, 2]],
  ['a correction beyond the last number', [CODE.status, 4, 17]],
  ['endless corrections', [CODE.status, ...LARGEST_VARINT, 1]],
  ['a number that rises to 2^53', [CODE.status, 4, 0, ...LARGEST_VARINT, CODE.status, 2]],
  ['an instance that rises to 2^53', [CODE.mark, 1, 2, CODE.vote + 8, 2, ...LARGEST_VARINT, 2]],
  ['a varint of 2^53', [CODE.mark, ...Array(7).fill(128), 16, 2]],
])('a frame is malformed with %s', (_, records) => {
  expect(scene(4).reader.read(Uint8Array.from(records))).toBeUndefined();
});

describe('the bound on a frame', () => {
  test('stops the reader after 373 hashes', () => {
    const { reader, ben } = scene(64);
    expect(reader.read(Uint8Array.of(CODE.mark, 1, 2, ...Array(16_000).fill(2)))).toBeUndefined();
    expect(ben.hasher.hashes).toBeLessThanOrEqual(373);
  });

  test.each([16, 64])('admits all that a correct writer has queued among %i, with an empty cache', (n) => {
    const { hear, write, read } = scene(n);
    const lists = Array.from({ length: 640 / n }, (_, before) => {
      const marks = Array.from({ length: n }, (_, sender) => markOf(n, sender, before + 1));
      if (before < 4) for (const mark of marks.slice(1)) hear(mark.sender, mark);
      return [marks[0], ...marks.flatMap((mark) => [voteOn(mark), voteOn(mark, 'ready')])];
    });
    expect(hexOf(read(write(...lists)))).toBe(hexOf(lists.flat()));
  });
});

describe('a liar', () => {
  test("cannot lengthen the votes on another's mark", () => {
    const { anna, hear, write } = scene(4);
    write([markOf(4, 0, 1)]);
    const mark = markOf(4, 2, 1);
    const lie = () => linkOf(memberOf(4, 3), anna).reader.read(Uint8Array.of(CODE.mark, 1, 2, 2));
    expect(lie()).toBeDefined();
    hear(2, mark);
    lie();
    expect(lengthOf(write([voteOn(mark), voteOn(mark, 'ready')]))).toBe(2);
  });

  test.each([
    ['one round', { round: 1 }],
    ['later rounds', {}],
  ])('cannot use up the ration of a correct link with many marks of %s', (_, fields) => {
    const { ben, hear, pass } = scene(4);
    for (let instance = 1; instance <= 20; instance += 1) {
      const mark = markOf(4, 3, instance, fields);
      hear(3, mark);
      pass([voteOn(mark)]);
    }
    expect(ben.hasher.hashes).toBeLessThanOrEqual(2);
  });
});

describe('nothing is shortened that would come back changed:', () => {
  const mark = markOf(4, 0, 1);
  test.each([
    ['a mark with a signature', [about(0, 1, { kind: 'initial', payload: mark.body.payload.with(-1, 1) })]],
    ['a mark that names the next epoch', [markOf(4, 0, 1, { next: 'ab'.repeat(32) })]],
    ['a mark of another group size', [markOf(5, 0, 1)]],
    ["a mark in another's name", [markOf(4, 2, 1)]],
    ['an ECHO of another mark in that instance', [mark, voteOn(markOf(4, 0, 1, { decided: 5 }))]],
    ['a READY that differs from the ECHO', [voteOn(mark), voteOn(markOf(4, 0, 1, { decided: 5 }), 'ready')]],
    ['a true digest under another instance', [mark, { ...voteOn(mark), instance: 5 }]],
  ])('%s', (_, messages) => {
    expect(hexOf(scene(4).pass(messages))).toBe(hexOf(messages));
  });
});
