// Whole members whose agreements outlast their last decisions. Each test scripts one situation of `npm run lab -- long-life`.
import { describe, expect, test } from 'vitest';
import { variants } from '../kit/runs.ts';
import { filesOf, KEPT, outlastLog, range, shortMemory } from './short-memory.ts';

const { open, bitProposal, valueProposal, isAnnouncement } = await shortMemory();
// Here the 48 bits of a group's used names are equal for all topics.
const colliding = await shortMemory([
  { file: 'group/policy/used-names.js', find: 'return readNumber(', replace: 'return 1 + 0 * readNumber(' },
]);

const [LIAR, ANN, BEN, CLEO] = [0, 1, 2, 3];
const CORRECT = [ANN, BEN, CLEO];
const WITHOUT_CLEO = [LIAR, ANN, BEN];
const COINS = [{ hasCommonCoin: false }, { hasCommonCoin: true }];
const KINDS = [{ kind: 'cluster' }, { kind: 'group' }];
const SIZES = [4, 5, 6, 7, 8, 9, 10, 11, 12].map((n) => ({ n }));
const SYNC = Uint8Array.of(0);
/** Until a group's links have ended, they keep all messages for an absent member. */
const LINKS_END_MS = 60_000;

const all = (count, outcome) => range(count).map(() => outcome);
const openTopics = (life, id) => life.open(id).map(({ topic }) => topic);
const loggedTopics = (life, id) =>
  life.scene
    .member(id)
    .node.current.store.agreements()
    .open.map(({ topic }) => topic);

describe('a member votes only once in a topic', () => {
  const cases = COINS.flatMap((coin) => [false, true].map((restarts) => ({ ...coin, restarts })));
  test.each(cases)('although a liar proposes there again: %o', async ({ hasCommonCoin, restarts }) => {
    const life = await open({ kind: 'cluster', hasCommonCoin });
    // Cleo gets only the broadcasts of Ann's and Ben's proposals, and then loses her links.
    life.passes = (_, to, { body }) => to !== CLEO || (body[0] <= 3 && [ANN, BEN].includes(body[2]));
    const first = [life.call(ANN, 'paid', 'Ann'), life.call(BEN, 'paid', 'Ben')];
    await life.world.pass(100);
    life.scene.cutOff(CLEO);
    const late = life.call(CLEO, 'paid', 'Cleo');
    life.call(LIAR, 'paid', 'Dan');
    const [decision] = await life.outcomes(first);
    await life.agreeOnMany(WITHOUT_CLEO, 'other', 3 * KEPT, true);
    if (restarts) await outlastLog(life, WITHOUT_CLEO);
    if (restarts) for (const id of [ANN, BEN]) await life.restart(id);
    expect(life.scene.member(ANN).node.agreement('paid')).toBeUndefined();

    const voters = new Set();
    life.passes = (from, _, message) => {
      if (message.topic === 'paid' && message.body.length > 1 && !isAnnouncement(message)) voters.add(from);
      return from !== LIAR;
    };
    life.scene.reconnect(CLEO);
    life.say(LIAR, CORRECT, [valueProposal(LIAR, 'paid', Uint8Array.of(7), hasCommonCoin)]);
    expect(await life.outcomes([late])).toEqual([decision]);
    expect([ANN, BEN].filter((id) => voters.has(id))).toEqual([]);
    expect(life.violations).toEqual([]);
  });

  test.each(COINS)('and a repeated call returns the first decision: %o', async (coin) => {
    const life = await open({ kind: 'cluster', ...coin });
    await life.agree(CORRECT, 'bit', true);
    await life.agree(CORRECT, 'text', 'first');
    await outlastLog(life, CORRECT);
    await life.agreeOnMany(CORRECT, 'other', 2 * KEPT, true);
    await life.restart(ANN);
    expect(await life.agree(CORRECT, 'bit', false)).toEqual([1, 1, 1]);
    expect(await life.agree(CORRECT, 'text', 'second')).toEqual(all(3, 'first'));
    expect(life.scene.member(ANN).node.agreement('text')).toMatchObject({ state: 'settled', kind: 'value' });
    expect(await life.agree([ANN], 'bit', 'a text')).toEqual(['ERR_IDEMPOTENCY_CONFLICT']);
    expect(await life.agree([ANN], 'text', true)).toEqual(['ERR_IDEMPOTENCY_CONFLICT']);
    expect(life.violations).toEqual([]);
  });

  test('although a liar replays its decision, which a peer confirms', async () => {
    const life = await open({ kind: 'cluster' });
    life.scene.cutOff(CLEO);
    await life.agreeOnMany(WITHOUT_CLEO, 'old', KEPT, true);
    life.scene.cutOff(BEN);
    life.scene.reconnect(CLEO);
    await life.agreeOnMany([LIAR, ANN, CLEO], 'new', 4, true);
    life.scene.reconnect(BEN);
    const old = range(KEPT).map((at) => ({ topic: `old ${at}`, form: 'bit', body: Uint8Array.of(4, 1) }));
    for (const _ of range(4)) {
      life.say(LIAR, [ANN], old);
      await life.world.pass(2_100);
    }
    const { node } = life.scene.member(ANN);
    expect(range(4).map((at) => node.agreement(`new ${at}`)?.state)).toEqual(all(4, 'settled'));
    expect(life.violations).toEqual([]);
  });

  test.each(KINDS)('and does not start without the files of its old decisions: %o', async ({ kind }) => {
    const life = await open({ kind });
    await life.agreeOnMany(CORRECT, 'old', KEPT, true);
    await outlastLog(life, CORRECT);
    life.scene.kill(ANN);
    const disk = life.world.disks[ANN];
    for (const path of [...filesOf(life, ANN, '/decisions-'), ...filesOf(life, ANN, '/topics-')])
      disk.point(path, undefined);
    await expect(life.restart(ANN)).rejects.toMatchObject({
      code: 'ERR_STORAGE_CORRUPT',
      message: expect.stringContaining('decisions-00000000.qcd is missing'),
    });
  });

  test('and stops when a peer requests a value whose file it has lost', async () => {
    const life = await open({ kind: 'cluster' });
    await life.agreeOnMany(CORRECT, 'price', 2 * KEPT, 'ten');
    life.world.disks[ANN].point(filesOf(life, ANN, '/decisions-')[0], undefined);
    life.say(LIAR, [ANN], [{ topic: 'price 0', form: 'value', body: SYNC }]);
    await life.world.pass(1_000);
    expect(life.violations).toEqual([expect.stringMatching(/^no stop: .*\.qcd is missing/)]);
  });

  test('in a group, which takes no new topic for an old one with the same short hash', async () => {
    const life = await colliding.open({ kind: 'group' });
    await life.agreeOnMany(CORRECT, 'topic', 3 * KEPT, true);
    await life.restart(ANN);
    expect(await life.agree(CORRECT, 'new', false)).toEqual([0, 0, 0]);
    expect(await life.agree([ANN], 'topic 0', false)).toEqual(['ERR_RETENTION']);
    expect(life.violations).toEqual([]);
  });
});

