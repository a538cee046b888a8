// The topics of `agree` reach members that were not there.
import { expect, test } from 'vitest';
import { concatBytes } from '../../../../src/base/bytes.ts';
import { channelFrame, channelMessageIn } from '../../../../src/base/codec/channel-frame.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND, WIRE_VERSION_MIN } from '../../../../src/base/codec/frame.ts';
import { signCluster } from '../../../../src/clusters/host/membership/definition/signatures.ts';
import { SAYS } from '../../../../src/clusters/member/sync/topic-verdict.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { withOrderVersion } from '../../../kit/node.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { elect, inForce, knock, vote } from '../../../kit/votes.ts';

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

test('a call that times out before its topic is judged says that it has had no effect', async () => {
  const stage = await decided(1, 'quorum');
  bendAnswers(stage, 'p0', () => undefined);
  await elect(stage, { cards: ['q1', 'q2', 'q3'].map((name) => stage.card(name)) });
  const timeout = new AbortController();
  stage.clock.after(1_000, () => timeout.abort(new DOMException('', 'TimeoutError')));
  const call = stage.node('q1').agree('fresh', true, { signal: timeout.signal });
  expect(await stage.settle(call.catch((error) => error))).toMatchObject({
    code: 'ERR_TIMEOUT',
    definite: true,
    hint: 'nothing was proposed; ask again',
  });
});

