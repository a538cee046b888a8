// Attacks on `random`, `ask` and `assertSame`. Each takes a table, and resolves to whether it has done its harm.
import { fromHex } from '../../../src/base/bytes.ts';
import { thresholdsOf } from '../../../src/base/committee/thresholds.ts';
import { portableSha256 as sha256 } from '../../../src/base/crypto/digest.ts';
import { shamirDeal, shamirRecover } from '../../../src/base/crypto/shamir.ts';
import { encodeUtf8 } from '../../../src/base/utf8.ts';
import { compute } from '../../../src/group/books/key-exchange.ts';
import { sharedSecret } from '../../../src/group/links/noise.ts';
import { PLATFORM } from '../../../src/group/platforms/node.ts';
import { assertSame } from '../../../src/group.ts';
import { roundKeyOf, unseal } from '../../../src/protocol/ask/sealing.ts';
import { asking, cut, say as sayInAsk } from '../asking.ts';
import { roundPayload, watch } from './table.ts';

const NOTHING = encodeUtf8('nothing');

/** What a liar can compute and send in a draw. */
function drawAt({ id: self, heard, parts: { keys, node, plan } }, topic) {
  const id = sha256(
    encodeUtf8('quorumcast/group-round/1\0'),
    plan.cluster.digest,
    Uint8Array.of(3),
    encodeUtf8(topic),
  );
  const hash = (tag, ...parts) => sha256(encodeUtf8(`quorumcast/group-draw-${tag}/1\0`), id, ...parts);
  const dealOf = (dealer) =>
    heard.find((one) => one.topic === topic && one.sender === dealer && one.type === 'deal');
  const mask = (dealer, holder, point) => {
    const secret = sharedSecret(keys.own, keys.of(dealer === self ? holder : dealer));
    return hash('pad', Uint8Array.of(dealer, holder), secret).map((byte, at) => byte ^ point[at]);
  };
  const say = (message) => watch(node.broadcast(roundPayload(topic, message)));
  const ownPoints = new Map();
  const pointOf = (dealer) => ownPoints.get(dealer) ?? mask(dealer, self, dealOf(dealer).sealed[self]);
  return {
    hash,
    dealOf,
    say,
    shareOf: (dealer) => ({ member: self, share: pointOf(dealer) }),
    revelation: (dealers) => ({ type: 'reveal', points: dealers.map((dealer) => [dealer, pointOf(dealer)]) }),
    /** The deal lacks the liar's own point, which keeps its unchanged code from confirming. */
    deal(points) {
      ownPoints.set(self, points[self]);
      const hashes = points.map((point, holder) => hash('point', Uint8Array.of(self, holder), point));
      const sealed = points.map((point, holder) => (holder === self ? id : mask(self, holder, point)));
      say({ type: 'deal', key: keys.own.publicKey, hashes, sealed });
    },
  };
}

const isSix = (bytes) => bytes[0] % 6 === 5;

/** The liars deal last. They compute the others' secrets from their own points, and try polynomials until they expect a six. */
async function rollForSix({ world, victim, correct, liars }, topic) {
  const { committee } = victim.parts.plan.cluster;
  const { pointsToOpen, dealers, present } = thresholdsOf(committee);
  const secretOf = (shares) => shamirRecover(committee.n, shares.slice(0, pointsToOpen)).secret;
  const draws = liars.map((liar) => drawAt(liar, topic));
  const dealing = draws.slice(0, present - correct.length);
  const chosen = [...committee.ids.slice(0, dealers - 1), present - 1];
  const results = Promise.all(correct.map(({ group }) => group.random(topic)));
  await world.pass(500);
  const secrets = correct.map((_, dealer) => secretOf(draws.map((draw) => draw.shareOf(dealer))));
  const expected = () =>
    draws[0].hash('result', ...chosen.flatMap((dealer) => [Uint8Array.of(dealer), secrets[dealer]]));
  for (const [at, draw] of dealing.entries()) {
    let points = [];
    do {
      points = shamirDeal(committee.n, pointsToOpen, (length) => world.prng.bytes(length));
      secrets[correct.length + at] = secretOf(points.map((share, member) => ({ member, share })));
    } while (draw === dealing.at(-1) && !isSix(expected()));
    draw.deal(points);
  }
  await world.pass(600);
  for (const { say, dealOf } of dealing)
    say({ type: 'confirm', deals: chosen.map((dealer) => [dealer, dealOf(dealer).seq]) });
  await world.pass(400);
  for (const { say, revelation } of dealing) say(revelation(chosen));
  return (await world.wait(results))[0];
}

export async function loadDie(table) {
  for (let roll = 0; roll < 6; roll += 1) if (!isSix(await rollForSix(table, `die ${roll}`))) return false;
  return true;
}

/** Whether the victim has a result before a reload, and none after it. */
async function isTakenBack({ world, all, reload }, call) {
  const [before] = all.map((member) => watch(call(member)));
  await world.pass(5_000);
  const after = watch(call(await reload()));
  await world.pass(20_000);
  return before.value !== undefined && after.value === undefined;
}

export const roll = ({ group }) => group.random('die');
export const bid = (member) => asking(member, 'bid', { sealed: true, value: 1 }).result;

/** The liar sends its points and keys directly, and leaves them out of its broadcasts. */
export const revealOnlyDirectly = (call) => (table) => {
  table.liars[0].rewrite((type, payload) => [type === 'reveal' || type === 'key' ? NOTHING : payload]);
  return isTakenBack(table, call);
};