describe('a decided agreement gives its place back', () => {
  const cases = [...COINS.map((coin) => ({ kind: 'cluster', ...coin })), { kind: 'group' }];
  test.each(cases.flatMap((one) => [false, true].map((hasJunk) => ({ ...one, hasJunk }))))(
    'although a liar has withheld its DECIDE during an outage: %o',
    async ({ hasJunk, ...options }) => {
      const life = await open(options);
      life.passes = (from, to, message) => !(from === LIAR && to === BEN && isAnnouncement(message));
      // Ben echoes it, which uses up his room at Cleo.
      if (hasJunk)
        life.say(LIAR, [BEN], [valueProposal(LIAR, 'junk', Uint8Array.of(7), options.hasCommonCoin)]);
      await life.world.pass(100);
      life.scene.cutOff(CLEO);
      await life.world.pass(LINKS_END_MS);
      await life.agreeOnMany(WITHOUT_CLEO, 'price', 4, 'ten');
      expect(life.open(BEN).filter(({ state }) => state === 'decided')).toHaveLength(4);
      life.scene.cutOff(LIAR);
      life.scene.reconnect(CLEO);
      await life.world.pass(30_000);
      expect(openTopics(life, BEN)).toEqual(hasJunk ? ['junk'] : []);
      expect(await life.agree(CORRECT, 'next', 'eleven')).toEqual(all(3, 'eleven'));
      expect(life.violations).toEqual([]);
    },
  );

  test('although the late members have filled their room with different decisions', async () => {
    const life = await open({ kind: 'cluster', n: 10, hasCommonCoin: true });
    const { liars, correct } = life.scene;
    const [present, late] = [correct.slice(0, 4), correct.slice(4)];
    life.passes = (from, _, message) => !(liars.includes(from) && isAnnouncement(message));
    for (const id of late) life.scene.cutOff(id);
    await life.agreeOnMany([...liars, ...present], 'price', 3, 'ten');
    for (const liar of liars) life.scene.cutOff(liar);
    life.passes = (_, to, { topic }) => !late.includes(to) || topic === `price ${late.indexOf(to)}`;
    for (const id of late) life.scene.reconnect(id);
    await life.world.pass(100);
    for (const id of late) await life.restart(id);
    life.passes = () => true;
    await life.world.pass(30_000);
    expect(correct.flatMap((id) => openTopics(life, id))).toEqual([]);
    expect(life.violations).toEqual([]);
  });

  test('and still answers a call while it stays open for any number of later decisions', async () => {
    const life = await open({ kind: 'cluster' });
    life.passes = (from, _, message) =>
      !(from === LIAR && message.topic === 'commit' && isAnnouncement(message));
    life.scene.cutOff(CLEO);
    await life.agree(WITHOUT_CLEO, 'commit', true);
    await life.agreeOnMany(WITHOUT_CLEO, 'other', 3 * KEPT, true);
    expect(openTopics(life, ANN)).toEqual(['commit']);
    expect(await life.agree([ANN], 'commit', true)).toEqual([1]);
  });
});

