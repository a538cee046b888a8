import { describe, expect, test } from 'vitest';
import { MACHINE_PLATFORM } from '../../../../src/clusters/host/platform/machine.ts';
import { HistoryLog } from '../../../../src/clusters/machine/outcomes/history-log.ts';
import { nativeSha256 } from '../../../../src/host/platform/sha256.ts';
import { MemoryFolder } from '../../../../src/node/record/folder.ts';
import { bank, Scene } from '../../../kit/scene.ts';

const MIB = 1_048_576;
const textsOf = (input: string) => ({ now: 5, input, output: '', events: '' });

describe('the history log', () => {
  function disk(retentionBytes = 4 * MIB) {
    const [folder, damaged] = [new MemoryFolder('kv.history'), []];
    const onDamage = (path) => damaged.push(path);
    const open = () =>
      HistoryLog.open({
        folder,
        sha256: nativeSha256,
        codec: MACHINE_PLATFORM,
        retentionBytes,
        retentionMs: Infinity,
        wallMs: () => 0,
        onDamage,
      });
    return { folder, damaged, open };
  }
  const inputs = (log, leaves) => Promise.all(leaves.map(async (leaf) => (await log.get(0, leaf))?.input));

  test('hides what was computed again, and loses only a damaged block', async () => {
    const { folder, damaged, open } = disk();
    let log = await open();
    for (const leaf of [0, 1, 3, 4]) {
      log.add(0, leaf, textsOf(`old ${leaf}`));
      await log.flush();
    }
    log = await open();
    for (const leaf of [3, 5]) log.add(0, leaf, textsOf(`né\n${leaf}`));
    const expected = ['old 0', 'old 1', undefined, 'né\n3', undefined, 'né\n5'];
    expect(await inputs(log, [0, 1, 2, 3, 4, 5])).toEqual(expected);
    await log.flush();
    folder.write(folder.list()[0], [{ position: 20, bytes: Uint8Array.of(0) }]);
    log = await open();
    expect(await inputs(log, [0, 1, 2, 3, 4, 5])).toEqual([undefined, ...expected.slice(1)]);
    expect(damaged).toHaveLength(1);
    expect([await log.after(0, 0), await log.after(0, 4), await log.get(9, 1)]).toEqual([1, 5, undefined]);
    folder.write(folder.list()[1], [{ position: 0, bytes: Uint8Array.of(0) }]);
    expect([await (await open()).get(0, 3), damaged.at(-1)]).toEqual([
      undefined,
      `kv.history/${folder.list()[1]}`,
    ]);
  });

  test('asks for a flush before much has gathered, repeats a failed one, and deletes the oldest', async () => {
    const { folder, open } = disk();
    const log = await open();
    let leaf = 0;
    while (!log.add(0, leaf, textsOf('x'.repeat(MIB / 16)))) leaf += 1;
    expect(leaf).toBe(127);
    folder.write = () => Promise.reject(new Error('full'));
    await expect(log.flush()).rejects.toThrow('full');
    Reflect.deleteProperty(folder, 'write');
    await log.flush();
    const again = await open();
    expect([folder.list().length, await again.after(0, 0)]).toEqual([2, 64]);
    expect((await inputs(again, [63, 64, 127])).map(Boolean)).toEqual([false, true, true]);
    again.add(0, 128, textsOf('x'.repeat(5 * MIB)));
    await again.flush();
    expect((await (await open()).get(0, 128)).input.length).toBe(5 * MIB);
  });
});

describe('the history of a machine', () => {
  /** The amounts that a member has from a page on, with a mark for each gap. */
  async function read(scene, id, from = { index: 0, cursor: undefined }) {
    const signals = { signal: new AbortController().signal, patience: AbortSignal.abort() };
    const amounts = [];
    for (let page = from; ; ) {
      page = await scene.settle(
        scene.machines[id].history({ after: page.index, cursor: page.cursor, ...signals }),
      );
      amounts.push(
        ...(page.gap ? ['gap'] : page.calls.map(({ outcome }) => outcome.result ?? outcome.refused)),
      );
      if (page.next >= page.size) return { amounts, page };
    }
  }

  test('outlasts a restart, has a gap where the member fetched its state, and goes on at another member', async () => {
    const scene = await Scene.open();
    await scene.replicate(scene.ids, bank());
    const pay = (amount) => scene.submit(0, { to: 'a', amount }, { idempotencyKey: `k${amount}` });
    for (const amount of [1, 1, -1, -1]) await pay(amount).catch(() => undefined);
    await scene.certified(scene.ids);
    const { page } = await read(scene, 3);
    await scene.stop([3]);
    await pay(2);
    await scene.trim([0, 1, 2]);
    await scene.start([3]);
    await scene.replicate([3], bank());
    await scene.sync();
    await pay(3);
    // An outcome enters the log only after its command has returned.
    await scene.pass(1_000);
    await scene.certified(scene.ids);
    expect(scene.states[3]).toContain('fetching');
    expect((await read(scene, 3)).amounts).toEqual([1, 'negative', 'gap', 3]);
    expect((await read(scene, 1, page)).amounts).toEqual([2, 3]);
    expect((await read(scene, 1, { index: page.index })).amounts).toEqual([2, 3]);
  });

  test('has nothing that a quorum has not signed', async () => {
    const scene = await Scene.open();
    await scene.replicate(scene.ids, bank());
    await scene.settle(Promise.all([2, 3].map((id) => scene.machines[id].close())));
    await scene.submit(0, { to: 'a', amount: 1 });
    await scene.pass(1_000);
    expect((await read(scene, 0)).amounts).toEqual([]);
    await scene.replicate([2], bank());
    await scene.certified([0, 1, 2]);
    expect((await read(scene, 0)).amounts).toEqual([1]);
  });
});
