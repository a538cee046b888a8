// The topics of `agree` reach members that were not there.
import { expect, test } from 'vitest';
import { concatBytes } from '../../../src/base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../src/base/codec/frame.ts';
import { nativeSha256 } from '../../../src/host/platform/sha256.ts';
import { VirtualEpochs } from '../../kit/virtual-epochs.ts';
import { elect } from '../../kit/votes.ts';

const HEAD_BYTES = 18;
const hashOf = (topic: string) => nativeSha256(Buffer.from(topic));

function agree(stage: VirtualEpochs, topic: string, value: boolean, names = stage.names) {
  const outcomeAt = (name: string) =>
    stage
      .node(name)
      .agree(topic, value)
      .then(
        (decided) => decided.value,
        ({ code }) => code,
      );
  return stage.settle(Promise.all(names.map(outcomeAt)));
}

/** Changes the answers of a member: `(body) => body | undefined`. */
function bendAnswers(stage: VirtualEpochs, name: string, bend) {
  stage.tamper.set(name, (bytes) => {
    const isChannel = bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.channel;
    const message = isChannel && channelMessageIn(bytes.subarray(FRAME_HEADER_BYTES), nativeSha256);
    if (message?.topic !== 'topics' || message.body[1] !== 3) return bytes;
    const bent = bend(message.body.subarray(HEAD_BYTES));
    return (
      bent &&
      channelFrame(
        { topic: 'topics', body: concatBytes(message.body.subarray(0, HEAD_BYTES), bent) },
        nativeSha256,
      )
    );
  });
}

async function decided(n: number, changes = 'all') {
  const stage = new VirtualEpochs(n, { changes });
  await stage.run();
  expect(await agree(stage, 'refund', true)).toEqual(Array(n).fill(1));
  return stage;
}

async function replace(stage: VirtualEpochs, leaving: string, joining: string) {
  const voters = stage.names.filter((name) => name !== leaving);
  await elect(
    stage,
    { cards: [stage.card(joining)], without: [leaving] },
    voters.slice(0, stage.cluster.committee.quorums.approve),
  );
  stage.kill(leaving);
}

test.each([
  [4, 'all'],
  [5, 'quorum'],
])('a decision stands after all %i members are replaced (changes: %s)', async (n, changes) => {
  const stage = await decided(n, changes);
  for (let at = 0; at < n; at += 1) await replace(stage, `p${at}`, `q${at}`);
  expect(await agree(stage, 'refund', false)).toEqual(Array(n).fill('ERR_RETENTION'));
  expect(await agree(stage, 'fresh', false)).toEqual(Array(n).fill(0));
});

test('a decision of one member stands among four, also if its answers come late', async () => {
  const stage = await decided(1, 'quorum');
  bendAnswers(stage, 'p0', () => undefined);
  await elect(stage, { cards: ['q1', 'q2', 'q3'].map((name) => stage.card(name)) });
  stage.clock.after(20_000, () => stage.tamper.clear());
  expect(await agree(stage, 'refund', false)).toEqual(Array(4).fill('ERR_RETENTION'));
});

test.each([
  ['is silent', () => undefined],
  ['denies all', (body) => (body.length % 32 === 0 ? new Uint8Array(0) : new Uint8Array(body.length))],
  [
    'names a fresh topic',
    (body) => (body.length % 32 === 0 ? hashOf('fresh') : new Uint8Array(body.length).fill(1)),
  ],
])('a liar that %s neither frees a topic, nor blocks one or a newcomer', async (_, bend) => {
  const stage = await decided(4);
  bendAnswers(stage, 'p0', bend);
  for (const at of [1, 2, 3]) await replace(stage, `p${at}`, `q${at}`);
  const heirs = ['q1', 'q2', 'q3'];
  expect(await agree(stage, 'refund', false, heirs)).toEqual(Array(3).fill('ERR_RETENTION'));
  expect(await agree(stage, 'fresh', false, heirs)).toEqual([0, 0, 0]);
});

test('a list of several pages arrives whole', async () => {
  const stage = new VirtualEpochs(1);
  await stage.run();
  const topics = Array.from({ length: 2_100 }, (_, at) => `topic ${at}`);
  for (let at = 0; at < topics.length; at += 10)
    await stage.settle(
      Promise.all(topics.slice(at, at + 10).map((topic) => stage.node('p0').agree(topic, true))),
    );
  await elect(stage, { cards: [stage.card('q0')] });
  await elect(stage, { without: ['p0'] });
  const { store } = stage.node('q0').readers;
  expect(topics.filter((topic) => store.epochOfTopic(topic) === undefined)).toEqual([]);
});
