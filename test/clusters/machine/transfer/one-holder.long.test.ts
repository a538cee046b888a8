import { expect, test } from 'vitest';
import {
  decodePeerMessage,
  encodePeerMessage,
} from '../../../../src/clusters/machine/messaging/peer-messages.ts';
import { headOf } from '../../../../src/clusters/machine/seals/seal-proof.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { cosign } from '../../../../src/proof/checkpoint.ts';
import { bank, Scene } from '../../../kit/scene.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';

const ALL = Number.POSITIVE_INFINITY;
const keeping = (bytes: number) => ({
  sizes: { segmentBytes: 65_536, retention: { bytes, messages: ALL, ageMs: ALL, laggardBytes: 0 } },
});

/** Lets a member without a machine answer every request for offers with what `answers` returns. */
function answer(node, answers) {
  const channel = node.channels.open('machine/state', {
    linked: () => undefined,
    receive(from, body) {
      if (decodePeerMessage(body)?.kind === 'want')
        for (const message of answers()) channel.send(from, encodePeerMessage(message));
    },
  });
}

/** Asks a member for its proof, from one that runs no machine. */
async function proofOf(world, asker, holder: string) {
  let proof: unknown;
  const channel = asker.channels.open('machine/state', {
    linked: () => undefined,
    receive(_, body) {
      const message = decodePeerMessage(body);
      if (message?.kind === 'proven') proof = message;
    },
  });
  channel.send(holder, encodePeerMessage({ kind: 'want', fresh: false }));
  await world.until(() => proof !== undefined, 5_000);
  channel.close();
  return proof;
}

const waitOf = (node) => node.status().machines[0].waitsFor[0]?.code;

/** p0 is the only holder, and keeps its whole log. The log of p2 begins after the last seal that p0 can prove. */
async function oneHolder() {
  const scene = await Scene.open();
  scene.stop([0]);
  await scene.start([0], keeping(ALL));
  await scene.replicate([0, 1], bank());
  await scene.settle(
    Promise.all(Array.from({ length: 40 }, (_, i) => scene.machines[0].submit({ to: `a${i}`, amount: 1 }))),
  );
  await scene.pass(3_000);
  await scene.settle(scene.machines[1].close());
  await scene.submit(0, { to: 'a0', amount: 10 });
  await scene.trim([2]);
  return scene;
}

test('one holder gives its last signed seal after a crash, and the messages since then come from the record', async () => {
  const scene = await oneHolder();
  const { seal } = scene.status(0);
  await scene.until(() => scene.status(0).saved > seal.index);
  await scene.pass(1_200);
  scene.stop([0]);
  await scene.start([0], keeping(ALL));
  await scene.replicate([0], bank());
  expect([scene.status(0).seal, scene.node(2).status().order.first > seal.index + 1]).toEqual([
    undefined,
    true,
  ]);
  await scene.replicate([2], bank());
  expect(['a0', 'a39'].map((name) => scene.machines[2].query('balance', name))).toEqual([11, 1]);
  await scene.submit(2, { to: 'a0', amount: 1 });
  await scene.pass(3_000);
  expect(scene.status(2)).toMatchObject({ state: 'running', repairs: 0, seal: scene.status(0).seal });
});

const filling = {
  transact(tx, [from, until, letter]: [number, number, string]) {
    for (let key = from; key < until; key += 1) tx.put([key], letter.repeat(100));
  },
};

/** p0 is the only holder of a seal of so many keys, and has begun to collect its pieces. Keys from 8,192 on have not changed. */
async function collecting(keys: number) {
  const scene = await Scene.open();
  scene.stop([0]);
  await scene.start([0], keeping(ALL));
  await scene.replicate([0, 1], filling);
  await scene.submit(0, [0, keys, 'a']);
  await scene.pass(3_000);
  await scene.settle(scene.machines[1].close());

  const node = scene.node(0);
  const { transfer, store } = node.machines.get('state').sources.sealStore;
  const piece = transfer.piece.bind(transfer);
  const bytesByTime = new Map<number, number>();
  transfer.piece = (root, path) => {
    const bytes = piece(root, path);
    const nowMs = node.ports.clock.nowMs();
    bytesByTime.set(nowMs, (bytesByTime.get(nowMs) ?? 0) + bytes.length);
    return bytes;
  };
  await scene.submit(0, [0, Math.min(keys, 8_192), 'b']);
  await scene.until(() => bytesByTime.size > 0);
  const file = async () => JSON.parse(await node.ports.storage.files.read('state.offer.json'));
  return { scene, bytesByTime, file, root: () => Buffer.from(store.root).toString('hex') };
}

