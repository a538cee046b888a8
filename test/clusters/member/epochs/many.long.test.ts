import { queryObjects } from 'node:v8';
import { expect, test } from 'vitest';
import { Prng } from '../../../../src/base/prng.ts';
import { ClusterDefinition } from '../../../../src/clusters/host/membership/definition/definition.ts';
import { replicate } from '../../../../src/clusters/member/replicate.ts';
import { FileStore } from '../../../../src/host/storage/file-store.ts';
import { RunningEpoch } from '../../../../src/node/running-epoch.ts';
import { runs } from '../../../kit/runs.ts';
import { VirtualEpochs } from '../../../kit/virtual-epochs.ts';
import { logsOf, readAll, SHORT, turn } from './past-kit.ts';

/** Counts the calls of each later process of a member to its disk. */
function countCalls(stage: VirtualEpochs, name: string): Record<string, number> {
  const { disk } = stage.server(name);
  const open = disk.open.bind(disk);
  const counts = {};
  disk.open = () => {
    const calls = open();
    for (const call of ['read', 'readNow', 'list', 'open', 'close', 'lock']) {
      const original = calls[call].bind(calls);
      counts[call] = 0;
      calls[call] = (...about) => {
        counts[call] += 1;
        return original(...about);
      };
    }
    return calls;
  };
  return counts;
}

test('what a member holds, and what it reads and writes to start, does not grow with the number of epochs', async () => {
  const stage = new VirtualEpochs(1);
  const calls = countCalls(stage, 'p0');
  await stage.run();
  const alive = (kind) => queryObjects(kind, { format: 'count' });
  const measureAfter = async (epochs: number) => {
    for (let left = epochs; left > 0; left -= 1) {
      await stage.order('p0', [`in ${stage.cluster.epoch}`]);
      await turn(stage);
    }
    await stage.pass(1_000);
    // The stage has all definitions, and hands those very objects to the member.
    stage.definitions.splice(1, stage.definitions.length - 2);
    const running = {
      files: calls.open - calls.close,
      logs: alive(FileStore),
      members: alive(RunningEpoch),
      definitions: alive(ClusterDefinition),
    };
    stage.kill('p0');
    await stage.run();
    return { running, start: { ...calls } };
  };
  const few = await measureAfter(20);
  const many = await measureAfter(20 + runs(160));
  expect(many).toEqual({ ...few, running: { ...few.running, definitions: expect.any(Number) } });
  // A restart has parsed its own copies of a few definitions.
  expect(many.running.definitions).toBeLessThanOrEqual(few.running.definitions + 2);
  expect(await readAll(stage, 'p0')).toHaveLength(stage.cluster.epoch - 1);
  expect(alive(FileStore)).toBeLessThanOrEqual(few.running.logs + 4);
  expect(await stage.verified('p0', 1)).toMatchObject({ index: 1, epoch: stage.cluster.epoch });
  await stage.pass(131_000);
  expect(alive(FileStore)).toBe(few.running.logs);
  expect(alive(ClusterDefinition)).toBeLessThanOrEqual(2 * few.running.definitions);
}, 600_000);

/** Kills members in their calls to the disk, fails such calls, and starts the members again. */
function harass(stage: VirtualEpochs, prng: Prng, names: readonly string[], odds: number) {
  const tally = { crashes: 0, failures: 0 };
  stage.onStep = () => {
    for (const name of names) {
      const server = stage.server(name);
      if (!server.isRunning) stage.start(name);
      else if (!server.isWriting || !prng.chance(1, odds)) continue;
      else if (prng.chance(1, 3)) {
        tally.failures += 1;
        server.failWrite(prng.chance(1, 2) ? 'EIO' : 'ENOSPC');
      } else {
        tally.crashes += 1;
        server.kill(['before', 'torn', 'after', 'failed'][prng.below(4)], prng.chance(1, 2));
      }
    }
  };
  return tally;
}

test('a crash or a failure at any step of dropping epochs loses no key, and leaves no part of a log', async () => {
  for (let step = 0, isDone = false; !isDone; step += 1) {
    const stage = new VirtualEpochs(1, { seed: step + 1 });
    await stage.run(['p0'], { pastEpochs: 'keep' }, SHORT);
    for (const epoch of [1, 2]) {
      for (const part of 'ab') {
        const asked = { idempotencyKey: `${part}${epoch}`, waitFor: 'ordered' };
        await stage.settle(stage.node('p0').broadcast(new Uint8Array(70_000), asked));
      }
      await turn(stage);
    }
    await stage.order('p0', ['last']);
    stage.kill('p0');
    await stage.run(
      ['p0'],
      { pastEpochs: 'drop' },
      { sizes: { ...SHORT.sizes, retention: { ...SHORT.sizes.retention, messages: 1 } } },
    );
    const server = stage.server('p0');
    const trimmed = stage.node('p0').current.trim();
    await stage.until(() => stage.events('epoch.dropped').length > 0);
    // The server carries out up to three calls in one step.
    await stage.pass(5 * (step >> 1));
    isDone = logsOf(stage, 'p0').length === 1 && !server.isWriting;
    if (step % 2 === 0) server.kill(['before', 'torn', 'after'][step % 3], true);
    else {
      server.failWrite('EIO');
      await stage.settle(trimmed);
      stage.kill('p0');
    }
    await stage.run(['p0'], { pastEpochs: 'keep' }, SHORT);
    const kept = await readAll(stage, 'p0');
    expect([logsOf(stage, 'p0'), kept.length], `step ${step}`).toBeOneOf([
      [[1, 2, 3], 5],
      [[3], 1],
    ]);
    for (const key of ['a1', 'b1', 'a2', 'b2']) expect(stage.node('p0').usedKey(key), key).toBeDefined();
  }
}, 600_000);

