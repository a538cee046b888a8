// src/group/policy/decisions.ts, peer-reports.ts and serve-peers.ts
import { expect, test } from 'vitest';
import { encodeAgreementFrames } from '../../../src/base/codec/agreement-frame.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { decideMessage } from '../../../src/protocol/member/agreements/forms.ts';

const MEMORY = { disk: 'memory' };
const DECISION = encodeAgreementFrames(1, [
  { topic: 'new', form: 'bit', body: decideMessage('bit', { value: 0 }) },
]);

/** Three of four members, of which the last may lie to the first. */
async function three() {
  const world = new GroupWorld(4, 1);
  const all = [];
  for (const id of [0, 1, 2]) all.push(await world.start(id, MEMORY));
  await world.pass(300);
  return { world, all, tell: (from, message) => all[from].parts.decisions.reports.send(0, message) };
}

test("one peer's word neither decides a topic nor ends its call, but that of f+1 ends it", async () => {
  const { world, all, tell } = await three();
  const call = all[0].group.agree('new', true);
  await world.pass(100);
  all[2].parts.links.send(0, DECISION);
  tell(2, { kind: 'closing', decided: [['bit', 'new']] });
  for (const _ of [1, 2]) tell(2, { kind: 'forgotten', topic: 'new' });
  tell(1, { version: 2, kind: 'forgotten', topic: 'new' });
  await expect(world.wait(call, 2_000)).rejects.toThrow('did not settle');
  tell(1, { kind: 'forgotten', topic: 'new' });
  await expect(world.wait(call, 100)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
});

test.each([
  ['keep as many decisions as they can', ['decided', 'full']],
  ['have announced or forgotten its decision', ['full', 'decided']],
])('a topic that one peer has forgotten fails only once f+1 members %s', async (_, [first, second]) => {
  const { world, all, tell } = await three();
  const call = all[0].group.agree('new', true);
  await world.pass(100);
  const say = {
    decided: () => all[1].parts.links.send(0, DECISION),
    full: () => tell(1, { kind: 'decisions', sum: 1, count: 5_000 }),
  };
  tell(2, { kind: 'forgotten', topic: 'new' });
  say[first]();
  await expect(world.wait(call, 16_000)).rejects.toThrow('did not settle');
  say[second]();
  await expect(world.wait(call, 16_000)).rejects.toMatchObject({ code: 'ERR_RETENTION' });
});

test('lists of invented decisions cause five rounds of eight requests in ten seconds', async () => {
  const { world, all, tell } = await three();
  for (let list = 0; list < 20; list += 1) {
    tell(2, { kind: 'closing', decided: Array.from({ length: 20 }, (_, at) => ['bit', `${list} ${at}`]) });
    await world.pass(100);
  }
  expect(all[1].parts.node.current.engine.agreementRunner.messagesIn).toBe(40);
});

test('members that close first pass their messages and decisions on to a peer that lags', async () => {
  const { world, all } = await three();
  await world.wait(Promise.all(all.map(({ group }) => group.agree('start', true))));
  await world.wait(all[0].group.broadcast('move', { waitFor: 'ordered' }));
  const late = await world.start(3, MEMORY);
  await world.until(() => late.group.status().state === 'ready');
  const reports = await world.wait(Promise.all(all.map(({ group }) => group.close())));
  expect(reports.flatMap(({ leftBehind }) => leftBehind)).toEqual([]);
  expect(await world.wait(late.group.agree('start', false), 100)).toMatchObject({ value: 1 });
  expect((await world.wait(late.group.ordered().next(), 100)).value.text()).toBe('move');
});

test('a list of decisions that was lost with its link is offered again on the next one', async () => {
  const { world, all } = await three();
  await world.wait(Promise.all(all.map(({ group }) => group.agree('start', true))));
  const { decisions } = all[0].parts;
  const send = decisions.reports.send.bind(decisions.reports);
  const lost = [];
  decisions.reports.send = (peer, message) =>
    message.kind === 'closing' ? lost.push(message.decided) : send(peer, message);
  for (const links of [1, 2]) {
    const late = await world.start(3);
    await world.pass(3_000);
    decisions.offerTo(3);
    expect(lost).toEqual(Array(links).fill([['bit', 'start']]));
    late.kill();
  }
});

test('a member that closes does not wait for an absent peer, and names it', async () => {
  const { world, all } = await three();
  await world.wait(all[0].group.broadcast('move', { waitFor: 'ordered' }));
  expect(await world.wait(all[0].group.close(), 500)).toMatchObject({ leftBehind: ['p03'] });
});

test('a member knows in which settings each peer differs', async () => {
  const world = new GroupWorld(4, 1);
  const all = [];
  for (const [id, own] of [{}, { shards: true }, { quotaBytes: 2 ** 20 }].entries())
    all.push(await world.start(id, { ...MEMORY, ...own }));
  await world.pass(300);
  const { reports } = all[0].parts.decisions;
  expect([1, 2, 3].map((peer) => [reports.differences(peer), reports.hasShards(peer)])).toEqual([
    [['shards'], true],
    [['quotaBytes'], false],
    [[], false],
  ]);
});
