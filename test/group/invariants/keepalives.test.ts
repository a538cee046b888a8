// When the links of a group send packets without data, in virtual time.
import { expect, test } from 'vitest';
import { encodeAgreementFrames } from '../../../src/base/codec/agreement-frame.ts';
import { GroupWorld } from '../../../src/lab/virtual/group-world.ts';
import { SYNC } from '../../../src/protocol/member/agreements/topic.ts';

const FRAME = encodeAgreementFrames(1, [{ form: 'bit', topic: 'any', body: SYNC }]);

/** Four idle members. `sent` lists the packets from then on, and those of `cut.name` are lost in both directions. */
async function idleTable() {
  const world = new GroupWorld(4, 1);
  const [sent, cut] = [[], { name: undefined }];
  world.relay = ({ from, to, packet }) => {
    sent.push({ from, to, ms: world.nowMs });
    if (from !== cut.name && to !== cut.name) world.deliver(to, packet, 10 + 7 * world.names.indexOf(from));
  };
  const all = await world.startAll({ disk: 'memory' });
  await world.pass(10_000);
  sent.length = 0;
  return { world, all, sent, cut };
}

test('an idle member sends each peer one packet in 1.75 s, and all of them together', async () => {
  const { world, sent } = await idleTable();
  await world.pass(10 * 1_750);
  for (const name of world.names) {
    const own = sent.filter(({ from }) => from === name);
    expect([own.length, new Set(own.map(({ ms }) => ms)).size]).toEqual([30, 10]);
  }
});

test.each([
  ['nothing while no link owes anything', 100, false, ['p02']],
  ['an acknowledgement that could wait', 100, true, ['p01', 'p02']],
  ['the beats whose time is half over', 900, false, ['p01', 'p02', 'p03']],
])('a packet for one peer takes along %s', async (_, afterBeatMs, owesAcknowledgement, recipients) => {
  const { world, all, sent } = await idleTable();
  const ownPackets = () => sent.filter(({ from }) => from === 'p00');
  await world.until(() => ownPackets().length > 0);
  await world.pass(ownPackets()[0].ms + afterBeatMs - world.nowMs);
  sent.length = 0;
  if (owesAcknowledgement) all[1].parts.links.send(0, FRAME);
  await world.pass(20);
  expect(ownPackets()).toEqual([]);
  all[0].parts.links.send(2, FRAME);
  await world.pass(2);
  expect(
    ownPackets()
      .map(({ to }) => to)
      .sort(),
  ).toEqual(recipients);
});

test.each([
  ['a visible tab', 0, 10_500],
  ['a tab whose timers run once a second', 1_000, 12_000],
  ['a tab whose timers run once a minute', 60_000, 20_000],
])('%s notices that a peer has gone', async (_, timerStepMs, withinMs) => {
  const { world, all, cut } = await idleTable();
  const isUp = () => all[0].group.status().peers.find(({ name }) => name === 'p03').state === 'connected';
  all[0].timerStepMs = timerStepMs;
  await world.pass(5_000);
  cut.name = 'p03';
  await world.pass(8_000);
  expect(isUp()).toBe(true);
  expect(await world.until(() => !isUp(), withinMs - 8_000)).toBe(true);
});
