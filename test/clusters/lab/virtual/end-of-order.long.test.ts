import { expect, test } from 'vitest';
import { Servers } from '../../../kit/virtual-servers.ts';

const [EARLY, LATE, LIAR] = [0, 1, 3];
const ALL = Number.POSITIVE_INFINITY;
const SIZES = {
  segmentBytes: 1_048_576,
  retention: { bytes: ALL, messages: ALL, ageMs: ALL, laggardBytes: 0 },
};

/** A liar that sends marks and ENDs only when told to, and chooses who hears that it has delivered the epoch. */
function scriptedLiar(self = LIAR) {
  const liar = { confirmsTo: [], outbox: [] };
  const conceal = (effect) =>
    effect.message?.kind !== 'status' || liar.confirmsTo.includes(effect.to)
      ? effect
      : { ...effect, message: { ...effect.message, bases: effect.message.bases.with(self, 1) } };
  const participant = (member) => {
    for (const method of ['mark', 'end', 'streams', 'askToRepeat'])
      liar[method] = member[method].bind(member);
    member.mark = () => undefined;
    member.end = () => [];
    // Its node never learns of an END, and so stays in the old epoch.
    member.streams = () => liar.streams().map((stream) => ({ ...stream, ends: [] }));
    return {
      restore: (memory) => member.restore(memory).map(conceal),
      handle: (from, message) => member.handle(from, message).map(conceal),
      linkUp: (peer, version) => member.linkUp(peer, version).map(conceal),
      flush: () => member.flush().map(conceal),
      tick: () => [...member.tick(), ...liar.outbox.splice(0)].map(conceal),
      submit: (message) => member.submit(message),
      linkDown: (peer) => member.linkDown(peer),
    };
  };
  return Object.assign(liar, { internals: { participant, defersEnds: false, sizes: SIZES } });
}

/** Sends messages until a change has begun. Returns their number. */
async function changeUnderLoad(scene, next) {
  let sent = 0;
  scene.onStep = () => {
    if (scene.nowMs % 10 === 0)
      scene
        .node(sent % 3)
        .broadcast(`message ${++sent}`)
        .catch(() => undefined);
  };
  await scene.pass(200 + 5 * scene.prng.below(40));
  await scene.settle(scene.node(EARLY).changeEpoch(next));
  scene.onStep = () => undefined;
  return sent;
}

async function orderAt(node, length) {
  const order = [];
  for await (const { senderName, seq } of node.ordered({ from: 'start' }))
    if (order.push(`${senderName}#${seq}`) === length) break;
  return order;
}

// Version 5 matters too: a cluster leaves it by a change of epoch.
test.each([5, 6].flatMap((orderVersion) => [1, 2, 3, 4].map((seed) => ({ orderVersion, seed }))))(
  'a mark that names a second END does not fork the order (version $orderVersion, seed $seed)',
  async ({ orderVersion, seed }) => {
    const scene = new Servers({ orderVersion, seed, stepMs: 5, limits: {} });
    const liar = scriptedLiar();
    await Promise.all([scene.launch(LIAR, liar.internals), scene.start(scene.correct, { sizes: SIZES })]);
    const [first, second] = [scene.next(), scene.without(LIAR)];
    const closed = { kind: 'closing', sender: LIAR, instance: 1, body: { kind: 'closed' } };
    liar.outbox.push(...scene.correct.map((to) => ({ kind: 'send', to, message: closed })));
    const sent = await changeUnderLoad(scene, first);

    // The liar's mark could decide the open round, but names the instance after the END of a correct member.
    await scene.until(() => scene.correct.every((id) => liar.streams()[id].ends.length > 0));
    const seen = liar.streams().map(({ base }, id) => (id === LATE ? base : base - 1));
    liar.mark({ round: scene.node(LIAR).status().order.round, seen, decided: 0, ordered: 0 });
    await scene.pass(200);
    liar.end(first.digest);
    await scene.pass(500);

    // The liar lets one member switch. The others give the liar up, and so send that instance: their second END.
    liar.confirmsTo.push(EARLY);
    liar.outbox.push(...liar.askToRepeat(EARLY));
    await scene.until(() => scene.node(EARLY).cluster.epoch === 2);
    liar.outbox.push(...liar.end(second.digest, [EARLY]));
    const { member } = scene.node(LATE).current;
    await scene.settle(scene.node(LATE).changeEpoch(second));
    const nodes = scene.correct.map((id) => scene.node(id));
    await scene.until(() =>
      nodes.every((node) => node.cluster.epoch === 2 && node.status().order.ordered >= sent),
    );

    expect(member.streams()[LATE].ends).toHaveLength(2);
    const [order, ...others] = await scene.settle(Promise.all(nodes.map((node) => orderAt(node, sent))));
    expect(others).toEqual([order, order]);
    scene.stop([...scene.correct, LIAR]);
  },
);

