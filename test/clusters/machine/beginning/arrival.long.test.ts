import { expect, test } from 'vitest';
import { allowReserved } from '../../../../src/node/calls/reserved.ts';
import { verifyOutcome } from '../../../../src/verify.ts';
import { variants } from '../../../kit/runs.ts';
import { bank, counter, Scene } from '../../../kit/scene.ts';

test('a member that returns after the logs have moved on fetches the state, and all its calls settle', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, bank());
  await scene.submit(3, { to: 'ann', amount: 1 });
  scene.stop([3]);
  const accounts = Array.from({ length: 500 }, (_, i) =>
    scene.machines[0].submit({ to: `a${i}`, amount: i }),
  );
  await scene.settle(Promise.all(accounts));
  await scene.trim([0, 1, 2]);
  scene.launch(3);
  await scene.until(() => scene.node(3) !== undefined);
  const during = [];
  const onProgress = () => {
    const back = scene.machines[3];
    expect(() => back.get(['balance', 'ann'])).toThrow(expect.objectContaining({ code: 'ERR_NOT_READY' }));
    if (during.length === 0) during.push(back.submit({ to: 'bob', amount: 2 }), back.sync());
  };
  await scene.replicate([3], bank(), { onProgress });
  const back = scene.machines[3];
  const command = { to: 'ann', amount: 10 };
  const early = await scene.settle(back.submit(command, { idempotencyKey: 'k' }).catch((error) => error));
  expect(early).toMatchObject({ code: 'ERR_RETENTION', definite: false });
  expect(await scene.settle(Promise.all(during))).toEqual([2, undefined]);
  const { receipt, result } = await scene.settle(back.submitWithReceipt(command, { idempotencyKey: 'k' }));
  expect(verifyOutcome(receipt, { ...scene.trust, command, result })).toMatchObject({ repeated: true });
  expect([back.query('balance', 'ann'), back.query('balance', 'a499')]).toEqual([11, 499]);
  // It is `starting` while it applies what was ordered after the seal that it has fetched.
  expect(scene.states[3].filter((state) => state !== 'starting')).toEqual(['running', 'fetching', 'running']);
});

test.each(variants([4, 5, 6, 7, 10], 4))(
  '%i members begin a new machine on a log without its beginning, although f keep proposing',
  async (n) => {
    const scene = await Scene.open({ n });
    await scene.trim(scene.ids);
    const propose = JSON.stringify({
      machine: 'state',
      format: 1,
      control: { kind: 'note', text: '{"propose":"anew"}' },
    });
    scene.onStep = () => {
      if (scene.nowMs % 200 === 0)
        for (const id of scene.liars) void scene.node(id).broadcast(allowReserved(Buffer.from(propose)));
    };
    const begun = [];
    for (const id of scene.correct) {
      // Each submits as soon as it can, so a second beginning would lose a command.
      begun.push(scene.begin(id, counter()).then(() => scene.machines[id].submit(1)));
      await scene.pass(300);
      if (id === 0)
        expect(scene.status(0)).toMatchObject({ state: 'fetching', waitsFor: [{ code: 'state' }] });
    }
    await scene.settle(Promise.all(begun));
    await scene.sync(scene.correct);
    for (const id of scene.correct) expect(scene.machines[id].state.total).toBe(scene.correct.length);
    await scene.certified(scene.correct);
    expect(scene.status(0).outcomes.base).toBeGreaterThan(0);
  },
);

test('a liar can neither make a newcomer begin a machine anew, nor give it a state', async () => {
  const scene = await Scene.open();
  await scene.replicate([0, 1], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  const { channels } = scene.node(2);
  const take = channels.receive.bind(channels);
  let areHoldersHeard = false;
  channels.receive = (from, frame) => (from === 'p3' || areHoldersHeard ? take(from, frame) : true);
  const offer = {
    base: 0,
    index: 1e6,
    root: Buffer.alloc(32).toString('base64'),
    version: 1,
    now: 0,
    size: 0,
    edge: '',
  };
  scene.impersonate(3, ({ kind }) =>
    kind === 'want' ? { kind: 'offers', offers: [offer, offer] } : undefined,
  );
  const begun = scene.begin(2, counter());
  await scene.pass(4_000);
  const proposal = await scene.note(3, { propose: 'anew' });
  await scene.pass(2_000);
  const read = scene.node(3).ordered({ from: `o${proposal}` });
  const said = [];
  for (let index = proposal; index < scene.ordered(); index += 1)
    said.push((await scene.settle(read.next())).value.json());
  expect(said.map(({ control }) => control.text)).toContain(`{"vote":${proposal}}`);
  for (const _ of [1, 2, 3]) await scene.note(3, { vote: proposal });
  await scene.pass(5_000);
  expect(scene.status(2)).toMatchObject({
    state: 'fetching',
    waitsFor: [{ code: 'state', members: ['p0', 'p1'] }],
  });
  areHoldersHeard = true;
  await scene.settle(begun);
  expect(scene.machines[2].state).toEqual({ total: 5 });
});

test('a member that demands seals without end gets few', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.correct, counter());
  const liar = scene.impersonate(3, () => undefined);
  scene.onStep = () => {
    for (const id of scene.correct) liar.send(`p${id}`, { kind: 'want', fresh: true });
  };
  await scene.pass(30_000);
  expect(scene.ordered()).toBeGreaterThan(0);
  expect(scene.ordered()).toBeLessThanOrEqual(3 * 9);
});