/** The liar broadcasts its points before its confirmation, so that they are delivered, but do not count in the order. */
export function revealTooEarly(table) {
  const [liar] = table.liars;
  liar.rewrite((type, payload) => {
    if (type === 'confirm') return [roundPayload('die', drawAt(liar, 'die').revelation([0, 1])), payload];
    return [type === 'reveal' ? NOTHING : payload];
  });
  return isTakenBack(table, roll);
}

const openRoundOf = ({ parts }) => [...parts.asks.runner.book.rounds.values()][0];

/** Whether the liars' own keys and those that they have heard open the victim's sealed answer. */
async function canRead(liars, { id, state }) {
  const [{ heard, parts }] = liars;
  const holders = state.holders.map((holder) => [holder, state.entries[holder].key]);
  const scope = { committee: parts.plan.cluster.committee, sha256, id: fromHex(id), holders };
  const keys = new Map(liars.map((liar) => [liar.id, roundKeyOf(scope, liar.parts.keys.own.secret)]));
  for (const { type, sender, key } of heard) if (type === 'key') keys.set(sender, key);
  const answers = heard
    .filter(({ type, sender }) => type === 'sealed' && sender === 0)
    .map((sealed) => [0, sealed]);
  return (await compute(unseal(scope, answers, [...keys]), PLATFORM)).length > 0;
}

export async function peek({ world, correct, liars }) {
  for (const liar of liars) asking(liar, 'bid', { sealed: true });
  await world.pass(1_000);
  for (const member of correct) bid(member);
  await world.pass(2_000);
  return canRead(liars, openRoundOf(liars[0]));
}

/** The liars publish their keys unasked, and one votes `late` repeatedly. The other waits while the victim reloads and times out. */
export async function coaxKey({ world, victim, liars, reload }) {
  for (const liar of liars) asking(liar, 'bid', { sealed: true, timeoutMs: 2 ** 30 });
  bid(victim);
  await world.pass(2_000);
  const round = openRoundOf(liars[0]);
  for (const liar of liars) {
    const key = roundKeyOf({ sha256, id: fromHex(round.id) }, liar.parts.keys.own.secret);
    watch(sayInAsk(liar, 'bid', { type: 'key', key }));
    watch(sayInAsk(liars[0], 'bid', { type: 'late' }));
  }
  await world.pass(1_000);
  bid(await reload());
  await world.pass(20_000);
  return canRead(liars, round);
}

/** One liar confirms and reveals before it has dealt, and the victim reloads. The victim's point would tell the liars its secret. */
export async function coaxPoint({ world, victim, liars, reload }) {
  const draws = liars.map((liar) => drawAt(liar, 'die'));
  for (const member of [victim, liars[0]]) watch(roll(member));
  await world.pass(1_000);
  for (const draw of draws) {
    draw.say({ type: 'confirm', deals: [0, 1, 2].map((dealer) => [dealer, draw.dealOf(dealer)?.seq ?? 3]) });
    draw.say(draw.revelation([0]));
  }
  await world.pass(1_000);
  watch(roll(await reload()));
  await world.pass(10_000);
  return liars[0].heard.some(({ sender, type }) => sender === 0 && type === 'reveal');
}

/** The victim thinks for a second once it sees the question. Resolves to whether its answer is missing from the result. */
async function missesTurn(world, call) {
  await world.until(() => call.question !== undefined || call.isSettled);
  await world.pass(1_000);
  void call.question?.answer?.(1);
  return (await world.wait(call.result)).answers.p00 === undefined;
}

export async function timeOutAtOnce({ world, victim, liars }) {
  for (const liar of liars) asking(liar, 'move', { from: ['p00'], timeoutMs: 0 });
  return missesTurn(world, asking(victim, 'move', { from: ['p00'] }));
}

/** The victim reloads early in its turn, and the liar is silent until the deadline. */
export async function hideQuestion({ world, all, reload }) {
  const terms = { from: ['p00'], timeoutMs: 20_000 };
  for (const member of all) asking(member, 'move', terms);
  await world.pass(1_000);
  world.after(
    19_500,
    cut(world, ({ from }) => from === 'p01'),
  );
  return missesTurn(world, asking(await reload(), 'move', terms));
}

/** The victim has voted `late`. The liar keeps its own vote until the victim bids after all, and lets it overtake the bid. */
export const dropLateBid =
  ({ reloads }) =>
  async ({ world, victim, liars, reload }) => {
    asking(liars[0], 'bid', { sealed: true, timeoutMs: 2 ** 30 });
    let call = asking(victim, 'bid', { sealed: true });
    await world.pass(30_000);
    if (reloads) call = asking(await reload(), 'bid', { sealed: true });
    await world.pass(2_000);
    const round = openRoundOf(liars[0]);
    round.voteLate();
    liars[0].parts.asks.runner.step();
    await world.pass(30);
    // A page may still hold the function from before the vote.
    void call.questions[0].answer?.(4_711);
    const { answers } = await world.wait(call.result);
    await world.pass(1_000);
    return answers.p00 === undefined && canRead(liars, round);
  };

/** Two correct members have different states, and the liar keeps out of the comparison at first. */
export async function hideDifference({ world, correct, liars: [liar] }) {
  const calls = correct.map(({ group, name }) => watch(assertSame(group, 'end', name)));
  await world.pass(1_000);
  watch(assertSame(liar.group, 'end', 'p00'));
  await world.until(() => calls.every(({ isDone }) => isDone));
  return calls.every(({ error }) => error === undefined);
}
