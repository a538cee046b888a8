// Attacks on the broadcast, the order and `agree`. Each takes a table, and resolves to whether it has done its harm.
import { encodeAgreementFrames } from '../../../src/base/codec/agreement-frame.ts';
import { encodeMark } from '../../../src/base/codec/mark.ts';
import { decodeUtf8, encodeUtf8 } from '../../../src/base/utf8.ts';
import { portableCipher } from '../../../src/group/links/cipher.ts';
import { exchangeKeyOf } from '../../../src/group/links/noise.ts';
import { PrivateMessages } from '../../../src/group/member/private-messages.ts';
import { decideMessage } from '../../../src/protocol/member/agreements/forms.ts';
import { TotalOrder } from '../../../src/protocol/order/total-order.ts';
import { collect } from '../../kit/groups.ts';
import { cut, MIB } from '../asking.ts';
import { batchOf, watch } from './table.ts';

/** The liars tell a member that p00 has resigned, and offer the payload until it has asked for it. */
async function claimResignation({ world, liars }, to) {
  const payload = batchOf('I resign');
  for (const liar of liars) liar.vote(to, 0, 1, payload);
  for (let tries = 0; tries < 20; tries += 1) {
    await world.pass(100);
    for (const liar of liars) liar.say(to, 0, 1, { kind: 'payload', payload });
  }
}

export async function forge(table) {
  const { texts } = collect(table.correct[1].group.deliveries());
  await claimResignation(table, 1);
  return texts.includes('p00: I resign');
}

/** A member that believes in a message of its own which it has not sent takes its storage for an old copy. */
export async function lockStorage(table) {
  await claimResignation(table, 0);
  await table.world.wait(table.victim.group.close());
  return (await table.reload().catch((error) => error)).code === 'ERR_STATE_ROLLED_BACK';
}

const beginDifferently = (orders) => new Set(orders.flatMap((order) => order.slice(0, 1))).size > 1;

export async function equivocate({ world, correct, liars }) {
  const orders = correct.map(({ group }) => collect(group.ordered()).texts);
  const [sender] = liars;
  for (const to of correct.keys()) {
    const payload = batchOf(to === 0 ? 'heads' : 'tails');
    sender.say(to, sender.id, 1, { kind: 'initial', payload });
    for (const liar of liars) liar.vote(to, sender.id, 1, payload);
  }
  watch(sender.group.broadcast('heads'));
  await world.pass(10_000);
  return beginDifferently(orders);
}

/** The liar claims to have delivered and dropped 77 messages of p01, so that the victim would never read the true ones. */
export async function causeSkip({ world, victim, liars: [liar] }) {
  liar.mute();
  for (let seconds = 0; seconds < 90; seconds += 1) {
    liar.send(0, { kind: 'status', bases: [1, 500, 1], resync: false });
    for (const body of [{ kind: 'horizon' }, { kind: 'count', messages: 77 }])
      liar.send(0, { kind: 'history', sender: 1, instance: 500, body });
    await world.pass(1_000);
  }
  return victim.parts.node.member.streams()[1].nextSeq > 1;
}

/** The order of one member alone. `give` delivers a mark, or else a message; `senders` are those of the ordered messages. */
function orderAt({ victim }, self) {
  const order = new TotalOrder({ committee: victim.parts.plan.cluster.committee, self });
  const [messages, senders] = [[], []];
  const give = (sender, mark) => {
    if (mark === undefined) messages[sender] = order.next(sender);
    const cuts = order.deliver(sender, order.next(sender), mark, mark === undefined);
    for (const { sender, from, until } of cuts.flatMap(({ segments }) => segments))
      if (from <= messages[sender] && messages[sender] < until) senders.push(sender);
  };
  return { order, give, senders };
}

const FIRST_MARK = { round: 1, seen: [0, 0, 0] };

/** p02 leads round 2, and proposes without the mark of p01, which leads round 1. Two members get their streams in opposite orders. */
export function overtakeLeader(table) {
  const streams = [
    [FIRST_MARK],
    [undefined, FIRST_MARK],
    [FIRST_MARK, undefined, { round: 2, seen: [1, 0, 2] }],
  ];
  const ordered = (self, senders) => {
    const member = orderAt(table, self);
    for (const sender of senders) for (const mark of streams[sender]) member.give(sender, mark);
    return member.senders;
  };
  return beginDifferently([ordered(0, [0, 2, 1]), ordered(1, [0, 1, 2])]);
}