test('the pieces of a seal that the store has left far behind are saved in small steps', async () => {
  const { scene, bytesByTime, file, root } = await collecting(3_000);
  await scene.pass(3_000);
  const steps = [...bytesByTime.values()];
  expect(steps.reduce((sum, bytes) => sum + bytes)).toBeGreaterThan(300_000);
  expect(Math.max(...steps)).toBeLessThan(170_000);
  const { store, pieces } = await file();
  expect([store, pieces.length > 1]).toEqual([root(), true]);
});

test('reading the pieces from a slow disk leaves most of the time to other work', async () => {
  const { scene, file, root } = await collecting(8_000);
  const { ports, machines } = scene.node(0);
  const { transfer } = machines.get('state').sources.sealStore;
  const [nowMs, piece] = [ports.clock.nowMs.bind(ports.clock), transfer.piece];
  let readingMs = 0;
  ports.clock.nowMs = () => nowMs() + readingMs;
  transfer.piece = (...args) => {
    const bytes = piece(...args);
    readingMs += Math.ceil(bytes.length / 200);
    return bytes;
  };
  const beganMs = nowMs();
  while ((await file()).store !== root() && nowMs() - beganMs < 60_000) await scene.pass(100);
  expect((await file()).store).toBe(root());
  expect(readingMs).toBeGreaterThan(2_000);
  expect(nowMs() - beganMs).toBeGreaterThan(3.5 * readingMs);
});

/** p0 has just committed a seal, and gets the signatures of its peers only by `deliver`. Its file has the seal before. */
async function unsigned() {
  const scene = await Scene.open();
  await scene.replicate([0, 1], bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.pass(3_000);
  const { channels, machines, ports } = scene.node(0);
  const { sealStore } = machines.get('state').sources;
  const take = channels.receive.bind(channels);
  const held = [];
  lose({ channels }, (from, frame) => frame.includes('outcomes/') && held.push([from, frame]) > 0);
  const [older] = sealStore.offers;
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.until(() => sealStore.offers[0] !== older);
  return {
    scene,
    older,
    newer: sealStore.offers[0],
    deliver: () => held.map(([from, frame]) => take(from, frame)),
    file: async () => JSON.parse(await ports.storage.files.read('state.offer.json')),
  };
}

test('no pieces are saved for a seal that the next one replaces a moment later', async () => {
  const { scene, older, newer, deliver, file } = await unsigned();
  await scene.pass(400);
  expect(await file()).toMatchObject({ proven: { offer: older }, pieces: [] });
  deliver();
  await scene.pass(200);
  expect(await file()).toMatchObject({ proven: { offer: newer }, pieces: [] });
});

test('the pieces are saved within a second if nobody signs the next seal', async () => {
  const { scene, older, file } = await unsigned();
  await scene.pass(1_000);
  expect(await file()).toMatchObject({ proven: { offer: older }, pieces: [['', expect.any(String)]] });
});

test('a commit in the middle of collecting leaves no piece out', async () => {
  const { scene, file, root } = await collecting(8_200);
  await scene.submit(0, [8_192, 8_200, 'c']);
  expect((await file()).store).not.toBe(root());
  await scene.settle(scene.machines[0].close());
  const values = (await file()).pieces.flatMap(([, piece]) => atob(piece).match(/a{100}/g) ?? []);
  expect(values).toHaveLength(8_200);
});

test('a proof counts only whole and unchanged, and a liar with a true one cannot keep the turn', async () => {
  const scene = await oneHolder();
  const proof = await proofOf(scene, scene.node(3), 'p0');
  const { offer, signatures } = proof;
  const changed = (fields) => ({ ...proof, offer: { ...offer, ...fields } });
  const lies = [
    { ...proof, signatures: [signatures[0]] },
    { ...proof, signatures: [signatures[0], signatures[0]] },
    { ...proof, signatures: [signatures[0], [9, ...signatures[1].slice(1)]] },
    { kind: 'proven', offer, epoch: 1, notes: [1, 2] },
    ...['base', 'index', 'now', 'size'].map((field) => changed({ [field]: offer[field] + 1 })),
    changed({ version: offer.version + 2 ** 32 }),
    changed({ root: Buffer.alloc(32).toString('base64') }),
    changed({ edge: Buffer.alloc(Buffer.from(offer.edge, 'base64').length).toString('base64') }),
  ];
  let told = 0;
  answer(scene.node(3), () => [lies[told++] ?? proof]);
  await scene.settle(scene.machines[0].close());
  // Proofs are not checked during the first second, so the first lies are told twice.
  lies.unshift(...lies.slice(0, 5));
  const begun = scene.begin(2, bank());
  const waits = new Set();
  scene.onStep = () => told > 0 && told <= lies.length && waits.add(waitOf(scene.node(2)));
  await scene.until(() => waitOf(scene.node(2)) === 'pieces');
  expect([told > lies.length, [...waits]]).toEqual([true, ['state']]);
  await scene.settle(Promise.all([begun, scene.begin(0, bank())]));
  expect(scene.machines[2].query('balance', 'a0')).toBe(11);
});

test('a member whose seal nobody can continue lets its log move on, and says what it lacks', async () => {
  const scene = await oneHolder();
  await scene.settle(scene.machines[0].close());
  scene.stop([0]);
  await scene.start([0], keeping(131_072));
  await scene.replicate([0], bank());
  await scene.trim([0, 1, 2, 3]);
  scene.begin(2, bank()).catch(() => undefined);
  await scene.until(() => scene.status(2)?.state === 'waiting');
  expect(scene.status(2).reasons[0]).toContain('which no member provides');
  await scene.trim([2]);
  expect(scene.node(2).machines.pinned).toBeUndefined();
});

test('an idle machine is sealed again before other traffic has pushed its last seal out of the log', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1], bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.pass(3_000);
  await scene.trim([0]);
  expect(scene.status(0).seal.index).toBeGreaterThan(scene.node(0).status().order.first);
  const ordered = scene.ordered();
  await scene.pass(10_000);
  expect(scene.ordered()).toBe(ordered);
});

