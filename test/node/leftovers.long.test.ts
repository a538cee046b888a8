import { getEventListeners } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PerformanceObserver } from 'node:perf_hooks';
import { describe, expect, test, vi } from 'vitest';
import type { Logger } from '../../src/clusters/host/options/api.ts';
import { replicate } from '../../src/clusters/member/replicate.ts';
import { serveHttp } from '../../src/clusters/server/serve.ts';
import { createTestCluster } from '../../src/testing.ts';
import { stillHeld } from '../kit/garbage.ts';
import { alone, errorOf, openFilesIn, TestCluster, turns, until, watchProcess } from '../kit/node.ts';

// What calls, readers and servers leave behind in a process that runs for months.

/** Makes calls of this kind and aborts them. Returns their signals. */
async function abortedCalls(
  call: (options: { readonly signal: AbortSignal }) => Promise<unknown>,
): Promise<readonly WeakRef<object>[]> {
  const signals: WeakRef<object>[] = [];
  for (let i = 0; i < 20; i += 1) {
    const reason = new Error('changed my mind');
    const controller = new AbortController();
    const failing = errorOf(() => call({ signal: controller.signal }));
    controller.abort(reason);
    expect((await failing).cause).toBe(reason);
    signals.push(new WeakRef(reason));
  }
  return signals;
}

describe('aborted calls leave nothing at a node without a quorum', () => {
  test.each(['agree', 'broadcast', 'delivered', 'whenReady', 'drain'] as const)('%s', async (kind) => {
    const stage = new TestCluster({ limits: { window: 4, messagesPerInstance: 1 } });
    const node = await stage.start(0);
    const sent = await node.broadcast('nobody hears this');
    // Later messages wait for room in the window.
    for (let i = 0; i < 3; i += 1) await node.broadcast('nor this');
    const waiting = node.broadcast('no room', { idempotencyKey: 'again' }).catch(() => undefined);
    const calls = {
      agree: (options: { readonly signal: AbortSignal }) => node.agree('topic', true, options),
      broadcast: (options: { readonly signal: AbortSignal }) =>
        node.broadcast('no room', { ...options, idempotencyKey: 'again' }),
      delivered: (options: { readonly signal: AbortSignal }) => sent.delivered(options),
      whenReady: (options: { readonly signal: AbortSignal }) => node.whenReady(options),
      drain: (options: { readonly signal: AbortSignal }) => node.drain(options),
    };
    const reasons = await abortedCalls(calls[kind]);
    expect(await stillHeld(reasons)).toBeLessThan(2);
    await node.close();
    await waiting;
  });
});

test('a reader that was forgotten after one message leaves the memory; one with a name does once it has ended', async () => {
  const node = await alone();
  await node.broadcast('x', { waitFor: 'delivered' });
  const readOne = async (consumer?: string, ends = false): Promise<WeakRef<object>> => {
    const reader = node.deliveries(consumer === undefined ? {} : { consumer });
    await reader.next();
    if (ends) await reader.return?.();
    return new WeakRef(reader);
  };
  const forgotten = await Promise.all(Array.from({ length: 20 }, () => readOne()));
  const ended = await Promise.all(Array.from({ length: 20 }, (_, i) => readOne(`audit-${i}`, true)));
  const named = await readOne('ledger');
  expect(await stillHeld(forgotten)).toBeLessThan(2);
  expect(await stillHeld(ended)).toBeLessThan(2);
  expect(await stillHeld([named])).toBe(1);
  expect((await errorOf(() => node.deliveries({ consumer: 'ledger' }).next())).code).toBe(
    'ERR_CONSUMER_BUSY',
  );
});

test('HTTP servers that were closed, or could not start, leave nothing at the node', async () => {
  const node = await alone();
  const observers = vi.spyOn(PerformanceObserver.prototype, 'observe');
  const busy = await serveHttp(node, { listen: '127.0.0.1:0' });
  const loggers: WeakRef<object>[] = [];
  const silentLogger = (): Logger => {
    const nothing = (): void => undefined;
    const logger = { debug: nothing, info: nothing, warn: nothing, error: nothing };
    loggers.push(new WeakRef(logger));
    return logger;
  };
  for (let i = 0; i < 10; i += 1) {
    const refused = await errorOf(() => serveHttp(node, { listen: busy.address, logger: silentLogger() }));
    expect(refused.code).toBe('ERR_ADDRESS_IN_USE');
    await (await serveHttp(node, { listen: '127.0.0.1:0', logger: silentLogger() })).close();
  }
  expect(await stillHeld(loggers)).toBeLessThan(3);
  // Metrics of the process are measured once for all.
  expect(observers.mock.calls.length).toBeLessThan(2);
  await node.close();
  await expect(fetch(`http://${busy.address}/livez`)).rejects.toThrow('fetch failed');
});

describe('a signal that outlives a replicated state', () => {
  const counter = { initial: () => ({ total: 0 }), apply: (state: { total: number }) => ++state.total };

  test.each(['closed', 'refused', 'left without its node'])('forgets it once it is %s', async (how) => {
    const node = await new TestCluster({ members: 1, ordered: true }).start(0);
    const { signal } = new AbortController();
    const first = await replicate(node, counter, how === 'refused' ? {} : { signal });
    if (how === 'closed') await first.close();
    else if (how === 'refused') {
      const second = errorOf(() => replicate(node, counter, { signal }));
      expect((await second).code).toBe('ERR_CONSUMER_BUSY');
    } else await node.close();
    await until(() => getEventListeners(signal, 'abort').length === 0);
  });

  test('does not end the process when its state cannot be written', async () => {
    const seen = watchProcess();
    const stage = new TestCluster({ members: 1, ordered: true });
    const node = await stage.start(0, { dataDir: stage.folder });
    const controller = new AbortController();
    const counting = await replicate(node, counter, { signal: controller.signal });
    writeFileSync(join(stage.folder, 'state.outcomes'), 'a file where its folder belongs');
    await counting.submit(1);
    controller.abort();
    await until(() => counting.failed?.code === 'ERR_STORAGE_FAILED');
    await turns();
    expect(seen.unhandled).toEqual([]);
  });
});

test('one signal for the listeners of many nodes causes no warning', async () => {
  const seen = watchProcess();
  const { signal } = new AbortController();
  for (let i = 0; i < 4; i += 1) {
    const node = await alone();
    for (const kind of ['state', 'warning', 'evidence'] as const)
      node.addEventListener(kind, () => undefined, { signal });
  }
  await turns();
  expect(seen.warnings).toEqual([]);
});

test.runIf(process.platform === 'linux')('reading from a closed node leaves no file open', async () => {
  const stage = new TestCluster({ members: 1 });
  const dataDir = join(stage.folder, 'data');
  const first = await stage.start(0, { dataDir });
  await first.broadcast('x', { waitFor: 'delivered' });
  await first.close();
  // What an earlier process delivered is only on disk.
  const node = await stage.start(0, { dataDir });
  await node.close();
  expect(await node.store.deliveries(1, 1)).toHaveLength(1);
  await until(() => openFilesIn(dataDir).length === 0);
});

test('a test cluster that was closed leaves the memory', async () => {
  const clusters: WeakRef<object>[] = [];
  for (let i = 0; i < 10; i += 1) {
    const cluster = await createTestCluster();
    clusters.push(new WeakRef(cluster.node(0)));
    await cluster.settle();
    await cluster.close();
  }
  expect(await stillHeld(clusters)).toBeLessThan(2);
});