test.each([5, 6].flatMap((orderVersion) => [true, false].map((confirms) => ({ orderVersion, confirms }))))(
  'two definitions that give up members and a restart do not fork the order (version $orderVersion, the liar confirms: $confirms)',
  async ({ orderVersion, confirms }) => {
    const scene = new Servers({ n: 7, orderVersion, limits: {} });
    const [remaining, givenUp] = scene.liars;
    const [liar, earlyLiar] = scene.liars.map((id) => scriptedLiar(id));
    await Promise.all([
      scene.launch(remaining, liar.internals),
      scene.launch(givenUp, earlyLiar.internals),
      scene.start(scene.correct, { sizes: SIZES }),
    ]);
    const [first, second] = [scene.without(givenUp), scene.without(remaining, givenUp)];
    const closed = { kind: 'closing', sender: remaining, instance: 1, body: { kind: 'closed' } };
    liar.outbox.push(...scene.correct.map((to) => ({ kind: 'send', to, message: closed })));
    earlyLiar.end(first.digest);
    const sent = await changeUnderLoad(scene, first);

    await scene.until(() => scene.correct.every((id) => liar.streams()[id].ends.length > 0));
    const seen = liar.streams().map(({ base }, id) => (id === LATE ? base : base - 1));
    liar.mark({ round: scene.node(remaining).status().order.round, seen, decided: 0, ordered: 0 });
    await scene.pass(200);
    liar.outbox.push(...liar.end(first.digest, [givenUp]));
    await scene.pass(500);
    if (confirms) {
      liar.confirmsTo.push(EARLY);
      liar.outbox.push(...liar.askToRepeat(EARLY));
      await scene.until(() => scene.node(EARLY).cluster.epoch === 2);
    }

    // After this restart the second ENDs are in the log, from which the order reads its input again.
    await scene.settle(scene.node(LATE).changeEpoch(second));
    const { member } = scene.node(LATE).current;
    await scene.until(() => member.streams()[LATE].ends.length === 2);
    scene.stop([LATE]);
    await scene.start([LATE], { sizes: SIZES });
    const nodes = scene.correct.map((id) => scene.node(id));
    await scene.until(() =>
      nodes.every((node) => node.cluster.epoch === 2 && node.status().order.ordered >= sent),
    );

    const [order, ...others] = await scene.settle(Promise.all(nodes.map((node) => orderAt(node, sent))));
    expect(others).toEqual([order, order, order, order]);
    scene.stop([...scene.correct, ...scene.liars]);
  },
);

test('an early END that only a member without a data directory delivers does not stop the order', async () => {
  const [scene, liar, inMemory] = [new Servers({ limits: {} }), scriptedLiar(), 2];
  await Promise.all([
    scene.launch(LIAR, liar.internals),
    scene.launch(inMemory, {}, { dataDir: false }),
    scene.start([EARLY, LATE], { sizes: SIZES }),
  ]);
  liar.end(scene.next().digest);
  await scene.pass(500);
  const endsAt = (id) => scene.node(id).current.member.streams()[LIAR].ends.length;
  expect(scene.correct.map(endsAt)).toEqual([0, 0, 1]);

  for (const id of scene.correct) await scene.settle(scene.node(id).broadcast(`of p${id}`));
  await scene.until(() => scene.correct.every((id) => scene.node(id).status().order.ordered === 3));
  scene.stop([...scene.correct, LIAR]);
});
