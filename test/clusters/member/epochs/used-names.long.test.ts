// What a member still knows of its broadcasts and agreements once its logs have dropped them.
import { describe, expect, test } from 'vitest';
import { toHex } from '../../../../src/base/bytes.ts';
import { FRAME_HEADER_BYTES, FRAME_KIND } from '../../../../src/base/codec/frame.ts';
import {
  NO_PAST_INDEX,
  readPastIndex,
  writePastIndex,
} from '../../../../src/clusters/member/epochs/past-index.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { logsOf, SHORT, turn } from './past-kit.ts';

async function restart(stage: VirtualEpochs, name = 'p0') {
  stage.kill(name);
  await stage.run([name]);
}

const send = (stage: VirtualEpochs, key: string, text = key) =>
  stage.settle(stage.node('p0').broadcast(text, { idempotencyKey: key, waitFor: 'ordered' }));

/** Sends more keys and bytes than a short log keeps. */
async function flood(stage: VirtualEpochs, label: string) {
  for (let list = 0; list < 20; list += 1) {
    const idempotencyKeys = Array.from({ length: 50 }, (_, at) => `${label} ${list} ${at}`);
    const payloads = idempotencyKeys.map((key) => key.padEnd(1_000));
    await stage.settle(stage.node('p0').broadcastMany(payloads, { idempotencyKeys, waitFor: 'ordered' }));
  }
}

async function afterTrimming() {
  const stage = new VirtualEpochs(1);
  await stage.run(stage.names, {}, SHORT);
  await send(stage, 'first');
  await flood(stage, 'a');
  await stage.until(() => stage.node('p0').current.store.keyOf('first') === undefined);
  return stage;
}

describe('the key of a broadcast', () => {
  test('outlives its message, a kill, and the log of its epoch', async () => {
    const stage = await afterTrimming();
    expect(await send(stage, 'first')).toMatchObject({ seq: 1, duplicate: true });
    await restart(stage);
    expect(await send(stage, 'first')).toMatchObject({ seq: 1, duplicate: true });
    await turn(stage);
    await flood(stage, 'b');
    await stage.until(() => !logsOf(stage, 'p0').includes(1));
    await restart(stage);
    const node = stage.node('p0');
    const keys = ['a', 'b'].flatMap((label) =>
      Array.from({ length: 1_000 }, (_, at) => `${label} ${Math.floor(at / 50)} ${at % 50}`),
    );
    expect(keys.map((key) => node.usedKey(key)?.seq)).toEqual(keys.map((_, at) => at + 2));
    await expect(send(stage, 'first', 'other')).rejects.toMatchObject({ code: 'ERR_IDEMPOTENCY_CONFLICT' });
  });

  test('of a dropped message never makes a retry look as if nothing was sent', async () => {
    const stage = await afterTrimming();
    const node = stage.node('p0');
    for (const waitFor of ['delivered', 'ordered', 'certified']) {
      const again = node.broadcastMany(['first'], { idempotencyKeys: ['first'], waitFor });
      expect((await stage.settle(again)).seqs).toEqual([1]);
    }
    const { delivered, ordered } = await send(stage, 'first');
    for (const wait of [delivered, ordered])
      await expect(stage.settle(wait())).rejects.toMatchObject({ code: 'ERR_RETENTION', definite: false });
  });

  test('keeps its message in the log while it cannot be stored', async () => {
    const stage = new VirtualEpochs(1);
    await stage.run(stage.names, {}, SHORT);
    const { disk } = stage.server('p0');
    // Another file is in the place of the store.
    disk.point('/p0/used/names.state.journal', stage.file('p0', 'past.json'));
    await send(stage, 'first');
    await flood(stage, 'a');
    await stage.until(() => stage.events('storage.not-removed').length > 0);
    expect(stage.node('p0').current.store.firstNumber).toBe(1);
    disk.point('/p0/used/names.state.journal', undefined);
    disk.syncNames();
    await restart(stage);
    await stage.until(() => stage.node('p0').current.store.firstNumber > 1);
    expect(await send(stage, 'first')).toMatchObject({ seq: 1, duplicate: true });
  });

  test('that an earlier release has listed in `past.json` moves to the store', async () => {
    const stage = new VirtualEpochs(1);
    await stage.run();
    await turn(stage);
    const { files } = stage.node('p0').ports.storage;
    const keys = [['old', 7, toHex(nativeSha256(Buffer.from('old')))]];
    await stage.settle(writePastIndex(files, { ...NO_PAST_INDEX, keys }));
    await restart(stage);
    await restart(stage);
    expect(await stage.settle(readPastIndex(stage.node('p0').ports.storage.files))).toMatchObject({
      keys: [],
    });
    expect(stage.node('p0').usedKey('old')).toMatchObject({ seq: 7, digest: keys[0][2] });
  });

  test('is not forgotten in silence: a member without its store does not start', async () => {
    const stage = await afterTrimming();
    stage.kill('p0');
    stage.server('p0').disk.point('/p0/used/names.state.journal', undefined);
    stage.server('p0').disk.syncNames();
    stage.start('p0');
    await stage.until(() => stage.events('process.ended').length > 0);
    expect(stage.events('process.ended')).toMatchObject([
      { code: 'ERR_STORAGE_CORRUPT', message: expect.stringContaining('/p0/used') },
    ]);
  });
});