test.each(['all', 'quorum'])(
  'after half of the members are replaced, notes prove a seal and signatures of the old epoch do not (%s)',
  async (changes) => {
    const world = new VirtualEpochs(4, { changes });
    await world.run();
    const start = (names) =>
      world.settle(Promise.all(names.map((name) => replicate(world.node(name), bank()))));
    const [holder] = await start(['p0', 'p1']);
    await world.settle(holder.submit({ to: 'ann', amount: 5 }));
    await world.pass(3_000);
    const { offer } = await proofOf(world, world.node('p3'), 'p0');
    await world.settle(holder.submit({ to: 'ann', amount: 1 }));
    await world.propose({ cards: [world.card('p4'), world.card('p5')], without: ['p1', 'p2'] });
    await world.run(['p4', 'p5']);
    await world.ready();
    for (const name of ['p1', 'p2']) world.kill(name);
    const { notes } = await proofOf(world, world.node('p3'), 'p0');
    await world.settle(holder.close());

    // The liar has the keys of the members that have left, and even that of one that stays.
    const forged = { ...offer, root: Buffer.alloc(32).toString('base64') };
    const origin = `${world.cluster.record.origin}/state/state`;
    const signedBy = (names, definition) =>
      names.map((name) => {
        const sign = (message) => world.key(name).cosign(message);
        const { signature } = cosign(sign, { origin, ...headOf(world.node('p3'), forged) }, 1);
        return [definition.memberNamed(name).id, 1, Buffer.from(signature).toString('base64')];
      });
    const lies = [
      { offer: forged, epoch: 1, signatures: signedBy(['p1', 'p2', 'p3'], world.definitions[0]) },
      { offer: forged, epoch: 2, signatures: signedBy(['p0', 'p3'], world.cluster) },
      { offer: forged, epoch: 1, notes },
      { offer, epoch: 1, notes: [notes[0], notes[0]] },
    ];
    let told = 0;
    answer(world.node('p3'), () => [{ kind: 'proven', ...lies[told++ % lies.length] }]);
    const joining = replicate(world.node('p4'), bank());
    const waits = new Set();
    world.onStep = () => told > 0 && waits.add(waitOf(world.node('p4')));
    await world.until(() => told > 16);
    expect([...waits]).toEqual(['state']);
    world.onStep = () => undefined;

    await start(['p0']);
    const joiners = [await world.settle(joining), ...(await start(['p5']))];
    expect(joiners.map((machine) => machine.query('balance', 'ann'))).toEqual([6, 6]);
    await world.settle(joiners[0].submitWithReceipt({ to: 'ann', amount: 1 }));
  },
);