describe('a late member of a cluster gets the decision', () => {
  const cases = variants(SIZES).flatMap((size) => COINS.map((coin) => ({ ...size, ...coin })));
  test.each(cases.filter(({ n, hasCommonCoin }) => n <= 10 || hasCommonCoin))(
    'from the files of its peers, while the liars are silent: %o',
    async (options) => {
      const life = await open({ kind: 'cluster', ...options });
      const { liars, correct, committee } = life.scene;
      const [late, present] = [correct.slice(-liars.length), committee.ids.slice(0, -liars.length)];
      const long = 'v'.repeat(1_024);
      for (const id of late) life.scene.cutOff(id);
      const calls = range(4).flatMap((at) => [
        life.call(late[0], `price ${at}`, 'other'),
        life.call(late[0], `bit ${at}`, false),
      ]);
      await life.agreeOnMany(present, 'price', 4, long);
      await life.agreeOnMany(present, 'bit', 3 * KEPT, true);
      for (const id of liars) life.scene.cutOff(id);
      for (const id of present.slice(liars.length)) await life.restart(id);
      for (const id of late) life.scene.reconnect(id);
      expect(await life.outcomes(calls)).toEqual(range(4).flatMap(() => [long, 1]));
      await life.world.pass(30_000);
      expect(correct.flatMap((id) => openTopics(life, id))).toEqual([]);
      expect(await life.agree(correct, 'next', 'eleven')).toEqual(all(correct.length, 'eleven'));
      expect(life.violations).toEqual([]);
    },
  );
});

test.each([
  { kind: 'cluster', later: 0 },
  { kind: 'cluster', later: 3 * KEPT },
  { kind: 'group', later: 0 },
])(
  'a late call with the other kind of value fails, and gives its place back: %o',
  async ({ kind, later }) => {
    const life = await open({ kind });
    life.scene.cutOff(CLEO);
    await life.world.pass(LINKS_END_MS);
    await life.agreeOnMany(WITHOUT_CLEO, 'bit', 4 + later, true);
    life.scene.cutOff(LIAR);
    life.scene.reconnect(CLEO);
    const calls = range(4).map((at) => life.call(CLEO, `bit ${at}`, 'a text'));
    expect(await life.outcomes(calls)).toEqual(all(4, 'ERR_IDEMPOTENCY_CONFLICT'));
    for (const topic of ['next', 'after a restart']) {
      expect(await life.agree(CORRECT, topic, 'ten')).toEqual(all(3, 'ten'));
      await life.restart(CLEO);
    }
    expect(life.violations).toEqual([]);
  },
);

test('a call that meets a lost file fails, and stops its member', async () => {
  const life = await open({ kind: 'cluster' });
  await life.agreeOnMany(CORRECT, 'price', 2 * KEPT, 'ten');
  life.world.disks[ANN].point(filesOf(life, ANN, '/decisions-')[0], undefined);
  expect(await life.agree([ANN], 'price 0', 'nine')).toEqual(['ERR_STORAGE_CORRUPT']);
  expect(life.violations).toEqual([expect.stringMatching(/^no stop: .*\.qcd is missing/)]);
});

/** Cleo calls while she is offline. Ann then drops those decisions, and Ben keeps them. The liar is silent in the end. */
async function onlyBenRemembers(kind) {
  const life = await open({ kind });
  life.scene.cutOff(CLEO);
  await life.world.pass(LINKS_END_MS);
  const calls = range(4).map((at) => life.call(CLEO, `price ${at}`, 'ten'));
  await life.agreeOnMany(WITHOUT_CLEO, 'price', 4, 'ten');
  life.scene.cutOff(BEN);
  await life.world.pass(LINKS_END_MS);
  life.passes = (_, __, { topic }) => !topic.startsWith('price');
  life.scene.reconnect(CLEO);
  await life.agreeOnMany([LIAR, ANN, CLEO], 'other', KEPT, true);
  life.scene.cutOff(LIAR);
  life.passes = () => true;
  life.scene.reconnect(BEN);
  return { life, outcomes: await life.outcomes(calls) };
}

