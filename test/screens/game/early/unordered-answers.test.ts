import { expect, test } from 'vitest';
import { ASK_MARKER, isOfAsk } from '../../../../src/group/ask/ask-runner.ts';
import { UnorderedAnswers } from '../../../../src/group/ask/unordered-answers.ts';
import { GroupWorld } from '../../../../src/lab/virtual/group-world.ts';
import { decodeAsk } from '../../../../src/protocol/ask/codec.ts';
import { answerOf, launchPage, say } from './page.ts';

test('no answer is kept that a saved book has seen, if a restart has lost its index', async () => {
  const world = new GroupWorld(4, 1);
  let isStalled = true;
  const pages = [];
  for (const id of world.names.keys())
    pages.push(await world.wait(launchPage(world, id, { isMute: () => isStalled })));
  const { parts } = pages[0];
  // The book is ahead of the order by the first answer.
  const { order } = parts.asks.runner.follower;
  const unordered = new UnorderedAnswers(parts, {
    follower: { order, index: 1, reach: async () => undefined },
    answerIn: (payload) =>
      isOfAsk(payload)
        ? {
            topic: 'q',
            answer: decodeAsk(payload.subarray(ASK_MARKER.length), parts.plan.cluster.committee).message,
          }
        : undefined,
    onMore: () => undefined,
  });
  async function keptAfter(ms) {
    unordered.start();
    await world.pass(ms);
    return unordered.of(3, 'q').map(({ text }) => new TextDecoder().decode(text));
  }

  say(pages[3], 'q', answerOf(1));
  expect(await keptAfter(2_000)).toEqual([]);
  isStalled = false;
  await world.until(() => order.length === 1);
  isStalled = true;
  say(pages[3], 'q', answerOf(2));
  expect(await keptAfter(500)).toEqual(['2']);
});