test('the only holder of a state keeps it when the others begin anew', async () => {
  const scene = await Scene.open();
  await scene.replicate([0], counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  await scene.replicate([1, 2, 3], counter());
  await scene.until(() => scene.status(0).state === 'stopped');
  expect([scene.machines[0].failed.code, scene.machines[0].state]).toEqual(['ERR_DIVERGED', { total: 5 }]);
  expect(await scene.submit(1, 1)).toBe(1);
});

test.each([
  ['a plain object', counter(), 5],
  ['keys', bank(), { to: 'ann', amount: 5 }],
])(
  'a holder of %s that was away keeps its state when the others have begun anew',
  async (_, rules, command) => {
    const scene = await Scene.open();
    await scene.replicate([0], rules);
    await scene.submit(0, command);
    await scene.trim(scene.ids);
    await scene.settle(scene.machines[0].close());
    scene.stop([0]);
    await scene.replicate([1, 2, 3], rules);
    await scene.submit(1, command);
    await scene.trim([1, 2, 3]);
    await scene.start([0]);
    // Otherwise it might skip ahead past the messages that it is about to send.
    await scene.until(() => scene.ordered(0) >= scene.ordered(1));
    await scene.trim([0]);
    const stored = () => scene.node(0).ports.storage.openState('state', { owner: 'cluster scene' });
    await expect(scene.replicate([0], rules)).rejects.toMatchObject({ code: 'ERR_DIVERGED' });
    const store = await scene.settle(stored());
    expect([store.partial, JSON.parse(store.meta).log.base]).toEqual([false, 0]);
  },
);

test('members say when the outcome log of another one begins elsewhere', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.correct, counter());
  await scene.submit(0, 5);
  scene.impersonate(3, () => undefined, 7);
  await scene.pass(1_000);
  expect(scene.status(0)).toMatchObject({ ready: true, waitsFor: [{ code: 'differing', members: ['p3'] }] });
});

test.each(variants([4, 7]))(
  '%i members with files of an earlier release, each at another index, are upgraded one by one',
  async (n) => {
    const scene = await Scene.open({ n });
    let total = 0;
    const command = async () => {
      total += 1;
      return scene.say(0, { command: 1 });
    };
    // The last member has no file, and replays all from index 1.
    for (const id of scene.ids) {
      const index = await command();
      const file = { quorumcast: 'state', version: 1, index, commands: total, state: { total }, keys: [] };
      const { files } = scene.node(id).ports.storage;
      if (id < n - 1) await scene.settle(files.write('state.state.json', JSON.stringify(file)));
      await command();
      await scene.replicate([id], counter());
      total += 1;
      expect(await scene.submit(id, 1)).toBe(total);
      if (id === 0) expect(scene.status(0)).toMatchObject({ ready: true, waitsFor: [{ code: 'beginning' }] });
      await scene.pass(3_000);
    }
    await scene.sync();
    await scene.certified(scene.ids);
    expect(scene.status(0).outcomes.base).toBeGreaterThan(0);
    expect(scene.machines.map(({ state }) => state.total)).toEqual(scene.ids.map(() => total));
    expect(scene.states.flat()).not.toContain('diverged');
    // One came too late for the beginning, and took the edge of the log from the others.
    expect(scene.states[n - 2]).toContain('fetching');
  },
);

test('a state that is gone at all members is begun anew only when their operators say so', async () => {
  const scene = await Scene.open();
  await scene.replicate(scene.ids, counter());
  await scene.submit(0, 5);
  await scene.trim(scene.ids);
  await scene.settle(Promise.all(scene.machines.map((machine) => machine.close())));
  for (const { disk } of scene.servers)
    for (const path of [...disk.names.keys()]) if (path.includes('state.state')) disk.point(path, undefined);
  const waiting = new AbortController();
  const starts = Promise.allSettled(
    scene.ids.map((id) => scene.begin(id, counter(), { signal: waiting.signal })),
  );
  await scene.pass(10_000);
  expect(scene.status(0)).toMatchObject({
    state: 'fetching',
    reasons: [expect.stringContaining('consumers delete state-state')],
  });
  waiting.abort();
  await scene.settle(starts);
  await scene.settle(Promise.all(scene.ids.map((id) => scene.node(id).deleteConsumer('state-state'))));
  await scene.replicate(scene.ids, counter());
  expect(await scene.submit(1, 1)).toBe(1);
});

test('a holder that has lost its place takes a later outcome log only once f+1 peers say that it was carried over', async () => {
  const scene = await Scene.open();
  await scene.replicate([0], counter());
  await scene.submit(0, 5);
  await scene.settle(scene.machines[0].close());
  scene.stop([0]);
  await scene.trim([1, 2, 3]);
  await scene.start([0]);
  await scene.trim([1, 0]);
  const root = Buffer.alloc(32).toString('base64');
  const offers = [{ base: 7, index: scene.ordered(), root, version: 1, now: 0, size: 0, edge: '' }];
  const peers = [1, 2].map((id) =>
    scene.impersonate(id, ({ kind }) => (kind === 'want' ? { kind: 'offers', offers } : undefined)),
  );
  scene.begin(0, counter()).catch(() => undefined);
  const waitAfter = async (...said) => {
    for (const [at, began] of said.entries())
      peers[at].send('p0', { kind: 'hello', runtime: '0.0.0', base: 7, began });
    await scene.pass(3_000);
    return scene.status(0).waitsFor[0].code;
  };
  await scene.pass(1_000);
  expect(await waitAfter('anew', undefined)).toBe('state');
  expect(await waitAfter('unknown', undefined)).toBe('state');
  expect(await waitAfter(undefined, undefined)).toBe('pieces');
});