test.each([
  ['is silent', () => undefined],
  [
    'denies all',
    (body) => (body.length % 32 === 0 ? new Uint8Array(0) : new Uint8Array(body.length).fill(SAYS.fresh)),
  ],
  [
    'names a fresh topic',
    (body) => (body.length % 32 === 0 ? hashOf('fresh') : new Uint8Array(body.length).fill(SAYS.holds)),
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

const DENIES = (body) => (body.length % 32 === 0 ? new Uint8Array(0) : new Uint8Array(body.length));
const INVENTS = (body) =>
  body.length % 32 === 0 ? hashOf('fresh') : new Uint8Array(body.length).fill(SAYS.holds);

/** Four members, of which p3 was down for a decision and is back. */
async function missedByOne(changes: string, options = {}) {
  const stage = new VirtualEpochs(4, { changes, ...options });
  await stage.run();
  stage.kill('p3');
  expect(await agree(stage, 'refund', true, ['p0', 'p1', 'p2'])).toEqual([1, 1, 1]);
  await stage.run(['p3']);
  return stage;
}

const twoReplaced = (stage: VirtualEpochs) => ({
  cards: [stage.card('q0'), stage.card('q1')],
  without: ['p0', 'p1'],
});

test.each(['all', 'quorum'])('two of four cannot leave at once after a decision (%s)', async (changes) => {
  const stage = await missedByOne(changes);
  const refusal = { code: 'ERR_CLUSTER_MISMATCH', hint: expect.stringContaining('at most 1') };
  await expect(stage.settle(stage.node('p2').propose(twoReplaced(stage)))).rejects.toMatchObject(refusal);
  const file = stage.signed(twoReplaced(stage));
  await expect(stage.settle(stage.node('p2').changeEpoch(file))).rejects.toMatchObject(refusal);
  await expect(stage.settle(stage.node('p3').changeEpoch(file))).rejects.toMatchObject(refusal);
  for (const name of ['p2', 'p3']) {
    stage.kill(name);
    stage.start(name, { cluster: file });
    await stage.until(() => stage.events('epoch.file-waits', name).length > 0);
  }
});

test.each([
  ['all', {}],
  ['quorum', {}],
  ['all', { ordered: false, record: false }],
])(
  'a decision stands if the member that missed it replaces two by file (%s, %o)',
  async (changes, options) => {
    const stage = await missedByOne(changes, options);
    const cards = ['q0', 'q1'].map((name) => stage.card(name, options.record));
    // p3 would refuse the file if it heard of the topic.
    for (const name of ['p0', 'p1', 'p2']) bendAnswers(stage, name, () => undefined);
    await stage.propose({ cards, without: ['p0', 'p1'] }, 'p3');
    stage.tamper.clear();
    await stage.run(['q0', 'q1']);
    await stage.ready();
    for (const name of ['p0', 'p1']) stage.kill(name);
    expect(await agree(stage, 'refund', false)).toEqual(Array(4).fill('ERR_RETENTION'));
    expect(await agree(stage, 'fresh', false)).toEqual([0, 0, 0, 0]);
  },
);

test.each([
  ['all', 'denies', DENIES],
  ['quorum', 'denies', DENIES],
  ['all', 'invents', INVENTS],
  ['quorum', 'invents', INVENTS],
])('one missed a decision, one leaves (%s), and one %s topics', async (changes, _, bend) => {
  const stage = await missedByOne(changes);
  bendAnswers(stage, 'p2', bend);
  await replace(stage, 'p0', 'q0');
  const heirs = ['p3', 'q0'];
  expect(await agree(stage, 'refund', false, heirs)).toEqual(Array(2).fill('ERR_RETENTION'));
  expect(await agree(stage, 'fresh', false, [...heirs, 'p1'])).toEqual([0, 0, 0]);
});

test('what a leaver has handed over outlasts restarts', async () => {
  const stage = await missedByOne('all');
  for (const name of ['p1', 'p2', 'p3']) bendAnswers(stage, name, () => undefined);
  await replace(stage, 'p0', 'q0');
  for (const name of stage.names) stage.kill(name);
  stage.tamper.clear();
  bendAnswers(stage, 'p2', INVENTS);
  await stage.run();
  expect(await agree(stage, 'fresh', false, ['p1', 'p3', 'q0'])).toEqual([0, 0, 0]);
});

test('a leaver that invents topics blocks none', async () => {
  const stage = await decided(4);
  bendAnswers(stage, 'p0', INVENTS);
  await replace(stage, 'p0', 'q0');
  expect(await agree(stage, 'fresh', false)).toEqual([0, 0, 0, 0]);
});

test('one of three founders cannot block a topic among four', async () => {
  const stage = await decided(3);
  bendAnswers(stage, 'p0', INVENTS);
  await elect(stage, { cards: [stage.card('q0')] });
  expect(await agree(stage, 'fresh', false, ['p1', 'p2', 'q0'])).toEqual([0, 0, 0]);
  expect(await agree(stage, 'refund', false, ['q0'])).toEqual(['ERR_RETENTION']);
});

test('a member that has handed over its topics decides no more, also after a restart', async () => {
  const stage = await decided(4);
  // p3 holds the change up, since it never gets the file.
  stage.kill('p3');
  await stage.propose({ without: ['p0'] }, 'p1');
  await stage.until(() => stage.file('p1', 'topics.json') !== undefined);
  for (const isRestarted of [false, true]) {
    if (isRestarted) {
      stage.kill('p0');
      stage.start('p0');
      await stage.until(
        () =>
          stage
            .node('p0')
            ?.peers()
            .filter(({ connected }) => connected).length === 2,
      );
    }
    const topic = `late ${isRestarted}`;
    expect(await agree(stage, topic, true, ['p0'])).toEqual(['ERR_CLOSED']);
    for (const name of ['p1', 'p2'])
      stage
        .node(name)
        .agree(topic, true)
        .catch(() => undefined);
    await stage.until(() => stage.node('p1').agreement(topic)?.quietMs > 3_000);
    expect(stage.node('p0').agreement(topic)).toBeUndefined();
  }
});

test('a founder that is slow to answer, and leaves by file, still hands its topics over', async () => {
  const stage = await decided(1);
  bendAnswers(stage, 'p0', (body) => (Buffer.from(body).includes('"members"') ? body : undefined));
  await stage.propose({ cards: [stage.card('q0')] });
  await stage.run(['q0']);
  await stage.ready();
  stage.clock.after(20_000, () => stage.tamper.clear());
  await stage.propose({ without: ['p0'] }, 'q0');
  await stage.ready();
  stage.kill('p0');
  expect(await agree(stage, 'refund', false)).toEqual(['ERR_RETENTION']);
});

test('the only member that stays waits for the topics of the others, however long they take', async () => {
  const stage = await missedByOne('all');
  const leavers = ['p0', 'p1', 'p2'];
  for (const name of leavers) bendAnswers(stage, name, () => undefined);
  stage.clock.after(20_000, () => stage.tamper.clear());
  await stage.propose({ without: leavers }, 'p3');
  await stage.ready();
  expect(await agree(stage, 'refund', false)).toEqual(['ERR_RETENTION']);
});

test('a witness that falls silent after a lost member was replaced can be evicted', async () => {
  const stage = await decided(4, 'quorum');
  stage.kill('p0');
  bendAnswers(stage, 'p1', () => undefined);
  await elect(stage, { cards: [stage.card('q0')], givenUp: ['p0'] });
  stage.kill('p1');
  await elect(stage, { cards: [stage.card('q1')], givenUp: ['p1'] });
  expect(await agree(stage, 'refund', false)).toEqual(Array(4).fill('ERR_RETENTION'));
  expect(await agree(stage, 'fresh', false)).toEqual([0, 0, 0, 0]);
});

test('a quorum waits for a slow leaver, without whose list a liar could block topics', async () => {
  const stage = await decided(4, 'quorum');
  bendAnswers(stage, 'p0', () => undefined);
  bendAnswers(stage, 'p2', INVENTS);
  const { digest } = await stage.settle(
    stage.node('p1').propose({ cards: [stage.card('q0')], without: ['p0'] }),
  );
  const admitted = knock(stage, 'p1', { digest, identity: stage.key('q0') });
  await vote(stage, ['p2', 'p3'], digest);
  stage.clock.after(3_000, () => stage.tamper.delete('p0'));
  await stage.settle(admitted);
  await inForce(stage, ['p1', 'p2', 'p3'], digest);
  await stage.run(['q0']);
  expect(await agree(stage, 'fresh', false, ['p1', 'p3', 'q0'])).toEqual([0, 0, 0]);
});

/** Four members, of which these announce an earlier release, and answer nothing about topics. */
async function withOld(old: string[], changes: string) {
  const stage = new VirtualEpochs(4, { changes });
  const keys = stage.names.map((name) => stage.key(name));
  stage.definitions[0] = keys.reduce(signCluster, withOrderVersion(stage.cluster, 8));
  for (const name of old) {
    stage.wireVersions.set(name, WIRE_VERSION_MIN);
    bendAnswers(stage, name, () => undefined);
  }
  await stage.run();
  return stage;
}

test.each(['all', 'quorum'])('nobody leaves until at most f run an earlier release (%s)', async (changes) => {
  const stage = await withOld(['p1', 'p2'], changes);
  const change = { cards: [stage.card('q0')], without: ['p1'] };
  const refusal = { code: 'ERR_CLUSTER_MISMATCH', hint: expect.stringContaining('upgrade p1, p2 in place') };
  await expect(stage.settle(stage.node('p0').propose(change))).rejects.toMatchObject(refusal);
  await expect(stage.settle(stage.node('p0').changeEpoch(stage.signed(change)))).rejects.toMatchObject(
    refusal,
  );
  stage.wireVersions.clear();
  stage.tamper.clear();
  for (const name of ['p1', 'p2']) stage.kill(name);
  await stage.run(['p1', 'p2']);
  await replace(stage, 'p1', 'q0');
});

test('one vote replaces a dead member and one of an earlier release', async () => {
  const stage = await withOld(['p1'], 'quorum');
  stage.kill('p2');
  await elect(stage, { cards: [stage.card('q0'), stage.card('q1')], without: ['p1', 'p2'] }, [
    'p0',
    'p3',
    'p1',
  ]);
  expect(await agree(stage, 'fresh', false)).toEqual([0, 0, 0, 0]);
});

test('a member can be added while a witness of the last change is down', async () => {
  const stage = await missedByOne('quorum');
  stage.kill('p0');
  for (const [joining, without, voters] of [
    ['q0', ['p1'], ['p2', 'p3', 'p1']],
    ['q1', [], ['p2', 'p3', 'q0']],
  ] as const) {
    const [proposer, ...others] = voters;
    const { digest } = await stage.settle(
      stage.node(proposer).propose({ cards: [stage.card(joining)], without }),
    );
    const admitted = knock(stage, proposer, { digest, identity: stage.key(joining) });
    await vote(stage, others, digest);
    await stage.settle(admitted);
    await inForce(stage, ['p2', 'p3'], digest);
    await stage.run([joining]);
  }
  const running = ['p2', 'p3', 'q0', 'q1'];
  expect(await agree(stage, 'fresh', false, running)).toEqual([0, 0, 0, 0]);
  expect(await agree(stage, 'refund', false, running)).toEqual(Array(4).fill('ERR_RETENTION'));
});

test('a quorum that keeps too few members is told to take smaller steps', async () => {
  const stage = new VirtualEpochs(4, { changes: 'quorum' });
  await stage.run();
  const change = { cards: ['q0', 'q1', 'q2'].map((name) => stage.card(name)), without: ['p1', 'p2', 'p3'] };
  await expect(stage.settle(stage.node('p0').propose(change))).rejects.toMatchObject({
    hint: expect.stringContaining('in a later change'),
  });
});

test('a liar cannot make a member refuse a file by claiming topics', async () => {
  const stage = new VirtualEpochs(4);
  await stage.run();
  bendAnswers(stage, 'p0', INVENTS);
  await stage.propose({ without: ['p0', 'p1', 'p2'] }, 'p3');
  await stage.ready();
});

test('a member of an earlier release does not outweigh what a leaver has listed', async () => {
  const stage = await withOld(['p1'], 'quorum');
  stage.kill('p3');
  expect(await agree(stage, 'refund', true, ['p0', 'p1', 'p2'])).toEqual([1, 1, 1]);
  await stage.run(['p3']);
  // p2 stands for a member that joined while only earlier releases had the topic.
  bendAnswers(stage, 'p2', DENIES);
  await replace(stage, 'p0', 'q0');
  expect(await agree(stage, 'refund', false, ['p3', 'q0'])).toEqual(Array(2).fill('ERR_RETENTION'));
});