test.each([4, 5, 7].slice(0, runs(2)))(
  'n = %i takes up the order and changes its limits again and again, with a liar, crashes, failing disks and short retention',
  async (n) => {
    const seed = n;
    const prng = new Prng(seed);
    const stage = new VirtualEpochs(n, { seed, ordered: false, limits: { payloadBytes: 60_000 } });
    await stage.run(stage.names, {}, SHORT);
    const [steady, liar] = [stage.node('p0'), `p${n - 1}`];
    await stage.until(() => steady.recordKeys().length === n);
    // The liar spoils every answer about handovers, definitions and the record.
    stage.bendAnswers(liar, (part) => ({ ...part, bytes: part.bytes.map((byte) => byte ^ 1) }));
    const tally = harass(stage, prng, ['p1', 'p2'], 60);
    await stage.propose({ ordered: true, record: true, recordKeys: steady.recordKeys() });
    await stage.until(() => steady.cluster.ordered, 600_000);

    const reader = steady.ordered({ consumer: 'books' });
    let count = 0;
    for (let left = 8; left > 0; left -= 1) {
      const payloadBytes = 30_000 + prng.below(90_000);
      const limits = {
        payloadBytes,
        bytesPerSender: 4 * payloadBytes,
        window: 4 << prng.below(5),
        messagesPerInstance: 1 + prng.below(3),
      };
      await stage.propose({ limits, broadcast: prng.chance(1, 2) ? 'early' : 'classic' });
      const lengths = [payloadBytes, 1, 2, 3];
      const sent = steady.broadcastMany(
        lengths.map((length) => new Uint8Array(length)),
        { waitFor: 'ordered' },
      );
      await stage.settle(sent, 600_000);
      for (const length of lengths) {
        const { value } = await stage.settle(reader.next());
        count += 1;
        expect([value.index, value.payload.length]).toEqual([count, length]);
        await stage.settle(value.ack());
      }
      await stage.settle(steady.current.trim());
      for (const name of ['p1', 'p2']) void stage.node(name)?.current.trim();
    }
    // A member whose disk has just failed ends some steps later.
    stage.onStep = () => {
      for (const name of ['p1', 'p2']) if (!stage.server(name).isRunning) stage.start(name);
    };
    await stage.ready();
    await stage.pass(10_100);
    for (const name of ['p0', 'p1', 'p2']) {
      for (const index of [1, count])
        expect(await stage.verified(name, index)).toMatchObject({ index, from: 'p0', seq: index });
      expect(logsOf(stage, name).length, name).toBeLessThan(5);
    }
    const ends = stage.events('process.ended').map(({ code }) => code);
    expect(ends.filter((code) => code !== 'ERR_STORAGE_FAILED' && code !== 'ERR_DATA_DIR')).toEqual([]);
    expect(stage.events('consumer.lost')).toEqual([]);
    expect(Math.min(tally.crashes, tally.failures)).toBeGreaterThan(0);
  },
  600_000,
);

test('a log with many keys is read at each start, and leaves them behind when it is dropped', async () => {
  const stage = new VirtualEpochs(1);
  await stage.run();
  const idempotencyKeys = Array.from({ length: 1_100 }, (_, at) => `k${at + 1}`);
  await stage.settle(
    stage.node('p0').broadcastMany(idempotencyKeys, { idempotencyKeys, waitFor: 'ordered' }),
  );
  for (let epoch = 1; epoch <= 3; epoch += 1) await turn(stage);
  await stage.order('p0', ['last']);
  for (const [retention, logs] of [
    [{}, [1, 2, 3, 4]],
    [{ messages: 1 }, [4]],
    [{}, [4]],
  ]) {
    stage.kill('p0');
    await stage.run(['p0'], { retention });
    await stage.settle(stage.node('p0').current.trim());
    expect(logsOf(stage, 'p0')).toEqual(logs);
    expect(['k1', 'k1100'].map((key) => stage.node('p0').usedKey(key)?.seq)).toEqual([1, 1_100]);
  }
});

test('a state machine holds back the epochs that it has not saved, and goes on after they are dropped', async () => {
  const stage = new VirtualEpochs(4);
  const rules = {
    transact: (tx, amount) => {
      tx.put(['sum'], (tx.get(['sum']) ?? 0) + amount);
      return tx.get(['sum']);
    },
  };
  await stage.run(stage.names, { retention: { messages: 1 } });
  const [first, , , last] = await stage.settle(
    Promise.all(stage.names.map((name) => replicate(stage.node(name), rules))),
  );
  await stage.settle(last.submit(1));
  await stage.settle(last.close());
  for (let epoch = 1; epoch <= 4; epoch += 1) {
    await stage.settle(first.submit(1));
    await turn(stage);
  }
  await stage.settle(first.submit(1));
  await stage.until(() => logsOf(stage, 'p0').length === 1);
  expect(logsOf(stage, 'p3')).toEqual([1, 2, 3, 4, 5]);

  stage.kill('p3');
  await stage.run(['p3']);
  const again = await stage.settle(replicate(stage.node('p3'), rules));
  expect(await stage.settle(again.submit(1))).toBe(7);
  await stage.until(() => logsOf(stage, 'p3').length === 1);
});