test('in a cluster, one peer in whose memory a decision is and one in whose file it is suffice', async () => {
  const { life, outcomes } = await onlyBenRemembers('cluster');
  expect(outcomes).toEqual(all(4, 'ten'));
  expect(life.violations).toEqual([]);
});

describe('a call in a topic that a group has dropped', () => {
  async function missed(count) {
    const life = await open({ kind: 'group' });
    life.scene.cutOff(CLEO);
    await life.world.pass(LINKS_END_MS);
    await life.agreeOnMany(WITHOUT_CLEO, 'price', count, 'ten');
    await life.agreeOnMany(WITHOUT_CLEO, 'other', KEPT, true);
    life.scene.reconnect(CLEO);
    await life.world.pass(20_000);
    return life;
  }

  test('fails, and closes the topic for good', async () => {
    const count = KEPT + 3;
    const life = await missed(count);
    const callAll = async () => {
      for (const at of range(count))
        expect(await life.agree([CLEO], `price ${at}`, 'nine')).toEqual(['ERR_RETENTION']);
      await life.world.pass(100);
      expect([openTopics(life, CLEO), loggedTopics(life, CLEO)]).toEqual([[], []]);
    };
    await callAll();
    await life.restart(CLEO);
    life.scene.cutOff(CLEO);
    await callAll();
    life.scene.reconnect(CLEO);
    await outlastLog(life, CORRECT);
    await life.restart(CLEO);
    life.scene.cutOff(CLEO);
    await callAll();
    expect(life.violations).toEqual([]);
  });

  test("leaves nothing in the log's index if only a liar has proposed there", async () => {
    const life = await missed(6);
    for (const at of range(6)) {
      life.say(LIAR, [CLEO], [valueProposal(LIAR, `price ${at}`, new Uint8Array(1_024))]);
      await life.world.pass(50);
      expect(openTopics(life, CLEO)).toEqual([`price ${at}`]);
      await life.world.pass(2_200);
    }
    await life.restart(CLEO);
    expect(loggedTopics(life, CLEO)).toEqual([]);
  });

  test('fails and takes no place if one peer has dropped it and one has not, and is closed once both have', async () => {
    const { life, outcomes } = await onlyBenRemembers('group');
    expect(outcomes).toEqual(all(4, 'ERR_RETENTION'));
    const { agreements } = life.scene.member(CLEO).node.current.engine;
    const further = range(agreements.ownMax('value')).map((at) => `further ${at}`);
    for (const topic of further.slice(1)) agreements.propose(topic, Uint8Array.of(1));
    expect(agreements.hasRoom({ topic: further[0], form: 'value' })).toBe(true);
    await life.restart(CLEO);
    await life.agreeOnMany(CORRECT, 'later', KEPT, true);
    await life.world.pass(70_000);
    expect(openTopics(life, CLEO).filter((topic) => topic.startsWith('price'))).toEqual([]);
  });

  test('takes no place after two absences, and is closed when the absent peer returns', async () => {
    const life = await open({ kind: 'group' });
    life.scene.cutOff(CLEO);
    await life.world.pass(LINKS_END_MS);
    await life.agreeOnMany(WITHOUT_CLEO, 'price', 4, 'ten');
    await life.agreeOnMany(WITHOUT_CLEO, 'first', 2, true);
    life.scene.cutOff(ANN);
    await life.world.pass(LINKS_END_MS);
    life.scene.reconnect(CLEO);
    await life.agreeOnMany([LIAR, BEN, CLEO], 'other', KEPT - 2, true);
    life.scene.cutOff(LIAR);
    life.scene.reconnect(ANN);
    await life.restart(CLEO);
    await life.world.pass(20_000);
    const calls = range(4).map((at) => life.call(CLEO, `price ${at}`, 'nine'));
    await life.world.pass(1_000);
    expect(await life.agree(CORRECT, 'next', 'eleven')).toEqual(all(3, 'eleven'));
    // Ben might be lying, so his word must not fail them.
    expect(await life.outcomes(calls, 60_000)).toEqual(all(4, undefined));
    await life.restart(CLEO);
    await life.world.pass(20_000);
    expect(await life.agree(CORRECT, 'after a restart', 'twelve')).toEqual(all(3, 'twelve'));
    life.scene.reconnect(LIAR);
    await life.world.pass(70_000);
    expect(openTopics(life, CLEO)).toEqual([]);
    expect(life.violations).toEqual([]);
  });

  test('gives its place back after a while if one peer has dropped it, and no other knows it', async () => {
    const life = await open({ kind: 'group' });
    const { agreements } = life.scene.member(BEN).node.current.engine;
    agreements.isForgotten = (topic) => topic.startsWith('price');
    life.scene.cutOff(LIAR);
    const calls = range(4).map((at) => life.call(CLEO, `price ${at}`, 'nine'));
    expect(await life.agree([CLEO], 'next', 'eleven')).toEqual(['ERR_BACKLOG_FULL']);
    await life.world.pass(20_000);
    expect(await life.agree(CORRECT, 'next', 'eleven')).toEqual(all(3, 'eleven'));
    expect(calls.map(({ outcome }) => outcome)).toEqual(all(4, undefined));
  });

  test('lets a liar add only 128 places', async () => {
    const life = await open({ kind: 'group' });
    life.scene.member(LIAR).node.current.engine.agreements.isForgotten = () => true;
    life.passes = (_, to) => to === LIAR;
    for (const round of range(36)) {
      for (const at of range(4)) life.call(CLEO, `price ${round} ${at}`, 'ten');
      await life.world.pass(16_000);
    }
    expect(life.open(CLEO)).toHaveLength(128 + 4);
  });

  test('is not ended by the word of a liar alone', async () => {
    const life = await open({ kind: 'group' });
    await life.agreeOnMany(CORRECT, 'other', 2 * KEPT, true);
    const early = life.call(CLEO, 'price', 'ten');
    const { engine } = life.scene.member(LIAR).node.current;
    engine.agreements.isForgotten = () => true;
    await life.world.pass(60_000);
    const calls = [early, life.call(ANN, 'price', 'ten'), life.call(BEN, 'price', 'ten')];
    expect(await life.outcomes(calls)).toEqual(all(3, 'ten'));
  });
});