describe.each([
  ['a bit', true, false],
  ['a value', 'yes', 'no'],
])('an agreement on %s', (_, first, second) => {
  const agree = (stage: VirtualEpochs, names: readonly string[], topic: string, value) =>
    names.map((name) =>
      stage
        .node(name)
        .agree(topic, value)
        .then(
          () => 'decided',
          ({ code }) => code,
        ),
    );
  const all = (stage: VirtualEpochs, topic: string, value) =>
    stage.settle(Promise.all(agree(stage, stage.names, topic, value)));

  test('is refused in all later epochs, which take new topics', async () => {
    const stage = new VirtualEpochs(4);
    await stage.run();
    await stage.settle(Promise.all(agree(stage, ['p0', 'p1', 'p2'], 'release', first)));
    await stage.pass(2_000);
    await turn(stage);
    expect(await all(stage, 'release', second)).toEqual(Array(4).fill('ERR_RETENTION'));
    for (let epoch = 0; epoch < 3; epoch += 1) await turn(stage);
    await restart(stage);
    await stage.ready();
    expect(await all(stage, 'release', second)).toEqual(Array(4).fill('ERR_RETENTION'));
    expect(await all(stage, 'another', second)).toEqual(Array(4).fill('decided'));
  });

  test('that only one member has proposed can be asked again', async () => {
    const stage = new VirtualEpochs(4);
    await stage.run();
    const [waiting] = agree(stage, ['p0'], 'release', first);
    await stage.pass(2_000);
    await turn(stage);
    expect(await waiting).toBe('ERR_CLOSED');
    expect(await all(stage, 'release', second)).toEqual(Array(4).fill('decided'));
  });

  /** Runs the agreement until p1, p2 and p3 have got so many of its frames, and begins the next epoch. */
  async function interrupted(framesMax: number) {
    const stage = new VirtualEpochs(4);
    await stage.run();
    let frames = 0;
    const lose = (bytes, to) =>
      bytes[FRAME_HEADER_BYTES - 1] === FRAME_KIND.agreement && to !== 'p0' && ++frames > framesMax
        ? undefined
        : bytes;
    for (const name of stage.names) stage.tamper.set(name, lose);
    const calls = agree(stage, stage.names, 'release', first);
    await stage.pass(500);
    await turn(stage);
    stage.tamper.clear();
    return { stage, outcomes: await Promise.all(calls) };
  }

  test('that one member has decided is not reversed by those that have not learnt the decision', async () => {
    let [tooFew, enough] = [0, 256];
    while (enough - tooFew > 1) {
      const frames = (tooFew + enough) / 2;
      if ((await interrupted(frames)).outcomes[0] === 'decided') enough = frames;
      else tooFew = frames;
    }
    const { stage, outcomes } = await interrupted(enough);
    expect(outcomes).toEqual(['decided', 'ERR_CLOSED', 'ERR_CLOSED', 'ERR_CLOSED']);
    const again = [];
    for (const call of agree(stage, ['p1', 'p2', 'p3'], 'release', second))
      void call.then((outcome) => again.push(outcome));
    await stage.pass(2_000);
    expect(new Set(again)).toEqual(new Set(['ERR_RETENTION']));
  });
});