test('what two liars of seven have offered does not count once the cluster has shrunk to four', async () => {
  const world = new VirtualEpochs(7);
  await world.run(world.names, undefined, keeping(65_536));
  while (world.node('p0').status().order.first === 1) {
    await world.order('p0', [new Uint8Array(60_000)]);
    await world.pass(1_000);
  }
  const root = Buffer.alloc(32).toString('base64');
  const offers = [{ base: 0, index: 1e6, root, version: 1, now: 0, size: 0, edge: '' }];
  for (const name of ['p5', 'p6']) answer(world.node(name), () => [{ kind: 'offers', offers }]);
  replicate(world.node('p0'), bank()).catch(() => undefined);
  await world.pass(1_000);
  const waits = new Set();
  world.onStep = () => waits.add(waitOf(world.node('p0')));
  await world.propose({ without: ['p4', 'p5', 'p6'] });
  await world.ready();
  await world.pass(1_000);
  expect([...waits]).toEqual(['state']);
});

/** Makes a member lose the messages of channels that `isLost` picks. */
function lose({ channels }, isLost: (from: string, frame: Buffer) => boolean) {
  const take = channels.receive.bind(channels);
  channels.receive = (from, frame) => isLost(from, Buffer.from(frame)) || take(from, frame);
}

test('newcomers hear the proof of one holder before they vote with a liar to begin anew', async () => {
  const scene = await Scene.open();
  scene.stop([0, 3]);
  await scene.start([0, 3], keeping(ALL));
  await scene.trim([1, 2]);
  await scene.replicate([0, 3], bank());
  await scene.submit(0, { to: 'ann', amount: 5 });
  await scene.pass(3_000);
  await scene.settle(scene.machines[3].close());
  let votes = 0;
  void (async () => {
    for await (const { payload } of scene.node(3).ordered({ from: 'now' }))
      if (Buffer.from(payload).includes('anew')) votes += 1;
  })().catch(() => undefined);
  await scene.replicate([1, 2], bank());
  expect([votes, scene.machines[1].query('balance', 'ann')]).toEqual([0, 5]);
});

test('the proof of a beginning that f+1 peers have left behind does not count', async () => {
  const scene = await oneHolder();
  const proof = await proofOf(scene, scene.node(3), 'p0');
  await scene.settle(scene.machines[0].close());
  const hello = { kind: 'hello', runtime: '0.0.0', base: scene.ordered() };
  const later = [0, 1].map((id) => scene.impersonate(id, ({ asks }) => asks && hello, hello.base));
  answer(scene.node(3), () => [proof]);
  scene.begin(2, bank()).catch(() => undefined);
  await scene.pass(5_000);
  expect(waitOf(scene.node(2))).toBe('state');
  later[0].send('p2', { kind: 'hello', runtime: '0.0.0' });
  await scene.until(() => waitOf(scene.node(2)) === 'pieces', 5_000);
});

test('a member that has left its seal for a later one that only a liar proves comes back to it', async () => {
  const scene = await Scene.open();
  scene.stop([0]);
  await scene.start([0], keeping(ALL));
  await scene.replicate([0, 3], bank());
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.pass(3_000);
  lose(scene.node(0), (from, frame) => from === 'p3' && frame.includes('outcomes/'));
  await scene.submit(0, { to: 'ann', amount: 1 });
  await scene.pass(3_000);
  const later = await proofOf(scene, scene.node(1), 'p3');
  await scene.settle(scene.machines[3].close());
  await scene.trim([2]);
  let isCutOff = true;
  const recorded = scene.node(2).recorded.bind(scene.node(2));
  scene.node(2).recorded = async (...args) => (isCutOff ? [] : recorded(...args));
  const begun = scene.begin(2, bank());
  await scene.until(() => scene.status(2)?.state === 'waiting');
  answer(scene.node(3), () => [later]);
  await scene.until(() => scene.status(2).state === 'fetching');
  isCutOff = false;
  await scene.settle(begun, 20_000);
  expect(scene.machines[2].query('balance', 'ann')).toBe(2);
});