describe('a liar alone', () => {
  test.each(KINDS)('gets no new room from restarts: %o', async ({ kind }) => {
    const life = await open({ kind });
    life.passes = (from) => from !== LIAR;
    for (const round of range(8)) {
      await life.restart(ANN);
      await life.world.pass(3_000);
      const junk = (at) => [
        bitProposal(LIAR, `bit ${round} ${at}`, 1),
        valueProposal(LIAR, `value ${round} ${at}`, new Uint8Array(1_024)),
      ];
      life.say(LIAR, [ANN], range(8).flatMap(junk));
      await life.world.pass(100);
    }
    // Each of three peers has room for four bits and one value.
    expect([life.open(ANN).length, loggedTopics(life, ANN).length]).toEqual([15, 15]);
    life.scene.cutOff(LIAR);
    expect(await life.agree(CORRECT, 'next', 'eleven')).toEqual(all(3, 'eleven'));
  });

  test('gets no more responses about old topics than about a recent one, and causes no write', async () => {
    const life = await open({ kind: 'cluster' });
    await life.agreeOnMany(CORRECT, 'price', 2 * KEPT, 'v'.repeat(1_024));
    life.scene.cutOff(LIAR);
    const { store } = life.scene.member(ANN).node.current;
    const flood = async (messageOf) => {
      await life.world.pass(120_000);
      life.scene.reconnect(LIAR);
      await life.world.pass(2_000);
      let responses = 0;
      life.passes = (from, to) => {
        if (from === ANN && to === LIAR) responses += 1;
        return from !== LIAR && to !== LIAR;
      };
      const { records } = store.stats;
      for (const at of range(1_000)) {
        life.say(LIAR, [ANN], range(8, 8 * at).map(messageOf));
        await life.world.pass(1);
      }
      expect(store.stats.records).toBe(records);
      life.scene.cutOff(LIAR);
      return responses;
    };
    const recent = await flood(() => ({ topic: `price ${KEPT}`, form: 'value', body: SYNC }));
    const old = await flood((at) => ({ topic: `price ${at % KEPT}`, form: 'value', body: SYNC }));
    expect(old).toBeGreaterThan(0);
    expect(old).toBeLessThanOrEqual(1.05 * recent);
    expect(await flood((at) => valueProposal(LIAR, `price ${at % KEPT}`, Uint8Array.of(7)))).toBe(0);
    const invented = await flood((at) => ({ topic: `junk ${at}`, form: 'bit', body: Uint8Array.of(4, 1) }));
    expect(invented).toBe(0);
  });
});