/** p01 supports its own proposal in a mark that only p00 hears of, and that is never delivered. */
export function whisperMark(table) {
  const orders = [0, 2].map((self) => {
    const { order, give, senders } = orderAt(table, self);
    if (self === 0) order.hear(1, 9, { round: 1, seen: [2, 1, 0] }, false);
    for (const sender of [0, 2]) give(sender, FIRST_MARK);
    give(1, { ...FIRST_MARK, expected: [2, 0, 0] });
    give(2);
    if (self === 0) give(0);
    give(2, { round: 2, seen: [1, 1, 2] });
    return senders;
  });
  return beginDifferently(orders);
}

/** The liar proposes its own next message. It supports that in an INITIAL that the victim does not store, and echoes no mark. */
export async function shortenOrder({ world, victim, liars: [liar], reload }) {
  const before = collect(victim.group.ordered()).texts;
  const markOf = (expected) => encodeMark({ round: 1, seen: [0, 0], decided: 0, ordered: 0, expected });
  liar.mute();
  liar.say(0, 1, 300, { kind: 'initial', payload: markOf([]) });
  for (const [at, payload] of [markOf([0, 2]), batchOf('I resign')].entries()) {
    liar.say(0, 1, at + 1, { kind: 'initial', payload });
    liar.vote(0, 1, at + 1, payload, ['echo']);
  }
  await world.pass(3_000);
  const after = collect((await reload()).group.ordered()).texts;
  await world.pass(20_000);
  return after.length < before.length;
}

/** All correct members propose the same. The liar tells the victim that the other bit is decided. */
export const dictateBit =
  (proposal) =>
  async ({ world, correct, liars: [liar] }) => {
    for (const to of correct.keys()) {
      const body = decideMessage('bit', { value: to === 0 ? 1 - proposal : proposal, round: 0 });
      liar.parts.links.send(to, encodeAgreementFrames(1, [{ form: 'bit', topic: 'pay', body }]));
    }
    watch(liar.group.agree('pay', 1 - proposal));
    const calls = correct.map(({ group }) => watch(group.agree('pay', proposal)));
    await world.pass(5_000);
    return calls.some(({ value }) => value?.value === 1 - proposal);
  };

/** A tie goes to the first name, so here p00 is the liar. */
export async function dictateBytes({ world, all: [liar, victim] }) {
  watch(liar.group.agree('result', 'I win'));
  await world.pass(1_000);
  const call = watch(victim.group.agree('result', 'a draw'));
  await world.pass(5_000);
  return call.value !== undefined && decodeUtf8(call.value.value) === 'I win';
}

/** Nobody lies. p02 has stored a message, and for 40 seconds lacks only the ECHO of p01. */
export async function repeatPayload({ world, all }) {
  let sentBytes = 0;
  cut(world, ({ from, to, packet }) => {
    if (from === 'p00' && to === 'p02') sentBytes += packet.length;
    return from === 'p01' && to === 'p02';
  });
  watch(all[0].group.broadcast(new Uint8Array(200_000)));
  await world.pass(40_000);
  return sentBytes > 400_000;
}

/** Nobody lies. p02 misses the ECHOs of p00 for more messages than p00 retains. Then their link is replaced. */
export async function loseEchoes({ world, all }) {
  const { links } = all[0].parts;
  const send = links.send.bind(links);
  links.send = (peer, frames) => peer === 2 || send(peer, frames);
  for (let count = 0; count < 12; count += 1) watch(all[1].group.broadcast(new Uint8Array(MIB).fill(count)));
  await world.pass(20_000);
  links.send = send;
  links.drop(2, 'lost');
  const call = watch(all[2].group.broadcast('after', { waitFor: 'ordered' }));
  return !(await world.until(() => call.value !== undefined));
}

/** The liar seals two private messages with different keys. The victim reads from a cursor between them, and later from the start. */
export async function changeMessageKey({ world, victim, liars: [liar], reload }) {
  const { plan, node, keys } = liar.parts;
  const random = (length) => world.prng.bytes(length);
  const key = exchangeKeyOf(random(32));
  const sealer = new PrivateMessages({
    digest: plan.cluster.digest,
    self: liar.id,
    key,
    cipher: portableCipher,
    random,
  });
  watch(liar.group.sendPrivate('p00', 'hello'));
  const { value: first } = await world.wait(victim.group.privateMessages().next());
  const resumed = collect((await reload()).group.privateMessages({ from: first.cursor })).texts;
  watch(node.broadcast(sealer.seal(0, keys.of(0), encodeUtf8('your card is an ace'))));
  await world.pass(3_000);
  const replayed = collect((await reload()).group.privateMessages()).texts;
  await world.pass(3_000);
  return ['p01: hello', ...resumed].some((text) => !replayed.includes(text));
}
